// The verbs of admin.hpp that may concern all children, and are asked in pages or parts.
#pragma once

#include "core/runtime/admin/admin_asked.hpp"

namespace processhub::runtime::many {

void list(AdminAsked& r);
void tree(AdminAsked& r);
void tag(AdminAsked& r);
void dump(AdminAsked& r);
void start(AdminAsked& r);
void stop(AdminAsked& r);

}  // namespace processhub::runtime::many
