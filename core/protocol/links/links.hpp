// Links: the connections and sessions of this node with its peers. It knows who is reachable through a
// session, not who is a member. Every node sends on a connection of its own to the peer's ROUTER. The session
// id is made of a fresh nonce from each side, so a frame of a session proves that its sender has seen our
// latest hello. Loop thread.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/protocol/context.hpp"
#include "core/protocol/links/client_links.hpp"
#include "core/protocol/links/handshake.hpp"
#include "core/protocol/links/link_session.hpp"
#include "core/protocol/links/seeds.hpp"
#include "core/protocol/node_map.hpp"
#include "core/protocol/report.hpp"
#include "core/protocol/wire/messages.hpp"
#include "processhub/ids.hpp"
#include "processhub/time.hpp"

namespace processhub::protocol {

/// Which peers are reached only through a third node, and through which one. A relay serves while it
/// is renewed: it lapses by itself, so that two nodes that can reach each other again find out.
class Relays {
 public:
  void use(NodeId peer, NodeId via, Time until) { ways_[peer] = {via, until}; }
  void drop(NodeId peer) {
    if (!ways_.empty()) ways_.erase(peer);
  }
  bool any() const { return !ways_.empty(); }
  /// No node: the peer is reached directly, as far as is known.
  NodeId via(NodeId peer, Time now) const {
    if (ways_.empty()) return {};
    auto it = ways_.find(peer);
    return it == ways_.end() || now >= it->second.until ? NodeId{} : it->second.node;
  }

 private:
  struct Way {
    NodeId node{};
    Time until{};
  };
  std::map<NodeId, Way> ways_{};
};

/// What a peer has said of itself in its hellos.
struct PeerFacts {
  Time started = kNever;              ///< on this node's clock
  std::uint64_t longest_message = 0;  ///< that both nodes take
  bool reports_losses = false;
  bool paces_topics = false;
};

class Links {
 public:
  /// `options`: what all members have alike, as cluster_wide_options() says it.
  Links(Context& context, LinkEvents& events, std::string options);
  const std::string& options() const { return handshake_.options(); }
  ClientLinks& clients() { return clients_; }
  /// From now on; says hello once more to whoever has refused others.
  void set_options(std::string options);

  /// Says hello to whoever listens at a configured address.
  void try_endpoint(const std::string& endpoint);
  /// It is not tried any more.
  void forget_endpoint(const std::string& endpoint);
  /// Keeps a connection to this node and a session over it.
  void open(NodeId peer, const std::string& endpoint);
  /// Ends the session; the connection stays for later hellos.
  void end_session(NodeId peer);
  /// Forgets the peer altogether.
  void close(NodeId peer);
  bool has_session(NodeId peer) const;
  /// Null: there is no session.
  const LinkSession* session_of(NodeId peer) const {
    const auto it = peers_.find(peer);
    return it != peers_.end() ? it->second.session.get() : nullptr;
  }
  /// Of a peer with a session.
  const PeerFacts& facts_of(NodeId peer) const { return peers_.find(peer)->second.facts; }
  /// The peer's address refused the last connection attempt.
  bool refused(NodeId peer) const;

  /// Frames for `peer` travel through `via` from now on, until they are not needed to any more.
  void relay_through(NodeId peer, NodeId via);
  /// The peer was heard directly.
  void relay_no_more(NodeId peer) { relays_.drop(peer); }
  bool relayed(NodeId peer) const { return bool(relays_.via(peer, ctx_.now)); }
  void on(NodeId sender, const Relay& relay);

  /// Bytes queued or unconfirmed.
  std::uint64_t queued(NodeId peer, Lane lane) const {
    auto it = peers_.find(peer);
    return it != peers_.end() && it->second.session ? it->second.session->queued_bytes(lane) : 0;
  }
  /// Of the data lane. What can wait, or be lost, leaves the other half to calls.
  bool half_full(NodeId peer) const { return queued(peer, Lane::data) >= ctx_.config.link_ring_bytes / 2; }
  /// Frames that wait longer than this for any progress, or a session that ended so long ago and has not come
  /// back: the way to the peer is blocked, whatever it publishes.
  bool stuck(NodeId peer, Duration limit) const;
  /// Says something directly to a relayed peer, so that both notice when the direct way is open again.
  void touch_directly(NodeId peer);

  template <class M>
  bool send(NodeId peer, Lane lane, const M& message, Sending how = {}) {
    auto* session = sending_to(peer, message);
    return session != nullptr && session->send(lane, message, how);
  }

  /// Calls and replies, on the data lane: a long body is moved out of the message if it is sent.
  template <class M>
  bool give(NodeId peer, M& message, Sending how) {
    auto* session = sending_to(peer, message);
    return session != nullptr && session->give(Lane::data, message, how);
  }

  /// Null: there is none. What it is given leaves with the next flush().
  LinkSession* session_for_sending(NodeId peer);

  void on(const event::LinkFrame& frame);
  void on(const event::RouteFrame& frame);
  void on(const event::LinkUp& up);
  void on(const event::LinkDown& down);
  void on(const event::SendRefused& refused);
  void tick();
  void flush();
  Time next_deadline() const;
  /// No session has anything queued or unacknowledged.
  bool all_idle() const;
  /// By peer.
  void list(std::vector<LinkInfo>& out) const;
  /// The latest progress of the sessions that have unconfirmed data; none: all is confirmed.
  std::optional<Time> last_data_progress() const;
  /// Peers that have something to confirm or to wait for, the most urgent first. As of the last flush().
  const CompactSet<std::pair<Time, NodeId>>& waiting() const { return due_; }

 private:
  struct Peer {
    std::string endpoint{};
    LinkId link = 0;
    std::uint64_t nonce = 0;
    std::uint64_t their_nonce = 0;
    std::uint64_t echo_token = 0;            ///< tells the peer which of its seeds we are
    std::shared_ptr<LinkSession> session{};  ///< shared with the frame that is being delivered
    bool wanted = true;                      ///< say hello until there is a session
    Time without_session = kNever;           ///< since when it has none any more
    Time touch_due{};                        ///< direct signs of life to a relayed peer are rare
    bool heard_directly = false;             ///< since a message last took both ways
    Time hears_us{-1'000'000};               ///< when it last sent a message directly
    bool refused = false;
    bool touched = false;  ///< it is in touched_
    Time hello_due{};
    Duration hello_wait{};
    Time due = kNever;           ///< as in due_
    std::uint64_t expected = 0;  ///< as in expected_
    PeerFacts facts{};
  };
  struct Seed {
    LinkId link = 0;
    std::uint64_t token = 0;
    Time hello_due{};
    int tries = 0;
    bool up = false;  ///< its connection was, at least once
  };

  void touch(NodeId id, Peer& peer) {
    if (!std::exchange(peer.touched, true)) touched_.push_back(id);
  }
  template <class M>
  LinkSession* sending_to(NodeId peer, const M& message) {
    auto* session = session_for_sending(peer);
    if (session != nullptr && ctx_.tap != nullptr) ctx_.tap->note(tapped(Hop::sent, peer, message));
    return session;
  }
  void say_hello(NodeId id, Peer& peer);
  void say_hello_to_seed(Seed& seed);
  bool try_seed(const std::string& endpoint, Seed& seed);
  void count_if_cast(NodeId to, const Part& part);
  void send_frame(NodeId id, Peer& peer, Bytes frame);
  void on_heard_directly(NodeId id, const SessionHeader& header);
  void on_relayed(NodeId from, std::string_view frame);
  void on_hello(RouteId route, const PrincipalPtr& who, std::string_view body);
  void on_node_hello(std::optional<RouteId> route, const Hello& hello);
  void learn(PeerFacts& facts, const Hello& hello) const;
  void forget_strangers();
  void adopt_seed(NodeId id, Peer& peer, std::uint64_t token);
  void establish(NodeId id, Peer& peer);
  void on_session_frame(RouteId route, const Principal& who, std::string_view rest);
  void on_peer_frame(NodeId id, const SessionHeader& header, std::string_view rest);
  void flush_peer(NodeId id, Peer& peer);
  void on_part(NodeId id, const Part& part);
  NodeId peer_for_session(std::uint64_t session);
  void expect(NodeId id, Peer& peer);
  void on_refusal(LinkId link, std::string_view body);
  void on_reset(LinkId link, std::string_view body);
  NodeId peer_at(LinkId link) const;
  Time deadline_of(const Peer& peer) const;
  void reschedule(NodeId id, Peer& peer);
  void touch_due();
  void flush_touched(bool through_others);

  Context& ctx_;
  LinkEvents& events_;
  Handshake handshake_;
  ClientLinks clients_{ctx_, events_, handshake_};
  NodeMap<Peer> peers_{};
  std::map<NodeId, Time> strangers_{};  ///< known only by a hello of their own, since then
  // A turn costs what these need, whatever the size of the cluster.
  std::vector<NodeId> touched_{};              ///< something happened since the last flush
  CompactSet<std::pair<Time, NodeId>> due_{};  ///< the deadlines of all others
  Relays relays_{};
  std::map<std::string, Seed> seeds_{};
  HashMap<std::uint64_t, NodeId> sessions_{};  ///< node sessions by id
  HashMap<std::uint64_t, NodeId> expected_{};  ///< of handshakes that the peer may complete first
  std::map<LinkId, NodeId> links_{};
  LinkId last_link_ = 0;
};

}  // namespace processhub::protocol
