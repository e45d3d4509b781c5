#include "core/workflow/runs.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <stop_token>

#include "core/api/error_text.hpp"
#include "core/worker/cell_link.hpp"

namespace processhub::workflow {

using namespace std::chrono_literals;

struct Runs::Attempt {
  // Shared with the pool's thread.
  std::stop_source stop{};
  std::atomic<Time> began{kNever};
  // Written by that thread. Neither: the work has not run.
  std::optional<Result<Bytes>> result{};
  std::optional<std::string> thrown{};

  bool is_cancelled = false;      ///< otherwise a stop is its timeout
  const char* ignored = nullptr;  ///< the cause of a stop that it has not obeyed for a while
  TimerId timer = 0;
  std::shared_ptr<void> alone{};
  /// After the end of the activation, nobody would take its result or watch its timeout.
  std::optional<std::stop_callback<std::function<void()>>> stops_at_end{};
};

Runs::~Runs() { cell_.cancel(next_try_alone_); }

void Runs::on_stop() {
  for (const auto& [position, attempt] : attempts_)
    journal_.steps.update(position, [](StepRecord& step) { --step.unfinished; });
}

/// A node's death may have had another cause, so one or two are never enough.
std::uint32_t Runs::most_unfinished() const {
  return std::max(cell_.services().durable_limits().inbox.attempts, 3U);
}

void Runs::add(std::uint32_t position, detail::StepRequest& request) {
  const auto& step = journal_.steps.at(position);
  open_[position] = {std::make_shared<const detail::StepWork>(std::move(request.work)), request.options};
  const bool awaits_operator = step.unfinished >= most_unfinished();
  if (awaits_operator || step.failures >= cell_.services().durable_limits().inbox.attempts)
    troubled_.insert(position);
  if (awaits_operator) return;
  step.due ? void(retries_.emplace(*step.due, position)) : void(ready_.insert(position));
}

void Runs::forget(std::uint32_t position) {
  if (const auto due = journal_.steps.at(position).due) retries_.erase({*due, position});
  ready_.erase(position);
  troubled_.erase(position);
  open_.erase(position);
}

std::optional<WallTime> Runs::next_retry() const {
  return retries_.empty() ? std::nullopt : std::optional(retries_.begin()->first);
}

std::optional<Obstacle> Runs::trouble() const {
  if (troubled_.empty()) return std::nullopt;
  const auto position = *troubled_.begin();
  const auto& step = journal_.steps.at(position);
  const auto why = step.unfinished >= most_unfinished() && !attempts_.contains(position)
                       ? fmt::format("{} attempts in a row have ended with their node", step.unfinished)
                       : fmt::format("it has failed {} times, and is tried again each minute: {}",
                                     step.failures, step.last_failure);
  return Obstacle{describe_step(journal_, position) + ": " + why, step.name};
}

void Runs::retry_all() {
  retries_.clear();
  for (const auto& [position, run] : open_) {
    const auto& step = journal_.steps.at(position);
    if (attempts_.contains(position) || !ready_.insert(position).second) continue;
    if (step.unfinished >= most_unfinished()) troubled_.erase(position);
    journal_.steps.update(position, [](StepRecord& record) { record.due.reset(), record.unfinished = 0; });
  }
}

// -- the beginning of an attempt

/// A cancel that was stored before the activation, or before the retry was due, may still wait there.
std::optional<WallTime> Runs::inbox_awaited_by(std::uint32_t position) const {
  if (!open_.at(position).options.cancellable) return std::nullopt;
  const auto& inbox = cell_.durable()->inbox();
  const auto time = std::max(WallTime(Duration(inbox.first_read_at())),
                             journal_.steps.at(position).due.value_or(WallTime()));
  return time > WallTime(Duration(inbox.taken_until())) ? std::optional(time) : std::nullopt;
}

std::optional<WallTime> Runs::awaited_inbox() const {
  if (attempts_.size() >= steps().threads()) return std::nullopt;
  for (const auto position : ready_)
    if (const auto time = inbox_awaited_by(position)) return time;
  return std::nullopt;
}

/// Runs that were lost with several nodes take turns, so that only the one that ends nodes is blamed.
void Runs::begin_ready() {
  for (const auto now = recorder_.now(); !retries_.empty() && retries_.begin()->first <= now;)
    ready_.insert(retries_.extract(retries_.begin()).value().second);
  if (cell_.is_moving() || cell_.stopping) return;
  for (auto at = ready_.begin(); at != ready_.end() && attempts_.size() < steps().threads();) {
    const auto position = *at++;
    if (inbox_awaited_by(position)) continue;
    const bool is_suspect = 2 * journal_.steps.at(position).unfinished >= most_unfinished();
    if (auto alone = is_suspect ? steps().try_run_alone() : nullptr; alone || !is_suspect)
      begin(position, std::move(alone));
  }
  if (!ready_.empty() && attempts_.empty() && next_try_alone_ == 0)
    next_try_alone_ = cell_.after(1s, [this, advance = owner_.advance] { next_try_alone_ = 0, advance(); });
}

void Runs::begin(std::uint32_t position, std::shared_ptr<void> alone) {
  const auto& run = open_.at(position);
  const auto attempt = attempts_[position] = std::make_shared<Attempt>();
  attempt->alone = std::move(alone);
  ready_.erase(position);
  journal_.steps.update(position, [](StepRecord& step) { ++step.unfinished; });
  cell_.durable()->note_change();

  const TraceScope scope(recorder_.trace_of(position));
  auto& link = static_cast<runtime::CellLink&>(*cell_.link());
  attempt->stops_at_end.emplace(link.end_token(), [stop = attempt->stop]() mutable { stop.request_stop(); });
  auto [wait, job] = link.prepare_step([attempt, work = run.work, key = journal_.key_of(position)] {
    if (attempt->began.load() == kNever || attempt->stop.stop_requested()) return;
    try {
      attempt->result = (*work)(key, attempt->stop.get_token());
    } catch (...) {
      attempt->thrown = text_of_exception();
    }
  });
  const auto submit = [&cell = cell_, &queue = steps(),
                       stop = attempt->stop](runtime::StepQueue::Step&& step) {
    cell.is_moving() || stop.stop_requested() ? step.job() : queue.submit(cell.serial(), std::move(step));
  };
  cell_.durable()->hold(submit, runtime::StepQueue::Step{std::move(job), {attempt, &attempt->began}});
  if (run.options.timeout > 0ms) check_timeout(position);
  owner_.spawn(await_end(position, std::move(wait)));
}

// -- while it is under way

void Runs::check_timeout(std::uint32_t position) {
  auto& attempt = *attempts_.at(position);
  const auto now = cell_.services().executor().now();
  const auto left =
      in_range(open_.at(position).options.timeout) - (now - std::min(attempt.began.load(), now));
  if (left <= 0ms) return request_stop(position, "its timeout");
  attempt.timer = cell_.after(std::chrono::ceil<std::chrono::milliseconds>(left),
                              [this, position] { check_timeout(position); });
}

void Runs::request_stop(std::uint32_t position, const char* cause) {
  auto& attempt = *attempts_.at(position);
  if (!attempt.stop.request_stop()) return;
  steps().withdraw(cell_.serial(), &attempt.began);
  cell_.cancel(attempt.timer);
  attempt.timer = cell_.after(3s, [this, position, cause] {
    attempts_.at(position)->ignored = cause;
    show_ignored_stop();
  });
}

void Runs::show_ignored_stop() {
  constexpr auto kConcern = runtime::WorkerConcerns::step_ignores_stop;
  const auto first = std::ranges::find_if(attempts_, [](const auto& one) { return one.second->ignored; });
  if (first == attempts_.end()) return cell_.services().concerns().clear(kConcern, cell_.serial());
  raise_concern(cell_, kConcern,
                {"step_ignores_stop", false,
                 fmt::format("the work of {} goes on after {}", describe_step(journal_, first->first),
                             first->second->ignored),
                 "let it take a std::stop_token and watch it, or give its I/O a timeout"});
}

void Runs::cancel_all() {
  for (auto at = open_.begin(); at != open_.end();) {
    const auto position = at->first;
    if (!(at++)->second.options.cancellable) continue;
    if (const auto attempt = attempts_.find(position); attempt != attempts_.end()) {
      attempt->second->is_cancelled = true;
      request_stop(position, "a cancel");
    } else {
      forget(position);
      recorder_.cancel_step(position);
    }
  }
}

// -- its end

Task<> Runs::await_end(std::uint32_t position, detail::WaitPtr wait) {
  const auto outcome = std::make_shared<detail::Outcome<void>>();
  outcome->result.emplace();
  const WorkerOperation<void> work(std::move(wait), outcome);
  (void)co_await work;
  const auto attempt = attempts_.extract(position).mapped();
  cell_.cancel(attempt->timer);
  attempt->alone = nullptr;
  if (attempt->ignored != nullptr) show_ignored_stop();
  on_ended(position, *attempt);
  std::function(owner_.advance)();
}

/// A value counts even after a stop was requested, because its effect has happened.
void Runs::on_ended(std::uint32_t position, Attempt& attempt) {
  const bool has_run = attempt.result || attempt.thrown;
  journal_.steps.update(position,
                        [&](StepRecord& step) { step.unfinished = has_run ? 0 : step.unfinished - 1; });
  if (attempt.result && (*attempt.result || !attempt.stop.stop_requested())) {
    if (const auto value = recorder_.storable(*attempt.result); !value) {
      obstacle_ = {
          describe_step(journal_, position) + ": its result cannot be stored: " + value.error().message,
          journal_.steps.at(position).name};
      return;
    }
    forget(position);
    return recorder_.end_step(position, std::move(*attempt.result));
  }
  if (attempt.is_cancelled) return forget(position), recorder_.cancel_step(position);
  if (!has_run) return static_cast<void>(ready_.insert(position));
  if (attempt.stop.stop_requested()) {
    const Error timeout{ErrorCode::timeout, "its timeout has passed"};
    return on_failed(position, timeout.message, timeout);
  }
  const auto step = "the step '" + journal_.steps.at(position).name + "'";
  on_failed(position, *attempt.thrown, Error::of(kStepFailed, exception_text(step, *attempt.thrown)));
}

/// `why` is for the operator, and `result` for the function if this was the last attempt.
void Runs::on_failed(std::uint32_t position, const std::string& why, const Error& result) {
  const auto& rules = cell_.services().durable_limits().inbox;
  const auto failures = journal_.steps.at(position).failures + 1;
  const auto most = open_.at(position).options.attempts;
  const bool is_last = most != 0 && failures >= most;
  const auto due =
      recorder_.now() + (failures < rules.attempts ? rules.pause_after(failures) : Duration(1min));
  journal_.steps.update(position, [&](StepRecord& step) {
    step.failures = failures;
    step.last_failure = why;
    step.due = is_last ? std::nullopt : std::optional(due);
  });
  if (is_last) return forget(position), recorder_.end_step(position, result);
  retries_.emplace(due, position);
  if (failures >= rules.attempts) troubled_.insert(position);
}

}  // namespace processhub::workflow
