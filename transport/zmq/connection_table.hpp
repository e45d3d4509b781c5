// ConnectionTable: the outgoing connections of a transport, and by what its users know them. Loop thread
// only.
#pragma once

#include <cstddef>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "core/api/rights.hpp"
#include "core/base/containers.hpp"
#include "processhub/transport.hpp"
#include "transport/zmq/addresses/tcp_address.hpp"
#include "transport/zmq/peer_connection.hpp"

namespace processhub::zmq_detail {

/// Numbers the identities that ROUTER gives to its connections. ROUTER does not say when a connection ends,
/// so the table is bounded and forgets the one that was idle longest.
class RouteTable {
 public:
  explicit RouteTable(std::size_t limit) : limit_(limit) {}

  /// The number of the connection a frame came from; a new number if it is not known (any more).
  /// A peer can choose the identity of an earlier connection, so the `user_id` of its handshake must match
  /// too.
  RouteId number_of(std::string_view identity, std::string_view user_id = {});
  /// Empty if the route is not known (any more). Valid until the next call that is not const.
  std::string_view identity_of(RouteId route) const;
  void forget(RouteId route);
  /// Who is at the route that number_of() gave last; null until it is set.
  PrincipalPtr& who() { return by_age_.front().who; }
  std::size_t size() const { return by_age_.size(); }

 private:
  struct Route {
    RouteId id = 0;
    std::string identity{};
    std::string user_id{};
    PrincipalPtr who{};
  };
  using Position = std::list<Route>::iterator;

  void erase(Position position);

  std::size_t limit_;
  RouteId last_id_ = 0;
  std::list<Route> by_age_{};  ///< the one used last in front
  std::unordered_map<std::string_view, Position, LocalHash> by_identity_{};
  std::unordered_map<RouteId, Position> by_id_{};
};

class ConnectionTable {
 public:
  /// For a connection, or for another name that must be unique in this transport.
  ConnectionId new_id() { return ++last_id_; }

  /// Neither the link nor the endpoint is in the table yet.
  PeerConnection& add_link(LinkId link, TcpAddress address);
  PeerConnection& add_subscription(const std::string& endpoint, TcpAddress address);
  /// A link whose address makes no sense.
  void add_unusable(LinkId link) { unusable_.push_back(link); }

  /// Nothing if it has been retired.
  PeerConnection* find(ConnectionId id) const;
  PeerConnection* find_link(LinkId link) const;
  bool subscribed(const std::string& endpoint) const { return subscriptions_.contains(endpoint); }
  bool any_unusable() const { return !unusable_.empty(); }
  /// To be reported; each is told once.
  std::vector<LinkId> take_unusable() { return std::exchange(unusable_, {}); }
  const auto& all() const { return by_id_; }

  /// Takes it out of the table. It may be on the stack of this poll, and so lives until free_retired().
  /// Nothing if there is none.
  PeerConnection* retire_link(LinkId link);
  PeerConnection* retire_subscription(const std::string& endpoint);
  void free_retired() { retired_.clear(); }
  /// All are closed: nobody finds them by link or endpoint any more, but tools still see what became of them.
  void close();

 private:
  PeerConnection& add(PeerConnection::Kind kind, LinkId link, TcpAddress address);
  PeerConnection* retire(PeerConnection* connection);

  std::unordered_map<ConnectionId, std::unique_ptr<PeerConnection>> by_id_{};
  std::unordered_map<LinkId, PeerConnection*> links_{};
  std::unordered_map<std::string, PeerConnection*, LocalHash> subscriptions_{};
  std::vector<std::unique_ptr<PeerConnection>> retired_{};
  std::vector<LinkId> unusable_{};
  ConnectionId last_id_ = 0;
};

}  // namespace processhub::zmq_detail
