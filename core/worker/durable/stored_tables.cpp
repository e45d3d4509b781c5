#include "core/worker/durable/stored_tables.hpp"

#include <algorithm>
#include <iterator>
#include <stdexcept>
#include <string>

#include "processhub/table.hpp"

namespace processhub {

namespace runtime {
/// Exported, because the test kit has a copy of this library.
PROCESSHUB_API inline constinit thread_local processhub::detail::TableStorage* table_storage = nullptr;
PROCESSHUB_API inline constinit thread_local processhub::detail::TableForm table_form{};
}  // namespace runtime

detail::TableStorage* detail::current_table_storage() { return runtime::table_storage; }
detail::TableForm detail::current_table_form() { return runtime::table_form; }
detail::UsesTableStorage::UsesTableStorage(TableStorage* storage, TableForm form)
    : outer_(std::exchange(runtime::table_storage, storage)),
      outer_form_(std::exchange(runtime::table_form, form)) {}
detail::UsesTableStorage::~UsesTableStorage() {
  runtime::table_storage = outer_;
  runtime::table_form = outer_form_;
}

namespace runtime {

void StoredTables::add_page(const std::vector<store::TableEntry>& entries) {
  for (const auto& entry : entries) pages_[entry.table].push_back(entry);
}

StoredTables::Place StoredTables::read(std::uint32_t table, const Each& each) {
  if (table > last_) throw std::invalid_argument("the store lacks the entries of a Table");
  for (const auto& entry : pages_[table]) each(entry.key, entry.value.value_or(Bytes()));
  stored_.insert(table);
  return {activation_, table};
}

void StoredTables::begin_save(store::Changes& changes) {
  saving_ = &changes;
  met_.clear();
}

void StoredTables::end_save(bool clears) {
  auto& changes = *std::exchange(saving_, nullptr);
  changes.drops_entries = clears && std::exchange(last_, 0) != 0;
  if (!clears) std::ranges::set_difference(stored_, met_, std::back_inserter(changes.dropped_tables));
  stored_.swap(met_);
}

bool StoredTables::meet(bool has_changed) {
  if (store_.format() < 2)
    throw std::runtime_error(std::string("its state has a Table, and ") + store::kNeedsFormat2);
  changed_ = saving_ == nullptr && (changed_ || has_changed);
  return saving_ != nullptr;
}

/// A table that was missing from one save has been dropped. One that is met twice is a renamed field.
bool StoredTables::keep(Place& place) {
  const bool is_stored =
      place.storage == activation_ && (stored_.contains(place.number) || met_.contains(place.number));
  if (!is_stored) place = {activation_, ++last_};
  met_.insert(place.number);
  return is_stored;
}

void StoredTables::write(std::uint32_t table, Bytes key, std::optional<Bytes> value) {
  if (key.size() > kMaxTableKey && value)
    throw std::length_error("the key of a Table has " + std::to_string(key.size()) +
                            " bytes, and the limit is 1 KiB");
  if (value && value->size() > max_value_)
    throw std::length_error("an entry of a Table has " + std::to_string(value->size()) +
                            " bytes, and max_state is " + std::to_string(max_value_));
  saving_->entries.push_back({table, std::move(key), std::move(value)});
}

}  // namespace runtime
}  // namespace processhub
