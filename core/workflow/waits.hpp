// Waits: the open sleeps, receives and first_of steps of one Execution, and the signals that end them. Turns
// of the workflow only.
//
// Time passes for them only as far as the inbox has been taken, so a signal or cancel that was stored before
// a deadline beats it. A signal is gone only when the function has read it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "core/workflow/recorder.hpp"

namespace processhub::workflow {

class Waits {
 public:
  Waits(Journal& journal, Recorder& recorder) : journal_(journal), recorder_(recorder) {}

  // -- what the function does with a step of any kind
  void on_created(std::uint32_t position, std::span<const std::uint32_t> members);
  void on_awaited(std::uint32_t position);
  /// Returns the step whose end the function has seen: of a first_of, its winner.
  std::uint32_t on_read(std::uint32_t position);
  void on_released(std::uint32_t position);
  void on_function_ended();

  void cancel_all();
  void end_due(WallTime inbox_taken_until);
  std::optional<WallTime> next_deadline() const;

 private:
  using Signal = decltype(Journal::signals)::const_iterator;
  /// When a member of first_of has ended, or can end.
  struct Ending {
    WallTime at{};
    std::uint64_t signal = 0;
    bool needs_deadline = false;
    bool is_cancelled = false;
  };

  void watch(std::uint32_t position);
  void unwatch(std::uint32_t position);
  void end(std::uint32_t position, Result<Bytes> result);
  void end_at_deadline(std::uint32_t position);
  std::optional<Signal> signal_for(const StepRecord& receive) const;
  void take_signal(std::uint32_t position);
  void give_back_signal(std::uint32_t position);
  bool is_contested(std::uint32_t position) const;
  std::optional<Ending> ending_of(std::uint32_t member) const;
  void decide(std::uint32_t race, WallTime inbox_taken_until);
  void set_aside(std::span<const std::uint32_t> members);

  Journal& journal_;
  Recorder& recorder_;
  std::set<std::uint32_t> sleeps_{};
  std::set<std::uint32_t> receives_{};  ///< without those that have lost a race
  std::set<std::pair<WallTime, std::uint32_t>> deadlines_{};
  std::map<std::uint32_t, std::vector<std::uint32_t>> races_{};  ///< first_of, with its members
  std::map<std::uint32_t, std::uint32_t> winners_{};             ///< of each first_of that has not been read
  std::set<std::uint32_t> unread_{};                             ///< receives that have a signal
};

}  // namespace processhub::workflow
