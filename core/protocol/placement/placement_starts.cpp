// Placement: what may run again, and under which epoch. Other nodes are asked before (reservations.hpp), and
// answer here.
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "core/base/mutation.hpp"
#include "core/protocol/placement/placement.hpp"

namespace processhub::protocol {

/// Tables may be behind within a view. They are enough if the node that ran the child last can say where it
/// went. Otherwise all are asked, are sent the wish for its place, and report if they were quicker.
bool Placement::must_ask_all(const Child& child) const {
  if (!child.spec) return false;
  if (roles_.replicated(child)) {
    // The owners can change within a view, so any replica may have become active unseen.
    return roles_.one_active(child) &&
           (roles_.at_start(child, child.owners()) == Role::active || roles_.takes_role(child));
  }
  // Whoever was to have its state has let it go, to a place that need not be known here yet.
  const auto* local = supervisor_.find(child.uid);
  if (local != nullptr && local->state == LocalState::frozen) return true;
  const auto rows = instances(child);
  LastRunFacts f;
  const auto* last = child.entry_of(rows.last_runner());
  f.known = last != nullptr;
  if (last != nullptr) f.up = membership_.is_up(last->node), f.listed = last->listed(), f.epoch = last->epoch;
  f.highest = child.highest_epoch();
  f.ran_here = rows.own() != nullptr;
  const bool wished = child.value->placement || child.value->placed.version > 0;
  return wished || may_be_missed(f);
}

/// Who ran a child last knows where it went, though that node's row may have been missed here.
NodeId Placement::must_ask(const Child& child) const {
  return roles_.replicated(child) ? NodeId() : instances(child).last_runner();
}

void Placement::on(NodeId from, const Reserve& r) {
  ReserveReply reply;
  reply.batch = r.batch;
  std::set<Uid> placed;
  for (const auto& wish : r.placed) {
    registry_.merge_value(wish.uid, wish.value);
    placed.insert(wish.uid);
  }
  for (const auto& item : r.items) {
    auto* child = registry_.find(item.uid);
    // The stop of a child does not wait for a node that has become its owner since.
    const bool is_removed = (child == nullptr || !child->spec) && registry_.seen().contains(item.uid);
    // Either it was removed before a restart, or this node receives its spec soon.
    const bool is_restored = child == nullptr && registry_.restored_seen().contains(item.uid);
    if (is_removed || is_restored) reply.higher.push_back(item);
    if (is_removed || child == nullptr) continue;
    const auto known = child->highest_epoch();
    // Co-owners may reserve the same: their generations differ by the node.
    const bool taken = roles_.replicated(*child) ? known > item.epoch : known >= item.epoch;
    const bool told_all = placed.contains(item.uid) || !roles_.replicated(*child);
    const bool went_on = !roles_.replicated(*child) && !mutated(Mutation::starts_without_release) &&
                         instances(*child).went_on_without(from);
    const bool held = (told_all && facts_.still_here(*child, from)) || went_on;
    if (held || (taken && !mutated(Mutation::reuses_generation))) {
      reply.higher.push_back({item.uid, std::max(known, item.epoch)});
    } else {
      registry_.note_epoch(*child, item.epoch);
    }
  }
  links_.send(from, Lane::control, reply);
}

void Placement::on_reserved(ReservedBatch& batch) {
  const bool good = facts_.active() && settled();
  for (const auto& [uid, epoch] : batch.items) {
    auto* child = registry_.find(uid);
    if (child != nullptr && child->placed_anew) recompute(*child);
  }
  // Not so when they were reserved: all have yet to be asked. At once, since such a child runs nowhere.
  std::erase_if(batch.items, [&](const auto& item) {
    auto* child = registry_.find(item.first);
    if (batch.everywhere || child == nullptr || !must_ask_all(*child)) return false;
    enqueue(*child);
    return true;
  });
  if (good) announce_takeovers(batch);
  for (const auto& [uid, epoch] : batch.items) {
    auto* child = registry_.find(uid);
    if (child != nullptr && child->spec) use(*child, epoch, good);
  }
}

void Placement::announce_takeovers(const ReservedBatch& batch) {
  std::map<NodeId, std::vector<std::string>> from;
  for (const auto& [uid, epoch] : batch.items) {
    const auto* child = registry_.find(uid);
    if (child == nullptr || !child->spec || moves_.contains(uid)) continue;
    const auto use = use_of(facts_.reserved(*child, epoch));
    if (use == Use::start || (use == Use::promote && child->durable()))
      from[instances(*child).last_runner()].push_back(child->spec->spec.id);
  }
  for (auto& [node, ids] : from) MoveNews::before(ctx_, node, ctx_.self(), std::move(ids));
}

void Placement::use(Child& child, std::uint64_t epoch, bool good) {
  auto facts = facts_.reserved(child, epoch);
  facts.settled = good;
  switch (use_of(facts)) {
    case Use::promote:
      return promote(child, epoch);
    case Use::succeed:
      if (handover_.prepare(child, epoch, Role::active)) return;
      break;
    case Use::thaw:
      return handover_.thaw(*supervisor_.find(child.uid), epoch);
    case Use::start:
      return start_reserved(child, epoch);
    case Use::none:
      break;
  }
  if (good && !facts.owned && !child.owners().empty())
    news_.forwarded(child.spec->spec.id, child.owners()[0]);
  wait(child);
}

void Placement::promote(const Child& child, std::uint64_t epoch) {
  if (!events_.on_becoming_active(child, instances(child).may_have_crashed())) return;
  ctx_.note(LogPart::moves, LogLevel::info, "active here from now on", child.spec->spec.id);
  auto& local = *supervisor_.find(child.uid);
  if (!local.durable()) return supervisor_.promote(local, epoch);
  // Rows of dead nodes stay for a while. One of this node's earlier incarnation is from before it came back.
  const auto* last = child.latest([](const Entry& e) { return e.role != Role::passive; });
  const bool lost =
      last != nullptr && last->node.name() != ctx_.self().name() && instances(child).ended_with_node(*last);
  supervisor_.promote_anew(local, epoch, lost ? StartReason::takeover : StartReason::move);
}

void Placement::start_reserved(Child& child, std::uint64_t epoch) {
  PH_CHECK(facts_.active() && supervisor_.find(child.uid) == nullptr);
  // Who is active may have changed when it is ordered to run: then it is promoted like any other.
  const auto role = roles_.takes_role(child)   ? Role::active
                    : roles_.one_active(child) ? Role::passive
                                               : roles_.at_start(child, child.owners());
  if (handover_.prepare(child, epoch, role)) return;
  const bool moved = moves_.arrive(child.uid);
  const auto reason = moved ? StartReason::move : instances(child).start_reason();
  if (!moved && reason == StartReason::move) ++ctx_.meters.moved_here;
  note_arrival(child, reason);
  if (moved) ask_for_next();
  const auto first_role = roles_.at_start(child, child.owners());
  if (first_role == Role::passive && !moved && mutated(Mutation::planned_start_is_a_crash))
    events_.on_becoming_active(child, true);
  if (first_role == Role::passive || events_.on_becoming_active(child, instances(child).may_have_crashed()))
    supervisor_.start(child, epoch, first_role, reason, false);
}

/// It starts here, and not for the first time.
void Placement::note_arrival(const Child& child, StartReason reason) {
  const auto from = instances(child).last_runner();
  std::string text = "runs again";
  if (reason != StartReason::restart)
    text = (reason == StartReason::move ? "moved here from " : "taken over from ") +
           (from ? from.str() : std::string("a node that is gone"));
  ctx_.note(LogPart::moves, LogLevel::info, text, child.spec->spec.id);
  if (reason == StartReason::takeover) ++ctx_.meters.taken_over;
}

}  // namespace processhub::protocol
