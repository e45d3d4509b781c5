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
  if (recent && former != to && begins_drain(id, former, to)) return false;
  return inherited_.empty() || !begins_inherited_drain(id, to);
}

bool RouteDrains::begins_drain(const std::string& id, NodeId former, NodeId to) {
  if (!former || former == to || former == ctx_.self() || mutated(Mutation::overtakes_moves)) return false;
  Drain drain{former, 0, {}, ctx_.now};
  return ask(id, drain) && drains_.emplace(id, drain).second;
}

void RouteDrains::inherit(const std::string& id, NodeId at) {
  if (!links_.has_session(at)) return;
  auto& nodes = inherited_.use(local_hash(id), ctx_.now);
  if (std::ranges::find(nodes, at) == nodes.end()) nodes.push_back(at);
}

/// One route at a time; the next message asks for the others.
bool RouteDrains::begins_inherited_drain(const std::string& id, NodeId to) {
  bool has_begun = false;
  for (const auto node : inherited_.take(local_hash(id))) {
    if (has_begun)
      inherit(id, node);
    else
      has_begun = begins_drain(id, node, to);
  }
  return has_begun;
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
