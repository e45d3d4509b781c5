// Where a message for an entity goes from this node: a pure decision.
#pragma once

#include <cstdint>

#include "processhub/ids.hpp"

namespace processhub::protocol {

enum class Presence : std::uint8_t { none, in_transit, runs };

struct HopFacts {
  NodeId self{};
  NodeId owner{};           ///< of its partition; none: no member can run it
  Presence here{};          ///< of an activation on this node …
  Presence elsewhere{};     ///< … and on another node that is up …
  NodeId host{};            ///< … which is this one
  std::uint32_t hops = 0;   ///< of the message
  bool has_waited = false;  ///< long enough for the registry to be current
  bool is_agreed = false;   ///< the view
};

struct EntityHop {
  enum Kind : std::uint8_t { deliver, forward, activate, wait, nowhere };
  Kind kind = wait;
  NodeId to{};
  friend bool operator==(const EntityHop&, const EntityHop&) = default;
};

/// A message that has been forwarded twice comes from an activation that has ended. The owner keeps it
/// instead of sending it back, for on such a round trip it could be overtaken.
inline bool comes_back(const HopFacts& facts) { return facts.owner == facts.self && facts.hops >= 2; }

inline EntityHop next_hop(const HopFacts& facts) {
  if (facts.here != Presence::none)
    return {facts.here == Presence::runs ? EntityHop::deliver : EntityHop::wait};
  const bool owns = facts.owner == facts.self;
  if (facts.elsewhere == Presence::runs && (facts.hops == 0 || owns))
    return comes_back(facts) && !facts.has_waited ? EntityHop{} : EntityHop{EntityHop::forward, facts.host};
  if (owns) return {facts.elsewhere == Presence::none ? EntityHop::activate : EntityHop::wait};
  if (!facts.owner) return {facts.is_agreed ? EntityHop::nowhere : EntityHop::wait};
  return facts.hops == 0 || facts.is_agreed ? EntityHop{EntityHop::forward, facts.owner} : EntityHop{};
}

}  // namespace processhub::protocol
