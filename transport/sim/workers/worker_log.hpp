// WorkerLog: every activation of a worker in one simulation, and the messages that they handled. The checkers
// read it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/protocol/effect.hpp"

namespace processhub::sim {

/// What has happened to the host of a worker's latest object.
enum class HostFate : std::uint8_t {
  alive,      ///< or the worker is not hosted
  bystander,  ///< a shared host has died, and this worker has not caused that
  unjudged,   ///< the host has died, and the node may blame this worker
};

/// One start of a worker.
struct Activation {
  NodeId node{};
  std::uint64_t serial = 0;
  std::string id{};
  Uid uid{};
  Generation generation{};
  Role role = Role::none;   ///< none while it is prepared or frozen
  Role meant = Role::none;  ///< what it has else
  StartReason reason = StartReason::first;
  Time ordered{};                ///< the StartWorker effect
  std::optional<Time> up{};      ///< it ran from here …
  std::optional<Time> ended{};   ///< … to here
  std::optional<Time> frozen{};  ///< when it last was
  protocol::WorkerExit exit = protocol::WorkerExit::stopped;
  std::int64_t total = 0;        ///< of a counter: what it holds …
  std::int64_t added = 0;        ///< … and what it has added itself
  std::int64_t lost_asleep = 0;  ///< what it held before its passivations and not after them
  HostFate host = HostFate::alive;
  std::vector<std::uint64_t> unbegun{};  ///< messages of its last batch that its host has not begun

  bool live() const { return !ended; }
};

/// A message with a number that a worker handled.
struct Handled {
  std::uint64_t number = 0;
  std::size_t activation = 0;
  Time when{};
};

/// The n of a body that ends in " #n"; 0 without.
std::uint64_t message_number(std::string_view body);

/// Everything workers did in one simulation, in order.
struct WorkerLog {
  std::vector<Activation> activations{};
  std::vector<Handled> handled{};
  // What workers have asked for.
  std::set<std::string> started_ids{};
  std::set<std::pair<StopBy, std::string>> stops{};
  std::uint64_t host_deaths = 0;
  std::map<std::pair<NodeId, std::string>, std::uint32_t>
      kills_seen{};  ///< host deaths without a culprit, by child

  /// A start on `node` begins; its number.
  std::size_t begin(NodeId node, const protocol::effect::StartWorker& start, Time now);
  /// The number of an activation that has begun.
  std::size_t find(NodeId node, std::uint64_t serial) const;
  /// Active from the order on, passive when the worker has taken the role.
  void role(std::size_t activation, const protocol::effect::SetRole& change, bool taken);
  void freeze(std::size_t activation, Time now);
  void resume(std::size_t activation, const Generation& generation);
};

}  // namespace processhub::sim
