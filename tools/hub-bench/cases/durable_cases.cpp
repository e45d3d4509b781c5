// Durable children, beside the same records written to the same database by hand, and beside children that
// are not durable.
#include <fmt/format.h>

#include "tools/hub-bench/cases/cases.hpp"
#include "tools/hub-bench/floors/plain_database.hpp"
#include "tools/hub-bench/measure/bench_worker.hpp"
#include "tools/hub-bench/measure/report.hpp"
#include "tools/hub-bench/nodes/cluster.hpp"

namespace processhub::hub_bench {
namespace {

constexpr std::uint64_t kBatch = 1'000;  // calls in flight, and records in a commit of the floor
constexpr double kShare = 0.6;           // of its floor: the budget

/// A node with its durable children, each of which has a record, and the plain database beside them.
class Books {
 public:
  Books(Bench& bench, const StorePlace& place, Walk walk, std::size_t text_size)
      : bench_(bench), cluster_(1, {}, place.store()), walk_(walk), text_size_(text_size) {
    start(true);
    ask(true, false, kBatch, std::max<std::uint64_t>(walk.rows, bench.amount(10'000)));
    plain_ = place.plain(walk);
    size_ = plain_->record_size();
  }
  void start(bool durable) {
    cluster_.node(0).ask({{"do", "start_books"}, {"count", walk_.rows}, {"durable", durable}});
  }
  std::size_t record_size() const { return size_; }

  // So many a second.
  double writes(std::uint64_t in_flight, std::uint64_t count) {
    return ask(true, false, in_flight, bench_.amount(count));
  }
  double reads(bool durable, std::uint64_t count) { return ask(durable, true, kBatch, bench_.amount(count)); }
  double plain(std::uint64_t batch, std::uint64_t count) {
    return plain_->rate(bench_.amount(count), batch, size_);
  }
  double by_hand(std::uint64_t count) {
    return rate_by_hand(*plain_, bench_.amount(count), walk_.rows, size_);
  }

 private:
  double ask(bool durable, bool reads, std::uint64_t in_flight, std::uint64_t count) {
    return cluster_.node(0)
        .ask({{"do", "book_calls"},
              {"durable", durable},
              {"reads", reads},
              {"children", walk_.rows},
              {"step", walk_.step},
              {"bytes", text_size_},
              {"in_flight", in_flight},
              {"count", count}})
        .at("rate")
        .get<double>();
  }

  Bench& bench_;
  Cluster cluster_;
  const Walk walk_;
  const std::size_t text_size_;
  std::unique_ptr<PlainDatabase> plain_{};
  std::size_t size_ = 0;
};

/// Taken in turns, so that whatever slows down the disk meets both.
struct Rates {
  std::vector<double> durable{};
  std::vector<double> floor{};

  void report(Bench& bench, const std::string& what, std::string note) const {
    const auto typical = median(floor);
    bench.report().add(
        {"durable " + what, "1/s", Better::higher, durable, kShare * typical, typical, std::move(note)});
  }
};

std::string batched(const Books& books) {
  return fmt::format("floor: {} B, 1,000 a commit", books.record_size());
}

/// What a database does best: small records on a few pages.
void measure_small(Bench& bench, const std::string& name, const StorePlace& place) {
  Books books(bench, place, {kBatch}, kTextSize);
  books.start(false);
  Rates single, many, reads;
  std::vector<double> by_hand;
  for (std::uint32_t run = 0; run < bench.options().runs; ++run) {
    single.durable.push_back(books.writes(1, 1'000));
    single.floor.push_back(books.plain(1, 1'000));
    many.durable.push_back(books.writes(kBatch, 100'000));
    many.floor.push_back(books.plain(kBatch, 100'000));
    by_hand.push_back(books.by_hand(100'000));
    reads.durable.push_back(books.reads(true, 300'000));
    reads.floor.push_back(books.reads(false, 300'000));
  }
  single.report(bench, "calls, one at a time, " + name,
                fmt::format("floor: {} B a commit", books.record_size()));
  many.report(bench, "calls, 1,000 in flight, " + name, batched(books));
  bench.report().add({"calls saved by hand, 1,000 in flight, " + name,
                      "1/s",
                      Better::higher,
                      by_hand,
                      {},
                      median(many.floor),
                      "children that are not durable"});
  reads.report(bench, "reads, 1,000 in flight, " + name, "floor: of children that are not durable");
}

void measure_writes(Bench& bench, const std::string& what, Books books) {
  Rates many;
  for (std::uint32_t run = 0; run < bench.options().runs; ++run) {
    many.durable.push_back(books.writes(kBatch, 50'000));
    many.floor.push_back(books.plain(kBatch, 50'000));
  }
  many.report(bench, "calls, 1,000 in flight, " + what, batched(books));
}

void measure(Bench& bench, const std::string& name,
             const std::function<std::unique_ptr<StorePlace>()>& place) {
  constexpr std::uint64_t kPrime = 7'919;
  measure_small(bench, name, *place());
  measure_writes(bench, "larger state, " + name, {bench, *place(), {kBatch}, 2'000});
  measure_writes(bench, "many children, " + name,
                 {bench, *place(), {bench.amount(100'000), kPrime}, kTextSize});
}

}  // namespace

void add_durable_cases(std::vector<Case>& cases) {
  cases.push_back({"durable-sqlite", true, [](Bench& bench) { measure(bench, "SQLite", sqlite_place); }});
  cases.push_back({"durable-postgresql", true, [](Bench& bench) {
                     const auto& database = bench.options().postgresql;
                     if (!database.empty())
                       measure(bench, "PostgreSQL", [&] { return postgresql_place(database); });
                   }});
}

}  // namespace processhub::hub_bench
