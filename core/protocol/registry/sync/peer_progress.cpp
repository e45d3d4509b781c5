#include <algorithm>
#include <utility>

#include "core/protocol/membership/membership.hpp"
#include "core/protocol/registry/sync/peer_progress.hpp"

namespace processhub::protocol {

void Acknowledgements::flush(std::uint64_t table_version) {
  std::erase_if(wanted_, [&](NodeId id) {
    auto& peer = peers_[id];
    auto upto = std::max(pubs_.complete_upto(id), peer.same_upto);
    if (upto <= peer.sent || !links_.send(id, Lane::control, PubAck{upto, table_version})) return false;
    peer.sent = upto;
    return !pubs_.has_gap(id);
  });
}

void Acknowledgements::on_same_specs(NodeId from, std::uint64_t published) {
  auto& peer = peers_[from];
  if (!pulls_.complete(from) || published <= std::max(pubs_.complete_upto(from), peer.same_upto)) return;
  peer.same_upto = published;
  want(from);
}

void Acknowledgements::on(NodeId from, const PubAck& ack) {
  auto& peer = peers_[from];
  if (ack.seq <= peer.acked) return;
  peer.acked = ack.seq;
  peer.table_version = ack.table_version;
  events_.on_acknowledged(from, ack.seq);
}

std::uint64_t Acknowledgements::acknowledged(NodeId peer) const {
  auto it = peers_.find(peer);
  return it == peers_.end() ? 0 : it->second.acked;
}

void Acknowledgements::on_session_up(NodeId id) {
  auto& peer = peers_[id];
  peer.sent = peer.same_upto = 0;
  want(id);
}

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
  const auto peer = peers_.find(node);
  const auto seen = peer == peers_.end() ? 0 : peer->second.seen_version;
  return registry_.table_version(node) >= std::max(member->second.last.table_version, seen);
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
