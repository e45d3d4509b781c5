// The table of docs/concepts/handlers.md, for a handler that changes its state before and after it waits.
#include <doctest/doctest.h>

#include <array>
#include <set>

#include "processhub/processhub.hpp"
#include "processhub/testing.hpp"

namespace testing_kit_contract_test {

namespace ph = processhub;
using namespace std::chrono_literals;

enum class Way { call, cast, send, reminder };
enum class Mark { plain, exclusive, transactional };
enum class Fate { returns, error, throws, kill, move };

// clang-format off
struct Halves { int first = 0; int second = 0; int receipts = 0; PROCESSHUB_FIELDS(first, second, receipts) };
struct Pay     { using ph_answer = void;   PROCESSHUB_FIELDS() };
struct Plan    { using ph_answer = void;   PROCESSHUB_FIELDS() };
struct Receipt { using ph_answer = void;   PROCESSHUB_FIELDS() };
struct Get     { using ph_answer = Halves; PROCESSHUB_FIELDS() };
// clang-format on

/// The fate meets only the first attempt.
struct World {
  Fate fate{};
  int attempts = 0;
  std::set<std::string> call_ids{};
};

struct Order : ph::Worker {
  static inline Mark mark{};
  explicit Order(World& outside) : world(outside) {}
  static void handlers(ph::Handlers<Order>& h) {
    h.on<&Order::plan>().on<&Order::receipt>().on<&Order::get>();
    if (mark == Mark::plain) h.on<&Order::pay>(ph::reentrant);
    if (mark == Mark::exclusive) h.on<&Order::pay>(ph::exclusive);
    if (mark == Mark::transactional) h.on<&Order::pay>(ph::transactional);
  }
  Halves& state() { return halves; }
  ph::Task<ph::Result<void>> pay(Pay /*m*/) {
    const auto fate = ++world.attempts == 1 ? world.fate : Fate::returns;
    world.call_ids.insert(ctx().call_id());
    ++halves.first;
    ctx().send(ctx().id(), Receipt{});
    co_await ctx().sleep(1s);
    world.call_ids.insert(ctx().call_id());
    ++halves.second;
    if (fate == Fate::throws) throw std::runtime_error("the bank is unavailable");
    co_return fate == Fate::error ? ph::Result<void>(ph::Error::of("declined", "no credit"))
                                  : ph::Result<void>();
  }
  void plan(Plan /*m*/) { ctx().remind("pay", ctx().now() + 100ms, Pay{}); }
  void receipt(Receipt /*m*/) { ++halves.receipts; }
  Halves get(Get /*m*/) const { return halves; }
  World& world;
  Halves halves;
};

struct Row {
  Way way;
  bool transactional;
  /// For each fate: how often each half is applied, and the result of a call.
  std::array<std::string_view, 5> expected;
};
// clang-format off
constexpr std::array<Row, 8> kContract{{
  //                      returns   error           throws                kill           move
  {Way::call,     false, {"1 1 ok", "1 1 declined", "1 0 worker_crashed", "1 0 unknown", "1 1 ok"}},
  {Way::cast,     false, {"1 1",    "1 1",          "1 0",                "1 0",         "1 1"}},
  {Way::send,     false, {"1 1",    "1 1",          "1 1",                "1 1",         "1 1"}},
  {Way::reminder, false, {"1 1",    "1 1",          "2 1",                "2 1",         "1 1"}},
  {Way::call,     true,  {"1 1 ok", "0 0 declined", "0 0 worker_crashed", "1 1 ok",      "1 1 ok"}},
  {Way::cast,     true,  {"1 1",    "0 0",          "0 0",                "0 0",         "1 1"}},
  {Way::send,     true,  {"1 1",    "1 1",          "1 1",                "1 1",         "1 1"}},
  {Way::reminder, true,  {"1 1",    "1 1",          "1 1",                "1 1",         "1 1"}},
}};
// clang-format on

std::string text_of(const ph::Result<void>& result) {
  if (result) return "ok";
  return result.error().reason.empty() ? std::string(to_string(result.error().code)) : result.error().reason;
}

std::string play(const std::string& id, Way way, Fate fate) {
  World world{fate};
  const auto make = [&] { return std::make_unique<Order>(world); };
  ph::testing::Cluster cluster(
      {.types = ph::WorkerTypes{}.entity<Order>("order", {.durable = true}, make).add<Order>("job", make),
       .trace_lines = 0});
  cluster.add_nodes({"a", "b"});
  REQUIRE(cluster.settle());
  REQUIRE(cluster.ensure("a", {{.id = "job", .type = "job", .durable = true}}));
  REQUIRE(cluster.call("a", id, Get{}));
  const auto home = cluster.runs_on(id).at(0);
  const auto* other = home == "a" ? "b" : "a";

  ph::testing::Pending<void> call;
  if (way == Way::call) call = cluster.begin_call(other, id, Pay{}, 20s);
  if (way == Way::cast) REQUIRE(cluster.cast(other, id, Pay{}));
  if (way == Way::send) REQUIRE(cluster.send(other, id, Pay{}));
  if (way == Way::reminder) REQUIRE(cluster.call(other, id, Plan{}));
  REQUIRE(cluster.run_until([&] { return world.attempts == 1; }, 5s));
  const auto read = cluster.begin_call(other, id, Get{}, 20s);
  cluster.run_for(500ms);
  CHECK(read.ready() == (Order::mark == Mark::plain && way != Way::send));
  if (fate == Fate::kill) cluster.crash(home);
  if (fate == Fate::move) REQUIRE(cluster.leave(home));
  cluster.run_for(10s);

  const bool is_transaction = Order::mark == Mark::transactional || way == Way::send;
  if (is_transaction) CHECK(read.result().value().first == read.result().value().second);
  if (fate == Fate::error) CHECK(world.attempts == (is_transaction && way >= Way::send ? 2 : 1));
  if (fate == Fate::returns || fate == Fate::move) CHECK(world.attempts == 1);
  CHECK(world.call_ids.size() == 1);
  CHECK(world.call_ids.contains("") == (way == Way::cast));
  const auto halves = cluster.call(other, id, Get{}).value();
  CHECK(halves.receipts == halves.first);
  CHECK(cluster.check());
  return std::to_string(halves.first) + ' ' + std::to_string(halves.second) +
         (way == Way::call ? ' ' + text_of(call.result()) : "");
}

TEST_CASE("the contract of a durable handler holds for every way, mark and fate") {
  for (const std::string id : {"job", "order/1"})
    for (const auto mark : {Mark::plain, Mark::exclusive, Mark::transactional})
      for (const auto& row : kContract)
        for (const auto fate : {Fate::returns, Fate::error, Fate::throws, Fate::kill, Fate::move}) {
          if (row.transactional != (mark == Mark::transactional)) continue;
          INFO(id, ", mark ", mark, ", way ", row.way, ", fate ", fate);
          Order::mark = mark;
          CHECK(play(id, row.way, fate) == std::string(row.expected.at(static_cast<std::size_t>(fate))));
        }
}

}  // namespace testing_kit_contract_test
