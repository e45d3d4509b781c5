// What is refused of a start before anything is done.
#pragma once

#include <string_view>
#include <vector>

#include "core/base/containers.hpp"
#include "processhub/child.hpp"

namespace processhub::runtime {

inline Result<void> check_specs(const std::vector<ChildSpec>& specs) {
  HashSet<std::string_view, TextHash> ids;
  ids.reserve(specs.size());
  for (const auto& spec : specs) {
    if (auto valid = validate(spec); !valid) return valid;
    if (!ids.insert(spec.id).second)
      return {ErrorCode::invalid, "child '" + spec.id + "' is named twice in one call"};
  }
  return {};
}

}  // namespace processhub::runtime
