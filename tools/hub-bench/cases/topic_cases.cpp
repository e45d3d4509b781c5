// What a publication costs: beside NATS and Redis, and for a publisher with many peers.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>

#include "tools/hub-bench/cases/cases.hpp"
#include "tools/hub-bench/measure/own_process.hpp"
#include "tools/hub-bench/nodes/cluster.hpp"

namespace processhub::hub_bench {
namespace {

struct Delivery {
  const char* to;
  std::uint64_t subscribers;
  std::uint64_t topics;
  bool are_workers;
  std::uint64_t size;
};
constexpr std::array<Delivery, 7> kDeliveries{{{"1 worker", 1, 1, true, 24},
                                               {"100 workers", 100, 1, true, 24},
                                               {"100 workers", 100, 1, true, 1 << 10},
                                               {"100 workers", 100, 1, true, 64 << 10},
                                               {"a client with 1,000 subscriptions", 1, 1'000, false, 24},
                                               {"100 clients", 100, 1, false, 24},
                                               {"100 clients", 100, 1, false, 1 << 10}}};

/// In µs of CPU time for one delivery.
struct Costs {
  std::vector<double> all{};
  std::vector<double> server{};
};

void measure_delivery(const PeerProgram& system, const Delivery& delivery, double seconds, Costs& costs) {
  Process server(system.name, system.command);
  Process users(system.name, system.command);
  Json command{{"do", "subscribe"},
               {"address", server.ask({{"do", "serve"}}).at("address")},
               {"subscribers", delivery.subscribers},
               {"topics", delivery.topics},
               {"are_workers", delivery.are_workers},
               {"size", delivery.size}};
  users.ask(command);
  const auto publish = [&](double time) {
    command.update({{"do", "publish"}, {"seconds", time}});
    return users.ask(command).at("deliveries").get<double>();
  };
  const auto cpu_of = [](Process& process) {
    return process.ask({{"do", "cpu"}}).at("seconds").get<double>();
  };
  publish(seconds / 3);
  const auto server_before = cpu_of(server);
  const auto users_before = cpu_of(users);
  const auto millions = publish(seconds) / 1e6;
  costs.server.push_back((cpu_of(server) - server_before) / millions);
  costs.all.push_back(costs.server.back() + (cpu_of(users) - users_before) / millions);
}

/// Every node receives every publication, so they need no subscribers.
void publisher_with(Bench& bench, std::uint32_t peers) {
  Cluster cluster(peers + 1);
  auto& publisher = cluster.node(0);
  for (std::uint32_t peer = 1; peer <= peers; ++peer) cluster.node(peer).ask({{"do", "count_marks"}});
  for (const std::uint64_t size : {24, 1 << 10}) {
    const auto count = bench.amount((size == 24 ? 4'000'000 : 1'000'000) / std::max(peers, 4U));
    std::vector<double> sending;
    std::vector<double> receiving;
    std::vector<double> rates;
    for (std::uint32_t run = 0; run <= bench.options().runs; ++run) {
      const std::array before{cpu_seconds_of(publisher.pid()), cpu_seconds_of(cluster.node(1).pid())};
      const double rate =
          publisher.ask({{"do", "publications"}, {"size", size}, {"count", count}, {"peers", peers}})
              .at("rate");
      if (run == 0) continue;  // the windows of the links have grown now
      const auto millions = static_cast<double>(count) / 1e6;
      sending.push_back((cpu_seconds_of(publisher.pid()) - before[0]) / millions);
      receiving.push_back((cpu_seconds_of(cluster.node(1).pid()) - before[1]) / millions);
      rates.push_back(rate);
    }
    bench.report().add(
        {.name = fmt::format("CPU of the publisher of {} B, with {} peers", size, peers),
         .unit = "us",
         .samples = sending,
         .note = fmt::format("each peer {:.2f} us; {:.0f} a second", median(receiving), median(rates))});
  }
}

}  // namespace

void measure_deliveries(Bench& bench, const std::vector<PeerProgram>& systems) {
  const double seconds = bench.options().quick ? 0.05 : 0.5;
  for (const auto& delivery : kDeliveries) {
    std::map<std::string, Costs> costs;
    for (std::uint32_t run = 0; run < bench.options().runs; ++run)
      for (const auto& system : systems) measure_delivery(system, delivery, seconds, costs[system.name]);
    for (const auto& system : systems)
      bench.report().add(
          {.name = fmt::format("CPU to deliver {} B to {}: {}", delivery.size, delivery.to, system.name),
           .unit = "us",
           .samples = costs[system.name].all,
           .note = fmt::format("the server {:.2f} us", median(costs[system.name].server))});
  }
}

void add_topic_cases(std::vector<Case>& cases) {
  for (const std::uint32_t peers : {1, 10, 50})
    cases.push_back({fmt::format("publisher-{}", peers), peers == 1,
                     [peers](Bench& bench) { publisher_with(bench, peers); }});
}

}  // namespace processhub::hub_bench
