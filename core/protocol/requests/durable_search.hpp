// DurableSearch: looks for a durable child in one family, a slice at a time, before a stop touches that
// family. Loop thread.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "core/base/containers.hpp"
#include "core/protocol/registry/registry.hpp"

namespace processhub::protocol {

class DurableSearch {
 public:
  /// Examines the child `root` and its descendants. False: the budget is used up, and the next call with the
  /// same root continues.
  bool run(Registry& registry, const std::string& root, std::size_t& budget) {
    if (open_.empty() || root != root_) begin(registry, root);
    while (!open_.empty() && found_.empty()) {
      if (budget == 0) return false;
      const auto [parent, from] = std::move(open_.back());
      open_.pop_back();
      const auto slots = registry.children_of(parent, from, budget);
      if (!slots.empty()) open_.emplace_back(parent, slots.back() + 1);
      budget -= slots.size();
      for (const auto slot : slots) examine(registry, *registry.at(slot));
    }
    open_.clear();
    return true;
  }
  /// The id of a durable child of that family; empty if it has none.
  const std::string& found() const { return found_; }

 private:
  void begin(Registry& registry, const std::string& root) {
    open_.clear();
    met_.clear();
    found_.clear();
    for (const auto slot : registry.all_of(root)) examine(registry, *registry.at(slot));
    if (!open_.empty()) root_ = root;
  }
  void examine(const Registry& registry, const Child& child) {
    const auto& id = child.spec->spec.id;
    if (child.durable() && found_.empty()) found_ = id;
    if (registry.parents().contains(id) && met_.insert(id).second) open_.emplace_back(id, 0);
  }

  std::string root_{};
  /// Parents, and the slot at which the search among their children continues.
  std::vector<std::pair<std::string, Slot>> open_{};
  HashSet<std::string> met_{};  ///< a network partition can leave a cycle of parents
  std::string found_{};
};

}  // namespace processhub::protocol
