// Options in the environment: PROCESSHUB_SPEC_COPIES is the flag --spec_copies, PROCESSHUB_REDUNDANCY_FACTOR
// is --redundancy.factor.
#pragma once

#include <string>
#include <vector>

#include "core/config/program_options.hpp"
#include "processhub/export.hpp"

namespace processhub::config {

/// `variables`: NAME=VALUE each, then null. An empty one counts as not set. What begins with PROCESSHUB_ and
/// is no option is refused, but for what Kubernetes tells of services.
Result<std::vector<Setting>> parse_environment(const char* const* variables, const AllowedKeys& allowed);
/// A warning for each variable that looks like an option and has no effect.
PROCESSHUB_API std::vector<std::string> ignored_variables(const char* const* variables);

}  // namespace processhub::config
