#include "transport/zmq/route_table.hpp"

#include <utility>

namespace processhub::zmq_detail {
namespace {

// libzmq notices new input only at every hundredth frame, and connections without a route take turns too.
constexpr std::uint64_t kSpareFrames = 2'000;

}  // namespace

RouteTable::Route* RouteTable::on_frame(const Sender& sender) {
  ++frames_;
  const auto known = by_identity_.find(sender.identity);
  if (known == by_identity_.end()) return nullptr;
  auto& route = *known->second;
  if (route.fd != sender.fd || route.user_id != sender.user_id) return nullptr;
  route.quiet_since = frames_;
  return &route;
}

/// libzmq's own identities begin with a zero, and it uses each for one connection.
RouteTable::Route* RouteTable::on_frame_of_open(std::string_view identity, std::string_view user_id) {
  const auto known = identity.starts_with('\0') ? by_identity_.find(identity) : by_identity_.end();
  if (known == by_identity_.end() || known->second->is_closed || known->second->user_id != user_id)
    return nullptr;
  known->second->quiet_since = ++frames_;
  return known->second;
}

RouteTable::Route& RouteTable::add(const Sender& sender) {
  if (const auto earlier = by_identity_.extract(sender.identity)) {
    earlier.mapped()->identity.clear();  // replies must not reach its successor
    close(earlier.mapped()->id);
  }
  const auto id = ++last_id_;
  auto& route = by_id_[id] = {id, std::string(sender.identity), std::string(sender.user_id), sender.fd};
  by_identity_.emplace(route.identity, &route);
  by_descriptor_.emplace(sender.fd, id);
  return route;
}

std::string_view RouteTable::identity_of(RouteId route) const {
  const auto known = by_id_.find(route);
  return known == by_id_.end() ? std::string_view() : std::string_view(known->second.identity);
}

void RouteTable::close(RouteId id) {
  auto& route = by_id_.at(id);
  if (std::exchange(route.is_closed, true)) return;
  route.quiet_since = frames_;
  closed_.push_back(id);
  auto entry = by_descriptor_.lower_bound(route.fd);
  while (entry->second != id) ++entry;
  by_descriptor_.erase(entry);
}

void RouteTable::close_descriptor(int fd) {
  for (auto entry = by_descriptor_.find(fd); entry != by_descriptor_.end(); entry = by_descriptor_.find(fd))
    close(entry->second);
}

/// A busy ROUTER is never drained. But it reads its connections in turn, so a connection that has let several
/// rounds pass is empty.
std::vector<RouteId> RouteTable::take_ended(bool is_drained) {
  const auto rounds = 2 * by_id_.size() + kSpareFrames;
  std::vector<RouteId> ended;
  std::erase_if(closed_, [&](RouteId id) {
    if (!is_drained && frames_ - by_id_.at(id).quiet_since < rounds) return false;
    ended.push_back(id);
    return true;
  });
  for (const auto id : ended) {
    by_identity_.erase(by_id_.at(id).identity);
    by_id_.erase(id);
  }
  return ended;
}

}  // namespace processhub::zmq_detail
