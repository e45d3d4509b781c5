// Pulls: what this node has asked its peers for because it lacks it here, one pull from a peer at a time, and
// who has answered in this session.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "core/protocol/context.hpp"
#include "core/protocol/links/links.hpp"
#include "core/protocol/node_map.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/registry/sync/registry_sync_events.hpp"
#include "core/protocol/registry/sync/restoration.hpp"

namespace processhub::protocol {

class Pulls {
 public:
  Pulls(Context& context, Registry& registry, Links& links, RegistrySyncEvents& events,
        const Restoration& restoration)
      : ctx_(context), registry_(registry), links_(links), events_(events), restoration_(restoration) {}

  /// Now, or again when the open one is answered. An incomplete peer waits while another brings everything.
  void pull(NodeId peer, bool values);
  /// A publication of the peer was missed.
  void ask_for_gap(NodeId peer);
  /// It counts as incomplete until it has answered again.
  void refresh(NodeId peer);
  /// The answer goes on: a large one may take any time.
  void on_progress(NodeId peer) { peers_[peer].heard = ctx_.now; }
  /// The last part of the answer is here. What was found missing meanwhile is asked for by again().
  void on_answered(NodeId peer);
  void again(NodeId peer, bool has_gap);

  std::uint64_t nonce(NodeId peer) const;  ///< of the open pull from it, 0: none
  bool any() const { return !pulling_.empty() || !deferred_.empty(); }
  bool complete(NodeId peer) const;
  void set_complete(NodeId peer) { peers_[peer].complete = true; }

  /// The peer sends the whole table of `owner`.
  void begin_copy(NodeId peer, NodeId owner) { copying_[peer] = owner; }
  /// False: it has not begun with it in this pull.
  bool end_copy(NodeId peer, NodeId owner);
  /// The next peer is asked for the tables of all, not of itself alone.
  void ask_for_all() { told_all_ = false; }

  void on_session_up(NodeId peer) { set(peer, peers_[peer], 0); }
  void on_session_end(NodeId peer);
  void forget(NodeId peer) { peers_.erase(peer); }
  void tick();

 private:
  struct Peer {
    std::uint64_t nonce = 0;  ///< of the open pull, 0: none
    Time heard{};             ///< when it was asked, or last answered a part
    bool again = false;       ///< something new was found missing meanwhile
    bool values = false;
    bool complete = false;
  };
  void send(NodeId id, Peer& peer);
  void send_deferred();
  void set(NodeId id, Peer& peer, std::uint64_t nonce);

  Context& ctx_;
  Registry& registry_;
  Links& links_;
  RegistrySyncEvents& events_;
  const Restoration& restoration_;
  NodeMap<Peer> peers_{};
  std::set<NodeId> pulling_{};   ///< there is an open pull from them
  std::set<NodeId> deferred_{};  ///< they are asked when the pull from brings_all_ has ended
  std::map<NodeId, NodeId> copying_{};
  std::uint64_t last_nonce_ = 0;
  NodeId brings_all_{};    ///< the open pull from it asks for the tables of all
  bool told_all_ = false;  ///< such a pull was answered since ask_for_all()
};

}  // namespace processhub::protocol
