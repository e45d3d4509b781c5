#include "core/runtime/executors/stuck_watch.hpp"

#include <doctest/doctest.h>

namespace stuck_watch_test {

using namespace processhub::runtime;
using namespace std::chrono_literals;

namespace {

struct Watched {
  StuckWatch::Findings after(StuckWatch::Clock::duration time) { return watch.sample(threads, now += time); }

  std::shared_ptr<WorkerThread> thread = WorkerThread::make();
  std::vector<std::shared_ptr<const WorkerThread>> threads{thread};
  StuckWatch watch{nullptr};
  StuckWatch::Clock::time_point now{};
};

}  // namespace

TEST_CASE("stuck watch: a handler is reported once when it has run for a second, and once when it returns") {
  Watched t;
  t.thread->pooled.begin(7);
  CHECK(t.after(0s).stuck.empty());
  CHECK(t.after(999ms).stuck.empty());
  CHECK(t.after(1ms).newly_stuck.at(0).serial == 7);
  const auto later = t.after(2s);
  CHECK(later.newly_stuck.empty());
  CHECK(later.stuck.at(0).took == 3s);
  t.thread->pooled.end();
  CHECK(t.after(1s).returned.at(0).serial == 7);
  CHECK(t.after(1s).returned.empty());
}

TEST_CASE("stuck watch: a worker that is in another call at each sample is busy, not stuck") {
  Watched t;
  for (int sample = 0; sample < 5; ++sample) {
    t.thread->pooled.begin(7);
    CHECK(t.after(1s).stuck.empty());
  }
}

TEST_CASE("stuck watch: an inline handler is named, and not the worker in whose turn it runs") {
  Watched t;
  t.thread->pooled.begin(7);
  t.thread->inlined.begin(8);
  t.after(0s);
  const auto found = t.after(1s);
  REQUIRE(found.stuck.size() == 1);
  CHECK(found.stuck[0].serial == 8);
  CHECK(found.stuck[0].is_inline);
}

}  // namespace stuck_watch_test
