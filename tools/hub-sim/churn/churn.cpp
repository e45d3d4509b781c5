// A seed is a few episodes. Each begins with a cluster at rest, and is judged when it has come to rest again.
#include "tools/hub-sim/churn/churn.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <stdexcept>
#include <tuple>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/protocol/membership/absences.hpp"
#include "tools/hub-sim/churn/diary.hpp"
#include "tools/hub-sim/swarm/life.hpp"
#include "transport/sim/workers/sim_workers.hpp"

namespace processhub::sim {
namespace churn {
namespace {

using namespace std::chrono_literals;

using Names = std::vector<std::string>;
using States = std::map<std::string, Entries>;

constexpr int kHosts = 9;
constexpr Duration kPurgeInterval = 1s;
constexpr Duration kUntilGone = (protocol::Absences::kIntervalsAfterLeave + 3) * kPurgeInterval;
/// Longer than it takes a side of a partition to run all children, or to stop them.
constexpr Duration kApart = 8s;
constexpr std::array kChildren{"diary-0", "diary-1", "diary-2", "merging-0", "merging-1", "merging-2"};

class Churn {
 public:
  Churn(std::uint64_t seed, const SwarmOptions& options, const Trace::Sink& sink)
      : rng_(seed * 0x9FB21C651E98DF25ULL + 0x2545F4914F6CDD1DULL),
        quorum_(rng_.pick(Names{"divergence", "divergence", "static_quorum", "dynamic_quorum",
                                "majority_quorum", "majority_quorum"})),
        size_(static_cast<int>(rng_.between(std::int64_t{3}, std::int64_t{5}))),
        initial_size_(rng_.chance(0.5) ? size_ : 1),
        plan_(draw_plan(options)),
        life_(plan_, options, sink, classes()) {}

  SwarmResult run(std::uint64_t seed) {
    const bool has_latecomer = quorum_ == "divergence" && rng_.chance(0.3);
    if (has_latecomer) boot_first_node_alone();
    while (std::ssize(running()) < size_) boot(new_name());
    for (int left = 3; left > 0 && come_to_rest(); --left) {
      write_at(running().front());
      (this->*rng_.pick(std::vector{&Churn::partition, &Churn::restart_alone, &Churn::restart_alone,
                                    &Churn::leave_beside_crash, &Churn::replace, &Churn::restart}))();
    }
    if (come_to_rest() && stops_.by_user != 0) cluster().report("I35", "a worker has heard on_stop(user)");
    auto result = life_.result();
    result.seed = seed;
    result.setup = fmt::format("a churn: {} nodes, {}, initial size {}, faults [{}]", size_, quorum_,
                               initial_size_, plan_.faults.str());
    return result;
  }

 private:
  /// The numbers that the incarnations of one name have had, and its address.
  struct Machine {
    std::string host{};
    std::uint64_t lowest = 1'000;
    std::uint64_t highest = 1'000;
  };

  SimCluster& cluster() { return life_.cluster(); }
  bool counts_votes() const { return quorum_ == "majority_quorum"; }

  Plan draw_plan(const SwarmOptions& options) {
    Plan plan{.seed = rng_.next()};
    plan.options = {{"store", "simulated"}, {"purge_interval", "1s"}, {"partition_tolerance", quorum_}};
    if (quorum_ == "static_quorum")
      plan.options.emplace_back("partition_tolerance.quorum_size", std::to_string(size_ / 2 + 1));
    else if (quorum_ != "divergence")
      plan.options.emplace_back("partition_tolerance.initial_cluster_size", std::to_string(initial_size_));
    if (rng_.chance(0.3)) plan.options.emplace_back("migration", "hot_swap");
    if (rng_.chance(0.2)) plan.options.emplace_back("synchronization", "gossip");
    if (rng_.chance(0.2)) plan.options.emplace_back("takeover_delay", "2s");
    plan.faults.delay_max = rng_.pick(std::vector<Duration>{200us, 2ms, 20ms});
    if (rng_.chance(0.3)) plan.faults.pub_loss = 0.1;
    if (rng_.chance(0.3)) plan.faults.reorder = 0.05;
    if (rng_.chance(0.5)) plan.clocks = 1000s;
    for (const auto& [name, value] : options.faults)
      if (auto set = plan.faults.set(name, value); !set) throw std::invalid_argument(set.error().message);
    return plan;
  }

  std::shared_ptr<UserClasses> classes() {
    auto all = std::make_shared<UserClasses>();
    all->types.add<Diary>("diary", [this] { return std::make_unique<Diary>(stops_); });
    all->types.add<MergingDiary>("merging", [this] { return std::make_unique<MergingDiary>(stops_); });
    return all;
  }

  // -- nodes

  Names running() {
    Names names;
    for (const auto* node : cluster().running_nodes()) names.push_back(node->name());
    return names;
  }

  /// Half of the names look like a default name. `host`: of the node that it replaces; empty: a new one.
  std::string new_name(std::string host = {}) {
    auto name = fmt::format("{}{}", static_cast<char>('a' + rng_.below(26)), machines_.size());
    if (rng_.chance(0.5)) name += "-7-1";
    machines_[name] = {host.empty() ? fmt::format("host{}", hosts_++) : std::move(host)};
    return name;
  }

  /// The machine's clock may have gone back since its last start.
  void boot(const std::string& name) {
    auto& machine = machines_.at(name);
    Names seeds;
    for (int host = 0; host < kHosts; ++host) seeds.push_back(fmt::format("host{}", host));
    const auto declare = [](HubConfig& config) {
      for (const std::string id : kChildren)
        config.static_children.push_back({.id = id, .type = id.substr(0, id.find('-'))});
    };
    cluster().add_node(name, seeds, machine.host, declare,
                       rng_.chance(0.3) ? --machine.lowest : ++machine.highest);
  }

  void leave(const std::string& name) {
    cluster().leave(name);
    if (!cluster().run_until([&] { return !cluster().node(name).running(); }, 30s) && life_.unbroken())
      cluster().report("I36", name + " does not leave");
  }

  /// True: it has left gracefully.
  bool end(const std::string& name) {
    if (rng_.chance(0.5)) return leave(name), true;
    cluster().crash(name, rng_.chance(0.7) ? SimNetwork::Detach::closed : SimNetwork::Detach::silent);
    return false;
  }

  bool come_to_rest() {
    for (const auto* node : cluster().nodes())
      if (node->life() == NodeLife::terminated && life_.unbroken())
        cluster().report("I34", node->id().str() + " has ended itself: " + node->why_terminated());
    return life_.settle();
  }

  // -- children

  /// Null: it has no answer.
  const Operation* call(const std::string& node, const std::string& id, const char* message, Bytes body) {
    const auto& operation = cluster().call(node, id, message, std::move(body), 3s);
    cluster().run_until([&] { return operation.done(); }, 5s);
    return operation.ok() ? &operation : nullptr;
  }

  void write_at(const std::string& node) {
    for (const auto* id : kChildren)
      if (rng_.chance(0.4)) call(node, id, "write", encode(Write{++entries_}));
  }

  /// Only to children that have worked on that side, so that the copy which stays is the same.
  void write_during_meeting(const std::string& node, States& states) {
    std::vector<std::tuple<const Operation*, Entries*, std::uint32_t>> writes;
    for (int round = rng_.chance(0.5) ? 0 : 60; round > 0; --round) {
      for (auto& [id, state] : states) {
        if (state.empty()) continue;
        ++entries_;
        writes.emplace_back(&cluster().call(node, id, "write", encode(Write{entries_}), 5s), &state,
                            entries_);
      }
      cluster().run_for(rng_.between(Duration(100us), Duration(10ms)));
    }
    for (const auto& [write, state, entry] : writes) {
      cluster().run_until([write] { return write->done(); }, 10s);
      if (write->ok()) state->insert(entry);
    }
  }

  /// Of the children that answer.
  States read_at(const std::string& node) {
    States states;
    for (const auto* id : kChildren)
      if (const auto* read = call(node, id, "read", encode(Read{})))
        states[id] = decode<Entries>(read->answer).value();
    return states;
  }

  bool runs_children(const Names& side) {
    return std::ranges::any_of(cluster().workers().activations, [&](const Activation& one) {
      return one.up && one.live() && std::ranges::count(side, one.node.name()) != 0;
    });
  }

  void expect_all_children(const char* when) {
    if (come_to_rest() && read_at(running().front()).size() != kChildren.size() && life_.unbroken())
      cluster().report("I36", fmt::format("not all children answer {}", when));
  }

  // -- episodes

  /// The two sides have been apart until now. I35: work is never thrown away for an unused copy.
  void meet(const Names& small, const Names& large) {
    cluster().run_for(kApart);
    if (counts_votes() && runs_children(small) && runs_children(large))
      return cluster().report("I36", fmt::format("{} and {} both have a majority", small, large));
    if (quorum_ != "divergence") return cluster().heal_all(), expect_all_children("after a partition");
    for (const auto* side : {&small, &large})
      if (rng_.chance(0.6)) write_at(side->front());
    auto of_small = read_at(small.front());
    auto of_large = read_at(large.front());
    cluster().heal_all();
    if (large.size() > small.size()) write_during_meeting(large.front(), of_large);
    if (!come_to_rest()) return;
    auto now = read_at(large.front());
    for (const std::string id : kChildren) {
      const auto& one = of_small[id];
      const auto& other = of_large[id];
      auto both = one;
      both.insert(other.begin(), other.end());
      const bool keeps_all = id.starts_with("merging") || one.empty() || other.empty();
      const bool holds =
          keeps_all ? now[id] == both : now[id] == other || (small.size() == large.size() && now[id] == one);
      if (!holds && life_.unbroken())
        cluster().report("I35", fmt::format("{} had {} on {} and {} on {}, and has {} now", id, one, small,
                                            other, large, now[id]));
    }
  }

  void boot_first_node_alone() {
    const auto first = new_name();
    boot(first);
    cluster().run_for(3s);
    Names others;
    while (std::ssize(others) + 1 < size_) boot(others.emplace_back(new_name()));
    cluster().split({first}, others);
    meet({first}, others);
  }

  void partition() {
    auto large = running();
    rng_.shuffle(large);
    const Names small(large.end() - static_cast<std::ptrdiff_t>(1 + rng_.below(large.size() / 2)),
                      large.end());
    large.resize(large.size() - small.size());
    cluster().split(small, large);
    meet(small, large);
  }

  void restart_alone() {
    auto others = running();
    const auto name = rng_.pick(others);
    std::erase(others, name);
    end(name);
    cluster().run_for(rng_.pick(std::vector<Duration>{0s, 300ms, 4s}));
    boot(name);
    cluster().split({name}, others);
    meet({name}, others);
  }

  /// At once, so the others may not have noticed its end.
  void restart() {
    const auto name = rng_.pick(running());
    const auto before = read_at(name);
    const bool has_left = end(name);
    boot(name);
    expect_all_children("after a restart");
    if (has_left && life_.unbroken() && read_at(name) != before)
      cluster().report("I35", "a state has changed in the graceful restart of " + name);
  }

  /// I36: a graceful stop is not more dangerous than a crash.
  void leave_beside_crash() {
    auto names = running();
    rng_.shuffle(names);
    leave(names[0]);
    cluster().run_for(rng_.pick(std::vector<Duration>{0s, 1s, 3s}));
    cluster().crash(names[1]);
    boot(names[0]);
    if (quorum_ == "divergence" || quorum_ == "static_quorum" || (counts_votes() && initial_size_ == size_))
      expect_all_children("when a node has crashed during the restart of another");
    boot(names[1]);
  }

  /// I34: nothing waits for a node that is gone.
  void replace() {
    const auto name = rng_.pick(running());
    const bool has_left = end(name);
    const bool takes_address = rng_.chance(0.5);
    boot(new_name(takes_address ? machines_.at(name).host : ""));
    if (!come_to_rest()) return;
    if (!has_left && !(takes_address && name.ends_with("-7-1"))) {
      const auto knows_it = [&](const std::string& node) {
        return std::ranges::count(cluster().node(node).cluster().nodes, name,
                                  [](const NodeInfo& one) { return one.id.name(); }) != 0;
      };
      const auto all = running();
      const auto witness = std::ranges::find_if(all, knows_it);
      if (witness == all.end()) return cluster().report("I34", name + " has crashed, and nobody expects it");
      cluster().forget(*witness, name);
    }
    cluster().run_for(kUntilGone);
    for (const auto* node : cluster().running_nodes()) {
      const auto is_it = [&](std::string_view one) { return one.substr(0, one.find('/')) == name; };
      const bool is_listed = std::ranges::any_of(node->cluster().nodes,
                                                 [&](const NodeInfo& one) { return is_it(one.id.name()); });
      if ((is_listed || std::ranges::any_of(node->view().seats, is_it)) && life_.unbroken())
        cluster().report("I34", fmt::format("{} is gone, and {} still {} it", name, node->name(),
                                            is_listed ? "lists" : "counts"));
    }
  }

  Rng rng_;
  const std::string quorum_;
  const int size_;
  const int initial_size_;
  Stops stops_{};
  Plan plan_;
  Life life_;
  std::map<std::string, Machine> machines_{};
  int hosts_ = 0;
  std::uint32_t entries_ = 0;
};

}  // namespace
}  // namespace churn

SwarmResult run_churn(std::uint64_t seed, const SwarmOptions& options, const Trace::Sink& sink) {
  return churn::Churn(seed, options, sink).run(seed);
}

}  // namespace processhub::sim
