#include "transport/sim/workers/worker_log.hpp"

#include <charconv>
#include <utility>

namespace processhub::sim {

std::uint64_t message_number(std::string_view body) {
  const auto mark = body.rfind(" #");
  if (mark == std::string_view::npos) return 0;
  std::uint64_t value = 0;
  std::from_chars(body.data() + mark + 2, body.data() + body.size(), value);
  return value;
}

std::size_t WorkerLog::begin(NodeId node, const protocol::effect::StartWorker& start, Time now) {
  Activation activation;
  activation.node = node;
  activation.serial = start.serial;
  activation.id = start.spec->spec.id;
  activation.uid = start.uid;
  activation.generation = start.generation;
  activation.role = start.prepare ? Role::none : start.role;
  activation.meant = start.role;
  activation.reason = start.reason;
  activation.ordered = now;
  activations.push_back(std::move(activation));
  return activations.size() - 1;
}

std::size_t WorkerLog::find(NodeId node, std::uint64_t serial) const {
  auto at = activations.size() - 1;
  while (activations.at(at).node != node || activations[at].serial != serial) --at;
  return at;
}

void WorkerLog::role(std::size_t activation, const protocol::effect::SetRole& change, bool taken) {
  auto& a = activations[activation];
  a.generation = change.generation;
  if (a.role == Role::none)
    a.meant = change.role;  // frozen: it has it when it goes on
  else if (taken || change.role == Role::active)
    a.role = a.meant = change.role;
}

void WorkerLog::freeze(std::size_t activation, Time now) {
  activations[activation].role = Role::none;
  activations[activation].frozen = now;
}

void WorkerLog::resume(std::size_t activation, const Generation& generation) {
  auto& a = activations[activation];
  a.generation = generation;
  a.role = a.meant;
}

}  // namespace processhub::sim
