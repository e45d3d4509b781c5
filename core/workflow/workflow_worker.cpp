#include "core/workflow/workflow_worker.hpp"

#include <algorithm>
#include <stdexcept>

#include "core/api/system_messages.hpp"
#include "core/base/mutation.hpp"
#include "core/protocol/registry/removal.hpp"

namespace processhub::workflow {

namespace {

using namespace std::chrono_literals;

constexpr std::string_view kNextWake = "ph.workflow";
/// Held while only this activation knows of work that is due. Short work is over before a poll finds it.
constexpr const char* kRunIsOpen = "ph.run";
constexpr Duration kRunFoundAfter = 2'500ms;

}  // namespace

void WorkflowWorker::on_start(StartReason /*reason*/) {
  if (runtime::running_code.turn == nullptr || !cell().setup().entity)
    throw std::runtime_error("a workflow cannot be started as a child: send its input to TYPE/KEY");
  if (cell().durable() == nullptr) throw std::runtime_error("a workflow needs a store (option store)");
  if (cell().durable()->store_format() < 3)
    throw std::runtime_error(std::string("it is a workflow, and ") + store::kNeedsFormat3);
  recorder_.emplace(journal_, cell());
  cell().durable()->record_effects();
  set_inbox_cutoff();
}

bool WorkflowWorker::is_empty() const {
  return journal_.status == WorkflowStatus::pending && journal_.signals.empty() &&
         journal_.cancellation == Cancellation::none;
}

std::optional<WorkflowView> WorkflowWorker::view() const {
  if (is_empty()) return std::nullopt;
  return WorkflowView{journal_.shown_status(), journal_.step, journal_.version,
                      std::chrono::floor<std::chrono::milliseconds>(journal_.started), journal_.status_text};
}

/// After each message, and after the work of each run.
void WorkflowWorker::advance() {
  const auto now = recorder_->now();
  if (journal_.block && journal_.block->retry_at.value_or(WallTime::max()) <= now)
    journal_.status = WorkflowStatus::running;
  const bool runs = journal_.status == WorkflowStatus::running;
  if (runs) execute();
  set_inbox_cutoff();
  await_inbox();
  if (const auto* run = cell().durable()->present_run(); run != nullptr && run->misfit)
    return set_reminders();
  if (callers_.empty() && (is_empty() || may_erase())) return erase();
  set_reminders();
  if (runs && journal_.has_ended() && cell().durable()->is_inbox_idle() && cell().turn().messages() == 0)
    return cell().durable()->release_with_last_save(), ctx().finish();
  if (!execution_ || execution_->runs().is_any_under_way()) return;
  // The next attempt of a move may be half a minute away.
  if (cell().is_moving() && execution_->runs().is_any_ready()) return ctx().finish();
  if (!execution_->awaits_recreation()) return;
  ctx().cast_raw(ctx().id(), kWakeWorkflow, {});
  ctx().finish();
}

void WorkflowWorker::execute() {
  if (!execution_)
    execution_.emplace(*definition_, journal_, *recorder_, cell(),
                       Runs::Owner{[this](Task<> task) { spawn(std::move(task)); }, [this] { advance(); }});
  execution_->advance();
  auto& runs = execution_->runs();
  if (auto obstacle = execution_->obstacle())
    return runs.is_any_under_way() ? runs.withdraw() : block(*obstacle);
  if (auto& output = execution_->output()) {
    journal_.block.reset();
    recorder_->end(std::move(*output));
    execution_.reset();
    return answer_waiters(std::nullopt);
  }
  if (std::exchange(is_retried_, false)) runs.retry_all();
  runs.begin_ready();
  if (auto trouble = runs.trouble()) return show_block(std::move(*trouble));
  journal_.block.reset();
  journal_.step = execution_->open_step();
}

void WorkflowWorker::block(Obstacle obstacle) {
  execution_.reset();
  journal_.status = WorkflowStatus::blocked;
  show_block(std::move(obstacle));
}

void WorkflowWorker::show_block(Obstacle obstacle) {
  auto why = storable_text(obstacle.why);
  if (!journal_.block || (!execution_ && journal_.block->why != why))
    cell().services().warn("the workflow '" + ctx().id() + "' is blocked: " + why);
  journal_.step = std::move(obstacle.step);
  journal_.block = {std::move(why),
                    obstacle.is_misfit ? std::optional(recorder_->now() + 1min) : std::nullopt};
}

std::optional<WallTime> WorkflowWorker::awaited_inbox() const {
  if (journal_.status == WorkflowStatus::pending && !callers_.empty()) return result_asked_at_;
  if (const auto end = end_of_keep(); end && *end <= recorder_->now() && !is_empty())
    return *end > inbox_taken_until() ? end : std::nullopt;
  if (!execution_ || execution_->obstacle() || execution_->awaits_recreation()) return std::nullopt;
  const auto deadline = execution_->next_deadline();
  return deadline && *deadline <= recorder_->now() ? deadline : execution_->runs().awaited_inbox();
}

/// A signal, cancel or input that was stored in time may still wait there.
void WorkflowWorker::await_inbox() {
  const auto time = awaited_inbox();
  if (!time) return;
  auto& inbox = cell().durable()->inbox();
  const auto until = static_cast<std::uint64_t>(time->time_since_epoch().count());
  if (journal_.status == WorkflowStatus::pending && *time <= inbox_taken_until())
    return answer_waiters(not_started(ctx().id()));
  inbox.await(until, [this] { cell().after(0ms, [this] { advance(); }); });
}

// -- the end of keep

/// None while it runs.
std::optional<WallTime> WorkflowWorker::end_of_keep() const {
  const auto keep = in_range(definition_->options.keep);
  if (journal_.status == WorkflowStatus::pending) return journal_.ended + std::max<Duration>(keep, 1h);
  return journal_.has_ended() ? std::optional(journal_.ended + keep) : std::nullopt;
}

/// A call after `keep` is for the next workflow, so it must not overtake the messages for the ended one.
void WorkflowWorker::set_inbox_cutoff() {
  const auto end = journal_.has_ended() ? end_of_keep() : std::nullopt;
  cell().durable()->inbox().set_cutoff(end ? std::optional<std::uint64_t>(end->time_since_epoch().count())
                                           : std::nullopt);
}

/// The erasure can be late, but a message that arrives after `keep` must find the id free. The retry of a
/// call belongs to the workflow that its first attempt has met.
void WorkflowWorker::forget_if_expired() {
  if (!journal_.has_ended() || handler_run().is_repeat) return;
  if ((handler_run().way == runtime::HandlerRun::Way::sent ? arrival() : inbox_taken_until()) <
      *end_of_keep())
    return;
  journal_ = {};
  cell().services().report(protocol::LogLevel::info, "the workflow '" + ctx().id() + "' is " +
                                                         erasure_text(protocol::Removal::keep_passed));
}

/// An input that was stored while the workflow was kept is a repeat, however late it is handled. And signals
/// and a cancel are kept for an input that is not due yet, for which this asks the store.
bool WorkflowWorker::may_erase() {
  const auto end = end_of_keep();
  if (!end || *end > recorder_->now()) return false;
  if (*end > inbox_taken_until() && !mutated(Mutation::erases_before_repeats)) return false;
  if (journal_.has_ended() || nothing_waited_at_ == end) return true;
  cell().durable()->inbox().look_for_any([this, end](bool has_any) {
    const auto go_on = [this, end, has_any] {
      if (end_of_keep() == end && journal_.status == WorkflowStatus::pending)
        has_any ? void(journal_.ended = recorder_->now()) : void(nothing_waited_at_ = end);
      advance();
    };
    cell().after(0ms, go_on);
  });
  return false;
}

void WorkflowWorker::erase() {
  const bool was_empty = is_empty();
  recorder_->give_up_signals();
  if (journal_.status == WorkflowStatus::pending && journal_.is_cancel_pending())
    recorder_->give_up(kCancelWorkflow, encode(CancelWorkflow()), {}, 0);
  ctx().erase_self();
  cell().durable()->keep_delayed_messages();
  if (was_empty) cell().durable()->report_no_erasure();
}

// -- reminders

std::optional<WallTime> WorkflowWorker::next_wake() const {
  if (journal_.status == WorkflowStatus::blocked) return journal_.block->retry_at;
  // After that time it waits for the store, and only this activation knows it.
  if (const auto end = end_of_keep())
    return *end > recorder_->now() ? *end : recorder_->now() + kRunFoundAfter;
  if (execution_->obstacle()) return std::nullopt;  // a run is under way
  if (execution_->awaits_recreation()) return recorder_->now() + 500ms;
  const auto deadline = awaited_inbox() ? std::nullopt : execution_->next_deadline();
  const auto retry = execution_->runs().next_retry();
  return deadline && retry ? std::min(deadline, retry) : deadline ? deadline : retry;
}

void WorkflowWorker::set_reminders() {
  if (const auto due = is_empty() ? std::nullopt : next_wake())
    ctx().remind_raw(kNextWake, *due, kWakeWorkflow, {});
  else
    ctx().forget_reminder(kNextWake);
  const bool has_work = execution_ && (execution_->runs().is_any_under_way() ||
                                       execution_->runs().is_any_ready() || awaited_inbox());
  if (!has_work) return cell().durable()->release_reminder(kRunIsOpen);
  if (mutated(Mutation::forgets_open_runs)) return;
  const auto due = (recorder_->now() + kRunFoundAfter).time_since_epoch().count();
  cell().durable()->hold_reminder({kRunIsOpen, static_cast<std::uint64_t>(due), std::string(kWakeWorkflow)});
}

}  // namespace processhub::workflow
