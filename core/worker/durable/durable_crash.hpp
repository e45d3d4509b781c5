// DurableLife::Crash: the calls and reminders that have failed by an exception, until the store remembers
// that. The state in memory is spoiled, so the last record is saved again, with the failures. Turns of the
// worker only.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/worker/durable/durable_life.hpp"

namespace processhub::runtime {

class DurableLife::Crash {
 public:
  enum class Stage : std::uint8_t { unseen, awaits_save, writing, written, not_written };
  struct FailedCall {
    Kept call{};
    Error error;
  };

  explicit Crash(DurableLife& life) : life_(life) {}

  /// `now`: the wall clock, in µs.
  void begin(std::uint64_t now, const std::string& why);
  /// Unless a save is under way.
  void write();

  Stage stage = Stage::unseen;
  std::vector<FailedCall> calls{};
  bool in_message = false;  ///< so no suspended reminder is to blame
  bool in_retry = false;
  bool in_sent_message = false;

 private:
  void amend(std::optional<Record> record);
  void on_amended(const store::Answer& answer);

  DurableLife& life_;
  std::vector<ReminderBook::Key> reminders_{};
  std::vector<Reminder> given_up_{};
  std::uint64_t when_ = 0;
  std::string why_{};
};

}  // namespace processhub::runtime
