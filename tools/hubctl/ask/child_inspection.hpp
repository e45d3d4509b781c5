// The inside of one child, for `hubctl inspect` and the web page.
#pragma once

#include <string>

#include "tools/hubctl/ask/cluster_look.hpp"

namespace processhub::hubctl {

/// The answers of the admin verbs inspect-child and inspect-state as one object. If the worker takes no turn
/// within a second, or does not run, the state is the stored one.
Result<Json> inspect_child(const LookOptions& options, const std::string& id);

}  // namespace processhub::hubctl
