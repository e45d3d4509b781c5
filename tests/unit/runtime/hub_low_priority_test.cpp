// A thread with a low priority takes none of the library's locks, so the loop cannot wait for it.
#include <doctest/doctest.h>
#include <sched.h>
#include <sys/resource.h>

#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <thread>

#include "core/base/mutex.hpp"
#include "core/runtime/loop/proxy_threads.hpp"
#include "tests/support/io_worker.hpp"
#include "tests/support/temporary_directory.hpp"
#include "tests/unit/runtime/hub_fixture.hpp"

namespace hub_low_priority_test {

using namespace processhub;
using namespace processhub::hub_test;
using io_worker::Outside;
using io_worker::Way;

namespace {

/// Only one step lower, so that a busy machine still runs it.
std::jthread low_priority_thread(std::function<void()> body) {
  return std::jthread([body = std::move(body)] {
    const sched_param none{};
    const int own = runtime::read_thread_niceness();
    CHECK((own < 19 ? ::setpriority(PRIO_PROCESS, 0, own + 1) : ::sched_setscheduler(0, SCHED_IDLE, &none)) ==
          0);
    body();
  });
}

/// On a new thread, so a thread's first use of the library counts too.
std::uint64_t locks_of(const std::function<void()>& body) {
  std::uint64_t count = 0;
  low_priority_thread([&] {
    body();
    count = locks_taken;
  }).join();
  return count;
}

/// Passes its replies to the test, or blocks.
class Delegator : public Worker {
 public:
  explicit Delegator(Outside& outside) : outside_(outside) {}
  static void handlers(Handlers<Delegator>& h) {
    h.on<&Delegator::get>().on<&Delegator::add>(exclusive).on<&Delegator::block>().on<&Delegator::order>();
  }
  int& state() { return orders_; }

 private:
  void get(const Get&, Reply<Total> reply) {
    outside_.begin([reply](const std::string&) { reply(Total{7}); });
  }
  void add(const Add&, Reply<Total> reply) { get({}, std::move(reply)); }
  void block(const Never&) { outside_.block(); }
  int order(const Order& m) { return orders_ += m.number == orders_ ? 1 : 0; }

  Outside& outside_;
  int orders_ = 0;
};

struct World {
  explicit World(HubConfig options = hub_test::config()) {
    options.store = "sqlite:" + folder / "db";
    auto types = io_worker::types_for(outside);
    types.add<Counter>("counter");
    types.add<Delegator>("delegator", [this] { return std::make_unique<Delegator>(outside); });
    auto started = Hub::start(options, types);
    REQUIRE(started);
    hub.emplace(std::move(*started));
    REQUIRE(hub->ensure_children({{.id = "c", .type = "counter", .tag = "t"},
                                  {.id = "io", .type = "io"},
                                  {.id = "plain", .type = "delegator"},
                                  {.id = "durable", .type = "delegator", .durable = true}})
                .get());
  }
  /// Ends the next operation of a worker, or only drops its callback.
  std::uint64_t locks_to_finish(bool drops = false) {
    REQUIRE(eventually([&] { return outside.has_open(); }));
    return locks_of([&] {
      if (const auto done = outside.take(); !drops) done("text");
    });
  }

  TemporaryDirectory folder{};
  Outside outside{};
  std::optional<Hub> hub{};
};

void send_messages(Hub& hub) {
  CHECK(hub.call<Total>("c", Add{1}).get());
  CHECK(hub.cast("c", Add{1}));
  CHECK(hub.cast_all("c", Add{1}));
  CHECK(hub.broadcast("t", Add{1}));
  CHECK(hub.call_all<Total>("c", Get{}).get());
  CHECK(hub.call<Total>("c", Get{}, CallOptions{.retry = true}).get());
  CHECK(hub.call<int>("durable", Order{}).get());
  CHECK(hub.send("durable", Order{}).get());
  CHECK_FALSE(hub.call<Total>("nobody", Get{}, 10ms).get());
  CHECK(hub.publish("topic", Add{1}));
  CHECK(hub.dispatch("event", {}));
}

void read_views(const Hub& hub) {
  CHECK(hub.wait_joined(kPatience));
  CHECK(NodeId::of("alone", hub.node().incarnation()) == hub.node());
  CHECK(hub.lookup("c"));
  CHECK(hub.active_of("c"));
  CHECK(hub.instances("c").size() == 1);
  CHECK(hub.list().size() == hub.list(Scope::local).size());
  CHECK(hub.by_tag("t").size() == 1);
  CHECK(hub.children_of("c").empty());
  CHECK_FALSE(hub.dump().empty());
  CHECK(hub.status().joined);
  CHECK_FALSE(hub.is_partitioned());
  CHECK(hub.nodes().size() == 1);
  CHECK(hub.metrics().node == hub.node());
  CHECK(hub.termination_reason().empty());
}

void make_requests(Hub& hub) {
  CHECK(hub.ensure_child({.id = "x", .type = "counter"}).get());
  CHECK(hub.update_metadata("x", {{"k", "v"}}).get());
  CHECK(hub.restart_child("x").get());
  CHECK_FALSE(hub.migrate("x", "nowhere").get());
  CHECK(hub.stop_child("x").get());
  CHECK(hub.unlock(hub.lock("test").get().value()).get());
  CHECK_FALSE(hub.join("inproc://nowhere").get());
}

void change_handlers(Hub& hub) {
  CHECK(hub.register_hooks({{.id = "h", .event = "child_data", .alter = [](ChildSpec&) {}}}));
  CHECK(hub.hooks().size() == 1);
  CHECK(hub.start_child({.id = "altered", .type = "counter"}).get());
  CHECK(hub.cancel_hooks({"h"}) == 1);
  hub.on_event("event", [](NodeId, const Bytes&) {});
  hub.unsubscribe(hub.subscribe("topic", [](const TopicMessage&) {}).value());
}

}  // namespace

TEST_CASE("low priority: the functions of a hub take no lock") {
  for (const std::string policy : {"reject", "block"}) {
    CAPTURE(policy);
    auto options = hub_test::config();
    options.mailbox_policy = policy;
    World world(options);
    auto& hub = *world.hub;
    const auto before = locks_taken;
    send_messages(hub);
    CHECK(locks_taken > before);  // with the hub's priority

    CHECK(locks_of([&] { send_messages(hub); }) == 0);
    CHECK(locks_of([&] { read_views(hub); }) == 0);
    CHECK(locks_of([&] { make_requests(hub); }) == 0);
    CHECK(locks_of([&] { change_handlers(hub); }) == 0);
    CHECK(locks_of([&] { CHECK(hub.stop()); }) == 0);
    CHECK(locks_of([&] { CHECK_FALSE(hub.call<Total>("c", Get{}).get()); }) == 0);
  }
}

TEST_CASE("low priority: a promotion and a logged message take no lock") {
  auto options = hub_test::config();
  options.log_level = "off,workers=debug";
  auto hub = start(options);
  start_counter(hub, "c");
  CHECK(locks_of([&] { CHECK(hub.promote("promoted", "tcp://127.0.0.1:0")); }) == 0);
  CHECK(locks_of([&] { CHECK(hub.call<Total>("c", Get{}, CallOptions{.trace = Trace::start()}).get()); }) ==
        0);
}

TEST_CASE("low priority: a Reply takes no lock, whether it is used or dropped") {
  World world;
  for (const std::string id : {"plain", "durable"}) {
    for (const bool drops : {false, true}) {
      CAPTURE(id);
      CAPTURE(drops);
      const auto shared = world.hub->call<Total>(id, Get{});
      CHECK(world.locks_to_finish(drops) == 0);
      CHECK(shared.get().ok() == !drops);
      const auto alone = world.hub->call<Total>(id, Add{});
      CHECK(world.locks_to_finish(drops) == 0);
      CHECK(alone.get().ok() == !drops);
      CHECK(world.hub->cast(id, Get{}));
      CHECK(world.locks_to_finish(drops) == 0);
    }
  }
}

TEST_CASE("low priority: completions, awaitables and handles take no lock, and may outlive the hub") {
  World world;
  for (const auto way : {Way::foreign, Way::completion}) {
    const auto fetched = world.hub->call("io", io_worker::Fetch{way});
    CHECK(world.locks_to_finish() == 0);
    CHECK(fetched.get().value() == "text");
  }
  const auto promised = world.hub->call("io", io_worker::Fetch{Way::future});
  REQUIRE(world.hub->call("io", io_worker::Subscribe{}).get());
  CHECK(locks_of([&] { world.outside.promise.complete(std::string("text")); }) == 0);
  CHECK(promised.get());

  const Promise<void> posted;
  CHECK(locks_of([&] { CHECK(world.outside.handle().post([posted] { posted.complete({}); })); }) == 0);
  CHECK(posted.future().wait_for(kPatience));
  world.hub.reset();
  low_priority_thread([&] { CHECK_FALSE(world.outside.handle().post([] {})); }).join();
}

TEST_CASE("low priority: a sender waits for room in a mailbox without a lock, and loses nothing") {
  constexpr int kCasts = 20;
  auto options = hub_test::config();
  options.mailbox_policy = "block";
  options.mailbox_limit = 4;
  World world(options);
  REQUIRE(world.hub->cast("plain", Never{}));
  REQUIRE(eventually([&] { return world.outside.blocked == 1; }));
  std::atomic<int> sent{0};
  const auto sender = low_priority_thread([&] {
    for (; sent < kCasts; ++sent) CHECK(world.hub->cast("plain", Order{sent}));
    CHECK(world.hub->call<int>("plain", Order{-1}).get().value() == kCasts);
    CHECK(locks_taken == 0);
  });
  CHECK(eventually([&] { return sent >= 3; }));
  CHECK(locks_of([&] { read_views(*world.hub); }) == 0);
  CHECK(sent < kCasts);
  world.outside.unblock();
}

TEST_CASE(
    "low priority: the proxy passes on the trace and exceptions, and after its end the caller does the "
    "work") {
  runtime::ProxyThreads proxy(kPatience);
  const auto runs_here = [&] {
    return runtime::at_hub_priority(&proxy, [] { return std::this_thread::get_id(); }) ==
           std::this_thread::get_id();
  };
  CHECK(runs_here());
  low_priority_thread([&] {
    CHECK_FALSE(runs_here());
    const TraceScope scope(Trace::start());
    CHECK(runtime::at_hub_priority(&proxy, [] { return present_trace().str(); }) == present_trace().str());
    CHECK_THROWS_AS(proxy.run([] { throw std::range_error("test"); }), std::range_error);
    proxy.close();
    CHECK(runs_here());
  }).join();
}

}  // namespace hub_low_priority_test
