#include "core/store/referee.hpp"

#include <algorithm>

#include "core/base/check.hpp"

namespace processhub::store {

Answer Referee::judge(const Request& request, Time now) {
  now_ = static_cast<std::uint64_t>(std::max(now + clock_lead_, Time(1)).count());
  return apply_rules(*this, request, now_, static_cast<std::uint64_t>(std::max(now, Time(1)).count()));
}

std::optional<ChildRow> Referee::child(const Uid& uid) {
  const auto row = rows_.find(uid);
  return row != rows_.end() ? std::optional(row->second) : std::nullopt;
}

std::vector<Row> Referee::living_children(const std::string& from, std::uint64_t most) {
  std::vector<Row> found;
  for (auto at = living_.lower_bound(from); at != living_.end() && found.size() < most; ++at)
    found.push_back(rows_.at(at->second));
  return found;
}

std::vector<ChildRow> Referee::changed_children(std::uint64_t since, std::uint64_t most) {
  std::vector<ChildRow> found;
  for (auto at = changes_.upper_bound(since); at != changes_.end() && found.size() < most; ++at) {
    const auto& row = rows_.at(at->second);
    found.push_back({{row.uid, row.id, row.spec, row.generation, row.erased}, row.bookmark});
  }
  return found;
}

std::uint64_t Referee::put_child(const Row& row, std::uint64_t change) {
  auto& stored = rows_[row.uid];
  const bool was_known = changes_.erase(stored.bookmark.change) != 0;
  const bool has_id = row.erased || living_.try_emplace(row.id, row.uid).first->second == row.uid;
  // An id has one living row. A tombstone has no record, and is never replaced.
  PH_CHECK(has_id && !(row.erased && row.record) && !stored.erased);
  if (was_known && row.erased) living_.erase(row.id);
  changes_[change] = row.uid;
  stored = {row, {0, change}};
  return 0;
}

void Referee::set_generation(const Uid& uid, const Generation& generation, std::uint64_t change) {
  rows_.at(uid).generation = generation;
  put_child(rows_.at(uid), change);
}

void Referee::note_poll(NodeId node) {
  polls_[node] = now_;
  std::erase_if(polls_, [this](const auto& poll) { return poll.second + kAliveTime < now_; });
}

std::vector<NodeId> Referee::polled_since(std::uint64_t time) {
  std::vector<NodeId> nodes;
  for (const auto& [node, at] : polls_)
    if (at >= time) nodes.push_back(node);
  return nodes;
}

Notes Referee::notes(const std::string& prefix) {
  Notes found;
  for (const auto& note : notes_)
    if (note.first.starts_with(prefix)) found.insert(note);
  return found;
}

void Referee::put_note(const std::string& name, const std::string& value) {
  if ((notes_[name] = value).empty()) notes_.erase(name);
}

std::optional<Tables::ChildHead> Referee::child_head(const Uid& uid) {
  const auto row = rows_.find(uid);
  if (row == rows_.end() || row->second.erased) return std::nullopt;
  return ChildHead{row->second.generation, row->second.revision};
}

void Referee::save_child(const Uid& uid, std::uint64_t revision, const std::shared_ptr<const Bytes>& record) {
  rows_.at(uid).revision = revision;
  rows_.at(uid).record = record;
}

bool Referee::is_purged(const Uid& uid) {
  const auto origin = purged_.find(uid.origin);
  return origin != purged_.end() && uid.counter <= origin->second;
}

/// The last change stays, because SQLite goes on counting from it.
std::uint64_t Referee::purge_tombstones(std::uint64_t erased_by, std::uint32_t most) {
  std::uint64_t count = 0;
  std::erase_if(changes_, [&](const auto& change) {
    const auto uid = change.second;
    const auto& row = rows_.at(uid);
    if (row.saved == 0 || row.saved > erased_by || change.first == last_change_ || count == most)
      return false;
    PH_CHECK(row.erased);
    ++count;
    purged_[uid.origin] = std::max(purged_[uid.origin], uid.counter);
    rows_.erase(uid);
    return true;
  });
  return count;
}

void Referee::keep_tombstone(const Uid& uid) {
  if (const auto row = rows_.find(uid); row != rows_.end()) row->second.saved = 0;
}

}  // namespace processhub::store
