#include "core/runtime/workers/worker_turn.hpp"

#include <optional>
#include <utility>

#include "core/base/dying.hpp"
#include "core/base/text/strings.hpp"
#include "core/runtime/crash/crash_handler.hpp"
#include "processhub/future.hpp"
#include "processhub/trace.hpp"

namespace processhub {
namespace {
thread_local int depth_of_turns = 0;
}  // namespace

namespace detail {
bool inside_worker() { return depth_of_turns > 0; }
}  // namespace detail

namespace runtime {
namespace {

constexpr const char* kBeforeItsAnswer = " stopped before its handler had answered";
constexpr std::chrono::milliseconds kLongTurn{1};
constexpr std::uint32_t kStream = 1'024;  // messages
constexpr std::uint32_t kLookAtClockEvery =
    8;  // items of a batch; the closed gate itself is seen before every item

/// Turns nest: an inline handler may run inside another worker's turn.
class TurnScope {
 public:
  TurnScope(const CrashSite* site, const WorkerCell& cell)
      : outer_(std::exchange(running_code, {site, &cell.spec_record()})) {
    ++depth_of_turns;
    if (site != nullptr) prepare_thread_for_crashes();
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

}  // namespace

int turn_depth() { return depth_of_turns; }

void WorkerTurn::mark_begin() {
  if (runner_ && runner_->slot) runner_->slot->begin(cell_->serial());
}

void WorkerTurn::mark_end() {
  if (runner_ && runner_->slot) runner_->slot->end();
}

/// Every entry into the worker's code. Keeps what the code throws in why_; false if it threw.
template <class F>
bool WorkerTurn::guarded(CodePlace place, F&& code) {
  halt_if_dying();
  const InPlace here(place);
  try {
    code();
    return true;
  } catch (const std::exception& e) {
    why_ = e.what();
  } catch (...) {
    why_ = "an exception that is no std::exception";
  }
  return false;
}

template <class F>
WorkerTurn::Step WorkerTurn::user_code(const char* place, F&& code) {
  cell_->enter_user();
  mark_begin();
  const bool returned = guarded({place}, std::forward<F>(code));
  if (!cell_->leave_user()) return Step::given_up;
  mark_end();
  return returned ? Step::done : Step::crashed;
}

TurnEnd WorkerTurn::run() {
  deadline_ = engine_.gate().deadline();
  if (!engine_.claim(cell_, *runner_)) return TurnEnd::again;
  const TurnScope scope(engine_.crash_site(), *cell_);
  const DurableLife::Turn life(cell_->durable());
  const auto end = run_claimed();
  engine_.counters().turn(handled_);
  return end;
}

TurnEnd WorkerTurn::fail_start(const std::string& why) {
  if (!engine_.claim_for_end(cell_, *runner_)) return TurnEnd::again;
  return end_life({protocol::WorkerExit::start_failed, why}, false);
}

TurnEnd WorkerTurn::run_claimed() {
  if (auto* durable = cell_->durable()) {
    durable->begin_turn();
    if (durable->refusal() != nullptr) return end_life({protocol::WorkerExit::displaced, {}}, false);
    if (durable->has_ended_child() && !cell_->begun.up)
      return end_life({protocol::WorkerExit::stop_self, {}}, false);
  }
  if (!cell_->begun.up && !cell_->stopping) {
    began_ = true;
    const auto step = cell_->constructed() ? begin_worker() : start_worker();
    if (step == Step::given_up) return come_back_late();
    if (step == Step::crashed) return end_life({protocol::WorkerExit::start_failed, why_}, false);
    if (!cell_->begun.up && engine_.park_prepared(*cell_)) return TurnEnd::again;
  }
  auto step = Step::done;
  if (cell_->asleep() && cell_->has_items() && may_go_on(0)) {
    began_ = true;
    step = wake_worker();
  }
  if (step == Step::done && !cell_->asleep()) step = run_batch();
  if (step == Step::given_up) return come_back_late();
  if (step == Step::crashed) cell_->end_with(protocol::WorkerExit::crashed, why_);
  return finish_turn();
}

WorkerTurn::Step WorkerTurn::start_worker() {
  const auto step = user_code("the constructor", [this] { cell_->construct(); });
  return step == Step::done && !cell_->begun.only_prepared ? begin_worker() : step;
}

WorkerTurn::Step WorkerTurn::begin_worker() {
  const auto step = user_code("on_start", [this] { cell_->start(cell_->start_reason()); });
  if (step != Step::done) return step;
  engine_.mark_up(*cell_);
  engine_.port().call([this](WorkerEvents& events) { events.on_worker_up(cell_->serial()); });
  return step;
}

WorkerTurn::Step WorkerTurn::wake_worker() {
  const auto step = user_code("on_start", [this] {
    cell_->construct();
    cell_->start(StartReason::activation);
  });
  if (step == Step::done) engine_.mark_awake(*cell_);
  return step;
}

/// The first item may run, if nothing else did: claim() has looked at the gate.
bool WorkerTurn::may_go_on(std::uint32_t items) {
  if (cell_->stopping.load(std::memory_order_relaxed) || cell_->ending() || engine_.closing()) return false;
  if (items >= engine_.turn_batch() || engine_.gate().closed()) return false;
  if (const auto* durable = cell_->durable(); durable != nullptr && durable->full()) return false;
  if (cell_->freeze.how.load(std::memory_order_relaxed) != Freeze::no && cell_->free_to_freeze())
    return false;
  const bool looked = items == 0 ? !began_ : items % kLookAtClockEvery != 0;
  return looked || (engine_.gate().may_run() && !took_long());
}

/// Slow handlers must not keep the others waiting for a whole batch of them.
bool WorkerTurn::took_long() {
  const auto now = std::chrono::steady_clock::now();
  if (first_look_ == std::chrono::steady_clock::time_point{}) first_look_ = now;
  return now - first_look_ > kLongTurn;
}

/// Not for a durable worker, whose answers wait for the end of the turn. And not soon after a sender has
/// paused: that one may wait for its answers each time.
void WorkerTurn::await_more() {
  const auto handled = cell_->handled.load(std::memory_order_relaxed);
  if (cell_->durable() != nullptr || handled - cell_->sender_paused_at < kStream) return;
  if (!engine_.let_mail_gather(*cell_, *runner_)) cell_->sender_paused_at = handled;
}

WorkerTurn::Step WorkerTurn::run_batch() {
  for (; may_go_on(items_); ++items_) {
    bool given_up = false;
    auto item = cell_->next_item(given_up);
    if (!item && !given_up && engine_.take_more(*cell_, used_)) {
      const auto deadline = engine_.gate().deadline();
      // They may have come after it was moved to the past.
      if (std::exchange(deadline_, deadline) != deadline && !engine_.gate().may_run()) break;
      item = cell_->next_item(given_up);
    }
    if (given_up) return Step::given_up;
    if (!item) break;
    mark_begin();
    const bool fine = run_item(*item);
    MailStock::empty(*item);
    used_.push_back(std::move(item));
    if (!fine) return cell_->leave_user() ? Step::crashed : Step::given_up;
    if (cell_->batch_messages() == 0) await_more();
  }
  if (!cell_->leave_user()) return Step::given_up;
  mark_end();
  return Step::done;
}

bool WorkerTurn::run_item(MailItem& item) {
  const auto* fired = std::get_if<TimerFired>(&item.work);
  if (fired != nullptr && fired->id == kStoreTimer) return run_reminders();
  if (auto* durable = cell_->durable(); durable != nullptr && !item.is_message()) durable->change();
  if (auto* message = std::get_if<protocol::PostedMessage>(&item.work)) {
    ++handled_;
    const bool fine = handle(*message, nullptr);
    cell_->handled.store(cell_->handled.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
    return fine;
  }
  if (auto* answered = std::get_if<CallAnswered>(&item.work)) {
    return guarded({"a continuation"}, [&] { cell_->run_continuation(*answered); });
  }
  if (const auto* change = std::get_if<RoleChange>(&item.work)) {
    if (!guarded({"on_role"}, [&] { cell_->take_role(*change); })) return false;
    engine_.port().call([&](WorkerEvents& events) { events.on_role_taken(cell_->serial(), change->role); });
    return true;
  }
  if (const auto* merge = std::get_if<StateToMerge>(&item.work)) {
    const bool merged = guarded({"merge_state"}, [&] { cell_->merge(*merge->state, merge->revision); });
    --cell_->merges_waiting;
    return merged;
  }
  if (const auto* news = std::get_if<MonitorNews>(&item.work))
    return guarded({"a monitor"}, [&] { cell_->run_monitor(*news); });
  return guarded({"a timer"}, [&] { cell_->run_timer(fired->id); });
}

bool WorkerTurn::run_reminders() {
  return cell_->run_reminders(
      [this](protocol::PostedMessage& reminder) { return handle(reminder, nullptr, "a reminder"); });
}

/// In user code. `known`: the handler, if the caller has looked it up.
bool WorkerTurn::handle(protocol::PostedMessage& message, const HandlerEntry* known, const char* place) {
  const auto* handler = known ? known : cell_->worker_class()->find(message.message);
  const HandlerFn invoke = handler ? handler->invoke : cell_->worker_class()->raw;
  if (!invoke) {
    engine_.discard(*cell_, message,
                    {ErrorCode::no_such_message,
                     cell_->describe() + " has no handler for '" + shortened(message.message) + "'"});
    return true;
  }
  engine_.note_handled(*cell_, message);
  auto* const durable = cell_->durable();
  const bool reads = handler != nullptr && handler->reads;
  if (durable != nullptr && !durable->admit(message, reads)) {
    if (wants_answer(message)) engine_.discard(*cell_, message, durable->not_admitted());
    return true;
  }
  // An inline handler runs in the middle of somebody else's.
  std::optional<TraceScope> scope;
  if (message.trace || present_trace()) scope.emplace(message.trace ? *message.trace : Trace{});
  Delivery delivery{message.message, message.body, message.named_reply, nullptr};
  const CodePlace here{place, handler ? &handler->name : nullptr};
  const auto run = [&](auto&& code) {
    running_code.raw_message = &message.message;
    const bool fine = guarded(here, code);
    running_code.raw_message = nullptr;
    return fine;
  };
  if (message.topic || !wants_answer(message)) {
    if (message.topic) cell_->set_topic(message.topic);
    if (durable != nullptr && handler != nullptr && handler->is_coroutine)
      delivery.reply = durable->prolong_reminder();
    const bool fine = run([&] { invoke(cell_->worker(), delivery); });
    if (delivery.refused) engine_.discard(*cell_, message, *delivery.refused);
    if (message.topic) cell_->set_topic(nullptr);
    if (durable != nullptr) fine ? durable->keep(std::move(message), nullptr) : durable->note_thrown();
    return fine;
  }
  return handle_call(message, delivery, reads,
                     [&] { return run([&] { invoke(cell_->up_to_date(), delivery); }); });
}

/// `invoke`: runs the handler; false if it threw.
template <class F>
bool WorkerTurn::handle_call(protocol::PostedMessage& message, Delivery& delivery, bool reads, F invoke) {
  auto* const durable = cell_->durable();
  const auto answer = std::make_shared<CallerReply>(engine_.port(), cell_, message);
  if (!cell_->answering(answer)) {
    answer->finish({ErrorCode::stopped, cell_->describe() + " was given up"});
    return true;
  }
  delivery.reply = answer;
  if (durable != nullptr) delivery.reply = durable->meet(message, answer, reads);
  if (!delivery.reply) {  // it was handled before; if this life ends first, the next one gives the answer
    cell_->answered();
    if (!answer->done()) durable->keep(std::move(message), answer);
    return true;
  }
  const bool returned = invoke();
  if (!returned) {
    const Error error{ErrorCode::worker_crashed, cell_->describe() + " crashed: " + why_};
    if (durable == nullptr || !durable->keep_failed(message, answer, error)) answer->finish(error);
  }
  if (delivery.reply) delivery.reply->finish({ErrorCode::no_reply, "the handler did not answer"});
  cell_->answered();
  if (durable != nullptr && returned) durable->keep(std::move(message), answer);
  return returned;
}

bool WorkerTurn::run_inline(protocol::PostedMessage& first, const HandlerEntry& handler, Time now,
                            EffectsLeft& left) {
  const TurnScope scope(engine_.crash_site(), *cell_);
  auto& shown = WorkerThread::current().inlined;
  const auto outer = shown.get();
  auto* const tenure = left.tenure();
  bool revoked = false;  // then `left` is another thread's
  for (auto* message = &first;; left.take()) {
    cell_->enter_user();
    if (tenure != nullptr) tenure->enter_handler();
    shown.set({&engine_, cell_->serial(), static_cast<std::uint64_t>(now.count())});
    const bool fine = handle(*message, &handler);
    shown.set(outer);
    revoked = tenure != nullptr && !tenure->leave_handler();
    if (!cell_->leave_user()) return come_back_late(), !revoked;
    ++handled_;
    const auto began = std::exchange(now, boot_now());
    if (engine_.judge_inline(*cell_, now - began)) report_slow_inline(now - began, handler);
    // Whatever ends the worker runs on a thread of its executor: this one may be the loop.
    if (!fine) cell_->end_with(protocol::WorkerExit::crashed, why_);
    message = revoked ? nullptr : left.next_to(cell_->serial());
    if (message == nullptr || message->message != first.message || !may_go_on_inline(now)) break;
  }
  engine_.counters().turn(handled_);
  engine_.release(cell_, {});
  return !revoked;
}

bool WorkerTurn::may_go_on_inline(Time now) {
  return handled_ < engine_.turn_batch() && cell_->inlines.allowed() && !cell_->ending() &&
         !cell_->stopping.load(std::memory_order_relaxed) && !engine_.closing() &&
         engine_.gate().may_run(now);
}

void WorkerTurn::report_slow_inline(Duration took, const HandlerEntry& handler) {
  engine_.report(protocol::LogLevel::warn, cell_->describe() + ": inline handler '" + handler.name +
                                               "' took " + std::to_string(took.count()) +
                                               " us; from now on this child's messages queue");
}

StopReason WorkerTurn::stop_reason() const { return cell_->stopping ? cell_->stop_reason : StopReason::user; }

/// False: it was before.
bool WorkerTurn::close(DurableLife& durable) {
  if (!durable.close()) return false;
  engine_.arm_stop_deadline(*cell_);
  return true;
}

/// What it is now goes to the store. A life that is to end waits for that; nothing: it need not.
std::optional<TurnEnd> WorkerTurn::end_durable_turn(DurableLife& durable, bool stopping) {
  const auto* ending = cell_->ending();
  const bool crashed = ending != nullptr && ending->exit == protocol::WorkerExit::crashed;
  const bool ends = ending != nullptr || stopping;
  bool saves = !crashed && cell_->begun.up && cell_->constructed();
  if (saves) {
    const auto step = user_code("state()", [&] {
      if (ends && close(durable))
        cell_->run_last(ending != nullptr ? ending->exit : protocol::WorkerExit::stopped,
                        engine_.gate().closed() ? std::nullopt : std::optional(stop_reason()));
      cell_->save_record();
    });
    if (step == Step::given_up) return come_back_late();
    if (step == Step::crashed) cell_->end_with(protocol::WorkerExit::crashed, why_);
    saves = step == Step::done;
  }
  if (!ends && (saves || cell_->ending() == nullptr)) return std::nullopt;
  if (crashed || (!saves && cell_->ending() != ending)) cell_->note_crash(cell_->ending()->why);
  if (saves ? durable.safe() || durable.given_up() : !durable.awaits_store()) return std::nullopt;
  close(durable);
  engine_.release(cell_, std::move(used_));
  return TurnEnd::again;
}

TurnEnd WorkerTurn::finish_turn() {
  const bool stopping = cell_->stopping.load(std::memory_order_acquire);
  if (stopping && cell_->teardown() != protocol::effect::Teardown::full)
    cell_->end_with(protocol::WorkerExit::crashed, "another instance of it has crashed its node");
  if (auto* durable = cell_->durable())
    if (const auto end = end_durable_turn(*durable, stopping)) return *end;
  if (const auto* ending = cell_->ending()) {
    return end_life(*ending, ending->exit != protocol::WorkerExit::crashed);
  }
  if (stopping) return end_life({protocol::WorkerExit::stopped, {}}, true);
  if (cell_->freeze.how.load(std::memory_order_relaxed) != Freeze::no && cell_->free_to_freeze())
    return freeze();
  if (engine_.may_sleep(*cell_) && items_ == 0 && cell_->free_to_sleep()) return passivate();
  engine_.release(cell_, std::move(used_));
  return TurnEnd::again;
}

/// What save_state throws is no crash: the worker goes on.
TurnEnd WorkerTurn::freeze() {
  const auto* save = &cell_->worker_class()->save;
  protocol::event::WorkerFrozen frozen{cell_->serial(), true, false, false, {}, {}, {}};
  const bool wanted = engine_.begin_saving(*cell_);
  if (wanted && cell_->asleep()) {
    frozen.state = *cell_->passivation()->state;
    frozen.has_state = frozen.frozen = true;
  } else if (wanted && *save) {
    const auto step = user_code("state()", [&] { frozen.state = (*save)(cell_->worker()); });
    if (step == Step::given_up) return come_back_late();
    frozen.has_state = frozen.frozen = step == Step::done;
    if (step == Step::crashed) frozen.why = "save_state threw: " + why_;
  }
  if (!engine_.answer_freeze(*cell_, std::move(frozen))) engine_.release(cell_, std::move(used_));
  return TurnEnd::again;
}

/// What save_state throws is no crash here either: the worker stays awake.
TurnEnd WorkerTurn::passivate() {
  Bytes state;
  auto step = user_code("state()", [&] {
    if (cell_->durable() != nullptr) {  // what on_stop changes is kept, too
      const InPlace stopping("on_stop");
      cell_->run([this] { cell_->worker().on_stop(StopReason::passivation); });
      cell_->durable()->hurry();
      cell_->save_record();
    }
    state = cell_->worker_class()->save(cell_->worker());
  });
  if (step == Step::given_up) return come_back_late();
  if (step == Step::crashed) {
    engine_.report(protocol::LogLevel::warn,
                   cell_->describe() + " is not passivated: save_state threw: " + why_);
  } else {
    step = user_code("on_stop", [&] {
      if (cell_->durable() == nullptr) cell_->worker().on_stop(StopReason::passivation);
    });
    if (step == Step::given_up) return come_back_late();
    if (step == Step::crashed)
      engine_.report(protocol::LogLevel::warn, cell_->describe() + " was passivated: on_stop threw: " + why_);
    if (user_code(protocol::kInDestructor, [&] { cell_->put_away(std::move(state)); }) == Step::given_up)
      return come_back_late();
    engine_.mark_asleep(*cell_);
  }
  engine_.release(cell_, {});
  return TurnEnd::again;
}

TurnEnd WorkerTurn::end_life(Ending ending, bool call_on_stop) {
  auto* const durable = cell_->durable();
  std::vector<protocol::PostedMessage> again;
  if (durable != nullptr) again = durable->undo();
  if (call_on_stop && cell_->begun.up && cell_->constructed() && (durable == nullptr || !durable->closed())) {
    if (engine_.gate().closed()) {
      ending.why = "on_stop was left out: this node does not know what it may run";
    } else {
      engine_.arm_stop_deadline(*cell_);
      const auto step = user_code("on_stop", [&] { cell_->worker().on_stop(stop_reason()); });
      if (step == Step::given_up) return come_back_late();
      if (step == Step::crashed) ending.why = "on_stop threw: " + why_;
    }
  }
  const bool crashed =
      ending.exit == protocol::WorkerExit::crashed || ending.exit == protocol::WorkerExit::start_failed;
  if (crashed) engine_.counters().crash();
  const Error error{crashed ? ErrorCode::worker_crashed : ErrorCode::unknown,
                    cell_->describe() + (crashed ? " crashed: " + ending.why : kBeforeItsAnswer),
                    durable != nullptr && durable->is_last(ending.exit, stop_reason())};
  for (const auto& answer : cell_->take_open_answers()) answer->finish(error);
  if (cell_->teardown() == protocol::effect::Teardown::none) cell_->leak_object();
  if (user_code(protocol::kInDestructor, [this] { cell_->destroy(); }) == Step::given_up)
    return come_back_late();
  engine_.announce_down(*cell_, std::move(ending), std::move(again));
  return TurnEnd::over;
}

/// This thread was replaced and the worker's end announced while it was in the user's code; only the object
/// is left to destroy.
TurnEnd WorkerTurn::come_back_late() {
  for (const auto& answer : cell_->take_open_answers())
    answer->finish({ErrorCode::unknown, cell_->describe() + kBeforeItsAnswer});
  guarded({protocol::kInDestructor}, [this] { cell_->destroy(); });
  mark_end();
  return TurnEnd::given_up;
}

}  // namespace runtime
}  // namespace processhub
