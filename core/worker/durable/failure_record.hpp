// FailureRecord: the calls and reminders that have failed with an activation, until the store remembers that.
// The state in memory is spoiled, so the last record is saved again, with the failures. Otherwise a delayed
// copy of a failed call could succeed. Turns of the worker only.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/worker/durable/deduplication.hpp"
#include "core/worker/durable/saves.hpp"

namespace processhub::runtime {

class FailureRecord {
 public:
  /// A sent message whose error goes back to its sender.
  struct AnsweredMessage {
    store::TakenMessage taken{};
    store::Message answer{};
    std::function<void(const std::string& receiver)> ring{};
  };
  struct Failures {
    std::vector<UnsavedMessage> calls{};
    Error error{};  ///< for those calls
    std::vector<ReminderBook::Key> reminders{};
    std::string why{};  ///< for those reminders
    std::vector<store::Key> keys{};
    std::optional<AnsweredMessage> answered{};
    bool is_rejection = false;  ///< they are those of a save that the store has rejected
  };
  FailureRecord(Saves& saves, Failures failures, bool is_transaction);

  /// Begins to write, unless it has, or a save is under way.
  void write();
  bool awaits_store() const { return stage_ == Stage::awaits_save || stage_ == Stage::writing; }
  /// One of the reminders had failed before.
  bool was_retry() const { return was_retry_; }
  /// Answers the calls. If their failure is not stored it must not be reported, and they are returned
  /// instead.
  std::vector<UnsavedMessage> finish();

 private:
  enum class Stage : std::uint8_t { awaits_save, writing, written, not_written };

  void amend(Record record);

  Saves& saves_;
  Failures failures_;
  const bool is_transaction_;
  bool was_retry_ = false;
  Stage stage_ = Stage::awaits_save;
};

}  // namespace processhub::runtime
