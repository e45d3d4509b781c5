// How a turn ends: with a save, a freeze, a passivation, the end of the activation, or just its release.
#include <string>
#include <utility>

#include "core/api/error_text.hpp"
#include "core/worker/transitions.hpp"
#include "core/worker/worker_turn.hpp"

namespace processhub::runtime {

namespace {

constexpr const char* kBeforeItsAnswer = " stopped before its handler had answered";

}  // namespace

StopReason WorkerTurn::stop_reason() const {
  if (cell_->stopping) return cell_->stop_reason;
  const auto* ending = cell_->ending();
  const bool is_dormant =
      cell_->setup().entity && ending != nullptr && ending->exit == protocol::WorkerExit::finished;
  return is_dormant ? StopReason::passivation : StopReason::user;
}

/// User code. `is_last`: the activation is closed first, unless it has been in an earlier turn.
void WorkerTurn::save_durable(DurableTurn& durable, bool is_last) {
  if (is_last && !durable.closed()) {
    const auto* ending = cell_->ending();
    if (ending != nullptr && !ending->is_routine) durable.on_own_end();
    durable.close();
    arm_stop_deadline(*cell_);
    cell_->run_last(ending != nullptr ? ending->exit : protocol::WorkerExit::stopped,
                    engine_.gate().closed() ? std::nullopt : std::optional(stop_reason()));
  }
  cell_->save_record();
}

/// Saves the worker, or records its failure. Returns a value if an ending activation has to wait for the
/// store.
std::optional<TurnEnd> WorkerTurn::end_durable_turn(DurableTurn& durable, bool stopping) {
  if (settle_transaction(durable) == Step::given_up) return come_back_late();
  const auto* ending = cell_->ending();
  // No code runs after the handler that throws or ends the worker. It is also to blame if on_stop throws.
  const auto culprit = ending != nullptr ? run_of(running_code.handler) : 0;
  running_code.handler = 0;
  auto outcome =
      outcome_of_turn({.has_object = cell_->begun.up && cell_->constructed(),
                       .ends = ending != nullptr || stopping,
                       .is_spoiled = ending != nullptr && ending->exit == protocol::WorkerExit::crashed,
                       .is_routine = ending != nullptr && ending->is_routine,
                       .has_transaction = durable.open_transaction() != nullptr});
  if (outcome == TurnOutcome::save || outcome == TurnOutcome::save_and_end) {
    const auto step =
        user_code("state()", [&] { save_durable(durable, outcome == TurnOutcome::save_and_end); });
    if (step == Step::given_up) return come_back_late();
    if (step == Step::crashed) {
      cell_->end_with(protocol::WorkerExit::crashed, why_);
      outcome = TurnOutcome::fail;
    }
    if (const auto bytes = durable.take_size_change())
      engine_.notify(protocol::event::EntityResized{cell_->serial(), *bytes});
  }
  if (outcome == TurnOutcome::nothing || outcome == TurnOutcome::save) return std::nullopt;
  const bool has_deadline = durable.closed();
  if (const auto& loss = cell_->setup().host_loss;
      outcome == TurnOutcome::fail && (!loss || loss->is_suspect)) {
    const auto& why = cell_->ending()->why;
    durable.on_crash(culprit, why, {ErrorCode::worker_crashed, cell_->describe() + kCrashedBecause + why});
  }
  durable.note_owed_output();
  if (durable.given_up() && durable.owes_output())
    engine_.warn(cell_->describe() +
                 " ends before the store has confirmed its save; the casts "
                 "and publications that waited for it are dropped");
  if (outcome == TurnOutcome::save_and_end ? durable.safe() || durable.given_up() : !durable.awaits_store())
    return std::nullopt;
  if (!durable.closed()) durable.close();
  if (!has_deadline) arm_stop_deadline(*cell_);
  release_turn(cell_, std::move(used_));
  return TurnEnd::again;
}

TurnEnd WorkerTurn::finish_turn() {
  const bool stopping = cell_->stopping.load(std::memory_order_acquire);
  if (stopping && cell_->teardown() >= protocol::effect::Teardown::destructor_only)
    cell_->end_with(protocol::WorkerExit::crashed, "another instance of it has crashed its node");
  if (auto* durable = cell_->durable())
    if (const auto end = end_durable_turn(*durable, stopping)) return *end;
  if (const auto* ending = cell_->ending()) {
    return end_activation(*ending, ending->exit != protocol::WorkerExit::crashed);
  }
  if (stopping) return end_activation({protocol::WorkerExit::stopped, {}}, true);
  if (auto asked = MoveQuestion::now;
      cell_->freeze.question.load(std::memory_order_relaxed) == asked &&
      cell_->freeze.question.compare_exchange_strong(asked, MoveQuestion::none)) {
    const auto consents = may_move();
    if (!consents) return come_back_late();
    engine_.notify(protocol::event::MoveConsent{cell_->serial(), *consents});
  }
  if (cell_->freeze.how.load(std::memory_order_relaxed) != Freeze::no) {
    if (cell_->is_workflow()) engine_.blocking_jobs().steps.withdraw(cell_->serial());
    if (cell_->free_to_freeze()) return freeze();
  }
  if (take_passivation_order(*cell_) && items_ == 0 && cell_->free_to_passivate()) return passivate();
  if (runner_->lane != Runner::kNoLane) note_length();
  release_turn(cell_, std::move(used_));
  return TurnEnd::again;
}

/// The rough clock notices only some of the turns that are a little too long. Once it has, the worker's turns
/// are timed exactly.
void WorkerTurn::note_length() {
  const bool has_used_batch = items_ >= runner_->batch;
  if (!is_long_ && !has_used_batch && !cell_->busy.is_set() && cell_->durable() == nullptr) return;
  const auto now = engine_.executor().now();
  cell_->busy.note_turn(now, now - claimed_at_, has_used_batch);
}

/// Nothing: the thread was given up. A worker that is passivated, or throws, does not defer.
std::optional<bool> WorkerTurn::may_move() {
  bool consents = true;
  if (!cell_->constructed()) return consents;
  const auto step = user_code("may_move", [&] { consents = cell_->worker().may_move(); });
  if (step == Step::crashed)
    engine_.report(protocol::LogLevel::warn, cell_->describe() + ": may_move threw: " + why_);
  return step == Step::given_up ? std::nullopt : std::optional(consents);
}

/// What save_state throws is no crash: the worker goes on.
TurnEnd WorkerTurn::freeze() {
  // It has handled messages since it consented.
  const auto consents = cell_->freeze.question == MoveQuestion::before_the_freeze ? may_move() : true;
  if (!consents) return come_back_late();
  const auto* save = &cell_->worker_class()->save;
  protocol::event::WorkerFrozen frozen{cell_->serial(), true, false, false, {}, {}, {}};
  if (!*consents) frozen = {.serial = cell_->serial(), .why = "its may_move() is false", .deferred = true};
  const bool wanted = begin_saving(*cell_) && *consents;
  if (wanted && cell_->passivated()) {
    frozen.state = *cell_->passivation()->state;
    frozen.has_state = frozen.frozen = true;
  } else if (wanted && *save) {
    const auto step = user_code("state()", [&] { frozen.state = (*save)(cell_->worker()); });
    if (step == Step::given_up) return come_back_late();
    frozen.has_state = frozen.frozen = step == Step::done;
    if (step == Step::crashed) frozen.why = "save_state threw: " + why_;
  }
  if (!answer_freeze(*cell_, std::move(frozen))) release_turn(cell_, std::move(used_));
  return TurnEnd::again;
}

/// What save_state throws is no crash here either: the worker stays active. A durable worker has run on_stop
/// by then, so it is recreated.
TurnEnd WorkerTurn::passivate() {
  if (cell_->setup().entity) return cell_->end_routinely(protocol::WorkerExit::finished), finish_turn();
  Bytes state;
  auto step = user_code("state()", [&] {
    if (cell_->durable() != nullptr) {  // what on_stop changes is kept, too
      const InPlace stopping("on_stop");
      cell_->run([this] { cell_->worker().on_stop(StopReason::passivation); });
      cell_->durable()->skip_pause();
      cell_->save_record();
    }
    state = cell_->worker_class()->save(cell_->worker());
  });
  if (step == Step::given_up) return come_back_late();
  if (step == Step::crashed && cell_->durable() != nullptr) {
    engine_.report(protocol::LogLevel::warn,
                   cell_->describe() + " is recreated: its passivation threw: " + why_);
    return cell_->end_routinely(protocol::WorkerExit::crashed), finish_turn();
  }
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
    if (user_code(protocol::kInDestructor, [&] { cell_->passivate(std::move(state)); }) == Step::given_up)
      return come_back_late();
    mark_passivated(*cell_);
  }
  release_turn(cell_, {});
  return TurnEnd::again;
}

/// As for a move, the state is saved before on_stop. If that throws, the next activation starts without it.
WorkerTurn::Step WorkerTurn::save_for_next_activation(Ending& ending) {
  const bool is_wanted = ending.exit == protocol::WorkerExit::stopped && cell_->durable() == nullptr &&
                         cell_->teardown() == protocol::effect::Teardown::with_state;
  if (is_wanted && cell_->passivated()) ending.state = cell_->passivation()->state;
  if (!is_wanted || !cell_->constructed() || !cell_->worker_class()->save) return Step::done;
  return user_code("state()", [&] {
    ending.state = std::make_shared<const Bytes>(cell_->worker_class()->save(cell_->worker()));
  });
}

TurnEnd WorkerTurn::end_activation(Ending ending, bool call_on_stop) {
  auto* const durable = cell_->durable();
  const auto& loss = cell_->setup().host_loss;
  const bool is_bystander = loss && !loss->is_suspect;
  if (is_bystander && ending.exit == protocol::WorkerExit::start_failed)
    ending.exit = protocol::WorkerExit::crashed;
  if (ending.exit == protocol::WorkerExit::start_failed && cell_->setup().figures != nullptr)
    cell_->setup().figures->note_failed_start(ending.why, engine_.executor().rough_now());
  if (save_for_next_activation(ending) == Step::given_up) return come_back_late();
  auto& activity = *cell_->activity();
  const bool was_closed = durable != nullptr && durable->closed();
  if (durable != nullptr) activity.undone = durable->undo();
  if (unhandled_) activity.undone.push_back(std::move(*unhandled_));
  // A durable worker's next activation finds its end in the record.
  if (durable == nullptr && protocol::is_own_end(ending.exit)) activity.exit_if_given_up = ending.exit;
  if (call_on_stop && cell_->begun.up && cell_->constructed() && !was_closed) {
    if (engine_.gate().closed()) {
      ending.why = "on_stop was skipped: this node does not know which children it may still run";
    } else {
      arm_stop_deadline(*cell_);
      const auto step = user_code("on_stop", [&] { cell_->worker().on_stop(stop_reason()); });
      if (step == Step::given_up) return come_back_late();
      if (step == Step::crashed) ending.why = "on_stop threw: " + why_;
    }
  }
  const bool crashed =
      ending.exit == protocol::WorkerExit::crashed || ending.exit == protocol::WorkerExit::start_failed;
  protocol::event::WorkerDown cause;
  if (durable != nullptr) durable->describe_crash(cause);
  if (crashed && !cause.undone && !ending.is_routine && !is_bystander) engine_.counters().crash();
  const Error error{crashed ? ErrorCode::worker_crashed : ErrorCode::unknown,
                    cell_->describe() + (crashed ? kCrashedBecause + ending.why : kBeforeItsAnswer),
                    durable != nullptr && durable->is_last(ending.exit, stop_reason())};
  cell_->fail_open_calls(error);
  if (cell_->teardown() == protocol::effect::Teardown::none) cell_->leak_object();
  if (user_code(protocol::kInDestructor, [this] { cell_->destroy(); }) == Step::given_up)
    return come_back_late();
  announce_down(*cell_, std::move(ending));
  return TurnEnd::over;
}

/// This thread was replaced and the worker's end announced while it was in the user's code; only the object
/// is left to destroy.
TurnEnd WorkerTurn::come_back_late() {
  cell_->fail_open_calls({ErrorCode::unknown, cell_->describe() + kBeforeItsAnswer});
  guarded({protocol::kInDestructor}, [this] { cell_->destroy(); });
  mark_end();
  return TurnEnd::given_up;
}

}  // namespace processhub::runtime
