#include "core/protocol/hub/moving_senders.hpp"

#include <set>
#include <utility>

#include "core/api/longest_leave.hpp"
#include "core/base/mutation.hpp"

namespace processhub::protocol {

bool MovingSenders::has_time() const {
  const auto& ctx = hub_.context;
  if (mutated(Mutation::sender_overtakes_itself) || hub_.membership.up_peers().empty()) return false;
  return !hub_.supervisor.is_exiting() ||
         ctx.now < hub_.supervisor.last_handover() - time_for_moves(ctx.config);
}

Time MovingSenders::last_published(std::uint64_t serial) const {
  const auto found = last_published_.find(serial);
  return found != last_published_.end() ? found->second : Time::min();
}

bool MovingSenders::has_unconfirmed(std::uint64_t serial, bool has_sent) const {
  const auto published = last_published(serial);
  return has_sent || (published != Time::min() && published >= hub_.topics.oldest_unconfirmed());
}

MovingSenders::Waiting& MovingSenders::begin(const LocalChild& child, bool has_sent) {
  auto target = hub_.handover.goes_to(child.uid);
  const auto* known = hub_.registry.find(child.uid);
  if (!target && known != nullptr && known->owners().size() == 1) target = known->owners()[0];
  return waiting_[child.uid] = {
             last_published(child.serial), has_sent ? rounds_begun_ + 1 : 0, {.target = target}};
}

void MovingSenders::on_frozen(std::uint64_t serial, bool has_sent) {
  const auto* child = has_unconfirmed(serial, has_sent) ? hub_.supervisor.find_serial(serial) : nullptr;
  if (child != nullptr && child->state == LocalState::frozen && child->retirement == Retirement::none &&
      has_time())
    begin(*child, has_sent);
}

bool MovingSenders::must_wait(const event::WorkerDown& down) {
  const auto* child =
      has_unconfirmed(down.serial, down.has_sent) ? hub_.supervisor.find_serial(down.serial) : nullptr;
  if (child == nullptr || child->renewed || hub_.handover.is_committed(child->uid)) return false;
  const bool moves = child->state == LocalState::stopping && child->stop_reason == StopReason::move;
  return (moves || child->retirement == Retirement::begun) && has_time();
}

void MovingSenders::keep(event::WorkerDown&& down) {
  auto& waiting = begin(*hub_.supervisor.find_serial(down.serial), down.has_sent);
  waiting.step.down = std::move(down);
}

bool MovingSenders::keeps(NodeId from, const HandoverReady& ready) {
  const auto found = waiting_.find(ready.uid);
  if (found == waiting_.end() || found->second.step.down || found->second.step.target != from) return false;
  found->second.step.ready = ready;
  return true;
}

/// Messages that wait here for a child in transit are in no session, and that child may be waiting for this
/// worker. So the worker's next node learns of them instead. Any peer can be that node if the target is
/// unknown.
void MovingSenders::begin_round() {
  ++rounds_begun_;
  std::set<NodeId> targets;
  for (const auto& [uid, waiting] : waiting_)
    if (waiting.round == rounds_begun_) targets.insert(waiting.step.target);
  for (const auto peer : hub_.membership.up_peers()) {
    if (targets.contains(peer) || targets.contains({})) hub_.calls.announce_held(peer);
    if (hub_.links.queued(peer, Lane::data) == 0) continue;
    auto& session = *hub_.links.session_for_sending(peer);
    session.mark();
    marked_[peer] = session.id();
  }
}

bool MovingSenders::poll_round() {
  const auto now = hub_.context.now;
  std::erase_if(marked_, [&](const auto& marked) {
    auto* session = hub_.links.session_for_sending(marked.first);
    return session == nullptr || session->id() != marked.second || session->poll_mark(now) ||
           now >= session->last_progress(now) + kSilentReceiver;
  });
  return marked_.empty();
}

std::vector<MovingSenders::Step> MovingSenders::take_released() {
  std::vector<Step> released;
  if (waiting_.empty()) return released;
  polled_ = hub_.context.now;
  const auto needs_round = [this](const auto& one) { return one.second.round > rounds_begun_; };
  while (poll_round()) {
    rounds_ended_ = rounds_begun_;
    if (std::ranges::none_of(waiting_, needs_round)) break;
    begin_round();
  }
  const auto unconfirmed = hub_.topics.oldest_unconfirmed();
  const bool is_late = !has_time();
  for (auto next = waiting_.begin(); next != waiting_.end();) {
    auto& waiting = next->second;
    const bool is_confirmed = waiting.round <= rounds_ended_ && waiting.last_published < unconfirmed;
    if (is_confirmed || is_late) released.push_back(std::move(waiting.step));
    next = is_confirmed || is_late ? waiting_.erase(next) : std::next(next);
  }
  return released;
}

}  // namespace processhub::protocol
