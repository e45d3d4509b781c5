// What hubctl does with views: `entities --where` queries them, and `views rebuild` saves them again.
#pragma once

#include "core/api/views.hpp"
#include "tools/hubctl/verbs/verbs.hpp"

namespace processhub::hubctl {

Result<Json> find_page(Client& client, const FindRequest& request, std::chrono::milliseconds timeout);
/// A valid id that sorts shortly before all that have the prefix.
std::string id_before(std::string prefix);
/// Prints the rows while they come.
Result<Json> list_views(const Command& command, const LookOptions& options);
/// Its answer: {"rebuilt", "gone", "failed", "remaining", "children": the failures, as
/// [{"id","code","error"}]}.
Verb views_verb();

}  // namespace processhub::hubctl
