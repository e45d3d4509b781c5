#include "core/protocol/requests/stop_requests.hpp"

#include <algorithm>
#include <utility>

#include "core/base/mutation.hpp"
#include "core/base/text/strings.hpp"

namespace processhub::protocol {

namespace {

Error id_is_taken(const std::string& id) {
  return {ErrorCode::moved, "another child now has the id '" + id + "': retry the stop"};
}

bool awaits_witnesses(const Operation& stop, const Uid& uid) {
  const auto item = stop.stop.witnesses.empty() ? kNoNumber : stop.index.find(uid);
  return item != kNoNumber && stop.items[item].in_transit;
}

}  // namespace

bool StopRequests::stopped_everywhere(const Child& child) const {
  return std::none_of(child.entries().begin(), child.entries().end(),
                      [&](const Entry& e) { return e.listed() && membership_.is_up(e.node); });
}

void StopRequests::on_child_going(const Child& child) {
  const auto& parent = child.spec->spec.kind->parent;
  if (parent.empty() || stopped_everywhere(child)) return;
  auto& stopping = stopping_[parent];
  stopping.children.push_back(child.uid);
  stopping.last_removal = ctx_.now;
}

bool StopRequests::drop_stopped(std::list<Uid>& children) {
  for (; !children.empty(); children.pop_front())
    if (const auto* child = registry_.find(children.front()); child != nullptr && !stopped_everywhere(*child))
      return false;
  return true;
}

bool StopRequests::has_stopping_children(const std::string& parent) {
  const auto found = stopping_.find(parent);
  return found != stopping_.end() && !drop_stopped(found->second.children);
}

void StopRequests::on_joined() {
  if (std::exchange(has_joined_, true)) return;
  Stopping strangers{.last_removal = ctx_.now};
  for (Slot slot = 0; slot < registry_.slot_end(); ++slot)
    if (const auto* child = registry_.at(slot);
        child != nullptr && !child->spec && registry_.seen().contains(child->uid))
      strangers.children.push_back(child->uid);
  if (!strangers.children.empty()) stopping_[""] = std::move(strangers);
}

/// The node of a durable parent cannot hold its worker back, which ends when a save finds the record erased.
/// So its stop also waits for children whose parent is unknown.
bool StopRequests::awaits_children(const Op& op, std::size_t item) {
  return has_stopping_children(op.id_of(item)) || (op.items[item].is_durable && holds_back(""));
}

void StopRequests::tick() {
  recent_.expire(ctx_.now);
  if (ctx_.now < next_purge_) return;
  next_purge_ = ctx_.now + std::chrono::milliseconds(100);
  for (auto at = stopping_.begin(); at != stopping_.end();)
    at = drop_stopped(at->second.children) ? stopping_.erase(at) : std::next(at);
}

/// The item of a child that is to end.
std::size_t StopRequests::add_stop(std::uint32_t id, Op& op, Child& child) {
  const auto uid = child.uid;
  if (const auto known = op.index.find(uid); known != kNoNumber) return known;
  // Nobody has said how many a prefix or a parent has, and to move a million would hold up the loop. Memory
  // that is not written to costs nothing.
  if (op.items.size() >= kSlice && op.items.size() == op.items.capacity()) {
    op.items.reserve(op.items.size() + registry_.live_count());
    op.stop.result.children.reserve(op.items.capacity());
  }
  if (!op.stop.spares_durable) recent_.add(child.spec->spec.id, ctx_.now);
  op.add_item(std::string(child.spec->spec.id)).uid = uid;
  const auto at = op.items.size() - 1;
  op.items[at].is_durable = child.durable();
  op.items[at].has_run = std::ranges::any_of(child.entries(), &Entry::runs_as_active);
  for (const auto& e : child.entries())
    if (e.listed() && membership_.is_up(e.node))
      op.stop.result.children.back().nodes.emplace_back(e.node.name());
  op.index.set(uid, static_cast<std::uint32_t>(at));
  if (const auto other = open_.all.find(child.op); child.op != 0 && other != open_.all.end()) {
    if (other->second.kind ==
        Op::Kind::stop) {  // that one waits for what belongs to it, and so does this one
      if (op.token != 0 && other->second.token == 0) quarantine_.stop(child.spec->spec.id);
      op.items[at].followed = true;
      open_.followers[uid].push_back(id);
      return at;
    }
    // A start of it is still open: this stop ends it.
    const auto item = other->second.index.find(uid);
    if (item != kNoNumber && !other->second.items[item].done) {
      other->second.item_done(item, Error{ErrorCode::stopped, "stopped before it ran"});
      open_.touched.push_back(other->first);
    }
  }
  child.op = id;
  return at;
}

bool StopRequests::is_entity(std::string_view id) const {
  if (entity_type_in(id).empty()) return false;
  const auto* child = registry_.winner(id);
  return child != nullptr ? child->is_entity()
                          : placement_.facts().partitions().kind_of(id) != EntityKind::none;
}

/// Its stop is a call, which the entity deduplicates like any other.
void StopRequests::begin_stop_of_entity(std::uint32_t id, Op& op, const std::string& entity) {
  op.add_item(entity);
  quarantine_.release(entity);
  stop_entity_(entity, op.deadline, [this, id, item = op.items.size() - 1](const Result<Bytes>& answer) {
    const auto open = open_.all.find(id);
    if (open == open_.all.end() || open->second.items[item].done) return;
    open->second.item_done(item, answer ? std::nullopt : std::optional(answer.error()));
    open_.touched.push_back(id);
  });
}

void StopRequests::begin_stop(std::uint32_t id, Op& op, const std::string& child_id) {
  if (is_entity(child_id)) return begin_stop_of_entity(id, op, child_id);
  const auto slots = registry_.all_of(child_id);
  if (slots.empty()) {
    op.add_item(child_id);
    return stop_missing(op, op.items.size() - 1);
  }
  for (const auto slot : slots) {
    auto* child = registry_.at(slot);
    if (child == nullptr) continue;
    const bool met = op.index.contains(child->uid);
    const auto at = add_stop(id, op, *child);
    if (met || op.items[at].followed) continue;
    if (registry_.parents().empty() && !awaits_children(op, at)) {
      remove(op, at, *child);
    } else {
      op.stop.family.below[at] = 1;
      op.stop.family.todo.emplace_back(at, 0);
    }
  }
}

/// Looks for what belongs to the children that are stopped; it goes first, the deepest before the others.
void StopRequests::gather_family(std::uint32_t id, Op& op, std::size_t& budget) {
  auto& family = op.stop.family;
  while (budget > 0 && !family.todo.empty()) {
    const auto [at, from] = family.todo.back();
    family.todo.pop_back();
    const auto slots = registry_.children_of(op.id_of(at), from, budget);
    if (slots.empty()) {
      awaits_children(op, at) ? family.behind_others.push_back(at) : op.release(at);
      --budget;
      continue;
    }
    family.todo.emplace_back(at, slots.back() + 1);
    for (const auto slot : slots) {
      --budget;
      auto* child = registry_.at(slot);
      if (op.stop.spares_durable && child->durable()) continue;
      const bool met = op.index.contains(child->uid);
      const auto below = add_stop(id, op, *child);
      if (op.items[below].done || family.above.contains(below) || (met && op.is_above(below, at))) continue;
      family.above[below] = at;
      ++family.below[at];
      if (met || op.items[below].followed) continue;
      family.below[below] = 1;
      family.todo.emplace_back(below, 0);
    }
  }
}

/// A parent stays in quarantine until here, while its children stop.
void StopRequests::remove(Op& op, std::size_t item, Child& child) {
  const auto add_witness = [&](NodeId node) {
    const auto* row = child.entry_of(node);
    if (node == ctx_.self() || !membership_.is_up(node) || (row != nullptr && row->listed())) return;
    op.items[item].in_transit = true;
    if (std::ranges::count(op.stop.witnesses, node) == 0) op.stop.witnesses.push_back(node);
  };
  std::ranges::for_each(child.owners(), add_witness);
  if (child.highest_epoch() <= 1) std::ranges::for_each(child.spec->first, add_witness);
  if (op.token != 0) quarantine_.stop(child.spec->spec.id);
  if (op.stop.with_parent) return remove_with_parent(child, op.stop.spares_durable);
  if (!op.stop.spares_durable) recent_.add_child(child.uid, ctx_.now);
  placement_.remove(child, op.stop.cause);
}

void StopRequests::remove_with_parent(const Child& child, bool spares_durable) {
  ctx_.note(LogPart::children, LogLevel::info, "ended with its parent", child.spec->spec.id);
  if (!spares_durable) {
    recent_.add(child.spec->spec.id, ctx_.now);
    recent_.add_child(child.uid, ctx_.now);
  }
  registry_sync_.remove_spec(Uid(child.uid), Removal::with_parent);
}

void StopRequests::begin_with(std::uint32_t id, Op& op, Child& child) {
  const auto at = add_stop(id, op, child);
  op.stop.family.below[at] = 1;
  op.stop.family.todo.emplace_back(at, 0);
  std::size_t unlimited = kNoSlot;
  gather_family(id, op, unlimited);
  op.begun = true;
}

void StopRequests::stop_ready(Op& op) {
  op.publication = 0;
  for (const auto at : std::exchange(op.stop.family.ready, {})) {
    auto* child = registry_.find(op.items[at].uid);
    if (child != nullptr && child->spec) remove(op, at, *child);
  }
}

/// By parent, prefix or tag: `next` goes through the registry.
void StopRequests::begin_stops_of(std::uint32_t id, Op& op, std::size_t& budget) {
  const auto key = op.stop.ids.front();
  if (op.stop.select == event::Select::parent) {
    if (op.items.empty() && registry_.all_of(key).empty() && registry_.children_of(key, 0, 1).empty()) {
      op.add_item(key);
      op.begun = true;
      return op.item_done(0, Error{ErrorCode::no_such_child, "no child '" + shortened(key) + "'"});
    }
    const auto slots = registry_.children_of(key, static_cast<Slot>(op.pass.next), budget);
    for (const auto slot : slots) {
      --budget;
      begin_stop(id, op, std::string(registry_.at(slot)->spec->spec.id));
      op.pass.next = slot + 1;
    }
    op.begun = slots.empty() && budget > 0 && op.stop.family.todo.empty();
    return;
  }
  for (; budget > 0 && op.pass.next < registry_.slot_end(); --budget, ++op.pass.next) {
    const auto* child = registry_.at(static_cast<Slot>(op.pass.next));
    if (child == nullptr || !child->spec || child->is_entity()) continue;
    const auto& spec = child->spec->spec;
    bool chosen = op.stop.select == event::Select::prefix ? spec.id.starts_with(key) : spec.kind->tag == key;
    if (chosen) begin_stop(id, op, std::string(spec.id));
  }
  op.begun = op.pass.next >= registry_.slot_end() && op.stop.family.todo.empty();
}

void StopRequests::begin(std::uint32_t id, Op& op, std::size_t& budget) {
  gather_family(id, op, budget);
  if (!op.stop.family.todo.empty()) return;
  if (op.stop.select != event::Select::ids) return begin_stops_of(id, op, budget);
  for (; budget > 0 && op.pass.next < op.stop.ids.size(); --budget, ++op.pass.next) {
    if (const auto soon = op.pass.next + kPrefetchAhead; soon < op.stop.ids.size()) {
      op.seen.prefetch(op.stop.ids[soon]);
      registry_.expect(op.stop.ids[soon]);
    }
    if (op.seen.insert(op.stop.ids[op.pass.next])) begin_stop(id, op, op.stop.ids[op.pass.next]);
  }
  op.begun = op.pass.next == op.stop.ids.size() && op.stop.family.todo.empty();
}

/// "No such child" is taken for "it is gone". A durable one is not, until the store has erased it.
void StopRequests::stop_missing(Op& op, std::size_t item) {
  const auto& id = op.id_of(item);
  if (registry_.winner(id) != nullptr) return op.item_done(item, id_is_taken(id));
  if (op.token != 0 && durables_.erasures().may_be_stored(id)) return op.stop.unsure.push_back(item);
  // This node has only its crash mark. Nodes across a network partition may still list the child.
  if (op.token != 0 && quarantine_.stop(id)) return op.item_done(item, std::nullopt);
  end_item(op, item);
}

void StopRequests::on_child_changed(Op& op, std::size_t item, const Child& child) {
  // A restarted parent waits for this stop, and must not wait for the store.
  const bool erasing = !op.stop.with_parent && durables_.erasures().is_erasing(child.uid) &&
                       !mutated(Mutation::answers_stops_early);
  if (child.spec || !stopped_everywhere(child) || erasing) return;
  // Only the stop that has removed the child knows its witnesses.
  const auto leader = op.items[item].followed ? open_.all.find(child.op) : open_.all.end();
  if (!awaits_witnesses(leader != open_.all.end() ? leader->second : op, child.uid)) end_item(op, item);
}

/// The store may have another durable child with the id, which was started out of this node's sight.
void StopRequests::end_item(Op& op, std::size_t item) {
  const auto& id = op.id_of(item);
  const auto& stopped = op.items[item];
  const bool asks_store = op.token != 0 && op.stop.select == event::Select::ids &&
                          (stopped.is_durable || !stopped.uid) && !op.stop.family.above.contains(item);
  if (asks_store && !durables_.feed().has_polled_since(op.stop.began))
    return op.stop.unpolled.push_back(item);
  const auto was_out_of_sight = [&](Slot slot) {
    const auto& other = *registry_.at(slot);
    return other.durable() && other.uid.origin != ctx_.self() && (other.heard_late || !stopped.has_run);
  };
  if (asks_store && std::ranges::any_of(registry_.all_of(id), was_out_of_sight))
    return op.item_done(item, id_is_taken(id));
  if (!stopped.uid)
    return op.item_done(item, Error{ErrorCode::no_such_child, "no child '" + shortened(id) + "'"});
  op.item_done(item, std::nullopt);
  if (const auto up = op.stop.family.above.find(item); up != op.stop.family.above.end())
    op.release(up->second);
}

bool StopRequests::ends_wait(Op& op) {
  auto& parents = op.stop.family.behind_others;
  for (; !parents.empty() && !op.late && !awaits_children(op, parents.back()); parents.pop_back())
    op.release(parents.back());
  if (!op.stop.family.ready.empty()) return true;
  const auto has_reported = [&](NodeId node) {
    return !membership_.is_up(node) || registry_sync_.has_rows_after(node, op.publication);
  };
  if (!op.stop.witnesses.empty() && op.publication != 0 &&
      std::ranges::all_of(op.stop.witnesses, has_reported)) {
    op.stop.witnesses.clear();
    op.pass.rechecked = 0;
    return true;
  }
  if (op.stop.unpolled.empty() || !durables_.feed().has_polled_since(op.stop.began)) return false;
  for (const auto item : std::exchange(op.stop.unpolled, {})) end_item(op, item);
  return true;
}

void StopRequests::on_looked_for() {
  for (auto& [id, op] : open_.all) {
    if (op.stop.unsure.empty()) continue;
    for (const auto item : std::exchange(op.stop.unsure, {})) stop_missing(op, item);
    open_.touched.push_back(id);
  }
}

}  // namespace processhub::protocol
