// How long one burst or a few busy workers keep the rest of a node waiting.
#include <fmt/format.h>

#include <algorithm>
#include <thread>

#include "tools/hub-bench/cases/cases.hpp"
#include "tools/hub-bench/nodes/cluster.hpp"

namespace processhub::hub_bench {
namespace {

/// A node knows only its longest stall since its start, so each run has a cluster of its own.
void measure_burst(Bench& bench) {
  constexpr std::uint64_t kWorkers = 10'000;
  constexpr double kBudgetMs = 50;
  const auto count = bench.amount(1'000);
  std::vector<double> before;
  std::vector<double> after_own;
  std::vector<double> after_both;
  for (std::uint32_t run = 0; run < bench.options().runs; ++run) {
    Cluster cluster(2, {0, 1});
    cluster.node(1).ask({{"do", "start_listeners"}, {"count", kWorkers}});
    const Json burst{{"do", "burst"}, {"count", count}, {"slot", 1}, {"workers", kWorkers}};
    before.push_back(cluster.longest_stall());
    cluster.node(1).ask(burst);
    after_own.push_back(cluster.longest_stall());
    cluster.node(0).ask(burst);
    after_both.push_back(cluster.longest_stall());
  }
  bench.report().add(
      {.name = "longest stall of an event loop, burst to 10,000 workers",
       .unit = "ms",
       .samples = after_both,
       .budget = kBudgetMs,
       .note = fmt::format("{} publications from their node ({:.0f} ms), then from another; {:.0f} ms before",
                           count, median(after_own), median(before))});
}

void measure_neighbours(Bench& bench) {
  constexpr std::uint32_t kHandlerMs = 5;
  constexpr double kCallsPerSecond = 47;  // so that the worker is idle, and not in step with the handlers
  constexpr std::uint32_t kBusyForEachThread = 8;
  const auto busy = kBusyForEachThread * std::max(2U, std::thread::hardware_concurrency());
  Cluster cluster(1);
  auto& node = cluster.node(0);
  node.ask({{"do", "start_busy"}, {"count", busy + 1}});
  node.ask({{"do", "toil"}, {"workers", busy}, {"ms", kHandlerMs}});
  std::vector<double> medians;
  std::vector<double> tails;
  for (std::uint32_t run = 0; run < bench.options().runs; ++run) {
    const auto times = node.ask(
        {{"do", "steady_calls"}, {"workers", 1}, {"rate", kCallsPerSecond}, {"count", bench.amount(200)}});
    medians.push_back(times.at("median").get<double>() / 1e6);
    tails.push_back(times.at("p99").get<double>() / 1e6);
  }
  bench.report().add({.name = "call to an idle worker beside busy ones",
                      .unit = "ms",
                      .samples = medians,
                      .budget = 2 * kHandlerMs,
                      .note = fmt::format("{} workers with handlers of {} ms; 99 %: {:.1f} ms", busy,
                                          kHandlerMs, median(tails))});
}

}  // namespace

void add_fairness_cases(std::vector<Case>& cases) {
  cases.push_back({"fairness-burst", true, measure_burst});
  cases.push_back({"fairness-idle", true, measure_neighbours});
}

}  // namespace processhub::hub_bench
