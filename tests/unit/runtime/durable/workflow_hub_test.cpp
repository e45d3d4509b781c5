// Workflows in a real hub, whose runs block real threads.
#include <doctest/doctest.h>

#include <stop_token>

#include "processhub/workflow.hpp"
#include "tests/support/temporary_directory.hpp"
#include "tests/unit/runtime/hub_fixture.hpp"

namespace processhub::hub_test::workflow_hub_test {

namespace {

struct Begin {
  using ph_answer = void;
  PROCESSHUB_FIELDS()
};

struct Counts {
  std::atomic<int> begun{0};
  std::atomic<int> stopped{0};
};

struct Job {
  Counts& counts;
  Flow<> run(Steps& steps, Begin /*input*/) const {
    const auto work = [&counts = counts](std::string_view /*key*/, const std::stop_token& stop) {
      ++counts.begun;
      if (eventually([&] { return stop.stop_requested(); })) ++counts.stopped;
    };
    (void)co_await steps.run("work", work);
  }
};

}  // namespace

TEST_CASE("the work of a run is asked to stop when its workflow is restarted or erased") {
  Counts counts;
  const TemporaryDirectory folder;
  auto options = config();
  options.store = "sqlite:" + folder / "jobs.db";
  auto started = Hub::start(options, WorkerTypes{}.workflow<Job>("job", {}, [&] { return Job{counts}; }));
  auto& hub = started.value();
  REQUIRE(hub.send("job/1", Begin{}).get());
  REQUIRE(eventually([&] { return counts.begun == 1; }));
  REQUIRE(hub.restart_child("job/1").get());
  REQUIRE(eventually([&] { return counts.stopped == 1 && counts.begun == 2; }));
  REQUIRE(hub.erase_child("job/1").get());
  CHECK(eventually([&] { return counts.stopped == 2; }));
}

}  // namespace processhub::hub_test::workflow_hub_test
