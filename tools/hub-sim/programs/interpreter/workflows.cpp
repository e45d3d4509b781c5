#include "tools/hub-sim/programs/interpreter/workflows.hpp"

#include <fmt/format.h>

#include <variant>

#include "processhub/workflow.hpp"

namespace processhub::programs {

namespace {

using Texts = std::vector<std::string>;

struct Ledger : Worker {
  static void handlers(Handlers<Ledger>& h) { h.on<&Ledger::post>(); }
  Texts& state() { return labels; }
  Texts post(const PostLabel& m) {
    if (!m.label.empty()) labels.push_back(m.label);
    return labels;
  }
  Texts labels{};
};

template <class T>
std::string text_of(const Result<T>& result) {
  if (!result)
    return result.error().reason.empty() ? std::string(to_string(result.error().code))
                                         : result.error().reason;
  if constexpr (requires { result->action; }) return "signal " + std::to_string(result->action);
  if constexpr (std::is_same_v<T, std::string>) return *result;
  return "ok";
}

/// One replay.
class FlowInterpreter {
 public:
  FlowInterpreter(Recorder& recorder, int number) : recorder_(recorder), number_(number) {}

  Flow<Texts> run(Steps& steps, BeginFlow /*input*/) {
    steps_ = &steps;
    replay_ = recorder_.write(
        [&](History& history, Moment) { return &history.replays.emplace_back(Replay{number_}); });
    co_await play(*recorder_.workflows[number_]);
    co_return path_;
  }

 private:
  template <class T>
  using Held = processhub::Step<Result<T>>;
  using Member = std::variant<Held<void>, Held<Signal>, Held<OtherSignal>, Held<Texts>>;

  static std::string name_of(const Step& step) { return std::to_string(step.line); }
  void see(const Step& step, const std::string& what) {
    path_.push_back(fmt::format("{} {} {}", step.line, step.verb, what));
    recorder_.write([&](History&, Moment now) { replay_->path.push_back({path_.back(), now}); });
  }

  Flow<> play(const Step& script) {
    for (const auto& step : script.body) {
      recorder_.write([&](History& history, Moment now) { history.first_reached.emplace(step.line, now); });
      const PostLabel label{name_of(step)};
      if (step.is("run")) co_await run_work(step);
      if (step.is("first_of")) co_await race(step);
      if (step.is("sleep receive call")) co_await wait(step);
      if (step.is("now")) co_await draw(step);
      if (step.is("status")) steps_->set_status(name_of(step));
      if (step.is("send")) steps_->send(name_of(step), ledger_id(number_), label), see(step, "ok");
      if (step.is("patch") && is_deployed_ && steps_->patched(name_of(step))) co_await play(step);
    }
  }

  Flow<> draw(const Step& step) {
    const auto time = co_await steps_->now(name_of(step));
    const auto bits = co_await steps_->random(name_of(step));
    see(step, fmt::format("{} {}", time.time_since_epoch().count(), bits));
  }

  Result<std::string> work(const Step& step, std::string_view key) const {
    return recorder_.write([&](History& history, Moment) {
      const auto attempt = std::ranges::count(history.works, key, &Work::key) + 1;
      history.works.push_back({number_, std::string(key), path_, attempt > step.number("fails")});
      if (!history.works.back().has_returned) throw std::runtime_error("the provider is down");
      return fmt::format("{} {}", key, attempt);
    });
  }

  Flow<> run_work(const Step& step) {
    const StepOptions options{static_cast<std::uint32_t>(step.number("attempts")),
                              std::chrono::milliseconds(step.number("timeout")), step.has("cancellable")};
    const auto once = [&](std::string_view key, const std::stop_token&) { return work(step, key); };
    if (!step.has("each")) co_return see(step, text_of(co_await steps_->run(name_of(step), once, options)));
    const auto each = [&](int /*item*/, std::string_view key) { return work(step, key); };
    const std::vector items{0, 1, 2};
    const auto all = steps_->run_each(name_of(step), items, each, options);
    for (const auto& result : co_await all) see(step, text_of(result));
  }

  /// A workflow calls only one with a higher number, so no cycle forms.
  Member begin(const Step& step) {
    const auto name = name_of(step);
    const PostLabel label{name};
    const CallStepOptions options{step.has("cancellable")};
    if (step.is("receive") && step.has("other")) return steps_->receive<OtherSignal>(name, step.delay());
    if (step.is("receive")) return steps_->receive<Signal>(name, step.delay());
    if (!step.is("call")) return steps_->sleep(name, step.delay());
    if (step.number("to") > number_ && step.number("to") < std::ssize(recorder_.workflows))
      return steps_->call(name, workflow_id(step.number("to")), BeginFlow(), options);
    return steps_->call(name, ledger_id(number_), label, options);
  }

  template <class T>
  Flow<> read_held(const Step& step, const Held<T>& held) {
    see(step, text_of(co_await held));
  }
  Flow<> read(const Step& step, const Member& member) {
    return std::visit([&](const auto& held) { return read_held(step, held); }, member);
  }

  /// Its body is played while it is open.
  Flow<> wait(const Step& step) {
    const auto member = begin(step);
    co_await play(step);
    if (!step.has("unread")) co_await read(step, member);
  }

  /// Of the first two steps in its body. The others are played before the race.
  Flow<> race(const Step& step) {
    if (step.body.size() < 2) co_return;
    const std::array members{begin(step.body[0]), begin(step.body[1])};
    const Step rest{.body = {step.body.begin() + 2, step.body.end()}};
    co_await play(rest);
    const auto first =
        std::visit([&](const auto& a, const auto& b) { return steps_->first_of(name_of(step), a, b); },
                   members[0], members[1]);
    const auto winner = co_await first;
    co_await read(step.body[winner], members.at(winner));
    if (step.has("all")) co_await read(step.body[1 - winner], members.at(1 - winner));
  }

  Recorder& recorder_;
  const int number_;
  const bool is_deployed_ = recorder_.is_deployed;
  Steps* steps_ = nullptr;
  Replay* replay_ = nullptr;
  Texts path_{};
};

}  // namespace

void add_workflows(WorkerTypes& types, Recorder& recorder) {
  if (!recorder.workflows.empty()) types.entity<Ledger>("ledger", {.durable = true});
  for (int number = 0; number < std::ssize(recorder.workflows); ++number) {
    const WorkflowOptions options{
        .idle = std::chrono::milliseconds(recorder.workflows[number]->number("idle", 5'000))};
    types.workflow<FlowInterpreter, Signal, OtherSignal>(
        "f" + std::to_string(number), options,
        [&recorder, number] { return FlowInterpreter(recorder, number); });
  }
}

}  // namespace processhub::programs
