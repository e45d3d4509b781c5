// The status of a start or stop, by what became of its children.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>

#include "processhub/child.hpp"

namespace processhub {

constexpr CallStatus status_by(std::size_t failed, std::size_t all) {
  return failed == 0 ? CallStatus::ok : failed == all ? CallStatus::failed : CallStatus::partial;
}

/// Of a StartResult or StopResult whose children were changed.
template <class Outcome>
void update_status(Outcome& outcome) {
  const auto& all = outcome.children;
  const auto failed =
      std::count_if(all.begin(), all.end(), [](const auto& child) { return child.error.has_value(); });
  outcome.status = status_by(static_cast<std::size_t>(failed), all.size());
}

constexpr std::string_view status_name(CallStatus status) {
  switch (status) {
    case CallStatus::ok:
      return "ok";
    case CallStatus::partial:
      return "partial";
    case CallStatus::failed:
      return "failed";
  }
  return "?";
}

}  // namespace processhub
