// MoveOperation: a `migrate`. The wish travels with the spec, and Placement carries it out on whichever node
// has the child. The request is answered when the child runs on its target. Loop thread.
#pragma once

#include <string>

#include "core/protocol/requests/operation.hpp"

namespace processhub::protocol {

class MoveOperation : public Operation {
 public:
  /// The child's value names the target already.
  MoveOperation(RequestServices& hub, RequestId id, event::MigrateChild&& migrate, Child& child,
                NodeId target);

  /// Sets the wish, and returns the target.
  static Result<NodeId> apply(RequestServices& hub, const event::MigrateChild& migrate, const Child* child);

  Progress advance(std::size_t& budget);
  void on_child_changed(const Child& child);
  void on_stopped_first(const Uid& uid);
  void on_view_changed() { items_.recheck_all(); }
  void give_up(const Error& error) { hub_->ctx.emit(effect::CompleteVoid{token_, error}); }

 private:
  /// None: the move goes on.
  std::optional<Result<void>> outcome_of(const Child& child) const;

  NodeId target_;
  ChildItems<ChildItem, ChildStopped> items_{};  ///< one
};

}  // namespace processhub::protocol
