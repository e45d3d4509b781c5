// Workers and futures with real other threads. These tests mean most under the sanitizers.
#include "processhub/asio.hpp"

#include <boost/asio/bind_executor.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>
#include <optional>

#include "tests/support/io_worker.hpp"
#include "tests/unit/runtime/hub_fixture.hpp"

namespace hub_other_threads_test {

using namespace processhub;
using namespace io_worker;
using namespace std::chrono_literals;
using hub_test::eventually;

namespace {

struct Node {
  explicit Node(const HubConfig& config = hub_test::config()) {
    hub.emplace(std::move(Hub::start(config, types_for(outside)).value()));
    start();
  }
  void start() { REQUIRE(*hub->start_child({.id = "w", .type = "io"}).get()); }
  Future<std::string> begin(Way way) {
    auto call = hub->call("w", Fetch{way}, 20s);
    REQUIRE(
        eventually([&] { return way == Way::waiting_blocking ? outside.blocked > 0 : outside.has_open(); }));
    return call;
  }
  void end(Way way) {
    way == Way::waiting_blocking ? outside.unblock() : outside.take()(std::string(200, 'x'));
  }
  Outside outside;
  std::optional<Hub> hub{};
};

/// A coroutine of the program's own, which runs at once and is destroyed with this object.
struct Coroutine {
  struct promise_type {
    Coroutine get_return_object() {
      return Coroutine(std::coroutine_handle<promise_type>::from_promise(*this));
    }
    std::suspend_never initial_suspend() noexcept { return {}; }
    std::suspend_always final_suspend() noexcept { return {}; }
    void return_void() {}
    void unhandled_exception() { std::terminate(); }
  };
  explicit Coroutine(std::coroutine_handle<> frame) : handle(frame) {}
  Coroutine(Coroutine&& other) noexcept : handle(std::exchange(other.handle, nullptr)) {}
  ~Coroutine() {
    if (handle) handle.destroy();
  }
  std::coroutine_handle<> handle;
};

Coroutine add_answer(Future<int> future, int& sum) { sum += *co_await future; }

Coroutine start_one(Hub& hub, Promise<bool> started) {
  const ChildSpec spec{.id = "second", .type = "io"};
  const auto result = co_await hub.ensure_child(spec);
  started.complete(result.ok());
}

}  // namespace

TEST_CASE("other threads: operations that other threads end continue as turns") {
  Node node;
  for (const auto way : {Way::foreign, Way::completion, Way::waiting_blocking}) {
    const auto call = node.begin(way);
    CHECK(node.hub->call("w", Subscribe{}).get());  // the worker is not blocked
    node.end(way);
    CHECK(call.get());
  }
  CHECK(*node.hub->call("w", Subscribe{}).get() == 3);
}

TEST_CASE("other threads: an operation may end after its child or its hub") {
  auto config = hub_test::config();
  config.shutdown_timeout = 50ms;
  for (const auto way : {Way::foreign, Way::completion, Way::waiting_blocking}) {
    for (const bool hub_ends : {false, true}) {
      Node node(config);
      const auto call = node.begin(way);
      hub_ends ? node.hub.reset() : static_cast<void>(node.hub->stop_child("w").get());
      CHECK_FALSE(call.get());
      node.end(way);
      CHECK(eventually([&] { return node.outside.objects == 0; }));
    }
  }
}

TEST_CASE("other threads: operations and posts race with stops") {
  Node node;
  for (int round = 0; round < 300; ++round) {
    const auto way = round % 2 == 0 ? Way::foreign : Way::completion;
    REQUIRE(node.hub->call("w", Subscribe{}).get());
    static_cast<void>(node.begin(way));
    int ran = 0;  // turns only, while the worker lives
    const std::jthread library([&node, &ran, way, handle = node.outside.handle()] {
      for (int i = 0; i < 20; ++i) std::ignore = handle.post([&ran] { ++ran; });
      node.end(way);
    });
    REQUIRE(*node.hub->stop_child("w").get());
    CHECK(ran <= 20);
    CHECK_FALSE(node.outside.handle().post([] {}));
    node.start();
  }
  CHECK(eventually([&] { return node.outside.objects == 1; }));
}

TEST_CASE("other threads: no more functions block than blocking_threads, and the queue has a limit") {
  auto config = hub_test::config();
  config.blocking_threads = 3;
  config.blocking_queue = 2;
  Node node(config);
  std::vector<Future<std::string>> calls(6);
  for (auto& call : calls) call = node.hub->call("w", Fetch{Way::waiting_blocking}, 20s);
  CHECK(calls.back().get().error().code == ErrorCode::overloaded);
  CHECK(eventually([&] { return node.outside.blocked == 3; }));
  node.outside.unblock();
  for (std::size_t i = 0; i < 5; ++i) CHECK(calls[i].get());
}

TEST_CASE("future: a coroutine of the program awaits it, and may be destroyed first") {
  const Promise<int> promise;
  int sum = 0;
  const auto waiting = add_answer(promise.future(), sum);
  add_answer(promise.future(), sum);
  promise.complete(2);
  CHECK(sum == 2);
  add_answer(promise.future(), sum);
  CHECK(sum == 4);
}

TEST_CASE("future: a start with default options can be awaited") {
  Node node;
  const Promise<bool> started;
  const auto coroutine = start_one(*node.hub, started);
  CHECK(*started.future().get());
  node.hub.reset();  // joins the thread that has resumed the coroutine
}

TEST_CASE("future: async_wait completes on the executor of any Asio token") {
  boost::asio::io_context io;
  Node node;
  std::thread::id resumed_on;
  async_wait(node.hub->call("w", Subscribe{}), boost::asio::bind_executor(io, [&](const Result<int>& count) {
               CHECK(*count == 0);
               resumed_on = std::this_thread::get_id();
             }));
  io.run();
  CHECK(resumed_on == std::this_thread::get_id());
  const auto missing = async_wait(node.hub->call("nobody", Subscribe{}), boost::asio::use_future).get();
  CHECK(missing.error().code == ErrorCode::no_such_child);
}

}  // namespace hub_other_threads_test
