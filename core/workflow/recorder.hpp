// Recorder: writes the results of steps into a journal, and exports the steps as the spans of one trace.
// Turns of the workflow only.
#pragma once

#include <cstdint>
#include <string>

#include "core/worker/worker_cell.hpp"
#include "core/workflow/journal.hpp"

namespace processhub::workflow {

class Recorder {
 public:
  Recorder(Journal& journal, runtime::WorkerCell& cell) : journal_(journal), cell_(cell) {}

  WallTime now() const { return std::chrono::floor<WallTime::duration>(cell_.now()); }
  /// The value, encoded again. An error: the store could not keep it.
  Result<Bytes> storable(const Result<Bytes>& result) const;

  /// In the handler of the input, whose trace it continues.
  void start(Bytes input);
  /// A value must come from storable().
  void end_step(std::uint32_t position, Result<Bytes> result);
  void cancel_step(std::uint32_t position);
  void end(Result<Bytes> output);
  /// Makes dead letters of the signals that wait.
  void give_up_signals();
  void give_up(std::string_view message, Bytes body, const CallerInfo& caller, std::uint64_t number);
  /// In this activation.
  bool has_ended_step() const { return has_ended_step_; }
  /// For what that step sends or runs. Position 0 is the whole workflow.
  Trace trace_of(std::uint32_t position) const;

 private:
  void export_span(std::uint32_t position, std::string name, WallTime began,
                   const std::optional<StoredError>& error) const;

  Journal& journal_;
  runtime::WorkerCell& cell_;
  bool has_ended_step_ = false;
};

}  // namespace processhub::workflow
