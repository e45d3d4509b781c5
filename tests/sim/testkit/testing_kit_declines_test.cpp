// A transactional handler that returns an error in a worker with a timer: the undo takes back all of its
// work, and nothing else.
#include <doctest/doctest.h>

#include <set>

#include "processhub/processhub.hpp"
#include "processhub/testing.hpp"

namespace testing_kit_declines_test {

namespace ph = processhub;
using namespace std::chrono_literals;

// clang-format off
struct Book    { using ph_answer = void; int seat = 0; bool is_declined = false; PROCESSHUB_FIELDS(seat, is_declined) };
struct Receipt { using ph_answer = void; PROCESSHUB_FIELDS() };
struct Count   { using ph_answer = std::vector<std::size_t>; PROCESSHUB_FIELDS() };
struct Books   { std::size_t sold = 0, receipts = 0; ph::Table<int, int> lines{}; PROCESSHUB_FIELDS(sold, receipts, lines) };
struct Seats   { std::vector<int> sold{}; std::set<int> index{}; PROCESSHUB_FIELDS(sold) PROCESSHUB_OMITTED(index) };
// clang-format on

ph::Result<void> verdict(const Book& m) {
  return m.is_declined ? ph::Error::of("declined", "no credit") : ph::Result<void>();
}

struct Office : ph::Worker {
  static void handlers(ph::Handlers<Office>& h) {
    h.on<&Office::book>(ph::transactional).on<&Office::receipt>().on<&Office::count>();
  }
  void on_start(ph::StartReason /*why*/) override {
    ctx().every(1h, [] {});
  }
  ph::Result<void> book(const Book& m) {
    ++books.sold;
    books.lines.put(m.seat, 1);
    ctx().send(ctx().id(), Receipt{});
    return verdict(m);
  }
  void receipt(Receipt /*m*/) { ++books.receipts; }
  std::vector<std::size_t> count(Count /*m*/) const {
    return {books.sold, books.receipts, books.lines.size()};
  }
  Books& state() { return books; }
  Books books;
};

struct Hall : ph::Worker {
  static void handlers(ph::Handlers<Hall>& h) { h.on<&Hall::book>(ph::transactional); }
  void on_start(ph::StartReason /*why*/) override {
    seats.index.insert(seats.sold.begin(), seats.sold.end());
    ctx().every(1h, [] {});
  }
  ph::Result<void> book(const Book& m) {
    if (!seats.index.insert(m.seat).second) return ph::Error::of("taken", "the seat is sold");
    if (!m.is_declined) seats.sold.push_back(m.seat);
    return verdict(m);
  }
  Seats& state() { return seats; }
  Seats seats;
};

/// Its failed handler leaves callbacks that no request of its own carries.
struct Agent : ph::Worker {
  static void handlers(ph::Handlers<Agent>& h) {
    h.on<&Agent::book>(ph::transactional).on<&Agent::count>().on<&Agent::receipt>();
  }
  ph::Result<void> book(const Book& m) {
    if (!shared) shared = ctx().call("agent/slow", Receipt{});
    shared->then([this](const auto&) { ++calls[0]; });
    CHECK(ctx().handle().post([this] { ++calls[1]; }));
    return verdict(m);
  }
  ph::Task<> receipt(Receipt /*m*/) { co_await ctx().sleep(1s); }
  std::vector<std::size_t> count(Count /*m*/) const { return calls; }
  std::vector<std::size_t>& state() { return calls; }
  std::vector<std::size_t> calls{0, 0};
  std::optional<ph::Asked<void>> shared;
};

ph::testing::ClusterOptions options(std::uint64_t seed) {
  const ph::EntityOptions entity{.durable = true, .hosted = seed % 2 == 0};
  return {.seed = seed,
          .types = ph::WorkerTypes{}
                       .entity<Office>("office", entity)
                       .entity<Hall>("hall", entity)
                       .entity<Agent>("agent", entity),
          .config = {.send_attempts = 1},
          .faults = "hosts=true store_delay_max=10ms"};
}

TEST_CASE("declines: the sends, table entries and answers of earlier messages stay") {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    CAPTURE(seed);
    ph::testing::Cluster cluster(options(seed));
    cluster.add_node("a");
    REQUIRE(cluster.settle());
    std::vector<ph::testing::Pending<void>> requests;
    for (int seat = 0; seat < 20; ++seat) {
      requests.push_back(cluster.begin_send("a", "office/1", Book{seat, seat % 2 == 1}));
      requests.push_back(cluster.begin_call("a", "office/1", Book{100 + seat}));
    }
    cluster.run_for(10s);
    for (const auto& request : requests) CHECK(request.result());
    CHECK(cluster.call("a", "office/1", Count{}).value() == std::vector<std::size_t>{30, 30, 30});
  }
}

TEST_CASE("declines: an omitted member is rebuilt by on_start") {
  std::set<std::string_view> seen;
  CHECK(ph::detail::omits_members<ph::Table<int, std::vector<Seats>>>(seen));
  CHECK_FALSE(ph::detail::omits_members<Books>(seen));
  for (const std::uint64_t seed : {1, 2}) {
    ph::testing::Cluster cluster(options(seed));
    cluster.add_node("a");
    REQUIRE(cluster.settle());
    CHECK(cluster.call("a", "hall/1", Book{1, true}).error().reason == "declined");
    CHECK(cluster.call("a", "hall/1", Book{1}));
    CHECK(cluster.call("a", "hall/1", Book{1}).error().reason == "taken");
  }
}

TEST_CASE("declines: the callbacks and posted functions of the failed handler do not run") {
  for (const std::uint64_t seed : {1, 2}) {
    ph::testing::Cluster cluster(options(seed));
    cluster.add_node("a");
    REQUIRE(cluster.call("a", "agent/1", Book{}));
    REQUIRE_FALSE(cluster.call("a", "agent/1", Book{0, true}));
    cluster.run_for(2s);
    CHECK(cluster.call("a", "agent/1", Count{}).value() == std::vector<std::size_t>{1, 1});
  }
}

}  // namespace testing_kit_declines_test
