#include "core/store/sqlite/sqlite_rules.hpp"

#include <algorithm>
#include <map>

#include "core/base/clock.hpp"
#include "core/store/sqlite/schema.hpp"
#include "core/store/sqlite/store_file.hpp"

namespace processhub::store {

namespace {

std::shared_ptr<const Bytes> bytes_of(std::string_view text) { return std::make_shared<const Bytes>(text); }

Generation generation_in(const Statement& row, int column) {
  return {row.number(column), static_cast<std::uint32_t>(row.number(column + 1)),
          node_of(row.text(column + 2), row.number(column + 3))};
}

/// From the columns of `children`, in their order.
ChildRow child_in(const Statement& row) {
  return {
      {uid_of(row.text(0)), std::string(row.text(1)), bytes_of(row.text(2)), generation_in(row, 3),
       row.number(11) != 0, row.number(7), row.number(9), row.is_null(8) ? nullptr : bytes_of(row.text(8))},
      {0, row.number(10)}};
}

}  // namespace

void SqliteRules::begin() {
  rewinds_at_begin_ = rewinds_;
  const auto format = db_.number("PRAGMA user_version");
  refuse_later_format(format);
  format_ = static_cast<std::uint32_t>(format);
  now_ = wall_clock_us();
  last_change_ = sql("SELECT max(changed) FROM children").only_number();
}

void SqliteRules::end(bool commits) {
  if (commits) write_back();
  if (!commits) rewinds_ = rewinds_at_begin_;
  end_transaction();
}

/// The store is on the node's machine, so both have one clock.
Answer SqliteRules::judge(const Request& request) {
  auto answer = apply_rules(*this, request, now_, now_);
  if (auto* poll = get_if<Look::Answer>(&answer)) poll->server = rewinds_seen_;
  return answer;
}

void SqliteRules::upgrade() {
  reset_statements();  // no table can be dropped while a statement is reading
  raise_format(db_, format_, kLatestFormat);
  format_ = kLatestFormat;
  now_ = wall_clock_us();  // a large store takes longer than a lease lasts
}

std::optional<ChildRow> SqliteRules::child(const Uid& uid) {
  auto& row =
      sql("SELECT uid, id, spec, epoch, restarts, node, incarnation, revision, record, saved, changed, "
          "erased, rowid FROM children WHERE uid = ?",
          uid_texts_.of(uid));
  if (!row.step()) return std::nullopt;
  auto found = child_in(row);
  found.bookmark.row = row.number(12);
  row.reset();
  return found;
}

bool SqliteRules::has_living_child(const std::string& id) {
  return sql("SELECT 1 FROM children WHERE id = ? AND erased = 0", id).exists();
}

std::vector<Row> SqliteRules::living_children(const std::string& from, std::uint64_t most) {
  std::vector<Row> found;
  auto& row = sql("SELECT * FROM children WHERE id >= ? AND erased = 0 ORDER BY id LIMIT ?", from, most);
  while (row.step()) found.push_back(child_in(row));
  return found;
}

std::vector<ChildRow> SqliteRules::changed_children(std::uint64_t since, std::uint64_t most) {
  std::vector<ChildRow> found;
  auto& row =
      sql("SELECT uid, id, spec, epoch, restarts, node, incarnation, 0, NULL, 0, changed, erased FROM "
          "children WHERE changed > ? ORDER BY changed LIMIT ?",
          since, most);
  while (row.step()) found.push_back(child_in(row));
  return found;
}

std::uint64_t SqliteRules::put_child(const Row& row, std::uint64_t change) {
  constexpr const char* kSql = R"sql(
INSERT INTO children VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, nullif(?10, 0), ?11, ?12)
ON CONFLICT (uid) DO UPDATE SET (spec, epoch, restarts, node, incarnation, revision, record, saved, changed, erased) =
  (?3, ?4, ?5, ?6, ?7, ?8, ?9, excluded.saved, ?11, ?12))sql";
  const auto& [epoch, restarts, node] = row.generation;
  sql(kSql, uid_texts_.of(row.uid), row.id, Blob{*row.spec}, epoch, std::uint64_t{restarts}, node.name(),
      node.incarnation(), row.revision, row.record ? Blob{*row.record} : Blob{}, row.saved, change,
      flag(row.erased))
      .run();
  return static_cast<std::uint64_t>(sqlite3_last_insert_rowid(db_.get()));
}

void SqliteRules::set_generation(const Uid& uid, const Generation& generation, std::uint64_t change) {
  const auto& [epoch, restarts, node] = generation;
  sql("UPDATE children SET epoch = ?, restarts = ?, node = ?, incarnation = ?, changed = ? WHERE uid = ?",
      epoch, std::uint64_t{restarts}, node.name(), node.incarnation(), change, uid_texts_.of(uid))
      .run();
}

/// A restored store reuses its rowids, so the uid is compared too.
bool SqliteRules::save_at_bookmark(const Save& save) {
  const auto& [epoch, restarts, node] = save.generation;
  sql("UPDATE children SET revision = ?1, record = ?2, saved = ?3 WHERE rowid = ?4 AND +uid = ?5 AND NOT "
      "+erased "
      "AND revision <= ?1 AND (epoch, restarts, node, incarnation) = (?6, ?7, ?8, ?9)",
      save.revision, Blob{*save.record}, now_, save.bookmark.row, uid_texts_.of(save.uid), epoch,
      std::uint64_t{restarts}, node.name(), node.incarnation())
      .run();
  return db_.changed() == 1;
}

void SqliteRules::note_poll(NodeId node) {
  auto& times = sql("SELECT max(iif(node = ? AND incarnation = ?, heard, 0)), max(heard) FROM nodes",
                    node.name(), node.incarnation());
  times.step();
  // A clock that was set back must neither keep ended nodes alive nor make this node look silent.
  const auto newest = times.number(1);
  if (newest > now_ + behind_) behind_ = newest - now_;
  const auto now = now_ + behind_;
  rewinds_seen_ = rewinds_.count(node, {times.number(0), newest, now});
  sql("INSERT OR REPLACE INTO nodes VALUES (?, ?, ?)", node.name(), node.incarnation(), now).run();
  sql("DELETE FROM nodes WHERE heard < ?", now - kAliveTime).run();
}

std::vector<NodeId> SqliteRules::polled_since(std::uint64_t time) {
  std::vector<NodeId> nodes;
  auto& row = sql("SELECT node, incarnation FROM nodes WHERE heard >= ? ORDER BY node, incarnation", time);
  while (row.step()) nodes.push_back(node_of(row.text(0), row.number(1)));
  return nodes;
}

Notes SqliteRules::notes(const std::string& prefix) {
  Notes found;
  auto& row = sql("SELECT name, value FROM about WHERE substr(name, 1, length(?1)) = ?1", prefix);
  while (row.step()) found.emplace(row.text(0), row.text(1));
  return found;
}

void SqliteRules::put_note(const std::string& name, const std::string& value) {
  if (value.empty()) return sql("DELETE FROM about WHERE name = ?", name).run();
  sql("INSERT OR REPLACE INTO about VALUES (?, ?)", name, value).run();
}

std::optional<Tables::ChildHead> SqliteRules::child_head(const Uid& uid) {
  auto& row =
      sql("SELECT revision, epoch, restarts, node, incarnation FROM children WHERE uid = ? AND erased = 0",
          uid_texts_.of(uid));
  return row.first([](const Statement& head) { return ChildHead{generation_in(head, 1), head.number(0)}; });
}

void SqliteRules::save_child(const Uid& uid, std::uint64_t revision,
                             const std::shared_ptr<const Bytes>& record) {
  sql("UPDATE children SET revision = ?, record = ?, saved = ? WHERE uid = ?", revision, Blob{*record}, now_,
      uid_texts_.of(uid))
      .run();
}

bool SqliteRules::is_purged(const Uid& uid) {
  return sql("SELECT 1 FROM purged WHERE origin = ? AND counter >= ?", uid.origin.str(), uid.counter)
      .exists();
}

std::uint64_t SqliteRules::purge_tombstones(std::uint64_t erased_by, std::uint32_t most) {
  std::map<NodeId, std::uint64_t> highest;
  std::uint64_t count = 0;
  auto& row =
      sql("DELETE FROM children WHERE rowid IN (SELECT rowid FROM children INDEXED BY tombstones WHERE "
          "erased = 1 AND saved <= ? AND changed < ? LIMIT ?) RETURNING uid",
          erased_by, last_change_, std::uint64_t{most});
  for (; row.step(); ++count) {
    const auto uid = uid_of(row.text(0));
    highest[uid.origin] = std::max(highest[uid.origin], uid.counter);
  }
  for (const auto& [origin, counter] : highest)
    sql("INSERT INTO purged VALUES (?1, ?2) ON CONFLICT DO UPDATE SET counter = max(counter, ?2)",
        origin.str(), counter)
        .run();
  return count;
}

void SqliteRules::keep_tombstone(const Uid& uid) {
  sql("UPDATE children SET saved = NULL WHERE uid = ? AND erased = 1 AND saved IS NOT NULL",
      uid_texts_.of(uid))
      .run();
}

}  // namespace processhub::store
