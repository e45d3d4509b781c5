// Idempotency keys, views and find() of C++ workers in hosts.
#include <doctest/doctest.h>

#include "tests/unit/runtime/hosts/host_fixture.hpp"

namespace processhub::hub_test::hosted_views_test {
namespace {

struct Forward {
  using ph_answer = Total;
  std::int64_t by = 0;
  std::string key{};
  PROCESSHUB_FIELDS(by, key)
};
struct Post {
  std::int64_t by = 0;
  std::string key{};
  PROCESSHUB_FIELDS(by, key)
};
struct Sum {
  using ph_answer = Total;
  PROCESSHUB_FIELDS()
};

class Purse final : public Worker {
 public:
  static void handlers(Handlers<Purse>& h) {
    h.on<&Purse::add>().on<&Purse::get>().on<&Purse::forward>().on<&Purse::post>().on<&Purse::sum>();
    h.view<&Purse::row>();
  }
  Total& state() { return total_; }

 private:
  std::optional<Total> row() const {
    if (total_.total < 0) throw std::runtime_error("a negative view");
    return total_.total == 0 ? std::nullopt : std::optional(total_);
  }
  Total add(const Add& m) { return {total_.total += m.by}; }
  Total get(const Get&) const { return total_; }
  Task<Result<Total>> forward(const Forward& m) {
    const CallOptions options{.timeout = kPatience, .idempotency_key = m.key};
    co_return co_await ctx().call<Total>("receiver", Add{m.by}, options);
  }
  void post(const Post& m) { ctx().send("receiver", Add{m.by}, {.idempotency_key = m.key}); }
  Task<Total> sum(const Sum&) {
    const auto page = co_await ctx().find<Total>("purse");
    Total all;
    for (const auto& one : page.value().rows) all.total += one.view.total;
    co_return all;
  }

  Total total_{};
};
[[maybe_unused]] const auto& kWithPurse = test::hosted_types().add<Purse>("purse");

TEST_CASE("hosts: a worker calls and sends with an idempotency key") {
  HostedHub node;
  node.start({.id = "receiver", .type = "purse", .durable = true});
  node.start({.id = "durable", .type = "purse", .durable = true});
  node.start({.id = "ordinary", .type = "purse"});
  for (const auto* caller : {"durable", "ordinary"}) {
    CHECK(node.ask(caller, Forward{5, "k"}).total == 5);
    CHECK(node.hub->call(caller, Forward{6, "k"}, kPatience).get().error().reason == "key_reused");
  }
  for (const auto& post : {Post{1, "k"}, Post{1, "k"}, Post{100, "last"}})
    REQUIRE(node.hub->call<void>("ordinary", post, kPatience).get());
  REQUIRE(eventually([&] { return node.total("receiver") >= 106; }));
  CHECK(node.total("receiver") == 106);
}

TEST_CASE("hosts: a view is saved with the state, and a view that throws fails only its turn") {
  HostedHub node;
  for (const auto* id : {"one", "two"}) node.start({.id = id, .type = "purse", .durable = true});
  node.ask<Total>("one", Add{5});
  node.ask<Total>("two", Add{2});
  CHECK_FALSE(node.hub->call<Total>("one", Add{-6}, kPatience).get());
  CHECK(node.total("one") == 5);
  CHECK(node.ask("two", Sum{}).total == 7);
  CHECK(node.metric("host_restarts_total") == 0);
  node.ask<Total>("one", Add{-5});
  const auto page = node.hub->find<Total>("purse").get().value();
  REQUIRE(page.rows.size() == 1);
  CHECK(page.rows[0].id == "two");
}

}  // namespace
}  // namespace processhub::hub_test::hosted_views_test
