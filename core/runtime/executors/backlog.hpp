// Backlog: how long a message that comes to a worker now will wait, from samples of its mailbox about once a
// second. A count alone tells nothing: 10,000 messages are a moment's work for one worker, and an hour's for
// another. One thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>

#include "processhub/time.hpp"

namespace processhub::runtime {

class Backlog {
 public:
  /// One sample: how many messages the worker has handled (the number may wrap), and how many wait.
  /// Zero: it keeps up, or was not seen behind yet.
  Duration note(std::uint64_t serial, std::uint32_t handled, std::uint64_t waiting, Time now) {
    if (waiting == 0) {
      seen_.erase(serial);
      return {};
    }
    const auto [at, fresh] = seen_.try_emplace(serial, Seen{handled, waiting, now, now});
    auto& seen = at->second;
    seen.looked = now;
    if (fresh) return {};
    const std::uint32_t done = handled - seen.handled;
    const bool all_done = done >= seen.waiting;  // of those that waited then
    if (all_done && !seen.behind) {              // since the last look: it may have idled meanwhile
      seen = {handled, waiting, now, now};
      return {};
    }
    const auto took = now - seen.since;
    const auto each = done > 0 ? took / (done + 1) : seen.each;  // the next one is on its way
    if (all_done || (done >= kEnough && took >= kLongEnough))
      seen = {handled, waiting, now, now, each};
    else
      seen.behind = true;
    return std::max(all_done ? Duration{} : took, each * static_cast<Duration::rep>(waiting));
  }
  /// Workers that no look has met since then are gone.
  void forget_before(Time then) {
    std::erase_if(seen_, [then](const auto& one) { return one.second.looked < then; });
  }

 private:
  // So many handled messages in such a time tell how long one takes.
  static constexpr std::uint32_t kEnough = 10;
  static constexpr Duration kLongEnough = std::chrono::seconds(10);

  struct Seen {
    std::uint32_t handled = 0;
    std::uint64_t waiting = 0;
    Time since{};
    Time looked{};
    Duration each{};      ///< what a message took before that
    bool behind = false;  ///< a later look found some of them still waiting
  };
  std::map<std::uint64_t, Seen> seen_{};
};

}  // namespace processhub::runtime
