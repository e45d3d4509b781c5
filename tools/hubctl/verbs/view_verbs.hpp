// What hubctl does with views: `entities --where` queries them, and `views rebuild` saves them again.
#pragma once

#include "tools/hubctl/verbs/verbs.hpp"

namespace processhub::hubctl {

/// Prints the rows while they come.
Result<Json> list_views(const Command& command, const LookOptions& options);
/// Its answer: {"rebuilt", "gone", "failed", "remaining", "children": the failures, as
/// [{"id","code","error"}]}.
Verb views_verb();

}  // namespace processhub::hubctl
