// Span: one step of a traced request, as OpenTelemetry defines it. SpanSink is where a hub's spans go.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "processhub/result.hpp"
#include "processhub/time.hpp"
#include "processhub/trace.hpp"

namespace processhub {

using SpanId = std::array<std::uint8_t, 8>;

struct Span {
  /// Numbered as in OTLP.
  enum class Kind : std::uint8_t { internal = 1, server, client, producer, consumer };

  Trace trace{};    ///< its `span` identifies this one
  SpanId parent{};  ///< all zero: none
  Kind kind = Kind::internal;
  std::string name{};
  Time begin{};  ///< by the hub's clock
  Time end{};
  std::string child{};
  std::string error{};  ///< empty: it has succeeded
  std::vector<std::pair<const char*, std::string>> attributes{};
  unsigned http_status = 0;  ///< of a request to the gateway

  template <class T>
  void end_with(const Result<T>& outcome, Time now) {
    end = now;
    if (!outcome) error = to_string(outcome.error().code);
  }
};

inline bool is_sampled(const Trace& trace) { return trace && (trace.flags & 1U) != 0; }

struct SpanCounts {
  std::uint64_t exported = 0;
  std::uint64_t dropped = 0;  ///< for any reason, also by the collector
  bool is_failing = false;    ///< SpanSink::failure() is not empty
};

/// Any thread. Nothing here blocks.
class SpanSink {
 public:
  virtual ~SpanSink() = default;
  virtual void record(Span span) = 0;
  /// For a request that has none. It is sampled as often as `trace_sample` says.
  virtual Trace start_trace() const = 0;
  virtual SpanCounts counts() const = 0;
  /// Why spans do not arrive at the collector, for `doctor`. Empty while they do.
  virtual std::string failure() const = 0;
};

}  // namespace processhub
