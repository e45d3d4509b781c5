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
  if (!former || former == to || former == ctx_.self() || !recent || mutated(Mutation::overtakes_moves))
    return true;
  Drain drain{former, 0, {}, ctx_.now};
  if (!ask(id, drain)) return true;
  drains_.emplace(id, drain);
  return false;
}

/// False: there is no way over the former node.
bool RouteDrains::ask(const std::string& id, Drain& drain) {
  drain.token = CallToken(CallToken::Kind::drain, 0, questions_++, 0).value();
  drain.until = ctx_.now + kAnswerPatience;
  const CallRequest question{{}, {}, drain.token, id, kAnswerPatience, 1, true};
  return links_.send(drain.via, Lane::data, question, Sending::in_flow(hash64(id)));
}

/// The question may be lost with a node that had it; whichever is answered came behind all messages.
void RouteDrains::ask_again(All::iterator drain) {
  auto& [id, s] = *drain;
  if (ctx_.now - s.since >= kTrailCold || !ask(id, s)) end(drain);
}

void RouteDrains::end(All::iterator drain) {
  ready_.add(drain->first);
  drains_.erase(drain);
}

void RouteDrains::on_answer(CallToken token) {
  const auto drain = std::find_if(drains_.begin(), drains_.end(),
                                  [&](const auto& s) { return s.second.token == token.value(); });
  if (drain != drains_.end()) end(drain);
}

/// Any question may have been passed on to that node.
void RouteDrains::on_session_end(NodeId peer) {
  for (auto it = drains_.begin(); it != drains_.end();) {
    const auto drain = it++;
    drain->second.until = std::min(drain->second.until, ctx_.now + kAllHaveNoticed);
    if (drain->second.via == peer) end(drain);
  }
}

void RouteDrains::tick() {
  entity_trails_.expire(ctx_.now);
  for (auto it = drains_.begin(); it != drains_.end();) {
    const auto drain = it++;
    if (drain->second.until <= ctx_.now) ask_again(drain);
  }
}

Time RouteDrains::next_deadline() const {
  Time due = entity_trails_.next_deadline();
  for (const auto& [id, drain] : drains_) due = std::min(due, drain.until);
  return due;
}

}  // namespace processhub::protocol
