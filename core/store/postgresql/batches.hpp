// Requests as the two functions of the server take them: a list for each column.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/store/postgresql/binary_list.hpp"
#include "core/store/postgresql/connection.hpp"
#include "core/store/postgresql/task.hpp"

namespace processhub::store {

/// For processhub_write: the saves of a batch that are by the node of the first one, in the order of their
/// uids.
class PlainSaves {
 public:
  /// `batch` outlives this.
  explicit PlainSaves(const Tasks& batch);

  bool empty() const { return saves_.empty(); }
  std::size_t size() const { return saves_.size(); }
  /// In the batch.
  std::size_t place(std::size_t which) const { return saves_.at(which).place; }
  /// Not if empty().
  std::vector<std::string> values() const;

 private:
  struct One {
    const Save* save = nullptr;
    std::size_t place = 0;
    std::size_t uid_at = 0;
    std::size_t uid_size = 0;
  };
  std::string_view uid_of(const One& one) const { return {uids_.data() + one.uid_at, one.uid_size}; }

  std::vector<One> saves_{};
  std::string uids_{};  ///< their texts, one behind the other
};

/// For processhub_judge.
class Cases {
 public:
  void add(const Claim& c) { add("claim", c.uid, c.id, c.spec, c.generation, partition_of(c.id)); }
  void add(const Save& s) { add("save", s.uid, {}, s.record, s.generation, s.revision); }
  /// The judge deletes the delayed messages in the given partition, and kPartitions has none.
  void add(const Erase& e) {
    add("erase", e.uid, e.id, e.spec, {}, e.only_if_unsaved ? kPartitions : partition_of(e.id));
  }
  void add(const Edit& e) { add("edit", e.uid, {}, e.spec); }
  void add(const Reset& r) {
    add("reset", r.uid, is_text(r.id) ? r.id : std::string(), nullptr, {r.epoch, 0, {}}, partition_of(r.id));
  }
  /// Once.
  std::vector<std::string> take() { return binary_values(rows_); }

 private:
  void add(std::string_view kind, const Uid& uid, std::string_view id,
           const std::shared_ptr<const Bytes>& text, const Generation& generation = {},
           std::uint64_t revision = 0);

  BinaryRows rows_{BinaryList::text, BinaryList::text, BinaryList::text, BinaryList::bytea, BinaryList::int8,
                   BinaryList::int8, BinaryList::text, BinaryList::int8, BinaryList::int8};
};

}  // namespace processhub::store
