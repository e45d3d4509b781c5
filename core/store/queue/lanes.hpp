// Lanes: the requests that wait for their first attempt, by urgency, and the rules for which of them may
// overtake which. A part of RequestQueue; docs/internals/store-queue.md has the reasons.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <string>

#include "core/base/containers.hpp"
#include "core/store/queue/asked.hpp"

namespace processhub::store {

enum class Lane : std::uint8_t {
  lease,
  control,   ///< polls of the change feed, and notes
  active,    ///< saves, and all else of workers that run
  deferred,  ///< activations, releases and programs' sends, and what must follow them
};

class Lanes {
 public:
  void push(Asked&& asked);
  /// Null: the lane is empty, or its first request must wait for another lane.
  const Asked* ready(Lane lane, Time now) const;
  Asked pop(Lane lane);
  std::size_t size(Lane lane) const { return of(lane).size(); }
  /// When the first request of this lane, or of all, has arrived; kNever: none waits.
  Time oldest(Lane lane) const { return of(lane).empty() ? kNever : of(lane).front().ticket.asked; }
  Time oldest() const;

 private:
  std::deque<Asked>& of(Lane lane) { return lanes_.at(static_cast<std::size_t>(lane)); }
  const std::deque<Asked>& of(Lane lane) const { return lanes_.at(static_cast<std::size_t>(lane)); }
  Lane lane_of(const Request& request) const;

  std::array<std::deque<Asked>, 4> lanes_{};
  HashMap<std::string, std::uint32_t> deferred_ids_{};  ///< how many deferred requests each has
  std::deque<std::uint64_t> feed_changes_{};            ///< the numbers of those in the active lane
};

}  // namespace processhub::store
