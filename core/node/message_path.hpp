// The choice of the path on which a call or cast leaves its sender, for nodes and clients alike.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "core/api/idempotency.hpp"
#include "core/protocol/wire/call_batches.hpp"
#include "processhub/to.hpp"
#include "processhub/trace.hpp"

namespace processhub::runtime {

/// A call or cast, as its sender describes it.
struct OutgoingMessage {
  std::string_view id{};
  std::string_view message{};
  Bytes body{};
  Duration timeout = protocol::kCastPatience;
  bool named_reply = false;
  bool retry = false;
  protocol::TargetPtr to{};
  CallerPtr caller{};
  KeyPtr key{};

  /// Only the core retries, finds other instances than the active one, and refuses keys.
  bool needs_core() const { return retry || to || (key && !has_usable_key()); }
  bool has_usable_key() const;
  /// It gives up its body.
  protocol::ChildMessage take(TracePtr trace) {
    return {std::string(message), std::move(body), named_reply, std::move(trace), caller, key};
  }
  protocol::CallView view() const {
    protocol::CallView wire{id, message, body, 0, timeout};
    if (named_reply) wire.flags = protocol::CallView::kNamedReply;
    return wire;
  }
};

[[gnu::always_inline]] inline OutgoingMessage outgoing_call(std::string_view id, std::string_view message,
                                                            Bytes&& body, const CallOptions& options,
                                                            bool named_reply) {
  OutgoingMessage call{id,
                       message,
                       std::move(body),
                       in_range(options.timeout),
                       named_reply,
                       options.retry,
                       protocol::target_of(options.to)};
  if (!options.idempotency_key.empty()) [[unlikely]]
    call.key = make_key(options.idempotency_key);
  return call;
}

/// The trace for the next message of the calling thread; null if the thread has none.
inline TracePtr next_trace() {
  const auto& present = present_trace();
  return present ? std::make_shared<const Trace>(present.next()) : nullptr;
}

enum class MessagePath : std::uint8_t {
  direct,   ///< the sender puts it into the mailbox
  batch,    ///< the sender appends its wire form to a batch for the loop
  command,  ///< the loop gets it as a command of its own
};

struct PathFacts {
  bool is_call = false;
  bool is_traced = false;
  bool is_local = false;  ///< the active instance runs on this node, and can keep a key if there is one
  bool is_quiet = false;  ///< no earlier message to the child is on its way
  bool has_low_priority = false;  ///< the sender must take no lock that the loop needs
  bool may_block = false;         ///< `mailbox_policy = block`, which works only on the direct path
};

MessagePath choose_path(const OutgoingMessage& message, PathFacts facts);

}  // namespace processhub::runtime
