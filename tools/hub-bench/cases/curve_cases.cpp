// What a call costs against one thing that grows, and how long calls take while the cluster changes.
#include <fmt/format.h>

#include <cstdlib>

#include "tools/hub-bench/cases/cases.hpp"
#include "tools/hub-bench/nodes/cluster.hpp"

namespace processhub::hub_bench {
namespace {

constexpr std::uint64_t kSpread = 1'000;

void start_workers(Cluster& cluster, std::uint64_t count) {
  cluster.node(0).ask({{"do", "start_busy"}, {"count", count}});
}

/// The calling node runs none of them.
std::vector<double> elsewhere(std::uint32_t nodes) {
  std::vector<double> weights(nodes, 1.0);
  weights.front() = 0;
  return weights;
}

void payloads(Bench& bench, const std::string& how) {
  Cluster cluster(2, elsewhere(2));
  start_workers(cluster, 1);
  for (std::uint64_t size = 16; size <= 16U << 20; size *= 16) {
    const auto answer = cluster.node(0).ask({{"do", "blocking_calls"},
                                             {"id", "w-0"},
                                             {"handler", "inline"},
                                             {"typed", true},
                                             {"size", size},
                                             {"count", bench.amount(size > 1U << 20 ? 20 : 1'000)}});
    const auto median = answer.at("median").get<double>();
    bench.report().add({fmt::format("call with {} B, and as much back{}", size, how),
                        "us",
                        Better::lower,
                        {median / 1e3},
                        {},
                        {},
                        fmt::format("{:.2f} ns a byte", median / static_cast<double>(2 * size))});
  }
}

/// With glibc's own limits, and with those that hubd sets.
void by_payload(Bench& bench) {
  payloads(bench, "");
  ::setenv("GLIBC_TUNABLES", "glibc.malloc.trim_threshold=67108864:glibc.malloc.mmap_threshold=33554432", 1);
  payloads(bench, "; freed memory is kept");
  ::unsetenv("GLIBC_TUNABLES");
}

void spread(Bench& bench, Cluster& cluster, std::string name, std::uint64_t workers, std::uint64_t threads,
            std::uint64_t in_flight = kSpread) {
  std::vector<double> rates;
  for (std::uint32_t run = 0; run < bench.options().runs; ++run) {
    const auto answer = cluster.node(0).ask({{"do", "spread_calls"},
                                             {"workers", workers},
                                             {"threads", threads},
                                             {"in_flight", in_flight},
                                             {"count", bench.amount(300'000)}});
    rates.push_back(answer.at("rate"));
  }
  bench.report().add({std::move(name),
                      "1/s",
                      Better::higher,
                      std::move(rates),
                      {},
                      {},
                      fmt::format("{} in flight", in_flight)});
}

void by_threads(Bench& bench) {
  Cluster cluster(2, elsewhere(2));
  start_workers(cluster, kSpread);
  for (const std::uint64_t threads : {1, 2, 4, 8})
    spread(bench, cluster, fmt::format("calls from {} thread{}", threads, threads > 1 ? "s" : ""), kSpread,
           threads);
}

void by_workers(Bench& bench) {
  for (const std::uint64_t workers : {100, 10'000, 1'000'000}) {
    Cluster cluster(2, elsewhere(2));
    start_workers(cluster, workers);
    spread(bench, cluster, fmt::format("calls to {} workers in turn", workers), workers, 1);
  }
}

/// Calls in flight to one node share a frame, and its wake-ups: the same number spread over more nodes takes
/// more of them.
void by_nodes(Bench& bench) {
  for (const std::uint32_t nodes : {3U, 6U, 12U, 20U}) {
    Cluster cluster(nodes, elsewhere(nodes));
    start_workers(cluster, kSpread);
    const auto name = fmt::format("calls to workers on {} other nodes", nodes - 1);
    spread(bench, cluster, name, kSpread, 1);
    spread(bench, cluster, name + ", 500 each", kSpread, 1, std::uint64_t{500} * (nodes - 1));
  }
}

/// Calls at 70 % of what three nodes answer, while `change` happens.
void while_it(Bench& bench, const char* name, void (*change)(Cluster&)) {
  Cluster cluster(3);
  start_workers(cluster, kSpread);
  cluster.prepare_node();
  auto& caller = cluster.node(0);
  const auto calls = [&](std::uint64_t count, double rate) {
    return Json{{"do", "steady_calls"}, {"workers", kSpread}, {"count", count}, {"rate", rate}};
  };
  const double rate = 0.7 * caller.ask(calls(bench.amount(200'000), 0)).at("rate").get<double>();
  const auto count = static_cast<std::uint64_t>(rate * (bench.options().quick ? 1 : 3));
  cluster.slot(0).handled = 0;
  caller.send(calls(count, rate));
  while (cluster.slot(0).handled < count / 10) pause_between_looks();
  change(cluster);
  const auto answer = caller.receive();
  const auto ms = [&](const char* key) { return answer.at(key).get<double>() / 1e6; };
  bench.report().add(
      {fmt::format("calls at 70 % load, {}", name),
       "ms",
       Better::lower,
       {ms("p99")},
       {},
       {},
       fmt::format("99 %; half {:.2f}, 99.9 % {:.1f}, longest {:.0f}, failed {} of {}", ms("median"),
                   ms("p999"), ms("longest"), answer.at("failed").get<std::uint64_t>(), count)});
}

void under_change(Bench& bench) {
  while_it(bench, "nothing else happens", [](Cluster&) {});
  while_it(bench, "a node joins", [](Cluster& cluster) { cluster.start_last(); });
  while_it(bench, "a node leaves", [](Cluster& cluster) { cluster.node(2).ask({{"do", "leave"}}); });
  while_it(bench, "a node is killed", [](Cluster& cluster) { cluster.kill(2); });
}

}  // namespace

void add_curve_cases(std::vector<Case>& cases) {
  cases.push_back({"curve-payload", false, by_payload});
  cases.push_back({"curve-threads", false, by_threads});
  cases.push_back({"curve-workers", false, by_workers});
  cases.push_back({"curve-nodes", false, by_nodes});
  cases.push_back({"curve-change", false, under_change});
}

}  // namespace processhub::hub_bench
