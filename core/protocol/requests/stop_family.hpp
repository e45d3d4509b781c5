// StopFamily: the tree of a stop's items. An item is ready to be removed when all its children are found, and
// have stopped. Loop thread.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/check.hpp"
#include "core/protocol/registry/registry.hpp"

namespace processhub::protocol {

class StopFamily {
 public:
  /// An item whose children are looked for, and the slot at which the search continues.
  using Search = std::pair<std::size_t, Slot>;

  /// The search counts as one child, until release().
  void begin_search(std::size_t item) {
    below_[item] = 1;
    searches_.emplace_back(item, 0);
  }
  bool is_searching() const { return !searches_.empty(); }
  /// The deepest first.
  Search take_search() {
    const auto search = searches_.back();
    searches_.pop_back();
    return search;
  }
  void continue_search(Search search) { searches_.push_back(search); }

  /// False: `child` has a parent already, or the two would form a cycle.
  bool add(std::size_t parent, std::size_t child, bool is_new) {
    if (has_parent(child) || (!is_new && is_above(child, parent))) return false;
    above_[child] = parent;
    ++below_[parent];
    return true;
  }
  bool has_parent(std::size_t item) const { return above_.contains(item); }
  /// The search below the item has ended, or one of its children has stopped.
  void release(std::size_t item) {
    PH_CHECK(below_[item] > 0);
    if (--below_[item] == 0) ready_.push_back(item);
  }
  /// Returns the parent that it has released.
  std::optional<std::size_t> on_stopped(std::size_t item) {
    const auto up = above_.find(item);
    if (up == above_.end()) return std::nullopt;
    release(up->second);
    return up->second;
  }
  /// How many releases the item waits for.
  std::size_t left(std::size_t item) const {
    const auto found = below_.find(item);
    return found != below_.end() ? found->second : 0;
  }
  bool has_ready() const { return !ready_.empty(); }
  std::vector<std::size_t> take_ready() { return std::exchange(ready_, {}); }
  /// One by one: a million small pieces that are freed at once stall the heap.
  void forget(std::size_t item) {
    above_.erase(item);
    below_.erase(item);
  }

 private:
  /// `item` is `of`, or one of its ancestors.
  bool is_above(std::size_t item, std::size_t of) const {
    while (item != of) {
      const auto up = above_.find(of);
      if (up == above_.end()) return false;
      of = up->second;
    }
    return true;
  }

  std::vector<Search> searches_{};
  std::map<std::size_t, std::size_t> above_{};
  std::map<std::size_t, std::size_t> below_{};  ///< how many are left
  std::vector<std::size_t> ready_{};
};

}  // namespace processhub::protocol
