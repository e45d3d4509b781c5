// NodeMap: what a part keeps of each node. In order of names where all are looked at, and found by one step
// where one is: every message asks several such maps for its sender, and comparing names along a tree of a
// thousand takes longer than all that follows.
#pragma once

#include <cstddef>
#include <map>
#include <utility>

#include "core/base/containers.hpp"
#include "processhub/ids.hpp"

namespace processhub::protocol {

template <class T>
class NodeMap {
  using Ordered = std::map<NodeId, T>;

 public:
  using iterator = typename Ordered::iterator;
  using const_iterator = typename Ordered::const_iterator;

  NodeMap() = default;
  NodeMap(const NodeMap&) = delete;
  NodeMap& operator=(const NodeMap&) = delete;

  iterator begin() { return nodes_.begin(); }
  iterator end() { return nodes_.end(); }
  const_iterator begin() const { return nodes_.begin(); }
  const_iterator end() const { return nodes_.end(); }
  std::size_t size() const { return nodes_.size(); }
  bool empty() const { return nodes_.empty(); }

  iterator find(NodeId node) {
    const auto at = places_.find(node);
    return at == places_.end() ? nodes_.end() : at->second;
  }
  const_iterator find(NodeId node) const {
    const auto at = places_.find(node);
    return at == places_.end() ? nodes_.end() : const_iterator(at->second);
  }
  bool contains(NodeId node) const { return places_.contains(node); }
  T& at(NodeId node) { return places_.at(node)->second; }
  const T& at(NodeId node) const { return places_.at(node)->second; }
  T& operator[](NodeId node) { return try_emplace(node).first->second; }
  std::pair<iterator, bool> try_emplace(NodeId node) {
    if (const auto known = find(node); known != nodes_.end()) return {known, false};
    const auto added = nodes_.try_emplace(node).first;
    places_.emplace(node, added);
    return {added, true};
  }

  /// By order: the first life of a name, and those beside it.
  iterator lower_bound(NodeId node) { return nodes_.lower_bound(node); }
  const_iterator lower_bound(NodeId node) const { return nodes_.lower_bound(node); }
  const_iterator upper_bound(NodeId node) const { return nodes_.upper_bound(node); }

  iterator erase(iterator at) {
    places_.erase(at->first);
    return nodes_.erase(at);
  }
  std::size_t erase(NodeId node) {
    const auto at = find(node);
    if (at == nodes_.end()) return 0;
    erase(at);
    return 1;
  }

 private:
  Ordered nodes_{};
  HashMap<NodeId, iterator> places_{};
};

}  // namespace processhub::protocol
