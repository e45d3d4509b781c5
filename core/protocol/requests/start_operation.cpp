#include "core/protocol/requests/start_operation.hpp"

#include <algorithm>

#include "core/api/error_text.hpp"
#include "core/api/outcomes.hpp"
#include "core/protocol/published.hpp"
#include "core/protocol/requests/stop_operation.hpp"

namespace processhub::protocol {

StartOperation::StartOperation(RequestServices& hub, RequestId id, event::StartChildren&& start)
    : Operation(hub, id, start.token, hub.ctx.now + start.options.timeout),
      specs_(std::move(start.specs)),
      options_(std::move(start.options)),
      is_valid_(start.valid),
      items_(std::move(start.answers)) {
  if (start.brought) brought_ = std::move(*start.brought);
  items_.reserve(specs_.size());
  if (specs_.empty()) hub.ctx.log(LogPart::children, LogLevel::warn, "a start names no children");
}

Progress StartOperation::advance(std::size_t& budget) {
  remove_failed();
  if (!again_.empty()) ensure_again();
  if (is_late_) {
    publish(false);
    if (!time_out(budget)) return Progress::more;
  } else if (!has_begun_) {
    if (const auto progress = begin(budget); !has_begun_) return progress;
  }
  hub_->order.release(id_);
  discard_specs();
  recheck(items_, budget);
  const auto is_new = [](const Item& item) { return item.uid && !item.followed; };
  if (confirmation_.publication() == 0) publish(std::ranges::any_of(items_.all(), is_new));
  if (!is_late_ && (items_.open() > 0 || !is_confirmed()))
    return items_.is_rechecked() ? Progress::waits : Progress::more;
  const bool rolls_back = options_.on_failure == OnFailure::rollback && items_.failed() > 0;
  if ((rolls_back && !roll_back(budget)) || !release(budget)) return Progress::more;
  hub_->ctx.emit(effect::CompleteStart{
      token_, StartResult{status_by(items_.failed(), items_.size()), rolls_back, items_.take_outcomes()}});
  return Progress::answered;
}

/// Nothing starts before all specs are validated.
Progress StartOperation::begin(std::size_t& budget) {
  if (const auto good = check_specs(budget); !good) {
    hub_->ctx.emit(effect::CompleteStart{token_, good.error()});
    discard_specs();
    return Progress::answered;
  }
  if (checked_ < specs_.size()) return Progress::more;
  if (awaits_load()) return block();
  ids_ = {};  // it refers to ids that are moved from now on
  announce(budget);
  for (; budget > 0 && items_.size() < specs_.size() && !is_next_blocked(); --budget) begin_item();
  published_.emplace_back(items_.size(), hub_->sync.flush_specs());
  has_begun_ = items_.size() == specs_.size();
  return budget > 0 && !has_begun_ ? block() : Progress::more;
}

Progress StartOperation::block() {
  hub_->order.reserve(
      id_, items_.size(), specs_.size(), [this](std::size_t at) -> const auto& { return specs_[at].id; });
  return Progress::waits;
}

Result<void> StartOperation::check_specs(std::size_t& budget) {
  const auto longest = std::min(hub_->ctx.config.max_message_size, hub_->ctx.config.link_ring_bytes) / 2;
  for (; budget > 0 && checked_ < specs_.size(); --budget, ++checked_) {
    auto& spec = specs_[checked_];
    if (!is_valid_) {
      apply(options_, spec);
      if (auto good = validate(spec); !good) return good;
    }
    if (const auto size = spec.args.bytes().size(); size > longest)
      return {ErrorCode::invalid, "args of '" + spec.id + "' have " + std::to_string(size) +
                                      " bytes, more than half of max_message_size or link_ring_bytes"};
    if (auto good = hub_->owners.has_eligible() ? hub_->owners.check(spec) : Result<void>(); !good)
      return good;
    if (!is_valid_ && !ids_.insert(spec.id))
      return {ErrorCode::invalid, "id '" + spec.id + "' is given twice"};
  }
  return {};
}

/// For a strategy with a leader. A silent leader is not waited for: its last report will do.
bool StartOperation::awaits_load() {
  constexpr Duration kPatience = std::chrono::milliseconds(200);
  if (!std::exchange(has_asked_for_load_, true) && hub_->owners.ask_for_places(id_, specs_.size()))
    load_until_ = hub_->ctx.now + kPatience;
  if (hub_->ctx.now >= load_until_) load_until_ = kNever;
  return load_until_ != kNever;
}

void StartOperation::on_load_reported() {
  if (std::exchange(load_until_, kNever) != kNever) touch();
}

/// Names the children that begin in this slice. An `ensure` does not know yet which of them start.
void StartOperation::announce(std::size_t budget) {
  if (options_.ensure) return;
  const auto until = items_.size() + std::min(budget, specs_.size() - items_.size());
  hook::PreChildrenStart pre;
  pre.ids.reserve(until - items_.size());
  for (; announced_ < until; ++announced_) pre.ids.push_back(specs_[announced_].id);
  if (!pre.ids.empty()) hub_->ctx.hook(std::move(pre));
}

/// A child that is being stopped frees its id first. A restarted parent finds the ids of its family free.
bool StartOperation::is_next_blocked() {
  const auto is_in_the_way = [this](const std::string& id, bool in_any_stop) {
    const auto* child = id.empty() ? nullptr : hub_->registry.winner(id);
    const auto* stop = child != nullptr ? hub_->open.find_stop(child->op) : nullptr;
    if (stop == nullptr || (!in_any_stop && stop->origin() != StopOrigin::with_parent)) return false;
    hub_->waits.await_child(id_, child->uid);
    return true;
  };
  const auto& spec = specs_[items_.size()];
  const auto selects = [&](RequestId stop) { return hub_->open.find_stop(stop)->matches(spec.id, spec); };
  return hub_->order.is_behind(id_, spec.id) || hub_->order.is_behind_selection(id_, selects) ||
         (!spec.parent.empty() && hub_->order.is_behind(id_, spec.parent)) || is_in_the_way(spec.id, true) ||
         is_in_the_way(spec.parent, false);
}

/// For the next spec.
std::size_t StartOperation::add_item() {
  const auto at = items_.add(specs_[items_.size()].id);
  items_[at].announced = at < announced_;
  return at;
}

void StartOperation::begin_item() {
  const auto at = add_item();
  auto& spec = specs_[at];
  if (hub_->is_entity(spec.id))
    return items_.end(at,
                      Error{ErrorCode::invalid, "'" + spec.id + "' is an entity: a message activates it"});
  if (options_.ensure) {
    items_[at].is_durable = spec.durable;
    items_[at].type = local_hash(spec.type);
  }
  auto* living = options_.check_existing || options_.ensure ? hub_->registry.winner(spec.id) : nullptr;
  if (living == nullptr) return create(at, std::move(spec));
  if (!options_.ensure)
    return items_.end(
        at, Error{ErrorCode::already_started, "child '" + spec.id + "' already exists" +
                                                  (living->value->quarantined() ? ", in quarantine" : "")});
  kept_.emplace(at, std::move(spec));
  follow(at, *living);
}

std::optional<Error> StartOperation::parent_problem(const ChildSpec& spec) const {
  if (spec.parent.empty()) return {};
  const auto what = "child '" + spec.id + "': its parent '" + spec.parent + "' ";
  const auto* parent = hub_->registry.winner(spec.parent);
  if (hub_->is_entity(spec.parent))
    return Error{ErrorCode::invalid, what + "is an entity, which has no children"};
  if (parent == nullptr)
    return Error{ErrorCode::no_such_child,
                 what + "does not exist; within one call, list a parent before its children"};
  if (hub_->open.find_stop(parent->op) != nullptr)
    return Error{ErrorCode::stopped, what + "is being stopped"};
  return {};
}

void StartOperation::create(std::size_t at, ChildSpec&& spec) {
  const auto brought = brought_.extract(spec.id);
  // A child that is brought has lived before, perhaps without its parent.
  if (auto problem = parent_problem(spec); problem && brought.empty())
    return items_.end(at, std::move(problem));
  if (!std::exchange(items_[at].announced, true)) hub_->ctx.hook(hook::PreChildrenStart{{spec.id}});
  const auto* child = hub_->open.create(std::move(spec), id_, !brought.empty());
  if (child == nullptr && hub_->owners.has_eligible()) {
    // NOLINTNEXTLINE(bugprone-use-after-move): a spec that no node can run is not moved from
    return items_.end(at, Error{ErrorCode::start_failed, hub_->owners.nobody_has(spec)});
  }
  if (child == nullptr)
    return items_.end(at, Error{ErrorCode::stopped,
                                "no node may own '" + items_.id_of(at) + "': all are joining or leaving"});
  if (!brought.empty()) hub_->placement.bring(child->uid, brought.mapped());
  items_.bind(at, child->uid);
  items_[at].followed = false;
}

/// The item is done when this child runs, whoever started it. A failed child is tried again, unless it is in
/// quarantine.
void StartOperation::follow(std::size_t at, Child& child) {
  const auto& kind = *child.spec->spec.kind;
  if (kind.durable != items_[at].is_durable || local_hash(kind.type) != items_[at].type)
    return items_.end(
        at, Error{ErrorCode::invalid, "child '" + items_.id_of(at) + "' exists with the type '" + kind.type +
                                          "' and is " + (kind.durable ? "durable" : "not durable") +
                                          ", unlike this spec: " + (kind.durable ? "erase" : "stop") +
                                          " that child first"});
  items_.bind(at, child.uid);
  items_[at].followed = true;
  hub_->open.follow(id_, child.uid);
  if (child.value->failed && !child.value->quarantined())
    hub_->sync.set_value(child.uid, child.value->without_failure(hub_->ctx.self()));
  on_child_changed(child);
}

/// For children that ended before they ran: another child with the id counts, or they are started again.
void StartOperation::ensure_again() {
  confirmation_.set_publication(0);
  published_.clear();
  for (const auto at : std::exchange(again_, {})) {
    // One removal can be reported several times, and the item may have its next child by now.
    if (const auto* child = hub_->registry.find(items_[at].uid);
        items_[at].done || (child != nullptr && child->spec))
      continue;
    items_.unbind(at);
    hub_->open.detach(id_, items_[at]);
    if (auto* living = hub_->registry.winner(items_.id_of(at))) {
      follow(at, *living);
    } else if (auto kept = kept_.extract(at)) {
      create(at, std::move(kept.mapped()));
    } else {
      items_.end(at,
                 Error{ErrorCode::stopped,
                       "'" + items_.id_of(at) +
                           "' was stopped before it ran, or a concurrent start of it won and then failed"});
    }
  }
}

void StartOperation::remove_failed() {
  for (const auto& uid : std::exchange(marked_failed_, {})) {
    const auto* child = hub_->registry.find(uid);
    if (child == nullptr || !child->spec || !child->value->failed || child->op != id_) continue;
    const bool stays = child->durable();
    if (on_start_failed(*child, std::string(child->value->why)) && stays) on_child_changed(*child);
  }
}

bool StartOperation::on_start_failed(const Child& child, const std::string& why) {
  const auto uid = child.uid;
  const auto at = items_.find_open(uid);
  if (at == kNoNumber) return false;  // its rows came first, and say that a second attempt runs
  if (child.durable()) {
    failures_.emplace(at, why);
    hub_->durables.erasures().withdraw(child);
    return true;
  }
  hub_->open.detach(id_, items_[at]);
  hub_->sync.remove_spec(uid, Removal::start_abandoned);
  items_.end(at, start_failure(why));
  touch();
  return true;
}

void StartOperation::on_stopped_first(const Uid& uid) {
  const auto at = items_.find_open(uid);
  if (at == kNoNumber) return;
  items_.end(at, stopped_before_it_ran());
  touch();
}

void StartOperation::on_child_changed(const Child& child) {
  const auto at = items_.find_open(child.uid);
  if (at == kNoNumber) return;
  check(at, child);
  if (items_.open() == 0 || !again_.empty() || !marked_failed_.empty()) touch();
}

void StartOperation::check(std::size_t at, const Child& child) {
  const bool followed = items_[at].followed;
  if (child.spec && hub_->durables.erasures().is_withdrawing(child.uid)) return;
  if (const auto failure = failures_.find(at); failure != failures_.end()) {
    if (!child.spec || child.value->failed) return items_.end(at, start_failure(failure->second));
    if (!hub_->durables.feed().has_store() && child.value->version == 0)
      return;  // another node is withdrawing it
  }
  if (!child.spec) return on_removed(at);
  if (followed ? child.value->failed : child.value->quarantined())
    return items_.end(at, start_failure(child.value->why));
  if (child.value->failed) return marked_failed_.push_back(child.uid);
  const auto runs = [this](const Entry& e) {
    return e.state == InstanceState::running && hub_->membership.is_up(e.node);
  };
  const auto running = static_cast<std::size_t>(std::ranges::count_if(child.entries(), runs));
  const auto wanted = followed ? 1 : std::min(child.owners().size(), child.spec->first.size());
  // Only the active instance of a durable child creates its row in the store.
  const bool is_stored = !child.durable() || child.latest([&](const Entry& e) {
    return runs(e) && e.runs_as_active();
  }) != nullptr;
  if (running > 0 && running >= wanted && is_stored) items_.end(at);
}

/// The child has lost against another one with its id, or another node has stopped it.
void StartOperation::on_removed(std::size_t at) {
  const auto& id = items_.id_of(at);
  const bool has_rival = hub_->registry.winner(id) != nullptr;
  // The store can refuse a durable child for a rival that this node does not know yet.
  if (!has_rival && !items_[at].followed && hub_->durables.feed().look_for(id)) {
    hub_->open.await_lookup(id_);
  } else if (options_.ensure) {
    again_.push_back(at);
  } else {
    items_.end(at, has_rival ? Error{ErrorCode::already_started, "another start of '" + id + "' won"}
                             : stopped_before_it_ran());
  }
}

void StartOperation::on_looked_for() {
  items_.recheck_all();
  touch();
}

/// A child that is not done is removed, so that a late start message finds nothing to start. A durable child
/// stays, because it may have answered somebody.
bool StartOperation::time_out(std::size_t& budget) {
  for (; budget > 0 && !has_begun_ && items_.size() < specs_.size(); --budget) add_item();
  if (budget == 0) return false;
  has_begun_ = true;
  const auto is_confirmed = [this, upto = hub_->acknowledged.by_copies](std::size_t at) {
    const auto slice =
        std::ranges::partition_point(published_, [&](const auto& one) { return one.first <= at; });
    return (slice != published_.end() ? slice->second : confirmation_.publication()) <= upto;
  };
  return items_.time_out(budget, is_confirmed, [this](std::size_t at) {
    const auto& item = items_[at];
    // First, or the removal would be taken for a lost conflict.
    items_.fail(
        at, timeout_of(
                "start", items_.id_of(at), item.done, is_durable(item.uid),
                !item.uid && hub_->order.has_reserved(id_) && load_until_ == kNever ? kEarlierRequest : ""));
    if (item.uid && !item.followed && !is_durable(item.uid))
      hub_->sync.remove_spec(item.uid, Removal::start_abandoned);
  });
}

bool StartOperation::roll_back(std::size_t& budget) {
  return in_slices(rolled_back_, items_.size(), budget, [this](std::size_t at) {
    const auto& item = items_[at];
    if (!item.uid || item.followed || hub_->registry.find(item.uid) == nullptr) return;
    hub_->sync.remove_spec(item.uid, Removal::rolled_back);
    items_.fail(at, {ErrorCode::rolled_back, "undone: another child of the call failed"});
  });
}

/// Completes the answer, calls the hooks, and lets go of the children.
bool StartOperation::release(std::size_t& budget) {
  hook::ChildrenStarted started;
  hook::PostChildrenStart ended;
  for (auto* ids : {&started.ids, &ended.ids})
    ids->reserve(std::min(budget, items_.size() - items_.released()));
  const bool is_complete = items_.release(budget, [&](std::size_t at) {
    const auto& item = items_[at];
    auto& outcome = items_.outcome(at);
    if (item.announced) ended.ids.push_back(outcome.id);
    if (item.announced && outcome.error) ended.failed.push_back(outcome.id);
    if (const auto* child = outcome.error ? nullptr : hub_->registry.find(item.uid)) {
      for (const auto& e : child->entries())
        if (e.listed() && hub_->membership.is_up(e.node))
          outcome.instances.push_back({child->worker(e), e.role, e.state, e.generation()});
      if (!item.followed) started.ids.push_back(outcome.id);
    }
    hub_->open.detach(id_, item);
  });
  if (!started.ids.empty()) hub_->ctx.hook(std::move(started));
  if (!ended.ids.empty()) hub_->ctx.hook(std::move(ended));
  return is_complete;
}

/// To free a million specs would hold up the loop.
void StartOperation::discard_specs() {
  ids_ = {};
  if (auto specs = std::exchange(specs_, {}); specs.size() > kSlice)
    hub_->ctx.emit(effect::Discard{std::move(specs)});
}

void StartOperation::give_up(const Error& error) {
  hook::PostChildrenStart ended;
  for (auto at = items_.released(); at < items_.size(); ++at)
    if (items_[at].announced) ended.ids.push_back(items_.id_of(at));
  ended.failed = ended.ids;
  if (!ended.ids.empty()) hub_->ctx.hook(std::move(ended));
  hub_->ctx.emit(effect::CompleteStart{token_, error});
}

}  // namespace processhub::protocol
