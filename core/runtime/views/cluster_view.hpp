// What any thread may ask of the hub as a whole: members, lock, quorum, counters. Written by the loop thread.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <string>

#include "core/node/turn_budget.hpp"
#include "core/protocol/hub/hub_core.hpp"
#include "core/protocol/meters.hpp"
#include "core/runtime/views/published_state.hpp"
#include "processhub/future.hpp"

namespace processhub::runtime {

class ClusterView {
 public:
  void publish(protocol::ClusterSnapshot snapshot);
  void publish(const HubStats& stats, const LoopMeters& meters);
  /// The node lives no longer; `why` is empty after an ordinary stop. Ends every wait.
  void end(std::string why);

  std::shared_ptr<const protocol::ClusterSnapshot> get() const;
  HubStats stats() const;
  LoopMeters meters() const;
  bool is_locked() const { return locked_.load(); }
  bool is_partitioned() const { return partitioned_.load(); }
  /// True once the node has joined; false if the time runs out or the node ends first.
  bool wait_joined(std::chrono::milliseconds timeout) const;
  bool ended() const;
  std::string why_ended() const;

 private:
  struct State {
    std::shared_ptr<const protocol::ClusterSnapshot> snapshot = std::make_shared<protocol::ClusterSnapshot>();
    bool ended = false;
    std::string why_ended{};
  };
  struct Counters {
    HubStats stats{};
    LoopMeters meters{};
  };

  PublishedState<State> state_{};
  PublishedState<Counters> counters_{};  ///< apart, because they change in most turns
  mutable processhub::detail::FutureState<void> joined_or_ended_{};
  std::atomic<bool> locked_{false};
  std::atomic<bool> partitioned_{false};
};

}  // namespace processhub::runtime
