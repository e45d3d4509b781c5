// Indexes over all children. A hash table of a million that doubles at once would hold up the loop, so these
// grow in parts. None can be iterated.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/containers.hpp"
#include "processhub/ids.hpp"

namespace processhub {

/// How far ahead in a list a key is prefetched.
inline constexpr std::size_t kPrefetchAhead = 4;
/// What an index finds for a key that it does not have.
inline constexpr std::uint32_t kNoNumber = ~std::uint32_t{0};

namespace detail {

constexpr double square_root(double of) {
  double value = of;
  for (int i = 0; i < 50; ++i) value = (value + of / value) / 2;
  return value;
}

/// Cuts `size` hashes into `parts`, each a little larger than the one before: the last is twice the first.
template <std::size_t size>
constexpr std::array<std::uint8_t, size> cut_unevenly(std::size_t parts) {
  double step = 2;
  for (; parts > 1; parts /= 2) step = square_root(step);
  std::array<std::uint8_t, size> out{};
  double end = step;  // of the part: the first begins at 1, the last ends at 2
  std::uint8_t part = 0;
  for (std::size_t i = 0; i < size; ++i) {
    const double at = 1 + (static_cast<double>(i) + 0.5) / static_cast<double>(size);
    for (; at > end; end *= step) ++part;
    out[i] = part;
  }
  return out;
}

}  // namespace detail

/// Spreads keys over tables by their hash, so that they grow one after the other. Equal tables would all
/// double in the same turn.
template <std::size_t kParts>
class UnevenParts {
 public:
  static std::size_t of(std::uint64_t hash) { return kPartOf[hash >> (64 - kBits)]; }

 private:
  static_assert(kParts <= 256 && (kParts & (kParts - 1)) == 0);
  static constexpr unsigned kBits = 12;
  static constexpr auto kPartOf = detail::cut_unevenly<std::size_t{1} << kBits>(kParts);
};

/// A hash set or map that is one table while it is small, and many from then on. Hashes are those of the
/// table's own function.
template <class Table>
class PartedTable {
 public:
  explicit PartedTable(Table empty = {}) : whole_(std::move(empty)) {}

  const Table& part(std::uint64_t hash) const { return parts_.empty() ? whole_ : parts_[Parts::of(hash)]; }
  [[gnu::flatten]] void prefetch(const auto& key) const {
    part(whole_.hash_function()(key)).prefetch(key);
    asm volatile("");  // else g++ finds no effect in this function, and drops its calls
  }
  /// For changes. What an earlier call gave is not valid any more.
  Table& edit(std::uint64_t hash) {
    if (whole_.size() >= kSmall) split();
    return parts_.empty() ? whole_ : parts_[Parts::of(hash)];
  }

 private:
  static constexpr std::size_t kSmall = 7'000;
  static constexpr std::size_t kParts = 256;
  using Parts = UnevenParts<kParts>;

  void split() {
    const auto hash = whole_.hash_function();
    const auto all = std::exchange(whole_, Table(0, hash, whole_.key_eq()));
    parts_.assign(kParts, whole_);
    for (const auto& item : all) {
      if constexpr (requires { typename Table::mapped_type; })
        parts_[Parts::of(hash(item.first))].insert(item);
      else
        parts_[Parts::of(hash(item))].insert(item);
    }
  }

  Table whole_;
  std::vector<Table> parts_{};
};

/// Refers to texts that somebody else keeps.
class TextSet {
 public:
  void prefetch(std::string_view text) const { texts_.prefetch(text); }
  /// False: it was there.
  bool insert(std::string_view text) { return texts_.edit(local_hash(text)).insert(text).second; }

 private:
  PartedTable<HashSet<std::string_view>> texts_{};
};

/// Finds numbers by a key that is stored with what they number: some fifteen bytes each, where a map would
/// keep a second copy of every key. `Of` knows the key of a number and the hash of either. Half of the hash
/// stays with the number, so a table grows without a look at the keys, which are in no cache. With linear
/// probing a look-up waits for one page of memory; in a HashSet it waits for three.
template <class Key, class Of>
class NumberIndex {
 public:
  explicit NumberIndex(Of of) : of_(of) {}

  std::uint32_t find(const Key& key) const {
    const auto hash = half(of_.hash(key));
    const auto& part = parts_[part_of(hash)];
    if (part.used == 0) return kNoNumber;
    const auto has_key = [&](Item item) { return item.hash == hash && of_.key_at(item.number) == key; };
    return part.items[part.probe(hash, has_key)].number;
  }
  /// It is looked for soon.
  void prefetch(const Key& key) const {
    const auto hash = half(of_.hash(key));
    const auto& part = parts_[part_of(hash)];
    if (part.used > 0) __builtin_prefetch(&part.items[part.wrap(hash)]);
    asm volatile("");  // as in PartedTable
  }
  /// The key of `number` must not be here yet, and must not change while it is.
  void insert(std::uint32_t number) {
    const Item item{number, half(of_.hash_at(number))};
    parts_[part_of(item.hash)].insert(item);
    ++size_;
  }
  void erase(std::uint32_t number) {
    const Item item{number, half(of_.hash_at(number))};
    if (parts_[part_of(item.hash)].erase(item)) --size_;
  }
  std::size_t size() const { return size_; }

 private:
  struct Item {
    std::uint32_t number = kNoNumber;
    std::uint32_t hash = 0;
  };
  struct Part {
    std::vector<Item> items{};  ///< none or a power of two; a quarter or more is free
    std::size_t used = 0;

    std::size_t wrap(std::size_t at) const { return at & (items.size() - 1); }
    /// The place of the first that fits, or the free one where it would be.
    std::size_t probe(std::uint32_t hash, const auto& fits) const {
      auto at = wrap(hash);
      while (items[at].number != kNoNumber && !fits(items[at])) at = wrap(at + 1);
      return at;
    }
    std::size_t place_of(Item item) const {
      return probe(item.hash, [&](Item other) { return other.number == item.number; });
    }
    void insert(Item item) {
      if (++used * 4 > items.size() * 3) {
        const auto size = std::max<std::size_t>(8, 2 * items.size());
        for (const auto old : std::exchange(items, std::vector<Item>(size)))
          if (old.number != kNoNumber) items[place_of(old)] = old;
      }
      items[place_of(item)] = item;
    }
    bool erase(Item item) {
      if (used == 0) return false;
      auto gap = place_of(item);
      if (items[gap].number == kNoNumber) return false;
      // A probe ends at a gap: those whose probes pass this one move into it.
      for (auto at = wrap(gap + 1); items[at].number != kNoNumber; at = wrap(at + 1)) {
        if (wrap(at - items[at].hash) < wrap(at - gap)) continue;
        items[gap] = items[at];
        gap = at;
      }
      items[gap] = {};
      --used;
      return true;
    }
  };
  static constexpr std::size_t kParts = 256;
  static std::uint32_t half(std::uint64_t hash) {
    return static_cast<std::uint32_t>((hash * 0x9E3779B97F4A7C15ULL) >> 32);
  }
  static std::size_t part_of(std::uint32_t hash) {
    return UnevenParts<kParts>::of(std::uint64_t{hash} << 32);
  }

  Of of_;
  std::array<Part, kParts> parts_{};
  std::size_t size_ = 0;
};

/// Finds numbers by uid. Uids count up, and children are mostly met in that order: neighbours lie together
/// here, so that only one look-up of a run waits for memory.
class UidIndex {
 public:
  std::uint32_t find(const Uid& uid) const {
    const auto key = run_of(uid);
    const auto& part = runs_.part(local_hash(key));
    const auto it = part.find(key);
    return it == part.end() ? kNoNumber : it->second.numbers[uid.counter % kRun];
  }
  bool contains(const Uid& uid) const { return find(uid) != kNoNumber; }
  void set(const Uid& uid, std::uint32_t number) {
    const auto key = run_of(uid);
    auto& place = runs_.edit(local_hash(key))[key].numbers[uid.counter % kRun];
    if (std::exchange(place, number) == kNoNumber) ++size_;
  }
  void erase(const Uid& uid) {
    const auto key = run_of(uid);
    auto& part = runs_.edit(local_hash(key));
    const auto it = part.find(key);
    if (it == part.end()) return;
    if (std::exchange(it->second.numbers[uid.counter % kRun], kNoNumber) != kNoNumber) --size_;
    if (it->second.numbers == Run().numbers) part.erase(it);
  }
  std::size_t size() const { return size_; }

 private:
  static constexpr std::size_t kRun = 16;
  struct Run {
    Run() { numbers.fill(kNoNumber); }
    std::array<std::uint32_t, kRun> numbers{};
  };
  static Uid run_of(const Uid& uid) { return {uid.origin, uid.counter / kRun}; }

  PartedTable<HashMap<Uid, Run>> runs_{};
  std::size_t size_ = 0;
};

}  // namespace processhub
