#include "core/protocol/registry/sync/pulls.hpp"

#include <utility>
#include <vector>

#include "core/base/mutation.hpp"

namespace processhub::protocol {

namespace {
constexpr Duration kPullRetry = std::chrono::seconds(5);
}  // namespace

void Pulls::pull(NodeId id, bool values) {
  auto& peer = peers_[id];
  peer.values = peer.values || values;
  if (peer.nonce != 0) {
    peer.again = true;
    return;
  }
  // Asked now, it would send all that is on its way already.
  if (brings_all_ && !peer.complete)
    deferred_.insert(id);
  else
    send(id, peer);
}

void Pulls::send_deferred() {
  if (brings_all_) return;
  for (const auto id : std::exchange(deferred_, {})) pull(id, false);
}

void Pulls::ask_for_gap(NodeId peer) {
  if (nonce(peer) != 0 || mutated(Mutation::no_gap_repair)) return;
  ++ctx_.stats.gaps;
  pull(peer, false);
}

void Pulls::refresh(NodeId id) {
  auto& peer = peers_[id];
  peer.complete = false;
  peer.values = true;
  set(id, peer, 0);
  send(id, peer);
}

void Pulls::set(NodeId id, Peer& peer, std::uint64_t nonce) {
  peer.nonce = nonce;
  copying_.erase(id);
  deferred_.erase(id);
  if (id == brings_all_) brings_all_ = {};
  if (nonce == 0)
    pulling_.erase(id);
  else
    pulling_.insert(id);
}

void Pulls::send(NodeId id, Peer& peer) {
  if (!links_.has_session(id)) return;
  Pull p;
  p.nonce = ++last_nonce_;
  p.seen = registry_.seen().snapshot();
  p.spec_digest = events_.spec_digest();
  p.static_digest = events_.static_digest();
  p.all_values = peer.values;
  p.is_restoring = restoration_.is_open();
  // A newcomer, and a side of a cut, gets all from one.
  p.others = ctx_.gossips() && !peer.complete && !told_all_ && !brings_all_;
  for (const auto& [node, table] : registry_.tables()) {
    if (node != ctx_.self()) p.tables.push_back({node, table.version});
  }
  set(id, peer, p.nonce);
  if (p.others) brings_all_ = id;
  peer.heard = ctx_.now;
  peer.again = false;
  peer.values = false;
  links_.send(id, Lane::control, p);
}

void Pulls::on_answered(NodeId peer) {
  told_all_ = told_all_ || peer == brings_all_;
  set(peer, peers_[peer], 0);
}

void Pulls::again(NodeId id, bool has_gap) {
  if (auto& peer = peers_[id]; peer.again || has_gap) send(id, peer);
  send_deferred();
}

std::uint64_t Pulls::nonce(NodeId peer) const {
  const auto it = peers_.find(peer);
  return it == peers_.end() ? 0 : it->second.nonce;
}

bool Pulls::complete(NodeId peer) const {
  const auto it = peers_.find(peer);
  return it != peers_.end() && it->second.complete;
}

bool Pulls::end_copy(NodeId peer, NodeId owner) {
  const auto copy = copying_.find(peer);
  if (copy == copying_.end() || copy->second != owner) return false;
  copying_.erase(copy);
  return true;
}

void Pulls::on_session_end(NodeId id) {
  auto& peer = peers_[id];
  set(id, peer, 0);
  peer.again = false;
  peer.complete = false;
}

void Pulls::tick() {
  send_deferred();  // the one that was to bring everything may be gone
  for (auto id : std::vector<NodeId>(pulling_.begin(), pulling_.end())) {
    auto& peer = peers_[id];
    // The session delivers; only a peer that lost our request (a session that ended) needs asking again.
    if (ctx_.now - peer.heard > kPullRetry && links_.has_session(id)) {
      set(id, peer, 0);
      pull(id, true);
    }
  }
}

}  // namespace processhub::protocol
