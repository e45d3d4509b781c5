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
  control,  ///< polls of the change feed, and notes
  keys,     ///< reads of idempotency keys
  active,   ///< saves, and all else of workers that run
  sends,
  activations,
  patient_activations,  ///< for bulk work, casts and stored messages
  releases,
};
/// They share equally what the active lane leaves of a batch.
inline constexpr std::array kDeferredLanes{Lane::sends, Lane::activations, Lane::patient_activations,
                                           Lane::releases};

inline Lane lane_of_activation(Duration patience) {
  return patience <= std::chrono::seconds(10) ? Lane::activations : Lane::patient_activations;
}

/// Starts and stops of children do, among others.
inline bool changes_feed(const Request& request) {
  return is_one_of<Claim, Erase, Edit, Reset, Renew, Import>(request);
}

template <class T>
struct ByLane {
  T& operator[](Lane lane) { return all.at(static_cast<std::size_t>(lane)); }
  const T& operator[](Lane lane) const { return all.at(static_cast<std::size_t>(lane)); }

  std::array<T, static_cast<std::size_t>(Lane::releases) + 1> all{};
};

class Lanes {
 public:
  void push(Asked&& asked);
  /// Null: the lane is empty, or its first request must wait for another lane.
  const Asked* ready(Lane lane, Time now) const;
  Asked pop(Lane lane);
  std::size_t size(Lane lane) const { return lanes_[lane].size(); }
  Weight weight(Lane lane) const { return weights_[lane]; }
  /// When the first request of this lane, or of all, has arrived; kNever: none waits.
  Time oldest(Lane lane) const { return lanes_[lane].empty() ? kNever : lanes_[lane].front().ticket.asked; }
  Time oldest() const;

 private:
  /// The deferred requests of one entity, which are all in one lane.
  struct Deferred {
    Lane lane{};
    std::uint32_t count = 0;
    std::uint64_t first = 0;  ///< the number of the request that has chosen the lane
  };
  Lane keep_order(const std::string& id, Lane wanted, std::uint64_t number);
  void skip_moved_releases();

  ByLane<std::deque<Asked>> lanes_{};
  ByLane<Weight> weights_{};
  HashMap<std::string, Deferred> deferred_{};  ///< by id
  std::deque<std::uint64_t> feed_changes_{};   ///< the numbers of those in the active lane
};

}  // namespace processhub::store
