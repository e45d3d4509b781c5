#include "core/workflow/workflow_worker.hpp"

#include <algorithm>
#include <stdexcept>

#include "core/api/system_messages.hpp"
#include "core/base/mutation.hpp"

namespace processhub::workflow {

namespace {

using namespace std::chrono_literals;

constexpr std::string_view kNextWake = "ph.workflow";
/// Held while the work of a run is under way. Shorter runs are over before a poll finds it.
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
}

bool WorkflowWorker::is_empty() const {
  return journal_.status == WorkflowStatus::pending && journal_.signals.empty() &&
         journal_.cancellation == Cancellation::none;
}

std::optional<WorkflowView> WorkflowWorker::view() const {
  if (is_empty()) return std::nullopt;
  return WorkflowView{journal_.status, journal_.step, journal_.version,
                      std::chrono::floor<std::chrono::milliseconds>(journal_.started)};
}

/// After each message, and after the work of each run.
void WorkflowWorker::advance() {
  const auto now = recorder_->now();
  if (journal_.block && journal_.block->retry_at.value_or(WallTime::max()) <= now)
    journal_.status = WorkflowStatus::running;
  if (journal_.status == WorkflowStatus::running) execute();
  const bool is_kept_only = journal_.has_ended() || journal_.status == WorkflowStatus::pending;
  if (const auto* run = cell().durable()->present_run(); run != nullptr && run->misfit)
    return set_reminders();
  if (is_empty() || (is_kept_only && *next_wake() <= now)) {
    ctx().stop_self();
    return cell().durable()->keep_delayed_messages();
  }
  set_reminders();
  if (!execution_ || attempts_under_way_ != 0 || !execution_->awaits_recreation()) return;
  ctx().cast_raw(ctx().id(), kWakeWorkflow, {});
  ctx().finish();
}

void WorkflowWorker::execute() {
  if (!execution_) execution_.emplace(*definition_, journal_, *recorder_, cell());
  execution_->advance(inbox_taken_until_);
  if (auto obstacle = execution_->obstacle()) {
    if (attempts_under_way_ == 0) block(std::move(*obstacle));
    return;
  }
  journal_.block.reset();
  if (!execution_->output()) return mark_inbox(), start_runs();
  recorder_->end(std::move(*execution_->output()));
  execution_.reset();
  answer_waiters(std::nullopt);
}

/// A signal that was stored in time may still wait in the inbox. So a timeout queues behind it.
void WorkflowWorker::mark_inbox() {
  const auto deadline = execution_->unconfirmed_timeout();
  if (!deadline || *deadline <= marker_sent_at_) return;
  marker_sent_at_ = std::max(*deadline, recorder_->now());
  ctx().send_raw(ctx().id(), kWakeWorkflow, encode(marker_sent_at_), {});
}

void WorkflowWorker::block(Execution::Obstacle obstacle) {
  execution_.reset();
  auto why = storable_text(obstacle.why);
  if (!journal_.block || journal_.block->why != why)
    cell().services().warn("the workflow '" + ctx().id() + "' is blocked: " + why);
  journal_.status = WorkflowStatus::blocked;
  journal_.step = std::move(obstacle.step);
  journal_.block = {std::move(why),
                    obstacle.is_misfit ? std::optional(recorder_->now() + 1min) : std::nullopt};
}

// -- runs

/// A move waits for the runs that are under way, so no further one starts then.
void WorkflowWorker::start_runs() {
  if (cell().freeze.how != runtime::Freeze::no || cell().stopping) return;
  while (auto ready = execution_->ready_run()) {
    const auto position = ready->first;
    const auto attempt = [work = std::move(ready->second), key = journal_.key_of(position)]() -> Attempt {
      try {
        return {(*work)(key)};
      } catch (...) {
        return {.thrown = text_of_exception()};
      }
    };
    const TraceScope scope(recorder_->trace_of(position));
    auto operation = ctx().blocking(attempt);
    if (operation.ready()) {  // the pool is full
      execution_->postpone(position,
                           200ms + Duration(cell().services().executor().random_bits() % 1'000'000));
      continue;
    }
    execution_->on_started(position);
    ++attempts_under_way_;
    spawn(await_attempt(position, std::move(operation)));
  }
}

Task<> WorkflowWorker::await_attempt(std::uint32_t position, WorkerOperation<Attempt> operation) {
  auto attempt = co_await operation;
  --attempts_under_way_;
  if (attempt->thrown)
    execution_->on_thrown(position, *attempt->thrown);
  else
    execution_->on_returned(position, std::move(attempt->result));
  advance();
}

// -- reminders

std::optional<WallTime> WorkflowWorker::next_wake() const {
  if (journal_.status == WorkflowStatus::blocked) return journal_.block->retry_at;
  if (journal_.status == WorkflowStatus::pending)
    return journal_.ended + std::max<Duration>(in_range(definition_->options.keep), 1h);
  if (journal_.has_ended()) return journal_.ended + in_range(definition_->options.keep);
  if (execution_->obstacle()) return std::nullopt;  // a run is under way
  if (execution_->ready_run() || execution_->awaits_recreation()) return recorder_->now() + 500ms;
  return execution_->next_due();
}

void WorkflowWorker::set_reminders() {
  if (const auto due = is_empty() ? std::nullopt : next_wake())
    ctx().remind_raw(kNextWake, *due, kWakeWorkflow, {});
  else
    ctx().forget_reminder(kNextWake);
  if (attempts_under_way_ == 0) return cell().durable()->release_reminder(kRunIsOpen);
  if (mutated(Mutation::forgets_open_runs)) return;
  const auto due = (recorder_->now() + kRunFoundAfter).time_since_epoch().count();
  cell().durable()->hold_reminder({kRunIsOpen, static_cast<std::uint64_t>(due), std::string(kWakeWorkflow)});
}

}  // namespace processhub::workflow
