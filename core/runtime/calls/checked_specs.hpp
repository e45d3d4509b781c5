// What is refused of a start before anything is done.
#pragma once

#include <vector>

#include "core/protocol/indexes.hpp"
#include "processhub/child.hpp"

namespace processhub::runtime {

inline Result<void> check_specs(const std::vector<ChildSpec>& specs) {
  protocol::TextSet ids;
  for (const auto& spec : specs) {
    if (auto valid = validate(spec); !valid) return valid;
    if (!ids.insert(spec.id))
      return {ErrorCode::invalid, "child '" + spec.id + "' is named twice in one call"};
  }
  return {};
}

}  // namespace processhub::runtime
