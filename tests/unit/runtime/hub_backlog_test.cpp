// Events and publications that wait for the handlers of a whole hub: each is handled, or counted.
#include <doctest/doctest.h>

#include <atomic>
#include <optional>

#include "processhub/metrics.hpp"
#include "tests/unit/runtime/hub_fixture.hpp"

namespace processhub::hub_test::hub_backlog_test {
namespace {

/// Holds the hook thread in a handler.
struct Gate {
  void pass() {
    is_reached = true;
    REQUIRE(opened.future().get());
  }
  void await_handler() const {
    REQUIRE(eventually([&] { return is_reached.load(); }));
  }
  void open() const { opened.complete({}); }
  std::atomic<bool> is_reached{false};
  const Promise<void> opened{};
};

struct Tally {
  void subscribe(Hub& hub, Gate* gate = nullptr) {
    const auto on_publication = [this, gate](const TopicMessage& publication) {
      if (gate != nullptr) gate->pass();
      repeated += publication.missed;
      ++handled;
    };
    REQUIRE(hub.subscribe("prices", on_publication, [this](const Missed& loss) { missed += loss.count; }));
  }
  bool reaches(std::uint64_t sum) const {
    return eventually([&] { return handled + missed == sum; });
  }
  std::atomic<std::uint64_t> handled{0};
  std::atomic<std::uint64_t> missed{0};
  std::atomic<std::uint64_t> repeated{0};
};

/// Returns when the loop has taken all earlier commands.
void await_loop(Hub& hub) { REQUIRE_FALSE(hub.unlock(0).get()); }

class Dispatching final : public Worker {
 public:
  static void handlers(Handlers<Dispatching>& h) { h.on<&Dispatching::get>(); }

 private:
  Total get(const Get& /*message*/) {
    ctx().dispatch("tick", {});
    return {};
  }
};

TEST_CASE("hub backlog: a slow subscription gets a report of its losses, and the operator sees them") {
  Gate gate;
  Tally slow;
  auto hub = start();
  slow.subscribe(hub, &gate);
  const auto publish = [&] { REQUIRE(hub.publish_raw("prices", "price", Bytes(kMaxTopicBody, 'x'))); };
  publish();
  gate.await_handler();
  for (int i = 0; i < 70; ++i) publish();
  CHECK(eventually([&] { return hub.status().stats.topics_missed == 6; }));
  CHECK(hub.metrics().value("processhub_topic_missed_total", {{"where", "program"}}) == 6);
  gate.open();
  CHECK(slow.reaches(71));
  CHECK((slow.missed == 6 && slow.repeated == 0));
  publish();
  CHECK(slow.reaches(72));
  CHECK(slow.repeated == 6);
}

TEST_CASE("hub backlog: a locked queue refuses events beyond its limit, and the others are all handled") {
  std::atomic<int> handled{0};
  auto hub = Hub::start(config(), WorkerTypes{}.add<Dispatching>("dispatching")).value();
  REQUIRE(*hub.start_child({.id = "w", .type = "dispatching"}).get());
  hub.on_event("tick", [&](NodeId, const Bytes&) { ++handled; });
  const auto lock = hub.lock("backup").get().value();
  for (int i = 0; i < 64; ++i) REQUIRE(hub.dispatch("tick", Bytes(1 << 20, 'x')));
  CHECK(hub.dispatch("tick", {}).error().code == ErrorCode::overloaded);
  CHECK(hub.status().stats.dead_letters == 0);
  REQUIRE(hub.call<Total>("w", Get{}).get());  // a worker gets no error, so its event is a dead letter
  CHECK(eventually([&] { return hub.status().stats.dead_letters == 1; }));
  REQUIRE(hub.unlock(lock).get());
  CHECK(eventually([&] { return handled == 64; }));
  CHECK(hub.dispatch("tick", {}));
}

TEST_CASE("hub backlog: stop() returns when the earlier events and publications have been handled") {
  std::atomic<int> handled{0};
  Tally tally;
  auto hub = start();
  hub.on_event("tick", [&](NodeId, const Bytes&) { ++handled; });
  tally.subscribe(hub);
  for (int i = 0; i < 100; ++i)
    REQUIRE((hub.dispatch("tick", Bytes(100'000, 'x')) && hub.publish("prices", Get{})));
  REQUIRE(hub.stop());
  CHECK(handled == 100);
  CHECK(tally.handled == 100);
}

TEST_CASE("hub backlog: what is not handled within drain_timeout is counted, and reported") {
  Gate gate;
  Tally slow;
  std::atomic<std::uint64_t> dead_letters{0};
  std::atomic<bool> has_shut_down{false};
  auto options = config();
  options.drain_timeout = 50ms;
  std::optional hub = start(options);
  slow.subscribe(*hub, &gate);
  REQUIRE(hub->register_hooks({on("dead", [&](const hook::DeadLetter& dead) { dead_letters += dead.count; }),
                               on("last", [&](const hook::HubShutdown&) { has_shut_down = true; })}));
  REQUIRE(hub->publish("prices", Get{}));
  gate.await_handler();
  // The window of the hook thread takes only a part of these events.
  for (int i = 0; i < 200; ++i)
    REQUIRE((hub->dispatch("tick", Bytes(100'000, 'x')) && hub->publish("prices", Get{})));
  CHECK(hub->stop());
  CHECK(hub->status().stats.topics_missed == 200);
  CHECK(hub->status().stats.dead_letters == 200);
  gate.open();
  hub.reset();
  CHECK((slow.handled == 1 && slow.missed == 200));
  CHECK(dead_letters == 200);
  CHECK(has_shut_down);
}

TEST_CASE("hub backlog: a promotion loses no event or publication that was accepted meanwhile") {
  std::atomic<std::uint64_t> handled{0};
  Tally tally;
  auto hub = start();
  hub.on_event("tick", [&](NodeId, const Bytes&) { ++handled; });
  tally.subscribe(hub);
  std::atomic<std::uint64_t> events{0};
  std::atomic<std::uint64_t> publications{0};
  {
    const std::jthread program([&](const std::stop_token& stop) {
      while (!stop.stop_requested()) {
        events += hub.dispatch("tick", {}).ok() ? 1 : 0;
        publications += hub.publish("prices", Get{}).ok() ? 1 : 0;
      }
    });
    REQUIRE(eventually([&] { return handled > 0; }));
    REQUIRE(hub.promote("promoted", "tcp://127.0.0.1:0"));
    REQUIRE(eventually([&, before = publications.load()] { return publications > before; }));
  }
  CHECK(tally.reaches(publications));
  CHECK(eventually([&] { return handled == events; }));
}

TEST_CASE(
    "hub backlog: the destructor handles the events that wait for the hook thread, and not the locked") {
  Gate gate;
  std::atomic<int> handled{0};
  std::atomic<std::uint64_t> dead_letters{0};
  std::optional hub = start();
  hub->on_event("tick", [&](NodeId, const Bytes&) { gate.pass(), ++handled; });
  REQUIRE(
      hub->register_hooks({on("dead", [&](const hook::DeadLetter& dead) { dead_letters += dead.count; })}));
  REQUIRE(hub->lock("backup", 1).get());
  for (int i = 0; i < 20; ++i) REQUIRE(hub->dispatch("tick", Bytes(1 << 20, 'x'), Scope::local, i % 2));
  await_loop(*hub);
  gate.open();
  hub->abandon();
  CHECK(handled == 10);
  CHECK(dead_letters == 10);
}

}  // namespace
}  // namespace processhub::hub_test::hub_backlog_test
