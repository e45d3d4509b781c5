// A Table has what a std::map has, through saves, loads and versions of its class.
#include <doctest/doctest.h>

#include <cstdlib>
#include <map>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <utility>

#include "core/worker/durable/stored_tables.hpp"
#include "processhub/table.hpp"
#include "processhub/worker.hpp"

namespace processhub::table_versions_test {
namespace {

template <class K, class V>
using Map = std::map<K, V>;

/// A number and its negative are equivalent keys.
struct OldKey {
  int id = 0;
  PROCESSHUB_FIELDS(id)
  bool operator<(const OldKey& other) const { return std::abs(id) < std::abs(other.id); }
};
struct NewKey {
  int id = 0;
  int shop = 0;
  PROCESSHUB_FIELDS(id, shop)
  bool operator<(const NewKey& other) const {
    return std::pair(std::abs(id), shop) < std::pair(std::abs(other.id), other.shop);
  }
};
// clang-format off
struct OldPart { std::vector<int> gone{}; int size = 0; PROCESSHUB_FIELDS(gone, size) };
struct NewPart { int size = 0; int weight = 0; PROCESSHUB_FIELDS(size, weight) };
template <template <class, class> class In>
struct OldItem { int left = 0; In<int, OldPart> parts{};                PROCESSHUB_FIELDS(left, parts) };
template <template <class, class> class In>
struct NewItem { int left = 0; In<int, NewPart> parts{}; int price = 0; PROCESSHUB_FIELDS(left, parts, price) };
// clang-format on

template <template <class, class> class In>
using Old = In<OldKey, OldItem<In>>;
template <template <class, class> class In, class Key = OldKey>
using New = In<Key, NewItem<In>>;

template <class Items>
struct Shop : Worker {
  struct State {
    Items items{};
    PROCESSHUB_FIELDS(items)
  };
  static void handlers(Handlers<Shop>& /*none*/) {}
  State& state() { return kept; }
  State kept;
};

/// The record and the entries of one worker.
struct Disk final : store::Store {
  void ask_any(store::Request /*request*/, Then /*then*/) override {}
  std::string id() const override { return "disk"; }
  void close() override {}
  std::uint32_t format() const override { return 2; }

  Bytes state{};
  std::uint32_t last_table = 0;
  std::map<std::pair<std::uint32_t, Bytes>, Bytes> rows{};
};

template <class Items>
class Activation {
 public:
  explicit Activation(Disk& disk) : disk_(disk), tables_(1, disk, 1U << 20U) {
    tables_.set_last(disk.last_table);
    for (const auto& [at, value] : disk.rows) tables_.add_page({{at.first, at.second, value}});
    const detail::UsesTableStorage storage(&tables_);
    if (!disk.state.empty()) types_.find("shop")->load(shop_, disk.state);
  }
  Items& items() { return shop_.kept.items; }
  /// Returns how many rows it has written or erased.
  std::size_t save() {
    store::Changes changes;
    tables_.begin_save(changes);
    const detail::UsesTableStorage storage(&tables_);
    disk_.state = types_.find("shop")->record(shop_);
    tables_.end_save(false);
    disk_.last_table = tables_.last();
    for (const auto table : changes.dropped_tables)
      std::erase_if(disk_.rows, [table](const auto& row) { return row.first.first == table; });
    std::set<Bytes> keys;
    for (const auto& entry : changes.entries) {
      REQUIRE(keys.insert(entry.key).second);
      disk_.rows.erase({entry.table, entry.key});
      if (entry.value) disk_.rows[{entry.table, entry.key}] = *entry.value;
    }
    return keys.size();
  }

 private:
  Disk& disk_;
  runtime::StoredTables tables_;
  const WorkerTypes types_ = WorkerTypes{}.add<Shop<Items>>("shop");
  Shop<Items> shop_{};
};

template <class Items>
void update(Items& items, const typename Items::key_type& key, const auto& change) {
  if constexpr (detail::contains_table<Items>())
    items.update(key, change);
  else
    change(items[key]);
}

template <class Items>
void put(Items& items, const typename Items::key_type& key, const typename Items::mapped_type& value) {
  if constexpr (detail::contains_table<Items>())
    items.put(key, value);
  else
    items.insert_or_assign(key, value);
}

template <class Items>
void change_at_random(Items& items, std::mt19937_64& random, bool with_negative_keys) {
  const auto below = [&](unsigned limit) { return static_cast<int>(random() % limit); };
  typename Items::key_type key{below(4)};
  if (with_negative_keys && below(2) == 0) key.id = -key.id;
  if constexpr (requires { key.shop; }) key.shop = below(2);
  const auto change = [&](typename Items::mapped_type& item) {
    item.left = below(3);
    if constexpr (requires { item.price; }) item.price = below(100);
    update(item.parts, below(2), [&](auto& part) { part = {{below(9)}, below(9)}; });
  };
  const int what = below(20);
  Items other;
  if (what < 8) {
    update(items, key, change);
  } else if (what < 11) {
    put(items, key, {below(3)});
  } else if (what < 15) {
    items.erase(key);
  } else if (what == 15) {
    items.clear();
  } else if (what == 16) {
    other = items;
    update(other, key, change);
    items = other;
  } else if (what == 17) {
    other = std::move(items);
    update(other, key, change);
    items = std::move(other);
  } else {
    for (const auto& entry : items) put(other, entry.first, entry.second);
    std::swap(items, other);
  }
}

/// One activation. Returns the items as it has loaded them, and as it leaves them.
template <class Items>
std::string play(Disk& disk, std::uint64_t seed, bool with_negative_keys) {
  std::mt19937_64 random(seed);
  Activation<Items> shop(disk);
  const auto loaded = encode(shop.items());
  for (auto steps = random() % 8; steps > 0; --steps) {
    change_at_random(shop.items(), random, with_negative_keys);
    if (random() % 2 == 0) shop.save();
  }
  shop.save();
  auto left = encode(shop.items());
  REQUIRE(encode(Activation<Items>(disk).items()) == left);
  return loaded + left;
}

/// `seed` picks the version of the class, and what it does.
template <template <class, class> class In>
std::string play_some_version(Disk& disk, std::uint64_t seed, bool key_gains_field) {
  if (seed % 2 == 0) return play<Old<In>>(disk, seed, !key_gains_field);
  return key_gains_field ? play<New<In, NewKey>>(disk, seed, false) : play<New<In>>(disk, seed, true);
}

template <class Items>
std::size_t edit(Disk& disk, const auto& change) {
  Activation<Items> shop(disk);
  change(shop.items());
  return shop.save();
}

template <template <class, class> class In>
void check_key_that_gains_a_field() {
  using Newer = New<In, NewKey>;
  Disk disk;
  edit<Old<In>>(disk, [](auto& items) { put(items, {9}, {}); });
  edit<Newer>(disk, [](auto& items) {
    items.erase({9, 0});
    for (const int id : {1, 2})
      for (const int shop : {5, 6}) put(items, {id, shop}, {.left = 1, .price = shop});
  });
  edit<Old<In>>(disk, [](auto& items) {
    put(items, {1}, {.left = 7});
    items.erase({2});
  });
  const New<Map, NewKey> expected{{{1, 5}, {.left = 1, .price = 5}}, {{1, 6}, {.left = 7, .price = 6}}};
  CHECK(encode(Activation<Newer>(disk).items()) == encode(expected));
}

}  // namespace

TEST_CASE("table versions: an older class keeps the newer fields, and writes only the changed entry") {
  Disk disk;
  edit<New<Table>>(disk, [](auto& items) {
    for (const int id : {1, 2}) items.put({id}, {.price = 250});
  });
  CHECK(edit<Old<Table>>(disk, [](auto& items) { items.put({1}, {.left = 3}); }) == 1);
  Activation<New<Table>> shop(disk);
  CHECK(shop.items().at({1}).left == 3);
  CHECK(shop.items().at({1}).price == 250);
}

TEST_CASE("table versions: a key gains a field, in a table and in a map") {
  check_key_that_gains_a_field<Table>();
  check_key_that_gains_a_field<Map>();
}

TEST_CASE("table versions: of equivalent stored keys the first counts, and the others are deleted") {
  Disk disk;
  edit<Old<Table>>(disk, [](auto& items) { items.put({1}, {.left = 1}); });
  disk.rows[{1, encode(OldKey{-1})}] = encode_named(OldItem<Table>{.left = 2});
  edit<Old<Table>>(disk, [](auto& items) { CHECK(items.at({-1}).left == 1); });
  CHECK(disk.rows.size() == 1);
  edit<Old<Table>>(disk, [](auto& items) { items.erase({-1}); });
  CHECK(disk.rows.empty());
}

TEST_CASE("table versions: the entries of a former map do not return when the table is cleared") {
  Disk disk;
  edit<Old<Map>>(disk, [](auto& items) { put(items, {1}, {}); });
  edit<Old<Table>>(disk, [](auto& items) { items.clear(); });
  CHECK(Activation<Old<Table>>(disk).items().empty());
}

TEST_CASE("table versions: a table equals a map through random changes, saves, loads and versions") {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    std::mt19937_64 random(seed);
    const bool key_gains_field = seed % 2 == 0;
    const auto becomes_table_at = random() % 4;
    Disk of_map;
    Disk of_table;
    for (std::uint64_t activation = 0; activation < 12; ++activation) {
      CAPTURE(seed);
      CAPTURE(activation);
      const auto what = random();
      const auto subject = activation < becomes_table_at ? play_some_version<Map> : play_some_version<Table>;
      const auto expected = play_some_version<Map>(of_map, what, key_gains_field);
      REQUIRE(subject(of_table, what, key_gains_field) == expected);
    }
  }
}

}  // namespace processhub::table_versions_test
