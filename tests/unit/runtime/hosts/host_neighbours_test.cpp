// What the workers of one type do to each other in hosts when nothing crashes.
#include <doctest/doctest.h>

#include <fcntl.h>
#include <sys/stat.h>

#include <set>

#include "core/api/host_counts.hpp"
#include "core/base/unique_fd.hpp"
#include "core/runtime/hosts/host_room.hpp"
#include "tests/unit/runtime/hosts/host_fixture.hpp"

namespace processhub::hub_test::host_neighbours_test {
namespace {

struct Hold {
  std::string fifo{};
  PROCESSHUB_FIELDS(fifo)
};
/// Computes for two milliseconds, and answers with its place among all such messages of its process.
struct Compute {
  using ph_answer = int;
  PROCESSHUB_FIELDS()
};
struct Large {
  using ph_answer = std::string;
  std::string way{};
  PROCESSHUB_FIELDS(way)
};

constexpr std::size_t kLimit = 1U << 20;

class Neighbour final : public Worker {
 public:
  using Args = Hold;  ///< in its constructor
  explicit Neighbour(const Args& args) { hold(args); }
  static void handlers(Handlers<Neighbour>& h) {
    h.on<&Neighbour::add>().on<&Neighbour::pid>().on<&Neighbour::hold>();
    h.on<&Neighbour::compute>().on<&Neighbour::large>();
  }
  struct State {
    std::int64_t total = 0;
    std::string text{};
    PROCESSHUB_FIELDS(total, text)
  };
  State& state() { return state_; }

 private:
  Total add(const Add& m) { return {state_.total += m.by}; }
  int pid(const Pid&) const { return ::getpid(); }
  void hold(const Hold& m) { std::ifstream(m.fifo).get(); }
  int compute(const Compute&) {
    static int count = 0;
    for (const auto until = std::chrono::steady_clock::now() + 2ms;
         std::chrono::steady_clock::now() < until;) {
    }
    return ++count;
  }
  Task<std::string> large(Large m) {
    const Hold huge{std::string(3 * kLimit, 'x')};
    if (m.way == "answer") co_return huge.fifo;
    if (m.way == "exception") throw std::runtime_error(huge.fifo);
    if (m.way == "state") state_.text = huge.fifo;
    if (m.way == "cast") ctx().cast("b", huge);
    if (m.way == "send") ctx().send("b", huge);
    if (m.way != "call") co_return "done";
    const auto answer = co_await ctx().call<void>("b", huge);
    co_return answer ? "done" : answer.error().message;
  }

  State state_{};
};
const auto& kTypes = test::hosted_types().add<Neighbour>("neighbour");

/// Keeps a worker in its code until release().
class Gate {
 public:
  explicit Gate(const HostedHub& node) : message_{node.folder / "fifo"} {
    ::mkfifo(message_.fifo.c_str(), 0600);
  }
  const Hold& message() const { return message_; }
  void await_worker() {
    REQUIRE(eventually([this] {
      writer_.reset(::open(message_.fifo.c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC));
      return static_cast<bool>(writer_);
    }));
  }
  void release() { writer_.reset(); }

 private:
  Hold message_;
  UniqueFd writer_{};
};

TEST_CASE("host neighbours: an erase gives up a worker in a long handler, and leaves the host alone") {
  for (const bool durable : {false, true}) {
    HostedHub node;
    Gate gate(node);
    node.start({.id = "a", .type = "neighbour", .shutdown_timeout = 100ms, .durable = durable});
    node.start({.id = "b", .type = "neighbour"});
    node.ask<Total>("b", Add{7});
    const auto held = node.hub->call<void>("a", gate.message(), kPatience);
    const auto behind = node.hub->call<Total>("a", Add{1}, kPatience);
    gate.await_worker();
    CHECK(node.hub->erase_child("a").get().value());
    gate.release();
    CHECK_FALSE(held.get());
    CHECK(behind.get().error().code != ErrorCode::timeout);
    CHECK(node.ask<Total>("b", Add{0}).total == 7);
    CHECK(node.metric("host_restarts_total") == 0);
  }
}

TEST_CASE("host neighbours: an answer, message or state that is too large fails alone") {
  HostedHub node([](HubConfig& c) { c.max_message_size = c.max_state = kLimit; });
  node.start({.id = "a", .type = "neighbour", .max_restarts = 10, .durable = true});
  node.start({.id = "b", .type = "neighbour"});
  node.ask<Total>("b", Add{7});
  const auto outcome = [&](const char* way) {
    const auto answer = node.hub->call("a", Large{way}, kPatience).get();
    return answer ? *answer : answer.error().message;
  };
  for (const auto* way : {"answer", "exception", "state", "send", "call"}) {
    const auto text = outcome(way);
    CHECK_MESSAGE(text.find("the limit is 1048576") != std::string::npos, way << ": " << text.substr(0, 200));
  }
  CHECK(outcome("cast") == "done");
  CHECK(eventually([&] { return node.hub->status().stats.dead_letters == 1; }));
  CHECK(node.ask<Total>("b", Add{0}).total == 7);
  CHECK(node.metric("host_restarts_total") == 0);
}

TEST_CASE("host neighbours: an idle worker waits for one slow handler of a backlog") {
  for (const bool durable : {false, true}) {
    HostedHub node;
    Gate gate(node);
    for (const auto* id : {"busy", "idle", "gate"})
      node.start({.id = id, .type = "neighbour", .durable = durable});
    REQUIRE(node.hub->cast("gate", gate.message()));
    gate.await_worker();
    for (int i = 0; i < 40; ++i) REQUIRE(node.hub->cast("busy", Compute{}));
    const auto place = node.hub->call("idle", Compute{}, kPatience);
    REQUIRE(eventually([&] { return node.metric("mailbox_waiting") == 41; }));
    gate.release();
    CHECK(place.get().value() <= 2);
  }
}

TEST_CASE("host neighbours: hosts_per_type spreads the workers, which then run at the same time") {
  HostedHub node([](HubConfig& c) { c.hosts_per_type = "neighbour=3"; });
  CHECK(node.metric("hosts") == 3);  // before any worker needs them
  std::multiset<int> hosts;
  for (int i = 0; i < 6; ++i) {
    node.start({.id = std::to_string(i), .type = "neighbour"});
    hosts.insert(node.ask(std::to_string(i), Pid{}));
  }
  for (const int host : hosts) CHECK(hosts.count(host) == 2);
  Gate gate(node);
  REQUIRE(node.hub->cast("0", gate.message()));
  gate.await_worker();
  for (const auto* id : {"1", "2"}) CHECK(node.ask<Total>(id, Add{1}).total == 1);
  gate.release();
}

TEST_CASE("host neighbours: no new worker is put into a host that a stopped one still holds") {
  HostedHub node([](HubConfig& c) { c.hosts_per_type = "neighbour=2"; });
  for (const auto* id : {"stuck", "other"})
    node.start({.id = id, .type = "neighbour", .shutdown_timeout = 2s});
  Gate gate(node);
  REQUIRE(node.hub->cast("stuck", gate.message()));
  gate.await_worker();
  REQUIRE(node.hub->stop_child("stuck").get());
  for (const auto* id : {"new", "newer"}) {
    node.start({.id = id, .type = "neighbour"});
    CHECK(node.ask(id, Pid{}) == node.ask("other", Pid{}));
  }
}

TEST_CASE("host neighbours: a constructor has host_load_deadline instead of handler_deadline") {
  HostedHub node([](HubConfig& c) {
    c.handler_deadline = 500ms;
    c.host_load_deadline = 3s;
  });
  const Gate never_opened(node);
  const auto started = node.try_start({.id = "a", .type = "neighbour", .args = never_opened.message()});
  REQUIRE_FALSE(started);
  CHECK_MESSAGE(started.error().message.find("3000 ms (host_load_deadline)") != std::string::npos,
                started.error().message);
}

TEST_CASE("host neighbours: a host leaves SIGTERM to its node") {
  HostedHub node;
  node.start({.id = "a", .type = "neighbour"});
  node.ask<Total>("a", Add{7});
  REQUIRE(::kill(node.ask("a", Pid{}), SIGTERM) == 0);
  CHECK(node.ask<Total>("a", Add{0}).total == 7);
}

TEST_CASE("host neighbours: hosts_per_type is read as people write it, or refused") {
  const auto counts = HostCounts::parse(" 2, model = 4 ,a=b=0,", 32).value();
  CHECK((counts.of("other") == 2 && counts.of("model") == 4 && counts.of("a=b") == 0));
  CHECK(HostCounts::parse("", 32).value().of("model") == 1);
  for (const auto* text :
       {"two", "-1", "1.5", "model", "model=", "=2", "model:2", "33", "1,2", "a=1,a=2", "1,,a=2"})
    CHECK_MESSAGE(!HostCounts::parse(text, 32), std::string(text));
  auto c = config();
  c.hosts_per_type = "neighbor=2";
  const auto hub = Hub::start(c, kTypes);
  REQUIRE_FALSE(hub);
  CHECK(hub.error().message.starts_with("hosts_per_type: there is no worker type 'neighbor'"));
}

TEST_CASE("host neighbours: further hosts leave room for the first host of another type") {
  using enum runtime::HostPurpose;
  CHECK(runtime::has_room(further, {27, 0}, 32));
  CHECK_FALSE(runtime::has_room(further, {28, 0}, 32));
  CHECK_FALSE(runtime::has_room(one_child, {28, 0}, 32));
  CHECK_FALSE(runtime::has_room(one_child, {17, 16}, 32));
  CHECK(runtime::has_room(needed, {31, 16}, 32));
  CHECK_FALSE(runtime::has_room(needed, {32, 0}, 32));
}

}  // namespace
}  // namespace processhub::hub_test::host_neighbours_test
