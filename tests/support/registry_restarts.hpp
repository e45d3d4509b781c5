// Simulated clusters with `registry_file` that restart in part or as a whole, from old or missing files, and
// after torn writes. See I33 in docs/internals/testing.md.
#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <stdexcept>
#include <string>
#include <vector>

#include "transport/sim/checks/quiet_checks.hpp"
#include "transport/sim/checks/safety_checks.hpp"

namespace processhub::test {

class RegistryRestarts {
 public:
  explicit RegistryRestarts(std::uint64_t seed) : rng_(seed), cluster_(options(seed)) {
    names_.resize(3 + seed % 3);
  }

  /// The violation; empty: there is none.
  std::string run() try {
    for (const auto& name : names_) cluster_.add_node(name, names_);
    settle();
    for (int round = 0; round < 4; ++round) {
      change_children(12);
      const auto backed_up = rng_.pick(names_);
      backups_[backed_up] = cluster_.node(backed_up).registry_file()->rows();
      change_children(6);
      rng_.chance(0.3) ? restart_one() : rng_.chance(0.3) ? begin_again_without_file() : restart_all();
      check_children();
    }
    return {};
  } catch (const std::runtime_error& violation) {
    return violation.what();
  }

 private:
  static constexpr int kIds = 14;

  struct Known {
    Uid uid{};
    Metadata metadata{};
    bool durable = false;
  };

  static sim::ClusterOptions options(std::uint64_t seed) {
    sim::ClusterOptions out{.seed = seed, .store = seed % 2 == 0};
    out.config.registry_file = "simulated";
    if (seed % 4 >= 2) out.config.synchronization.name = "gossip";
    if (seed % 5 == 0 && !out.store) out.config.redundancy = {"replication", {}};
    if (seed % 7 < 3) out.faults.delay_max = std::chrono::milliseconds(20);
    return out;
  }
  static void require(bool holds, const std::string& otherwise) {
    if (!holds) throw std::runtime_error("I33: " + otherwise);
  }
  void settle() {
    if (const auto problem = quiet_.wait(std::chrono::minutes(1), std::chrono::seconds(1)))
      throw std::runtime_error(problem->invariant + ": " + problem->what);
  }
  void await(const sim::Operation& operation) {
    cluster_.run_until([&] { return operation.done(); }, std::chrono::seconds(30));
    require(operation.ok() && operation.started.errors().empty() && operation.stopped.errors().empty(),
            "request #" + std::to_string(operation.number) + " has failed");
  }

  /// Few ids, so that many are stopped and started again.
  void change_children(int count) {
    for (int i = 0; i < count; ++i) {
      const auto& node = *rng_.pick(cluster_.running_nodes());
      const auto id = "c" + std::to_string(rng_.below(kIds));
      if (!live_.contains(id)) {
        const bool durable = cluster_.store() != nullptr && rng_.chance(0.3);
        await(cluster_.start(node.name(),
                             {{.id = id, .type = durable ? "ledger" : "counter", .durable = durable}}));
        live_[id] = {node.registry().at(id)->spec->uid, {}, durable};
      } else if (rng_.chance(0.3)) {
        await(cluster_.metadata(node.name(), id, live_[id].metadata = {{"n", std::to_string(rng_.next())}}));
      } else {
        await(cluster_.erase(node.name(), StopBy::ids, {id}));
        stopped_.insert(live_.extract(id).mapped().uid);
      }
      cluster_.run_for(std::chrono::milliseconds(100));
    }
  }

  void restart(const std::string& name, bool may_have_old_file) {
    if (may_have_old_file && backups_.contains(name) && rng_.chance(0.5))
      cluster_.node(name).registry_file()->rows() = backups_.at(name);
    cluster_.restart(name);
  }

  void restart_one() {
    const auto name = rng_.pick(names_);
    cluster_.crash(name);
    settle();
    change_children(8);
    const auto before = cluster_.workers().activations.size();
    restart(name, true);
    settle();
    check_starts_since(before);
  }

  /// Only the last node to end is sure to know everything.
  void restart_all() {
    auto order = names_;
    rng_.shuffle(order);
    const auto witness = order.back();
    cluster_.crash(order.front());
    settle();
    change_children(8);
    end_all(order);
    rng_.shuffle(order);
    const bool together = rng_.chance(0.7);
    const auto before = cluster_.workers().activations.size();
    for (const auto& name : order) {
      restart(name, name != witness);
      if (!together) cluster_.run_for(rng_.between({}, std::chrono::seconds(8)));
    }
    settle();
    if (together) check_starts_since(before);
  }

  /// A node with a new disk returns first, and the program starts all its children again. Those that the
  /// other files bring must not end them.
  void begin_again_without_file() {
    auto order = names_;
    rng_.shuffle(order);
    const auto witness = order.back();
    cluster_.crash(order[1]);
    settle();
    change_children(8);
    end_all(order);
    const auto first = order.front();
    cluster_.node(first).registry_file()->rows().clear();
    cluster_.restart(first);
    settle();
    for (int number = 0; number < kIds; ++number) {
      const auto id = "c" + std::to_string(number);
      if (cluster_.node(first).registry().contains(id) || rng_.chance(0.2)) continue;
      await(cluster_.start(first, {{.id = id, .type = "counter"}}));
      live_[id] = {cluster_.node(first).registry().at(id)->spec->uid};
    }
    rng_.shuffle(order);
    for (const auto& name : order) {
      if (name != first) restart(name, name != witness);
      if (rng_.chance(0.5)) cluster_.run_for(rng_.between({}, std::chrono::seconds(8)));
    }
    settle();
  }

  void end_all(const std::vector<std::string>& order) {
    if (rng_.chance(0.3)) {
      for (const auto& name : order) {
        if (cluster_.node(name).running()) cluster_.leave(name);
        cluster_.run_until([&] { return !cluster_.node(name).running(); }, std::chrono::minutes(1));
      }
      return;
    }
    cluster_.run_for(std::chrono::seconds(1));
    // The crash may tear the writes of these children, so each may or may not come back.
    for (int i = 0; i < 5; ++i) {
      cluster_.start(order.back(), {{.id = "torn" + std::to_string(rng_.next()), .type = "counter"}});
      cluster_.run_for(rng_.between({}, std::chrono::milliseconds(200)));
    }
    for (const auto& name : order) cluster_.crash(name);
  }

  void check_starts_since(std::size_t first) const {
    const auto& all = cluster_.workers().activations;
    for (auto at = first; at < all.size(); ++at)
      require(!stopped_.contains(all[at].uid), all[at].id + " was stopped, and has started again");
  }

  void check_children() const {
    const auto& registry = cluster_.node(names_.front()).registry();
    for (const auto& [id, record] : registry)
      require(live_.contains(id) || id.starts_with("torn"), id + " was stopped, and is back");
    for (const auto& [id, known] : live_) {
      require(registry.contains(id),
              id + (known.durable ? " is durable" : " was not stopped") + ", and is gone");
      const auto& record = *registry.at(id);
      require(record.spec->uid == known.uid, id + " was replaced by an earlier child of its id");
      require(protocol::metadata_of(*record.spec, record.changes.get()) == known.metadata,
              id + " has lost its metadata");
    }
  }

  sim::Rng rng_;
  sim::SimCluster cluster_;
  sim::SafetyChecks safety_{cluster_};
  sim::QuietChecks quiet_{cluster_, safety_};
  std::vector<std::string> names_{"a", "b", "c", "d", "e"};
  std::map<std::string, Known> live_{};
  std::set<Uid> stopped_{};
  std::map<std::string, protocol::RegistryRows> backups_{};
};

}  // namespace processhub::test
