#include "core/protocol/entities/activations.hpp"

#include <algorithm>
#include <utility>

#include "core/api/sending.hpp"
#include "core/base/check.hpp"
#include "core/base/mutation.hpp"
#include "core/base/text/strings.hpp"

namespace processhub::protocol {

namespace {
constexpr Duration kRetryEvery = std::chrono::milliseconds(40);
constexpr Duration kLongestBackoff = std::chrono::milliseconds(640);
constexpr Duration kAfterFailedStart = std::chrono::seconds(1);
constexpr Duration kRegistryIsCurrent = std::chrono::seconds(1);
constexpr Duration kObsolete = std::chrono::seconds(3);

effect::StartWorker::Cause cause_of_activation(const CallRequest& request, Duration patience) {
  return {request.message, request.token != 0 ? request.number : nullptr, request.call_key(), patience};
}

/// A call that an ended activation has left unsaved waits like a cast. Its refusal would be `unknown`, so it
/// would be retried, behind later casts of its sender.
ActivationLimits::Cause cause_for_limits(const CallRequest& request) {
  using enum ActivationLimits::Cause;
  if (request.token != 0) return request.number && request.number->begun ? cast : call;
  if (request.kind() != MessageKind::doorbell) return cast;
  return mutated(Mutation::inbox_waits_for_no_room) ? call : doorbell;
}
}  // namespace

Activations::Activations(Context& context, Registry& registry, RegistrySync& registry_sync,
                         const Membership& membership, Supervisor& supervisor, Quarantine& quarantine,
                         const Quorum& quorum, const Placement& placement, ChangeFeed& feed,
                         ActivationEvents& events)
    : ctx_(context),
      registry_(registry),
      registry_sync_(registry_sync),
      membership_(membership),
      supervisor_(supervisor),
      quarantine_(quarantine),
      quorum_(quorum),
      placement_(placement),
      feed_(feed),
      events_(events),
      leases_(context, membership) {
  for (const auto& [name, options] : ctx_.identity.entities)
    types_[name] = {SharedSpec(ChildSpec{.type = name,
                                         .restart = Restart::temporary,
                                         .executor = options.executor,
                                         .passivate_after = in_range(options.idle),
                                         .quiet = true,
                                         .durable = options.durable,
                                         .entity = true,
                                         .hosted = options.hosted}),
                    options.reentrant};
}

// -- messages

LocalChild* Activations::find(const std::string& id) const {
  const auto found = active_.find(id);
  return found != active_.end() ? supervisor_.find(found->second) : nullptr;
}

EntityHop Activations::route(const std::string& id, std::uint32_t hops,
                             const std::function<bool(const Entry&)>& serves) {
  HopFacts facts{
      .self = ctx_.self(), .hops = hops, .is_agreed = membership_.joined() && membership_.agreed()};
  // An activation that is not durable must not hide the stored entity. Its owner replaces it.
  const auto is_shadow = [&](const auto& one) {
    return !one.durable() && kind_of(id) == EntityKind::durable &&
           !mutated(Mutation::shadows_stored_entities);
  };
  if (const auto* local = find(id)) {
    facts.here =
        local->state == LocalState::running && !is_shadow(*local) ? Presence::runs : Presence::in_transit;
    return next_hop(facts);
  }
  facts.owner = placement_.facts().partitions().owner_of(id);
  for (const auto slot : registry_.all_of(id)) {
    const auto& other = *registry_.at(slot);
    const auto* entry = other.entry_of(other.uid.origin);
    if (!membership_.is_up(other.uid.origin) || facts.elsewhere == Presence::runs || is_shadow(other))
      continue;
    facts.elsewhere = entry != nullptr && serves(*entry) ? Presence::runs : Presence::in_transit;
    facts.host = other.uid.origin;
  }
  if (facts.elsewhere == Presence::runs && comes_back(facts))
    facts.has_waited = ctx_.now - came_back_.try_emplace(id, ctx_.now).first->second >= kRegistryIsCurrent;
  const auto hop = next_hop(facts);
  if (hop.kind == EntityHop::wait) retry_later(id);
  return hop;
}

/// Only the store keeps two durable activations apart. Others need what a takeover needs.
bool Activations::may_activate(const Type& type) const {
  if (!placement_.facts().active() || !membership_.joined() || !feed_.knows_all()) return false;
  return type.spec.kind->durable ? leases_.lease() != 0 && !quorum_.must_wait() : placement_.settled();
}

Result<void> Activations::activate(const CallRequest& cause, Time until) {
  const auto& id = cause.id;
  PH_CHECK(find(id) == nullptr);
  const auto& type = types_.find(entity_type_in(id))->second;
  if (auto good = check_stored_name("the id of an entity", id); !good) return good;
  if (type.spec.kind->durable && feed_.format() == 1)
    return {ErrorCode::refused, "entity '" + id + "' is durable, and " + store::kNeedsFormat2};
  const auto backoff = backoffs_.find(id);
  const bool backs_off = backoff != backoffs_.end() && ctx_.now < backoff->second.until;
  if (auto why = backs_off ? backoff->second.failure : quarantine_.why_held(id, *type.spec.kind);
      !why.empty())
    return {ErrorCode::start_failed, "entity '" + id + "' failed: " + why};
  if (backs_off || !may_activate(type)) return retry_later(id), Result<void>();
  // A cast has no caller that could give up or retry.
  const auto patience = cause.token != 0 ? until - ctx_.now : store::kEndlessPatience;
  if (patience <= Duration(0)) return {ErrorCode::timeout, "entity '" + id + "' was not activated in time"};
  if (type.spec.kind->durable)
    if (auto admitted = ctx_.admit_to_store(store::Work::activation, patience); !admitted) return admitted;
  const auto fits = limits_.admit(id, cause_for_limits(cause), active_.size(), starting_.size());
  if (!fits.ok()) return fits.error();
  if (!*fits) return retry_later(id), Result<void>();

  // Their nodes are down, or have no store. They must not go on beside this one.
  for (const auto slot : registry_.all_of(id))
    if (const auto& other = *registry_.at(slot); other.is_entity())
      registry_sync_.remove_spec(Uid(other.uid), Removal::activation_ended);
  SpecRecord record{events_.new_uid(), type.spec, {ctx_.self()}};
  record.spec.id = id;
  const auto uid = active_[id] = record.uid;
  starting_.insert(uid);
  if (cause.kind() == MessageKind::doorbell) rung_.insert(uid);
  came_back_.erase(id);
  registry_sync_.add_spec(counted(std::move(record)));
  PH_CHECK(!type.spec.kind->durable || leases_.lease() != 0);
  using Cause = effect::StartWorker::Cause;
  if (type.spec.kind->durable) cause_ = std::make_shared<const Cause>(cause_of_activation(cause, patience));
  supervisor_.start(*registry_.find(uid), uid.counter, Role::active, StartReason::activation, true);
  cause_ = nullptr;
  return {};
}

Error Activations::why_nowhere(const std::string& id) const {
  if (!placement_.facts().partitions().lacks_store(id))
    return {ErrorCode::stopped, "no node can run the entity '" + id + "'"};
  return {ErrorCode::refused, "the entity '" + id +
                                  "' is durable, and no node with its type has a store: set the "
                                  "option store, or durable = false in [entity." +
                                  std::string(entity_type_in(id)) + "]"};
}

bool Activations::cannot_start(const std::string& id) const {
  const auto type = types_.find(entity_type_in(id));
  const auto backoff = backoffs_.find(id);
  return (backoff != backoffs_.end() && !backoff->second.failure.empty()) ||
         (type != types_.end() && !quarantine_.why_held(id, *type->second.spec.kind).empty());
}

void Activations::retry_later(const std::string& id) {
  to_retry_.insert(id);
  retry_due_ = std::min(retry_due_, ctx_.now + kRetryEvery);
}

Result<void> Activations::restart(const std::string& id) {
  const bool released = quarantine_.release(id);
  backoffs_.erase(id);
  if (const auto* local = find(id)) return supervisor_.stop(local->uid, StopReason::restart), Result<void>();
  const auto* other = registry_.winner(id);
  if (released || other == nullptr || !membership_.is_up(other->uid.origin)) return {};
  return {ErrorCode::moved, "'" + id + "' runs on " + std::string(other->uid.origin.name())};
}

std::vector<std::string> Activations::types_without_store() const {
  std::vector<std::string> types;
  for (const auto& [name, options] : ctx_.identity.entities)
    if (options.durable && placement_.facts().partitions().lacks_store(name + "/any")) types.push_back(name);
  return types;
}

void Activations::list(std::vector<Concern>& out) const {
  limits_.list(out);
  if (const auto types = membership_.joined() ? types_without_store() : std::vector<std::string>();
      !types.empty())
    out.push_back({"store_missing", true,
                   "no member has a store, so calls to these durable types are refused: " +
                       listed(types, std::identity()),
                   "set the option store, or give up their state with durable = false in [entity.TYPE]"});
}

// -- workers

void Activations::note_erasure(const std::string& id, const event::WorkerDown& down) {
  const auto cause = down.was_told_to_stop                                     ? Removal::entity_stopped
                     : placement_.facts().partitions().types().is_workflow(id) ? Removal::keep_passed
                                                                               : Removal::entity_ended;
  ctx_.note(
      LogPart::children, LogLevel::info,
      std::string(erasure_text(cause)) + (down.is_unconfirmed ? " (not yet confirmed by the store)" : ""),
      id);
}

void Activations::on_activating(effect::StartWorker& start) const {
  const auto& kind = *start.spec->spec.kind;
  start.reentrant = types_.at(kind.type).reentrant;
  if (!kind.durable) return;
  start.lease = leases_.lease();
  start.cause = cause_;
  start.reports_size = ctx_.config.max_active_bytes != 0;
}

void Activations::on_running(const LocalChild& child) {
  ++ctx_.meters.activations;
  if (child.durable()) limits_.on_durable_running(child.serial);
  starting_.erase(child.uid);
  rung_.erase(child.uid);
  if (!backoffs_.empty()) backoffs_.erase(child.spec->spec.id);
  events_.on_entity_ready(child.spec->spec.id);
}

void Activations::back_off(const std::string& id, std::string failure) {
  auto& backoff = backoffs_[id];
  backoff.pause = std::clamp(2 * backoff.pause, kRetryEvery, kLongestBackoff);
  backoff.until = ctx_.now + (failure.empty() ? backoff.pause : kAfterFailedStart);
  backoff.failure = std::move(failure);
  retry_later(id);
}

/// The first time can be normal, as when an entity finds that it has expired.
void Activations::note_no_progress(const std::string& id) {
  constexpr std::uint32_t kFailsFrom = 5;
  constexpr std::uint32_t kMostDoublings = 8;
  auto& [count, last] = fruitless_[id];
  last = ctx_.now;
  const auto why = std::to_string(++count) + " activations in a row have ended before they handled a message";
  if (count == kFailsFrom)
    ctx_.note(LogPart::children, LogLevel::error, "makes no progress (" + why + ")", id);
  backoffs_[id] = {ctx_.now + kRetryEvery * (1U << std::min(count - 1, kMostDoublings)),
                   {},
                   count >= kFailsFrom ? why : ""};
  retry_later(id);
}

/// The release is asked for before any next activation on this node, and the store keeps that order. A
/// refused activation releases too: a late copy of its claim might get the row.
void Activations::on_down(const LocalChild& child, const event::WorkerDown& down) {
  const auto& id = child.spec->spec.id;
  PH_CHECK_COSTLY(find(id) == &child);  // a node has at most one activation of an entity
  active_.erase(id);
  rung_.erase(child.uid);
  const bool was_up = starting_.erase(child.uid) == 0;
  const bool is_displaced = down.exit == WorkerExit::displaced;
  const bool has_lost_row = without_lease_.erase(child.uid) != 0 || is_displaced;
  if (down.outcome != store::Outcome::conflict) confirmed_.on_ended(id, down.revision, has_lost_row);
  if (child.durable() && leases_.lease() != 0 && down.outcome != store::Outcome::overloaded &&
      !down.is_released)
    ctx_.emit(effect::AskStore{store::Release{{child.uid, id, {}, leases_.lease()}}});
  if (down.exit == WorkerExit::start_failed) {
    ctx_.note(LogPart::children, LogLevel::error, "did not start (" + down.why + ")", id);
    back_off(id, down.why.empty() ? "it did not start" : down.why);
  } else if (down.exit == WorkerExit::crashed && !down.undone && !down.is_bystander) {
    ++ctx_.stats.worker_crashes;
    ctx_.note(LogPart::children, LogLevel::warn, "crashed (" + down.why + ")", id);
  } else if (is_displaced && down.outcome == store::Outcome::conflict) {
    if (!down.undone) feed_.concerns().note_conflict(id);
  } else if (is_displaced && !was_up && down.outcome != store::Outcome::overloaded) {
    back_off(id, {});
  }
  if (down.has_erased_state) note_erasure(id, down);
  if (down.made_no_progress)
    note_no_progress(id);
  else
    fruitless_.erase(id);
  if (const auto* known = registry_.find(child.uid); known != nullptr && known->spec)
    registry_sync_.remove_spec(child.uid, Removal::activation_ended);
  events_.on_entity_ready(id);
  if (const auto next = limits_.on_down(down.serial)) events_.on_entity_ready(*next);
}

// -- the lease

void Activations::on_store_counted() {
  if (std::ranges::any_of(types_, [](const auto& type) { return type.second.spec.kind->durable; }))
    leases_.start();
}

void Activations::on_store_rewound() {
  leases_.drop();
  confirmed_.on_store_rewound();
  end_durable_ones();
}

void Activations::on(const store::KeepLease& asked, const store::KeepLease::Answer& answer) {
  if (!leases_.on(asked, answer)) return;
  // The other nodes end the lease of a node as soon as they hear that it has left.
  if (asked.lease != 0 && !membership_.has_said_leave())
    ctx_.log(LogPart::children, LogLevel::warn,
             "this node's lease in the store has ended: its entities are activated again");
  end_durable_ones();
  if (retry_due_ != kNever) retry_due_ = ctx_.now;
}

void Activations::on(const store::ReadRevision& read, const store::ReadRevision::Answer& answer) {
  if (answer.outcome == store::Outcome::done && answer.revision < read.confirmed)
    feed_.concerns().note_conflict(read.id);
}

void Activations::end_durable_ones() {
  for (const auto& uid : supervisor_.all())
    if (const auto* local = supervisor_.find(uid); local->is_entity() && local->durable()) {
      without_lease_.insert(uid);
      supervisor_.stop(uid, StopReason::conflict);
    }
}

void Activations::tick() {
  leases_.tick();
  limits_.tick();
  if (ctx_.now < retry_due_) return;
  std::erase_if(backoffs_, [this](const auto& one) { return ctx_.now - one.second.until > kObsolete; });
  std::erase_if(fruitless_,
                [this](const auto& one) { return ctx_.now - one.second.last > std::chrono::minutes(1); });
  std::erase_if(came_back_, [this](const auto& one) { return ctx_.now - one.second > kObsolete; });
  retry_due_ = kNever;
  limits_.forget_waiting();
  for (const auto& id : std::exchange(to_retry_, {})) events_.on_entity_ready(id);
}

}  // namespace processhub::protocol
