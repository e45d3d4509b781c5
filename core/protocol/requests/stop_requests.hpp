// StopRequests: selects the children of a stop, and removes them and their descendants, the deepest first.
// Requests drives it and sends the answer. Loop thread.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "core/protocol/children/quarantine.hpp"
#include "core/protocol/durable/durables.hpp"
#include "core/protocol/placement/placement.hpp"
#include "core/protocol/requests/operation.hpp"
#include "core/protocol/requests/recent_stops.hpp"

namespace processhub::protocol {

class StopRequests {
 public:
  using Op = Operation;
  /// Takes the id, the deadline, and a function that gets the outcome.
  using StopEntity = std::function<void(const std::string&, Time, std::function<void(Result<Bytes>)>)>;

  StopRequests(Context& context, Registry& registry, RegistrySync& registry_sync,
               const Membership& membership, Placement& placement, Durables& durables, Quarantine& quarantine,
               OpenOperations& open, StopEntity stop_entity)
      : ctx_(context),
        registry_(registry),
        registry_sync_(registry_sync),
        membership_(membership),
        placement_(placement),
        durables_(durables),
        quarantine_(quarantine),
        open_(open),
        stop_entity_(std::move(stop_entity)) {}

  RecentStops& recent() { return recent_; }
  bool is_entity(std::string_view id) const;
  /// Selects the next slice of children.
  void begin(std::uint32_t id, Op& op, std::size_t& budget);
  /// Selects this child and all its descendants at once, because its parent may ensure them in this turn.
  void begin_with(std::uint32_t id, Op& op, Child& child);
  void remove_with_parent(const Child& child, bool spares_durable);
  /// Removes a child of this stop, and ends its quarantine if a user has asked for the stop.
  void remove(Op& op, std::size_t item, Child& child);
  /// Removes the children that have no descendants left.
  void stop_ready(Op& op);
  void on_child_changed(Op& op, std::size_t item, const Child& child);
  /// Any node has removed it.
  void on_child_going(const Child& child);
  /// Children of it are removed, and their workers have not stopped yet.
  bool has_stopping_children(const std::string& parent);
  /// The worker of a removed parent waits for them too, because its remover may have joined too late to know
  /// them. It waits for shutdown_timeout at most, because parents can form a cycle.
  bool holds_back(const std::string& parent) {
    return has_stopping_children(parent) &&
           ctx_.now - stopping_.at(parent).last_removal < ctx_.config.shutdown_timeout;
  }
  /// Notes the removed children that still run. This node never learns whose children they are.
  void on_joined();
  void tick();
  void on_looked_for();
  /// Checks the other stops, the witnesses and the poll that this stop waits for. True: it can go on.
  bool ends_wait(Op& op);

 private:
  void begin_stops_of(std::uint32_t id, Op& op, std::size_t& budget);
  void begin_stop(std::uint32_t id, Op& op, const std::string& child_id);
  void begin_stop_of_entity(std::uint32_t id, Op& op, const std::string& entity);
  std::size_t add_stop(std::uint32_t id, Op& op, Child& child);
  void end_item(Op& op, std::size_t item);
  void stop_missing(Op& op, std::size_t item);
  void gather_family(std::uint32_t id, Op& op, std::size_t& budget);
  bool awaits_children(const Op& op, std::size_t item);
  bool stopped_everywhere(const Child& child) const;
  /// True: none is left.
  bool drop_stopped(std::list<Uid>& children);

  Context& ctx_;
  Registry& registry_;
  RegistrySync& registry_sync_;
  const Membership& membership_;
  Placement& placement_;
  Durables& durables_;
  Quarantine& quarantine_;
  OpenOperations& open_;
  const StopEntity stop_entity_;
  RecentStops recent_{durables_.feed().has_store()};
  /// Removed children that may still run.
  struct Stopping {
    std::list<Uid> children{};
    Time last_removal{};
  };
  std::map<std::string, Stopping> stopping_{};  ///< by parent; "": unknown
  bool has_joined_ = false;
  Time next_purge_{};
};

}  // namespace processhub::protocol
