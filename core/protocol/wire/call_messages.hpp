// Calls and casts are what travels most: they have a flat header (flat_calls.cpp) instead of msgpack fields.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/protocol/wire/call_address.hpp"
#include "core/protocol/wire/codec.hpp"
#include "processhub/ids.hpp"
#include "processhub/payload.hpp"
#include "processhub/result.hpp"
#include "processhub/time.hpp"
#include "processhub/trace.hpp"

namespace processhub::protocol {

struct CallRequest {
  static constexpr std::string_view name = "call_request";
  NodeId origin{};          ///< who gets the reply; no node: the sender
  std::uint64_t token = 0;  ///< 0: a cast
  std::string id{};
  std::string message{};
  Bytes body{};
  bool named_reply = false;
  Duration timeout{};
  std::uint32_t hops = 0;
  bool flush = false;      ///< no message: answered where the child runs, behind all that was sent before
  TracePtr trace{};        ///< only in the flat form
  TargetPtr to{};          ///< likewise
  CallNumberPtr number{};  ///< likewise, and not with `to`
  PROCESSHUB_FIELDS(origin, token, id, message, body, named_reply, timeout, hops, flush)
};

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
