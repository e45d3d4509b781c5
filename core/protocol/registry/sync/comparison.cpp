#include "core/protocol/registry/sync/comparison.hpp"

#include <algorithm>
#include <vector>

#include "core/base/mutation.hpp"
#include "core/protocol/membership/membership.hpp"

namespace processhub::protocol {

namespace {
constexpr Duration kDoubtPause = std::chrono::milliseconds(20);
}  // namespace

void Comparison::on_heartbeat(NodeId from, const Heartbeat& h) {
  auto& peer = peers_[from];
  parts_.tables.question(from);
  if (auto waits = incomplete_.find(from); waits != incomplete_.end()) {
    waits->second = true;
    return compare(from);
  }
  const bool same_specs = h.spec_digest == events_.spec_digest();
  if (same_specs) parts_.acks.on_same_specs(from, h.published);
  if (ctx_.gossips()) close_gap(from, h);
  if (mutated(Mutation::no_digests)) return;
  const auto& table = registry_.table(from);
  if (h.table_version <= table.version)
    peer.behind_since = kNever;
  else if (!pubs_.has_gap(from) && parts_.pulls.nonce(from) == 0)
    ask_for_rows(from, peer);
  // Nobody repeats what it holds: what is not as announced is looked at again until it is.
  if (has_table_of(from, h))
    doubtful_.erase(from);
  else if (ctx_.gossips())
    doubt(from);
  // In gossip mode specs are compared by Digests: a heartbeat that is not repeated says nothing of them.
  bool equal =
      (ctx_.gossips() || same_specs) && (h.table_version != table.version || h.table_digest == table.digest);
  if (equal || h.table_version < table.version) {
    peer.mismatch_since = kNever;
    return;
  }
  if (peer.mismatch_since == kNever) peer.mismatch_since = ctx_.now;
  if (ctx_.now - peer.mismatch_since < ctx_.sync_patience()) return;
  peer.mismatch_since = ctx_.now;
  bool table_broken = h.table_version == table.version && h.table_digest != table.digest;
  if (table_broken) registry_.table(from).version = 0;  // the log cannot explain it: take a full copy
  parts_.pulls.pull(from, true);
}

/// What was missed is here all the same, or is asked for.
void Comparison::close_gap(NodeId from, const Heartbeat& h) {
  if (!pubs_.has_gap(from)) return;
  if (same_as_here(from, h)) pubs_.repaired(from, h.published);
  if (pubs_.has_gap(from)) parts_.pulls.ask_for_gap(from);
}

/// In gossip mode the rows are mostly on their way: what is said over a session overtakes what is published.
void Comparison::ask_for_rows(NodeId id, Peer& peer) {
  if (peer.behind_since == kNever) peer.behind_since = ctx_.now;
  if (!ctx_.gossips() || ctx_.now - peer.behind_since >= kDoubtPause) parts_.pulls.pull(id, false);
}

void Comparison::doubt(NodeId peer) {
  doubtful_.insert(peer);
  doubts_due_ = std::min(doubts_due_, ctx_.now + kDoubtPause);
}

void Comparison::look_at_doubtful() {
  doubts_due_ = kNever;
  for (auto peer : std::vector<NodeId>(doubtful_.begin(), doubtful_.end())) {
    const auto member = membership_.members().find(peer);
    if (member != membership_.members().end() && member->second.announced &&
        Membership::is_up(member->second))
      on_heartbeat(peer, member->second.last);
    else
      doubtful_.erase(peer);
  }
  if (!doubtful_.empty()) doubts_due_ = ctx_.now + kDoubtPause;
}

/// The table is here as announced, or newer.
bool Comparison::has_table_of(NodeId owner, const Heartbeat& h) {
  const auto& table = registry_.table(owner);
  return h.table_version < table.version ||
         (h.table_version == table.version && h.table_digest == table.digest);
}

bool Comparison::same_as_here(NodeId peer, const Heartbeat& h) {
  return h.spec_digest == events_.spec_digest() && has_table_of(peer, h);
}

void Comparison::await(NodeId peer) {
  if (incomplete_.empty()) parts_.pulls.ask_for_all();
  incomplete_[peer] = false;
}

void Comparison::compare(NodeId peer) {
  const auto waits = incomplete_.find(peer);
  if (waits == incomplete_.end() || !waits->second || parts_.pulls.nonce(peer) != 0) return;
  const auto& member = membership_.members().at(peer);
  const auto& last = member.last;
  // Who joins runs nothing, and asks itself for all that is here: else all would ask it, one after the other.
  const bool has_nothing =
      membership_.joined() && member.record.status == MemberStatus::joining && last.table_version == 0;
  if (has_nothing || same_as_here(peer, last))
    make_complete(peer, last.published);
  else if (!parts_.pulls.any())
    parts_.pulls.pull(peer, true);
}

void Comparison::compare_awaited() {
  std::vector<NodeId> peers;
  for (const auto& [peer, said] : incomplete_)
    if (said) peers.push_back(peer);
  for (auto peer : peers) compare(peer);
}

void Comparison::make_complete(NodeId peer, std::uint64_t publications) {
  pubs_.repaired(peer, publications);
  incomplete_.erase(peer);
  if (ctx_.gossips()) doubt(peer);
  parts_.pulls.set_complete(peer);
  parts_.acks.want(peer);
  events_.on_peer_complete(peer);
}

void Comparison::tick() {
  compare_awaited();  // the one that was to bring everything may be gone
  if (ctx_.now >= doubts_due_) look_at_doubtful();
}

}  // namespace processhub::protocol
