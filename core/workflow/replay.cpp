#include "core/workflow/replay.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "core/base/mutation.hpp"
#include "core/base/text/strings.hpp"

namespace processhub::workflow {

namespace {

constexpr std::size_t kLongestName = 255;

std::string describe(StepKind kind, std::string_view name, std::string_view peer) {
  const auto* relation = kind == StepKind::receive    ? "of the signal"
                         : kind == StepKind::first_of ? "of the steps"
                                                      : "to";
  return fmt::format("{} '{}'{}", to_string(kind), name,
                     peer.empty() ? "" : fmt::format(" {} '{}'", relation, peer));
}

/// No id has a space, so a publication differs from every send.
std::string peer_of(const detail::StepRequest& request) {
  if (request.publication) return storable_text("topic " + std::string(request.to));
  if (request.kind == StepKind::first_of) return fmt::format("{}", fmt::join(request.members, ", "));
  return storable_text(request.kind == StepKind::receive ? request.message : request.to);
}

bool is_same_step(const StepRecord& stored, const detail::StepRequest& request) {
  return stored.kind == request.kind && stored.name == request.name && stored.peer == peer_of(request);
}

}  // namespace

std::string_view to_string(StepKind kind) {
  constexpr std::array<std::string_view, 9> kNames{"run", "call",   "send",     "sleep", "receive",
                                                   "now", "random", "first_of", "patch"};
  const auto index = static_cast<std::size_t>(kind);
  return index < kNames.size() ? kNames.at(index) : "unknown";
}

std::string describe_step(const Journal& journal, std::uint32_t position) {
  const auto& step = journal.steps.at(position);
  return fmt::format("step {}, {}", position, describe(step.kind, step.name, step.peer));
}

std::string text_of_exception() try { throw; } catch (const std::exception& e) {
  return storable_text(e.what());
} catch (...) {
  return "an exception that is not a std::exception";
}

void Replay::stop(Obstacle obstacle) {
  if (!obstacle_) obstacle_ = std::move(obstacle);
}

void Replay::stop_at(std::uint32_t position, const std::string& why, bool is_misfit) {
  stop({describe_step(journal_, position) + ": " + why, journal_.steps.at(position).name, is_misfit});
}

// -- the function

void Replay::advance() {
  try {
    if (!flow_ && !obstacle_) start();
    while (!obstacle_ && !output_) {
      end_due_steps();
      if (!take(waiting_.position, *waiting_.reader)) break;
      std::exchange(waiting_, {}).flow.resume();
      note_pause();
    }
  } catch (...) {
    const auto last = position_ != 0 && !obstacle_ ? journal_.steps.at(position_).name : std::string();
    const bool earlier_code_got_further = position_ < journal_.steps.size();
    stop({"its function has thrown" + (last.empty() ? "" : " after the step '" + last + "'") + ": " +
              text_of_exception(),
          last, earlier_code_got_further});
  }
  if (!obstacle_ && position_ == journal_.steps.size()) journal_.status_text = status_text_;
}

std::optional<Obstacle> Replay::try_out() {
  advance();
  if (position_ < journal_.steps.size() && !obstacle_)
    stop_at(position_ + 1, "the journal has it, but the function now waits before it", true);
  return obstacle_;
}

void Replay::start() {
  if (journal_.version > definition_.options.version && !mutated(Mutation::replays_newer_version))
    return stop({fmt::format("it has version {}, and this node's code has version {}", journal_.version,
                             definition_.options.version),
                 journal_.step, true});
  auto flow = definition_.replay(steps_, journal_.input);
  if (!flow) return stop({"its stored input does not fit: " + flow.error().message, journal_.step, true});
  root_.emplace(flow_.emplace(std::move(*flow))).await_ready();
  note_pause();
}

void Replay::unload() {
  is_unloaded_ = true;
  flow_.reset();
}

/// It throws what the function has thrown.
void Replay::note_pause() {
  if (obstacle_) return;
  if (root_->handle.done()) output_ = root_->await_resume();
  if (output_ && position_ < journal_.steps.size())
    return stop_at(position_ + 1, "the journal has it, but the function now ends before it", true);
  on_paused(std::exchange(released_, {}));
}

void Replay::suspend(std::uint32_t position, detail::StepReader& reader, std::coroutine_handle<> flow) {
  waiting_ = {position, &reader, flow};
  if (!obstacle_) on_awaited(position);
}

bool Replay::take(std::uint32_t position, detail::StepReader& reader) {
  if (obstacle_ || !may_continue()) return false;
  const auto& step = journal_.steps.at(position);
  if (!step.ended) return false;
  if (const auto read = step.error ? Result<void>() : reader.read(step.value); !read)
    return stop_at(position, "its stored result does not fit: " + read.error().message, true), false;
  if (step.kind == StepKind::receive)
    signal_caller_ = step.arrival ? caller_of(step.arrival->caller) : CallerInfo();
  auto is_read = on_read(position);
  if (step.error) reader.fail(step.error->error(), std::move(is_read));
  return true;
}

void Replay::set_status(std::string_view text) {
  if (is_unloaded_) return;
  check_thread();
  auto size = std::min(text.size(), kLongestName);
  while (size > 0 && size < text.size() && (text[size] & 0xc0) == 0x80) --size;  // whole characters
  status_text_ = storable_text(text.substr(0, size));
}

// -- the beginning of a step

/// Where the journal reaches, it decides, even if it has different answers for one name. Beyond it, the name
/// keeps its last answer.
bool Replay::patched(std::string_view name) {
  const auto next = journal_.steps.find(position_ + 1);
  const bool is_patched = next != journal_.steps.end()
                              ? next->second.kind == StepKind::patch && next->second.name == name
                              : !unpatched_.contains(name);
  if (!is_patched) return unpatched_.emplace(name), false;
  unpatched_.erase(std::string(name));
  return begin({.kind = StepKind::patch, .name = name}) != 0;
}

/// After an obstacle, nothing has an effect, and the function stays at its next co_await. Nor has a
/// destructor that runs because the function is unloaded or throws.
std::uint32_t Replay::begin(detail::StepRequest request) {
  if (is_unloaded_) return 0;
  check_thread();
  if (obstacle_ || std::uncaught_exceptions() > 0) return 0;
  const auto stored = journal_.steps.find(++position_);
  if (stored == journal_.steps.end()) {
    try {
      record(request);
    } catch (...) {
      const auto name = storable_text(request.name);
      stop({fmt::format("step {}, {}: {}", position_, describe(request.kind, name, peer_of(request)),
                        text_of_exception()),
            name});
    }
  } else if (!is_same_step(stored->second, request)) {
    stop_at(position_,
            "the function now has " + describe(request.kind, request.name, peer_of(request)) + " there",
            true);
  }
  if (!obstacle_) on_created(position_, request);
  return position_;
}

void Replay::record(detail::StepRequest& request) {
  if (position_ > kMaxWorkflowSteps)
    throw std::length_error(
        "a workflow has at most 10,000 steps; make an endless process an entity with a reminder");
  if (request.name.empty() || request.name.size() > kLongestName ||
      storable_text(request.name) != request.name)
    throw std::invalid_argument("the name of a step must be 1 to 255 bytes of UTF-8");
  for (const auto member : request.members)
    if (const auto& step = journal_.steps.at(member); !step.is_wait() && step.kind != StepKind::call)
      throw std::invalid_argument(
          "it takes only receives, sleeps and calls, and not " + describe_step(journal_, member) +
          "; give a run a timeout, or move it into a workflow of its own and call that");
  const auto is_awaited = [&](const auto& signal) { return signal.handler.name == request.message; };
  if (request.kind == StepKind::receive && std::ranges::none_of(definition_.signal_types, is_awaited))
    return stop({fmt::format("the signal '{}' is not listed in workflow<Class, Signals...>", request.message),
                 std::string(request.name), true});
  begin_new(position_, {std::string(request.name), request.kind, peer_of(request)}, request);
}

void Replay::begin_new(std::uint32_t position, StepRecord step, detail::StepRequest& /*request*/) {
  journal_.steps.put(position, std::move(step));
}

}  // namespace processhub::workflow
