// How far each peer has acknowledged this node's publications, and whose tables are current here. Loop
// thread.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "core/protocol/links/links.hpp"
#include "core/protocol/links/publications.hpp"
#include "core/protocol/node_map.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/registry/sync/pulls.hpp"
#include "core/protocol/registry/sync/registry_sync_events.hpp"
#include "core/protocol/wire/messages.hpp"

namespace processhub::protocol {

/// Up to which publication the peers have what this node published, and it has what they published. It
/// confirms theirs once a turn.
class Acknowledgements {
 public:
  Acknowledgements(Links& links, Publications& publications, const Pulls& pulls, RegistrySyncEvents& events)
      : links_(links), pubs_(publications), pulls_(pulls), events_(events) {}

  /// The publications of the peer are to be confirmed.
  void want(NodeId peer) { wanted_.insert(peer); }
  /// The peer holds the same specs as this node; they contain its publications up to `published`.
  void on_same_specs(NodeId from, std::uint64_t published);
  void flush(std::uint64_t table_version);

  void on(NodeId from, const PubAck& ack);
  std::uint64_t acknowledged(NodeId peer) const;
  /// The version of its table in its last acknowledgement.
  std::uint64_t table_version(NodeId peer) { return peers_[peer].table_version; }

  void on_session_up(NodeId peer);
  void on_session_end(NodeId peer) { wanted_.erase(peer); }
  void on_member_gone(NodeId peer) { peers_[peer].acked = 0; }
  void forget(NodeId peer) { peers_.erase(peer); }

 private:
  struct Peer {
    std::uint64_t acked = 0;  ///< our publications it confirmed
    std::uint64_t table_version = 0;
    std::uint64_t sent = 0;
    std::uint64_t same_upto = 0;  ///< its specs up to this publication are here, whoever brought them
  };

  Links& links_;
  Publications& pubs_;
  const Pulls& pulls_;
  RegistrySyncEvents& events_;
  NodeMap<Peer> peers_{};
  std::set<NodeId> wanted_{};
};

class Membership;

/// Whether the copies of the members' tables are what these last announced. Only those that
/// were questioned are looked at.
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
