#include "core/protocol/hub/commands.hpp"

#include <algorithm>
#include <utility>

#include "core/base/mutation.hpp"

namespace processhub::protocol {

namespace {

request::Queueing queueing_of(const Event& event) {
  return visit(
      []<class E>(const E&) {
        if constexpr (request::IsRequest<E>) return E::kTraits.queueing;
        return request::Queueing::bypasses;
      },
      event);
}

std::chrono::milliseconds* timeout_of(Event& event) {
  return visit(
      []<class E>(E& e) -> std::chrono::milliseconds* {
        if constexpr (request::IsRequest<E>) return request::timeout_of(e);
        return nullptr;
      },
      event);
}

Time not_after(Event& event) {
  return visit(
      [](const auto& e) {
        if constexpr (requires { e.not_after; })
          return e.not_after;
        else
          return kNever;
      },
      event);
}

static_assert(EventBudget::kUrgent == kLockedLevel);

const Error kNoQuorum{ErrorCode::partitioned, "this node has no quorum"};

/// There may never be one again: only what has a time limit of its own waits for it, and no start does.
bool fails_without_quorum(const Event& event) {
  return queueing_of(event) == request::Queueing::needs_quorum;
}

}  // namespace

bool Commands::is_command(const Event& event) { return queueing_of(event) != request::Queueing::bypasses; }

void Commands::start() {
  lock(Holder::joining, "joining");
  ctx_.hook(hook::PriorityChanged{0, kLockedLevel});
}

void Commands::end_joining() {
  if (locks_[static_cast<std::size_t>(Holder::joining)] == 0) return;
  const auto before = level();
  unlock(Holder::joining);
  note_level(before);
}

void Commands::take(Event&& event) {
  PH_CHECK(is_command(event));
  auto* dispatch = get_if<event::DispatchEvent>(&event);
  const int priority = dispatch != nullptr ? dispatch->priority : 0;
  if (quorum_.lost() && fails_without_quorum(event)) return refuse(event, kNoQuorum);
  if (queue_.discards(priority))
    return refuse(event, {ErrorCode::discarded, "the event queue is locked and discards new events"});
  if (dispatch != nullptr && !dispatch->is_reserved) {
    if (!budget_.reserve(*dispatch)) return refuse(event, EventBudget::refusal());
    dispatch->is_reserved = true;
  }
  auto* timeout = timeout_of(event);
  if (timeout != nullptr) *timeout = in_range(*timeout);
  const Time deadline = std::min(not_after(event), timeout == nullptr ? kNever : ctx_.now + *timeout);
  queue_.push(priority, std::move(event), ctx_.now, deadline);
}

void Commands::refuse(Event& event, const Error& error) {
  PH_CHECK(is_command(event));
  visit(
      [&]<class E>(E& e) {
        if constexpr (std::is_same_v<E, event::DispatchEvent>) {
          release(e);
          count_lost(std::move(e.name), error);
        } else if constexpr (request::IsRequest<E>) {
          ctx_.emit(effect::Complete<typename E::Answer>{e.token, error});
        }
      },
      event);
}

void Commands::refuse_without_quorum() {
  for (auto& event : queue_.take_if(fails_without_quorum)) refuse(event, kNoQuorum);
}

void Commands::refuse_all(const Error& error) {
  for (auto& event : queue_.drain()) refuse(event, error);
}

/// The handlers do not wake the loop when they have room again, so it polls.
void Commands::begin_slice(std::size_t events) {
  events_left_ = events;
  const bool is_paced = ctx_.identity.event_room && queue_.has_unlocked_event(kNever);
  event_room_ = is_paced ? ctx_.identity.event_room() : SIZE_MAX;
  if (is_paced) ctx_.housekeeping.defer();
}

std::optional<Event> Commands::next() {
  const auto pop = [this]() -> std::optional<std::pair<Event, Time>> {
    const auto* first = queue_.peek(ready_kinds());
    if (first == nullptr) return std::nullopt;
    if (events_left_ == 0 && holds_alternative<event::DispatchEvent>(*first)) return std::nullopt;
    return queue_.pop(ready_kinds());
  };
  auto next = pop();
  for (; next && not_after(next->first) < ctx_.now; next = pop())
    refuse(next->first,
           {ErrorCode::timeout, "the request's deadline passed while it was queued; nothing was done"});
  if (!next) return std::nullopt;
  if (const auto* event = get_if<event::DispatchEvent>(&next->first)) {
    --events_left_;
    event_room_ -= std::min(event_room_, EventBudget::size_of(*event));
  }
  const auto waited = ctx_.now - next->second;
  ctx_.stats.queue_wait_max = std::max(ctx_.stats.queue_wait_max, waited);
  ctx_.meters.queue_wait.note(waited);
  if (auto* timeout = timeout_of(next->first))
    *timeout -= std::chrono::duration_cast<std::chrono::milliseconds>(waited);
  return std::move(next->first);
}

void Commands::release(event::DispatchEvent& event) {
  if (std::exchange(event.is_reserved, false)) budget_.release(EventBudget::size_of(event));
}

void Commands::pass_to_handler(event::DispatchEvent& event) {
  release(event);
  ctx_.emit(
      effect::UserEvent{std::move(event.name), event.from ? event.from : ctx_.self(), std::move(event.body)});
}

void Commands::count_lost(std::string name, const Error& why) {
  ctx_.count_dead_letter(why.code);
  ctx_.hook(hook::DeadLetter{{}, std::move(name), why.message});
}

void Commands::end_events(bool has_peers) {
  const auto is_event = [](const Event& one) { return holds_alternative<event::DispatchEvent>(one); };
  for (auto& one : queue_.take_if(is_event)) {
    auto& event = get<event::DispatchEvent>(one);
    if (event.priority < level()) {
      refuse(one, {ErrorCode::stopped, "the hub stopped while its event queue was locked"});
      continue;
    }
    if (event.scope == Scope::global && has_peers)
      count_lost(event.name,
                 {ErrorCode::stopped, "the hub stopped before the event was sent to the other nodes"});
    pass_to_handler(event);
  }
}

void Commands::on(event::LockQueue& e) {
  const auto before = level();
  ctx_.log(LogPart::queue, LogLevel::info, "is locked: " + e.reason);
  const auto token = queue_.lock(Holder::user, std::move(e.reason), e.level, ctx_.now, e.discard);
  note_level(before);
  ctx_.emit(effect::CompleteLock{e.token, token});
}

void Commands::on(event::UnlockQueue& e) {
  const auto before = level();
  const auto ended = queue_.unlock(e.lock);
  note_level(before);
  if (ended) {
    ctx_.log(LogPart::queue, LogLevel::info,
             "was locked for " + seconds_text(ctx_.now - ended->since) + ": " + ended->reason);
    return ctx_.emit(effect::CompleteVoid{e.token, {}});
  }
  ctx_.emit(effect::CompleteVoid{
      e.token,
      Error{ErrorCode::invalid,
            "this node has no lock with this token: the lock was released, or belongs to another node"}});
}

void Commands::lock(Holder holder, std::string reason) {
  locks_.at(static_cast<std::size_t>(holder)) =
      queue_.lock(holder, std::move(reason), kLockedLevel, ctx_.now);
}

void Commands::unlock(Holder holder) {
  queue_.unlock(std::exchange(locks_.at(static_cast<std::size_t>(holder)), 0));
}

void Commands::note_level(int before) {
  const auto after = level();
  if (before == after) return;
  settlement_.note_change();
  ctx_.hook(hook::PriorityChanged{before, after});
}

void Commands::tick() {
  const auto before = level();
  for (const auto& reason : queue_.free_overdue(ctx_.now, ctx_.config.deadlock_recovery_timeout)) {
    ++ctx_.meters.locks_freed;
    ctx_.log(LogPart::queue, LogLevel::error, "freed a lock that was held too long: " + reason);
  }
  note_level(before);
  for (auto& event : queue_.take_overdue(ctx_.now))
    refuse(event, {ErrorCode::timeout, "the event queue stayed locked until the deadline"});
}

void Commands::measure() {
  ctx_.meters.now.queue_waiting = queue_.size();
  ctx_.meters.now.queue_level = queue_.level();
  queue_.measure(ctx_.now, ctx_.meters.now);
}

void Redistribution::begin() {
  const auto before = commands_.level();
  commands_.lock(Commands::Holder::redistribution, "redistribution");
  commands_.note_level(before);
  open_ = {cause_.value_or(ctx_.self()), !cause_ || cause_joined_};
  ctx_.hook(hook::PreRedistribution{open_.cause, open_.joined});
}

void Redistribution::end() {
  const auto before = commands_.level();
  if (!mutated(Mutation::never_unlocks)) commands_.unlock(Commands::Holder::redistribution);
  commands_.note_level(before);
  ctx_.hook(open_);
}

}  // namespace processhub::protocol
