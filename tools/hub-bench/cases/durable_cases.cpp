// Durable children, beside the same records written to the same database by hand, and beside children that
// are not durable.
#include <fmt/format.h>

#include "tools/hub-bench/cases/cases.hpp"
#include "tools/hub-bench/floors/plain_database.hpp"
#include "tools/hub-bench/floors/saved_by_hand.hpp"
#include "tools/hub-bench/nodes/cluster.hpp"
#include "tools/hub-bench/samples.hpp"

namespace processhub::hub_bench {
namespace {

constexpr std::uint64_t kBooks = 1'000;

void measure(Bench& bench, const std::string& name, const StorePlace& place) {
  Cluster cluster(1, {}, place.store());
  for (const bool durable : {true, false})
    cluster.node(0).ask({{"do", "start_books"}, {"count", kBooks}, {"durable", durable}});
  const auto calls = [&](bool durable, bool reads, std::uint64_t in_flight, std::uint64_t count) {
    return cluster.node(0)
        .ask({{"do", "book_calls"},
              {"durable", durable},
              {"reads", reads},
              {"children", kBooks},
              {"in_flight", in_flight},
              {"count", bench.amount(count)}})
        .at("rate")
        .get<double>();
  };
  calls(true, false, kBooks, 10'000);  // each has a record
  const auto plain = place.plain();
  const auto size = plain->record_size();

  // In turns, so that whatever slows down the disk meets both.
  struct Samples {
    std::vector<double> durable{};
    std::vector<double> floor{};
  } single, many, reads;
  std::vector<double> by_hand;
  for (std::uint32_t run = 0; run < bench.options().runs; ++run) {
    single.durable.push_back(calls(true, false, 1, 1'000));
    single.floor.push_back(plain->rate(bench.amount(1'000), 1, size));
    many.durable.push_back(calls(true, false, kBooks, 100'000));
    many.floor.push_back(plain->rate(bench.amount(100'000), 1'000, size));
    by_hand.push_back(rate_by_hand(*plain, bench.amount(100'000), kBooks, size));
    reads.durable.push_back(calls(true, true, kBooks, 300'000));
    reads.floor.push_back(calls(false, true, kBooks, 300'000));
  }
  const auto add = [&](const char* what, const Samples& samples, double share, std::string note) {
    const auto floor = median(samples.floor);
    bench.report().add({fmt::format("durable {}, {}", what, name), "1/s", Better::higher, samples.durable,
                        share * floor, floor, std::move(note)});
  };
  add("calls, one at a time", single, 0.6, fmt::format("floor: {} B a commit", size));
  add("calls, 1,000 in flight", many, 0.6, fmt::format("floor: {} B, 1,000 a commit", size));
  bench.report().add({"calls saved by hand, 1,000 in flight, " + name,
                      "1/s",
                      Better::higher,
                      by_hand,
                      {},
                      median(many.floor),
                      "children that are not durable"});
  add("reads, 1,000 in flight", reads, 0.6, "floor: of children that are not durable");
}

}  // namespace

void add_durable_cases(std::vector<Case>& cases) {
  cases.push_back({"durable-sqlite", true, [](Bench& bench) { measure(bench, "SQLite", *sqlite_place()); }});
  cases.push_back({"durable-postgresql", true, [](Bench& bench) {
                     if (!bench.options().postgresql.empty())
                       measure(bench, "PostgreSQL", *postgresql_place(bench.options().postgresql));
                   }});
}

}  // namespace processhub::hub_bench
