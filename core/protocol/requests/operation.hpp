// Operation: what the four kinds of request have in common, and what they use of their hub. Requests holds
// them in a OneOf, so a kind replaces a function of this class by declaring its own. Loop thread.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "core/protocol/children/quarantine.hpp"
#include "core/protocol/durable/durables.hpp"
#include "core/protocol/placement/placement.hpp"
#include "core/protocol/requests/child_items.hpp"
#include "core/protocol/requests/confirmation.hpp"
#include "core/protocol/requests/recent_stops.hpp"
#include "core/protocol/requests/request_order.hpp"
#include "core/protocol/requests/stopping_children.hpp"

namespace processhub::protocol {

class StartOperation;
class StopOperation;

/// How a child and its family end. Only `erase` ends a durable child.
enum class Ending : std::uint8_t { stop, erase };

/// What a request does to the other open requests.
class OpenRequests {
 public:
  virtual ~OpenRequests() = default;
  /// The request is notified of changes of a child that belongs to another request, until detach().
  virtual void follow(RequestId id, const Uid& uid) = 0;
  virtual void detach(RequestId id, const ChildItem& item) = 0;
  /// The request gets on_looked_for() when the next poll of the store has ended.
  virtual void await_lookup(RequestId id) = 0;
  /// Notifies all requests that wait for the child.
  virtual void on_child_changed(Child& child) = 0;
  /// Null: the request has ended, or is of another kind.
  virtual StartOperation* find_start(RequestId id) = 0;
  virtual StopOperation* find_stop(RequestId id) = 0;
  /// A stop takes the child from the request that has it. `is_final`: an `ensure` must not start it again.
  virtual void on_stopped_first(const Child& child, bool is_final) = 0;
  /// Adds a checked spec to the registry. `id` is 0 for a section of a config file. Null if no node may own
  /// it; then the spec is not moved from.
  virtual Child* create(ChildSpec&& spec, RequestId id, bool here) = 0;
};

/// Takes the id, the deadline, and a function that gets the outcome.
using StopEntity = std::function<void(const std::string&, Time, std::function<void(Result<Bytes>)>)>;
/// Restarts an entity, or a child that runs on this node, and answers. False: the id is neither.
using RestartHere = std::function<bool(const std::string&, Token)>;

struct RequestServices {
  Context& ctx;
  Registry& registry;
  const Membership& membership;
  RegistrySync& sync;
  OwnerSelector& owners;
  Placement& placement;
  Durables& durables;
  Quarantine& quarantine;
  OpenRequests& open;
  const StopEntity stop_entity;
  const RestartHere restart_here;
  StoppingChildren stopping{ctx, registry, membership};
  RecentStops stopped{durables.feed().has_store()};  ///< also those that were erased
  RecentStops erased{durables.feed().has_store()};   ///< only an erased parent takes durable children along
  RequestWaits waits{};
  RequestOrder order{waits};
  Acknowledged acknowledged{};  ///< as of this slice

  /// The id has the form of an entity's, and no child has it.
  bool is_entity(std::string_view id) const;
  /// Remembers the id, or the child, for the children whose start crosses its end.
  void note_end(std::string_view id, Ending ending) {
    stopped.add(id, ctx.now);
    if (ending == Ending::erase) erased.add(id, ctx.now);
  }
  void note_end(const Uid& uid, Ending ending) {
    stopped.add_child(uid, ctx.now);
    if (ending == Ending::erase) erased.add_child(uid, ctx.now);
  }
  /// This node has the rows that `node` had when it got the publication, or `node` is down.
  bool has_reported(NodeId node, std::uint64_t publication) const {
    return !membership.is_up(node) || sync.has_rows_after(node, publication);
  }
};

enum class Progress : std::uint8_t { more, waits, answered };

class Operation {
 public:
  Operation(RequestServices& hub, RequestId id, Token token, Time deadline)
      : hub_(&hub), id_(id), token_(token), deadline_(deadline) {}

  void on_child_changed(const Child& /*child*/) {}
  void on_stopped_first(const Uid& /*uid*/) {}
  void on_view_changed() {}
  void on_looked_for() {}
  /// Before each advance().
  void check_time();
  Time next_deadline() const { return std::min(deadline_, confirmation_.deadline()); }

 protected:
  void touch() { hub_->waits.wake(id_); }
  /// Does nothing if the request's changes are published.
  void publish(bool awaits_members);
  /// False: the request is woken when that may have changed.
  bool is_confirmed();
  template <class Items>
  void recheck(Items& items, std::size_t& budget) {
    items.recheck(budget, [this](const Uid& uid) {
      if (auto* child = hub_->registry.find(uid)) hub_->open.on_child_changed(*child);
    });
  }
  bool is_durable(const Uid& uid) const;
  /// For a request of one child. True: it has to wait for an earlier request.
  bool awaits_turn(const std::string& id);
  /// `is_done`: only the confirmation is missing. `needs_store`: a silent store explains the delay.
  Error timeout_of(const char* verb, const std::string& id, bool is_done, bool needs_store,
                   const std::string& wait = {}) const;

  RequestServices* hub_;
  RequestId id_;
  Token token_;
  Time deadline_;
  bool is_late_ = false;
  Confirmation confirmation_{};
};

inline constexpr const char* kEarlierRequest = "an earlier request";
Error no_such_child(const std::string& id);
Error stopped_before_it_ran();

}  // namespace processhub::protocol
