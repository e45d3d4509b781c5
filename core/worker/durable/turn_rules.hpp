// The decisions of a durable turn, as pure functions. docs/internals/durable.md has the diagram of the
// phases.
#pragma once

#include "core/base/mutation.hpp"
#include "core/worker/durable/handler_runs.hpp"

namespace processhub::runtime {

enum class DurablePhase : std::uint8_t {
  claiming,        ///< the store has not returned the record yet
  serving,         ///< handlers may begin
  awaiting_save,   ///< the next handler must begin from a saved state
  in_transaction,  ///< nothing is saved
  undoing,         ///< the transaction has returned an error
  closing,         ///< the activation runs on_stop, and waits for its last save
  failed,          ///< the activation waits until the store has its failure
  ended,
};

constexpr bool may_follow(DurablePhase from, DurablePhase to) {
  using enum DurablePhase;
  if (to >= closing) return from < to;
  if (to == serving) return from != serving && from < closing;
  return from == (to == undoing ? in_transaction : serving) && to != claiming;
}

/// The work of an activation besides the handler that is about to begin.
struct OtherWork {
  bool is_unsaved = false;
  bool is_suspended = false;            ///< another handler
  bool is_in_memory = false;            ///< timers, calls or subscriptions, which end with the object
  bool has_unsaved_resumption = false;  ///< of a suspended handler, which no message would repeat
  bool has_failed_message = false;      ///< in the page of the inbox
};

enum class Undo : std::uint8_t { never, by_recreation, from_snapshot };

/// How an error that the handler returns is undone. Only a new object surely has no trace of it, so a
/// snapshot is used only if a new object would lose other work.
inline Undo undo_of(const HandlerRun& run, const OtherWork& other) {
  if (!run.is_transaction() || !run.may_fail()) return Undo::never;
  return other.is_suspended || (run.is_marked() && other.is_in_memory) ? Undo::from_snapshot
                                                                       : Undo::by_recreation;
}

/// False: the handler must begin from a saved state. That holds for a transaction that sends something before
/// its save (a request, or its error), and if its undo would lose work or blame the wrong message.
inline bool may_begin_handler(const HandlerRun& run, OtherWork other) {
  if (run.is_suspect()) return !other.is_unsaved;
  if (!run.is_transaction() || !other.is_unsaved) return true;
  const bool is_sent = run.way == HandlerRun::Way::sent;
  if (run.answers_later() || (is_sent && other.has_failed_message)) return false;
  if (mutated(Mutation::undoes_unsaved_neighbours)) other.is_in_memory = false;
  const bool sends_error = !is_sent || (run.reply_to && run.is_marked());
  const auto undo = undo_of(run, other);
  return undo == Undo::never ||
         (undo == Undo::by_recreation && !sends_error && !other.has_unsaved_resumption);
}

/// The worker at the end of a turn.
struct TurnFacts {
  bool has_object = false;  ///< and its on_start has returned
  bool ends = false;        ///< it is stopped, has ended itself, or is spoiled
  bool is_spoiled = false;  ///< its state in memory must not be saved
  bool is_routine = false;  ///< the library ends it, for no fault of its code
  bool has_transaction = false;
};

enum class TurnOutcome : std::uint8_t { nothing, save, save_and_end, end_unsaved, fail };

constexpr TurnOutcome outcome_of_turn(const TurnFacts& facts) {
  using enum TurnOutcome;
  if (facts.is_spoiled) return facts.is_routine ? end_unsaved : fail;
  if (!facts.ends) return facts.has_object ? save : nothing;
  return facts.has_object && !facts.has_transaction ? save_and_end : end_unsaved;
}

}  // namespace processhub::runtime
