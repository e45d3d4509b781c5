#include "transport/zmq/connection_table.hpp"

#include <iterator>

namespace processhub::zmq_detail {

RouteId RouteTable::number_of(std::string_view identity, std::string_view user_id) {
  // Frames of one connection often follow each other.
  if (!by_age_.empty() && by_age_.front().identity == identity && by_age_.front().user_id == user_id)
    return by_age_.front().id;
  if (const auto known = by_identity_.find(identity); known != by_identity_.end()) {
    by_age_.splice(by_age_.begin(), by_age_, known->second);
    if (known->second->user_id == user_id) return known->second->id;
    erase(known->second);
  }
  if (by_age_.size() >= limit_) erase(std::prev(by_age_.end()));
  by_age_.push_front(Route{++last_id_, std::string(identity), std::string(user_id), nullptr});
  by_identity_.emplace(by_age_.front().identity, by_age_.begin());
  by_id_.emplace(last_id_, by_age_.begin());
  return last_id_;
}

std::string_view RouteTable::identity_of(RouteId route) const {
  const auto known = by_id_.find(route);
  return known == by_id_.end() ? std::string_view() : std::string_view(known->second->identity);
}

void RouteTable::forget(RouteId route) {
  if (const auto known = by_id_.find(route); known != by_id_.end()) erase(known->second);
}

void RouteTable::erase(Position position) {
  by_identity_.erase(position->identity);
  by_id_.erase(position->id);
  by_age_.erase(position);
}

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
