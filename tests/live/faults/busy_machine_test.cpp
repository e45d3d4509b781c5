// A hub that shares its cores with threads that never wait.
#include <doctest/doctest.h>
#include <sched.h>

#include <algorithm>
#include <chrono>
#include <processhub/processhub.hpp>
#include <string>
#include <thread>
#include <vector>

#include "tests/live/support/process.hpp"

namespace busy_machine_test {

using namespace processhub;
using namespace std::chrono_literals;

namespace {

struct Ping {
  int number = 0;
  PROCESSHUB_FIELDS(number)
};

class Echo : public Worker {
 public:
  static void handlers(Handlers<Echo>& h) { h.on<&Echo::ping>(); }

 private:
  Ping ping(const Ping& ping) { return ping; }
};

/// Keeps the calling thread, and those that it starts, on one core with a thread that never waits.
class BusyCore {
 public:
  BusyCore() {
    REQUIRE(::sched_getaffinity(0, sizeof before_, &before_) == 0);
    cpu_set_t one{};
    CPU_SET(::sched_getcpu(), &one);
    REQUIRE(::sched_setaffinity(0, sizeof one, &one) == 0);
    busy_ = std::jthread([](const std::stop_token& stop) {
      while (!stop.stop_requested()) {
      }
    });
  }
  ~BusyCore() { ::sched_setaffinity(0, sizeof before_, &before_); }

 private:
  cpu_set_t before_{};
  std::jthread busy_{};
};

/// After a pause, in which the threads of the hub have run out of work.
std::chrono::nanoseconds time_of_call(Hub& hub, const std::string& id) {
  live::pause_briefly();
  const auto begin = live::Clock::now();
  REQUIRE(hub.call<Ping>(id, Ping{}, 20s).get().ok());
  return live::Clock::now() - begin;
}

/// A stall of the machine does not move it.
double median_us(std::vector<std::chrono::nanoseconds> times) {
  std::sort(times.begin(), times.end());
  return std::chrono::duration<double, std::micro>(times.at(times.size() / 2)).count();
}

}  // namespace

TEST_CASE("busy machine: a pooled worker answers about as soon as one with a thread of its own") {
  const BusyCore core;
  HubConfig config;
  config.hub_id = "busy";
  config.name = "a";
  config.log_level = "error";
  WorkerTypes types;
  types.add<Echo>("echo");
  auto hub = Hub::start(config, types);
  REQUIRE_MESSAGE(hub.ok(), hub.error().message);
  REQUIRE(hub->wait_joined(live::patience(20s)));
  REQUIRE(hub->start_child({.id = "pooled", .type = "echo"}).get().ok());
  REQUIRE(hub->start_child({.id = "dedicated", .type = "echo", .executor = Executor::dedicated}).get().ok());

  std::vector<std::chrono::nanoseconds> pooled;
  std::vector<std::chrono::nanoseconds> dedicated;
  for (int round = 0; round < 51; ++round) {
    pooled.push_back(time_of_call(*hub, "pooled"));
    dedicated.push_back(time_of_call(*hub, "dedicated"));
  }
  MESSAGE("us: pooled " << median_us(pooled) << ", dedicated " << median_us(dedicated));
  CHECK(median_us(pooled) < 10 * median_us(dedicated));
}

}  // namespace busy_machine_test
