#include <doctest/doctest.h>

#include <algorithm>
#include <atomic>
#include <csignal>
#include <mutex>

#include "core/runtime/operate/signals.hpp"
#include "tests/unit/runtime/hub_fixture.hpp"

namespace processhub::hub_test::hub_life_test {
namespace {

TEST_CASE("hub: without a network it runs, joined and alone, under its name") {
  auto hub = start();
  CHECK(hub.node().name() == "alone");
  CHECK(hub.node().incarnation() > 0);
  CHECK(hub.endpoint().empty());
  CHECK(hub.hub_id() == "default");
  CHECK(hub.termination_reason().empty());
  const auto nodes = hub.nodes();
  REQUIRE(nodes.size() == 1);
  CHECK(nodes[0].id == hub.node());
  CHECK(nodes[0].state == NodeState::up);
  CHECK(hub.nodes(false).empty());
  CHECK(eventually([&] { return !hub.is_locked(); }));  // the joining lock goes when it has settled
  CHECK_FALSE(hub.is_partitioned());
}

TEST_CASE("hub: a config, a strategy or a worker type that is wrong is refused with a name") {
  auto c = config();
  c.distribution.name = "by_dice";
  auto hub = Hub::start(c, WorkerTypes{});
  REQUIRE_FALSE(hub);
  CHECK(hub.error().message.find("by_dice") != std::string::npos);
  c = config();
  c.log_level = "loud";
  CHECK_FALSE(Hub::start(c, WorkerTypes{}));
  auto twice = Hub::start(config(), WorkerTypes{}.add<Counter>("counter").add<Counter>("counter"));
  REQUIRE_FALSE(twice);
  CHECK(twice.error().message.find("counter") != std::string::npos);
}

TEST_CASE("hub: its destructor stops the workers, and abandon() does not") {
  struct Polite : Worker {
    explicit Polite(std::atomic<int>& count) : stops(count) {}
    void on_stop(StopReason why) override { stops += why == StopReason::shutdown ? 1 : 100; }
    std::atomic<int>& stops;
  };
  for (const bool abandons : {false, true}) {
    std::atomic<int> stops{0};
    {
      const auto make = [&] { return std::make_unique<Polite>(stops); };
      auto hub = Hub::start(config(), WorkerTypes{}.add<Polite>("polite", make)).value();
      REQUIRE(hub.start_child({.id = "p", .type = "polite"}).get());
      if (abandons) hub.abandon();
    }
    CHECK(stops == (abandons ? 0 : 1));
  }
}

TEST_CASE("hub: an entity type with a state must say whether it is durable") {
  struct Cart : Worker {
    int& state() { return items; }
    int items = 0;
  };
  CHECK(Hub::start(config(), WorkerTypes{}.entity<Cart>("cart")).error().message.contains("durable = false"));
  CHECK(Hub::start(config(), WorkerTypes{}.entity<Cart>("cart", {.durable = false})));
  CHECK(Hub::start(HubConfig::from_text("log_level = off\n[entity.cart]\ndurable = false").value(),
                   WorkerTypes{}.entity<Cart>("cart")));
}

TEST_CASE("hub: an empty prefix, tag or parent selects nothing") {
  auto hub = start();
  start_counter(hub, "c1");
  for (const auto& ended :
       {hub.stop_by_prefix(""), hub.stop_by_tag(""), hub.stop_children_of(""), hub.erase_children_of("")})
    CHECK(ended.get().error().code == ErrorCode::invalid);
  CHECK(hub.lookup("c1"));
}

TEST_CASE("hub: two hubs of one program do not know each other") {
  auto first = start();
  auto c = config();
  c.hub_id = "other";
  auto second = start(c);
  start_counter(first, "c1");
  CHECK_FALSE(second.lookup("c1"));
  CHECK(first.node() != second.node());
}

TEST_CASE("hub: two hubs of one program place by load, each its own children") {
  auto c = config();
  c.distribution = {"load_balancer", {{"push_interval", "100ms"}}};
  auto first = start(c);
  c.hub_id = "other";
  auto second = start(c);
  for (auto* hub : {&first, &second}) {
    start_counter(*hub, "c1");
    start_counter(*hub, "c2");
    CHECK(hub->lookup("c1").value().instances.size() == 1);
  }
  first.stop().ignore();
  CHECK(second.lookup("c2"));
  start_counter(second, "c3");
}

TEST_CASE(
    "hub: without a quorum nothing starts until the nodes that are here are declared the whole cluster") {
  auto c = config();
  c.partition_tolerance = {"majority_quorum", {{"initial_cluster_size", "3"}}};
  auto hub = Hub::start(c, WorkerTypes{}.add<Counter>("counter"));
  REQUIRE(hub);
  REQUIRE(eventually([&] { return hub->is_partitioned(); }));
  const auto refused = hub->start_child({.id = "c1", .type = "counter"}).get();
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == ErrorCode::partitioned);
  REQUIRE(hub->reset_cluster_size().get());
  REQUIRE(eventually([&] { return !hub->is_partitioned() && !hub->is_locked(); }));
  start_counter(*hub, "c1");

  const auto uncounted = start().reset_cluster_size().get();
  REQUIRE_FALSE(uncounted);
  CHECK(uncounted.error().code == ErrorCode::invalid);
}

TEST_CASE("hub: it can be moved, and assigned over another, which stops that one") {
  auto hub = start();
  start_counter(hub, "c1");
  auto moved = std::move(hub);
  CHECK(moved.lookup("c1"));
  moved = start();
  CHECK_FALSE(moved.lookup("c1"));
}

TEST_CASE("hub: after stop everything is answered stopped, and stopping twice is fine") {
  auto hub = start();
  start_counter(hub, "c1");
  CHECK(hub.stop());
  CHECK(hub.stop());
  const auto call = hub.call<Total>("c1", Get{}, 5s).get();
  REQUIRE_FALSE(call);
  CHECK(call.error().code == ErrorCode::stopped);
  CHECK(hub.cast("c1", Get{}).error().code == ErrorCode::stopped);
  CHECK(hub.start_child({.id = "c2", .type = "counter"}).get().error().code == ErrorCode::stopped);
  CHECK(hub.stop_child("c1").get().error().code == ErrorCode::stopped);
  CHECK(hub.lock("no").get().error().code == ErrorCode::stopped);
  CHECK(hub.dispatch("no", {}).error().code == ErrorCode::stopped);
}

TEST_CASE("hub: requests that are open when it goes away end stopped") {
  Future<Total> call;
  {
    auto hub = start();
    start_counter(hub, "c1");
    call = hub.call<Total>("c1", Never{}, 1h);
  }
  const auto answer = call.get();
  REQUIRE_FALSE(answer);
  CHECK(answer.error().code != ErrorCode::timeout);
}

TEST_CASE("hub: stop runs on_stop of every worker") {
  static std::atomic<int> stopped{0};
  struct Polite : Worker {
    void on_stop(StopReason) override { ++stopped; }
  };
  auto hub = Hub::start(config(), WorkerTypes{}.add<Polite>("polite"));
  REQUIRE(hub);
  REQUIRE(*hub->start_children({{.id = "a", .type = "polite"},
                                {.id = "b", .type = "polite", .executor = Executor::dedicated}})
               .get());
  REQUIRE(hub->stop());
  CHECK(stopped == 2);
}

TEST_CASE("hub: SIGTERM ends wait_for_signal, which stops the hub") {
  sigset_t term{};
  sigemptyset(&term);
  sigaddset(&term, SIGTERM);
  REQUIRE(pthread_sigmask(SIG_BLOCK, &term, nullptr) == 0);
  auto hub = start();
  REQUIRE(raise(SIGTERM) == 0);
  hub.wait_for_signal();
  CHECK(hub.cast("c1", Get{}).error().code == ErrorCode::stopped);
  REQUIRE(pthread_sigmask(SIG_UNBLOCK, &term, nullptr) == 0);
}

TEST_CASE("hub: one SIGTERM ends the wait of every hub") {
  sigset_t term{};
  sigemptyset(&term);
  sigaddset(&term, SIGTERM);
  REQUIRE(pthread_sigmask(SIG_BLOCK, &term, nullptr) == 0);
  std::array hubs{start(), start()};
  std::array threads{std::thread([&] { hubs[0].wait_for_signal(); }),
                     std::thread([&] { hubs[1].wait_for_signal(); })};
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
  while (runtime::termination_waiters() < 2 && std::chrono::steady_clock::now() < deadline)
    std::this_thread::yield();
  // NOLINTNEXTLINE(bugprone-bad-signal-to-kill-thread): it is blocked
  REQUIRE(pthread_kill(threads[0].native_handle(), SIGTERM) == 0);
  for (auto& thread : threads) thread.join();
  for (auto& hub : hubs) CHECK(hub.cast("c1", Get{}).error().code == ErrorCode::stopped);
  REQUIRE(pthread_sigmask(SIG_UNBLOCK, &term, nullptr) == 0);
}

TEST_CASE("hub: stop from another thread ends wait_for_signal") {
  auto hub = start();
  std::thread stopper([&] { CHECK(hub.stop()); });
  hub.wait_for_signal();
  stopper.join();
}

TEST_CASE("hub: waiting for itself inside a callback is refused, not a deadlock") {
  auto hub = start();
  start_counter(hub, "c1");
  std::atomic<int> code{0};
  hub.call<Total>("c1", Get{}, 5s).then([&](const Result<Total>&) {
    const auto stopped = hub.stop();
    code = stopped ? -1 : static_cast<int>(stopped.error().code);
  });
  REQUIRE(eventually([&] { return code != 0; }));
  // The answer may have been there before then(): then the callback ran right here, where stopping is fine.
  CHECK((code == -1 || code == static_cast<int>(ErrorCode::would_block)));
}

TEST_CASE("hub: promote gives it a name and a network, and its children run again") {
  auto hub = start();
  start_counter(hub, "c1", 5);
  const auto promoted = hub.promote("grown-up", "tcp://127.0.0.1:0");
  INFO((promoted ? std::string() : promoted.error().message));
  REQUIRE(promoted);
  CHECK(hub.node().name() == "grown-up");
  CHECK(hub.endpoint().rfind("tcp://127.0.0.1:", 0) == 0);
  REQUIRE(hub.wait_joined(kPatience));
  const auto total = hub.call<Total>("c1", Get{}, 10s).get();
  REQUIRE(total);
  CHECK(total->total == 5);
  CHECK(hub.promote("again", "tcp://127.0.0.1:0").error().code == ErrorCode::invalid);
}

/// Keeps its count, and notes what it was told.
class Ledger : public Worker {
 public:
  static void handlers(Handlers<Ledger>& h) { h.on<&Ledger::add>().on<&Ledger::get>(); }
  Total& state() { return total_; }
  void on_start(StartReason why) override { note("started: " + std::string(to_string(why))); }
  void on_stop(StopReason why) override { note("stopped: " + std::string(to_string(why))); }
  static std::size_t noted(const std::string& what) {
    const std::lock_guard lock(mutex());
    return static_cast<std::size_t>(std::count(notes().begin(), notes().end(), what));
  }

 private:
  static std::mutex& mutex() {
    static std::mutex one;
    return one;
  }
  static std::vector<std::string>& notes() {
    static std::vector<std::string> all;
    return all;
  }
  static void note(std::string what) {
    const std::lock_guard lock(mutex());
    notes().push_back(std::move(what));
  }
  Total add(const Add& m) { return {total_.total += m.by}; }
  Total get(const Get&) { return total_; }
  Total total_{};
};

TEST_CASE("hub: promote keeps the state of its children, whoever calls them meanwhile") {
  auto c = config();
  c.static_children = {{.id = "child", .type = "ledger", .parent = "parent"},
                       {.id = "parent", .type = "ledger"}};
  auto made = Hub::start(std::move(c), WorkerTypes{}.add<Ledger>("ledger"));
  REQUIRE(made);
  auto& hub = *made;
  REQUIRE(eventually([&] { return hub.active_of("child").has_value(); }));
  const auto before = hub.lookup("child").value().instances.at(0).generation;
  std::atomic<bool> done{false};
  std::int64_t counted = 0;
  std::int64_t unknown = 0;
  std::vector<std::string> odd;
  std::thread caller([&] {
    while (!done || counted == 0) {
      const auto total = hub.call<Total>("child", Add{1}, 10s).get();
      if (total) {
        ++counted;
      } else if (total.error().code == ErrorCode::unknown) {
        ++unknown;  // it may have been handled
      } else if (total.error().code != ErrorCode::stopped) {
        odd.push_back(total.error().message);
      }
    }
  });
  REQUIRE(eventually([&] { return hub.call<Total>("child", Get{}, 10s).get()->total > 100; }));
  const auto promoted = hub.promote("grown-up", "tcp://127.0.0.1:0");
  done = true;
  caller.join();
  REQUIRE_MESSAGE(promoted, promoted.error().message);
  CHECK_MESSAGE(odd.empty(), odd.front());
  const auto total = hub.call<Total>("child", Get{}, 10s).get()->total;
  CHECK(total >= counted);
  CHECK(total <= counted + unknown);
  CHECK(before < hub.lookup("child").value().instances.at(0).generation);  // a fencing token never falls
  CHECK(hub.children_of("parent").size() == 1);
  CHECK(Ledger::noted("stopped: move") == 2);
  CHECK(Ledger::noted("started: move") == 2);
}

TEST_CASE("hub: a promote to an address that cannot be bound changes nothing") {
  auto hub = start();
  start_counter(hub, "c1", 5);
  CHECK_FALSE(hub.promote("grown-up", "tcp://127.0.0.1:99999"));
  CHECK_FALSE(hub.promote("", "tcp://127.0.0.1:0"));
  CHECK(hub.node().name() == "alone");
  CHECK(hub.call<Total>("c1", Get{}, 10s).get());
}

}  // namespace
}  // namespace processhub::hub_test::hub_life_test
