// What strategies of the other kinds must do, whoever wrote them. (testing_distribution.cpp has the first
// kind.)
#include <string>
#include <vector>

#include <fmt/format.h>

#include "core/base/hash.hpp"
#include "transport/sim/testkit/testing_life.hpp"

namespace processhub::testing {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr const char* kNetworks[] = {"", "loss=0.03 delay_max=20ms"};

/// A cluster with this strategy, for one kind of network.
LifeOptions life_with(const StrategyCase& what, StrategyChoice HubConfig::*kind, const char* network) {
  LifeOptions life;
  life.strategies = what.strategies;
  life.config.*kind = what.choice;
  life.children = some_children();
  life.faults = network;
  return life;
}

/// `scenario` on each kind of network.
template <class Scenario>
Verdict on_networks(const StrategyCase& what, StrategyChoice HubConfig::*kind, Scenario scenario) {
  for (const auto* network : kNetworks) {
    ClusterLife life(life_with(what, kind, network));
    if (const Problem wrong = scenario(life)) return Verdict("in a cluster: " + *wrong);
  }
  return {};
}

// -- redundancy

/// Of one child with these owners.
Problem roles(const Redundancy& one, const Redundancy& other, const std::vector<NodeId>& owners) {
  const ChildKey child{"shop-1/child-1", hash64("shop-1/child-1")};
  std::size_t active = 0;
  for (const auto owner : owners) {
    const auto role = one.role_of(owner, child, owners);
    if (role != other.role_of(owner, child, owners)) return "role_of() does not return the same on all nodes";
    if (role == Role::none) return fmt::format("{} is an owner, and has no role", owner.name());
    active += role == Role::active ? 1 : 0;
  }
  if (active == 0) return "none of its owners is active";
  if (one.one_active() && active > 1)
    return fmt::format("one_active() is true, but {} instances are active", active);
  return {};
}

Problem replicas_and_roles(const Maker<Redundancy>& maker) {
  const auto one = maker.fresh();
  const auto other = maker.fresh();
  for (unsigned nodes = 1; nodes < 1U << kNodes; ++nodes) {
    const auto view = view_of(nodes);
    auto later = view;
    later.self = view.members.back().id;
    later.now = std::chrono::hours(1);
    const auto at = "among " + names_of(view) + ": ";
    const auto replicas = one->replicas(view);
    if (replicas == 0) return at + "replicas() is 0";
    if (other->replicas(later) != replicas)
      return at + fmt::format("one node wants {} replicas, another one {}", replicas, other->replicas(later));
    if (one->singleton() && replicas > 1)
      return at + fmt::format("singleton() is true, and replicas() is {}", replicas);
    std::vector<NodeId> owners;
    for (auto member = view.members.rbegin(); member != view.members.rend(); ++member)
      if (owners.size() < replicas) owners.push_back(member->id);
    if (auto wrong = roles(*one, *other, owners)) return at + *wrong;
  }
  return {};
}

// -- migration

Problem plan_is_complete(const Maker<Migration>& maker) {
  const auto plan = maker.fresh()->plan();
  if (!plan.hot) return {};
  if (plan.data_wait <= Duration(0)) return "plan(): hot, and data_wait is 0: no worker could save its state";
  if (plan.timeout <= Duration(0)) return "plan(): hot, and timeout is 0: no target could get ready";
  return {};
}

/// Children are called while they move, and counted.
class MoveScenario {
 public:
  MoveScenario(ClusterLife& life, bool keeps_state) : life_(life), keeps_state_(keeps_state) {}

  Problem run() {
    auto& cluster = life_.cluster();
    if (auto wrong = life_.begin(3)) return wrong;
    if (auto wrong = during("a join", [&] { cluster.add_node(node_name(3)); })) return wrong;
    const auto& id = life_.children().front().id;
    const auto target = cluster.runs_on(id).front() == node_name(0) ? node_name(1) : node_name(0);
    Result<void> moved{};
    if (auto wrong = during("migrate", [&] { moved = cluster.migrate(node_name(0), id, target); }))
      return wrong;
    if (!moved) return "migrate: " + moved.error().message;
    if (cluster.runs_on(id) != std::vector<std::string>{target})
      return fmt::format("after migrate: {} does not run on {}", id, target);
    return during("a leave", [&] { cluster.begin_leave(node_name(2)); });
  }

 private:
  template <class Change>
  Problem during(const std::string& what, Change change) {
    std::vector<Pending<Total>> open;
    const auto call_all = [&] {
      for (const auto& child : life_.children())
        open.push_back(life_.cluster().begin_call<Total>(node_name(0), child.id, Add{1}, seconds(20)));
      ++called_;
    };
    call_all();
    change();
    for (int i = 0; i < 5; ++i) {
      call_all();
      life_.cluster().run_for(milliseconds(5));
    }
    if (auto wrong = life_.all_run("after " + what)) return wrong;
    for (const auto& call : open) {
      if (!call.ready()) return "a call during " + what + " has no answer";
      if (!call.result()) return "a call failed during " + what + ": " + call.result().error().message;
    }
    for (const auto& child : life_.children()) {
      const auto total = life_.cluster().worker<Keeper>(child.id)->state().total;
      if (keeps_state_ && total != called_)
        return fmt::format("after {}: {} was asked to add 1 {} times, and has {}", what, child.id, called_,
                           total);
    }
    return {};
  }

  ClusterLife& life_;
  bool keeps_state_;
  std::int64_t called_ = 0;
};

// -- synchronization

Problem forgets_nothing(ClusterLife& life) {
  auto& cluster = life.cluster();
  cluster.faults("pub_loss=0.3");
  if (auto wrong = life.run()) return "publications are lost: " + *wrong;
  // node-1, node-2 and node-4 are there.
  cluster.split({node_name(0), node_name(1)}, {node_name(3)});
  cluster.run_for(seconds(10));
  const auto& id = life.children().front().id;
  if (const auto edited = cluster.update_metadata(node_name(0), id, {{"told", "yes"}}); !edited)
    return "metadata during a network partition: " + edited.error().message;
  cluster.heal();
  if (auto wrong = life.all_run("after a partition of node-4")) return wrong;
  const auto known = cluster.lookup(node_name(3), id);
  if (!known || known->spec.metadata.count("told") == 0)
    return "after a partition of node-4: node-4 has missed a metadata update made during the partition";
  return {};
}

// -- partition tolerance

Problem needs_what_can_be(const Maker<PartitionTolerance>& maker) {
  const auto one = maker.fresh();
  const auto other = maker.fresh();
  const auto plan = one->plan();
  for (std::size_t present = 1; present <= kNodes; ++present) {
    for (const bool formed : {false, true}) {
      const QuorumView view{NodeId::of(node_name(0), 1), present, formed, formed ? kNodes : 0,
                            formed ? present : 0};
      auto elsewhere = view;
      elsewhere.self = NodeId::of(node_name(1), 1);
      const auto needed = one->needed(view);
      if (needed != other->needed(elsewhere)) return "needed() does not return the same on all nodes";
      if (needed > 0 && plan.lease <= Duration(0))
        return fmt::format("needed() is {}, and plan().lease is 0, which asks for no quorum", needed);
      if (present == kNodes && needed > kNodes)
        return fmt::format("all {} nodes are there, and needed() is {}", kNodes, needed);
    }
  }
  return {};
}

/// Whether a side refuses a start for want of a quorum.
bool is_partitioned(Cluster& cluster, const std::string& node) {
  const auto started = cluster.start(node, {{.id = "new-on-" + node, .type = Keeper::kType}});
  return !started && started.error().code == ErrorCode::partitioned;
}

Problem one_side(ClusterLife& life, const std::vector<std::string>& nodes) {
  auto& cluster = life.cluster();
  std::size_t running = 0;
  for (const auto& node : nodes) running += cluster.children_on(node).size();
  const bool partitioned = is_partitioned(cluster, nodes.front());
  if (partitioned && running > 0)
    return fmt::format("{} refuses starts, and its side runs {} children", nodes.front(), running);
  if (!partitioned && running != life.children().size())
    return fmt::format("the side of {} has a quorum, and runs {} of {} children", nodes.front(), running,
                       life.children().size());
  return {};
}

Problem lives_through_a_cut(ClusterLife& life) {
  if (auto wrong = life.begin(kNodes)) return wrong;
  auto& cluster = life.cluster();
  const std::vector<std::string> large{node_name(0), node_name(1), node_name(2)};
  const std::vector<std::string> small{node_name(3), node_name(4)};
  cluster.split(large, small);
  // Not only at rest: a lease has to end before anything is taken over.
  cluster.run_for(seconds(10));
  if (const auto quiet = cluster.settle(std::chrono::minutes(1)); !quiet)
    return "while two nodes are partitioned from the rest: " + quiet.str();
  for (const auto& side : {small, large})
    if (auto wrong = one_side(life, side)) return "while two nodes are partitioned from the rest: " + *wrong;
  cluster.heal();
  return life.all_run("after the partition");
}

}  // namespace

Verdict check_redundancy(const StrategyCase& what) {
  const Maker<Redundancy> maker(what.strategies, what.choice, &HubConfig::redundancy,
                                &StrategySet::redundancy);
  if (auto wrong = maker.options()) return Verdict(*wrong);
  if (auto wrong = replicas_and_roles(maker)) return Verdict(*wrong);
  return on_networks(what, &HubConfig::redundancy, [](ClusterLife& life) { return life.run(); });
}

Verdict check_migration(const StrategyCase& what) {
  const Maker<Migration> maker(what.strategies, what.choice, &HubConfig::migration, &StrategySet::migration);
  if (auto wrong = maker.options()) return Verdict(*wrong);
  if (auto wrong = plan_is_complete(maker)) return Verdict(*wrong);
  const auto plan = maker.fresh()->plan();
  return on_networks(what, &HubConfig::migration, [&](ClusterLife& life) {
    return MoveScenario(life, plan.hot && plan.hand_over_state).run();
  });
}

Verdict check_synchronization(const StrategyCase& what) {
  const Maker<Synchronization> maker(what.strategies, what.choice, &HubConfig::synchronization,
                                     &StrategySet::synchronization);
  if (auto wrong = maker.options()) return Verdict(*wrong);
  return on_networks(what, &HubConfig::synchronization, forgets_nothing);
}

Verdict check_partition_tolerance(const StrategyCase& what) {
  const Maker<PartitionTolerance> maker(what.strategies, what.choice, &HubConfig::partition_tolerance,
                                        &StrategySet::partition_tolerance);
  if (auto wrong = maker.options()) return Verdict(*wrong);
  if (auto wrong = needs_what_can_be(maker)) return Verdict(*wrong);
  return on_networks(what, &HubConfig::partition_tolerance, lives_through_a_cut);
}

}  // namespace processhub::testing
