#include "core/protocol/placement/owners/partition_owners.hpp"

#include <algorithm>
#include <set>
#include <string>

#include "core/base/hash.hpp"

namespace processhub::protocol {

PartitionOwners::Known& PartitionOwners::known() const {
  if (known_) return *known_;
  auto& known = known_.emplace(Known{membership_.eligible_view()});
  known.offers = membership_.offers().of(known.view);
  std::set<std::uint64_t> declared;
  std::set<std::uint64_t> stored;
  const auto declare = [&](const OfferedTypes& types) {
    if (types) declared.insert(types->begin(), types->end());
    if (offers_store(types)) stored.insert(types->begin(), types->end());
  };
  declare(ctx_.identity.types);
  for (const auto& [node, member] : membership_.members())
    if (!membership_.has_left(node) || membership_.said_leave(node)) declare(member.record.types);
  known.declared = {std::make_shared<const std::vector<std::uint64_t>>(declared.begin(), declared.end())};
  known.stored = {std::make_shared<const std::vector<std::uint64_t>>(stored.begin(), stored.end())};
  return known;
}

NodeId PartitionOwners::owner_of(std::string_view id) const {
  const bool durable = kind_of(id) == EntityKind::durable;
  const auto trait = durable ? TypeTrait::durable_entity : TypeTrait::entity;
  return owner(store::partition_of(id), trait_offer(hash64(entity_type_in(id)), trait), durable);
}

bool PartitionOwners::polls(std::uint32_t partition) const {
  return owner(partition, hash64(kFormat2Offer), true) == ctx_.self();
}

store::Partitions PartitionOwners::polled() const {
  if (known().polled) return known().polled;
  std::string selected(store::kPartitions, '0');
  for (std::uint32_t partition = 0; partition < store::kPartitions; ++partition)
    if (polls(partition)) selected[partition] = '1';
  return known().polled = std::make_shared<const std::string>(std::move(selected));
}

NodeId PartitionOwners::owner(std::uint32_t partition, std::uint64_t offer, bool needs_store) const {
  auto& now = known();
  auto& owner = now.owners.try_emplace(offer, store::kPartitions).first->second[partition];
  if (owner) return *owner;
  if (!rendezvous_ && ctx_.identity.make_strategies)
    rendezvous_ = std::move(ctx_.identity.make_strategies(HubConfig()).value().distribution);
  if (!rendezvous_) return {};
  if (!std::exchange(now.is_prepared, true)) rendezvous_->prepare(now.view);
  const auto key = "partition-" + std::to_string(partition);
  std::vector<NodeId> ranked;
  rendezvous_->owners({key, hash64(key)}, now.view.members.size(), ranked);
  const auto able = std::ranges::find_if(ranked, [&](NodeId node) {
    return now.offers.lists(node, offer) && (!needs_store || now.offers.lists(node, hash64(kStoreOffer)));
  });
  return owner.emplace(able != ranked.end() ? *able : NodeId());
}

}  // namespace processhub::protocol
