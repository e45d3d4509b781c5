#include "core/protocol/registry/sync/current_tables.hpp"

#include <algorithm>
#include <utility>

#include "core/protocol/membership/membership.hpp"

namespace processhub::protocol {

void CurrentTables::question(NodeId peer) {
  if (!std::exchange(peers_[peer].questioned, true)) questioned_.push_back(peer);
}

void CurrentTables::on_gap(NodeId peer, std::uint64_t version) {
  peers_[peer].seen_version = version;
  question(peer);
}

bool CurrentTables::current(NodeId node) const {
  auto member = membership_.members().find(node);
  if (member == membership_.members().end() || !member->second.announced || !pulls_.complete(node))
    return false;
  auto table = registry_.tables().find(node);
  auto version = table == registry_.tables().end() ? 0 : table->second.version;
  const auto peer = peers_.find(node);
  const auto seen = peer == peers_.end() ? 0 : peer->second.seen_version;
  return version >= std::max(member->second.last.table_version, seen);
}

/// Asked in every turn in which something happened: it looks at those only that were questioned since.
bool CurrentTables::all_current() {
  for (; !questioned_.empty(); questioned_.pop_back()) {
    const auto peer = questioned_.back();
    if (membership_.is_up(peer) && !current(peer)) return false;
    peers_[peer].questioned = false;
  }
  return true;
}

}  // namespace processhub::protocol
