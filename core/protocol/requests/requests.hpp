// Requests: the open starts, stops, moves and changes of this node. It gives each its slices and deadlines,
// and notifies it of the children that it waits for. Loop thread.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/base/one_of.hpp"
#include "core/protocol/requests/change_operation.hpp"
#include "core/protocol/requests/move_operation.hpp"
#include "core/protocol/requests/start_operation.hpp"
#include "core/protocol/requests/stop_operation.hpp"

namespace processhub::protocol {

class Requests final : public OpenRequests {
 public:
  Requests(Context& context, Registry& registry, Membership& membership, RegistrySync& registry_sync,
           OwnerSelector& owners, Placement& placement, Durables& durables, Quarantine& quarantine,
           StopEntity stop_entity, RestartHere restart_here)
      : hub_{context,
             registry,
             membership,
             registry_sync,
             owners,
             placement,
             durables,
             quarantine,
             *this,
             std::move(stop_entity),
             std::move(restart_here)} {}

  void on(event::StartChildren start) { add<StartOperation>(std::move(start)); }
  void on(event::StopChildren stop);
  void on(event::UpdateMetadata update) {
    add<ChangeOperation>(update.token, std::move(update.id), std::move(update.metadata));
  }
  void on(event::RestartChild restart) {
    add<ChangeOperation>(restart.token, std::move(restart.id), std::nullopt);
  }
  void on(event::MigrateChild migrate) { add<MoveOperation>(std::move(migrate)); }
  /// The child has ended for good. False: it has no family, and may be removed at once. Otherwise its
  /// descendants are stopped first.
  bool end_family(const Child& child, Ending ending);
  /// The same for a child whose parent has crashed or is gone.
  void end_with_parent(Child& child, Ending ending);
  /// Stops children to match the config files. It ends no durable child.
  RequestId end_all(std::vector<std::string> ids);
  /// That stop has found the child of each of its ids.
  bool has_begun(RequestId id) { return find_stop(id) == nullptr || find_stop(id)->has_begun(); }
  /// Every open request ends with this error.
  void fail_all(const Error& error);

  Child* create(ChildSpec&& spec, RequestId id, bool here) override;
  Uid new_uid() { return {hub_.ctx.self(), ++last_counter_}; }
  /// Why create() has returned null.
  std::string why_nobody(const ChildSpec& spec) const;

  bool waits_for(const Child& child) const {
    return child.op != 0 || (!followers_.empty() && followers_.contains(child.uid)) ||
           hub_.waits.awaits_child(child.uid);
  }
  void on_child_changed(Child& child) override;
  /// The owner could not start the child. False: no start waits for it.
  bool on_start_failed(const Uid& uid, const std::string& why);
  /// A poll of the store has ended.
  void on_looked_for();
  void on_acknowledged() { has_acknowledgements_ = true; }
  void on_edit_stored(const Uid& uid);
  void on_view_changed();
  /// The answer to OwnerSelector::ask_for_places() with this number.
  void on_load_reported(RequestId id);
  bool work(std::size_t budget);
  void tick();
  Time next_deadline() const;

  bool idle() const { return all_.empty(); }
  bool is_entity(std::string_view id) const { return hub_.is_entity(id); }
  /// A stop of this node has selected the child.
  bool is_stopping(const Child& child) { return find_stop(child.op) != nullptr; }
  /// This node is stopping children that end with a crash of this parent.
  bool stops_dependents_of(const std::string& parent);
  /// Some child has this parent, or had it and is still stopping.
  bool has_family(const std::string& id) {
    return hub_.registry.parents().contains(id) || hub_.stopping.has_children_of(id);
  }
  StoppingChildren& stopping() { return hub_.stopping; }
  /// The children that have recently ended in this way. Those that were erased count as stopped too.
  RecentStops& recently(Ending ending) { return ending == Ending::erase ? hub_.erased : hub_.stopped; }

 private:
  using Any = OneOf<StartOperation, StopOperation, MoveOperation, ChangeOperation>;

  struct Open {
    Any operation;
    Time deadline = kNever;  ///< its entry in RequestWaits
  };

  void await_lookup(RequestId id) override { lookups_.insert(id); }
  void follow(RequestId id, const Uid& uid) override { followers_[uid].insert(id); }
  void detach(RequestId id, const ChildItem& item) override;
  StartOperation* find_start(RequestId id) override { return find<StartOperation>(id); }
  StopOperation* find_stop(RequestId id) override { return find<StopOperation>(id); }
  void on_stopped_first(const Child& child, bool is_final) override;

  template <class Kind, class... Arguments>
  Kind& add(Arguments&&... arguments) {
    const auto id = ++last_id_;
    hub_.waits.wake(id);
    Kind operation(hub_, id, std::forward<Arguments>(arguments)...);
    return get<Kind>(all_.emplace_hint(all_.end(), id, Open{std::move(operation)})->second.operation);
  }
  template <class Kind>
  Kind* find(RequestId id) {
    const auto found = id == 0 ? all_.end() : all_.find(id);
    return found == all_.end() ? nullptr : get_if<Kind>(&found->second.operation);
  }
  /// Calls visit(operation) if the request is still open.
  template <class Visit>
  void with(RequestId id, Visit visitor) {
    if (const auto found = id == 0 ? all_.end() : all_.find(id); found != all_.end())
      visit(visitor, found->second.operation);
  }
  void unfollow(RequestId id, const Uid& uid);
  RequestId promote_stop(const Uid& uid);
  void wake_waiting();
  void advance(RequestId id, std::size_t& budget);

  RequestServices hub_;
  std::map<RequestId, Open> all_{};
  HashMap<Uid, std::set<RequestId>> followers_{};
  std::set<RequestId> lookups_{};
  RequestId last_id_ = 0;
  std::uint64_t last_counter_ = 0;  ///< of the uids that this node creates
  bool has_acknowledgements_ = false;
};

}  // namespace processhub::protocol
