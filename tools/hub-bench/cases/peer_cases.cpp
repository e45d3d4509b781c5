// The same counter on what users would pick instead. The systems take turns, so that whatever slows down the
// machine meets all.
#include <fmt/format.h>

#include <cstdio>
#include <map>
#include <stdexcept>

#include "tools/hub-bench/cases/cases.hpp"
#include "tools/hub-bench/floors/machine.hpp"
#include "tools/hub-bench/measure/own_process.hpp"
#include "tools/hub-bench/measure/report.hpp"
#include "tools/hub-bench/nodes/process.hpp"

namespace processhub::hub_bench {
namespace {

struct System {
  std::string name{};
  std::vector<std::string> command{};  ///< begins with the program, as seen from this one
  bool has_workers = false;
  bool optional = false;  ///< of another build
};

const std::vector<System>& systems() {
  static const std::vector<System> all = {
      {"raw ZeroMQ", {"peer-zeromq"}},
      {"bare design, inline", {"peer-bare"}},
      {"bare design, pool", {"peer-bare", "pool"}, true},
      {"ProcessHub, inline", {"peer-processhub"}, true},
      {"ProcessHub, pool", {"peer-processhub", "pool"}, true},
      {"ProcessHub, pool, 1,000 ids, CURVE", {"peer-processhub", "production"}},
      {"profiled, inline", {"../profiled/peer-processhub"}, true, true},
      {"profiled, pool", {"../profiled/peer-processhub", "pool"}, true, true},
      {"gRPC", {"peer-grpc"}},
      {"CAF", {"peer-caf"}, true},
      {"NATS", {"peer-nats"}},
      {"Redis", {"peer-redis"}},
      {"Redis, lean client", {"peer-redis", "lean"}}};
  return all;
}

/// Those whose programs were built; the others are told.
std::vector<System> systems_here() {
  std::vector<System> here;
  for (auto system : systems()) {
    const auto program = own_folder() / system.command.front();
    if (!std::filesystem::exists(program)) {
      if (system.optional) continue;
      std::fprintf(
          stderr,
          "hub-bench: %s is left out: there is no %s (`tools/dev bench --peers` installs what it needs)\n",
          system.name.c_str(), program.c_str());
      continue;
    }
    system.command.front() = program.string();
    here.push_back(std::move(system));
  }
  return here;
}

struct Measure {
  const char* key;
  const char* name;
  const char* unit;
  Better better;
};
constexpr Measure kBetween[] = {{"round_trip", "one call at a time", "us", Better::lower},
                                {"calls", "calls, 1,000 in flight", "1/s", Better::higher},
                                {"casts", "messages without an answer", "1/s", Better::higher}};
constexpr Measure kInside[] = {{"calls", "calls inside a process, 1,000 in flight", "1/s", Better::higher},
                               {"messages", "messages from worker to worker", "1/s", Better::higher},
                               {"distance", "a cache line between cores, after those", "ns", Better::lower},
                               {"start", "start of a worker", "us", Better::lower},
                               {"bytes", "memory of an idle worker", "B", Better::lower}};

using Samples = std::map<std::string, std::vector<double>>;  // by key

void note(const Json& answer, Samples& samples) {
  for (const auto& [key, value] : answer.items()) samples[key].push_back(value);
}

template <std::size_t N>
void report(Bench& bench, const Measure (&measures)[N], const std::vector<System>& of,
            std::map<std::string, Samples>& samples) {
  for (const auto& measure : measures) {
    std::optional<double> floor;  // raw ZeroMQ, which comes first
    for (const auto& system : of) {
      auto& values = samples[system.name][measure.key];
      if (system.command.front().ends_with("peer-zeromq")) floor = median(values);
      bench.report().add({fmt::format("{}: {}", measure.name, system.name),
                          measure.unit,
                          measure.better,
                          values,
                          {},
                          floor,
                          {}});
    }
  }
}

}  // namespace

void measure_peers(Bench& bench) {
  const auto all = systems_here();
  auto with_workers = all;
  std::erase_if(with_workers, [](const System& system) { return !system.has_workers; });
  const double seconds = bench.options().quick ? 0.05 : 0.5;
  std::map<std::string, Samples> between;
  std::map<std::string, Samples> inside;
  for (std::uint32_t run = 0; run < bench.options().runs; ++run) {
    for (const auto& system : all) {
      Process server(system.name, system.command);
      Process client(system.name, system.command);
      note(client.ask({{"do", "measure"},
                       {"address", server.ask({{"do", "serve"}}).at("address")},
                       {"round_trips", bench.amount(5'000)},
                       {"seconds", seconds}}),
           between[system.name]);
    }
    for (const auto& system : with_workers) {
      Process process(system.name, system.command);
      note(process.ask({{"do", "workers"}, {"workers", bench.amount(100'000)}, {"seconds", seconds}}),
           inside[system.name]);
      inside[system.name]["distance"].push_back(core_distance());
    }
  }
  report(bench, kBetween, all, between);
  report(bench, kInside, with_workers, inside);
  std::vector<PeerProgram> with_topics;
  for (const auto& system : all)
    if (system.name == "ProcessHub, pool" || system.name == "NATS" || system.name == "Redis")
      with_topics.push_back({system.name, system.command});
  measure_deliveries(bench, with_topics);
}

}  // namespace processhub::hub_bench
