// StoredSize: the bytes that the record and the table entries of one active entity have in the store, for
// max_active_bytes. Turns of the worker only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/containers.hpp"
#include "core/store/store.hpp"

namespace processhub::runtime {

class StoredSize {
 public:
  void on_record(const Bytes& record) { record_ = record.size(); }
  void on_entries(const std::vector<store::TableEntry>& entries) {
    for (const auto& [number, key, value] : entries) {
      auto& table = tables_[number];
      const auto entry = table.sizes.try_emplace(hash64(key), 0).first;
      table.bytes -= std::exchange(entry->second, value ? key.size() + value->size() : 0);
      table.bytes += entry->second;
      if (!value) table.sizes.erase(entry);
    }
  }
  void on_save(const store::Changes& changes) {
    on_record(*changes.record);
    if (changes.drops_entries) tables_.clear();
    for (const auto table : changes.dropped_tables) tables_.erase(table);
    on_entries(changes.entries);
  }

  /// The size, if it differs by more than a sixteenth from the one that was last returned.
  std::optional<std::uint64_t> take_change() {
    auto bytes = record_;
    for (const auto& [number, table] : tables_) bytes += table.bytes;
    if (bytes >= reported_ - reported_ / 16 && bytes <= reported_ + reported_ / 16) return std::nullopt;
    return reported_ = bytes;
  }

 private:
  struct Table {
    HashMap<std::uint64_t, std::uint64_t> sizes{};  ///< by the hash of the key
    std::uint64_t bytes = 0;
  };

  std::map<std::uint32_t, Table> tables_{};
  std::uint64_t record_ = 0;
  std::uint64_t reported_ = 0;
};

}  // namespace processhub::runtime
