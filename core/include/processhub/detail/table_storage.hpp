// TableStorage: where the tables of a durable worker keep their entries. Implemented by the runtime, and
// present only while it encodes or decodes that worker's state. Belongs to table.hpp.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "processhub/detail/shape.hpp"
#include "processhub/export.hpp"
#include "processhub/payload.hpp"

namespace processhub::detail {

/// In a stored state a table is the array [kTableLabel, its number].
inline constexpr std::string_view kTableLabel = "ph.table";

class TableStorage {
 public:
  struct Place {
    std::uint64_t storage = 0;
    std::uint32_t number = 0;  ///< 0: nothing of it is stored
  };
  using Each = std::function<void(std::string_view key, std::string_view value)>;

  virtual ~TableStorage() = default;
  /// A table is part of the state. False: the state is only looked at, and nothing is to be written.
  virtual bool meet(bool has_changed) = 0;
  /// False: it gets a new place, and all its entries must be written.
  virtual bool keep(Place& place) = 0;
  virtual void write(std::uint32_t table, Bytes key, std::optional<Bytes> value) = 0;
  virtual Place read(std::uint32_t table, const Each& each) = 0;
};

/// What the stored entries of one table have beyond their class: the fields of a newer version. Keys and
/// values that are not called stored are as this class encodes them.
class PROCESSHUB_API NewerEntries {
 public:
  struct Stored {
    Bytes key{};
    std::optional<Bytes> value{};
  };
  struct Row {
    std::string_view stored_key{};
    std::string_view stored_value{};
    Bytes key{};
    Bytes value{};
  };

  explicit NewerEntries(ShapeOf value) : shape_(value) {}
  bool empty() const { return entries_.empty(); }
  /// The first row of an entry. False: it will be written under another key than the stored one.
  bool add(Row row);
  /// A further row of the entry that has this key and value so far. True: its key has newer fields, which
  /// tell it apart, and it is the entry's row now. False: it is a duplicate.
  bool add_equivalent(Row row, const Bytes& key, Bytes value);
  /// All rows of the entry, with their newer fields; without a value, the rows to erase.
  std::vector<Stored> rows_of(Bytes key, std::optional<Bytes> value) const;
  /// Writes those rows. An entry that is erased and put again later is another one.
  void write(TableStorage& storage, std::uint32_t table, Bytes key, std::optional<Bytes> value);
  void keep_only(const std::set<Bytes>& keys);

 private:
  struct Entry {
    std::vector<Stored> rows{};
    Bytes understood{};  ///< of the value in the last row
  };
  ShapeOf shape_;
  std::map<Bytes, Entry> entries_{};
};

/// Null: a table is encoded as a map.
PROCESSHUB_API TableStorage* current_table_storage();
/// Of that map.
enum class TableForm : std::uint8_t {
  plain,
  named,     ///< it is part of another table's entry, and so has field names like all that is stored
  complete,  ///< for the next object of its worker, with the fields that the class does not know
};
PROCESSHUB_API TableForm current_table_form();

/// Sets both for the calling thread, while this object lives.
class PROCESSHUB_API UsesTableStorage {
 public:
  explicit UsesTableStorage(TableStorage* storage, TableForm form = TableForm::plain);
  UsesTableStorage(const UsesTableStorage&) = delete;
  UsesTableStorage& operator=(const UsesTableStorage&) = delete;
  ~UsesTableStorage();

 private:
  TableStorage* outer_;
  TableForm outer_form_;
};

}  // namespace processhub::detail
