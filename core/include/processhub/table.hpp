// Table<K, V>: an ordered map for large state. In the state of a durable worker, a save writes only the
// entries that have changed. Anywhere else it is encoded like a std::map. One thread at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <stdexcept>
#include <string_view>
#include <tuple>
#include <utility>

#include "processhub/detail/table_storage.hpp"
#include "processhub/message.hpp"

namespace processhub {

inline constexpr std::size_t kMaxTableKey = 1'024;  ///< bytes, when it is encoded

/// Entries are read through const references, and changed only by put, update, erase and clear.
template <class K, class V>
class Table {
  using Map = std::map<K, V, std::less<>>;

 public:
  using ph_is_table = void;
  using key_type = K;
  using mapped_type = V;
  using value_type = typename Map::value_type;
  using const_iterator = typename Map::const_iterator;

  Table() = default;
  ~Table() = default;
  /// A copy is a new table: its first save writes all of it.
  Table(const Table& other) : entries_(other.entries_) {}
  Table(Table&& other) noexcept { swap(other); }
  Table& operator=(const Table& other) {
    Table copy(other);
    swap(copy);
    return *this;
  }
  Table& operator=(Table&& other) noexcept {
    Table(std::move(other)).swap(*this);
    return *this;
  }

  std::size_t size() const { return entries_.size(); }
  bool empty() const { return entries_.empty(); }
  const_iterator begin() const { return entries_.begin(); }
  const_iterator end() const { return entries_.end(); }
  const_iterator find(const auto& key) const { return entries_.find(key); }
  const_iterator lower_bound(const auto& key) const { return entries_.lower_bound(key); }
  const_iterator upper_bound(const auto& key) const { return entries_.upper_bound(key); }
  bool contains(const auto& key) const { return entries_.contains(key); }
  /// Throws std::out_of_range.
  const V& at(const K& key) const { return entries_.at(key); }

  /// Inserts or replaces.
  void put(K key, V value) {
    note(key);
    entries_.insert_or_assign(std::move(key), std::move(value));
  }
  /// Calls change(V&) on the entry, which is V{} if there was none.
  template <class Change>
  void update(const K& key, Change&& change) {
    note(key);
    std::forward<Change>(change)(entries_[key]);
  }
  /// False: there was none.
  bool erase(const K& key) {
    const auto found = entries_.find(key);
    if (found == entries_.end()) return false;
    note(key);
    entries_.erase(found);
    return true;
  }
  void clear() { *this = Table(); }

  friend bool operator==(const Table& a, const Table& b) { return a.entries_ == b.entries_; }

 private:
  friend struct detail::Form<Table>;

  void swap(Table& other) noexcept {
    entries_.swap(other.entries_);
    changed_.swap(other.changed_);
    std::swap(place_, other.place_);
  }
  void note(const K& key) {
    if (place_.number != 0) changed_.insert(key);
  }

  /// Returns its number.
  std::uint32_t save(detail::TableStorage& storage) const {
    const bool is_new = place_.number == 0;
    if (!storage.meet(is_new ? !empty() : !changed_.empty()) || (is_new && empty())) return place_.number;
    const auto write = [&](const K& key, const_iterator entry) {
      storage.write(place_.number, encode(key),
                    entry != end() ? std::optional(encode_named(entry->second)) : std::nullopt);
    };
    if (storage.keep(place_)) {
      for (const auto& key : changed_) write(key, entries_.find(key));
    } else {
      for (auto entry = begin(); entry != end(); ++entry) write(entry->first, entry);
    }
    changed_.clear();
    return place_.number;
  }

  void load(detail::TableStorage& storage, std::uint32_t number) {
    bool keys_differ = false;  // the key's type has changed, and a stored key could never be erased
    place_ = storage.read(number, [&](std::string_view stored_key, std::string_view stored_value) {
      auto key = decode_state<K>(stored_key);
      auto value = decode_state<V>(stored_value);
      if (!key || !value) throw std::invalid_argument((key ? value.error() : key.error()).message);
      keys_differ = keys_differ || encode(*key) != stored_key;
      entries_.emplace(std::move(*key), std::move(*value));
    });
    if (keys_differ) place_ = {};
  }

  Map entries_{};
  // A save encodes a const state.
  mutable std::set<K, std::less<>> changed_{};
  mutable detail::TableStorage::Place place_{};
};

namespace detail {

template <class K, class V>
struct Form<Table<K, V>> {
  static_assert(!borrows_bytes<K, false>() && !borrows_bytes<V, false>(),
                "a Table owns its keys and values: use std::string instead of std::string_view");

  static void put(auto& out, const Table<K, V>& table) {
    auto* storage = current_table_storage();
    if (storage == nullptr) return static_cast<void>(out.pack(table.entries_));
    const UsesTableStorage for_inner_tables(nullptr);
    out.pack_array(2).pack(kTableLabel).pack(table.save(*storage));
  }
  static void put_named(NamedPacker& out, const Table<K, V>& table) {
    pack_container<Naming::of_answers>(out, table.entries_);
  }
  static void take(const msgpack::object& from, Table<K, V>& table) {
    table.clear();
    auto* storage = current_table_storage();
    const UsesTableStorage for_inner_tables(nullptr);
    if (storage == nullptr || from.type != msgpack::type::ARRAY)
      return static_cast<void>(from.convert(table.entries_));
    const auto [label, number] = from.as<std::pair<std::string_view, std::uint32_t>>();
    if (label != kTableLabel) throw std::invalid_argument("expected a map");
    if (number != 0) table.load(*storage, number);
  }
};

}  // namespace detail
}  // namespace processhub
