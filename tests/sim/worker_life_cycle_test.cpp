// One suite for the worker life cycle, run on threads, in a host and in virtual time: all must show the same.
#include <doctest/doctest.h>

#include <condition_variable>
#include <mutex>

#include "core/runtime/executors/thread_executor.hpp"
#include "tests/support/hosted_types.hpp"
#include "transport/sim/workers/sim_executor.hpp"

namespace worker_life_cycle_test {

using namespace processhub;
using namespace processhub::runtime;
using namespace std::chrono_literals;

namespace {

/// What the workers and their engine report, as lines.
class Transcript final : public WorkerEvents {
 public:
  void add(std::string line) {
    const std::lock_guard lock(mutex_);
    lines_.push_back(std::move(line));
    changed_.notify_all();
  }
  std::size_t size() {
    const std::lock_guard lock(mutex_);
    return lines_.size();
  }
  void wait_for(std::size_t count) {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, 20s, [&] { return lines_.size() >= count; });
  }
  std::vector<std::string> take(std::size_t most) {
    const std::lock_guard lock(mutex_);
    const auto end = lines_.begin() + static_cast<std::ptrdiff_t>(std::min(most, lines_.size()));
    std::vector<std::string> first(lines_.begin(), end);
    lines_.erase(lines_.begin(), end);
    return first;
  }

 private:
  static std::string names_of(const std::vector<protocol::PostedMessage>& messages) {
    std::string out;
    for (const auto& message : messages) out += " " + message.message;
    return out;
  }
  void on_event(protocol::Event&& event) override {
    using namespace protocol::event;
    if (holds_alternative<WorkerUp>(event)) add("up");
    if (holds_alternative<WorkerPrepared>(event)) add("prepared");
    if (const auto* frozen = get_if<WorkerFrozen>(&event))
      add(frozen->deferred ? "deferred" : "frozen " + frozen->state + names_of(frozen->leftovers));
    if (const auto* consent = get_if<MoveConsent>(&event)) add(consent->given ? "may move" : "defers");
    if (const auto* down = get_if<WorkerDown>(&event))
      add((down->exit == protocol::WorkerExit::crashed ? "crashed" : "down") + names_of(down->leftovers));
  }
  void on_answer(protocol::ReplyRef to, Result<Bytes>&& answer) override {
    add(std::to_string(to.token) + ": " + (answer ? *answer : std::string(to_string(answer.error().code))));
  }
  void cast_from_worker(std::string_view, std::string_view message, Bytes&&, const To&) override {
    add(std::string(message));
  }
  void broadcast_from_worker(std::string_view, std::string_view, Bytes, bool) override {}
  void call_from_worker(std::string_view to, std::string_view, Bytes, const CallOptions& options,
                        std::function<void(Result<Bytes>)> done) override {
    done(std::string(to) + " on " + std::string(options.to.name()));
  }
  HubPort& hub() override { throw std::logic_error("no hub"); }
  ChildWatch& watch() override { throw std::logic_error("no registry"); }
  void on_dead_letter(std::string_view, std::string_view message, std::string_view) override {
    add("dead " + std::string(message));
  }
  void on_report(protocol::LogLevel, std::string text) override {
    if (const auto at = text.find("the cast"); at != std::string::npos) add(text.substr(at));
  }

  std::mutex mutex_{};
  std::condition_variable changed_{};
  std::vector<std::string> lines_{};
};

/// Its state is the names of the messages that it has handled.
class Recorder final : public Worker {
 public:
  static void handlers(Handlers<Recorder>& h) { h.on_raw<&Recorder::handle>(); }
  void on_stop(StopReason reason) override { note("on_stop " + std::string(to_string(reason))); }
  bool may_move() const override { return !seen_.ends_with("busy"); }
  Bytes save_state() const { return seen_; }
  void load_state(std::string_view state) { seen_ = state; }

 private:
  Result<Bytes> handle(std::string_view message, std::string_view /*body*/) {
    if (message == "throw") throw std::runtime_error("asked to throw");
    if (message == "timer") ctx().after(5ms, [this] { note("fired"); });
    if (message == "second") ctx().after(1s, [this] { note("a second later"); });
    if (message == "fail") return Error::of("declined", "no credit");
    if (message == "ask")
      ctx().call_raw("other", "question", {}, {.to = To::node("b")},
                     [this](const Result<Bytes>& answer) { note(*answer); });
    return seen_ += message;
  }
  void note(const std::string& line) { ctx().cast_raw("transcript", line, {}); }

  Bytes seen_{};
};

const auto& kHostedTypes = test::hosted_types().add<Recorder>("recorder");

WorkerEngine::Options engine_options() {
  return {NodeId::of("a", 1),
          [type = kHostedTypes.find("recorder")](const std::string&) { return type.get(); }};
}

class OnThreads {
 public:
  OnThreads(const HubConfig& config, Transcript& transcript)
      : transcript_(transcript), host_(config, engine_options(), transcript) {}
  WorkerEngine* operator->() const { return host_.operator->(); }
  void wait_for(std::size_t lines) { transcript_.wait_for(lines); }

 private:
  Transcript& transcript_;
  WorkerHost host_;
};

struct InHost : OnThreads {
  using OnThreads::OnThreads;
};

class InVirtualTime {
 public:
  InVirtualTime(const HubConfig& config, Transcript& transcript) : transcript_(transcript) {
    auto executor = std::make_unique<sim::SimExecutor>(
        sim::SimExecutor::Options{scheduler_, sim::Rng(1), faults_, [this] { return scheduler_.now(); }});
    executor_ = executor.get();
    engine_ = std::make_shared<WorkerEngine>(config, engine_options(), transcript, std::move(executor));
    executor_->run(*engine_);
  }
  InVirtualTime(const InVirtualTime&) = delete;
  InVirtualTime& operator=(const InVirtualTime&) = delete;
  ~InVirtualTime() { executor_->kill(); }
  WorkerEngine* operator->() const { return engine_.get(); }
  void wait_for(std::size_t lines) {
    const Time limit = scheduler_.now() + 20s;
    while (transcript_.size() < lines && scheduler_.run_next(limit)) continue;
  }

 private:
  Transcript& transcript_;
  sim::Scheduler scheduler_{};
  sim::WorkerFaults faults_{};
  sim::SimExecutor* executor_ = nullptr;
  std::shared_ptr<WorkerEngine> engine_{};
};

template <class Driver>
struct Node {
  explicit Node(const HubConfig& config = {}) : engine(config, transcript) {}

  void start(protocol::effect::StartWorker order = {}, ChildSpec spec = {}) {
    spec.id = spec.type = "recorder";
    order.serial = 1;
    order.hosted = std::is_same_v<Driver, InHost>;
    order.spec = counted(protocol::SpecRecord{{}, protocol::SharedSpec(std::move(spec))});
    engine->start(order);
    expect({order.prepare ? "prepared" : "up"});
  }
  /// A call if it has a token.
  bool post(std::string name, protocol::Token token = 0, Bytes body = {}) {
    protocol::PostedMessage message{{std::move(name), std::move(body)}, {NodeId::of("a", 1), token}};
    EffectsLeft none;
    return engine->post(1, message, none);
  }
  void expect(const std::vector<std::string>& lines) {
    engine.wait_for(lines.size());
    const auto seen = transcript.take(lines.size());
    REQUIRE(seen.size() == lines.size());
    for (std::size_t at = 0; at < lines.size(); ++at) CHECK(seen[at] == lines[at]);
  }

  Transcript transcript{};
  Driver engine;
};

}  // namespace

template <class Driver>
void handles_in_order_and_stops() {
  Node<Driver> node;
  node.start();
  node.post("a");
  node.post("b", 1);
  node.post("timer", 2);
  node.expect({"1: ab", "2: abtimer", "fired"});
  node.post("ask");
  node.expect({"other on b"});
  node.engine->stop(1, StopReason::user);
  node.expect({"on_stop user", "down"});
  CHECK_FALSE(node.post("late"));
}

template <class Driver>
void crashes_and_returns_its_mail() {
  Node<Driver> node;
  node.start();
  node.engine->close_gates();
  node.post("throw", 1);
  node.post("next");
  node.engine->open_gates();
  node.expect({"1: worker_crashed", "crashed next"});
}

template <class Driver>
void moves_with_its_state() {
  Node<Driver> node;
  node.start({.prepare = true, .state = std::make_shared<const Bytes>("x")});
  CHECK_FALSE(node.post("early"));
  node.engine->resume({1, {}});
  node.expect({"up"});
  node.post("a", 1);
  node.expect({"1: xa"});
  node.engine->freeze({1, true, true});
  node.expect({"frozen xa"});
  CHECK_FALSE(node.post("frozen"));
  node.engine->resume({1, {}});
  node.post("b", 2);
  node.expect({"2: xab"});
}

template <class Driver>
void defers_a_move_after_its_consent() {
  Node<Driver> node;
  node.start();
  node.engine->ask_to_move(1);
  node.expect({"may move"});
  node.post("busy", 1);
  node.expect({"1: busy"});
  node.engine->freeze({.serial = 1, .may_defer = true});
  node.expect({"deferred"});
  node.engine->ask_to_move(1);
  node.expect({"defers"});
  node.engine->freeze({.serial = 1});
  node.expect({"frozen busy"});
}

template <class Driver>
void passivates_and_keeps_its_state() {
  Node<Driver> node;
  node.start({.state = std::make_shared<const Bytes>("x")}, {.passivate_after = 10ms});
  node.expect({"on_stop passivation"});
  node.post("a", 1);
  node.expect({"1: xa", "on_stop passivation"});
}

template <class Driver>
void limits_its_mailbox() {
  HubConfig config;
  config.mailbox_bytes = 1'000'000;
  Node<Driver> node(config);
  node.start();
  node.engine->close_gates();
  node.post("large", 1, Bytes(config.mailbox_bytes, ' '));
  node.post("refused", 2, Bytes(100'000, ' '));
  node.expect({"2: overloaded"});
  node.engine->open_gates();
  node.expect({"1: large"});
}

template <class Driver>
void run_suite() {
  SUBCASE("order, timers, calls and a stop") { handles_in_order_and_stops<Driver>(); }
  SUBCASE("a crash") { crashes_and_returns_its_mail<Driver>(); }
  SUBCASE("a move") { moves_with_its_state<Driver>(); }
  SUBCASE("a deferred move") { defers_a_move_after_its_consent<Driver>(); }
  SUBCASE("passivation") { passivates_and_keeps_its_state<Driver>(); }
  SUBCASE("mailbox_bytes") { limits_its_mailbox<Driver>(); }
}

TEST_CASE("the worker life cycle on threads") { run_suite<OnThreads>(); }
TEST_CASE("the worker life cycle in a host") { run_suite<InHost>(); }
TEST_CASE("the worker life cycle in virtual time") { run_suite<InVirtualTime>(); }

TEST_CASE("the errors of casts are logged, at most ten a second") {
  const std::string line = "the cast 'fail' has failed: its handler returned an error: declined: no credit";
  Node<InVirtualTime> node;
  node.start();
  for (int second = 0; second < 2; ++second) {
    for (int cast = 0; cast < 15; ++cast) node.post("fail");
    node.post("second");
    node.expect(std::vector(9, line));
    node.expect({line + " (further such warnings in this second are not logged)", "a second later"});
  }
}

}  // namespace worker_life_cycle_test
