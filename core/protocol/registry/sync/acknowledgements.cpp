#include "core/protocol/registry/sync/acknowledgements.hpp"

#include <algorithm>

namespace processhub::protocol {

void Acknowledgements::flush() {
  std::erase_if(wanted_, [&](NodeId id) {
    auto& peer = peers_[id];
    auto upto = std::max(pubs_.complete_upto(id), peer.same_upto);
    if (upto <= peer.sent || !links_.send(id, Lane::control, PubAck{upto})) return false;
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

}  // namespace processhub::protocol
