#include "core/protocol/registry/sync/snapshots.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "core/protocol/membership/membership.hpp"

namespace processhub::protocol {

namespace {
constexpr std::size_t kSpecsPerChunk = 200;
constexpr std::size_t kChunkBytes = 256 * 1024;
constexpr std::uint64_t kServeWindow = 8ULL << 20;  // of a snapshot, on its way to one peer
constexpr Duration kServeAgain = std::chrono::milliseconds(5);
constexpr std::size_t kRowsPerChunk = 300;

std::size_t entries_of(const PullChunk& chunk) { return chunk.specs.size() + chunk.values.size(); }
}  // namespace

bool Snapshots::serves_table_of(NodeId owner, const Pull& p) const {
  return p.others || owner == ctx_.self() || !membership_.is_up(owner);
}

void Snapshots::on(NodeId from, const Pull& p, std::uint64_t acknowledged) {
  std::erase_if(serving_, [&](const Serving& s) { return s.peer == from; });
  own_.flush_specs();
  pubs_.flush();
  Serving job;
  job.peer = from;
  job.nonce = p.nonce;
  job.as_of = pubs_.last_seq();
  const bool specs_differ = p.spec_digest != events_.spec_digest();  // after a cut, mostly only tables do
  job.restored_seen = registry_.restored_seen().snapshot();          // no digest covers them
  if (specs_differ || !job.restored_seen.empty()) job.live = registry_.live_dots();
  if (specs_differ) {
    job.seen = registry_.seen().snapshot();
    job.theirs.merge(p.seen);
    job.lacking = MissingDots(job.live, p.seen);
    // After this snapshot, the peer confirms all publications up to `as_of`, also those that it has lost.
    if (p.all_values || acknowledged < own_.value_publication()) job.value_cursor = 0;
  }
  if (p.static_digest != events_.static_digest()) job.last_static.emplace();
  std::map<NodeId, std::uint64_t> have;
  for (const auto& t : p.tables) have[t.node] = t.version;
  for (const auto& [node, table] : registry_.tables()) {
    if (node != from && serves_table_of(node, p) && table.version > have[node])
      job.tables.push_back({node, have[node]});
  }
  serving_.push_back(std::move(job));
}

void Snapshots::on_session_end(NodeId peer) {
  std::erase_if(serving_, [&](const Serving& s) { return s.peer == peer; });
}

/// A snapshot may be larger than what a session keeps: the rest follows as the peer confirms.
bool Snapshots::has_room(NodeId peer) const {
  return !links_.has_session(peer) ||
         links_.queued(peer, Lane::control) < std::min(kServeWindow, ctx_.config.link_ring_bytes / 2);
}

bool Snapshots::work(std::size_t budget) {
  if (serving_.empty() || ctx_.now < due_) return false;
  // One peer after the other, a slice each, so that a big snapshot does not hold up a small one.
  auto next =
      std::find_if(serving_.begin(), serving_.end(), [&](const Serving& s) { return has_room(s.peer); });
  if (next == serving_.end()) {
    due_ = ctx_.now + kServeAgain;
    return false;
  }
  auto job = std::move(*next);
  serving_.erase(next);
  if (!serve(job, budget)) serving_.push_back(std::move(job));
  return !serving_.empty();
}

/// True when the job is over. What could not be sent stays in the job: a chunk left out would make what was
/// in it look removed.
bool Snapshots::serve(Serving& job, std::size_t budget) {
  if (!links_.has_session(job.peer)) return true;
  if (!serve_specs(job, budget)) return false;
  if (!serve_statics(job)) return false;
  if (!serve_tables(job, budget)) return false;
  PullChunk end;
  end.nonce = job.nonce;
  end.last = true;
  end.as_of = job.as_of;
  end.seen = job.seen;
  end.live = job.live;
  end.restored_seen = job.restored_seen;
  return links_.send(job.peer, Lane::control, end);
}

bool Snapshots::serve_specs(Serving& job, std::size_t budget) {
  if (entries_of(job.unsent) == 0) fill_chunk(job, budget);
  job.unsent.nonce = job.nonce;
  if (entries_of(job.unsent) > 0 && !links_.send(job.peer, Lane::control, job.unsent)) return false;
  job.unsent = {};
  return job.lacking.empty() && job.value_cursor == kNoSlot;
}

/// Digests also differ while changes are on their way, and a cluster that keeps changing keeps pulling. So
/// this looks only at what the peer lacks and at what has a value, never at all children.
void Snapshots::fill_chunk(Serving& job, std::size_t budget) {
  auto& chunk = job.unsent;
  std::size_t bytes = 0;
  std::size_t looks = 0;
  const auto fits = [&] {
    return looks < budget && entries_of(chunk) < kSpecsPerChunk && bytes <= kChunkBytes;
  };
  const auto add_value = [&](const Child& child) {
    bytes += size_guess(*child.spec);  // metadata may have grown as long as the first
    chunk.values.push_back({child.uid, *child.value});
  };
  for (; fits() && !job.lacking.empty(); ++looks) {
    const auto* child = registry_.find(job.lacking.take());
    if (child == nullptr || !child->spec) continue;
    bytes += size_guess(*child->spec);
    chunk.specs.push_back(child->spec_with_highest_epoch());
    if (child->value->is_set()) add_value(*child);
  }
  for (; fits() && job.value_cursor != kNoSlot; ++looks) {
    const auto* child = registry_.next_with_value(job.value_cursor);
    job.value_cursor = child == nullptr ? kNoSlot : child->slot + 1;
    if (child != nullptr && job.theirs.contains(child->uid)) add_value(*child);
  }
  ctx_.meters.served += looks;
}

bool Snapshots::serve_statics(Serving& job) {
  if (!job.last_static) return true;
  PullChunk chunk;
  chunk.nonce = job.nonce;
  chunk.statics = events_.statics_after(*job.last_static, kRowsPerChunk);
  if (!chunk.statics.empty() && !links_.send(job.peer, Lane::control, chunk)) return false;
  ctx_.meters.served += chunk.statics.size();
  job.last_static =
      chunk.statics.size() < kRowsPerChunk ? std::nullopt : std::optional(chunk.statics.back().id);
  return !job.last_static;
}

/// All that the peer lacks of a table is in its log.
bool Snapshots::has_changes(const TableHave& have) const {
  const auto& table = registry_.table(have.node);
  return have.version != 0 && (have.version >= table.version || table.log.reaches(have.version));
}

void Snapshots::begin_table(Serving& job) {
  const auto& have = job.tables[job.table];
  job.row_cursor = 0;
  job.table_full = !has_changes(have);
  job.table_version = registry_.table(have.node).version;
  job.table_open = true;
  job.table_begun = false;
}

/// The next to be sent; `cursor` moves behind them. True: they are the last.
bool Snapshots::next_rows(const Serving& job, Slot& cursor, std::vector<Uid>& rows) const {
  const auto& have = job.tables[job.table];
  if (job.table_full) {  // it is gone through as it is by now: what changes meanwhile is told of by itself
    rows = registry_.rows_of(have.node, cursor, kRowsPerChunk);
    return rows.size() < kRowsPerChunk;
  }
  if (have.version >= job.table_version) return true;
  const auto changes = registry_.table(have.node).log.since(have.version, cursor, kRowsPerChunk);
  cursor += static_cast<Slot>(changes.size());
  for (const auto& [version, uid] : changes) rows.push_back(uid);
  std::sort(rows.begin(), rows.end());
  rows.erase(std::unique(rows.begin(), rows.end()), rows.end());
  return changes.size() < kRowsPerChunk || changes.back().first > job.table_version;
}

bool Snapshots::serve_tables(Serving& job, std::size_t) {
  while (job.table < job.tables.size()) {
    const auto [node, known] = job.tables[job.table];
    // The log may forget changes before they are sent.
    if (!job.table_open || (!job.table_full && !registry_.table(node).log.reaches(known))) begin_table(job);
    TablePart part;
    part.node = node;
    part.full = !job.table_begun && job.table_full;
    auto cursor = job.row_cursor;
    std::vector<Uid> rows;
    const bool done = part.last = next_rows(job, cursor, rows);
    for (const auto& uid : rows) part.rows.push_back(registry_.row(node, uid));
    part.version = job.table_version;
    PullChunk chunk;
    chunk.nonce = job.nonce;
    chunk.tables.push_back(std::move(part));
    if (!links_.send(job.peer, Lane::control, chunk)) return false;
    job.table_begun = true;
    job.row_cursor = cursor;
    if (!done) return false;
    job.table_open = false;
    ++job.table;
  }
  return true;
}

}  // namespace processhub::protocol
