#include "core/protocol/hub/purge.hpp"

#include <algorithm>
#include <vector>

namespace processhub::protocol {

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
