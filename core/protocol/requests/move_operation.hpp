// MoveOperation: a `migrate`. The wish travels with the spec, and Placement carries it out on whichever node
// has the child. The request is answered when the child runs on its target. Loop thread.
#pragma once

#include <string>

#include "core/protocol/requests/operation.hpp"

namespace processhub::protocol {

class MoveOperation : public Operation {
 public:
  MoveOperation(RequestServices& hub, RequestId id, event::MigrateChild&& migrate)
      : Operation(hub, id, migrate.token, hub.ctx.now + migrate.timeout),
        node_(std::move(migrate.node)),
        is_by_itself_(migrate.by_itself) {
    items_.add(std::move(migrate.id));
  }

  Progress advance(std::size_t& budget);
  void on_child_changed(const Child& child);
  void on_stopped_first(const Uid& uid);
  void on_view_changed() { items_.recheck_all(); }
  void give_up(const Error& error) { hub_->ctx.emit(effect::CompleteVoid{token_, error}); }

 private:
  Progress begin();
  Progress wish(Child* child);
  Result<NodeId> find_target(const Child* child) const;
  /// None: the move goes on.
  std::optional<Result<void>> outcome_of(const Child& child) const;

  std::string node_;
  bool is_by_itself_;  ///< the worker has asked; the move waits for its open requests
  Uid awaited_{};      ///< the child whose start it waits for
  NodeId target_{};    ///< none: it has not begun
  ChildItems<ChildItem, ChildStopped> items_{};  ///< one
};

}  // namespace processhub::protocol
