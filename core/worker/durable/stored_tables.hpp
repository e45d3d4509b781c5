// StoredTables: the entries of the tables in one activation's state. It reads them before the worker is
// constructed, and collects those that a save writes. Turns of the worker only.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "core/store/store.hpp"
#include "processhub/detail/table_storage.hpp"

namespace processhub::runtime {

class StoredTables final : public processhub::detail::TableStorage {
 public:
  /// `activation`: not 0, and unique in this program.
  StoredTables(std::uint64_t activation, const store::Store& store, std::uint64_t max_value)
      : activation_(activation), store_(store), max_value_(max_value) {}

  /// The highest number that a table has had.
  std::uint32_t last() const { return last_; }
  void set_last(std::uint32_t last) { last_ = last; }
  void add_page(const std::vector<store::TableEntry>& entries);
  /// The state has been loaded: what is left belongs to fields that this class does not have.
  bool has_unread() const {
    return std::ranges::any_of(pages_, [this](const auto& table) { return !stored_.contains(table.first); });
  }
  void forget_pages() { pages_ = {}; }
  /// Some table had unsaved changes when the state was last looked at.
  bool take_change() { return std::exchange(changed_, false); }

  /// Around the encoding of the state for a save. `clears`: there is no state any more.
  void begin_save(store::Changes& changes);
  void end_save(bool clears);

  bool meet(bool has_changed) override;
  bool keep(Place& place) override;
  void write(std::uint32_t table, Bytes key, std::optional<Bytes> value) override;
  Place read(std::uint32_t table, const Each& each) override;

 private:
  const std::uint64_t activation_;
  const store::Store& store_;
  const std::uint64_t max_value_;
  std::uint32_t last_ = 0;
  bool changed_ = false;
  std::map<std::uint32_t, std::vector<store::TableEntry>> pages_{};  ///< by table
  std::set<std::uint32_t> stored_{};  ///< the tables that the state had when it was loaded or last saved
  std::set<std::uint32_t> met_{};     ///< in this save
  store::Changes* saving_ = nullptr;
};

}  // namespace processhub::runtime
