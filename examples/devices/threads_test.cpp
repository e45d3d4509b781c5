// The whole program on real threads and sockets, while its children are stopped and moved. CI also runs it
// under ThreadSanitizer.
#define DOCTEST_CONFIG_IMPLEMENT_WITH_MAIN
#include <doctest/doctest.h>

#include <atomic>
#include <condition_variable>
#include <future>
#include <mutex>
#include <thread>
#include <vector>

#include "server.hpp"
// Then the rest of Asio.
#include <boost/asio/read_until.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_future.hpp>

namespace {

using namespace devices;
using namespace std::chrono_literals;

constexpr int kDevices = 8;
constexpr int kRounds = 200;

tcp::acceptor listen(asio::io_context& io) { return {io, {asio::ip::address_v4::loopback(), 0}}; }

/// Answers each request after 2 ms, so that children are stopped and moved while they wait.
asio::awaitable<void> answer_offset(tcp::socket socket) {
  std::string request;
  co_await asio::async_read_until(socket, asio::dynamic_buffer(request), "\r\n\r\n", asio::use_awaitable);
  asio::steady_timer delay(socket.get_executor(), 2ms);
  co_await delay.async_wait(asio::use_awaitable);
  const std::string response = "HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\n0.5";
  co_await asio::async_write(socket, asio::buffer(response), asio::use_awaitable);
}

asio::awaitable<void> serve_offsets(tcp::acceptor acceptor) {
  for (;;) {
    auto socket = co_await acceptor.async_accept(asio::use_awaitable);
    asio::co_spawn(acceptor.get_executor(), answer_offset(std::move(socket)), asio::detached);
  }
}

struct Tally {
  void note_receipt() {
    const std::lock_guard lock(mutex);
    ++receipts;
    changed.notify_one();
  }
  bool await_next_receipt() {
    std::unique_lock lock(mutex);
    return changed.wait_for(lock, 20s, [this, before = receipts] { return receipts > before; });
  }
  std::atomic<bool> enough{false};
  std::atomic<int> wrong{0};
  std::mutex mutex{};
  std::condition_variable changed{};
  int receipts = 0;
};

/// Sends readings until there are enough, and then until one is accepted.
asio::awaitable<void> run_device(tcp::socket socket, tcp::endpoint server, std::string name, Tally& tally) {
  co_await socket.async_connect(server, asio::use_awaitable);
  Reading reading;
  reading.set_device(name);
  for (bool last = false; !last;) {
    reading.set_celsius(reading.celsius() + 1);
    Receipt receipt;
    co_await write_frame(socket, reading);
    co_await read_frame(socket, receipt);
    if (receipt.has_status() && receipt.status().celsius() != reading.celsius() + 0.5) ++tally.wrong;
    last = tally.enough && receipt.has_status();
    tally.note_receipt();
  }
}

ph::Hub start_node(const std::string& name, HttpClient& calibration, std::vector<std::string> seeds) {
  ph::HubConfig config;
  config.name = name;
  config.listen = "tcp://127.0.0.1:0";
  config.seeds = std::move(seeds);
  config.migration.name = "hot_swap";
  config.log_level = "error";
  auto hub = ph::Hub::start(config, worker_types(calibration));
  REQUIRE(hub);
  REQUIRE(hub->wait_joined(20s));
  return std::move(*hub);
}

}  // namespace

TEST_CASE("devices get correct answers while their children are stopped and moved") {
  Tally tally;
  asio::io_context io;
  auto offsets = listen(io);
  const auto calibration = make_http_client("127.0.0.1", std::to_string(offsets.local_endpoint().port()));
  auto a = start_node("a", *calibration, {});
  auto b = start_node("b", *calibration, {a.endpoint()});
  auto acceptor = listen(io);
  const auto server = acceptor.local_endpoint();
  asio::co_spawn(io, serve_offsets(std::move(offsets)), asio::detached);
  asio::co_spawn(io, serve(std::move(acceptor), a), asio::detached);
  std::vector<std::future<void>> devices(kDevices);
  for (int i = 0; i < kDevices; ++i)
    devices[i] = asio::co_spawn(io, run_device(tcp::socket(io), server, "d" + std::to_string(i), tally),
                                asio::use_future);
  std::jthread network([&io] { io.run(); });

  int stopped = 0;
  int moved = 0;
  for (int round = 0; round < kRounds; ++round) {
    CHECK(tally.await_next_receipt());
    const auto id = "d" + std::to_string(round % kDevices);
    const auto child = a.lookup(id);
    if (!child || child->instances.empty()) continue;
    if (round % 3 == 0)
      moved += a.migrate(id, child->instances.front().ref.node.name() == "a" ? "b" : "a").get() ? 1 : 0;
    else
      stopped += b.stop_child(id).get() ? 1 : 0;
  }
  tally.enough = true;
  for (auto& device : devices) CHECK(device.wait_for(30s) == std::future_status::ready);
  io.stop();
  network.join();
  for (auto& device : devices) CHECK_NOTHROW(device.get());
  CHECK(tally.wrong == 0);
  CHECK(stopped > 0);
  CHECK(moved > 0);
}
