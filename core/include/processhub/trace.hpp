// Trace: which request of the outside world a call belongs to, in the form of W3C Trace Context
// (https://www.w3.org/TR/trace-context/). A call or cast that carries one is shown with it by
// `zmq-monitor tail --messages` and in debug logs, on every node that it passes; what its handler calls in
// turn carries the same trace.
//
// Threads: values; the present trace belongs to a thread.
#pragma once

#include <array>
#include <bit>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "processhub/export.hpp"
#include "processhub/result.hpp"
#include "processhub/short_text.hpp"
#include "processhub/to.hpp"

namespace processhub {

struct PROCESSHUB_API Trace {
  std::array<std::uint8_t, 16> id{};   ///< of the whole request; all zero: no trace
  std::array<std::uint8_t, 8> span{};  ///< of the caller, within it
  std::uint8_t flags = 1;              ///< 1: sampled; the other bits are the library's
  std::uint32_t state_number = 0;      ///< the library's: stands for state() within this process; 0: none

  explicit operator bool() const {
    const auto halves = std::bit_cast<std::array<std::uint64_t, 2>>(id);  // asked for each message
    return (halves[0] | halves[1]) != 0;
  }
  bool operator==(const Trace&) const = default;

  /// A new one, with random numbers.
  static Trace start();
  /// The same request, another caller.
  [[nodiscard]] Trace next() const;
  /// From the header `traceparent`, "00-<32 hex digits>-<16>-<2>"; later versions may be longer. Errors:
  /// invalid.
  static Result<Trace> parse(std::string_view traceparent);
  /// As such a header; empty without a trace.
  std::string str() const;
  /// The same trace with the header `tracestate`. Malformed entries are dropped, and so are those beyond 512
  /// bytes.
  [[nodiscard]] Trace with_state(std::string_view tracestate) const;
  /// As such a header; empty if there is none. A process remembers the latest 16,384 different ones.
  std::string state() const;
};

using TracePtr = std::shared_ptr<const Trace>;  ///< null: none

/// What a call may be given beside its message.
struct CallOptions {
  std::chrono::milliseconds timeout = std::chrono::seconds(5);
  Trace trace{};  ///< none: that of the handler that calls, if it has one
  /// The message may be handled more than once: the call is sent again, with growing pauses and within the
  /// timeout, if it ends node_down, unknown, overloaded, moved or stopped. An error then speaks
  /// of all attempts.
  bool retry = false;
  To to{};  ///< which instance, where a child has several: the active one
  /// Up to 255 bytes. A durable receiver runs its handler once for each key, and gives every later call with
  /// that key the same answer, for key_retention. Any other receiver refuses the call. Empty: no key.
  ShortText idempotency_key{};
};

/// The trace of what this thread does now: in a handler, and in the continuation of a call made there, that
/// of the message; elsewhere none, or that of the innermost TraceScope.
PROCESSHUB_API const Trace& present_trace();

/// What this thread calls and casts while the scope lives carries this trace; with none, none.
class PROCESSHUB_API TraceScope {
 public:
  [[nodiscard]] explicit TraceScope(const Trace& trace);
  TraceScope(const TraceScope&) = delete;
  TraceScope& operator=(const TraceScope&) = delete;
  ~TraceScope();

 private:
  Trace before_;
};

}  // namespace processhub
