// WaitingIds: the entities that wait for their activation, each once and in the order of their arrival. Loop
// thread.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <string>

#include "core/base/containers.hpp"

namespace processhub::protocol {

class WaitingIds {
 public:
  /// False: too many wait.
  bool add(const std::string& id) {
    if (!is_full() && ids_.insert(id).second) order_.push_back(id);
    return contains(id);
  }
  /// Its place in the order is skipped later, so that no search is needed.
  void remove(const std::string& id) {
    if (!empty() && ids_.erase(id) != 0 && empty()) order_.clear();
  }
  std::optional<std::string> take_first() {
    while (!order_.empty()) {
      auto id = std::move(order_.front());
      order_.pop_front();
      if (ids_.erase(id) != 0) return id;
    }
    return std::nullopt;
  }
  void clear() {
    order_.clear();
    ids_.clear();
  }
  bool contains(const std::string& id) const { return ids_.contains(id); }
  bool empty() const { return ids_.empty(); }
  bool is_full() const { return order_.size() >= kMost; }
  std::size_t size() const { return ids_.size(); }

 private:
  static constexpr std::size_t kMost = 10'000;

  std::deque<std::string> order_{};
  HashSet<std::string> ids_{};
};

}  // namespace processhub::protocol
