// What each thing that is done with all children costs for one of them, from 10,000 to 1,000,000: a curve
// that bends upwards is a fault. One cluster a run, one thing after the other.
#include <fmt/format.h>

#include <algorithm>
#include <random>
#include <unordered_set>

#include "processhub/client.hpp"
#include "tools/hub-bench/cases/cases.hpp"
#include "tools/hub-bench/floors/machine.hpp"
#include "tools/hub-bench/measure/own_process.hpp"
#include "tools/hub-bench/nodes/cluster.hpp"
#include "tools/hub-bench/nodes/tool.hpp"
#include "tools/hub-bench/nodes/watcher.hpp"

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

/// One run of one size.
class Growth {
 public:
  explicit Growth(std::uint64_t count) : count_(count) {}

  /// The same rows each time, with one value each.
  std::vector<Row> run() {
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
    note_stalls();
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
    add("longest stall of a loop", "ms", stall_, "");
    add("longest pause of the machine", "ms", pauses_.longest(), "of a thread that only sleeps");
    return std::move(rows_);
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
    const auto by_client = [&](const auto& id) { return client->lookup(id).get().ok(); };
    add("look-up by a client", "us", ns_each(ids, kFewest, by_client) / 1e3, "");
    const Json lookups{{"do", "lookups"}, {"count", count_}, {"rounds", kMost / count_}, {"threads", 1}};
    add("look-up in a node", "ns", cluster_.node(0).ask(lookups).at("ns"), "active_of");
    add("look-up in a std::unordered_set", "ns",
        ns_each(ids, kMost, [&](const auto& id) { return table.contains(id); }), "");
  }

  /// Its first picture shows how many children there are, not each of them.
  void web_page() {
    const Monitor page(cluster_.endpoint(0), {"web", "--listen", "127.0.0.1:0"});
    add("web page, first picture", "ms", page.first_picture(), "");
  }

  /// A node that has ended is asked no more.
  void note_stalls() { stall_ = std::max(stall_, cluster_.longest_stall()); }

  void per_child(const char* what, double ms) {
    note_stalls();
    add(what, "us a child", ms * 1e3 / static_cast<double>(count_),
        fmt::format("longest so far: stall {:.0f} ms, pause {:.0f} ms", stall_, pauses_.longest()));
  }

  void add(const char* what, const char* unit, double value, std::string note) {
    rows_.push_back({fmt::format("{} children: {}", count_, what),
                     unit,
                     Better::lower,
                     {value},
                     {},
                     {},
                     std::move(note)});
  }

  const std::uint64_t count_;
  Pauses pauses_{};
  Cluster cluster_{kNodes};
  double stall_ = 0;
  std::vector<Row> rows_{};
};

/// A cluster of a million takes minutes: three of them are enough for a median.
void measure_growth(Bench& bench, std::uint64_t count) {
  auto rows = Growth(count).run();
  std::uint64_t runs = bench.options().runs;
  if (count == kMost) runs = std::min<std::uint64_t>(runs, 3);
  for (std::uint64_t run = 1; run < runs; ++run) {
    const auto again = Growth(count).run();
    for (std::size_t i = 0; i < rows.size(); ++i) rows[i].samples.push_back(again[i].samples.front());
  }
  for (auto& row : rows) bench.report().add(std::move(row));
}

}  // namespace

void add_growth_cases(std::vector<Case>& cases) {
  for (const std::uint64_t count : {10'000U, 100'000U, 1'000'000U}) {
    cases.push_back(
        {fmt::format("growth-{}", count), false, [=](Bench& bench) { measure_growth(bench, count); }});
  }
}

}  // namespace processhub::hub_bench
