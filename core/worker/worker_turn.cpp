#include "core/worker/worker_turn.hpp"

#include <functional>
#include <optional>
#include <utility>

#include "core/api/error_text.hpp"
#include "core/api/stray_values.hpp"
#include "core/base/mutation.hpp"
#include "core/base/text/strings.hpp"
#include "core/worker/builtin_handlers.hpp"
#include "core/worker/cell_link.hpp"
#include "core/worker/exclusive_handlers.hpp"
#include "core/worker/transitions.hpp"
#include "core/worker/unawaited_reply.hpp"
#include "processhub/future.hpp"
#include "processhub/trace.hpp"

namespace processhub {
namespace {
thread_local int depth_of_turns = 0;
}  // namespace

namespace detail {
bool inside_worker() { return runtime::running_code.turn != nullptr || runtime::hosted_turn != nullptr; }
}  // namespace detail

namespace runtime {
namespace {

constexpr std::uint32_t kStream = 1'024;  // messages
constexpr std::uint32_t kLookAtClockEvery =
    8;  // items of a batch; the closed gate itself is seen before every item

/// Turns nest: an inline handler may run inside another worker's turn.
class TurnScope {
 public:
  TurnScope(WorkerEngine& engine, WorkerCell& cell)
      : outer_(std::exchange(running_code, {engine.options().crash_site.get(), &cell.spec_record(), &cell})) {
    ++depth_of_turns;
    if (running_code.site != nullptr && !thread_is_prepared_for_crashes) [[unlikely]]
      engine.executor().prepare_thread();
  }
  TurnScope(const TurnScope&) = delete;
  TurnScope& operator=(const TurnScope&) = delete;
  ~TurnScope() {
    --depth_of_turns;
    running_code = outer_;
  }

 private:
  const RunningCode outer_;
};

/// A publication is reported as missed. A report of a loss would be posted again if it were dropped.
[[gnu::cold]] void refuse_message(const WorkerCell& cell, protocol::PostedMessage& message,
                                  const Error& why) {
  if (message.topic() != nullptr) return cell.engine().drop_message(cell, message, why);
  cell.engine().discard(cell.id(), message, why);
}

[[gnu::cold]] void refuse_transaction(const WorkerCell& cell, protocol::PostedMessage& message) {
  refuse_message(cell, message,
                 {ErrorCode::refused, "the handler of '" + message.message + "' is transactional, and " +
                                          cell.describe() + " is not durable"});
}

[[gnu::cold]] void note_work(WorkerCell& cell, const protocol::PostedMessage& message) {
  if (has_system_prefix(message.message)) return;
  cell.has_worked = true;
  if (!cell.setup().entity) cell.engine().notify(protocol::event::WorkerUsed{cell.serial()});
}

/// Refuses a call to a durable worker whose answer would come too late. The first call of an entity was
/// admitted with its activation.
bool sheds(WorkerCell& cell, protocol::PostedMessage& call, QueuedAt queued, bool reads) {
  if (cell.setup().entity && cell.handled.load(std::memory_order_relaxed) == 0) return false;
  const auto admitted = cell.durable()->admit_call(call, queued.time(), cell.turn().messages() == 0, reads);
  if (!admitted) answer_now(cell.engine().port(), call, admitted.error());
  return !admitted;
}

/// Of a call with a key. True: it is refused, or waits until the store has looked up its key and those of the
/// calls behind it.
bool awaits_key(WorkerCell& cell, std::unique_ptr<MailItem>& item) {
  auto& durable = *cell.durable();
  auto& call = std::get<protocol::PostedMessage>(item->work);
  if (durable.store_format() < 3)
    return cell.engine().discard(cell.id(), call, key_unsupported(store::kNeedsFormat3)), true;
  if (!durable.must_look_up_key(call, cell.worker_class()->find(call.message))) return false;
  if (sheds(cell, call, item->queued, false)) return true;
  cell.turn().put_back(MailQueue(std::move(item)));
  std::vector<KeyPtr> keys;
  cell.turn().collect_keys(IdempotencyKeys::kMostRead, keys);
  durable.look_up_keys(keys);
  return true;
}

/// Of a durable worker. True, and the item is dealt with: it waits for the store, or for the end of a
/// transaction.
bool must_wait(WorkerCell& cell, std::unique_ptr<MailItem>& item) {
  auto& durable = *cell.durable();
  if (auto* message = std::get_if<protocol::PostedMessage>(&item->work)) {
    if (message->key && awaits_key(cell, item)) return true;
    const auto* handler = durable.is_saved() ? nullptr : cell.worker_class()->find(message->message);
    const bool may_wait = message->is_suspect() || (handler != nullptr && handler->transactional);
    if (!may_wait || cell.may_begin({.handler = handler, .message = message})) return false;
    cell.turn().put_back(MailQueue(std::move(item)));
    return true;
  }
  const auto* fired = std::get_if<TimerFired>(&item->work);
  const auto owner = fired != nullptr && fired->id == kExclusiveCheck ? std::nullopt : cell.handler_of(*item);
  if (!owner || !durable.awaits_transaction(run_of(*owner))) return false;
  cell.exclusive_handlers().deferred.push_back(std::move(item));
  return true;
}

void end_by_exception(WorkerCell& cell, const std::string& why) {
  cell.end_with(protocol::WorkerExit::crashed, why);
  cell.turn().ending->has_thrown = true;
}

/// Before an item of a durable worker that is no message. False: the handler that asked for it was undone.
bool resume_owner(WorkerCell& cell, const MailItem& item) {
  auto& durable = *cell.durable();
  const auto* open = durable.open_transaction();
  const auto owner =
      cell.handler_of(item).value_or(open != nullptr && open->is_marked ? open->run | kAnonymous : 0);
  if (durable.was_undone(run_of(owner))) return false;
  running_code.handler = durable.resume(run_of(owner)) != 0 ? owner : 0;
  return true;
}

}  // namespace

int turn_depth() { return depth_of_turns; }

bool WorkerTurn::claim() {
  deadline_ = engine_.gate().deadline();
  const bool is_claimed = claim_turn(cell_, *runner_, claimed_at_);
  share_began_at_ = claimed_at_;
  return is_claimed;
}

TurnEnd WorkerTurn::resume() {
  began_ = true;
  return cell_->leave_user() ? run_claimed() : come_back_late();
}

TurnEnd WorkerTurn::run_claimed() {
  const TurnScope scope(engine_, *cell_);
  const DurableLife::Turn life(cell_->durable());
  const auto& is_profiled = engine_.observation().is_profiled;
  if (is_profiled.load(std::memory_order_relaxed)) engine_.executor().on_turn_begin(*cell_);
  const auto end = run_steps();
  if (is_profiled.load(std::memory_order_relaxed)) engine_.executor().on_turn_end(*cell_, handled_);
  engine_.counters().turn(handled_);
  return end;
}

TurnEnd WorkerTurn::fail_start(const std::string& why) {
  if (!claim_turn_to_end(*cell_, *runner_)) return TurnEnd::again;
  return end_activation({protocol::WorkerExit::start_failed, why}, false);
}

WorkerTurn::Step WorkerTurn::inspect() {
  began_ = true;
  return user_code("state()", [this, inspectors = take_inspectors(*cell_)] {
    for (const auto& inspector : inspectors) inspector(cell_.get());
  });
}

TurnEnd WorkerTurn::run_steps() {
  if (cell_->turn().is_inspected.load(std::memory_order_relaxed) && inspect() == Step::given_up)
    return come_back_late();
  auto* const durable = cell_->durable();
  if (durable != nullptr)
    if (const auto end = begin_durable_turn(*durable)) return *end;
  if (!cell_->begun.up && !cell_->stopping) {
    if (awaits_host(cell_)) return TurnEnd::again;
    began_ = true;
    const auto step = start_worker();
    if (step == Step::given_up) return come_back_late();
    if (step == Step::crashed) return end_activation({protocol::WorkerExit::start_failed, why_}, false);
    if (!cell_->begun.up && park_prepared(*cell_)) return TurnEnd::again;
  }
  auto step = Step::done;
  if (cell_->passivated() &&
      (cell_->turn().has_items() || (durable != nullptr && cell_->has_stored_work())) && may_go_on(0)) {
    if (awaits_host(cell_)) return TurnEnd::again;
    began_ = true;
    step = activate();
  }
  if (began_) begin_share();
  if (step == Step::done && !cell_->passivated())
    step = durable != nullptr ? run_sources(*durable) : run_batch();
  if (step == Step::given_up) return come_back_late();
  if (step == Step::crashed) end_by_exception(*cell_, why_);
  return finish_turn();
}

/// A worker that was prepared has its object already.
WorkerTurn::Step WorkerTurn::start_worker() {
  if (!cell_->constructed()) {
    const auto step = user_code("the constructor", [this] { cell_->construct(); });
    if (step != Step::done || cell_->begun.only_prepared) return step;
  }
  const auto step = user_code("on_start", [this] { cell_->start(cell_->start_reason()); });
  if (step == Step::done) mark_up(*cell_);
  return step;
}

WorkerTurn::Step WorkerTurn::activate() {
  const auto step = user_code("on_start", [this] {
    cell_->construct();
    cell_->start(StartReason::activation);
  });
  if (step == Step::done) mark_activated(*cell_);
  return step;
}

/// The first item may run, if nothing else did: claim() has looked at the gate.
bool WorkerTurn::may_go_on(std::uint32_t items) {
  if (cell_->stopping.load(std::memory_order_relaxed) || cell_->ending() || engine_.closing()) return false;
  if (items >= runner_->batch || engine_.gate().closed()) return false;
  if (cell_->turn().is_inspected.load(std::memory_order_relaxed)) return false;
  if (const auto* durable = cell_->durable()) {
    // When a handler that ran alone has ended, it is the turn of the next source.
    const bool is_exclusive = cell_->activity()->is_exclusive();
    was_exclusive_ = was_exclusive_ || is_exclusive || durable->open_transaction() != nullptr;
    if (durable->full() || was_exclusive_ != is_exclusive) return false;
    // The answers so far wait for the end of this turn, and mostly of the next.
    const auto now = engine_.executor().rough_now();
    if (first_item_at_ == Time()) first_item_at_ = now;
    if (items != 0 && now - first_item_at_ > std::chrono::milliseconds(10)) return false;
  }
  if (cell_->freeze.how.load(std::memory_order_relaxed) != Freeze::no && cell_->free_to_freeze())
    return false;
  if (runner_->others_wait != nullptr) [[unlikely]]
    return !has_had_its_share(items) && ((items == 0 && !began_) || engine_.gate().may_run());
  if (items == 0) return !began_ || engine_.gate().may_run();
  if (items % kLookAtClockEvery != 0) return !took_long(engine_.executor().rough_now());
  const auto now = engine_.executor().now();
  return engine_.gate().may_run(now) && !took_long(now);
}

/// Slow handlers must not keep the others waiting for a whole batch of them. A rough time is never ahead, so
/// it only delays the end of the share by a tick of the kernel.
bool WorkerTurn::took_long(Time now) {
  if (now - share_began_at_ <= kLongTurn) return false;
  return is_long_ = true;
}

void WorkerTurn::begin_share() { share_began_at_ = engine_.executor().now(); }

/// Not for a durable worker, whose answers wait for the end of the turn. And not soon after a sender has
/// paused: that one may wait for its answers each time.
void WorkerTurn::await_more() {
  constexpr std::uint32_t kUnit = 16;  // messages, so that two bytes seldom wrap
  const auto handled = static_cast<std::uint16_t>(cell_->handled.load(std::memory_order_relaxed) / kUnit);
  const auto since_pause = static_cast<std::uint16_t>(handled - cell_->sender_paused_at);
  if (cell_->durable() != nullptr || since_pause < kStream / kUnit) return;
  if (!engine_.executor().let_mail_gather(*cell_, *runner_)) cell_->sender_paused_at = handled;
}

WorkerTurn::Step WorkerTurn::run_batch() {
  for (; may_go_on(items_); ++items_) {
    auto item = cell_->next_item();
    if (!item && !cell_->given_up() && take_more_mail(*cell_, used_)) {
      // Another thread has just answered for the handler, whose transaction ends only in the next turn.
      if (was_exclusive_ && !cell_->activity()->is_exclusive()) break;
      const auto deadline = engine_.gate().deadline();
      // They may have come after it was moved to the past.
      if (std::exchange(deadline_, deadline) != deadline && !engine_.gate().may_run()) break;
      item = cell_->next_item();
    }
    if (!item) break;
    if (cell_->durable() != nullptr && must_wait(*cell_, item)) continue;
    mark_begin();
    const bool fine = cell_->setup().hosted ? run_hosted(*item) : run_item(*item);
    MailStock::empty(*item);
    used_.push_back(std::move(item));
    if (!fine) return cell_->leave_user() ? Step::crashed : Step::given_up;
    if (cell_->turn().messages() == 0) await_more();
  }
  if (!cell_->leave_user()) return Step::given_up;
  mark_end();
  return Step::done;
}

bool WorkerTurn::run_item(MailItem& item) {
  const auto* fired = std::get_if<TimerFired>(&item.work);
  if (fired != nullptr && fired->id == kExclusiveCheck) return cell_->exclusive_handlers().check(), true;
  if (auto* message = std::get_if<protocol::PostedMessage>(&item.work)) {
    ++handled_;
    queued_ = item.queued;
    const bool fine = handle(*message, nullptr);
    queued_ = {};
    cell_->handled.store(cell_->handled.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
    return fine;
  }
  if (cell_->durable() != nullptr) {
    if (resume_owner(*cell_, item)) return run_inner_work(item);
    if (const auto* posted = std::get_if<Posted>(&item.work)) CellLink::uncount(*posted);
    return true;
  }
  running_code.handler = cell_->handler_of(item).value_or(0);
  const bool fine = run_inner_work(item);
  running_code.handler = 0;
  return fine;
}

bool WorkerTurn::run_inner_work(MailItem& item) {
  if (auto* answered = std::get_if<CallAnswered>(&item.work)) {
    return guarded({"a continuation"}, [&] { cell_->run_continuation(*answered); });
  }
  if (const auto* change = std::get_if<RoleChange>(&item.work)) {
    --cell_->changes_waiting;
    if (!guarded({"on_role"}, [&] { cell_->take_role(*change); })) return false;
    engine_.notify(protocol::event::RoleTaken{cell_->serial(), change->role});
    return true;
  }
  if (const auto* merge = std::get_if<StateToMerge>(&item.work)) {
    const bool merged = guarded({"merge_state"}, [&] { cell_->merge(*merge->state, merge->revision); });
    --cell_->changes_waiting;
    return merged;
  }
  if (const auto* news = std::get_if<MonitorNews>(&item.work))
    return guarded({"a monitor"}, [&] { cell_->run_monitor(*news); });
  if (auto* posted = std::get_if<Posted>(&item.work))
    return guarded({"a posted function"}, [&] { CellLink::run(*posted); });
  return guarded({"a timer"}, [&] { cell_->run_timer(std::get<TimerFired>(item.work).id); });
}

/// False: the message is a probe or a doorbell, or nobody takes it, and it has been dealt with.
bool WorkerTurn::is_for_raw_handler(protocol::PostedMessage& message) {
  if (is_doorbell(message)) {
    if (auto* durable = cell_->durable()) durable->on_doorbell(message.body == kInboxEdited);
    return false;
  }
  if (is_cycle_probe(message, *cell_->worker_class())) {
    if (cell_->activity()->is_exclusive()) cell_->exclusive_handlers().on_probe(message.body);
    return false;
  }
  if (cell_->worker_class()->raw != nullptr) return true;
  Error error{ErrorCode::no_such_message,
              cell_->describe() + " has no handler for '" + shortened(message.message) +
                  "'; it has: " + listed(cell_->worker_class()->handlers, std::mem_fn(&HandlerEntry::name))};
  if (!has_system_prefix(message.message)) {
    auto& figures = cell_->setup().figures->of(*cell_->worker_class(), nullptr);
    figures.count(thread_stripe());
    figures.note_error(error, engine_.executor().rough_now());
  }
  engine_.discard(cell_->id(), message, std::move(error));
  return false;
}

/// In user code. `known`: the handler, if the caller has looked it up.
bool WorkerTurn::handle(protocol::PostedMessage& message, const HandlerEntry* known) {
  const auto* handler = known ? known : cell_->worker_class()->find(message.message);
  if (handler == nullptr) handler = builtin_handler(*cell_, message);
  if (handler == nullptr && !is_for_raw_handler(message)) return true;
  if (handler != nullptr && message.content().size() > kMostStrayValues) [[unlikely]]
    if (const auto fits = check_message_body(*handler, message.content()); !fits)
      return refuse_message(*cell_, message, fits.error()), true;
  const bool is_call = !message.shared && wants_answer(message);
  if (cell_->durable() != nullptr) {
    if (message.kind() == MessageKind::answer)
      return engine_.discard(cell_->id(), message, reserved_message(kAnswerMessage)), true;
    HandlerRun run{is_call ? HandlerRun::Way::call : HandlerRun::Way::cast, handler, &message};
    // Its sender did not know that the child is durable, or has chosen an instance.
    if (message.reply && (!message.number || message.number->of_a_life))
      run.id = std::to_string(message.reply.origin.hash()) + "-c" + std::to_string(message.reply.token);
    run.reads =
        handler != nullptr && handler->reads && !(cell_->follows() && cell_->worker_class()->has_table);
    return (is_call && sheds(*cell_, message, queued_, run.reads)) || run_handler(run);
  }
  if (handler != nullptr && handler->transactional) [[unlikely]]
    return refuse_transaction(*cell_, message), true;
  if (!cell_->has_worked && (handler == nullptr || !handler->reads)) [[unlikely]]
    note_work(*cell_, message);
  note_handled(message);
  const auto measured = measure(message, handler);
  // An inline handler runs in the middle of somebody else's.
  std::optional<TraceScope> scope;
  if (message.trace || present_trace()) [[unlikely]]
    scope.emplace(measured.timing ? measured.timing->trace : Trace());
  Delivery delivery{message.message, message.content(), message.named_reply, nullptr};
  if (is_call) return handle_call(message, delivery, handler, measured);
  if (handler != nullptr && handler->answers_later) {
    delivery.reply =
        std::make_shared<UnawaitedReply>(cell_, HandlerRun::Way::cast, *handler, measured, nullptr);
    delivery.outcome_only = true;
  }
  if (mutated(Mutation::handles_mail_twice)) invoke("a handler", message, handler, delivery, false, [] {});
  const bool fine = invoke("a handler", message, handler, delivery, false, [&] {
    if (message.topic() != nullptr) cell_->begin_publication(message.shared);
  });
  if (delivery.refused) report_failure(*cell_, HandlerRun::Way::cast, message.message, *delivery.refused);
  if (message.topic() != nullptr) cell_->end_publication();
  if (!fine && give_back(message, nullptr)) return false;
  end_cast(measured, handler, fine, delivery.refused);
  return fine;
}

inline bool WorkerTurn::handle_call(protocol::PostedMessage& message, Delivery& delivery,
                                    const HandlerEntry* handler, const Measured& measured) {
  auto& spare = runner_ != nullptr ? runner_->spare_reply : spare_reply_;
  auto answer = std::move(spare);
  if (answer)
    answer->reopen(cell_, message.reply);
  else
    answer = std::make_shared<CallerReply>(engine_.port(), cell_, message.reply);
  answer->measure(measured);
  if (!cell_->begin_call(answer)) {
    answer->finish({ErrorCode::stopped, cell_->describe() + " was abandoned"});
    return true;
  }
  delivery.reply = answer;
  const bool returned = invoke("a handler", message, handler, delivery, false, [] {});
  if (!returned && !give_back(message, answer.get()))
    answer->finish({ErrorCode::worker_crashed, cell_->describe() + kCrashedBecause + why_});
  if (delivery.reply) delivery.reply->finish({ErrorCode::no_reply, "the handler did not answer"});
  cell_->turn().end_call();
  const bool may_be_kept = handler == nullptr || handler->answers_later || cell_->given_up();
  if (!may_be_kept && answer.use_count() == 1) spare = std::move(answer);
  return returned;
}

bool WorkerTurn::run_inline(protocol::PostedMessage& first, const HandlerEntry& handler, Time now,
                            EffectsLeft& left) {
  const TurnScope scope(engine_, *cell_);
  auto& shown = WorkerThread::current().inlined;
  const auto outer = shown.get();
  auto* const tenure = left.tenure();
  bool revoked = false;  // then `left` is another thread's
  const bool is_profiled = engine_.observation().is_profiled.load(std::memory_order_relaxed);
  if (is_profiled) engine_.executor().on_turn_begin(*cell_);
  for (auto* message = &first;; left.pop_post()) {
    cell_->turn().enter_user();
    if (tenure != nullptr) tenure->enter_handler();
    shown.set({&engine_, cell_->serial(), static_cast<std::uint64_t>(now.count())});
    const bool fine = handle(*message, &handler);
    shown.set(outer);
    revoked = tenure != nullptr && !tenure->leave_handler();
    if (!cell_->leave_user()) return come_back_late(), !revoked;
    ++handled_;
    const auto began = std::exchange(now, engine_.executor().now());
    judge_inline(now - began, handler);
    // Whatever ends the worker runs on a thread of its executor: this one may be the loop.
    if (!fine) end_by_exception(*cell_, why_);
    message = revoked ? nullptr : left.next_to(cell_->serial());
    if (message == nullptr || message->message != handler.name || !may_go_on_inline(now)) break;
  }
  if (is_profiled) engine_.executor().on_turn_end(*cell_, handled_);
  engine_.counters().turn(handled_);
  release_turn(cell_, {});
  return !revoked;
}

bool WorkerTurn::may_go_on_inline(Time now) {
  return handled_ < engine_.limits().turn_batch && cell_->inlines.allowed() && !cell_->ending() &&
         !cell_->stopping.load(std::memory_order_relaxed) && !engine_.closing() &&
         engine_.gate().may_run(now);
}

void WorkerTurn::judge_inline(Duration took, const HandlerEntry& handler) {
  constexpr int kFarBeyond = 100;  // times the limit: more than the scheduler can cause
  const auto limit = engine_.limits().inline_limit;
  if (took <= limit) return cell_->inlines.ran_in_time();
  engine_.counters().slow_inline();
  if (!cell_->inlines.overran(took > kFarBeyond * limit)) return;
  engine_.report(protocol::LogLevel::warn, cell_->describe() + ": inline handler '" + handler.name +
                                               "' took " + std::to_string(took.count()) +
                                               " us; from now on this child's messages queue");
}

}  // namespace runtime
}  // namespace processhub
