// FailureWindow: the latest failures of one kind of work, for `doctor`. A success costs nothing here: the
// owner has a count of all attempts, and passes it in. Its owner locks.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "processhub/time.hpp"

namespace processhub::runtime {

struct RecentFailures {
  std::string of{};    ///< "type", "workflow" or "gateway"
  std::string name{};  ///< the type, or the HTTP status
  std::uint64_t failures = 0;
  std::uint64_t faults = 0;    ///< failures that are no deliberate refusal
  std::uint64_t attempts = 0;  ///< since the first of these failures
  Duration ago{};              ///< of the last one
  Duration lasted{};           ///< from the first to the last
  std::string commonest{};
};

class FailureWindow {
 public:
  /// `attempts` includes this one. It is called once in five seconds.
  void note(Time now, std::string_view cause, bool is_fault, const std::function<std::uint64_t()>& attempts);
  /// Goes back until it has ten failures and five seconds of them, but no more than a minute. So it shows a
  /// new outage at once.
  std::optional<RecentFailures> read(Time now, std::uint64_t attempts) const;

 private:
  using Causes = std::map<std::string, std::uint64_t, std::less<>>;
  struct Period {
    Time began{};
    std::uint64_t earlier_attempts = 0;
    std::uint64_t failures = 0;
    std::uint64_t faults = 0;
    Causes causes{};
  };

  std::deque<Period> periods_{};  ///< the newest first
  Time last_{};
};

}  // namespace processhub::runtime
