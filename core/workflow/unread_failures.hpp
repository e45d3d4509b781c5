// UnreadFailures: the failed steps whose results a workflow's function has got, but has not checked. Turns of
// the workflow only.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "processhub/result.hpp"

namespace processhub::workflow {

class UnreadFailures {
 public:
  /// The positions of the steps whose results were destroyed unread.
  struct Ignored {
    std::optional<std::uint32_t> cancel{};  ///< of a cancel that the function has seen through no other step
    std::vector<std::uint32_t> others{};
  };

  /// Returns the flag for the step's Result. `cancel`: the number of the cancel that has ended the step.
  detail::ReadFlag watch(std::uint32_t position, std::optional<std::uint32_t> cancel) {
    return failures_.try_emplace(position, detail::ReadFlag::create(), cancel).first->second.is_read;
  }

  /// Each result is reported once.
  Ignored take_ignored() {
    std::set<std::uint32_t> held;  // cancels that the function may still read
    for (const auto& [position, failure] : failures_) {
      if (failure.cancel && failure.is_read.is_set()) seen_cancels_.insert(*failure.cancel);
      if (failure.cancel && failure.is_held()) held.insert(*failure.cancel);
    }
    Ignored ignored;
    std::erase_if(failures_, [&](const auto& item) {
      const auto& [position, failure] = item;
      if (failure.is_read.is_set() || (failure.cancel && seen_cancels_.contains(*failure.cancel)))
        return true;
      if (failure.cancel ? held.contains(*failure.cancel) : failure.is_held()) return false;
      if (!failure.cancel) ignored.others.push_back(position);
      if (failure.cancel && !ignored.cancel) ignored.cancel = position;
      return true;
    });
    return ignored;
  }

 private:
  struct Failure {
    detail::ReadFlag is_read{};
    std::optional<std::uint32_t> cancel{};

    bool is_held() const { return is_read.has_copies(); }
  };

  std::map<std::uint32_t, Failure> failures_{};  ///< by position
  std::set<std::uint32_t> seen_cancels_{};
};

}  // namespace processhub::workflow
