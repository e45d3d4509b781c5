#include "core/protocol/wire/type_offers.hpp"

#include <string>
#include <vector>

#include "core/api/store_id.hpp"
#include "core/base/hash.hpp"

namespace processhub::protocol {

namespace {

constexpr std::string_view kAFile = "file";  ///< its id names one

std::uint64_t offer_of(std::string_view text) {
  return hash64(std::string(kStoreOffer) + " " + std::string(text));
}

}  // namespace

std::vector<std::uint64_t> store_offers(std::string_view id) {
  if (id.empty()) return {};
  std::vector<std::uint64_t> offers{hash64(kStoreOffer), offer_of(store::name_in(id))};
  if (store::names_file(id)) offers.insert(offers.end(), {offer_of(kAFile), offer_of(id)});
  return offers;
}

bool offers_store(const OfferedTypes& types) {
  return types && std::binary_search(types->begin(), types->end(), hash64(kStoreOffer));
}

void TypeOffers::lose_store(NodeId node) {
  without_store_.push_back(node);
  const auto found = by_node_.find(node);
  if (found != by_node_.end() && found->second) std::erase(*found->second, hash64(kStoreOffer));
}

bool use_different_stores(const OfferedTypes& a, const OfferedTypes& b, std::string_view store_of_a) {
  if (store_of_a.empty() || !a || !offers_store(b)) return false;
  const auto b_has = [&](std::string_view text) {
    return std::binary_search(b->begin(), b->end(), offer_of(text));
  };
  return !b_has(b_has(kAFile) ? store_of_a : store::name_in(store_of_a));
}

}  // namespace processhub::protocol
