#include "transport/sim/checks/final_checks.hpp"

#include <algorithm>
#include <charconv>
#include <map>
#include <optional>
#include <set>
#include <string>

#include <fmt/format.h>

#include "core/runtime/durable/record.hpp"
#include "processhub/message.hpp"
#include "transport/sim/workers/ledger.hpp"

namespace processhub::sim {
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

}  // namespace processhub::sim
