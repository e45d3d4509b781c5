// Workflows beside plain durable calls, a step of a long journal beside one of a short journal, and many
// workflows that wait. On a hub in this process.
#include <fmt/format.h>

#include <atomic>
#include <deque>

#include "processhub/workflow.hpp"
#include "tools/hub-bench/cases/cases.hpp"
#include "tools/hub-bench/floors/plain_database.hpp"
#include "tools/hub-bench/measure/bench_entities.hpp"
#include "tools/hub-bench/measure/http_load.hpp"
#include "tools/hub-bench/measure/pipeline.hpp"
#include "tools/hub-bench/nodes/cluster.hpp"

namespace processhub::hub_bench {

using namespace std::chrono_literals;

struct Errand {
  using ph_answer = std::vector<std::int64_t>;  ///< when each step ran, in ns
  std::uint32_t steps = 3;
  std::optional<std::chrono::system_clock::time_point> not_before{};
  PROCESSHUB_FIELDS(steps, not_before)
};

struct ErrandFlow {
  std::atomic<std::uint64_t>& steps_run;

  Flow<std::vector<std::int64_t>> run(Steps& steps, Errand errand) const {
    if (errand.not_before) {
      const auto now = co_await steps.now("now");
      co_await steps.sleep("wait", std::chrono::ceil<std::chrono::milliseconds>(*errand.not_before - now));
    }
    std::vector<std::int64_t> times;
    while (times.size() < errand.steps)
      times.push_back((co_await steps.run("step", [&] { return ++steps_run, now_ns(); })).value());
    co_return times;
  }
};

namespace {

struct WorkflowNode {
  Hub start() {
    HubConfig config{.store = place->store()};
    config.gateway = "127.0.0.1:0";
    config.gateway_rate = 0;
    config.log_level = "error";
    config.activation_rate = config.max_active_entities;
    auto types = WorkerTypes().entity<Purse>("purse", {.durable = true});
    return Hub::start(config,
                      types.workflow<ErrandFlow>("errand", {}, [this] { return ErrandFlow{steps_run}; }))
        .value();
  }
  std::string next_id() { return fmt::format("errand/{}", ++last); }

  const std::unique_ptr<StorePlace> place;
  std::atomic<std::uint64_t> steps_run{0};
  std::uint64_t last = 0;
  Hub hub = start();
};

void measure_workflow_rate(Bench& bench, const std::string& name, const MakePlace& make) {
  constexpr std::size_t kInFlight = 64;
  WorkflowNode node{make()};
  const auto url = node.hub.gateway_url();
  const auto port = static_cast<std::uint16_t>(std::stoi(url.substr(url.rfind(':') + 1)));
  std::vector<double> plain;
  std::vector<double> flows;
  for (std::uint32_t run = 0; run < bench.options().runs; ++run) {
    plain.push_back(http_rate(port, kInFlight, bench.amount(50'000), [&] {
      return fmt::format("/v1/call/{}/refill", purse_id(++node.last % 1'000));
    }));
    flows.push_back(http_rate(port, kInFlight, bench.amount(20'000),
                              [&] { return fmt::format("/v1/call/{}/errand?timeout=1m", node.next_id()); }));
  }
  const auto floor = median(plain);
  bench.report().add(
      {"durable calls through the gateway, 64 in flight, " + name, "1/s", Better::higher, plain});
  bench.report().add({"workflows of three steps through the gateway, 64 in flight, " + name, "1/s",
                      Better::higher, flows, (name == "SQLite" ? 0.2 : 0.13) * floor, floor,
                      fmt::format("{:.2f} of plain calls", median(flows) / floor)});
}

void measure_journal(Bench& bench, const std::string& name, const MakePlace& make) {
  WorkflowNode node{make()};
  const auto steps = static_cast<std::uint32_t>(bench.amount(kMaxWorkflowSteps));
  const auto tenth = steps / 10;
  std::vector<double> first;
  std::vector<double> last;
  for (std::uint32_t run = 0; run < bench.options().runs; ++run) {
    const auto times = node.hub.call(node.next_id(), Errand{steps}, 10min).get().value();
    first.push_back(static_cast<double>(times.at(tenth) - times.front()) / tenth / 1e3);
    last.push_back(static_cast<double>(times.back() - times.at(steps - 1 - tenth)) / tenth / 1e3);
  }
  bench.report().add({fmt::format("a step in the last tenth of {} steps, {}", steps, name), "us",
                      Better::lower, last, 1.2 * median(first), median(first), "floor: in the first tenth"});
}

/// It throws unless all are dormant before they are due, and all then finish.
void measure_waiting(Bench& bench, const std::string& name, const MakePlace& make) {
  WorkflowNode node{make()};
  const auto count = bench.amount(100'000);
  const auto due = std::chrono::system_clock::now() + 15s + count * 600us;
  std::deque<Future<void>> open;
  for (std::uint64_t sent = 0; sent < count || !open.empty(); ++sent) {
    if (sent < count) open.push_back(node.hub.send(node.next_id(), Errand{1, due}, {.timeout = 1min}));
    if (sent < 1'000) continue;
    if (const auto stored = open.front().get(); !stored) throw std::runtime_error(stored.error().message);
    open.pop_front();
  }
  const auto is_before = [&](auto time) {
    return pause_between_looks(), std::chrono::system_clock::now() < time;
  };
  while (is_before(due - 2s)) {
  }
  if (const auto active = node.hub.status().children_local; active != 0)
    throw std::runtime_error(fmt::format("{} waiting workflows are active", active));
  while (node.steps_run < count ||
         !node.hub.find("errand", {.equal = {{"status", "running"}}, .limit = 1}).get().value().rows.empty())
    if (!is_before(due + 10min))
      throw std::runtime_error(fmt::format("only {} workflows have finished", node.steps_run.load()));
  const std::chrono::duration<double> took = std::chrono::system_clock::now() - due;
  bench.report().add(
      {fmt::format("{} dormant workflows that are due at once, until all have finished, {}", count, name),
       "s",
       Better::lower,
       {took.count()}});
}

}  // namespace

void add_workflow_cases(std::vector<Case>& cases) {
  add_for_each_store(cases, "workflows", true, measure_workflow_rate);
  add_for_each_store(cases, "journal", false, measure_journal);
  add_for_each_store(cases, "waiting-workflows", false, measure_waiting);
}

}  // namespace processhub::hub_bench
