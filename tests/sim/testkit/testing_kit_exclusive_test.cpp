// Exclusive handlers in the test kit: what they hold back, and how call cycles among them end.
#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "processhub/testing.hpp"

namespace testing_kit_exclusive_test {

namespace ph = processhub;
using namespace std::chrono_literals;

namespace {

struct Withdraw {
  using ph_answer = int;
  int amount = 0;
  PROCESSHUB_FIELDS(amount)
};
struct Get {
  using ph_answer = int;
  PROCESSHUB_FIELDS()
};
/// Waits, and then calls the first of `next` with the rest.
struct Relay {
  using ph_answer = void;
  std::vector<std::string> next{};
  int wait_ms = 0;
  PROCESSHUB_FIELDS(next, wait_ms)
};
/// "r" casts itself a Relay, which calls "a", and answers much later.
struct Notify {
  using ph_answer = void;
  bool through_r = true;
  PROCESSHUB_FIELDS(through_r)
};
struct Hold {
  PROCESSHUB_FIELDS()
};
struct Remind {
  PROCESSHUB_FIELDS()
};
struct Throw {
  PROCESSHUB_FIELDS()
};

template <bool kExclusive>
struct Account : ph::Worker {
  static void handlers(ph::Handlers<Account>& h) {
    h.template on<&Account::withdraw>().template on<&Account::get>(ph::run_inline);
    if (kExclusive) h.all(ph::exclusive);
    h.template on<&Account::relay>().template on<&Account::hold>().template on<&Account::remind>();
    h.template on<&Account::fail>().template on<&Account::notify>();
  }
  int& state() { return balance; }
  ph::Task<ph::Result<int>> withdraw(Withdraw m) {
    if (m.amount > balance) co_return ph::Error::of("overdrawn", "the balance is too low");
    co_await ctx().sleep(10ms);
    co_return balance -= m.amount;
  }
  int get(const Get&) const noexcept { return balance; }
  ph::Task<ph::Result<void>> relay(const Relay& m) {
    ++relayed;
    co_await ctx().sleep(std::chrono::milliseconds(m.wait_ms));
    if (m.next.empty()) co_return {};
    const Relay rest{{m.next.begin() + 1, m.next.end()}, m.wait_ms};
    co_return co_await ctx().call(m.next.front(), rest, 30s);
  }
  ph::Task<> notify(Notify m) {
    if (m.through_r) co_return static_cast<void>(co_await ctx().call("r", Notify{false}));
    ctx().cast("r", Relay{{"a"}});
    co_await ctx().sleep(2s);
  }
  void hold(const Hold&, ph::Reply<void> reply) { held.push_back(std::move(reply)); }
  void remind(const Remind&) {
    for (const auto* name : {"one", "two", "three"}) ctx().remind(name, ctx().now() + 1s, Withdraw{60});
  }
  ph::Task<> fail(const Throw&) {
    co_await ctx().sleep(10ms);
    throw std::runtime_error("asked to throw");
  }
  int balance = 100;
  int relayed = 0;
  std::vector<ph::Reply<void>> held{};
};
using Exclusive = Account<true>;

struct World {
  explicit World(std::uint64_t seed = 1, bool durable = false, ph::HubConfig config = {})
      : cluster({.seed = seed,
                 .types = ph::WorkerTypes{}.add<Exclusive>("exclusive").add<Account<false>>("reentrant"),
                 .config = std::move(config)}) {
    cluster.add_nodes({"n1", "n2", "n3"});
    REQUIRE(cluster.settle());
    std::vector<ph::ChildSpec> specs{{.id = "r", .type = "reentrant"}};
    for (const auto* id : {"a", "b", "c", "d"})
      specs.push_back({.id = id, .type = "exclusive", .durable = durable});
    REQUIRE(*cluster.start("n1", specs));
  }
  template <class T>
  void await_all(const std::vector<ph::testing::Pending<T>>& calls, ph::Duration limit = 20s) {
    REQUIRE(cluster.run_until([&] { return std::ranges::all_of(calls, [](auto& c) { return c.ready(); }); },
                              limit));
  }
  /// Returns how many of ten concurrent withdrawals of 100 were granted.
  std::ptrdiff_t withdraw_ten_times(const std::string& id) {
    std::vector<ph::testing::Pending<int>> calls(10);
    for (auto& call : calls) call = cluster.begin_call("n2", id, Withdraw{100}, 20s);
    await_all(calls);
    for (const auto& call : calls) CHECK((call.result() || call.result().error().reason == "overdrawn"));
    return std::ranges::count_if(calls, [](const auto& call) { return call.result().ok(); });
  }
  ph::testing::Cluster cluster;
};

}  // namespace

TEST_CASE("exclusive: check, await, debit overdraws only a reentrant worker") {
  for (const bool durable : {false, true}) {
    World w(1, durable);
    CHECK(w.withdraw_ten_times("a") == 1);
    CHECK(*w.cluster.call("n1", "a", Get{}) == 0);
    CHECK(w.withdraw_ten_times("r") == 10);
  }
}

TEST_CASE("exclusive: held messages keep their order, count against the mailbox, and wait for a Reply") {
  ph::HubConfig config;
  config.mailbox_limit = 3;
  World w(1, false, config);
  REQUIRE(w.cluster.cast("n1", "a", Hold{}));
  w.cluster.run_for(100ms);
  const std::vector calls{w.cluster.begin_call("n1", "a", Get{}),
                          w.cluster.begin_call("n1", "a", Withdraw{1}),
                          w.cluster.begin_call("n1", "a", Get{})};
  CHECK(w.cluster.call("n1", "a", Get{}).error().code == ph::ErrorCode::overloaded);
  w.cluster.run_for(1s);
  CHECK_FALSE(calls[0].ready());
  w.cluster.worker<Exclusive>("a")->held.front()();
  w.await_all(calls);
  CHECK(*calls[0].result() == 100);
  CHECK(*calls[2].result() == 99);
}

TEST_CASE("exclusive: a cast that does not fit is a dead letter, and holds nothing back") {
  World w;
  const auto node = w.cluster.runs_on("a").front();
  REQUIRE(w.cluster.cast_raw(node, "a", "withdraw", ph::encode(std::string("much"))));
  CHECK(*w.cluster.call(node, "a", Get{}) == 100);
  CHECK(w.cluster.stats(node).dead_letters == 1);
}

TEST_CASE("exclusive: reminders that are due together run one after the other") {
  World w(1, true);
  REQUIRE(w.cluster.call<void>("n1", "a", Remind{}));
  w.cluster.run_for(3s);
  CHECK(*w.cluster.call("n1", "a", Get{}) == 40);
}

TEST_CASE("exclusive: held messages survive a crash of the handler") {
  World w;
  const auto thrown = w.cluster.begin_call<void>("n1", "a", Throw{});
  CHECK(*w.cluster.call("n1", "a", Withdraw{1}) == 99);
  CHECK(thrown.result().error().code == ph::ErrorCode::worker_crashed);
}

TEST_CASE("exclusive: a cycle ends with an error that names it, and the refused call is never handled") {
  const std::vector<std::pair<std::vector<std::string>, std::string>> cycles{
      {{"a"}, "a (relay) -> a"},
      {{"b", "a"}, "a (relay) -> b (relay) -> a"},
      {{"r", "a"}, "a (relay) -> r (relay) -> a"},
      {{"d", "c", "b", "d"}, "d (relay) -> c (relay) -> b (relay) -> d"}};
  for (const bool durable : {false, true}) {
    for (const auto& [next, named] : cycles) {
      World w(1, durable);
      const auto began = w.cluster.now();
      const auto ended = w.cluster.call("n1", "a", Relay{next}, 30s);
      REQUIRE_FALSE(ended);
      CHECK(ended.error().code == ph::ErrorCode::would_block);
      CHECK(ended.error().message == "call cycle with exclusive handlers: " + named);
      CHECK(w.cluster.now() - began < 1s);
      w.cluster.run_for(1s);
      CHECK(w.cluster.worker<Exclusive>(next.back())->relayed == 1);
      CHECK(w.cluster.stats("n1").dead_letters == 0);
    }
  }
}

TEST_CASE("exclusive: of workers that call each other at once, exactly one call is refused") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    World w(seed, seed % 2 == 0);
    w.cluster.faults("delay_max=5ms");
    const std::vector<std::string> ring =
        seed % 3 == 0 ? std::vector<std::string>{"c", "a", "d", "b"} : std::vector<std::string>{"b", "a"};
    std::vector<ph::testing::Pending<void>> calls;
    for (std::size_t i = 0; i < ring.size(); ++i)
      calls.push_back(w.cluster.begin_call("n1", ring[i], Relay{{ring[(i + 1) % ring.size()]}, 50}, 30s));
    w.await_all(calls, 3s);
    CHECK(std::ranges::count_if(calls, [](const auto& call) { return !call.result(); }) == 1);
  }
}

TEST_CASE("exclusive: a long chain of waits is no cycle") {
  World w;
  const std::vector calls{w.cluster.begin_call("n1", "a", Relay{{"b", "c", "d"}, 700}, 30s),
                          w.cluster.begin_call("n1", "b", Relay{{"c", "r"}, 700}, 30s),
                          w.cluster.begin_call("n1", "c", Relay{{"r", "d"}, 700}, 30s)};
  w.await_all(calls);
  for (const auto& call : calls) CHECK(call.result());
}

TEST_CASE("exclusive: a call back that a cast has caused is no cycle") {
  World w;
  REQUIRE(w.cluster.call("n1", "a", Notify{}));
  w.cluster.run_for(1s);
  CHECK(w.cluster.worker<Exclusive>("a")->relayed == 1);
}

TEST_CASE("exclusive: no withdrawal is lost or granted twice while nodes join and leave on a bad network") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    ph::HubConfig config;
    config.migration.name = "hot_swap";
    World w(seed, seed % 2 == 0, config);
    w.cluster.faults("loss=0.01 delay_max=5ms");
    std::vector<ph::testing::Pending<int>> calls(150);
    for (auto& call : calls) call = w.cluster.begin_call("n1", "a", Withdraw{1}, 60s);
    w.cluster.add_node("n4");
    if (const auto node = w.cluster.runs_on("a").front(); node != "n1") REQUIRE(w.cluster.leave(node));
    w.await_all(calls, 60s);
    for (int i = 0; i < 150; ++i) {
      const auto& result = calls[static_cast<std::size_t>(i)].result();
      REQUIRE_MESSAGE((result ? *result == 99 - i : i >= 100 && result.error().reason == "overdrawn"), i);
    }
    CHECK(w.cluster.settle());
  }
}

}  // namespace testing_kit_exclusive_test
