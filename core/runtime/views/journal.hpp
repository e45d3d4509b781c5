// Journal: the last events of a hub, for tools that look at it later or from afar. Bounded: what is older is
// forgotten, and who reads too seldom is told how much was missed. Any thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/containers.hpp"
#include "core/base/mutex.hpp"
#include "core/base/text/log_levels.hpp"

namespace processhub::runtime {

class Journal {
 public:
  static constexpr std::size_t kKept = 4'000;
  static constexpr std::size_t kOthersKept = 500'000;  ///< of all entries; 8 bytes each

  struct Entry {
    std::uint64_t number = 0;  ///< from 1, without gaps
    std::int64_t time_us = 0;  ///< of the system's clock: to show it, not to order by it
    LogPart part = LogPart::hub;
    LogLevel level = LogLevel::info;
    std::string text{};
    std::vector<std::string> ids{};  ///< of children; some, if there are many
  };
  struct Read {
    std::vector<Entry> entries{};
    std::uint64_t missed = 0;  ///< after the asked number, and forgotten
    std::uint64_t last = 0;    ///< the newest number there is
  };

  /// `others`: hashes of the ids that the entry is about and does not name.
  void add(Entry entry, std::vector<std::uint64_t> others = {}) {
    others.shrink_to_fit();
    const LockGuard lock(mutex_);
    entry.number = ++last_;
    others_ += others.size();
    entries_.push_back({std::move(entry), std::move(others)});
    if (entries_.size() > kKept) {
      forget_others(entries_.front());
      entries_.pop_front();
    }
    for (auto oldest = entries_.begin(); others_ > kOthersKept; ++oldest) forget_others(*oldest);
  }

  /// At most `limit` entries behind number `after`, the oldest first. Those that are about `child` name it,
  /// also where it is one of many.
  Read read(std::uint64_t after, std::size_t limit, std::string_view child = {}) const {
    const LockGuard lock(mutex_);
    Read out;
    out.last = last_;
    const auto first = entries_.empty() ? last_ + 1 : entries_.front().entry.number;
    const auto hash = local_hash(child);
    if (after + 1 < first) out.missed = first - after - 1;
    for (const auto& [entry, others] : entries_) {
      if (entry.number <= after) continue;
      if (out.entries.size() == limit) break;
      out.entries.push_back(entry);
      if (!child.empty() && std::find(others.begin(), others.end(), hash) != others.end())
        out.entries.back().ids.emplace_back(child);
    }
    return out;
  }

 private:
  struct Kept {
    Entry entry{};
    std::vector<std::uint64_t> others{};
  };
  void forget_others(Kept& kept) PH_REQUIRES(mutex_) { others_ -= std::exchange(kept.others, {}).size(); }

  mutable Mutex mutex_{};
  std::deque<Kept> entries_ PH_GUARDED_BY(mutex_){};
  std::uint64_t last_ PH_GUARDED_BY(mutex_) = 0;
  std::size_t others_ PH_GUARDED_BY(mutex_) = 0;  ///< of all entries
};

}  // namespace processhub::runtime
