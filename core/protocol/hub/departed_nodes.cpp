#include <algorithm>
#include <iterator>
#include <vector>

#include "core/base/mutation.hpp"
#include "core/protocol/hub/departed_nodes.hpp"

namespace processhub::protocol {

namespace {

/// A leaving node stays this long for what others still want to hear.
constexpr Duration kLastRows = std::chrono::milliseconds(500);

constexpr std::uint64_t kUnknownVersion = ~std::uint64_t{0};

}  // namespace

bool LastWords::has_rows(NodeId node, std::uint64_t version) const {
  const auto table = registry_.tables().find(node);
  return version == 0 || (table != registry_.tables().end() && table->second.version >= version);
}

void LastWords::on(NodeId from, const Leaving& m) {
  if (m.node != from || has_rows(from, m.table_version) || mutated(Mutation::forgets_last_words))
    return membership_.on(from, m);
  awaited_[from] = {m.table_version, ctx_.now + kLastRows};
  registry_sync_.pull(from, false);  // no later publication would show that they were lost
}

/// A leave can be known here before the leaving node's last rows and its voter configuration have arrived.
void LastWords::on(NodeId from, const MemberNews& m) {
  const bool early = m.verdict == Verdict::left && membership_.is_up(m.node);
  if (!early || mutated(Mutation::forgets_last_words)) return membership_.on(from, m);
  awaited_.try_emplace(m.node, Awaited{kUnknownVersion, ctx_.now + kLastRows});
}

/// It went before its last rows came: it has left all the same.
void LastWords::on_member_gone(NodeId node) {
  if (auto it = awaited_.find(node); it != awaited_.end()) it->second.until = ctx_.now;
}

void LastWords::tick() {
  for (auto it = awaited_.begin(); it != awaited_.end();) {
    const auto [node, words] = *it;
    const bool over = ctx_.now >= words.until || has_rows(node, words.table_version);
    it = over ? awaited_.erase(it) : std::next(it);
    if (over && !membership_.has_left(node)) membership_.on(node, Leaving{node, words.table_version});
  }
}

Time LastWords::next_deadline() const {
  Time due = kNever;
  for (const auto& [node, words] : awaited_) due = std::min(due, words.until);
  return due;
}

/// Of its first rows: one is of a child that has run nowhere since.
bool Purge::is_needed(NodeId gone) const {
  Slot from = 0;
  const auto rows = registry_.rows_of(gone, from, kSlice);
  return std::any_of(rows.begin(), rows.end(), [&](const Uid& uid) {
    const auto& child = *registry_.find(uid);
    return child.spec && child.ran_last(*child.entry_of(gone));
  });
}

void Purge::tick() {
  if (ctx_.now < due_) return;
  due_ = ctx_.now + ctx_.config.purge_interval;
  std::vector<NodeId> gone;
  for (const auto& [node, table] : registry_.tables())
    if (membership_.has_left(node) && !membership_.is_up(node)) gone.push_back(node);
  for (auto node : gone) {
    if (is_needed(node) || registry_.drop_table(node, kSlice)) continue;
    due_ = ctx_.now + std::chrono::milliseconds(10);  // a large table goes in slices
    return;
  }
  const auto has_table = [&](NodeId node) { return registry_.tables().contains(node); };
  for (auto node : membership_.forget_superseded(has_table)) {
    registry_sync_.forget(node);
    publications_.forget(node);
    topics_.forget(node);
  }
  topics_.purge();
}

}  // namespace processhub::protocol
