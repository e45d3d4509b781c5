// TypeOffers: which members have which worker types. A node that lacks a plugin is no owner of its children.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "core/api/entity_declarations.hpp"
#include "core/api/subscriptions.hpp"
#include "processhub/ids.hpp"
#include "processhub/worker.hpp"

namespace processhub::protocol {

/// Stands among the types for a store, without which a node runs no durable child. No type is called so.
inline constexpr std::string_view kStoreOffer = "a store";

/// Likewise for a node that can use a store of format 2, or of format 3.
inline constexpr std::string_view kFormat2Offer = "store format 2";
inline constexpr std::string_view kFormat3Offer = "store format 3";
/// Likewise for a node that knows the messages ph.keyed, ph.find and ph.replay and the extension of a call,
/// and checks who sends them.
inline constexpr std::string_view kKeysAndViewsOffer = "keys and views";
/// Likewise for a node that knows the message ph.publish.
inline constexpr std::string_view kConfirmsOffer = "confirmed publications";
/// Likewise for a node that gives and takes states in a cold move.
inline constexpr std::string_view kHandoverOffer = "cold handover";
/// Likewise for a node that knows the message CopyClaims.
inline constexpr std::string_view kClaimsOffer = "claims of copies";
/// Likewise for a node that puts its durable subscriptions into the store's notes.
inline constexpr std::string_view kSubscriptionNoteOffer = "subscriptions in the store";

/// What a node says of one of its worker types.
enum class TypeTrait : std::uint8_t { entity = 1, durable_entity, has_table, has_view, workflow, has_state };
/// `type`: the hash of its name.
inline std::uint64_t trait_offer(std::uint64_t type, TypeTrait trait) {
  return type + static_cast<std::uint64_t>(trait);
}

/// A node with a store also offers each handler. The low bits stand for the schema of its message, and are 0
/// if the class has no such handler; the others stand for the two names.
inline constexpr std::uint64_t kSchemaBits = 0xFFFF;
std::uint64_t handler_offer(const WorkerClass& type, std::string_view message);

/// For each workflow type. The version is in kSchemaBits.
std::uint64_t workflow_offer(const std::string& type, std::uint32_t version);

/// A node offers this for each entity type with expire_after.
std::uint64_t expiry_offer(const std::string& type, std::chrono::milliseconds after);

/// For each durable subscription. All such offers lie in one range, so that a node recognizes those that it
/// lacks.
std::uint64_t subscription_offer(const Subscriptions::Rule& rule);

enum class EntityKind : std::uint8_t { none, in_memory, durable };

/// The entity types among the offers of some nodes. Cheap to copy; any thread.
struct EntityTypes {
  std::shared_ptr<const std::vector<std::uint64_t>> offers{};  ///< sorted
  EntityKind kind_of(std::string_view id) const;
  bool is_workflow(std::string_view id) const;
};

/// Whether a node reaches its store, as it has been for store_wait.
enum class StoreReach : std::uint8_t { unsure, steady, lost };

/// Hashes of type names, sorted; none: every type.
using OfferedTypes = std::optional<std::vector<std::uint64_t>>;

/// Both have a store, and not the same one. Children would live in one of them, and be nowhere for the
/// others.
bool use_different_stores(const OfferedTypes& a, const OfferedTypes& b, std::string_view store_of_a);
/// False if nothing is said of it.
bool offers_store(const OfferedTypes& types);
bool knows_keys_and_views(const OfferedTypes& types);
/// In a cold move, the node gives and takes the state of a child of this type. `type`: the hash of its name.
bool offers_handover(const OfferedTypes& types, std::uint64_t type);
/// For ph.keyed or ph.find, if that node does not.
Error refusal_by_older_node(NodeId node, bool has_key);
/// What a node with this store offers beside its types.
std::vector<std::uint64_t> store_offers(std::string_view id);
/// All that a node offers. Only a node that also offers a store owns durable entities.
OfferedTypes offers_of(const WorkerTypes& types, const EntityDeclarations& entities, std::string_view store,
                       const Subscriptions& subscriptions);
/// Those among `types` that are a subscription_offer().
std::span<const std::uint64_t> subscription_offers(const OfferedTypes& types);
/// False if nothing is said of it.
inline bool offers(const OfferedTypes& types, std::uint64_t offer) {
  return types && std::binary_search(types->begin(), types->end(), offer);
}

/// A member, and the hash of a type whose children it leaves to others because it has no working host.
using WithdrawnType = std::pair<NodeId, std::uint64_t>;

class TypeOffers {
 public:
  void add(NodeId node, OfferedTypes types) { by_node_[node] = std::move(types); }
  /// It does not reach its store, and others do.
  void lose_store(NodeId node);
  const std::vector<NodeId>& without_store() const { return without_store_; }
  void withdraw(const WithdrawnType& one);
  const std::vector<WithdrawnType>& withdrawn() const { return withdrawn_; }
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
  /// Unlike has(), false for a node that does not list its types.
  bool lists(NodeId node, std::uint64_t offer) const { return offers(by_node_.at(node), offer); }
  bool somebody_lists(std::uint64_t offer) const {
    return std::ranges::any_of(by_node_, [&](const auto& o) { return offers(o.second, offer); });
  }
  bool nobody_has(std::uint64_t type) const {
    return std::none_of(by_node_.begin(), by_node_.end(), [&](const auto& o) { return has(o.first, type); });
  }

 private:
  std::map<NodeId, OfferedTypes> by_node_{};
  std::vector<NodeId> without_store_{};  ///< by lose_store()
  std::vector<WithdrawnType> withdrawn_{};
};

}  // namespace processhub::protocol
