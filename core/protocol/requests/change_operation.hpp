// ChangeOperation: a change of a child's metadata, or its restart. It is answered when
// enough nodes have the new value, and for a durable child the store. Loop thread.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "core/protocol/requests/operation.hpp"

namespace processhub::protocol {

class ChangeOperation : public Operation {
 public:
  /// `metadata`: none for a restart.
  ChangeOperation(RequestServices& hub, RequestId id, Token token, std::string child,
                  std::optional<Metadata> metadata)
      : Operation(hub, id, token, hub.ctx.now + kChangeTimeout),
        child_(std::move(child)),
        metadata_(std::move(metadata)) {}

  Progress advance(std::size_t& budget);
  void give_up(const Error& error) { hub_->ctx.emit(effect::CompleteVoid{token_, error}); }

 private:
  Result<SpecValue> value_with_metadata();
  Result<SpecValue> value_without_failure() const;
  Progress begin();

  std::string child_;
  std::optional<Metadata> metadata_;
  Uid uid_{};  ///< none: it has not begun
};

}  // namespace processhub::protocol
