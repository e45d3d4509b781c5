// Comparison: what peers announce against what is here. What stays different is pulled; of all peers that a
// newcomer meets at once, one brings everything, and the others are found to hold the same.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "core/protocol/context.hpp"
#include "core/protocol/links/publications.hpp"
#include "core/protocol/node_map.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/registry/sync/peer_progress.hpp"
#include "core/protocol/registry/sync/pulls.hpp"
#include "core/protocol/registry/sync/registry_sync_events.hpp"
#include "core/protocol/wire/messages.hpp"

namespace processhub::protocol {

class Membership;

class Comparison {
 public:
  struct Parts {
    Pulls& pulls;
    Acknowledgements& acks;
    CurrentTables& tables;
  };

  Comparison(Context& context, Registry& registry, Publications& publications, const Membership& membership,
             RegistrySyncEvents& events, Parts parts)
      : ctx_(context),
        registry_(registry),
        pubs_(publications),
        membership_(membership),
        events_(events),
        parts_(parts) {}

  void on_heartbeat(NodeId from, const Heartbeat& heartbeat);
  /// The table of the peer may differ from ours, perhaps only for now.
  void doubt(NodeId peer);
  /// Everything that the peer has is here, its publications up to this one, too.
  void make_complete(NodeId peer, std::uint64_t publications);

  /// In gossip mode a new peer is compared before it is asked.
  void await(NodeId peer);
  bool awaits(NodeId peer) const { return incomplete_.contains(peer); }
  void compare_awaited();

  void on_session_end(NodeId peer) { incomplete_.erase(peer); }
  void forget(NodeId peer) { peers_.erase(peer); }
  void tick();
  Time next_deadline() const { return doubts_due_; }

 private:
  struct Peer {
    Time mismatch_since{kNever};
    Time behind_since{kNever};  ///< it has announced rows that are not here
  };
  void close_gap(NodeId peer, const Heartbeat& heartbeat);
  void ask_for_rows(NodeId id, Peer& peer);
  void look_at_doubtful();
  void compare(NodeId peer);
  bool has_table_of(NodeId owner, const Heartbeat& heartbeat);
  bool same_as_here(NodeId peer, const Heartbeat& heartbeat);

  Context& ctx_;
  Registry& registry_;
  Publications& pubs_;
  const Membership& membership_;
  RegistrySyncEvents& events_;
  Parts parts_;
  NodeMap<Peer> peers_{};
  std::map<NodeId, bool>
      incomplete_{};             ///< not compared since their session began; they have said what they hold
  std::set<NodeId> doubtful_{};  ///< those of doubt()
  Time doubts_due_ = kNever;     ///< they are looked at again
};

}  // namespace processhub::protocol
