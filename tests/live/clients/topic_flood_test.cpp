// A flood of reliable publications to three real nodes, while their subscribers are slow, stall, die and
// move.
#include <doctest/doctest.h>

#include <unistd.h>

#include <atomic>
#include <csignal>
#include <fstream>
#include <processhub/processhub.hpp>
#include <sstream>
#include <thread>

#include "tests/live/support/process_cluster.hpp"
#include "tests/support/folders.hpp"

namespace topic_flood_test {
namespace {

using live::eventually;
using namespace processhub;
using namespace std::chrono_literals;

// Those of tests/plugins/listeners.cpp.
// clang-format off
struct Tick     { std::int64_t n = 0; Bytes padding{}; PROCESSHUB_FIELDS(n, padding) };
struct SlowDown { std::int64_t ms = 0; PROCESSHUB_FIELDS(ms) };
struct Count    { PROCESSHUB_FIELDS() };
// clang-format on
struct Tally {
  std::int64_t delivered = 0;
  std::int64_t missed = 0;
  std::int64_t inexact = 0;
  std::int64_t disordered = 0;
  PROCESSHUB_FIELDS(delivered, missed, inexact, disordered)
};

constexpr std::uint64_t kBuffer = 16 << 20;

/// About 10 MB a second, which fills each limit of this test within two seconds.
class Flood {
 public:
  explicit Flood(Hub& hub) : thread_([this, &hub](const std::stop_token& stop) { run(hub, stop); }) {}

  std::int64_t accepted() const { return accepted_; }
  void stop() { thread_.request_stop(), thread_.join(); }

 private:
  void run(Hub& hub, const std::stop_token& stop) {
    for (; !stop.stop_requested(); live::pause_briefly(10ms)) {
      for (int left = 50; left > 0; --left)
        if (hub.publish("ticks.x", Tick{accepted_ + 1, Bytes(2'000, 'x')}, {.reliable = true})) ++accepted_;
    }
  }

  std::atomic<std::int64_t> accepted_{0};
  std::jthread thread_;
};

class Lab {
 public:
  Lab() {
    cluster.set_flags({"--plugin", live::program_path("liblisteners.so"), "--migration", "hot_swap",
                       "--mailbox_limit", "1000", "--link_ring_bytes", std::to_string(kBuffer)},
                      {});
    cluster.start(std::vector<std::string>{"a", "b", "c"});
  }

  Hub start_publisher() const {
    HubConfig config{.hub_id = cluster.hub_id(), .name = "publisher", .listen = "tcp://127.0.0.1:0"};
    config.migration.name = "hot_swap";
    config.topic_buffer_bytes = 4 * kBuffer;
    for (const auto& node : cluster.names()) config.seeds.push_back(cluster.endpoint(node));
    auto hub = Hub::start(config, WorkerTypes{});
    REQUIRE_MESSAGE(hub.ok(), hub.error().message);
    REQUIRE(eventually([&] { return cluster.all_see({"a", "b", "c", "publisher"}); }));
    return std::move(*hub);
  }
  live::Process start_client(const std::string& node) const {
    live::Program program;
    program.argv = {"/usr/bin/python3", "-B", folders::source() + "/tests/live/clients/python_listener.py",
                    cluster.endpoint(node)};
    live::Process python(program);
    REQUIRE(python.read_line(live::patience(20s)) == "subscribed");
    return python;
  }
  std::int64_t resident_bytes(const std::string& node) {
    std::int64_t pages = 0;
    std::ifstream("/proc/" + std::to_string(cluster.process(node).pid()) + "/statm") >> pages >> pages;
    return pages * sysconf(_SC_PAGESIZE);
  }

  live::ProcessCluster cluster{};
};

/// An inexact report is allowed only where history can have been evicted.
void check_sum(const Tally& tally, std::int64_t accepted) {
  CHECK(tally.disordered == 0);
  CHECK(tally.delivered + tally.missed <= accepted);
  CHECK((tally.delivered + tally.missed == accepted || tally.inexact > 0));
}

Tally await_sum(Hub& hub, const std::string& id, std::int64_t accepted) {
  Tally tally;
  eventually(
      [&] {
        if (const auto answer = hub.call<Tally>(id, Count{}).get()) tally = *answer;
        return tally.delivered + tally.missed >= accepted;
      },
      10s);
  return tally;
}

/// The listener ends with the first publication on `end` that reaches it.
Tally end_client(Hub& hub, live::Process& client) {
  std::optional<std::string> line;
  REQUIRE(eventually(
      [&] { return hub.publish("end", Count{}, {.reliable = true}) && (line = client.read_line(100ms)); },
      60s));
  Tally tally;
  std::istringstream(*line) >> tally.delivered >> tally.missed >> tally.inexact >> tally.disordered;
  return tally;
}

}  // namespace

TEST_CASE("topics: in a flood each subscriber's sum is right, memory levels off, and starts pass") {
  Lab lab;
  auto& cluster = lab.cluster;
  auto hub = lab.start_publisher();
  const std::vector<std::string> workers{"slow", "quick", "moving"};
  for (const auto& id : workers) REQUIRE(hub.start_child({.id = id, .type = "listener"}).get().ok());
  REQUIRE(hub.call<void>("slow", SlowDown{1}).get().ok());
  auto stalled = lab.start_client("c");
  auto killed = lab.start_client("b");
  stalled.send_signal(SIGSTOP);

  Flood flood(hub);
  const auto phase = std::chrono::seconds(live::from_environment("PH_FLOOD_SECONDS", 60)) / 6;
  int starts = 0;
  const auto start_children_for_a_phase = [&] {
    for (const auto end = live::Clock::now() + phase; live::Clock::now() < end; live::pause_briefly(200ms)) {
      const auto id = "started-" + std::to_string(++starts);
      const auto started =
          hub.start_child({.id = id, .type = "listener"}, {.timeout = live::patience(5s)}).get();
      REQUIRE_MESSAGE(started, started.error().message);
      REQUIRE(hub.stop_child(id).get().ok());
    }
  };
  start_children_for_a_phase();
  killed.kill();
  for (const auto* node : {"a", "b", "c"}) CHECK(hub.migrate("moving", node).get().ok());
  start_children_for_a_phase();
  const auto level = lab.resident_bytes("c");
  start_children_for_a_phase();
  CHECK(lab.resident_bytes("c") < level + 2 * kBuffer);  // about 100 MB have passed
  stalled.send_signal(SIGCONT);
  for (const auto* node : {"a", "b", "c"}) {
    REQUIRE(cluster.terminate(node) == 0);
    cluster.start(node);
    start_children_for_a_phase();
  }
  flood.stop();

  for (const auto& id : workers) {
    CAPTURE(id);
    const auto tally = await_sum(hub, id, flood.accepted());
    check_sum(tally, flood.accepted());
    CHECK((tally.missed > 0 || id != "slow"));
  }
  const auto tally = end_client(hub, stalled);
  check_sum(tally, flood.accepted());
  CHECK(tally.missed > 0);
}

}  // namespace topic_flood_test
