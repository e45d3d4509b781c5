// Table<K, V>: an ordered map for large state. In the state of a durable worker, a save writes only the
// entries that have changed. Anywhere else it is encoded like a std::map. One thread at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <stdexcept>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

#include "processhub/detail/restore.hpp"
#include "processhub/detail/table_storage.hpp"
#include "processhub/detail/task_callbacks.hpp"
#include "processhub/message.hpp"

namespace processhub {

inline constexpr std::size_t kMaxTableKey = 1'024;  ///< bytes, when it is encoded

namespace detail {

/// `Change` takes a V by value. The conversions select among the instances of a generic lambda, so they
/// compile its body for no other argument than Table::update() does.
template <class Change, class V, class R = std::invoke_result_t<Change, V&>, class F = std::decay_t<Change>>
concept TakesCopy = std::is_same_v<F, R (*)(V)> || requires(R (F::*call)(V) const) {
  call = &F::operator();
} || requires(R (F::*call)(V)) {
  call = &F::operator();
};

/// `Change` is not generic, and cannot modify a V.
template <class Change, class V>
concept OnlyReads = requires {
  &std::decay_t<Change>::operator();
}
&&std::is_invocable_v<Change, const V&>;

}  // namespace detail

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
  Table(const Table& other) : entries_(other.entries_), newer_(other.newer_) {}
  Table(Table&& other) noexcept { take_over(other); }
  Table& operator=(const Table& other) {
    if (this != &other) *this = Table(other);
    return *this;
  }
  Table& operator=(Table&& other) noexcept {
    Table taken(std::move(other));  // it may be a part of one of this table's entries
    take_over(taken);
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
  void put(K key, V value) { note(entries_.insert_or_assign(std::move(key), std::move(value)).first); }
  /// Calls change(V&) on the entry, which is V{} if there was none.
  template <class Change>
  void update(const K& key, Change&& change) {
    static_assert(!detail::TakesCopy<Change, V> && !detail::OnlyReads<Change, V>,
                  "the function of update() changes a copy, and what it returns is ignored: take a V&");
    static_assert(
        std::is_void_v<std::invoke_result_t<Change, V&>> || detail::ReturnsTask<Change, V&>,
        "what the function of update() returns is ignored: assign to its argument, and return nothing");
    detail::reject_task<Change, V&>();
    const auto entry = entries_.try_emplace(key).first;
    note(entry);
    std::forward<Change>(change)(entry->second);
  }
  /// False: there was none.
  bool erase(const K& key) {
    const auto found = entries_.find(key);
    if (found == entries_.end()) return false;
    note(found);
    entries_.erase(found);
    return true;
  }
  void clear() { *this = Table(); }

  friend bool operator==(const Table& a, const Table& b) { return a.entries_ == b.entries_; }

 private:
  friend struct detail::Form<Table>;
  /// For detail::restore().
  friend void ph_restore(Table& live, Table& earlier) {
    detail::restore(live.entries_, earlier.entries_);
    live.changed_.swap(earlier.changed_);
    live.place_ = earlier.place_;
    live.newer_ = earlier.newer_;
  }

  /// The newer fields go with a stored table. They also stay where it was, as they do with a std::map: it may
  /// be cleared or replaced, and get the same keys again before the next save.
  void take_over(Table& other) noexcept {
    entries_.swap(other.entries_);
    changed_.swap(other.changed_);
    std::swap(place_, other.place_);
    if (other.newer_ || place_.number != 0) newer_ = other.newer_;
  }
  /// Of equivalent keys the set keeps the first, which is the stored one.
  void note(const_iterator entry) {
    if (place_.number != 0) changed_.insert(entry->first);
  }
  static Bytes encode_value(const V& value) {
    const detail::UsesTableStorage for_inner_tables(nullptr, detail::TableForm::named);
    return processhub::encode_named(value);
  }

  /// Returns its number.
  std::uint32_t save(detail::TableStorage& storage) const {
    const bool is_new = place_.number == 0;
    if (!storage.meet(is_new ? !empty() : !changed_.empty())) return place_.number;
    if (newer_ && (newer_->empty() || (is_new && empty()))) newer_ = nullptr;
    if (is_new && empty()) return place_.number;
    if (newer_.use_count() > 1) newer_ = std::make_shared<detail::NewerEntries>(*newer_);
    const auto write = [&](Bytes key, std::optional<Bytes> value) {
      if (newer_) return newer_->write(storage, place_.number, std::move(key), std::move(value));
      storage.write(place_.number, std::move(key), std::move(value));
    };
    if (storage.keep(place_)) {
      for (const auto& key : changed_) {
        const auto entry = entries_.find(key);
        auto now = entry != end() ? std::optional(processhub::encode(entry->first)) : std::nullopt;
        if (auto before = processhub::encode(key); before != now) write(std::move(before), std::nullopt);
        if (now) write(std::move(*now), encode_value(entry->second));
      }
    } else {
      std::set<Bytes> keys;
      for (const auto& entry : entries_) {
        write(processhub::encode(entry.first), encode_value(entry.second));
        if (newer_) keys.insert(processhub::encode(entry.first));
      }
      if (newer_) newer_->keep_only(keys);
    }
    changed_.clear();
    return place_.number;
  }

  void pack_with_newer_fields(auto& out) const {
    std::vector<detail::NewerEntries::Stored> rows;
    for (const auto& entry : entries_)
      for (auto& row : newer_->rows_of(processhub::encode(entry.first), encode_value(entry.second)))
        rows.push_back(std::move(row));
    out.pack_map(static_cast<std::uint32_t>(rows.size()));
    for (const auto& row : rows)
      for (const Bytes* encoded : {&row.key, &*row.value})
        out.pack_str_body(encoded->data(), static_cast<std::uint32_t>(encoded->size()));
  }

  /// False: no save would ever replace or erase this row.
  bool load_row(detail::NewerEntries& newer, std::string_view stored_key, std::string_view stored_value,
                K key, V value) {
    detail::NewerEntries::Row row{stored_key, stored_value, processhub::encode(key), encode_value(value)};
    const auto entry = entries_.lower_bound(key);
    if (entry == end() || entries_.key_comp()(key, entry->first)) {
      entries_.emplace_hint(entry, std::move(key), std::move(value));
      return newer.add(std::move(row));
    }
    if (!newer.add_equivalent(std::move(row), processhub::encode(entry->first), encode_value(entry->second)))
      return false;
    entries_.emplace(std::move(entries_.extract(entry).key()), std::move(value));
    return true;
  }

  void load(detail::TableStorage& storage, std::uint32_t number) {
    auto newer = std::make_shared<detail::NewerEntries>(&detail::shape_of<V>);
    bool must_be_rewritten = false;
    place_ = storage.read(number, [&](std::string_view stored_key, std::string_view stored_value) {
      auto key = processhub::decode_state<K>(stored_key);
      auto value = processhub::decode_state<V>(stored_value);
      if (!key.ok() || !value.ok())
        throw std::invalid_argument((key.ok() ? value.error() : key.error()).message);
      if (!load_row(*newer, stored_key, stored_value, std::move(*key), std::move(*value)))
        must_be_rewritten = true;
    });
    if (must_be_rewritten) place_ = {};
    newer_ = std::move(newer);
  }

  /// The field was a std::map when it was stored.
  void load(const msgpack::object_map& map) {
    auto newer = std::make_shared<detail::NewerEntries>(&detail::shape_of<V>);
    for (const auto& pair : map) {
      std::pair<K, V> entry{};
      pair.key.convert(entry.first);
      pair.val.convert(entry.second);
      load_row(*newer, processhub::encode(pair.key), processhub::encode(pair.val), std::move(entry.first),
               std::move(entry.second));
    }
    newer_ = std::move(newer);
  }

  Map entries_{};
  // A save encodes a const state.
  mutable std::shared_ptr<detail::NewerEntries> newer_{};  ///< null: it was not loaded from a store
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
    if constexpr (std::is_same_v<decltype(out), NamedPacker&>)
      if (current_table_form() == TableForm::named)
        return detail::pack_container<Naming::everywhere>(out, table.entries_);
    if (storage == nullptr && current_table_form() == TableForm::complete && table.newer_ &&
        !table.newer_->empty())
      return table.pack_with_newer_fields(out);
    if (storage == nullptr) return static_cast<void>(out.pack(table.entries_));
    const UsesTableStorage for_inner_tables(nullptr);
    out.pack_array(2).pack(kTableLabel).pack(table.save(*storage));
  }
  static void put_named(NamedPacker& out, const Table<K, V>& table) {
    detail::pack_container<Naming::of_answers>(out, table.entries_);
  }
  static void take(const msgpack::object& from, Table<K, V>& table) {
    table.clear();
    table.newer_ = nullptr;
    auto* storage = current_table_storage();
    const UsesTableStorage for_inner_tables(nullptr);
    if (storage != nullptr && from.type == msgpack::type::MAP) return table.load(from.via.map);
    if (storage == nullptr || from.type != msgpack::type::ARRAY)
      return static_cast<void>(from.convert(table.entries_));
    const auto [label, number] = from.as<std::pair<std::string_view, std::uint32_t>>();
    if (label != kTableLabel) throw std::invalid_argument("expected a map");
    if (number != 0) table.load(*storage, number);
  }
};

}  // namespace detail
}  // namespace processhub
