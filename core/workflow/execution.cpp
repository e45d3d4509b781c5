#include "core/workflow/execution.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/mutation.hpp"

namespace processhub::workflow {

namespace {

constexpr const char* kCancelledReason = "cancelled";

std::string describe_step(StepKind kind, std::string_view name, std::string_view peer) {
  const auto* relation = kind == StepKind::receive ? "of the signal" : "to";
  return fmt::format("{} '{}'{}", to_string(kind), name,
                     peer.empty() ? "" : fmt::format(" {} '{}'", relation, peer));
}

std::string peer_of(const detail::StepRequest& request) {
  return storable_text(request.kind == StepKind::receive ? request.message : request.to);
}

bool is_same_step(const StepRecord& stored, const detail::StepRequest& request) {
  return stored.kind == request.kind && stored.name == request.name && stored.peer == peer_of(request);
}

bool was_cancelled(const StepRecord& step) {
  return (step.kind == StepKind::sleep || step.kind == StepKind::receive) && step.error &&
         step.error->reason == kCancelledReason;
}

}  // namespace

std::string text_of_exception() try { throw; } catch (const std::exception& e) {
  return storable_text(e.what());
} catch (...) {
  return "an exception that is not a std::exception";
}

void Execution::stop(Obstacle obstacle) {
  if (!obstacle_) obstacle_ = std::move(obstacle);
}

void Execution::stop_at(std::uint32_t position, const std::string& why, bool is_misfit) {
  const auto& step = journal_.steps.at(position);
  stop({fmt::format("step {}, {}: {}", position, describe_step(step.kind, step.name, step.peer), why),
        step.name, is_misfit});
}

// -- the function

void Execution::advance(WallTime inbox_taken_until) {
  try {
    if (!flow_ && !obstacle_) replay();
    while (!obstacle_ && !output_) {
      end_due_steps(inbox_taken_until);
      if (!take(waiting_.position, *waiting_.reader)) break;
      std::exchange(waiting_, {}).flow.resume();
      on_paused();
    }
  } catch (...) {
    const auto last = position_ != 0 && !obstacle_ ? journal_.steps.at(position_).name : std::string();
    const bool earlier_code_got_further = position_ < journal_.steps.size();
    stop({"its function has thrown" + (last.empty() ? "" : " after the step '" + last + "'") + ": " +
              text_of_exception(),
          last, earlier_code_got_further});
  }
  if (!obstacle_ && !output_)
    journal_.step = journal_.steps.at(runs_.empty() ? waiting_.position : runs_.begin()->first).name;
}

void Execution::replay() {
  if (journal_.version > definition_.options.version && !mutated(Mutation::replays_newer_version))
    return stop({fmt::format("it has version {}, and this node's code has version {}", journal_.version,
                             definition_.options.version),
                 journal_.step, true});
  auto flow = definition_.replay(steps_, journal_.input);
  if (!flow) return stop({"its stored input does not fit: " + flow.error().message, journal_.step, true});
  root_.emplace(flow_.emplace(std::move(*flow))).await_ready();
  on_paused();
}

/// The function has suspended or ended. It throws what the function has thrown.
void Execution::on_paused() {
  if (obstacle_) return;
  auto output = root_->handle.done() ? std::optional(root_->await_resume()) : std::nullopt;
  if (output && position_ < journal_.steps.size())
    return stop_at(position_ + 1, "the journal has it, but the function now ends before it", true);
  for (const auto position : released_)
    if (runs_.contains(position)) return stop_at(position, "its Step was destroyed before it was awaited");
  if (auto value = output ? recorder_.storable(*output) : Bytes(); !value)
    return stop({"its result cannot be stored: " + value.error().message});
  for (const auto position : std::exchange(released_, {}))
    if (sleeps_.contains(position) || receives_.contains(position))
      end_wait(position, Error::of("abandoned", "the workflow has not awaited it"));
  output_ = std::move(output);
}

bool Execution::awaits_recreation() const {
  return cell_.services().options().recreates_workflows && recorder_.has_ended_step();
}

bool Execution::take(std::uint32_t position, detail::StepReader& reader) {
  if (obstacle_ || !runs_.empty() || awaits_recreation()) return false;
  const auto& step = journal_.steps.at(position);
  if (!step.ended) return false;
  const auto read = reader.read(step.value, step.error);
  if (!read) stop_at(position, "its stored result does not fit: " + read.error().message, true);
  // Only now, because the function may never await the step that the cancellation has ended.
  if (read && was_cancelled(step)) journal_.cancellation = Cancellation::delivered;
  return read.ok();
}

// -- the beginning of a step

/// After an obstacle, nothing has an effect, and the function stays at its next co_await. Nor has a
/// destructor that runs because the function is unloaded or throws.
std::uint32_t Execution::begin(detail::StepRequest request) {
  if (is_destroyed_) return 0;
  if (runtime::running_code.turn != &cell_)
    throw std::logic_error("the function of a run cannot create steps");
  if (obstacle_ || std::uncaught_exceptions() > 0) return 0;
  const auto stored = journal_.steps.find(++position_);
  if (stored == journal_.steps.end()) {
    try {
      record(request);
    } catch (...) {
      const auto name = storable_text(request.name);
      stop({fmt::format("step {}, {}: {}", position_, describe_step(request.kind, name, peer_of(request)),
                        text_of_exception()),
            name});
    }
  } else if (!is_same_step(stored->second, request)) {
    stop_at(position_,
            "the function now has " + describe_step(request.kind, request.name, peer_of(request)) + " there",
            true);
  }
  if (!obstacle_ && !journal_.steps.at(position_).ended) watch(request);
  return position_;
}

void Execution::record(detail::StepRequest& request) {
  constexpr std::size_t kLongestName = 255;
  if (position_ > kMaxWorkflowSteps)
    throw std::length_error(
        "a workflow has at most 10,000 steps; make an endless process an entity with a reminder");
  if (request.name.empty() || request.name.size() > kLongestName ||
      storable_text(request.name) != request.name)
    throw std::invalid_argument("the name of a step must be 1 to 255 bytes of UTF-8");
  const auto is_awaited = [&](const auto& signal) { return signal.handler.name == request.message; };
  if (request.kind == StepKind::receive && std::ranges::none_of(definition_.signals, is_awaited))
    return stop({fmt::format("the signal '{}' is not listed in workflow<Class, Signals...>", request.message),
                 std::string(request.name), true});
  for (const auto& type : request.incomplete_types)
    if (cell_.services().concerns().is_first_warning("omits " + std::string(type.name)))
      cell_.services().warn("the step '" + std::string(request.name) + "' of '" + id() +
                            "': " + warning_about(type));
  const TraceScope scope(recorder_.trace_of(position_));
  if (request.kind == StepKind::send)
    cell_.send_raw(request.to, request.message, std::move(request.body), {});
  // An id is often made from a user's input, and a blocked workflow could not undo its earlier steps.
  const auto receiver =
      request.kind == StepKind::call ? check_stored_name("the receiver's id", request.to) : Result<void>();
  if (request.kind == StepKind::call && receiver)
    cell_.send_for_answer_raw(request.to, request.message, std::move(request.body),
                              journal_.key_of(position_));
  StepRecord step{std::string(request.name), request.kind, peer_of(request), recorder_.now()};
  if (request.delay) step.due = step.began + std::max(in_range(*request.delay), std::chrono::milliseconds(0));
  journal_.steps.put(position_, std::move(step));
  if (!receiver) recorder_.end_step(position_, receiver.error());
  if (request.kind == StepKind::send) recorder_.end_step(position_, Bytes());
  if (request.kind == StepKind::now) recorder_.end_step(position_, encode(cell_.now()));
  if (request.kind == StepKind::random)
    recorder_.end_step(position_, encode(cell_.services().executor().random_bits()));
}

void Execution::watch(detail::StepRequest& request) {
  const auto& step = journal_.steps.at(position_);
  if (step.due) timers_.emplace(*step.due, position_);
  if (step.kind == StepKind::sleep) sleeps_.insert(position_);
  if (step.kind == StepKind::receive) receives_.insert(position_);
  if (step.kind != StepKind::run) return;
  runs_[position_] = std::make_shared<const detail::StepWork>(std::move(request.work));
  if (!step.due) ready_.insert(position_);
}

// -- the end of a step

void Execution::end_wait(std::uint32_t position, Result<Bytes> result) {
  if (const auto due = journal_.steps.at(position).due)
    for (auto* deadlines : {&timers_, &overdue_}) deadlines->erase({*due, position});
  sleeps_.erase(position);
  receives_.erase(position);
  recorder_.end_step(position, std::move(result));
}

/// It takes the first signal of its type that arrived before its deadline.
void Execution::match_signal(std::uint32_t position) {
  const auto& step = journal_.steps.at(position);
  for (auto signal = journal_.signals.lower_bound(std::pair(step.peer, std::uint64_t{0}));
       signal != journal_.signals.end() && signal->first.first == step.peer; ++signal) {
    if (step.due && signal->second.arrived > *step.due) continue;
    end_wait(position, signal->second.value.bytes);
    journal_.signals.erase(signal->first);
    return;
  }
}

void Execution::end_due_steps(WallTime inbox_taken_until) {
  if (awaits_recreation()) return;  // the replay may have stopped before some open steps
  if (journal_.cancellation == Cancellation::requested)
    for (auto* open : {&sleeps_, &receives_})
      while (!open->empty())
        end_wait(*open->begin(), Error::of(kCancelledReason, "the workflow was cancelled"));
  for (auto at = receives_.begin(); at != receives_.end() && !journal_.signals.empty();) match_signal(*at++);
  for (const auto now = recorder_.now(); !timers_.empty() && timers_.begin()->first <= now;) {
    const auto timer = timers_.extract(timers_.begin()).value();
    const auto kind = journal_.steps.at(timer.second).kind;
    if (kind == StepKind::run)
      ready_.insert(timer.second);
    else if (kind == StepKind::sleep)
      end_wait(timer.second, Bytes());
    else
      overdue_.insert(timer);
  }
  while (!overdue_.empty() && overdue_.begin()->first <= inbox_taken_until) {
    const auto position = overdue_.begin()->second;
    end_wait(position, Error{ErrorCode::timeout,
                             "the signal '" + journal_.steps.at(position).peer + "' did not arrive in time"});
  }
}

std::optional<WallTime> Execution::unconfirmed_timeout() const {
  return overdue_.empty() ? std::nullopt : std::optional(overdue_.begin()->first);
}

std::optional<WallTime> Execution::next_due() const {
  return timers_.empty() ? std::nullopt : std::optional(timers_.begin()->first);
}

// -- runs

std::optional<std::pair<std::uint32_t, Execution::Work>> Execution::ready_run() const {
  if (ready_.empty() || obstacle_) return std::nullopt;
  return *runs_.find(*ready_.begin());
}

void Execution::postpone(std::uint32_t position, Duration pause) {
  ready_.erase(position);
  const auto due = timers_.emplace(recorder_.now() + pause, position).first->first;
  journal_.steps.update(position, [&](StepRecord& step) { step.due = due; });
}

void Execution::on_returned(std::uint32_t position, Result<Bytes> result) {
  if (const auto value = recorder_.storable(result); !value)
    return stop_at(position, "its result cannot be stored: " + value.error().message);
  runs_.erase(position);
  recorder_.end_step(position, std::move(result));
}

void Execution::on_thrown(std::uint32_t position, const std::string& what) {
  std::uint32_t failures = 0;
  journal_.steps.update(position, [&](StepRecord& step) {
    failures = ++step.failures;
    step.last_failure = what;
    step.due.reset();
  });
  // After an operator's retry it has as many attempts again.
  const auto& rules = cell_.services().durable_limits().inbox;
  const auto in_round = failures % std::max(rules.attempts, 1U);
  if (in_round != 0) return postpone(position, rules.pause_after(in_round));
  stop_at(position, fmt::format("it has thrown {} times: {}", failures, what));
}

}  // namespace processhub::workflow
