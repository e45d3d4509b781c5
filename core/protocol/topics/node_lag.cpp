#include "core/protocol/topics/node_lag.hpp"

#include "core/base/mutation.hpp"

namespace processhub::protocol {

bool NodeLag::is_behind() const {
  bool is_behind = !pending_.empty();
  receiver_.each_publisher(
      [&](NodeId, const TopicReceiver::Position& at) { is_behind = is_behind || lacks(at, at.known); });
  return is_behind && ctx_.now < gives_up_at_ && !mutated(Mutation::leaves_lagging_node);
}

bool NodeLag::is_reached(const Goal& goal) const {
  bool is_reached = pending_.oldest() > goal.time;
  receiver_.each_publisher([&](NodeId publisher, const TopicReceiver::Position& at) {
    const auto order = goal.orders.find({publisher, true});
    is_reached = is_reached && (order == goal.orders.end() || !lacks(at, order->second));
  });
  return is_reached;
}

bool NodeLag::has_caught_up(Time time) {
  if (!is_behind()) return goal_.reset(), true;
  const auto until = time + std::chrono::seconds(1);
  if (goal_ && is_reached(*goal_)) reached_ = std::exchange(goal_, std::nullopt)->time;
  if (until <= reached_) return true;
  if (goal_ || ctx_.now < until) return false;
  goal_ = Goal{ctx_.now};
  receiver_.each_publisher([&](NodeId publisher, const TopicReceiver::Position& at) {
    goal_->orders[{publisher, true}] = at.known;
  });
  return false;
}

}  // namespace processhub::protocol
