// Busy workers do not keep an idle one waiting, nor the other way round. The pool has one thread, so that
// waits can be counted in handlers.
#include "core/worker/busy_mark.hpp"
#include "tests/unit/runtime/workers/worker_host_fixture.hpp"

namespace worker_host_fairness_test {

using namespace worker_host_test;  // NOLINT(google-build-using-namespace)

namespace {

/// Longer than kLongTurn and a tick of any kernel together.
constexpr std::chrono::microseconds kSlow = 12ms;
constexpr std::uint64_t kIdle = 1'000;

using Count = std::atomic<std::uint64_t>;

struct Toil {
  std::int64_t us = 0;
  std::string next{};  ///< gets the same message afterwards
  PROCESSHUB_FIELDS(us, next)
};
struct ToilAtIntervals {
  PROCESSHUB_FIELDS()
};

class Toiler : public Worker {
 public:
  static void handlers(Handlers<Toiler>& h) { h.on<&Toiler::toil>().on<&Toiler::at_intervals>(); }
  explicit Toiler(std::shared_ptr<Count> begun) : begun_(std::move(begun)) {}

 private:
  /// Returns how many handlers have begun before it.
  std::uint64_t toil(const Toil& m) {
    const auto before = (*begun_)++;
    spin_for(std::chrono::microseconds(m.us));
    if (!m.next.empty()) ctx().cast(m.next, Toil{m.us, ctx().id()});
    return before;
  }
  void at_intervals(const ToilAtIntervals&) {
    ctx().every(1ms, [this] { toil({kSlow.count()}); });
  }

  std::shared_ptr<Count> begun_;
};

struct Neighbours : Hosted {
  explicit Neighbours(std::uint64_t busy) {
    config.pool_threads = 1;
    add<Toiler>("toiler", begun);
    run();
    for (std::uint64_t serial = 1; serial <= busy; ++serial) {
      events.routes[id(serial)] = serial;
      start_up(serial, "toiler");
    }
    start_up(kIdle, "toiler");
  }
  static std::string id(std::uint64_t serial) { return "toiler-" + std::to_string(serial); }

  /// The number of handlers that begin between a call to the idle worker and its own handler. It is the
  /// median of several calls, because a turn in which the thread loses its core counts as long.
  std::uint64_t wait_of_idle_worker() {
    std::vector<std::uint64_t> waits(5);
    for (auto& wait : waits) {
      const auto answer = call(kIdle, Toil{});
      const auto before = begun->load();
      REQUIRE(answer->wait() == "ok");
      wait = std::max(decode<std::uint64_t>(*answer->answer()).value(), before) - before;
    }
    std::ranges::sort(waits);
    return waits[waits.size() / 2];
  }
  void await_handlers(std::uint64_t count) const {
    REQUIRE(eventually([&] { return *begun >= count; }));
  }

  std::shared_ptr<Count> begun = std::make_shared<Count>(0);
};

void call_again_and_again(Hosted& t, std::uint64_t serial) {
  const auto reply = t.events.open([&t, serial](const Result<Bytes>& answer) {
    if (answer) call_again_and_again(t, serial);
  });
  t.host->deliver(serial, {{std::string(message_name<Toil>()), encode(Toil{kSlow.count()})}, reply});
}

}  // namespace

TEST_CASE("fairness: a call to an idle worker waits for one slow handler, however many workers are busy") {
  constexpr std::uint64_t kBusy = 8;
  Neighbours t(kBusy);
  std::function<void(std::uint64_t)> keep_busy;
  SUBCASE("with a backlog") {
    keep_busy = [&](std::uint64_t serial) {
      for (int i = 0; i < 200; ++i) t.cast(serial, Toil{kSlow.count()});
    };
  }
  SUBCASE("with messages to themselves") {
    keep_busy = [&](std::uint64_t serial) { t.cast(serial, Toil{kSlow.count(), t.id(serial)}); };
  }
  SUBCASE("with messages to each other") {
    keep_busy = [&](std::uint64_t serial) {
      if (serial % 2 == 0) t.cast(serial, Toil{kSlow.count(), t.id(serial - 1)});
    };
  }
  SUBCASE("with one call after another") {
    keep_busy = [&](std::uint64_t serial) { call_again_and_again(t, serial); };
  }
  SUBCASE("with timers") {
    keep_busy = [&](std::uint64_t serial) { t.cast(serial, ToilAtIntervals{}); };
  }
  for (std::uint64_t serial = 1; serial <= kBusy; ++serial) keep_busy(serial);
  t.await_handlers(2 * kBusy);
  CHECK(t.wait_of_idle_worker() <= 1);
}

TEST_CASE("fairness: a call to an idle worker waits for one batch of quick handlers") {
  constexpr std::uint64_t kBusy = 50;
  Neighbours t(kBusy);
  for (std::uint64_t serial = 1; serial <= kBusy; ++serial) t.cast(serial, Toil{0, t.id(serial)});
  t.await_handlers(*t.begun + 2 * kBusy * t.config.turn_batch);
  CHECK(t.wait_of_idle_worker() <= t.config.turn_batch);
}

TEST_CASE("fairness: a busy worker goes on while other workers never leave the thread idle") {
  Neighbours t(3);
  t.cast(1, Toil{0, t.id(2)});
  for (int i = 0; i < 4; ++i) t.cast(3, Toil{kSlow.count()});
  CHECK(t.call(3, Toil{})->wait() == "ok");
}

TEST_CASE("fairness: a long turn counts for 16 times its length, and for a second at most") {
  for (const Time end : {Time(5s), Time(std::chrono::milliseconds(UINT32_MAX - 100))}) {
    BusyMark mark;
    mark.note_turn(end, 20ms, false);
    mark.note_turn(end + 10ms, 1us, false);
    CHECK(mark.lasts_at(end - 10ms));
    CHECK(mark.lasts_at(end + 320ms));
    CHECK_FALSE(mark.lasts_at(end + 321ms));
    mark.note_turn(end + 321ms, 1us, false);
    CHECK_FALSE(mark.is_set());

    mark.note_turn(end, 1min, false);
    CHECK_FALSE(mark.lasts_at(end + 1'001ms));
    mark.note_turn(end + 2s, 100us, true);  // a whole batch counts only for the work that it has left
    CHECK(mark.is_set());
    CHECK_FALSE(mark.lasts_at(end + 2s - 10ms));
  }
}

}  // namespace worker_host_fairness_test
