// SqliteRules: applies the rules of the store to one SQLite connection, and implements its ChildTables. Its
// owner begins and ends the transactions. Errors are exceptions.
#pragma once

#include <cstdint>

#include "core/store/backend.hpp"
#include "core/store/row_text.hpp"
#include "core/store/sqlite/sqlite_tables.hpp"
#include "core/store/transactions.hpp"

namespace processhub::store {

class SqliteRules final : public SqliteTables {
 public:
  using SqliteTables::SqliteTables;

  /// First in each transaction. Throws for a later format: another node may have changed the file.
  void begin();
  Answer judge(const Request& request);
  /// Last in each transaction. `commits`: false before a rollback.
  void end(bool commits);
  std::uint32_t format() const override { return format_; }

 private:
  void upgrade() override;
  bool has_living_child(const std::string& id) override;
  bool save_at_bookmark(const Save& save) override;
  std::uint64_t next_change() override { return ++last_change_; }
  std::optional<ChildRow> child(const Uid& uid) override;
  std::optional<ChildHead> child_head(const Uid& uid) override;
  std::vector<Row> living_children(const std::string& from, std::uint64_t most) override;
  std::vector<ChildRow> changed_children(std::uint64_t since, std::uint64_t most) override;
  std::uint64_t put_child(const Row& row, std::uint64_t change) override;
  void set_generation(const Uid& uid, const Generation& generation, std::uint64_t change) override;
  void save_child(const Uid& uid, std::uint64_t revision,
                  const std::shared_ptr<const Bytes>& record) override;
  std::uint64_t purge_tombstones(std::uint64_t erased_by, std::uint32_t most) override;
  void keep_tombstone(const Uid& uid) override;
  bool is_purged(const Uid& uid) override;
  void note_poll(NodeId node) override;
  std::vector<NodeId> polled_since(std::uint64_t time) override;
  Notes notes(const std::string& prefix) override;
  void put_note(const std::string& name, const std::string& value) override;

  std::uint32_t format_ = 1;
  std::uint64_t now_ = 0;     ///< of this transaction
  std::uint64_t behind_ = 0;  ///< how far this clock is behind the times in the table of nodes
  std::uint64_t last_change_ = 0;
  std::uint64_t rewinds_seen_ = 0;
  Rewinds rewinds_{};
  Rewinds rewinds_at_begin_{};
  UidTexts uid_texts_{};
};

}  // namespace processhub::store
