#include "transport/sim/checks/final_checks.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/worker/durable/record.hpp"
#include "processhub/message.hpp"
#include "transport/sim/engine/trace.hpp"
#include "transport/sim/workers/test_workers.hpp"

namespace processhub::sim {
namespace {

/// Codes that promise that the message was not handled.
bool says_not_delivered(ErrorCode code) {
  return code == ErrorCode::no_such_child || code == ErrorCode::overloaded ||
         code == ErrorCode::partitioned || code == ErrorCode::moved || code == ErrorCode::stopped ||
         code == ErrorCode::invalid;
}

std::string where(const SimCluster& cluster, const Handled& handled) {
  const auto& a = cluster.workers().activations[handled.activation];
  return fmt::format("{} worker {} at {}us", a.node.str(), a.serial, handled.when.count());
}

/// Messages of one node to one worker come in the order they were sent in, if the worker was where the node
/// knew it to be when it sent them: then all go the same way. (Behind a move two ways may still be in use.)
std::optional<Violation> order_problem(const SimCluster& cluster) {
  std::map<std::uint64_t, std::size_t> places;
  const auto& log = cluster.workers().handled;
  for (std::size_t i = 0; i < log.size(); ++i) places.emplace(log[i].number, i);
  struct Last {
    std::size_t place = 0;
    std::size_t operation = 0;
  };
  std::map<std::pair<NodeId, std::size_t>, Last> lasts;
  for (const auto& op : cluster.operations()) {
    if (op.message == 0 || !op.listed) continue;
    const auto place = places.find(op.message);
    if (place == places.end()) continue;
    const auto activation = log[place->second].activation;
    const auto& worker = cluster.workers().activations[activation];
    if (worker.node != op.listed->node || worker.serial != op.listed->serial) continue;
    auto& last = lasts[{op.node, activation}];
    if (last.operation != 0 && place->second < last.place) {
      return Violation{
          cluster.now(), "I7",
          fmt::format("{} #{} of {} was handled before #{}: by {}", to_string(op.kind), op.number,
                      op.node.str(), last.operation, where(cluster, log[place->second]))};
    }
    last = {place->second, op.number};
  }
  return {};
}

}  // namespace

std::optional<Violation> passivation_problem(const SimCluster& cluster) {
  for (const auto& a : cluster.workers().activations) {
    if (a.lost_asleep == 0) continue;
    return Violation{
        cluster.now(), "I5",
        fmt::format("{} lost {} while it was passivated on {}", a.id, a.lost_asleep, a.node.str())};
  }
  return {};
}

std::optional<Violation> message_problem(const SimCluster& cluster) {
  std::map<std::uint64_t, const Handled*> handled;
  for (const auto& entry : cluster.workers().handled) {
    auto [first, fresh] = handled.emplace(entry.number, &entry);
    if (!fresh) {
      return Violation{cluster.now(), "I7",
                       fmt::format("message {} was handled twice: by {} and by {}", entry.number,
                                   where(cluster, *first->second), where(cluster, entry))};
    }
  }
  for (const auto& op : cluster.operations()) {
    if (op.kind != OpKind::call || op.message == 0 || !op.done()) continue;
    auto found = handled.find(op.message);
    if (!op.error && found == handled.end()) {
      return Violation{cluster.now(), "I6",
                       fmt::format("call #{} was answered '{}' but nobody handled it", op.number, op.answer)};
    }
    if (op.error && says_not_delivered(op.error->code) && found != handled.end()) {
      return Violation{cluster.now(), "I6",
                       fmt::format("call #{} ended '{}' but was handled by {}", op.number,
                                   describe(*op.error), where(cluster, *found->second))};
    }
  }
  return order_problem(cluster);
}

namespace {

/// More moves are allowed in clusters that balance load or redistribute replicas across zones.
bool moves_more(const SimCluster& cluster) {
  const auto& distribution = cluster.config().distribution;
  const auto rebalance = distribution.options.find("rebalance");
  if (rebalance != distribution.options.end() && rebalance->second == "true") return true;
  const auto running = cluster.running_nodes();
  return cluster.config().redundancy.name != "singularity" &&
         std::any_of(running.begin(), running.end(), [](const auto* n) { return !n->config().zone.empty(); });
}

}  // namespace

std::optional<Violation> moved_without_need(SimCluster& cluster, QuietChecks& quiet, Duration limit) {
  const auto running = cluster.running_nodes();
  if (running.empty() || running.front()->cluster().partitioned || moves_more(cluster)) return {};
  std::vector<std::string> seeds;
  for (const auto* node : running) seeds.push_back(cluster.network().name(node->host()));
  std::set<std::pair<Uid, NodeId>> durable_actives;
  for (const auto& [id, record] : running.front()->registry())
    for (const auto& i : record->instances)
      if (record->spec->spec.kind->durable && i.role == Role::active)
        durable_actives.emplace(record->spec->uid, i.ref.node);
  // A temporary child counts as at rest while its instances still wait for a lease to end.
  const bool has_copies = cluster.config().redundancy.name != "singularity";
  std::set<std::string> may_wait;
  for (const auto& [id, record] : running.front()->registry())
    if (record->spec->spec.kind->restart == Restart::temporary && (has_copies || record->instances.empty()))
      may_wait.insert(id);
  const auto before = cluster.workers().activations.size();
  const auto newcomer = cluster.add_node("newcomer", seeds).id();
  if (!quiet.settle(limit, Duration(0))) return {};  // told already
  const auto& all = cluster.workers().activations;
  for (auto at = before; at < all.size(); ++at) {
    const bool moved = all[at].reason == StartReason::move || all[at].reason == StartReason::takeover;
    if (!moved || all[at].node == newcomer || may_wait.contains(all[at].id)) continue;
    // A durable child changes its role with a new worker.
    if (all[at].role == Role::passive && durable_actives.contains({all[at].uid, all[at].node})) continue;
    return Violation{cluster.now(), "I9",
                     fmt::format("{} was started on {} because {} joined", all[at].id, all[at].node.str(),
                                 newcomer.str())};
  }
  return {};
}

namespace {

std::uint64_t number_in(std::string_view text) {
  std::uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

/// By id, as they run, or as they wait for a node in the store.
std::map<std::string, Entries> ledgers_of(SimCluster& cluster) {
  std::map<std::string, Entries> out;
  for (const auto& [uid, row] : cluster.store()->referee.rows()) {
    const auto record = row.erased || !row.record ? std::nullopt : runtime::decode_record(*row.record);
    if (record) out[row.id] = decode_state<Entries>(record->state).value();
  }
  for (const auto* node : cluster.running_nodes()) {
    node->workers().each([&](const Activation& a, bool up) {
      const auto* ledger = dynamic_cast<const Ledger*>(node->workers().instance(a.serial));
      if (up && ledger != nullptr && a.role != Role::passive) out[a.id] = ledger->entries();
    });
  }
  return out;
}

/// A stop that has removed it, or may have. So may a start that was not done in time, and was undone.
bool removes(const Operation& op, const std::string& id) {
  if (op.kind == OpKind::start && op.touches(id)) return !op.ok() || !op.started.errors().empty();
  if (op.kind != OpKind::stop || !op.touches(id)) return false;
  const auto& children = op.stopped.children;
  return !op.ok() ||
         std::any_of(children.begin(), children.end(), [&](const ChildStopped& c) { return c.id == id; });
}

/// Then what its ledger says may be that of another child.
bool was_stopped(const SimCluster& cluster, const std::string& id) {
  return std::any_of(cluster.operations().begin(), cluster.operations().end(),
                     [&](const Operation& op) { return removes(op, id); });
}

/// The last that was done to it, and was answered, was a stop that nothing else overlapped.
bool was_removed_last(const SimCluster& cluster, const std::string& id) {
  const Operation* last = nullptr;
  for (const auto& op : cluster.operations()) {
    if (!removes(op, id) && (op.kind != OpKind::start || !op.touches(id))) continue;
    if (last != nullptr && !(last->done() && last->completed < op.issued)) return false;
    last = &op;
  }
  return last != nullptr && last->kind == OpKind::stop && last->ok() && last->stopped.errors().empty();
}

}  // namespace

std::optional<Violation> durable_problem(SimCluster& cluster) {
  if (cluster.store() == nullptr) return {};
  const auto broken = [&](const char* invariant, std::string what) {
    return Violation{cluster.now(), invariant, std::move(what)};
  };
  const auto ledgers = ledgers_of(cluster);
  for (const auto& [id, ledger] : ledgers) {
    const auto& numbers = ledger.numbers;
    if (std::set<std::uint64_t>(numbers.begin(), numbers.end()).size() != numbers.size())
      return broken("I12", fmt::format("{} has booked a call twice", id));
    if (was_removed_last(cluster, id)) return broken("I13", fmt::format("{} was removed, and runs", id));
  }
  for (const auto& op : cluster.operations()) {
    if (op.kind != OpKind::call || op.booking.empty()) continue;
    const auto& id = op.ids.front();
    const bool undone = op.error && op.error->code == ErrorCode::worker_crashed;
    if ((!op.ok() && !undone) || was_stopped(cluster, id)) continue;
    const auto found = ledgers.find(id);
    const auto number = number_in(std::string_view(op.booking).substr(1));
    if (undone && found != ledgers.end() && std::ranges::count(found->second.numbers, number) != 0)
      return broken("I12",
                    fmt::format("call #{} was reported as undone, and {} has booked it", op.number, id));
    if (undone) continue;
    if (found == ledgers.end()) return broken("I11", fmt::format("{} has answered, and is gone", id));
    const auto& numbers = found->second.numbers;
    const auto place = number_in(op.answer);
    if (place == 0 || place > numbers.size())
      return broken("I11", fmt::format("call #{} was answered as entry {} of {}, which has {}", op.number,
                                       place, id, numbers.size()));
    if (numbers[place - 1] != number)
      return broken("I14", fmt::format("call #{} was answered as entry {} of {}, which is another one",
                                       op.number, place, id));
  }
  return {};
}

namespace {

bool releases(const Operation& op, const NativeCrash& crash) {
  if (op.kind == OpKind::restart) return op.ids.front() == crash.child;
  if (op.kind == OpKind::stop) return op.touches(crash.child);
  for (std::size_t i = 0; i < op.specs.size(); ++i)
    if (op.ids[i] == crash.child && op.specs[i] != crash.spec) return true;
  return false;
}

/// A request that has failed may still have taken effect, at any later time.
bool may_have_released(const Operation& op, const NativeCrash& first, const NativeCrash& second) {
  return releases(op, first) && op.issued <= second.at && !(op.ok() && op.completed < first.at);
}

}  // namespace

std::optional<Violation> crash_problem(const SimCluster& cluster, const NativeCrashes& crashes) {
  for (const auto& second : crashes.all()) {
    for (const auto& first : crashes.all()) {
      const auto informed = first.informed.find(second.node);
      // Two specs of one id are two children, and a mark holds only one of them.
      if (first.child != second.child || first.spec != second.spec || informed == first.informed.end() ||
          informed->second >= second.at)
        continue;
      if (std::ranges::any_of(cluster.operations(),
                              [&](const Operation& op) { return may_have_released(op, first, second); }))
        continue;
      return Violation{
          second.at, "I15",
          fmt::format("{} has crashed {}, and {} later {}, which knew of that", first.child, first.node.str(),
                      format_duration(second.at - first.at), second.node.str())};
    }
  }
  return {};
}

}  // namespace processhub::sim
