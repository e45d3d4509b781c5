// StoppingChildren: removed children whose workers may still run, by parent. A parent stops after them. Loop
// thread.
#pragma once

#include <list>
#include <map>
#include <string>

#include "core/protocol/context.hpp"
#include "core/protocol/membership/membership.hpp"
#include "core/protocol/registry/registry.hpp"

namespace processhub::protocol {

/// A node that is up lists the child.
bool is_listed(const Child& child, const Membership& membership);

class StoppingChildren {
 public:
  StoppingChildren(Context& context, Registry& registry, const Membership& membership)
      : ctx_(context), registry_(registry), membership_(membership) {}

  /// Any node has removed the child.
  void on_child_going(const Child& child);
  /// Notes the removed children that still run. This node never learns whose children they are.
  void on_joined();
  void tick();

  bool has_children_of(const std::string& parent);
  /// The worker of a removed parent waits for them too, because its remover may have joined too late to know
  /// them. It waits for shutdown_timeout at most, because parents can form a cycle.
  bool holds_back(const std::string& parent) {
    return has_children_of(parent) && is_recent(by_parent_.at(parent));
  }
  /// A child that the stop of this parent has to wait for; none if there is none. The node of a durable
  /// parent cannot hold its worker back, which ends when a save finds the record erased. So its stop also
  /// waits for children whose parent is unknown, until next_deadline().
  Uid blocker_of(const std::string& parent, bool is_durable);
  Time next_deadline() const {
    const bool waits = !of_unknown_parent_.children.empty() && is_recent(of_unknown_parent_);
    return waits ? of_unknown_parent_.last_removal + ctx_.config.shutdown_timeout : kNever;
  }

 private:
  struct Group {
    std::list<Uid> children{};
    Time last_removal{};
  };

  bool has_running(Group& group);
  bool is_recent(const Group& group) const {
    return ctx_.now - group.last_removal < ctx_.config.shutdown_timeout;
  }

  Context& ctx_;
  Registry& registry_;
  const Membership& membership_;
  std::map<std::string, Group> by_parent_{};
  Group of_unknown_parent_{};
  bool has_joined_ = false;
  Time next_purge_{};
};

}  // namespace processhub::protocol
