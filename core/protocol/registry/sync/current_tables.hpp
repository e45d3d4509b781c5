// CurrentTables: whether the copies of the members' tables are what these last announced. Only those that
// were questioned are looked at.
#pragma once

#include <cstdint>
#include <vector>

#include "core/protocol/node_map.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/registry/sync/pulls.hpp"

namespace processhub::protocol {

class Membership;

class CurrentTables {
 public:
  CurrentTables(const Registry& registry, const Membership& membership, const Pulls& pulls)
      : registry_(registry), membership_(membership), pulls_(pulls) {}

  /// To be called when the table of a member may have ceased to be current.
  void question(NodeId peer);
  /// Its rows up to `version` came, but those before them did not.
  void on_gap(NodeId peer, std::uint64_t version);
  bool current(NodeId node) const;
  bool all_current();
  void forget(NodeId peer) { peers_.erase(peer); }

 private:
  struct Peer {
    std::uint64_t seen_version = 0;  ///< of its table, in rows that could not be taken
    bool questioned = false;         ///< as in questioned_
  };

  const Registry& registry_;
  const Membership& membership_;
  const Pulls& pulls_;
  NodeMap<Peer> peers_{};
  std::vector<NodeId> questioned_{};  ///< those whose table may not be current; all others are
};

}  // namespace processhub::protocol
