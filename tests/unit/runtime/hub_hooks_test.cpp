// Hooks of a whole hub that take their event from their argument, and the one before each life.
#include <doctest/doctest.h>

#include <atomic>
#include <chrono>
#include <mutex>
#include <thread>

#include "tests/unit/runtime/hub_fixture.hpp"

namespace processhub::hub_test::hub_hooks_test {
namespace {

/// Lines that handlers write, in order.
class Lines {
 public:
  void add(std::string line) {
    const std::lock_guard lock(mutex_);
    lines_.push_back(std::move(line));
  }
  std::vector<std::string> all() const {
    const std::lock_guard lock(mutex_);
    return lines_;
  }

 private:
  mutable std::mutex mutex_{};
  std::vector<std::string> lines_{};
};

struct Colour {
  std::string name{};
  PROCESSHUB_FIELDS(name)
};
struct Ask {
  PROCESSHUB_FIELDS()
};

class Painted : public Worker {
 public:
  static void handlers(Handlers<Painted>& h) { h.on<&Painted::ask>(); }

 private:
  Colour ask(const Ask&) { return {ctx().metadata().at("colour")}; }
};

Hub start_painted() {
  auto c = config();
  c.hook_timeout = 200ms;
  auto hub = Hub::start(std::move(c), WorkerTypes{}.add<Painted>("painted").add<Counter>("counter"));
  if (!hub) FAIL(hub.error().message);
  return std::move(*hub);
}

TEST_CASE("hub hooks: child_running tells of a start and of a restart, with their generations") {
  auto hub = start();
  Lines lines;
  REQUIRE(hub.register_hooks({on("where", [&](const hook::ChildRunning& child) {
    lines.add(child.id + " " + std::string(child.node.name()) + " " + std::string(to_string(child.reason)) +
              " " + std::to_string(child.generation.restarts));
  })}));
  start_counter(hub, "c1");
  REQUIRE(hub.cast("c1", Crash{}));
  CHECK(eventually([&] { return lines.all().size() >= 2; }));
  CHECK(lines.all() == std::vector<std::string>{"c1 alone start 0", "c1 alone restart 1"});
}

TEST_CASE("hub hooks: an event of HookEvent can be told by type, too") {
  auto hub = start();
  Lines lines;
  REQUIRE(hub.register_hooks({on("new", [&](const hook::ChildrenStarted& e) { lines.add(e.ids.front()); })}));
  start_counter(hub, "c1");
  CHECK(eventually([&] { return lines.all() == std::vector<std::string>{"c1"}; }));
}

TEST_CASE("hub hooks: child_starting changes a life and not the child, before each life") {
  auto hub = start_painted();
  std::atomic<int> lives{0};
  REQUIRE(hub.register_hooks({{.id = "paint", .event = "child_starting", .alter = [&](ChildSpec& child) {
                                 child.metadata["colour"] = "blue " + std::to_string(++lives);
                               }}}));
  REQUIRE(*hub.start_child({.id = "p", .type = "painted"}).get());
  CHECK(hub.call<Colour>("p", Ask{}, 10s).get().value().name == "blue 1");
  CHECK(hub.lookup("p").value().spec.metadata.empty());
  REQUIRE(hub.restart_child("p").get());
  CHECK(hub.call<Colour>("p", Ask{}, 10s).get().value().name == "blue 2");
}

TEST_CASE(
    "hub hooks: child_starting refuses by throwing, or by taking too long, and others start meanwhile") {
  auto hub = start_painted();
  std::atomic<bool> go_on{false};
  REQUIRE(hub.register_hooks({{.id = "guard", .event = "child_starting", .alter = [&](ChildSpec& child) {
                                 if (child.id == "bad") throw std::runtime_error("not here");
                                 while (child.id == "slow" && !go_on) std::this_thread::yield();
                               }}}));
  const auto bad = hub.start_child({.id = "bad", .type = "counter"}).get();
  REQUIRE_FALSE(bad);
  CHECK(bad->error().message.find("not here") != std::string::npos);
  const auto slow = hub.start_child({.id = "slow", .type = "counter"});
  const auto late = slow.get();
  go_on = true;
  REQUIRE_FALSE(late);
  CHECK(late->error().message.find("guard") != std::string::npos);
  CHECK(*hub.start_child({.id = "good", .type = "counter"}).get());
}

TEST_CASE("hub hooks: stop() returns when the handlers of hub_shutdown have") {
  auto hub = start();
  std::atomic<bool> written{false};
  std::atomic<bool> began{false};
  REQUIRE(hub.register_hooks({on("last", [&](const hook::HubShutdown&) {
    began = true;
    // By the clock: on a busy machine a number of turns may outlast the time that stop() gives a handler.
    const auto end = std::chrono::steady_clock::now() + std::chrono::milliseconds(20);
    while (std::chrono::steady_clock::now() < end) std::this_thread::yield();
    written = true;
  })}));
  CHECK(hub.stop());
  CHECK(began);
  CHECK(written);
}

}  // namespace
}  // namespace processhub::hub_test::hub_hooks_test
