// RepeatedTimeouts: finds the children whose calls keep timing out. A single timeout is not worth a log line.
#pragma once

#include <cstddef>
#include <map>
#include <string>

#include "processhub/time.hpp"

namespace processhub::protocol {

class RepeatedTimeouts {
 public:
  /// A call to `id` has timed out. True at most once for each child and window.
  bool note(const std::string& id, Time now) {
    if (now >= window_ends_) {
      counts_.clear();
      window_ends_ = now + kWindow;
    }
    if (counts_.size() >= kMostChildren && !counts_.contains(id)) return false;
    return ++counts_[id] == kRepeated;
  }

 private:
  static constexpr Duration kWindow = std::chrono::seconds(8);
  static constexpr std::size_t kRepeated = 2;
  static constexpr std::size_t kMostChildren = 200;

  std::map<std::string, std::size_t> counts_{};
  Time window_ends_{};
};

}  // namespace processhub::protocol
