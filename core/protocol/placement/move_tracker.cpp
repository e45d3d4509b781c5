#include "core/protocol/placement/move_tracker.hpp"

#include <utility>

#include "core/protocol/links/batches.hpp"

namespace processhub::protocol {

namespace {
constexpr Duration kAskAgain = std::chrono::milliseconds(300);
constexpr Duration kRest = std::chrono::seconds(1);  // after it moves are counted from zero
}  // namespace

bool MoveTracker::ask(Child& child, NodeId from, bool begun) {
  if (!go_on() && (moved_ == 0 || ctx_.now - last_move_ > kRest)) {
    moved_ = 0;
    first_move_ = ctx_.now;
  }
  auto [it, fresh] = moves_.try_emplace(child.uid);
  if (fresh && moves_.size() > ctx_.config.max_concurrent_moves) {
    moves_.erase(it);
    throttled_.push_back(child.uid);
    hold_up(child, true);
    return false;
  }
  auto& move = it->second;
  if (fresh || move.from != from) move = {from, ctx_.now + ctx_.config.migration_timeout, ctx_.now, ctx_.now};
  // A source whose view does not agree with ours yet ignores the request.
  if (!begun && ctx_.now >= move.ask_again) {
    move.ask_again = ctx_.now + kAskAgain;
    asking_[from].push_back({child.uid, child.highest_epoch()});
  }
  return true;
}

bool MoveTracker::arrive(const Uid& uid) {
  const auto it = moves_.find(uid);
  if (it == moves_.end()) return false;
  ++ctx_.meters.moved_here;
  ++moved_;
  last_move_ = ctx_.now;
  ctx_.meters.move_time.note(ctx_.now - it->second.since);
  moves_.erase(it);
  return true;
}

Uid MoveTracker::next() {
  if (throttled_.empty()) return {};
  const auto uid = throttled_.front();
  throttled_.pop_front();
  return uid;
}

void MoveTracker::hold_up(Child& child, bool held_up) {
  if (child.held_up == held_up) return;
  child.held_up = held_up;
  held_up_ += held_up ? 1 : -1;
}

MoveTotals MoveTracker::totals() const {
  const auto end = go_on() ? ctx_.now : last_move_;
  return {moved_, moves_.size(), held_up_, moved_ > 0 || go_on() ? end - first_move_ : Duration(0),
          moved_ > 0 ? ctx_.now - end : Duration(0)};
}

void MoveTracker::on_session_end(NodeId peer) {
  std::erase_if(moves_, [&](const auto& move) { return move.second.from == peer; });
}

void MoveTracker::flush() {
  for (auto& [node, items] : asking_) {
    for (auto& batch : in_batches(std::move(items)))
      links_.send(node, Lane::control, MoveRequest{std::move(batch)});
  }
  asking_.clear();
}

}  // namespace processhub::protocol
