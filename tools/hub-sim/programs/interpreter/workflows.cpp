#include "tools/hub-sim/programs/interpreter/workflows.hpp"

#include <fmt/format.h>

#include <span>
#include <variant>

#include "processhub/workflow.hpp"

namespace processhub::programs {

namespace {

using Texts = std::vector<std::string>;

struct Ledger : Worker {
  static void handlers(Handlers<Ledger>& h) { h.on<&Ledger::post>().on<&Ledger::end>().on<&Ledger::read>(); }
  Incarnations& state() { return all; }
  Texts post(const PostLabel& m) { return all[m.incarnation].posted.push_back(m.label), Texts(); }
  void end(const PostOutput& m) { all[m.incarnation].path = m.path; }
  Incarnations read(const ReadLedger& /*request*/) const { return all; }
  Incarnations all{};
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

  /// With `keep`, its output may be erased before anybody asks, so the ledger gets it too.
  Flow<Texts> run(Steps& steps, BeginFlow /*input*/) {
    const auto& script = *recorder_.workflows[number_];
    steps_ = &steps;
    if (script.has("keep")) incarnation_ = std::to_string(co_await steps.random("incarnation"));
    replay_ = recorder_.write([&](History& history, Moment now) {
      return &history.replays.emplace_back(Replay{number_, incarnation_, now});
    });
    co_await play(script.body);
    const PostOutput output{incarnation_, path_};
    if (script.has("keep")) steps.send("output", ledger_id(number_), output);
    recorder_.write([&](History&, Moment now) { replay_->ended = now; });
    co_return path_;
  }

 private:
  template <class T>
  using Held = processhub::Step<Result<T>>;
  using Member = std::variant<Held<void>, Held<Signal>, Held<OtherSignal>, Held<Texts>>;

  static std::string name_of(const Step& step) { return std::to_string(step.line); }

  /// The text of the result is only its label so far.
  Sight reach(const Step& step) {
    const int visit = ++visits_[step.line];
    auto label = visit == 1 ? name_of(step) : fmt::format("{}.{}", step.line, visit);
    const auto reached = recorder_.write([&](History& history, Moment now) {
      return history.first_reached.emplace(incarnation_ + ' ' + label, now).first->second;
    });
    return {.text = std::move(label), .step = &step, .opened = path_.size(), .due = reached + step.delay()};
  }
  void see(Sight sight, const std::string& what) {
    sight.text = path_.emplace_back(fmt::format("{} {} {}", sight.text, sight.step->verb, what));
    recorder_.write([&](History&, Moment now) { replay_->path.emplace_back(sight).seen = now; });
  }

  Flow<> play(std::span<const Step> script) {
    for (const auto& step : script) {
      if (step.is("run")) co_await run_work(step);
      if (step.is("first_of")) co_await race(step);
      if (step.is("sleep receive call")) co_await wait(step);
      if (step.is("now")) co_await draw(step);
      if (step.is("status")) steps_->set_status(name_of(step));
      if (step.is("send")) send(reach(step));
      if (step.is("patch") && is_deployed_ && is_patched(step)) co_await play(step.body);
      for (int round = 0; step.is("loop") && round < 3; ++round) co_await play(step.body);
    }
  }

  bool is_patched(const Step& step) {
    const auto name = step.has("shared") ? "shared" : name_of(step);
    const bool answer = steps_->patched(name);
    recorder_.expect(patches_.emplace(name, answer).first->second == answer, "patch_has_one_answer",
                     "the patch in line " + name_of(step) + " has had another answer before");
    return answer;
  }

  void send(const Sight& sight) {
    const PostLabel label{incarnation_, sight.text};
    if (sight.step->has("routed") && !recorder_.has_unsubscribed_node())
      steps_->publish(name_of(*sight.step), "labels." + std::to_string(number_), label);
    else
      steps_->send(name_of(*sight.step), ledger_id(number_), label);
    see(sight, "ok");
  }

  Flow<> draw(const Step& step) {
    const auto sight = reach(step);
    const auto time = co_await steps_->now(name_of(step));
    const auto bits = co_await steps_->random(name_of(step));
    see(sight, fmt::format("{} {}", time.time_since_epoch().count(), bits));
  }

  Result<std::string> work(const Step& step, std::string_view key) const {
    return recorder_.write([&](History& history, Moment) {
      const auto attempt = std::ranges::count(history.works, key, &Work::key) + 1;
      history.works.push_back(
          {number_, incarnation_, std::string(key), path_, attempt > step.number("fails")});
      if (!history.works.back().has_returned) throw std::runtime_error("the provider is down");
      return fmt::format("{} {}", key, attempt);
    });
  }

  Flow<> run_work(const Step& step) {
    const auto sight = reach(step);
    const StepOptions options{static_cast<std::uint32_t>(step.number("attempts")),
                              std::chrono::milliseconds(step.number("timeout")), step.has("cancellable")};
    const auto once = [&](std::string_view key, const std::stop_token&) { return work(step, key); };
    if (!step.has("each")) {
      const auto result = co_await steps_->run(name_of(step), once, options);
      co_return see(sight, text_of(result));
    }
    const auto each = [&](int /*item*/, std::string_view key) { return work(step, key); };
    const std::vector items{0, 1, 2};
    const auto all = steps_->run_each(name_of(step), items, each, options);
    for (const auto& result : co_await all) see(sight, text_of(result));
  }

  /// A workflow calls only one with a higher number, so no cycle forms. The auditor must know all inputs of a
  /// workflow with `keep`.
  Member begin(const Sight& sight) {
    const auto& step = *sight.step;
    const auto name = name_of(step);
    const CallStepOptions options{step.has("cancellable")};
    if (step.is("receive") && step.has("other")) return steps_->receive<OtherSignal>(name, step.delay());
    if (step.is("receive")) return steps_->receive<Signal>(name, step.delay());
    if (!step.is("call")) return steps_->sleep(name, step.delay());
    if (const int to = step.number("to");
        to > number_ && to < std::ssize(recorder_.workflows) && !recorder_.workflows[to]->has("keep"))
      return steps_->call(name, workflow_id(to), BeginFlow(), options);
    const PostLabel label{incarnation_, sight.text};
    return steps_->call(name, ledger_id(number_), label, options);
  }

  template <class T>
  Flow<> read_held(const Sight& sight, const Held<T>& held) {
    const auto result = co_await held;
    see(sight, text_of(result));
  }
  /// Otherwise a cancel that has decided a race would block the workflow.
  template <class T>
  static Flow<> ignore(const Held<T>& held) {
    (co_await held).ignore();
  }
  Flow<> read(const Sight& sight, const Member& member) {
    return std::visit([&](const auto& held) { return read_held(sight, held); }, member);
  }

  /// Its body is played while it is open.
  Flow<> wait(const Step& step) {
    const auto sight = reach(step);
    const auto member = begin(sight);
    co_await play(step.body);
    if (!step.has("unread")) co_await read(sight, member);
  }

  /// Of the first two steps in its body. The others are played before the race.
  Flow<> race(const Step& step) {
    if (step.body.size() < 2) co_return;
    std::array sights{reach(step.body[0]), reach(step.body[1])};
    for (auto& sight : sights) sight.is_in_race = true;
    const std::array members{begin(sights[0]), begin(sights[1])};
    co_await play(std::span(step.body).subspan(2));
    const auto first =
        std::visit([&](const auto& a, const auto& b) { return steps_->first_of(name_of(step), a, b); },
                   members[0], members[1]);
    const auto winner = co_await first;
    if (step.has("index")) {
      see(sights.at(winner), "wins");
      co_return co_await std::visit([](const auto& held) { return ignore(held); }, members.at(winner));
    }
    co_await read(sights.at(winner), members.at(winner));
    if (step.has("all")) co_await read(sights.at(1 - winner), members.at(1 - winner));
  }

  Recorder& recorder_;
  const int number_;
  const bool is_deployed_ = recorder_.is_deployed;
  Steps* steps_ = nullptr;
  Replay* replay_ = nullptr;
  std::string incarnation_{};
  Texts path_{};
  std::map<int, int> visits_{};  ///< by line
  std::map<std::string, bool> patches_{};
};

}  // namespace

void add_workflows(WorkerTypes& types, Recorder& recorder) {
  if (!recorder.workflows.empty()) types.entity<Ledger>("ledger", {.durable = true});
  for (int number = 0; number < std::ssize(recorder.workflows); ++number) {
    const auto& script = *recorder.workflows[number];
    const WorkflowOptions options{.keep = std::chrono::milliseconds(script.number("keep", 600'000'000)),
                                  .idle = std::chrono::milliseconds(script.number("idle", 5'000))};
    types.workflow<FlowInterpreter, Signal, OtherSignal>(
        "f" + std::to_string(number), options,
        [&recorder, number] { return FlowInterpreter(recorder, number); });
  }
}

}  // namespace processhub::programs
