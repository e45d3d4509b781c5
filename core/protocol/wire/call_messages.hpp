// Calls and casts are what travels most: they have a flat header (call_views.hpp) instead of msgpack fields.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "core/api/idempotency.hpp"
#include "core/api/rights.hpp"
#include "core/api/system_messages.hpp"
#include "core/protocol/wire/codec.hpp"
#include "processhub/ids.hpp"
#include "processhub/payload.hpp"
#include "processhub/result.hpp"
#include "processhub/time.hpp"
#include "processhub/to.hpp"
#include "processhub/trace.hpp"

namespace processhub::protocol {

// What identifies a call and its recipient: its number for deduplication, and the instance that it is for.

/// Names a call to a durable child, however often and by whichever node it is repeated. The child
/// keeps it with the answer, so that it handles the call once. What comes without a number gets one of the
/// child's activation.
struct CallNumber {
  std::uint64_t caller = 0;   ///< NodeId::hash() of the node or client that made it
  std::uint64_t number = 0;   ///< about its time in µs, and higher for each call of that caller
  std::uint64_t settled = 0;  ///< its calls below this one are over: nobody asks for their answers again
  bool again = false;         ///< an earlier attempt may have come
  bool of_a_life = false;     ///< the child itself gave it to a message without one, and is the caller
  bool strict = false;        ///< again, and only for a child that handles it once
  bool begun = false;         ///< an activation has handled it and ended; its last save may have come through
  bool idempotent = false;    ///< CallOptions::retry: a handler that was lost half done may run again
  bool is_suspect = false;    ///< it has shared a failed save, and now gets its own; not on the wire
  friend bool operator==(const CallNumber&, const CallNumber&) = default;
};

/// Null for all other messages.
using CallNumberPtr = BoxedPtr<CallNumber>;

/// Which instance of a child a message is for, as the core carries it.
struct Target {
  To::Which which = To::Which::active;
  std::string node{};  ///< its name, for To::Which::node
  /// A long name may have been abbreviated on the wire.
  bool names(std::string_view name) const;
  friend bool operator==(const Target&, const Target&) = default;
};

/// Null, as for most messages: the active one.
using TargetPtr = std::shared_ptr<const Target>;

inline TargetPtr target_of(const To& to) {
  if (to.which() == To::Which::active) return nullptr;
  return std::make_shared<const Target>(Target{to.which(), std::string(to.name())});
}

/// A call or cast, apart from its route. A node decodes it once, and moves it whole up to the handler.
struct ChildMessage {
  std::string message{};  ///< its name
  Bytes body{};
  bool named_reply = false;
  TracePtr trace{};  ///< of its sender; mostly none
  CallerPtr caller{};
  KeyPtr key{};

  /// Moves the message out, and leaves the route of a derived struct.
  ChildMessage take() { return std::move(*this); }
  MessageKind kind() const { return kind_of_message(message); }
  CallKey call_key() const { return {key, key ? request_hash(message, body) : 0}; }
};

/// On the wire, a message with a key is inside `ph.keyed`, so that an older node cannot handle it without the
/// key. This takes it out. A malformed envelope keeps the kind `keyed`.
void open_envelope(ChildMessage& message);

struct CallRequest : ChildMessage {
  static constexpr std::string_view name = "call_request";
  /// Who gets the reply; no node: the sender. In a client's flush: the node where its earlier messages are.
  NodeId origin{};
  std::uint64_t token = 0;  ///< 0: a cast
  std::string id{};
  Duration timeout{};
  std::uint32_t hops = 0;
  bool flush = false;  ///< no message: answered where the child runs, behind all that was sent before
  TargetPtr to{};
  CallNumberPtr number{};
  PROCESSHUB_FIELDS(origin, token, id, message, body, named_reply, timeout, hops, flush)
};

/// For a node of release 0.2, which would take the extension of a call for a part of its body.
void drop_extension(CallRequest& request);

struct CallReply {
  static constexpr std::string_view name = "call_reply";
  std::uint64_t token = 0;
  ErrorCode code = ErrorCode{};  ///< 0: body is the answer, else its text
  Bytes body{};
  NodeId at{};            ///< told to clients: where the child is, so that they may ask there
  bool answered = false;  ///< with a code: as in Error
  PROCESSHUB_FIELDS(token, code, body, at, answered)
};

namespace detail {
template <>
struct Codec<CallRequest> {
  static void put(Writer& w, const CallRequest& v);
  static void get(Reader& r, CallRequest& v);
};
template <>
struct Codec<CallReply> {
  static void put(Writer& w, const CallReply& v);
  static void get(Reader& r, CallReply& v);
};
}  // namespace detail

}  // namespace processhub::protocol
