// What a driver passes to a new core: the node's addresses, its worker types and what it had stored.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/api/views.hpp"
#include "core/protocol/turn_shares.hpp"
#include "core/protocol/wire/type_offers.hpp"
#include "core/store/store.hpp"
#include "processhub/config.hpp"
#include "processhub/strategy_catalog.hpp"

namespace processhub::protocol {

struct RegistryUpdate;
struct SharedPools;

/// What the driver knows before the core exists.
struct Identity {
  NodeId self{};
  std::string router_endpoint{};  ///< as told to peers; empty: no network
  std::string pub_endpoint{};
  std::uint64_t random_seed = 0;         ///< all randomness of the core comes from it
  OfferedTypes types{};                  ///< of workers, that this node can make
  std::string store{};                   ///< for durable children, by its id; empty: none
  std::shared_ptr<SharedPools> pools{};  ///< shared with other hubs of this thread; none: not shared
  /// For options that change while the node runs; none: it takes no others.
  std::function<Result<StrategySet>(const HubConfig&)> make_strategies{};
  /// The crash marks and this node's votes, as they were stored when it started. None: it has no place for
  /// notes.
  std::optional<store::Notes> notes{};
  EntityDeclarations entities{};
  /// Call numbers follow the wall clock. This is the time of the start, if the incarnation is not.
  Duration started_at{};
  /// As Store::admit(); none: all work is admitted.
  std::function<Result<void>(store::Work, Duration)> store_admits{};
  ViewTypes views{};
  std::map<std::string, Duration, std::less<>> workflow_keeps{};  ///< WorkflowOptions::keep, by type
  /// The content of `registry_file`; null: there is none. The core empties it when it starts.
  std::shared_ptr<RegistryUpdate> registry{};
  /// How many more bytes of events the program's handlers take now; none: any number.
  std::function<std::size_t()> event_room{};
  std::optional<bool> has_default_name{};  ///< as in MemberRecord
  /// The durable subscriptions that the node's threads apply; the core changes them. Null: only the core
  /// does.
  std::shared_ptr<CurrentSubscriptions> subscriptions{};
  /// The note kSubscriptionNote, as it was stored at the start. None: this node cannot use its store's notes.
  std::optional<std::string> subscription_note{};
  std::size_t turn_share = TurnShare::kUsual;  ///< only the simulator changes it

  void set_views_and_workflows(const WorkerTypes& all) {
    views = view_types_of(all);
    for (const auto& name : all.names())
      if (const auto type = all.find(name); type->workflow_version != 0)
        workflow_keeps[name] = in_range(type->workflow_keep);
  }
};

}  // namespace processhub::protocol
