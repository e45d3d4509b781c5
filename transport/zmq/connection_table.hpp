// ConnectionTable: the outgoing connections of a transport, and by what its users know them. Loop thread
// only.
#pragma once

#include <memory>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "core/base/containers.hpp"
#include "processhub/transport.hpp"
#include "transport/zmq/addresses/tcp_address.hpp"
#include "transport/zmq/peer_connection.hpp"

namespace processhub::zmq_detail {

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
