// What is asked of a client's core: a call, a cast, a verb or the subscriptions.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/protocol/messaging/call_limits.hpp"
#include "core/protocol/wire/call_address.hpp"
#include "processhub/payload.hpp"
#include "processhub/time.hpp"
#include "processhub/trace.hpp"

namespace processhub::detail {
class CallSink;
}

namespace processhub::protocol {

using ClientAnswer = std::shared_ptr<processhub::detail::CallSink>;

struct ClientRequest {
  enum class Kind : std::uint8_t { call, cast, admin, subscribe };
  Kind kind = Kind::call;
  std::string child{};  ///< empty: any node will do
  std::string name{};   ///< of the message, or the verb
  Bytes body{};
  bool named = false;
  Time deadline{};
  ClientAnswer answer{};             ///< none for a cast
  TracePtr trace{};                  ///< mostly none
  std::optional<CallRetry> retry{};  ///< of a call that may be handled more than once
  TargetPtr to{};                    ///< which instance; null: the active one
  /// Of a call, in a cluster with a store: a durable child handles it once, and so it is sent again by
  /// itself.
  std::optional<CallNumber> number{};
  std::optional<Error> lost{};  ///< how the attempt ended after which it was
  CallDeaths deaths{};

  /// The last error, for all attempts.
  Error truth(Error last) const {
    if (retry) return retry->truth(std::move(last));
    if (!lost || delivered(last) != Delivered::no) return last;
    if (last.code == ErrorCode::refused) return *lost;  // only a durable child takes it again
    return {lost->code, lost->message + "; then: " + last.message};
  }
};

}  // namespace processhub::protocol
