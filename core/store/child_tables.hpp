// ChildTables: the rows of format 1, without any rules: durable children, polls of nodes, and notes.
// ChildRules applies the rules to them.
#pragma once

#include "core/store/store.hpp"

namespace processhub::store {

/// In a tombstone, `saved` is the time of the erasure, or 0 if the tombstone is never purged.
struct ChildRow : Row {
  Bookmark bookmark{};  ///< `change` is its position in the change feed
};

class ChildTables {
 public:
  struct ChildHead {
    Generation generation{};
    std::uint64_t revision = 0;
  };

  virtual ~ChildTables() = default;

  virtual std::uint32_t format() const = 0;
  virtual void upgrade() = 0;

  /// Draws the next position in the change feed.
  virtual std::uint64_t next_change() = 0;
  virtual std::optional<ChildRow> child(const Uid& uid) = 0;
  /// Nothing: the child is missing or erased.
  virtual std::optional<ChildHead> child_head(const Uid& uid) = 0;
  virtual bool has_living_child(const std::string& id) = 0;
  virtual std::vector<Row> living_children(const std::string& from, std::uint64_t most) = 0;
  /// In the order of the change feed, without revisions and records.
  virtual std::vector<ChildRow> changed_children(std::uint64_t since, std::uint64_t most) = 0;
  /// Inserts or replaces the row. For a new row, it returns Bookmark::row.
  virtual std::uint64_t put_child(const Row& row, std::uint64_t change) = 0;
  virtual void set_generation(const Uid& uid, const Generation& generation, std::uint64_t change) = 0;
  virtual void save_child(const Uid& uid, std::uint64_t revision,
                          const std::shared_ptr<const Bytes>& record) = 0;
  /// A shortcut that needs no read. True: the row was as the save's claim had left it, and has the record
  /// now.
  virtual bool save_at_bookmark(const Save& /*save*/) { return false; }
  /// Deletes the tombstones that were written by then, and are not kept. Returns how many.
  virtual std::uint64_t purge_tombstones(std::uint64_t erased_by, std::uint32_t most) = 0;
  virtual void keep_tombstone(const Uid& uid) = 0;
  /// The tombstone of this uid, or of a later uid of its origin, has been purged.
  virtual bool is_purged(const Uid& uid) = 0;

  /// Records that the node polls now, and forgets the polls that are older than kAliveTime.
  virtual void note_poll(NodeId node) = 0;
  /// In order.
  virtual std::vector<NodeId> polled_since(std::uint64_t time) = 0;

  virtual Notes notes(const std::string& prefix) = 0;
  /// An empty value deletes the note.
  virtual void put_note(const std::string& name, const std::string& value) = 0;
};

}  // namespace processhub::store
