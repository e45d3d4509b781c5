#include "core/protocol/messaging/route_drains.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/base/hash.hpp"
#include "core/base/mutation.hpp"
#include "core/protocol/wire/messages.hpp"

namespace processhub::protocol {

namespace {
constexpr Duration kAnswerPatience = std::chrono::seconds(2);
constexpr Duration kAllHaveNoticed = std::chrono::milliseconds(200);  // that a node has died

/// The row of the next node can arrive before the row that announces the move.
bool is_left_by_move(const Entry& entry, const Entry* active) {
  if (entry.role == Role::passive) return false;
  if (!entry.listed()) return entry.reason == RunReason::move;
  return entry.state == InstanceState::moving || (active != nullptr && active->reason == RunReason::move &&
                                                  entry.generation() < active->generation());
}
}  // namespace

bool RouteDrains::keeps_order(const Child& child, NodeId to) {
  const auto& id = child.spec->spec.id;
  if (child.is_entity()) return keeps_order(id, to);
  if (child.slot >= trails_.size()) trails_.resize(child.slot + 1);
  return follow(id, trails_[child.slot], to);
}

bool RouteDrains::keeps_order(const std::string& entity, NodeId to) {
  return follow(entity, entity_trails_.use(local_hash(entity), ctx_.now), to);
}

bool RouteDrains::follow(const std::string& id, Trail& trail, NodeId to) {
  if (drains_.contains(id)) return false;
  const auto former = std::exchange(trail.node, to);
  const bool recent = ctx_.now - std::exchange(trail.when, ctx_.now) < kTrailCold;
  if (recent && former != to && begins_drain(id, {former}, to)) return false;
  return inherited_.empty() || !begins_inherited_drain(id, to);
}

bool RouteDrains::knows_way(const Child& child) const {
  return child.is_entity() || (child.slot < trails_.size() && trails_[child.slot].node) ||
         (!inherited_.empty() && inherited_.contains(local_hash(child.spec->spec.id)));
}

/// A node passes on the messages of others before its own, so even the same route can overtake those.
bool RouteDrains::begins_drain(const std::string& id, Former former, NodeId to) {
  const bool is_same_route = former.node == to && !former.has_sent_them;
  if (!former.node || is_same_route || former.node == ctx_.self() || mutated(Mutation::overtakes_moves))
    return false;
  const auto drain = drains_.emplace(id, Drain{former, 0, {}, ctx_.now}).first;
  if (!ask(drain)) return drains_.erase(drain), false;
  if (const auto hash = local_hash(id); inherited_.contains(hash))
    std::erase(inherited_.use(hash, ctx_.now), former);
  return true;
}

/// A worker on this node may have sent to the child from another node, before it moved here. No node knows
/// the receivers of a worker, so each treats the child's former node as if it had sent there itself.
void RouteDrains::note_move(const Child& child, const Entry* active) {
  for (const auto& entry : child.entries()) {
    if (!is_left_by_move(entry, active)) continue;
    const auto trail = child.slot < trails_.size() ? trails_[child.slot] : Trail();
    const bool has_followed =
        active != nullptr && trail.node == active->node && ctx_.now - trail.when < kTrailCold;
    const auto& id = child.spec->spec.id;
    const auto open = drains_.find(id);
    if (!has_followed && (open == drains_.end() || open->second.via.node != entry.node))
      inherit(id, {entry.node});
  }
}

void RouteDrains::inherit(const std::string& id, Former former) {
  if (!links_.has_session(former.node)) return;
  auto& all = inherited_.use(local_hash(id), ctx_.now);
  if (!std::ranges::contains(all, former)) all.push_back(former);
}

/// ROLLS_WITH_0_5: such a node would pass the notice on to the child.
void RouteDrains::announce(const std::string& id, NodeId to) {
  if (!links_.has_session(to) || !links_.facts_of(to).paces_topics) return;
  links_.send(to, Lane::data, CallRequest{{}, {}, 0, id, {}, 1, true}, Sending::in_flow(hash64(id)));
}

/// One route at a time; the next message asks for the others.
bool RouteDrains::begins_inherited_drain(const std::string& id, NodeId to) {
  bool has_begun = false;
  for (const auto former : inherited_.take(local_hash(id))) {
    if (has_begun)
      inherit(id, former);
    else
      has_begun = begins_drain(id, former, to);
  }
  return has_begun;
}

/// False: there is no way over the former node. With 0 hops, the question waits behind that node's own
/// messages.
bool RouteDrains::ask(All::iterator asked) {
  auto& [id, drain] = *asked;
  by_token_.erase(drain.token);
  drain.token = CallToken(CallToken::Kind::drain, 0, questions_++, 0).value();
  drain.until = ctx_.now + kAnswerPatience;
  const CallRequest question{{},  {}, drain.token, id, kAnswerPatience, drain.via.has_sent_them ? 0U : 1U,
                             true};
  if (!links_.send(drain.via.node, Lane::data, question, Sending::in_flow(hash64(id)))) return false;
  by_token_.emplace(drain.token, asked);
  return true;
}

/// The question may be lost with a node that had it; whichever is answered came behind all messages. Two
/// nodes that have swapped workers can wait for each other's own messages, so that question is not repeated.
void RouteDrains::ask_again(All::iterator drain) {
  const auto& asked = drain->second;
  if (asked.via.has_sent_them || ctx_.now - asked.since >= kTrailCold || !ask(drain)) end(drain);
}

void RouteDrains::end(All::iterator drain) {
  ready_.add(drain->first);
  by_token_.erase(drain->second.token);
  drains_.erase(drain);
}

void RouteDrains::on_answer(CallToken token) {
  if (const auto found = by_token_.find(token.value()); found != by_token_.end()) end(found->second);
}

/// Any question may have been passed on to that node.
void RouteDrains::on_session_end(NodeId peer) {
  for (auto it = drains_.begin(); it != drains_.end();) {
    const auto drain = it++;
    drain->second.until = std::min(drain->second.until, ctx_.now + kAllHaveNoticed);
    if (drain->second.via.node == peer) end(drain);
  }
}

void RouteDrains::tick() {
  entity_trails_.expire(ctx_.now);
  inherited_.expire(ctx_.now);
  for (auto it = drains_.begin(); it != drains_.end();) {
    const auto drain = it++;
    if (drain->second.until <= ctx_.now) ask_again(drain);
  }
}

Time RouteDrains::next_deadline() const {
  Time due = std::min(entity_trails_.next_deadline(), inherited_.next_deadline());
  for (const auto& [id, drain] : drains_) due = std::min(due, drain.until);
  return due;
}

}  // namespace processhub::protocol
