#include "transport/zmq/connection_table.hpp"

namespace processhub::zmq_detail {

PeerConnection& ConnectionTable::add_link(LinkId link, TcpAddress address) {
  auto& connection = add(PeerConnection::Kind::link, link, std::move(address));
  links_[link] = &connection;
  return connection;
}

PeerConnection& ConnectionTable::add_subscription(const std::string& endpoint, TcpAddress address) {
  auto& connection = add(PeerConnection::Kind::subscription, 0, std::move(address));
  subscriptions_[endpoint] = &connection;
  return connection;
}

PeerConnection& ConnectionTable::add(PeerConnection::Kind kind, LinkId link, TcpAddress address) {
  const ConnectionId id = new_id();
  auto& slot = by_id_[id];
  slot = std::make_unique<PeerConnection>(id, kind, link, std::move(address));
  return *slot;
}

PeerConnection* ConnectionTable::find(ConnectionId id) const {
  const auto known = by_id_.find(id);
  return known == by_id_.end() ? nullptr : known->second.get();
}

PeerConnection* ConnectionTable::find_link(LinkId link) const {
  const auto known = links_.find(link);
  return known == links_.end() ? nullptr : known->second;
}

PeerConnection* ConnectionTable::retire_link(LinkId link) {
  std::erase(unusable_, link);
  const auto known = links_.find(link);
  if (known == links_.end()) return nullptr;
  auto* connection = known->second;
  links_.erase(known);
  return retire(connection);
}

PeerConnection* ConnectionTable::retire_subscription(const std::string& endpoint) {
  const auto known = subscriptions_.find(endpoint);
  if (known == subscriptions_.end()) return nullptr;
  auto* connection = known->second;
  subscriptions_.erase(known);
  return retire(connection);
}

PeerConnection* ConnectionTable::retire(PeerConnection* connection) {
  const auto position = by_id_.find(connection->id);
  retired_.push_back(std::move(position->second));
  by_id_.erase(position);
  return connection;
}

void ConnectionTable::close() {
  links_.clear();
  subscriptions_.clear();
}

}  // namespace processhub::zmq_detail
