// Journal: the state of a workflow, as docs/durable-format.md describes it. Plain values.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/api/sending.hpp"
#include "processhub/table.hpp"
#include "processhub/workflow.hpp"

namespace processhub::workflow {

using detail::EncodedValue;
using detail::StepKind;
using detail::StoredError;
/// By the wall clock of a node.
using WallTime = std::chrono::sys_time<std::chrono::microseconds>;

struct StoredCaller {
  CallerInfo::Kind kind{};
  std::string name{};
  std::string user{};
  PROCESSHUB_FIELDS(kind, name, user)
};
inline std::optional<StoredCaller> to_store(const CallerInfo& who) {
  return who ? std::optional(StoredCaller{who.kind, who.name, who.user}) : std::nullopt;
}
inline CallerInfo caller_of(const std::optional<StoredCaller>& stored) {
  return stored ? CallerInfo{stored->kind, stored->name, stored->user} : CallerInfo();
}

/// Of a signal or an answer.
struct Arrival {
  WallTime at{};             ///< at the workflow, or in its inbox
  std::uint64_t signal = 0;  ///< its number
  std::optional<StoredCaller> caller{};
  PROCESSHUB_FIELDS(at, signal, caller)
};

struct StepRecord {
  std::string name{};
  StepKind kind{};
  std::string peer{};  ///< the receiver of a call or send, the name of a signal, or the members of first_of
  WallTime began{};
  std::optional<WallTime> due{};  ///< the end of a sleep or receive, or the next attempt of a run
  std::optional<WallTime> ended{};
  std::uint32_t failures = 0;  ///< attempts of a run that have thrown or timed out
  std::string last_failure{};
  EncodedValue value{};
  std::optional<StoredError> error{};
  /// Attempts in a row that were handed to the pool, and have not returned. It is raised before each begins.
  std::uint32_t unfinished = 0;
  /// Journal::earlier_cancels of the cancel that has ended it, or that a call has passed on.
  std::optional<std::uint32_t> cancel{};
  std::optional<Arrival> arrival{};
  PROCESSHUB_FIELDS(name, kind, peer, began, due, ended, failures, last_failure, value, error, unfinished,
                    cancel, arrival)

  bool is_wait() const { return kind == StepKind::sleep || kind == StepKind::receive; }
};

struct KeptSignal {
  EncodedValue value{};
  WallTime arrived{};  ///< at the workflow, or in its inbox
  std::optional<StoredCaller> caller{};
  PROCESSHUB_FIELDS(value, arrived, caller)
};

inline constexpr const char* kCancelledReason = "cancelled";
/// Of a cancel that a call passes on. Its answer belongs to no step.
inline constexpr std::string_view kPassedCancelLabel = "ph.cancel";

struct Block {
  std::string why{};
  std::optional<WallTime> retry_at{};  ///< set if other code may fit; otherwise it waits for an operator
  PROCESSHUB_FIELDS(why, retry_at)
};

enum class Cancellation : std::uint8_t { none, requested, delivered };

struct Journal {
  WorkflowStatus status = WorkflowStatus::pending;
  std::string step{};  ///< as in WorkflowView
  std::uint32_t version = 0;
  std::string run{};  ///< random; it tells this workflow from others that have had its id
  WallTime started{};
  WallTime ended{};  ///< while it is pending: when the latest signal came
  EncodedValue input{};
  EncodedValue output{};
  std::optional<StoredError> error{};
  std::optional<Block> block{};  ///< while it is running: a run keeps failing, and it only shows as blocked
  Cancellation cancellation = Cancellation::none;
  std::vector<ReplyAddress> waiters{};  ///< who gets the output as a sent message
  std::string traceparent{};            ///< of the span that has started it; empty: it is not traced
  std::string tracestate{};
  std::uint64_t last_signal = 0;
  Table<std::uint32_t, StepRecord> steps{};  ///< by position, from 1
  /// That no step has taken yet, by name and number.
  Table<std::pair<std::string, std::uint64_t>, KeptSignal> signals{};
  std::uint32_t earlier_cancels = 0;  ///< that were delivered before the present one
  std::optional<StoredCaller> caller{};
  std::string status_text{};
  PROCESSHUB_FIELDS(status, step, version, run, started, ended, input, output, error, block, cancellation,
                    waiters, traceparent, tracestate, last_signal, steps, signals, earlier_cancels, caller,
                    status_text)

  bool has_ended() const { return status > WorkflowStatus::blocked; }
  WorkflowStatus shown_status() const { return block ? WorkflowStatus::blocked : status; }
  bool is_cancel_pending() const { return cancellation == Cancellation::requested; }
  /// The idempotency key of a run, and the label of a call.
  std::string key_of(std::uint32_t position) const { return run + '-' + std::to_string(position); }
};

}  // namespace processhub::workflow
