// TypeOffers: which members have which worker types. A node that lacks a plugin is no owner of its children.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "processhub/ids.hpp"

namespace processhub::protocol {

/// Stands among the types for a store, without which a node runs no durable child. No type is called so.
inline constexpr std::string_view kStoreOffer = "a store";

/// Whether a node reaches its store, as it has been for store_wait.
enum class StoreReach : std::uint8_t { unsure, steady, lost };

/// Hashes of type names, sorted; none: every type.
using OfferedTypes = std::optional<std::vector<std::uint64_t>>;

/// Both have a store, and not the same one. Children would live in one of them, and be nowhere for the
/// others.
bool use_different_stores(const OfferedTypes& a, const OfferedTypes& b, std::string_view store_of_a);
/// False if nothing is said of it.
bool offers_store(const OfferedTypes& types);
/// What a node with this store offers beside its types.
std::vector<std::uint64_t> store_offers(std::string_view id);

class TypeOffers {
 public:
  void add(NodeId node, OfferedTypes types) { by_node_[node] = std::move(types); }
  /// It does not reach its store, and others do.
  void lose_store(NodeId node);
  const std::vector<NodeId>& without_store() const { return without_store_; }
  /// All members have the same types: nothing to look up.
  bool alike() const {
    return std::all_of(by_node_.begin(), by_node_.end(),
                       [&](const auto& o) { return o.second == by_node_.begin()->second; });
  }
  bool has(NodeId node, std::uint64_t type) const {
    auto it = by_node_.find(node);
    return it != by_node_.end() &&
           (!it->second || std::binary_search(it->second->begin(), it->second->end(), type));
  }
  bool nobody_has(std::uint64_t type) const {
    return std::none_of(by_node_.begin(), by_node_.end(), [&](const auto& o) { return has(o.first, type); });
  }

 private:
  std::map<NodeId, OfferedTypes> by_node_{};
  std::vector<NodeId> without_store_{};  ///< by lose_store()
};

}  // namespace processhub::protocol
