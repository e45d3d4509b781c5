// Acknowledgements: up to which publication the peers have what this node told, and it has what they told. It
// confirms theirs once a turn.
#pragma once

#include <cstdint>
#include <set>

#include "core/protocol/links/links.hpp"
#include "core/protocol/links/publications.hpp"
#include "core/protocol/node_map.hpp"
#include "core/protocol/registry/sync/pulls.hpp"
#include "core/protocol/registry/sync/registry_sync_events.hpp"
#include "core/protocol/wire/messages.hpp"

namespace processhub::protocol {

class Acknowledgements {
 public:
  Acknowledgements(Links& links, Publications& publications, const Pulls& pulls, RegistrySyncEvents& events)
      : links_(links), pubs_(publications), pulls_(pulls), events_(events) {}

  /// The publications of the peer are to be confirmed.
  void want(NodeId peer) { wanted_.insert(peer); }
  /// The peer holds the same specs as this node; they contain its publications up to `published`.
  void on_same_specs(NodeId from, std::uint64_t published);
  void flush();

  void on(NodeId from, const PubAck& ack);
  std::uint64_t acknowledged(NodeId peer) const;

  void on_session_up(NodeId peer);
  void on_session_end(NodeId peer) { wanted_.erase(peer); }
  void on_member_gone(NodeId peer) { peers_[peer].acked = 0; }
  void forget(NodeId peer) { peers_.erase(peer); }

 private:
  struct Peer {
    std::uint64_t acked = 0;  ///< our publications it confirmed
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

}  // namespace processhub::protocol
