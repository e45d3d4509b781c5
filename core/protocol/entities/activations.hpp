// Activations: the entities that are active on this node. It activates one when a message asks for it, and
// releases its row when it has ended. An activation is a temporary child with a fresh uid, so the supervisor
// runs it and the registry announces it. Loop thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "core/base/containers.hpp"
#include "core/protocol/children/quarantine.hpp"
#include "core/protocol/durable/change_feed.hpp"
#include "core/protocol/entities/activation_limits.hpp"
#include "core/protocol/entities/confirmed_revisions.hpp"
#include "core/protocol/entities/lease_keeper.hpp"
#include "core/protocol/entities/next_hop.hpp"
#include "core/protocol/placement/placement.hpp"

namespace processhub::protocol {

class ActivationEvents {
 public:
  virtual ~ActivationEvents() = default;
  virtual Uid new_uid() = 0;
  /// What waits for this entity is to be routed again.
  virtual void on_entity_ready(const std::string& id) = 0;
};

class Activations {
 public:
  Activations(Context& context, Registry& registry, RegistrySync& registry_sync, const Membership& membership,
              Supervisor& supervisor, Quarantine& quarantine, const Quorum& quorum,
              const Placement& placement, ChangeFeed& feed, ActivationEvents& events);

  EntityKind kind_of(std::string_view id) const { return placement_.facts().partitions().kind_of(id); }
  /// Null: it has no activation here.
  LocalChild* find(const std::string& id) const;
  /// `serves`: whether an instance takes messages.
  EntityHop route(const std::string& id, std::uint32_t hops, const std::function<bool(const Entry&)>& serves);
  /// After EntityHop::activate. Without an error it has begun, or will be tried again.
  Result<void> activate(const CallRequest& cause, Time until);
  /// on_entity_ready() follows soon.
  void retry_later(const std::string& id);
  /// An entity whose doorbell has waited for room, and must be rung now. Take them all before each tick().
  std::optional<std::string> next_doorbell() { return limits_.next_doorbell(active_.size(), has_room()); }
  /// It is quarantined, or its last start here has failed.
  bool cannot_start(const std::string& id) const;
  /// The error for a call to an entity that has no owner.
  Error why_nowhere(const std::string& id) const;
  /// Few are starting for their messages, so that more may be woken.
  bool has_room() const { return rung_.size() < kMostStartingForPolls; }
  std::size_t count() const { return active_.size(); }
  /// They are durable by their declaration, and no member runs them so.
  std::vector<std::string> types_without_store() const;
  void list(std::vector<Concern>& out) const;
  /// Releases it from quarantine, and ends its activation here.
  Result<void> restart(const std::string& id);

  void on_activating(effect::StartWorker& start) const;
  void on_running(const LocalChild& child);
  void on_down(const LocalChild& child, const event::WorkerDown& down);
  void on_store_counted();
  void on_store_rewound();
  void on(const store::KeepLease& asked, const store::KeepLease::Answer& answer);
  void on(const store::ReadRevision& read, const store::ReadRevision::Answer& answer);
  LeaseKeeper& leases() { return leases_; }
  ActivationLimits& limits() { return limits_; }
  void tick();
  Time next_deadline() const {
    return std::min({retry_due_, leases_.next_deadline(), limits_.next_deadline()});
  }

 private:
  static constexpr std::size_t kMostStartingForPolls = 2'000;
  struct Type {
    SharedSpec spec{};
    bool reentrant = false;
  };
  /// After an activation that did not come up.
  struct Backoff {
    Time until{};
    Duration pause{};
    std::string failure{};  ///< empty: another node has held the row
  };

  /// Consecutive activations that have ended without progress.
  struct Fruitless {
    std::uint32_t count = 0;
    Time last{};
  };

  void note_erasure(const std::string& id, const event::WorkerDown& down);
  void note_no_progress(const std::string& id);
  bool may_activate(const Type& type) const;
  void back_off(const std::string& id, std::string failure);
  void end_durable_ones();

  Context& ctx_;
  Registry& registry_;
  RegistrySync& registry_sync_;
  const Membership& membership_;
  Supervisor& supervisor_;
  Quarantine& quarantine_;
  const Quorum& quorum_;
  const Placement& placement_;
  ChangeFeed& feed_;
  ActivationEvents& events_;
  LeaseKeeper leases_;
  ActivationLimits limits_{ctx_};
  ConfirmedRevisions confirmed_{ctx_};
  HashSet<Uid> without_lease_{};  ///< activations that are being stopped for that reason
  std::map<std::string, Type, std::less<>> types_{};
  HashMap<std::string, Uid> active_{};
  HashSet<Uid> starting_{};
  HashSet<Uid> rung_{};  ///< those of them that a doorbell has caused
  std::map<std::string, Backoff> backoffs_{};
  std::map<std::string, Time> came_back_{};  ///< since when messages wait; see comes_back()
  std::map<std::string, Fruitless> fruitless_{};
  std::shared_ptr<const effect::StartWorker::Cause> cause_{};  ///< during activate()
  std::set<std::string> to_retry_{};
  Time retry_due_ = kNever;
};

}  // namespace processhub::protocol
