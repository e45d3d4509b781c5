// The one place that names the hash map and the small vector of the core (Abseil's), and the containers that
// keep a hundred thousand children small. A HashMap is never iterated: its order differs
// between runs. (Where order does not matter, runtime/ may.)
#pragma once

// GCC overlooks that Abseil frees nothing for an empty table.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wfree-nonheap-object"
#include <absl/container/btree_map.h>
#include <absl/container/btree_set.h>
#include <absl/container/flat_hash_map.h>
#include <absl/container/flat_hash_set.h>
#include <absl/container/inlined_vector.h>
#include <absl/hash/hash.h>
#pragma GCC diagnostic pop

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "core/base/check.hpp"
#include "core/base/hash.hpp"
#include "processhub/ids.hpp"

namespace processhub {

template <class State>
State AbslHashValue(State state, NodeId node) {
  return State::combine(std::move(state), node.hash());
}

template <class State>
State AbslHashValue(State state, const Uid& uid) {
  return State::combine(std::move(state), uid.origin, uid.counter);
}

/// For hashes that are neither stored nor sent: the values differ between processes. A type takes part by
/// defining AbslHashValue. See hash64() for all others.
struct LocalHash {
  template <class T>
  std::size_t operator()(const T& value) const {
    // Where absl::string_view is a type of its own, Abseil would fall back to std::hash.
    if constexpr (std::is_convertible_v<T, std::string_view>)
      return absl::HashOf(absl::string_view(value.data(), value.size()));
    else
      return absl::Hash<T>()(value);
  }
};
inline constexpr LocalHash local_hash{};

template <class K, class V>
using HashMap = absl::flat_hash_map<K, V>;

template <class T, std::size_t N>
using SmallVector = absl::InlinedVector<T, N>;

/// Not std::less: with that Abseil walks through a node, and numbers that count up are at its end.
struct Bisected {
  bool operator()(const auto& a, const auto& b) const { return a < b; }
};

/// Ordered, some six bytes for a number.
template <class T>
using CompactSet = absl::btree_set<T, Bisected>;
template <class K, class T>
using CompactMap = absl::btree_map<K, T>;

template <class T, class H = LocalHash>
using HashSet = absl::flat_hash_set<T, H, std::equal_to<T>>;

/// First in, first out. Takes no memory while it is empty, where a deque takes half a kilobyte: most queues
/// of a large cluster are. What was taken out is given back when the queue is empty or half of it is that.
template <class T>
class Fifo {
 public:
  bool empty() const { return first_ == items_.size(); }
  std::size_t size() const { return items_.size() - first_; }
  T& front() { return items_[first_]; }
  const T& front() const { return items_[first_]; }
  T& back() { return items_.back(); }
  const T& back() const { return items_.back(); }
  auto begin() { return items_.begin() + static_cast<std::ptrdiff_t>(first_); }
  auto begin() const { return items_.begin() + static_cast<std::ptrdiff_t>(first_); }
  auto end() { return items_.end(); }
  auto end() const { return items_.end(); }
  void push_back(T item) { items_.push_back(std::move(item)); }
  void pop_front() {
    PH_CHECK(!empty());
    items_[first_++] = T{};
    if (empty())
      clear();
    else if (first_ >= kWorthMoving && first_ >= items_.size() / 2)
      items_.erase(items_.begin(), std::exchange(first_, 0) + items_.begin());
  }
  void clear() {
    first_ = 0;
    if (items_.capacity() <= kKeep)
      items_.clear();
    else
      items_ = std::vector<T>();  // `= {}` would keep its memory
  }

 private:
  static constexpr std::size_t kWorthMoving = 16;
  static constexpr std::size_t kKeep = 4;  // of an empty queue: the next one or two are soon there
  std::vector<T> items_{};
  std::size_t first_ = 0;
};

/// Numbered places for objects that never move; the number of a freed place is given out again. Objects lie
/// 64 to a block, where a deque of large elements wastes a quarter.
template <class T>
class Slab {
 public:
  /// A place with a fresh object.
  std::uint32_t take() {
    if (free_.empty()) {
      if (end_ % kBlock == 0) blocks_.push_back(std::make_unique<Block>());
      return end_++;
    }
    const auto number = free_.back();
    free_.pop_back();
    return number;
  }
  void give_back(std::uint32_t number) {
    PH_CHECK(number < end_ && free_.size() < end_);
    auto& object = (*this)[number];
    std::destroy_at(&object);
    std::construct_at(&object);
    free_.push_back(number);
  }
  T& operator[](std::uint32_t number) { return (*blocks_[number / kBlock])[number % kBlock]; }
  const T& operator[](std::uint32_t number) const { return (*blocks_[number / kBlock])[number % kBlock]; }
  /// All numbers given out so far are below this.
  std::uint32_t end() const { return end_; }

 private:
  static constexpr std::uint32_t kBlock = 64;
  using Block = std::array<T, kBlock>;
  std::vector<std::unique_ptr<Block>> blocks_{};
  std::vector<std::uint32_t> free_{};
  std::uint32_t end_ = 0;
};

/// A value that most owners never set: one word until then, read as T{}.
template <class T>
class Rare {
 public:
  Rare& operator=(T value) {
    value_ = std::make_unique<const T>(std::move(value));
    return *this;
  }
  const T& operator*() const {
    static const T unset{};
    return value_ ? *value_ : unset;
  }
  const T* operator->() const { return &**this; }

 private:
  std::unique_ptr<const T> value_{};
};

}  // namespace processhub
