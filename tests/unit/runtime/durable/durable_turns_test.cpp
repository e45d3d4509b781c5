// Durable workers on real threads, with real timers and a store on disk. The simulator has threads and timers
// of its own, and shows nothing of these.
#include <doctest/doctest.h>
#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <atomic>
#include <future>
#include <optional>
#include <string>
#include <vector>

#include "tests/support/temporary_directory.hpp"
#include "tests/unit/runtime/hub_fixture.hpp"

namespace processhub::hub_test::durable_turns_test {
namespace {

// clang-format off
struct Remind { std::int64_t in_ms = 0; std::int64_t by = 0;  PROCESSHUB_FIELDS(in_ms, by) };
struct Pad    { std::int64_t bytes = 0;                       PROCESSHUB_FIELDS(bytes) };
struct Spoil  {                                               PROCESSHUB_FIELDS() };
struct Pass   { std::string to{}; std::int64_t times = 0;     PROCESSHUB_FIELDS(to, times) };
struct Give   { std::string to{};                             PROCESSHUB_FIELDS(to) };
struct End    { bool on_stop_throws = false;                  PROCESSHUB_FIELDS(on_stop_throws) };
struct Kept   { std::int64_t total = 0; std::string pad{};    PROCESSHUB_FIELDS(total, pad) };
// clang-format on

/// Tell what happens without a call, which would wake the worker.
std::atomic<int> objects{0};
std::atomic<std::int64_t> added{0};
std::atomic<bool> on_stop_waits{false};
std::atomic<bool> give_waits{false};
std::atomic<bool> destructor_waits{false};

class Keeper : public Worker {
 public:
  static void handlers(Handlers<Keeper>& h) {
    h.on<&Keeper::add>().on<&Keeper::get>().on<&Keeper::remind>().on<&Keeper::pad>();
    h.on<&Keeper::spoil>().on<&Keeper::pass>().on<&Keeper::crash>().on<&Keeper::give>().on<&Keeper::end>();
  }
  Keeper() { ++objects; }
  Keeper(const Keeper&) = delete;
  Keeper& operator=(const Keeper&) = delete;
  ~Keeper() override {
    destructor_waits.wait(true);
    --objects;
  }
  Kept& state() { return spoilt_ ? throw std::runtime_error("spoilt") : kept_; }
  void on_stop(StopReason /*why*/) override {
    on_stop_waits.wait(true);
    if (on_stop_throws_) throw std::runtime_error("told to");
  }

 private:
  Total add(const Add& m) {
    added += m.by;
    return {kept_.total += m.by};
  }
  Total get(const Get&) const { return {kept_.total}; }
  void remind(const Remind& m) {
    ctx().remind("r", ctx().now() + std::chrono::milliseconds(m.in_ms), Add{m.by});
  }
  void pad(const Pad& m) { kept_.pad.assign(static_cast<std::size_t>(m.bytes), 'x'); }
  void crash(const Crash&) { throw std::runtime_error("told to"); }
  void give(const Give& m) {
    ++added;
    give_waits.wait(true);
    ctx().cast(m.to, Add{1});
  }
  void end(const End& m) {
    ++added;
    on_stop_throws_ = m.on_stop_throws;
    ctx().erase_self();
  }
  void spoil(const Spoil&) {
    kept_.total = -1;
    spoilt_ = true;
  }
  Task<Result<Total>> pass(const Pass& m) {
    ++kept_.total;
    if (m.times == 0) co_return Total{kept_.total};
    const Pass back{std::string(ctx().id()), m.times - 1};
    co_return co_await ctx().call<Total>(m.to, back, kPatience);
  }

  Kept kept_{};
  bool spoilt_ = false;
  bool on_stop_throws_ = false;
};

struct Node {
  explicit Node(std::optional<std::chrono::milliseconds> passivate_after = {}, HubConfig with = config())
      : options(std::move(with)) {
    added = 0;
    start();
    for (const char* id : {"k", "other"})
      REQUIRE(
          hub->ensure_child({.id = id, .type = "keeper", .passivate_after = passivate_after, .durable = true})
              .get());
  }
  void start() {
    options.store = "sqlite:" + folder / "books.db";
    auto started = Hub::start(options, WorkerTypes{}.add<Keeper>("keeper"));
    REQUIRE_MESSAGE(started.ok(), started.error().message);
    hub = std::make_unique<Hub>(std::move(*started));
  }
  void restart() {
    hub.reset();
    start();
  }
  template <class R = void, class M>
  Result<R> call(const M& message) {
    return hub->call<R>("k", message, {.timeout = kPatience}).get();
  }
  std::int64_t total() { return call<Total>(Get{}).value().total; }

  const TemporaryDirectory folder{};
  HubConfig options;
  std::unique_ptr<Hub> hub{};
};

/// As another node that writes: nothing is saved while this lives.
class StoreHeld {
 public:
  explicit StoreHeld(const Node& node)
      : lock_(::open((node.folder / "books.db.lock").c_str(), O_RDWR | O_CLOEXEC)) {
    REQUIRE(::flock(lock_, LOCK_EX) == 0);
  }
  StoreHeld(const StoreHeld&) = delete;
  StoreHeld& operator=(const StoreHeld&) = delete;
  ~StoreHeld() { ::close(lock_); }

 private:
  const int lock_;
};

constexpr std::int64_t kHour = 3'600'000;

}  // namespace

TEST_CASE(
    "durable on threads: a reminder comes, also one that takes the place of a later or an earlier one") {
  Node node;
  std::int64_t sum = 0;
  for (const std::int64_t before : {kHour, std::int64_t{200}}) {
    REQUIRE(node.call(Remind{before, 0}));
    REQUIRE(node.call(Remind{300, 1}));
    ++sum;
    REQUIRE(eventually([&] { return added == sum; }));
  }
  REQUIRE(node.call(Remind{-kHour, 1}));
  REQUIRE(eventually([] { return added == 3; }));
  CHECK(node.total() == 3);
  node.restart();
  CHECK(node.total() == 3);
}

TEST_CASE(
    "durable on threads: an end for good is answered and holds, though on_stop throws or the hub ends") {
  for (const bool throws : {false, true}) {
    Node node;
    REQUIRE(node.call(End{throws}));
    node.restart();
    REQUIRE(eventually([&] { return node.hub->active_of("other") && !node.hub->lookup("k"); }));
    CHECK(added == 1);
  }
}

TEST_CASE("durable on threads: a reminder wakes a passivated child, and outlives its node") {
  Node node(10ms);
  REQUIRE(node.call(Remind{300, 1}));
  REQUIRE(eventually([] { return added == 1 && objects == 0; }));
  REQUIRE(node.call(Remind{300, 10}));
  node.restart();
  REQUIRE(eventually([] { return added == 11; }));
  CHECK(node.total() == 11);
}

TEST_CASE("durable on threads: what is done while a large state rests is saved after that") {
  Node node;
  REQUIRE(node.call(Pad{2'000'000}));
  for (int i = 1; i <= 3; ++i) CHECK(node.call<Total>(Add{1}).value().total == i);
  node.restart();
  CHECK(node.total() == 3);
}

TEST_CASE(
    "durable on threads: a call after which state() throws has done nothing, and is not handled again") {
  Node node;
  REQUIRE(node.call<Total>(Add{5}));
  const auto spoilt = node.call(Spoil{});
  REQUIRE_FALSE(spoilt);
  CHECK(spoilt.error() ==
        Error{ErrorCode::worker_crashed, "nothing was done: state() or the view threw an exception: spoilt"});
  CHECK(node.total() == 5);
}

TEST_CASE("durable on threads: a call is answered, however many behind it throw") {
  Node node;
  REQUIRE(node.call(Pad{1'000'000}));  // a save takes longer than a turn
  const auto good = node.hub->call<Total>("k", Add{1}, {.timeout = kPatience});
  std::vector<Future<void>> bad(3);
  for (auto& call : bad) call = node.hub->call<void>("k", Crash{}, {.timeout = kPatience});
  for (auto& call : bad) CHECK(call.get().error().code == ErrorCode::worker_crashed);
  CHECK(good.get().value().total == 1);
  CHECK(node.total() == 1);
}

TEST_CASE("durable on threads: two children that wait for each other in coroutines go on") {
  Node node;
  CHECK(node.call<Total>(Pass{"other", 20}).value().total == 11);
  node.restart();
  CHECK(node.total() == 11);
}

TEST_CASE("durable on threads: more calls at once than a gate holds are all answered, in order") {
  constexpr std::int64_t kCalls = 25'000;
  Node node;
  std::vector<Future<Total>> calls;
  calls.reserve(kCalls);
  for (std::int64_t i = 0; i < kCalls; ++i)
    calls.push_back(node.hub->call<Total>("k", Add{1}, {.timeout = 2min}));
  std::int64_t right = 0;
  for (auto& call : calls)
    if (const auto answer = call.get(); answer && answer->total == right + 1) ++right;
  CHECK(right == kCalls);
}

TEST_CASE("durable on threads: calls from the same program are counted while open, and when they end") {
  Node node;
  REQUIRE(node.call<Total>(Add{1}));
  const auto ended = [&] { return node.hub->metrics().value("processhub_calls_total", {{"result", "ok"}}); };
  REQUIRE(eventually([&] { return ended() == 1; }));
  std::optional<StoreHeld> held(node);
  const auto call = node.hub->call<Total>("k", Add{1}, {.timeout = kPatience});
  CHECK(eventually([&] { return node.hub->metrics().value("processhub_calls_open") == 1; }));
  CHECK_FALSE(call.ready());
  held.reset();
  CHECK(call.get().value().total == 2);
  CHECK(eventually([&] { return ended() == 2; }));
}

TEST_CASE("durable on threads: a call that waits for the store ends in time, and has happened once") {
  Node node;
  REQUIRE(node.call<Total>(Add{1}));
  {
    const StoreHeld held(node);
    const auto late = node.hub->call<Total>("k", Add{1}, {.timeout = 50ms}).get();
    CHECK(late.error().code == ErrorCode::timeout);
  }
  CHECK(node.total() == 2);
}

TEST_CASE("durable on threads: calls that find the mailbox full are repeated, and handled once") {
  for (const char* policy : {"reject", "drop_oldest", "block"}) {
    CAPTURE(policy);
    auto options = config();
    options.mailbox_limit = 2;
    options.mailbox_policy = policy;
    Node node({}, options);
    std::vector<Future<Total>> calls(12);
    for (auto& call : calls) call = node.hub->call<Total>("k", Add{1}, {.timeout = kPatience});
    for (auto& call : calls) CHECK(call.get().ok());
    CHECK(node.total() == 12);
  }
}

TEST_CASE("durable on threads: what a handler has sent leaves, though the next one throws during its save") {
  auto options = config();
  options.shutdown_timeout = 50ms;
  Node node({}, options);
  std::optional<StoreHeld> held(std::in_place, node);
  auto given = node.hub->call<void>("k", Give{"other"}, {.timeout = kPatience});
  REQUIRE(eventually([] { return added == 1; }));
  auto thrown = node.hub->call<void>("k", Crash{}, {.timeout = kPatience});
  REQUIRE(eventually([&] { return node.hub->metrics().value("processhub_handled_total") >= 2; }));
  SUBCASE("for however long the store is away") {
    CHECK_FALSE(node.hub->call<Total>("k", Get{}, {.timeout = 4 * options.shutdown_timeout}).get());
    held.reset();
    CHECK(given.get());
    CHECK(thrown.get().error().code == ErrorCode::worker_crashed);
    CHECK(eventually([&] { return node.hub->call<Total>("other", Get{}).get().value().total == 1; }));
  }
  SUBCASE("but an erase does not wait for ever") {
    auto stopped = node.hub->erase_child("k");
    CHECK(eventually([] { return objects == 1; }));
    held.reset();
    CHECK(stopped.get());
  }
}

TEST_CASE("durable on threads: a call that a crash undoes is handled again, though the destructor hangs") {
  auto options = config();
  options.shutdown_timeout = 50ms;
  Node node({}, options);
  REQUIRE(node.call<Total>(Add{0}));
  give_waits = destructor_waits = true;
  auto given = node.hub->call<void>("k", Give{"other"}, {.timeout = kPatience});
  CHECK(eventually([] { return added == 1; }));
  auto thrown = node.hub->call<void>("k", Crash{}, {.timeout = kPatience});
  CHECK(node.hub->call<Total>("other", Get{}).get());  // the crash is in the mailbox by now
  give_waits = false;
  give_waits.notify_all();
  CHECK(given.get());
  CHECK(thrown.get().error().code == ErrorCode::worker_crashed);
  CHECK(eventually([&] { return node.hub->call<Total>("other", Get{}).get().value().total == 1; }));
  destructor_waits = false;
  destructor_waits.notify_all();
  CHECK(eventually([] { return objects == 2; }));
}

TEST_CASE("durable on threads: calls and casts keep their order through crashes and restarts") {
  constexpr std::int64_t kRounds = 3;
  constexpr std::int64_t kEach = 500;
  Node node;
  for (std::int64_t round = 0; round < kRounds; ++round) {
    std::vector<Future<Total>> calls;
    Future<void> restarted(Result<void>{});
    for (std::int64_t i = 0; i < kEach; ++i) {
      REQUIRE(node.hub->cast("k", Add{1}));
      calls.push_back(node.hub->call<Total>("k", Add{1}, {.timeout = kPatience}));
      if (i != kEach / 2) continue;
      if (round == 1)
        restarted = node.hub->restart_child("k");
      else
        REQUIRE(node.hub->cast("k", Crash{}));
    }
    auto total = 2 * kEach * round;
    for (auto& call : calls) REQUIRE(call.get().value().total == (total += 2));
    REQUIRE(restarted.get());
  }
}

TEST_CASE("durable on threads: promote keeps durable children, and what belongs to them") {
  Node node;
  REQUIRE(node.hub->ensure_child({.id = "plain", .type = "keeper", .parent = "k"}).get());
  REQUIRE(node.call<Total>(Add{5}));
  REQUIRE(node.hub->call<Total>("plain", Add{7}).get());
  const auto promoted = node.hub->promote("grown-up", "tcp://127.0.0.1:0");
  REQUIRE_MESSAGE(promoted.ok(), promoted.error().message);
  CHECK(node.total() == 5);
  CHECK(node.hub->call<Total>("plain", Get{}).get().value().total == 7);
}

TEST_CASE("durable on threads: promote keeps what belongs to a child that has outlived its parent") {
  Node node;
  REQUIRE(node.hub
              ->ensure_children({{.id = "gone", .type = "keeper"},
                                 {.id = "orphan", .type = "keeper", .parent = "gone", .durable = true}})
              .get());
  node.restart();
  REQUIRE(eventually([&] { return node.hub->active_of("orphan").has_value(); }));
  REQUIRE(node.hub->ensure_child({.id = "plain", .type = "keeper", .parent = "orphan"}).get());
  REQUIRE(node.hub->call<Total>("plain", Add{7}).get());
  const auto promoted = node.hub->promote("grown-up", "tcp://127.0.0.1:0");
  REQUIRE_MESSAGE(promoted.ok(), promoted.error().message);
  CHECK(node.hub->call<Total>("plain", Get{}).get().value().total == 7);
}

TEST_CASE("durable on threads: promote brings back no child that ends just then, durable or not") {
  Node node;
  REQUIRE(node.hub->ensure_child({.id = "plain", .type = "keeper"}).get());
  on_stop_waits = true;
  for (const char* id : {"k", "plain"}) REQUIRE(node.hub->cast(id, End{}));
  CHECK(eventually([] { return added == 2; }));
  auto promoted =
      std::async(std::launch::async, [&] { return node.hub->promote("grown-up", "tcp://127.0.0.1:0"); });
  // Until the node before takes no more requests.
  CHECK(eventually(
      [&] { return node.hub->update_metadata("nobody", {}).get().error().code == ErrorCode::stopped; }));
  on_stop_waits = false;
  on_stop_waits.notify_all();
  REQUIRE(promoted.get());
  CHECK(eventually([&] { return node.hub->active_of("other") && node.hub->list().size() == 1; }));
}

}  // namespace processhub::hub_test::durable_turns_test
