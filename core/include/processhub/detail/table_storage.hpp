// TableStorage: where the tables of a durable worker keep their entries. Implemented by the runtime, and
// present only while it encodes or decodes that worker's state. Belongs to table.hpp.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>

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

/// Null: a table is encoded as a map.
PROCESSHUB_API TableStorage* current_table_storage();

/// Sets it for the calling thread, while this object lives.
class PROCESSHUB_API UsesTableStorage {
 public:
  explicit UsesTableStorage(TableStorage* storage);
  UsesTableStorage(const UsesTableStorage&) = delete;
  UsesTableStorage& operator=(const UsesTableStorage&) = delete;
  ~UsesTableStorage();

 private:
  TableStorage* outer_;
};

}  // namespace processhub::detail
