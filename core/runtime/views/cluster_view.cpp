#include "core/runtime/views/cluster_view.hpp"

#include <utility>

namespace processhub::runtime {

void ClusterView::publish(protocol::ClusterSnapshot snapshot) {
  locked_.store(snapshot.locked);
  partitioned_.store(snapshot.partitioned);
  const auto next = std::make_shared<const protocol::ClusterSnapshot>(std::move(snapshot));
  state_.change([next](State& state) { state.snapshot = next; });
  if (next->joined) joined_or_ended_.complete({});
}

void ClusterView::publish(const HubStats& stats, const LoopMeters& meters) {
  const auto apply = [](Counters& state, const HubStats& new_stats, const LoopMeters& new_meters) {
    state.stats = new_stats;
    state.meters = new_meters;
  };
  counters_.change(apply, stats, meters);
}

void ClusterView::end(std::string why) {
  state_.change([why = std::move(why)](State& state) {
    state.ended = true;
    state.why_ended = why;
  });
  joined_or_ended_.complete({});
}

std::shared_ptr<const protocol::ClusterSnapshot> ClusterView::get() const {
  return state_.read(&State::snapshot);
}
HubStats ClusterView::stats() const { return counters_.read(&Counters::stats); }
LoopMeters ClusterView::meters() const { return counters_.read(&Counters::meters); }
bool ClusterView::ended() const { return state_.read(&State::ended); }
std::string ClusterView::why_ended() const { return state_.read(&State::why_ended); }

bool ClusterView::wait_joined(std::chrono::milliseconds timeout) const {
  return joined_or_ended_.wait_until(std::chrono::steady_clock::now() + in_range(timeout)) && !ended();
}

}  // namespace processhub::runtime
