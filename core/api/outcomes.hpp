// The overall status of a start or stop, and `ensure` as a start whose failures are errors. Any thread.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <utility>
#include <vector>

#include "processhub/child.hpp"
#include "processhub/future.hpp"

namespace processhub {

// The status of a start or stop, by what became of its children.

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

inline Error nothing_to_ensure() { return {ErrorCode::invalid, "ensure_children: no children are named"}; }

/// `start(specs, options)` asks for them. An error unless all run.
template <class Start>
Future<StartResult> ensure_all(std::vector<ChildSpec> specs, StartOptions options, Start start) {
  if (specs.empty()) return Future<StartResult>(nothing_to_ensure());
  options.ensure = true;
  const Promise<StartResult> promise;
  start(std::move(specs), std::move(options)).then([promise](const Result<StartResult>& result) {
    promise.complete(all_or_error(result));
  });
  return promise.future();
}

}  // namespace processhub
