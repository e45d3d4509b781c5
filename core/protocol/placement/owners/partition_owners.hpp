// PartitionOwners: which ids are entities, and which member owns each partition of the ids. A partition's
// owner activates its entities, and polls the store for its messages. Owners are chosen by rendezvous
// hashing, whatever the distribution of children is. Loop thread.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "core/protocol/context.hpp"
#include "core/protocol/membership/membership.hpp"

namespace processhub::protocol {

class PartitionOwners {
 public:
  PartitionOwners(const Context& context, const Membership& membership)
      : ctx_(context), membership_(membership) {}

  void on_view_changed() { known_.reset(); }

  /// By what any known node declares, also one that is down: its entities must not look like missing
  /// children.
  const EntityTypes& types() const { return known().declared; }
  EntityKind kind_of(std::string_view id) const {
    return entity_type_in(id).empty() ? EntityKind::none : types().kind_of(id);
  }
  /// The entity is durable, and no known node has both its type and a store.
  bool lacks_store(std::string_view id) const {
    return kind_of(id) == EntityKind::durable && known().stored.kind_of(id) != EntityKind::durable;
  }
  /// Of an entity. None: no member can run it.
  NodeId owner_of(std::string_view id) const;
  /// One member that has this offer and reaches the store, the same under one view. None: there is none.
  NodeId member_with(std::uint64_t offer) const { return owner(0, offer, true); }
  bool polls(std::uint32_t partition) const;
  /// Those that this node polls.
  store::Partitions polled() const;

 private:
  /// All of it is computed when it is first needed under a view.
  struct Known {
    HubView view{};
    TypeOffers offers{};
    EntityTypes declared{};
    EntityTypes stored{};                                                  ///< declared by nodes with a store
    std::map<std::uint64_t, std::vector<std::optional<NodeId>>> owners{};  ///< by offer and partition
    store::Partitions polled{};
    bool is_prepared = false;
  };
  Known& known() const;
  NodeId owner(std::uint32_t partition, std::uint64_t offer, bool needs_store) const;

  const Context& ctx_;
  const Membership& membership_;
  mutable std::optional<Known> known_{};
  mutable std::unique_ptr<Distribution> rendezvous_{};
};

}  // namespace processhub::protocol
