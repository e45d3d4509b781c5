#include "transport/sim/engine/sim_cluster.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/api/trace_mark.hpp"
#include "core/base/check.hpp"
#include "core/base/hash.hpp"
#include "core/protocol/registry/shared_pools.hpp"
#include "transport/sim/engine/checker_switch.hpp"

namespace processhub::sim {

using namespace protocol;

namespace {

/// Of a node that took over another's address, that address.
HostId host_of(SimCluster& cluster, std::string_view name) {
  return cluster.has_node(name) ? cluster.node(name).host() : cluster.network().host(name);
}

}  // namespace

SimCluster::SimCluster(ClusterOptions options)
    : options_(std::move(options)),
      faults_(options_.faults),
      rng_(options_.seed),
      network_(scheduler_, rng_.fork(), faults_),
      operations_(scheduler_, {[this](Operation& done) {
                                 if (has_node(done.node.name()))
                                   done.paused_after = node(done.node.name()).paused_for();
                                 for (auto* observer : observers_) observer->on_completed(done);
                               },
                               [this](std::string what) { report("I6", std::move(what)); }}) {
  costly_checks_enabled = true;
  trace_generator = Rng(options_.seed).next() | 1U;
  if (!options_.make_core) options_.make_core = hub_core_factory(options_.strategies);
  if (options_.store) store_ = std::make_shared<SharedStore>(options_.seed * 0x9E3779B97F4A7C15ULL);
  if (options_.lean) pools_ = std::make_shared<protocol::SharedPools>();
}

SimCluster::~SimCluster() { trace_generator = 0; }

// -- time

void SimCluster::run_for(Duration duration) {
  const auto limit = now() + std::min(duration, kLongestRun);
  while (violations_.empty() && scheduler_.run_next(limit)) continue;
}

bool SimCluster::run_until(const std::function<bool()>& done, Duration limit) {
  const auto end = now() + std::min(limit, kLongestRun);
  while (violations_.empty()) {
    if (done()) return true;
    if (!scheduler_.run_next(end)) return violations_.empty() && done();
  }
  return false;
}

// -- nodes

SimNode& SimCluster::add_node(const std::string& name, const std::vector<std::string>& seeds,
                              const std::string& host, const std::function<void(HubConfig&)>& adjust,
                              std::uint64_t life) {
  auto config = options_.config;
  config.seeds.clear();
  for (const auto& seed : seeds) config.seeds.push_back(router_endpoint(seed));
  if (adjust) adjust(config);
  const auto store = without_store_.contains(name) ? nullptr : store_;
  const SimNode::Services services{
      scheduler_, network_,      faults_, log_,  options_.make_core,          options_.classes.get(),
      *this,      options_.lean, pools_,  store, next_version_.contains(name)};
  auto& slot = nodes_[name];
  if (slot) retired_.push_back(std::move(slot));
  slot =
      std::make_unique<SimNode>(services, name, host.empty() ? name : host, std::move(config), rng_.fork());
  note("boot " + name);
  auto& lives = lives_[name];
  lives = life != 0 ? life : lives + 1;
  slot->boot(lives, rng_.between(Duration(0), options_.clock_spread));
  return *slot;
}

SimClient& SimCluster::add_client(const std::string& name, const std::vector<std::string>& nodes,
                                  bool one_node) {
  if (has_node(name)) throw std::invalid_argument(fmt::format("'{}' is the name of a node", name));
  note("client " + name);
  // Its luck is its own: nodes have the same with and without clients.
  clients_[name] = std::make_unique<SimClient>(scheduler_, network_, name, nodes,
                                               Rng(options_.seed ^ hash64(name)), one_node);
  return *clients_[name];
}

SimNode& SimCluster::node(std::string_view name) {
  auto found = nodes_.find(name);
  if (found == nodes_.end()) throw std::invalid_argument(fmt::format("there is no node '{}'", name));
  return *found->second;
}

std::vector<const SimNode*> SimCluster::nodes() const {
  std::vector<const SimNode*> out;
  for (const auto& [name, node] : nodes_) out.push_back(node.get());
  return out;
}

std::vector<const SimNode*> SimCluster::running_nodes() const {
  std::vector<const SimNode*> out;
  for (const auto& [name, node] : nodes_) {
    if (node->running()) out.push_back(node.get());
  }
  return out;
}

const SimNode* SimCluster::find(NodeId id) const {
  auto found = nodes_.find(id.name());
  return found != nodes_.end() && found->second->running() && found->second->id() == id ? found->second.get()
                                                                                        : nullptr;
}

// -- faults

void SimCluster::note(const std::string& text) {
  for (auto* observer : observers_) observer->on_note(text);
}

void SimCluster::crash(std::string_view name, SimNetwork::Detach how) {
  note(fmt::format("{} {}", how == SimNetwork::Detach::silent ? "vanish" : "crash", name));
  node(name).crash(how);
}

void SimCluster::restart(std::string_view name) {
  note(fmt::format("restart {}", name));
  auto& target = node(name);
  target.crash(SimNetwork::Detach::closed);
  target.boot(++lives_.find(name)->second, rng_.between(Duration(0), options_.clock_spread));
}

void SimCluster::pause(std::string_view name) {
  note(fmt::format("pause {}", name));
  node(name).pause();
}

void SimCluster::resume(std::string_view name) {
  note(fmt::format("resume {}", name));
  node(name).resume();
}

void SimCluster::slow(std::string_view name, Duration slowness) {
  note(fmt::format("slow {} {}", name, format_duration(slowness)));
  node(name).slow(slowness);
}

void SimCluster::jump_clock(std::string_view name, Duration ahead) {
  note(fmt::format("clock of {} jumps {}", name, format_duration(ahead)));
  node(name).jump_clock(ahead);
}

void SimCluster::cut(std::string_view from, std::string_view to) {
  note(fmt::format("cut {} -> {}", from, to));
  network_.cut(host_of(*this, from), host_of(*this, to));
}

void SimCluster::cut_both(std::string_view a, std::string_view b) {
  note(fmt::format("cut {} - {}", a, b));
  network_.cut(host_of(*this, a), host_of(*this, b));
  network_.cut(host_of(*this, b), host_of(*this, a));
}

void SimCluster::split(const std::vector<std::string>& left, const std::vector<std::string>& right) {
  note(fmt::format("split {} | {}", fmt::join(left, " "), fmt::join(right, " ")));
  for (const auto& a : left) {
    for (const auto& b : right) {
      network_.cut(host_of(*this, a), host_of(*this, b));
      network_.cut(host_of(*this, b), host_of(*this, a));
    }
  }
}

void SimCluster::heal(std::string_view a, std::string_view b) {
  note(fmt::format("heal {} - {}", a, b));
  network_.heal(host_of(*this, a), host_of(*this, b));
  network_.heal(host_of(*this, b), host_of(*this, a));
}

void SimCluster::heal_all() {
  note("heal");
  network_.heal_all();
}

// -- what happened

void SimCluster::report(std::string invariant, std::string what) {
  if (!checkers_enabled) return;
  note(fmt::format("VIOLATION of {}: {}", invariant, what));
  violations_.push_back({now(), std::move(invariant), std::move(what)});
}

void SimCluster::on_event(const SimNode& node, const Event& event) {
  for (auto* observer : observers_) observer->on_event(node, event);
}

void SimCluster::on_turn(const SimNode& node) {
  for (auto* observer : observers_) observer->on_turn(node);
}

void SimCluster::on_life(const SimNode& node) {
  if (!node.running()) operations_.on_node_ended(node.id());
  for (auto* observer : observers_) observer->on_life(node);
}

void SimCluster::on_effect(const SimNode& node, const Effect& effect) {
  for (auto* observer : observers_) observer->on_effect(node, effect);
  operations_.on_effect(node.id(), effect);
}

bool has_table(const SimCluster& cluster, const protocol::ChildRecord& child) {
  return std::ranges::any_of(cluster.nodes(), [&](const SimNode* node) {
    const auto type = node->user_types() ? node->user_types()->find(child.spec->spec.kind->type) : nullptr;
    return type && type->has_table;
  });
}

bool is_entity(const SimCluster& cluster, std::string_view id) {
  return std::ranges::any_of(cluster.nodes(), [&](const SimNode* node) {
    return node->user_types() &&
           declared_entities(*node->user_types(), node->config()).value().contains(entity_type_in(id));
  });
}

}  // namespace processhub::sim
