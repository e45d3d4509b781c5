// ChangeOperation: a change of a child's metadata, or the restart of a failed child. It is answered when
// enough nodes have the new value, and for a durable child the store. Loop thread.
#pragma once

#include "core/protocol/requests/operation.hpp"

namespace processhub::protocol {

class ChangeOperation : public Operation {
 public:
  /// The registry has the new value already.
  ChangeOperation(RequestServices& hub, RequestId id, Token token, const Uid& uid)
      : Operation(hub, id, token, hub.ctx.now + kChangeTimeout), uid_(uid) {}

  /// Each sets the new value, and returns its child.
  static Result<Uid> apply(RequestServices& hub, event::UpdateMetadata& update);
  static Result<Uid> apply(RequestServices& hub, event::RestartChild& restart);

  Progress advance(std::size_t& budget);
  void give_up(const Error& error) { hub_->ctx.emit(effect::CompleteVoid{token_, error}); }

 private:
  Uid uid_;
};

}  // namespace processhub::protocol
