#include "core/protocol/wire/type_offers.hpp"

#include <string>
#include <vector>

#include "core/api/idempotency.hpp"
#include "core/api/schemas.hpp"
#include "core/api/store_id.hpp"
#include "core/base/hash.hpp"

namespace processhub::protocol {

namespace {

constexpr std::string_view kAFile = "file";  ///< its id names one

std::uint64_t offer_of(std::string_view text) {
  return hash64(std::string(kStoreOffer) + " " + std::string(text));
}

constexpr std::uint64_t kSubscriptionBits = 0xFFFF'FFFF;
std::uint64_t first_subscription_offer() { return hash64("a subscription") & ~kSubscriptionBits; }

}  // namespace

std::vector<std::uint64_t> store_offers(std::string_view id) {
  if (id.empty()) return {};
  std::vector<std::uint64_t> offers{hash64(kStoreOffer), offer_of(store::name_in(id))};
  if (store::names_file(id)) offers.insert(offers.end(), {offer_of(kAFile), offer_of(id)});
  return offers;
}

std::uint64_t handler_offer(const WorkerClass& type, std::string_view message) {
  const auto names = hash64(type.type + ' ' + std::string(message)) & ~kSchemaBits;
  const auto* handler = type.find(message);
  if (handler == nullptr) return names;
  const auto schema =
      handler->message_shape != nullptr ? bytes_of(schema_of(handler->message_shape)) : handler->schemas;
  return names + 1 + hash64(schema) % kSchemaBits;
}

std::uint64_t workflow_offer(const std::string& type, std::uint32_t version) {
  return (hash64("the workflow " + type) & ~kSchemaBits) + version;
}

std::uint64_t expiry_offer(const std::string& type, std::chrono::milliseconds after) {
  return hash64(type + " expires after " + std::to_string(after.count()));
}

std::uint64_t subscription_offer(const Subscriptions::Rule& rule) {
  return first_subscription_offer() | (rule.hash() & kSubscriptionBits);
}

std::span<const std::uint64_t> subscription_offers(const OfferedTypes& types) {
  if (!types) return {};
  const auto first = first_subscription_offer();
  return {std::ranges::lower_bound(*types, first),
          std::ranges::upper_bound(*types, first | kSubscriptionBits)};
}

OfferedTypes offers_of(const WorkerTypes& types, const EntityDeclarations& entities, std::string_view store,
                       const Subscriptions& subscriptions) {
  auto out = store_offers(store);
  out.insert(out.end(), {hash64(kKeysAndViewsOffer), hash64(kConfirmsOffer), hash64(kClaimsOffer)});
  for (const auto& rule : subscriptions.rules()) out.push_back(subscription_offer(rule));
  if (!store.empty()) out.insert(out.end(), {hash64(kFormat2Offer), hash64(kFormat3Offer)});
  for (const auto& name : types.names()) {
    out.push_back(hash64(name));
    if (types.find(name)->has_table) out.push_back(trait_offer(hash64(name), TypeTrait::has_table));
    if (types.find(name)->save) out.push_back(trait_offer(hash64(name), TypeTrait::has_state));
    if (store.empty()) continue;
    if (types.find(name)->view.encode != nullptr)
      out.push_back(trait_offer(hash64(name), TypeTrait::has_view));
    if (const auto version = types.find(name)->workflow_version; version != 0)
      out.insert(out.end(), {trait_offer(hash64(name), TypeTrait::workflow), workflow_offer(name, version)});
    for (const auto& handler : types.find(name)->handlers)
      out.push_back(handler_offer(*types.find(name), handler.name));
  }
  for (const auto& [name, options] : entities)
    out.push_back(trait_offer(hash64(name), options.durable ? TypeTrait::durable_entity : TypeTrait::entity));
  for (const auto& [name, options] : entities)
    if (options.expire_after) out.push_back(expiry_offer(name, *options.expire_after));
  std::ranges::sort(out);
  return out;
}

EntityKind EntityTypes::kind_of(std::string_view id) const {
  const auto type = entity_type_in(id);
  if (type.empty() || !offers) return EntityKind::none;
  const auto is = [&, hash = hash64(type)](TypeTrait trait) {
    return std::ranges::binary_search(*offers, trait_offer(hash, trait));
  };
  if (is(TypeTrait::durable_entity)) return EntityKind::durable;
  return is(TypeTrait::entity) ? EntityKind::in_memory : EntityKind::none;
}

bool EntityTypes::is_workflow(std::string_view id) const {
  return offers &&
         std::ranges::binary_search(*offers, trait_offer(hash64(entity_type_in(id)), TypeTrait::workflow));
}

bool offers_store(const OfferedTypes& types) { return offers(types, hash64(kStoreOffer)); }

bool offers_handover(const OfferedTypes& types, std::uint64_t type) {
  static const auto offer = hash64(kHandoverOffer);
  return !types || (offers(types, offer) && offers(types, trait_offer(type, TypeTrait::has_state)));
}

bool knows_keys_and_views(const OfferedTypes& types) {
  static const auto offer = hash64(kKeysAndViewsOffer);
  return offers(types, offer);
}

Error refusal_by_older_node(NodeId node, bool has_key) {
  const auto why = "the node " + std::string(node.name()) + " has an older version";
  return has_key ? key_unsupported(why) : Error{ErrorCode::refused, "find: " + why};
}

void TypeOffers::lose_store(NodeId node) {
  without_store_.push_back(node);
  const auto found = by_node_.find(node);
  if (found != by_node_.end() && found->second) std::erase(*found->second, hash64(kStoreOffer));
}

void TypeOffers::withdraw(const WithdrawnType& one) {
  withdrawn_.push_back(one);
  const auto found = by_node_.find(one.first);
  if (found == by_node_.end() || !found->second) return;
  for (const auto offer : {one.second, trait_offer(one.second, TypeTrait::entity),
                           trait_offer(one.second, TypeTrait::durable_entity)})
    std::erase(*found->second, offer);
}

bool use_different_stores(const OfferedTypes& a, const OfferedTypes& b, std::string_view store_of_a) {
  if (store_of_a.empty() || !a || !offers_store(b)) return false;
  const auto b_has = [&](std::string_view text) {
    return std::binary_search(b->begin(), b->end(), offer_of(text));
  };
  return !b_has(b_has(kAFile) ? store_of_a : store::name_in(store_of_a));
}

}  // namespace processhub::protocol
