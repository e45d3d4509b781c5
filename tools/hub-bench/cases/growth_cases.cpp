// What each thing that is done with all children costs for one of them, from 10,000 to 1,000,000: a curve
// that bends upwards is a fault. One cluster a size, one thing after the other.
#include <fmt/format.h>

#include <algorithm>
#include <random>
#include <unordered_set>

#include "processhub/client.hpp"
#include "tools/hub-bench/cases/cases.hpp"
#include "tools/hub-bench/nodes/cluster.hpp"
#include "tools/hub-bench/nodes/tool.hpp"
#include "tools/hub-bench/nodes/watcher.hpp"
#include "tools/hub-bench/own_process.hpp"
#include "tools/hub-bench/samples.hpp"

namespace processhub::hub_bench {
namespace {

constexpr std::uint32_t kNodes = 3;
constexpr std::uint64_t kFewest = 10'000;
constexpr std::uint64_t kMost = 1'000'000;
constexpr std::chrono::milliseconds kQuiet{400};

template <class Find>
double ns_each(const std::vector<std::string>& ids, std::uint64_t times, Find find) {
  const auto since = now_ns();
  for (std::uint64_t i = 0; i < times; ++i)
    if (!find(ids[i % ids.size()])) throw std::runtime_error("a child was not found");
  return static_cast<double>(now_ns() - since) / static_cast<double>(times);
}

/// One size.
class Growth {
 public:
  Growth(Bench& bench, std::uint64_t count) : bench_(bench), count_(count) {}

  void run() {
    per_child("start", change("start", count_));
    const auto restarted =
        cluster_.restart_last(count_);  // before tools ask it: it waits for clients that are there
    per_child("a node restarts", until_shared(kNodes - 1, restarted));
    look_up();
    per_child("hubctl list",
              run_tool("hubctl", {"--connect", cluster_.endpoint(0), "--timeout", "60s", "list"}));
    per_child("registry-diff",
              run_tool("zmq-monitor", {cluster_.endpoint(0), "--timeout", "60s", "registry-diff"}));
    web_page();
    cluster_.watch(count_, Cluster::name(1));
    const auto killed = cluster_.kill(1);
    per_child("kill -9 of a node", until_agreed(killed));
    cluster_.prepare_node();
    const auto joined = cluster_.join_last(count_);
    per_child("a node joins", until_shared(kNodes, joined));
    const auto census = cluster_.workers(count_);
    if (census.lost + census.doubled != 0)
      throw std::runtime_error(fmt::format("{} lost, {} doubled", census.lost, census.doubled));
    per_child("stop", change("stop", 0));
  }

 private:
  double change(const char* verb, std::uint64_t goal) {
    cluster_.watch(goal);
    const auto answer = cluster_.node(0).ask({{"do", verb}, {"count", count_}});
    return until_agreed(answer.at("since"));
  }

  double until_agreed(std::int64_t since) const {
    return static_cast<double>(cluster_.agreed(kQuiet) - since) / 1e6;
  }

  /// All agree before a newcomer's share moves, too. That is a third; no hash is so uneven that it gets half.
  double until_shared(std::uint32_t newcomer, std::int64_t since) const {
    const auto settled = cluster_.agreed(kQuiet, [&] { return cluster_.live_on(newcomer) > count_ / 6; });
    return static_cast<double>(settled - since) / 1e6;
  }

  /// In random order. A million ids are in no cache: a look-up in a process waits for memory, as it does in
  /// any table of that size.
  void look_up() {
    auto ids = child_ids(count_);
    const std::unordered_set<std::string> table(ids.begin(), ids.end());
    std::shuffle(ids.begin(), ids.end(), std::mt19937_64(count_));
    auto client = Client::connect({.nodes = {cluster_.endpoint(0)}});
    if (!client) throw std::runtime_error(client.error().message);
    add("look-up by a client", "us", of_runs([&] {
          return ns_each(ids, kFewest, [&](const auto& id) { return client->lookup(id).get().ok(); }) / 1e3;
        }),
        "");
    add("look-up in a node", "ns", of_runs([&] {
          const Json command{
              {"do", "lookups"}, {"count", count_}, {"rounds", kMost / count_}, {"threads", 1}};
          return cluster_.node(0).ask(command).at("ns").get<double>();
        }),
        "active_of");
    add("look-up in a std::unordered_set", "ns",
        of_runs([&] { return ns_each(ids, kMost, [&](const auto& id) { return table.contains(id); }); }), "");
  }

  double of_runs(const std::function<double()>& measure) const {
    std::vector<double> values(bench_.options().runs);
    std::generate(values.begin(), values.end(), measure);
    return median(values);
  }

  /// Its first picture shows how many children there are, not each of them.
  void web_page() {
    const Monitor page(cluster_.endpoint(0), {"web", "--listen", "127.0.0.1:0"});
    add("web page, first picture", "ms", page.first_picture(), "");
  }

  void per_child(const char* what, double ms) {
    stall_ = std::max(stall_, cluster_.longest_stall());  // a node that has ended is asked no more
    add(what, "us a child", ms * 1e3 / static_cast<double>(count_),
        fmt::format("{:.0f} ms; longest stall so far {:.0f} ms", ms, stall_));
  }

  void add(const char* what, const char* unit, double value, std::string note) {
    bench_.report().add({fmt::format("{} children: {}", count_, what),
                         unit,
                         Better::lower,
                         {value},
                         {},
                         {},
                         std::move(note)});
  }

  Bench& bench_;
  const std::uint64_t count_;
  Cluster cluster_{kNodes};
  double stall_ = 0;
};

}  // namespace

void add_growth_cases(std::vector<Case>& cases) {
  for (const std::uint64_t count : {10'000U, 100'000U, 1'000'000U}) {
    cases.push_back(
        {fmt::format("growth-{}", count), false, [=](Bench& bench) { Growth(bench, count).run(); }});
  }
}

}  // namespace processhub::hub_bench
