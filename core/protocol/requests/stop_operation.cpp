#include "core/protocol/requests/stop_operation.hpp"

#include <algorithm>
#include <utility>

#include "core/api/outcomes.hpp"
#include "core/base/mutation.hpp"
#include "core/base/text/strings.hpp"
#include "core/protocol/published.hpp"
#include "core/protocol/requests/start_operation.hpp"

namespace processhub::protocol {

namespace {

Error id_is_taken(const std::string& id) {
  return {ErrorCode::moved, "another child now has the id '" + id + "': retry the request"};
}

}  // namespace

void remove_with_parent(RequestServices& hub, const Child& child, Ending ending) {
  PH_CHECK(ending == Ending::erase || !child.durable());
  hub.ctx.note(LogPart::children, LogLevel::info, "ended with its parent", child.spec->spec.id);
  hub.note_end(child.spec->spec.id, ending);
  hub.note_end(child.uid, ending);
  hub.sync.remove_spec(Uid(child.uid), Removal::with_parent);
}

StopOperation::StopOperation(RequestServices& hub, RequestId id, event::StopChildren&& stop,
                             StopOrigin origin)
    : Operation(hub, id, stop.token, hub.ctx.now + stop.options.timeout),
      origin_(origin),
      ending_(stop.erases ? Ending::erase : Ending::stop),
      select_(stop.select),
      ids_(std::move(stop.values)),
      began_(hub.ctx.now) {
  if (select_ != event::Select::ids) ids_.resize(1);
  items_.reserve(ids_.size());
}

Progress StopOperation::advance(std::size_t& budget) {
  if (!is_late_) check_removed_children();
  remove_ready();
  if (is_late_) {
    publish(false);
    if (!time_out(budget)) return Progress::more;
  } else if (!has_begun_) {
    const bool goes_on = begin(budget);
    check_removed_children();
    remove_ready();
    if (!has_begun_ && goes_on) return Progress::more;
  }
  if (has_begun_) end_selection();
  // Also while the selection waits, because the earlier request may be waiting for these children.
  publish(is_by_user());
  check_witnesses();
  recheck(items_, budget);
  check_poll();
  if (!is_late_ && (!has_begun_ || items_.open() > 0 || !is_confirmed()))
    return items_.is_rechecked() ? Progress::waits : Progress::more;
  const bool is_released = items_.release(budget, [this](std::size_t at) {
    family_.forget(at);
    if (!is_by_user()) std::exchange(items_.outcome(at), {});  // freed in slices too
    hub_->open.detach(id_, items_[at]);
  });
  if (!is_released) return Progress::more;
  answer();
  return Progress::answered;
}

// -- selection

void StopOperation::begin_with(Child& child) {
  family_.begin_search(add(child));
  std::size_t unlimited = kNoSlot;
  gather_family(unlimited);
  has_begun_ = true;
}

/// To free a million ids would hold up the loop.
void StopOperation::end_selection() {
  hub_->order.release(id_);
  seen_ = {};
  if (auto ids = std::exchange(ids_, {}); ids.size() > kSlice)
    hub_->ctx.emit(effect::Discard{{}, std::move(ids)});
}

bool StopOperation::begin(std::size_t& budget) {
  gather_family(budget);
  if (family_.is_searching()) return true;
  if (select_ == event::Select::ids) return select_ids(budget);
  if (awaits_earlier_start()) return hub_->order.reserve_selection(id_), false;
  select_ == event::Select::parent ? select_children_of(ids_.front(), budget) : select_matching(budget);
  return true;
}

/// Only a user's stop waits for earlier requests, because those may be waiting for the others.
bool StopOperation::select_ids(std::size_t& budget) {
  for (; budget > 0 && next_ < ids_.size(); ++next_) {
    --budget;
    if (const auto soon = next_ + kPrefetchAhead; soon < ids_.size()) {
      seen_.prefetch(ids_[soon]);
      hub_->registry.expect(ids_[soon]);
    }
    if (is_by_user() && hub_->order.is_behind(id_, ids_[next_])) {
      hub_->order.reserve(
          id_, next_, ids_.size(), [this](std::size_t at) -> const auto& { return ids_[at]; });
      return family_.is_searching();
    }
    // The search for a durable child may take several slices.
    const bool is_next = std::exchange(is_selecting_, false) || seen_.insert(ids_[next_]);
    if (is_next && !select(ids_[next_], budget)) return is_selecting_ = true;
  }
  has_begun_ = next_ == ids_.size() && !family_.is_searching();
  return true;
}

bool StopOperation::matches(const std::string& id, const ChildSpec& kind) const {
  const auto& key = ids_.front();
  return select_ == event::Select::prefix ? id.starts_with(key)
                                          : key == (select_ == event::Select::tag ? kind.tag : kind.parent);
}

bool StopOperation::awaits_earlier_start() {
  return hub_->order.is_behind_any(id_, [this](RequestId earlier) {
    const auto* start = hub_->open.find_start(earlier);
    return start != nullptr &&
           start->has_spec([this](const ChildSpec& spec) { return matches(spec.id, spec); });
  });
}

void StopOperation::select_children_of(const std::string& parent, std::size_t& budget) {
  auto& registry = hub_->registry;
  if (items_.size() == 0 && registry.all_of(parent).empty() && registry.children_of(parent, 0, 1).empty()) {
    has_begun_ = true;
    return items_.end(items_.add(parent), no_such_child(parent));
  }
  const auto slots = registry.children_of(parent, static_cast<Slot>(next_), budget);
  for (const auto slot : slots) {
    if (budget == 0) return;
    --budget;
    if (!select(std::string(registry.at(slot)->spec->spec.id), budget)) return;
    next_ = slot + 1;
  }
  has_begun_ = slots.empty() && budget > 0 && !family_.is_searching();
}

void StopOperation::select_matching(std::size_t& budget) {
  for (; budget > 0 && next_ < hub_->registry.slot_end(); ++next_) {
    --budget;
    const auto* child = hub_->registry.at(static_cast<Slot>(next_));
    if (child == nullptr || !child->spec || child->is_entity()) continue;
    const auto& spec = child->spec->spec;
    if (matches(spec.id, *spec.kind) && !select(std::string(spec.id), budget)) return;
  }
  has_begun_ = next_ >= hub_->registry.slot_end() && !family_.is_searching();
}

bool StopOperation::select(const std::string& id, std::size_t& budget) {
  const bool may_refuse = is_by_user() && ending_ == Ending::stop;
  if (hub_->is_entity(id)) {
    const bool is_durable = hub_->placement.facts().partitions().kind_of(id) == EntityKind::durable;
    return may_refuse && is_durable ? refuse(id, id) : stop_entity(id), true;
  }
  if (may_refuse && !durable_search_.run(hub_->registry, id, budget)) return false;
  if (may_refuse && !durable_search_.found().empty()) return refuse(id, durable_search_.found()), true;
  const auto slots = hub_->registry.all_of(id);
  if (slots.empty()) check_unknown(items_.add(id));
  for (const auto slot : slots) {
    auto* child = hub_->registry.at(slot);
    if (child == nullptr || items_.find(child->uid) != kNoNumber || is_spared(*child)) continue;
    const auto at = add(*child);
    if (items_[at].followed) continue;
    hub_->registry.parents().empty() && !blocker_of(at) ? remove(at, *child) : family_.begin_search(at);
  }
  return true;
}

/// The log has it too, because a program may discard the result of its stop.
void StopOperation::refuse(const std::string& id, const std::string& durable) {
  const bool is_workflow =
      hub_->is_entity(id) && hub_->placement.facts().partitions().types().is_workflow(id);
  const auto cure = std::string("use erase to delete the stored state, or restart to recreate the worker") +
                    (is_workflow ? ", or send it cancel_workflow" : "");
  hub_->ctx.note(LogPart::children, LogLevel::warn, "not stopped, because of its durable state: " + cure, id);
  const auto which = id == durable ? "it" : "its descendant '" + durable + "'";
  items_.end(items_.add(id), Error{ErrorCode::refused, "'" + id + "' was not stopped, because " + which +
                                                           " is durable: " + cure});
}

/// Its stop is a call, which the entity deduplicates like any other.
void StopOperation::stop_entity(const std::string& id) {
  const auto at = items_.add(id);
  set_wait(at, {.is_live = true});
  hub_->quarantine.release(id);
  hub_->stop_entity(id, deadline_, [&open = hub_->open, request = id_, at](const Result<Bytes>& answer) {
    auto* stop = open.find_stop(request);
    if (stop == nullptr || stop->items_[at].done) return;
    answer ? stop->items_.end(at) : stop->items_.end(at, answer.error());
    stop->touch();
  });
}

std::size_t StopOperation::add(Child& child) {
  const auto& id = child.spec->spec.id;
  // The number of children with a prefix or parent is unknown, and to move a million items would hold up the
  // loop. Memory that is not written to costs nothing.
  if (items_.size() >= kSlice && items_.is_full())
    items_.reserve(items_.size() + hub_->registry.live_count());
  hub_->note_end(id, ending_);
  const auto at = items_.add(std::string(id));
  items_.bind(at, child.uid);
  items_[at].is_durable = child.durable();
  items_[at].has_run = std::ranges::any_of(child.entries(), &Entry::runs_as_active);
  for (const auto& e : child.entries())
    if (e.listed() && hub_->membership.is_up(e.node)) items_.outcome(at).nodes.emplace_back(e.node.name());
  hub_->open.on_stopped_first(child, is_by_user());
  if (const auto* other = hub_->open.find_stop(child.op)) {
    if (is_by_user() && !other->is_by_user()) hub_->quarantine.stop(id);
    items_[at].followed = true;
    set_wait(at, {.is_live = true});
    hub_->open.follow(id_, child.uid);
  } else {
    child.op = id_;
  }
  return at;
}

void StopOperation::gather_family(std::size_t& budget) {
  while (budget > 0 && family_.is_searching()) {
    const auto [at, from] = family_.take_search();
    const auto slots = hub_->registry.children_of(items_.id_of(at), from, budget);
    if (slots.empty()) {
      items_[at].is_behind = static_cast<bool>(blocker_of(at));
      items_[at].is_behind ? behind_others_.push_back(at) : family_.release(at);
      check_family(at);
      --budget;
      continue;
    }
    family_.continue_search({at, slots.back() + 1});
    for (const auto slot : slots) {
      --budget;
      auto* child = hub_->registry.at(slot);
      if (is_spared(*child)) continue;
      const bool is_new = items_.find(child->uid) == kNoNumber;
      const auto below = is_new ? add(*child) : items_.find(child->uid);
      if (items_[below].done || !family_.add(at, below, is_new)) continue;
      if (is_new && !items_[below].followed) family_.begin_search(below);
    }
  }
}

// -- removal

void StopOperation::remove_ready() {
  if (!family_.has_ready()) return;
  confirmation_.set_publication(0);
  for (const auto at : family_.take_ready())
    if (auto* child = hub_->registry.find(items_[at].uid); child != nullptr && child->spec)
      remove(at, *child);
}

/// A parent stays in quarantine until here, while its children stop.
void StopOperation::remove(std::size_t at, Child& child) {
  PH_CHECK(!is_spared(child));
  confirmation_.set_publication(0);
  check_family(at);
  const auto add_witness = [&](NodeId node) {
    const auto* row = child.entry_of(node);
    if (node == hub_->ctx.self() || !hub_->membership.is_up(node) || (row != nullptr && row->listed()))
      return;
    items_[at].in_transit = true;
    if (std::ranges::count(witnesses_, node) == 0) witnesses_.push_back(node);
  };
  std::ranges::for_each(child.owners(), add_witness);
  if (child.highest_epoch() <= 1) std::ranges::for_each(child.spec->first, add_witness);
  if (origin_ == StopOrigin::with_parent) return remove_with_parent(*hub_, child, ending_);
  if (is_by_user()) hub_->quarantine.stop(child.spec->spec.id);
  hub_->note_end(child.uid, ending_);
  hub_->placement.remove(child, is_by_user()                      ? Removal::stopped
                                : origin_ == StopOrigin::finished ? Removal::finished
                                                                  : Removal::config_files);
}

// -- waits

bool StopOperation::awaits_witnesses(const Uid& uid) const {
  const auto at = witnesses_.empty() ? kNoNumber : items_.find(uid);
  return at != kNoNumber && items_[at].in_transit;
}

/// The store may have another durable child with the id, which was started out of this node's sight.
bool StopOperation::asks_store(std::size_t at) const {
  return is_by_user() && select_ == event::Select::ids && (items_[at].is_durable || !items_[at].uid) &&
         !family_.has_parent(at);
}

/// Until the child is removed.
void StopOperation::check_family(std::size_t at) {
  const auto& item = items_[at];
  if (item.done || item.wait > StopWait::removed_children) return;
  set_wait(at, {.is_live = true,
                .has_descendants = family_.left(at) > (item.is_behind ? 1U : 0U),
                .has_removed_children = item.is_behind});
}

/// A crash mark does not say whether its child is durable, so only the store can rule that out.
bool StopOperation::may_end_unknown(std::size_t at) const {
  if (!is_by_user() || ending_ == Ending::erase) return is_by_user();
  if (const auto& feed = hub_->durables.feed(); feed.has_store()) return !needs_poll(at) && !feed.is_silent();
  return std::ranges::none_of(hub_->membership.members(),
                              [](const auto& member) { return offers_store(member.second.record.types); });
}

/// "No such child" is taken for "it is gone". A durable child is not, until the store has erased it.
void StopOperation::check_unknown(std::size_t at) {
  const auto& id = items_.id_of(at);
  if (hub_->registry.winner(id) != nullptr) return items_.end(at, id_is_taken(id));
  const bool may_be_stored = is_by_user() && hub_->durables.erasures().may_be_stored(id);
  // This node has only its crash mark. Nodes across a network partition may still list the child.
  if (!may_be_stored && may_end_unknown(at) && hub_->quarantine.stop(id)) return items_.end(at);
  set_wait(at, {.may_be_stored = may_be_stored, .needs_poll = needs_poll(at)});
}

void StopOperation::on_child_changed(const Child& child) {
  const auto at = items_.find_open(child.uid);
  if (at == kNoNumber) return;
  check(at, child);
  if (items_.open() == 0 || family_.has_ready()) touch();
}

void StopOperation::check(std::size_t at, const Child& child) {
  if (child.spec) return;
  if (items_[at].wait == StopWait::poll) return set_wait(at, {.needs_poll = needs_poll(at)});
  // A restarted parent waits for this stop, and must not wait for the store.
  const bool awaits_store = origin_ != StopOrigin::with_parent && !mutated(Mutation::answers_stops_early);
  // Only the stop that has removed the child knows its witnesses.
  const auto* remover = items_[at].followed ? hub_->open.find_stop(child.op) : nullptr;
  set_wait(at, {.is_listed = is_listed(child, hub_->membership),
                .is_erasing = awaits_store && hub_->durables.erasures().is_erasing(child.uid),
                .has_witnesses = (remover != nullptr ? remover : this)->awaits_witnesses(child.uid),
                .needs_poll = needs_poll(at)});
}

/// The only function that changes a wait. Workers and erasures end theirs with on_child_changed().
void StopOperation::set_wait(std::size_t at, const StopFacts& facts) {
  const auto wait = next_wait(facts);
  const auto before = std::exchange(items_[at].wait, wait);
  PH_CHECK(!items_[at].done && may_follow(before, wait));
  if (wait == StopWait::lookup) {
    unsure_.push_back(at);
    hub_->open.await_lookup(id_);
  }
  if (wait == StopWait::poll && before != wait) {
    unpolled_.push_back(at);
    hub_->waits.await_poll(id_, began_);
  }
  if (wait == StopWait::none) end_item(at);
}

void StopOperation::end_item(std::size_t at) {
  const auto& id = items_.id_of(at);
  const auto& item = items_[at];
  const auto was_out_of_sight = [&](Slot slot) {
    const auto& other = *hub_->registry.at(slot);
    return other.durable() && other.uid.origin != hub_->ctx.self() && (other.heard_late || !item.has_run);
  };
  if (asks_store(at) && std::ranges::any_of(hub_->registry.all_of(id), was_out_of_sight))
    return items_.end(at, id_is_taken(id));
  if (!item.uid && may_end_unknown(at) && hub_->registry.winner(id) == nullptr && hub_->quarantine.stop(id))
    return items_.end(at);
  if (!item.uid) return items_.end(at, no_such_child(id));
  items_.end(at);
  if (const auto parent = family_.on_stopped(at)) check_family(*parent);
}

void StopOperation::check_removed_children() {
  for (; !behind_others_.empty(); behind_others_.pop_back()) {
    const auto at = behind_others_.back();
    if (const auto blocker = blocker_of(at)) return hub_->waits.await_child(id_, blocker);
    items_[at].is_behind = false;
    family_.release(at);
    check_family(at);
  }
}

Time StopOperation::next_deadline() const {
  return std::min(Operation::next_deadline(),
                  behind_others_.empty() ? kNever : hub_->stopping.next_deadline());
}

void StopOperation::check_witnesses() {
  if (witnesses_.empty()) return;
  const auto publication = confirmation_.publication();
  for (const auto node : witnesses_)
    if (!hub_->has_reported(node, publication)) return hub_->waits.await_rows(id_, node, publication);
  witnesses_.clear();
  items_.recheck_all();
}

void StopOperation::check_poll() {
  if (unpolled_.empty()) return;
  if (!hub_->durables.feed().has_polled_since(began_)) return hub_->waits.await_poll(id_, began_);
  for (const auto at : std::exchange(unpolled_, {}))
    if (!items_[at].done) set_wait(at, {});
}

void StopOperation::on_looked_for() {
  for (const auto at : std::exchange(unsure_, {}))
    if (!items_[at].done) check_unknown(at);
  touch();
}

// -- the end

std::string StopOperation::wait_of(std::size_t at) const {
  const auto& item = items_[at];
  if (!item.uid && item.wait == StopWait::descendants)
    return hub_->order.has_reserved(id_) ? kEarlierRequest : "";
  const auto* child = hub_->registry.find(item.uid);
  const auto* remover = child != nullptr && item.followed ? hub_->open.find_stop(child->op) : nullptr;
  if (remover != nullptr && child->spec) return remover->wait_of(remover->items_.find(item.uid));
  std::vector<std::string> nodes;
  if (item.wait == StopWait::witnesses)
    for (const auto node : witnesses_)
      if (!hub_->has_reported(node, confirmation_.publication())) nodes.emplace_back(node.name());
  if (item.wait == StopWait::workers && child != nullptr)
    for (const auto& e : child->entries())
      if (e.listed() && hub_->membership.is_up(e.node)) nodes.emplace_back(e.node.name());
  return wait_text(item.wait) + (nodes.empty() ? "" : " (" + listed(nodes, std::identity()) + ")");
}

bool StopOperation::time_out(std::size_t& budget) {
  if (!has_begun_ && select_ == event::Select::ids)
    in_slices(next_, ids_.size(), budget, [this](std::size_t at) { items_.add(ids_[at]); });
  if (budget == 0) return false;
  // The children that were not found yet have no item that could fail.
  if (!has_begun_ && select_ != event::Select::ids) items_.add(ids_.front());
  has_begun_ = true;
  const auto is_confirmed = [all = confirmation_.has_copies(hub_->acknowledged)](std::size_t) { return all; };
  return items_.time_out(budget, is_confirmed, [this](std::size_t at) {
    const auto& item = items_[at];
    const bool needs_store =
        !item.uid || hub_->durables.erasures().is_erasing(item.uid) || is_durable(item.uid);
    items_.fail(at, timeout_of(ending_ == Ending::erase ? "erasure" : "stop", items_.id_of(at), item.done,
                               needs_store, wait_of(at)));
  });
}

void StopOperation::answer() {
  StopResult result{status_by(items_.failed(), items_.size()), items_.take_outcomes()};
  if (is_by_user()) return hub_->ctx.emit(effect::CompleteStop{token_, std::move(result)});
  if (result.children.size() > kSlice) hub_->ctx.emit(effect::Discard{{}, {}, std::move(result.children)});
  // The first child ends whatever became of its descendants.
  if (items_.size() == 0) return;
  if (auto* child = hub_->registry.find(items_[0].uid); child != nullptr && child->spec) remove(0, *child);
}

void StopOperation::give_up(const Error& error) {
  if (is_by_user()) hub_->ctx.emit(effect::CompleteStop{token_, error});
}

}  // namespace processhub::protocol
