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

struct StepRecord {
  std::string name{};
  StepKind kind{};
  std::string peer{};  ///< the receiver of a call or send, or the name of the signal that it waits for
  WallTime began{};
  std::optional<WallTime> due{};  ///< the end of a sleep or receive, or the next attempt of a run
  std::optional<WallTime> ended{};
  std::uint32_t failures = 0;  ///< attempts of a run that have thrown
  std::string last_failure{};
  EncodedValue value{};
  std::optional<StoredError> error{};
  PROCESSHUB_FIELDS(name, kind, peer, began, due, ended, failures, last_failure, value, error)
};

struct KeptSignal {
  EncodedValue value{};
  WallTime arrived{};  ///< at the workflow, or in its inbox
  PROCESSHUB_FIELDS(value, arrived)
};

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
  std::optional<Block> block{};
  Cancellation cancellation = Cancellation::none;
  std::vector<ReplyAddress> waiters{};  ///< who gets the output as a sent message
  std::string traceparent{};            ///< of the span that has started it; empty: it is not traced
  std::string tracestate{};
  std::uint64_t last_signal = 0;
  Table<std::uint32_t, StepRecord> steps{};  ///< by position, from 1
  /// That no step has taken yet, by name and number.
  Table<std::pair<std::string, std::uint64_t>, KeptSignal> signals{};
  PROCESSHUB_FIELDS(status, step, version, run, started, ended, input, output, error, block, cancellation,
                    waiters, traceparent, tracestate, last_signal, steps, signals)

  bool has_ended() const { return status > WorkflowStatus::blocked; }
  /// The idempotency key of a run, and the label of a call.
  std::string key_of(std::uint32_t position) const { return run + '-' + std::to_string(position); }
};

}  // namespace processhub::workflow
