// SqliteRules: what core/store/referee.cpp says, on one SQLite connection. Its owner begins and ends the
// transactions. Errors are exceptions.
#pragma once

#include <cstdint>

#include "core/store/backend.hpp"
#include "core/store/row_text.hpp"
#include "core/store/sqlite/sqlite_tables.hpp"
#include "core/store/transactions.hpp"

namespace processhub::store {

class SqliteRules final : public SqliteTables {
 public:
  explicit SqliteRules(Sqlite& db) : SqliteTables(db), db_(db) {}

  /// First in each transaction. Throws for a later format: another node may have changed the file.
  void begin();
  Answer judge(const Request& request);
  /// Last in each transaction. `commits`: false before a rollback.
  void end(bool commits);
  std::uint32_t format() const override { return format_; }

 private:
  Answer judge(const Claim& claim);
  Answer judge(const Save& save);
  Answer judge(const Erase& erase);
  Answer judge(const Look& look);
  Answer judge(const Read& read);
  Answer judge(const Edit& edit);
  Answer judge(const Reset& reset);
  Answer judge(const Renew& renew);
  Answer judge(const ReadNotes& read);
  Answer judge(const PutNote& put);
  Answer judge(const Upgrade& upgrade);
  bool is_purged(const Uid& uid);
  void reset_own_statements();
  /// The store is on the node's machine, so both have one clock.
  Transactions transactions() { return {*this, now_, now_}; }

  // -- Tables
  std::optional<ChildHead> child(const Uid& uid) override;
  void save_child(const Uid& uid, std::uint64_t revision,
                  const std::shared_ptr<const Bytes>& record) override;
  bool has_living_child(const std::string& id) override { return living_.with(id).exists(); }
  void add_child(const Claim& claim) override { judge(claim); }
  std::uint64_t purge_tombstones(std::uint64_t erased_by) override;
  void keep_tombstone(const Uid& uid) override;

  Sqlite& db_;
  std::uint32_t format_ = 1;
  std::uint64_t now_ = 0;     ///< of this transaction
  std::uint64_t behind_ = 0;  ///< how far this clock is behind the times in the table of nodes
  std::uint64_t last_change_ = 0;
  Rewinds rewinds_{};
  Rewinds rewinds_at_begin_{};
  UidTexts uid_texts_{};
  Statement claim_{db_,
                   "SELECT id, epoch, restarts, node, incarnation, revision, record, erased, rowid, changed "
                   "FROM children WHERE uid = ?"};
  Statement living_{
      db_, "SELECT uid, epoch, restarts, node, incarnation FROM children WHERE id = ? AND erased = 0"};
  Statement insert_{db_, "INSERT INTO children VALUES (?, ?, ?, ?, ?, ?, ?, 0, NULL, nullif(?, 0), ?, ?)"};
  Statement take_{
      db_,
      "UPDATE children SET epoch = ?, restarts = ?, node = ?, incarnation = ?, changed = ? WHERE uid = ?"};
  Statement save_{db_,
                  "UPDATE children SET revision = ?, record = ?, saved = ? WHERE uid = ? AND erased = 0 AND "
                  "(epoch, restarts, node, incarnation) = (?, ?, ?, ?) AND revision <= ?"};
  // `changed` is another one after each claim, reset and erasure. After a restore it is given out again.
  Statement save_at_{db_,
                     "UPDATE children SET revision = ?1, record = ?2, saved = ?3 WHERE rowid = ?4 AND "
                     "+changed = ?5 AND +uid = ?6 AND revision <= ?1"};
  Statement erase_{db_,
                   "UPDATE children SET erased = 1, record = NULL, saved = ?, changed = ? WHERE uid = ?"};
  Statement news_{db_,
                  "SELECT uid, id, spec, epoch, restarts, node, incarnation, erased, changed FROM children "
                  "WHERE changed > ? ORDER BY changed LIMIT ?"};
  Statement times_{db_, "SELECT max(iif(node = ? AND incarnation = ?, heard, 0)), max(heard) FROM nodes"};
  Statement hear_{db_, "INSERT OR REPLACE INTO nodes VALUES (?, ?, ?)"};
  Statement forget_{db_, "DELETE FROM nodes WHERE heard < ?"};
  Statement heard_{db_, "SELECT node, incarnation FROM nodes ORDER BY node, incarnation"};
  Statement read_{
      db_,
      "SELECT uid, id, spec, epoch, restarts, node, incarnation, revision, record, saved FROM children "
      "WHERE id >= ? AND erased = 0 ORDER BY id LIMIT ?"};
  Statement spec_{db_, "SELECT spec FROM children WHERE uid = ? AND erased = 0"};
  Statement edit_{db_,
                  "UPDATE children SET spec = ?, changed = max(changed, ?) WHERE uid = ? AND erased = 0"};
  Statement reset_{
      db_,
      "UPDATE children SET record = NULL, epoch = epoch + 1, restarts = 0, node = '', incarnation = 0, "
      "changed = ? WHERE id = ? AND erased = 0"};
  Statement inherit_{db_,
                     "INSERT INTO children SELECT ?, id, ?, 0, 0, '', 0, revision, record, saved, ?, 0 FROM "
                     "children WHERE uid = ?"};
  Statement leave_{db_, "UPDATE children SET erased = 1, changed = ? WHERE uid = ?"};
  Statement bequeath_{db_, "UPDATE children SET record = NULL, saved = ? WHERE uid = ?"};
};

}  // namespace processhub::store
