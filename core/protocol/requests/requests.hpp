// Requests: the open start, stop and metadata requests of this node's users, from validation to the answer. A
// request is done when the owners have acted and `spec_copies` other nodes have confirmed the fact, or when
// its deadline rolls it back.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/protocol/children/quarantine.hpp"
#include "core/protocol/context.hpp"
#include "core/protocol/durable/durables.hpp"
#include "core/protocol/membership/membership.hpp"
#include "core/protocol/placement/placement.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/registry/sync/registry_sync.hpp"
#include "core/protocol/requests/stop_requests.hpp"

namespace processhub::protocol {

class Requests {
 public:
  Requests(Context& context, Registry& registry, Membership& membership, RegistrySync& registry_sync,
           OwnerSelector& owners, Placement& placement, Durables& durables, Quarantine& quarantine,
           StopRequests::StopEntity stop_entity);

  void on(event::StartChildren start);
  void on(event::StopChildren stop);
  void on(event::UpdateMetadata update);
  void on(event::RestartChild restart);
  void on(event::MigrateChild migrate);
  /// The owner could not start it. False: no start waits for it.
  bool on_start_failed(const Uid& uid, const std::string& why);
  /// Called for every change of a child that an open request waits for.
  void on_child_changed(Child& child);
  void on_child_going(const Child& child) { stops_.on_child_going(child); }
  void on_joined() { stops_.on_joined(); }
  /// This node is stopping children that end with a crash of this parent.
  bool stops_dependents_of(const std::string& parent) const;
  /// Whether a request waits for this child.
  bool waits_for(const Child& child) const {
    return child.op != 0 || (!open_.followers.empty() && open_.followers.contains(child.uid));
  }
  /// A stop of this node ends it, after what belongs to it.
  bool is_stopping(const Child& child) const;
  /// It has ended for good: what belongs to it is stopped, then it is removed.
  void end_family(const std::string& id);
  /// Its parent has crashed or is gone: its descendants are stopped, then it is removed.
  void end_with_parent(Child& child, bool spares_durable);
  /// A stop that nobody waits for, and that takes no durable child along; its number.
  std::uint32_t end_all(std::vector<std::string> ids);
  /// That request has found the child of each of its ids.
  bool has_begun(std::uint32_t op) const { return !open_.all.contains(op) || open_.all.at(op).begun; }
  /// The store has reported what it knows of the ids that were looked for.
  void on_looked_for();
  void on_acknowledged() { recheck_acks_ = true; }
  void on_view_changed();
  /// The answer to OwnerSelector::ask_for_places() with this number.
  void on_load_told(std::uint32_t op);
  bool work(std::size_t budget);
  void tick();
  Time next_deadline() const;
  /// Everything open ends with this error.
  void fail_all(const Error& error);

  /// Makes a spec and its dot; the caller has checked it. Null if no node may own it;
  /// then the spec is not taken.
  Child* create(ChildSpec&& spec, std::uint32_t op, bool here = false);
  Uid new_uid() { return {ctx_.self(), ++last_counter_}; }
  /// What keeps every node from running it; of a child that create() has not taken.
  std::string why_nobody(const ChildSpec& spec) const;
  /// It has the form of one, and no child has this id.
  bool is_entity(std::string_view id) const { return stops_.is_entity(id); }
  /// Some child belongs to this id, or did and is still stopping.
  bool has_family(const std::string& id) {
    return registry_.parents().contains(id) || stops_.has_stopping_children(id);
  }
  bool holds_back(const std::string& parent) { return stops_.holds_back(parent); }
  RecentStops& recent_stops() { return stops_.recent(); }
  bool idle() const { return open_.all.empty(); }

 private:
  using Op = Operation;
  using Kind = Operation::Kind;
  using Item = Operation::Item;

  bool advance(std::uint32_t id, Op& op, std::size_t& budget);
  bool check_specs(std::uint32_t id, Op& op, std::size_t& budget);
  bool awaits_places(std::uint32_t id, Op& op);
  void announce_starts(Op& op, std::size_t& budget);
  bool meets_stop(const Op& op) const;
  void begin_starts(std::uint32_t id, Op& op, std::size_t& budget);
  void begin_start(std::uint32_t id, Op& op, ChildSpec&& spec);
  void create_item(std::uint32_t id, Op& op, std::size_t item, ChildSpec&& spec);
  std::optional<Error> parent_problem(const ChildSpec& spec) const;
  void follow(std::uint32_t id, Op& op, std::size_t item, Child& child);
  void ensure_again(std::uint32_t id, Op& op);
  void look_at(std::uint32_t id, Child& child);
  void on_starting_changed(Op& op, std::size_t item, const Child& child);
  void on_starting_removed(Op& op, std::size_t item);
  std::uint64_t confirmed() const;
  bool copies_confirmed(const Op& op) const;
  void publish(Op& op);
  bool awaits_members(const Op& op) const;
  void let_go(Op& op);
  void recheck(Op& op, std::size_t& budget);
  bool time_out(Op& op, std::size_t& budget);
  bool roll_back(Op& op, std::size_t& budget);
  bool tell(std::uint32_t id, Op& op, std::size_t& budget);
  void tell_start(Op& op, std::size_t item, hook::ChildrenStarted& started, hook::PostChildrenStart& ended);
  void give_up(Op& op, const Error& error);
  void finish(std::uint32_t id, Op& op);
  void detach(std::uint32_t id, const Item& item);
  Result<NodeId> move_target(const event::MigrateChild& migrate, const Child* child) const;
  void on_moving_changed(Op& op, std::size_t item, const Child& child);
  void change_value(Token token, const std::string& id,
                    const std::function<SpecValue(const SpecValue&)>& edit);

  Context& ctx_;
  Registry& registry_;
  Membership& membership_;
  RegistrySync& registry_sync_;
  OwnerSelector& owners_;
  Placement& placement_;
  Durables& durables_;
  Quarantine& quarantine_;
  OpenOperations open_{};
  StopRequests stops_;
  std::uint64_t last_counter_ = 0;
  bool recheck_acks_ = false;
};

}  // namespace processhub::protocol
