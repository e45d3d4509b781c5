// How open requests end: children that run or are gone, confirmations, deadlines, roll-back.
#include <algorithm>
#include <utility>

#include "core/api/error_text.hpp"
#include "core/api/outcomes.hpp"
#include "core/base/mutation.hpp"
#include "core/base/text/strings.hpp"
#include "core/protocol/requests/requests.hpp"

namespace processhub::protocol {

namespace {

/// Of a node that is up.
bool is_leaving(const Membership& membership, NodeId node) {
  const auto peer = membership.members().find(node);
  return (peer != membership.members().end() ? peer->second.record.status : membership.status()) ==
         MemberStatus::leaving;
}

}  // namespace

void Requests::detach(std::uint32_t id, const Item& item) {
  if (item.followed) return open_.unfollow(id, item.uid);
  auto* child = item.uid ? registry_.find(item.uid) : nullptr;
  if (child == nullptr || child->op != id) return;
  child->op = child->spec ? 0 : open_.promote_stop(item.uid);
  registry_.release_if_empty(*child);
}

void Requests::on_child_changed(Child& child) {
  if (child.op != 0) look_at(child.op, child);
  if (open_.followers.empty()) return;
  const auto found = open_.followers.find(child.uid);
  if (found == open_.followers.end()) return;
  for (const auto id : SmallVector<std::uint32_t, 1>(found->second)) look_at(id, child);
}

void Requests::look_at(std::uint32_t id, Child& child) {
  auto it = open_.all.find(id);
  if (it == open_.all.end()) return;
  auto& op = it->second;
  const auto item = op.index.find(child.uid);
  if (item == kNoNumber || op.items[item].done) return;
  if (op.kind == Kind::move) on_moving_changed(op, item, child);
  if (op.kind == Kind::stop) stops_.on_child_changed(op, item, child);
  if (op.kind == Kind::start) on_starting_changed(op, item, child);
  if (op.open == 0 || !op.start.again.empty() || !op.start.marked_failed.empty() ||
      !op.stop.family.ready.empty())
    open_.touched.push_back(id);
}

void Requests::on_starting_changed(Op& op, std::size_t item, const Child& child) {
  const bool followed = op.items[item].followed;
  const auto runs = [this](const Entry& e) {
    return e.state == InstanceState::running && membership_.is_up(e.node);
  };
  if (child.spec && durables_.erasures().is_withdrawing(child.uid)) return;
  if (const auto failure = op.start.failures.find(item); failure != op.start.failures.end()) {
    if (!child.spec || child.value->failed) return op.item_done(item, start_failure(failure->second));
    if (!durables_.feed().has_store() && child.value->version == 0) return;  // another node is withdrawing it
  }
  if (!child.spec) return on_starting_removed(op, item);
  if (followed ? child.value->failed : child.value->quarantined())
    return op.item_done(item, start_failure(child.value->why));
  if (child.value->failed) return op.start.marked_failed.push_back(child.uid);
  const auto running =
      static_cast<std::size_t>(std::count_if(child.entries().begin(), child.entries().end(), runs));
  const auto wanted = followed ? 1 : std::min(child.owners().size(), child.spec->first.size());
  // Only the active instance of a durable one makes its row in the store.
  const bool stored = !child.durable() ||
                      child.latest([&](const Entry& e) { return runs(e) && e.runs_as_active(); }) != nullptr;
  if (running > 0 && running >= wanted && stored) op.item_done(item, std::nullopt);
}

/// The child has lost against another one with its id, or another node has stopped it.
void Requests::on_starting_removed(Op& op, std::size_t item) {
  const auto& id = op.id_of(item);
  const bool has_rival = registry_.winner(id) != nullptr;
  // The store can refuse a durable child for a rival that this node does not know yet.
  if (!has_rival && !op.items[item].followed && durables_.feed().look_for(id)) {
    op.start.awaits_store = true;
  } else if (op.start.options.ensure) {
    op.start.again.push_back(item);
  } else if (has_rival) {
    op.item_done(item, Error{ErrorCode::already_started, "another start of '" + id + "' won"});
  } else {
    op.item_done(item, Error{ErrorCode::stopped, "stopped before it ran"});
  }
}

void Requests::on_looked_for() {
  stops_.on_looked_for();
  for (auto& [id, op] : open_.all) {
    if (!std::exchange(op.start.awaits_store, false)) continue;
    op.pass.rechecked = 0;
    open_.touched.push_back(id);
  }
}

void Requests::on_moving_changed(Op& op, std::size_t item, const Child& child) {
  const auto* entry = child.entry_of(op.target);
  if (!child.spec) {
    op.item_done(item, Error{ErrorCode::stopped, "'" + op.id_of(item) + "' was stopped before it moved"});
  } else if (!membership_.is_up(op.target)) {
    op.item_done(item, Error{ErrorCode::node_down, op.target.str() + " left or went down before '" +
                                                       op.id_of(item) + "' had moved there"});
  } else if (entry != nullptr && entry->runs_as_active()) {
    op.item_done(item, std::nullopt);  // a replica that is there already has yet to be the active one
  } else if (child.value->failed) {
    op.item_done(
        item, Error{ErrorCode::start_failed, "child '" + op.id_of(item) + "' failed: " + child.value->why});
  } else if (child.value->placement != op.target) {
    op.item_done(item, Error{ErrorCode::moved,
                             "a concurrent change of '" + op.id_of(item) + "' has replaced this move"});
  } else if (is_leaving(membership_, op.target)) {
    op.item_done(item, Error{ErrorCode::invalid,
                             op.target.str() + " accepts no children now: it is drained or leaving"});
  }
}

void Requests::on_view_changed() {
  for (auto& [id, op] : open_.all) {
    open_.touched.push_back(id);
    op.pass.rechecked = 0;
  }
}

void Requests::recheck(Op& op, std::size_t& budget) {
  for (; budget > 0 && op.pass.rechecked < op.items.size(); --budget, ++op.pass.rechecked) {
    if (op.items[op.pass.rechecked].done) continue;
    if (auto* child = registry_.find(op.items[op.pass.rechecked].uid)) on_child_changed(*child);
  }
}

/// The newest publication that enough other nodes have.
std::uint64_t Requests::confirmed() const {
  return registry_sync_.acknowledged_by(mutated(Mutation::answers_too_early) ? 0 : ctx_.config.spec_copies);
}

/// Of a change of a durable child the store has one, too.
bool Requests::copies_confirmed(const Op& op) const {
  return confirmed() >= op.publication && !durables_.edits().is_editing(op.changed);
}

/// A member that has missed a start would answer a call with `no_such_child`. One that has missed a stop
/// would answer an `ensure` with the stopped child. So both wait briefly for all members: one that has lost
/// the publication notices that with the next heartbeat.
void Requests::publish(Op& op) {
  op.publication = registry_sync_.flush_specs();
  const auto is_new = [](const Op::Item& item) { return item.uid && !item.followed; };
  if (op.kind == Kind::stop ? op.token != 0 : op.kind == Kind::start && std::ranges::any_of(op.items, is_new))
    op.awaits_members_until = ctx_.now + 2 * ctx_.config.heartbeat_interval;
}

bool Requests::awaits_members(const Op& op) const {
  return op.awaits_members_until != kNever && !mutated(Mutation::answers_too_early) &&
         registry_sync_.acknowledged_by(membership_.up_count()) < op.publication;
}

/// The deadline passed: each child that did not get done is undone, so that a late start message finds
/// nothing to start. The others stay, and so does a durable one: it may have answered somebody.
bool Requests::time_out(Op& op, std::size_t& budget) {
  const auto upto = confirmed();
  const auto silence = durables_.feed().silence();
  const auto is_durable = [&](std::size_t item) {
    const auto* child = registry_.find(op.items[item].uid);
    return child != nullptr && child->durable();
  };
  const auto why = [&](std::size_t item) {
    const auto& uid = op.items[item].uid;
    const bool erased = op.kind == Kind::stop && (!uid || durables_.erasures().is_erasing(uid));
    return !silence.empty() && (erased || is_durable(item)) ? ", " + silence : std::string();
  };
  const auto error = [&](std::size_t item, bool done) {
    const auto* verb = op.kind == Kind::start ? "start" : op.kind == Kind::stop ? "stop" : "move";
    return Error{
        ErrorCode::timeout,
        done ? "too few nodes confirmed the " + std::string(verb) + " of '" + op.id_of(item) + "' in time"
             : "'" + op.id_of(item) + "' did not " + verb + " in time" + why(item)};
  };
  for (; budget > 0 && !op.begun && op.pass.next < op.start.specs.size(); --budget)
    op.add_item(op.start.specs[op.pass.next++].id).announced = op.items.size() < op.pass.announced;
  if (op.stop.select == event::Select::ids)
    for (; budget > 0 && !op.begun && op.pass.next < op.stop.ids.size(); --budget)
      op.add_item(op.stop.ids[op.pass.next++]);
  if (budget == 0) return false;
  // Those that were not found yet have no item that would fail.
  if (op.stop.select != event::Select::ids && !op.begun) op.add_item(op.stop.ids.front());
  op.begun = true;
  for (; budget > 0 && op.pass.timed_out < op.items.size(); --budget, ++op.pass.timed_out) {
    auto& item = op.items[op.pass.timed_out];
    const bool done = item.done;
    if (done && (!item.uid || op.error_of(op.pass.timed_out) || op.publication_of(op.pass.timed_out) <= upto))
      continue;
    if (done) ++op.open;
    item.done = false;
    op.item_done(op.pass.timed_out,
                 error(op.pass.timed_out, done));  // first: the removal would be taken for a lost conflict
    if (op.kind == Kind::start && item.uid && !item.followed && !is_durable(op.pass.timed_out))
      registry_sync_.remove_spec(item.uid, Removal::start_abandoned);
  }
  return op.pass.timed_out == op.items.size();
}

/// True when nothing (more) is to be undone.
bool Requests::roll_back(Op& op, std::size_t& budget) {
  if (op.kind != Kind::start || op.start.options.on_failure != OnFailure::rollback || op.failed == 0)
    return true;
  op.start.result.rolled_back = true;
  for (; budget > 0 && op.pass.rolled_back < op.items.size(); --budget, ++op.pass.rolled_back) {
    const auto& item = op.items[op.pass.rolled_back];
    if (!item.uid || item.followed || registry_.find(item.uid) == nullptr) continue;
    registry_sync_.remove_spec(item.uid, Removal::rolled_back);
    auto& error = op.error_of(op.pass.rolled_back);
    if (error) continue;
    error = Error{ErrorCode::rolled_back, "undone: another child of the call failed"};
    ++op.failed;
  }
  return op.pass.rolled_back == op.items.size();
}

void Requests::tell_start(Op& op, std::size_t item, hook::ChildrenStarted& started,
                          hook::PostChildrenStart& ended) {
  const auto* child = registry_.find(op.items[item].uid);
  auto& told = op.start.result.children[item];
  const bool announced = op.items[item].announced;
  if (announced) ended.ids.push_back(told.id);
  if (announced && told.error) ended.failed.push_back(told.id);
  if (child == nullptr || told.error) return;
  for (const auto& e : child->entries()) {
    if (e.listed() && membership_.is_up(e.node))
      told.instances.push_back({child->worker(e), e.role, e.state, e.generation()});
  }
  if (!op.items[item].followed) started.ids.push_back(told.id);
}

/// Completes the answer, and lets go of the children.
bool Requests::tell(std::uint32_t id, Op& op, std::size_t& budget) {
  hook::ChildrenStarted started;
  hook::PostChildrenStart ended;
  if (op.kind == Kind::start)
    for (auto* ids : {&started.ids, &ended.ids})
      ids->reserve(std::min(budget, op.items.size() - op.pass.told));
  for (; budget > 0 && op.pass.told < op.items.size(); --budget, ++op.pass.told) {
    if (op.kind == Kind::start) tell_start(op, op.pass.told, started, ended);
    if (op.kind == Kind::stop) op.forget_stop(op.pass.told);
    detach(id, op.items[op.pass.told]);
  }
  if (!started.ids.empty()) ctx_.hook(std::move(started));
  if (!ended.ids.empty()) ctx_.hook(std::move(ended));
  return op.pass.told == op.items.size();
}

void Requests::finish(std::uint32_t id, Op& op) {
  PH_CHECK(op.begun && op.open == 0 && op.pass.told == op.items.size());
  PH_CHECK_COSTLY(op.counts_are_right());
  op.start.result.status = op.stop.result.status = status_by(op.failed, op.items.size());
  if (op.kind == Kind::start) ctx_.emit(effect::CompleteStart{op.token, std::move(op.start.result)});
  if (op.kind == Kind::stop && op.token != 0)
    ctx_.emit(effect::CompleteStop{op.token, std::move(op.stop.result)});
  if (op.token == 0 && op.stop.result.children.size() > kSlice)
    ctx_.emit(effect::Discard{{}, {}, std::move(op.stop.result.children)});
  // It has ended by itself, whatever became of what belonged to it.
  auto* ended = op.kind == Kind::stop && op.token == 0 ? registry_.find(op.items.front().uid) : nullptr;
  if (ended != nullptr && ended->spec) stops_.remove(op, 0, *ended);
  if (op.kind == Kind::move) {
    auto& error = op.stop.result.children.front().error;
    ctx_.emit(effect::CompleteVoid{op.token, error ? Result<void>(std::move(*error)) : Result<void>{}});
  }
  if (op.kind == Kind::change) {
    const bool good = copies_confirmed(op);
    const std::string who = durables_.edits().is_editing(op.changed) ? "the store has not" : "too few nodes";
    const Error late{ErrorCode::timeout, who + " confirmed the change in time"};
    ctx_.emit(effect::CompleteVoid{op.token, good ? Result<void>{} : Result<void>{late}});
  }
  open_.all.erase(id);
}

/// What was asked for is not needed any more. To free a million specs would hold up the loop.
void Requests::let_go(Op& op) {
  op.seen = {};  // it refers to them
  effect::Discard asked{std::exchange(op.start.specs, {}), std::exchange(op.stop.ids, {})};
  if (asked.specs.size() + asked.ids.size() > kSlice) ctx_.emit(std::move(asked));
}

/// A slice of one request; false if more is to do at once.
bool Requests::advance(std::uint32_t id, Op& op, std::size_t& budget) {
  for (const auto& uid : std::exchange(op.start.marked_failed, {})) {
    auto* child = registry_.find(uid);
    if (child == nullptr || !child->spec || !child->value->failed) continue;
    const bool is_durable = child->durable();
    if (on_start_failed(uid, std::string(child->value->why)) && is_durable) look_at(id, *child);
  }
  if (!op.start.again.empty()) ensure_again(id, op);
  if (!op.stop.family.ready.empty()) stops_.stop_ready(op);
  if (op.late) {
    if (op.publication == 0) op.publication = registry_sync_.flush_specs();
    if (!time_out(op, budget)) return false;
  } else if (!op.begun) {
    if (op.kind == Kind::start && !check_specs(id, op, budget)) return true;
    if (op.kind == Kind::start && op.pass.checked == op.start.specs.size()) {
      if (awaits_places(id, op)) return true;
      begin_starts(id, op, budget);
    }
    if (op.kind == Kind::stop) stops_.begin(id, op, budget);
    if (!op.stop.family.ready.empty()) stops_.stop_ready(op);
    if (!op.begun) return op.start.awaits_stop;
  }
  let_go(op);
  recheck(op, budget);
  if (op.publication == 0) publish(op);
  if (!op.late && (op.open > 0 || !copies_confirmed(op) || awaits_members(op)))
    return op.pass.rechecked >= op.items.size();
  if (!roll_back(op, budget) || !tell(id, op, budget)) return false;
  finish(id, op);
  return true;
}

bool Requests::work(std::size_t budget) {
  if (recheck_acks_) {
    recheck_acks_ = false;
    for (const auto& [id, op] : open_.all)
      if (op.begun && op.open == 0) open_.touched.push_back(id);
  }
  auto ids = std::exchange(open_.touched, {});
  std::sort(ids.begin(), ids.end());
  ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
  for (auto id : ids) {
    auto it = open_.all.find(id);
    if (it != open_.all.end() && !advance(id, it->second, budget)) open_.touched.push_back(id);
  }
  for (auto& [id, op] : open_.all)
    if (op.kind == Kind::stop ? stops_.ends_wait(op) : op.start.awaits_stop && !op.late && !meets_stop(op))
      open_.touched.push_back(id);
  return !open_.touched.empty();
}

void Requests::tick() {
  stops_.tick();
  for (auto& [id, op] : open_.all) {
    if (op.start.answer_until != Op::kNoAnswer && ctx_.now >= op.start.answer_until) on_load_told(id);
    if (ctx_.now >= op.awaits_members_until) {
      op.awaits_members_until = kNever;
      open_.touched.push_back(id);
    }
    if (op.late || ctx_.now < op.deadline) continue;
    op.late = true;
    open_.touched.push_back(id);
  }
}

Time Requests::next_deadline() const {
  if (!open_.touched.empty()) return Time::zero();
  Time due = kNever;
  for (const auto& [id, op] : open_.all) {
    due = std::min({due, op.deadline, op.awaits_members_until});
    if (op.start.answer_until != Op::kNoAnswer) due = std::min(due, op.start.answer_until);
  }
  return due;
}

void Requests::give_up(Op& op, const Error& error) {
  if (op.kind == Kind::stop && op.token != 0) ctx_.emit(effect::CompleteStop{op.token, error});
  if (op.kind == Kind::change || op.kind == Kind::move) ctx_.emit(effect::CompleteVoid{op.token, error});
  if (op.kind != Kind::start) return;
  hook::PostChildrenStart ended;
  for (; op.pass.told < op.items.size(); ++op.pass.told)
    if (op.items[op.pass.told].announced) ended.ids.push_back(op.start.result.children[op.pass.told].id);
  ended.failed = ended.ids;
  if (!ended.ids.empty()) ctx_.hook(std::move(ended));
  ctx_.emit(effect::CompleteStart{op.token, error});
}

void Requests::fail_all(const Error& error) {
  for (auto& [id, op] : open_.all) give_up(op, error);
  open_.all.clear();
}

}  // namespace processhub::protocol
