// WorkerTurn: one stretch of user code of one worker on the calling thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/runtime/workers/worker_cell.hpp"
#include "core/runtime/workers/worker_engine.hpp"

namespace processhub::runtime {

enum class TurnEnd : std::uint8_t {
  again,     ///< the worker lives on (or it was not its turn)
  over,      ///< its life ended in this turn
  given_up,  ///< the thread was replaced while it was in the user's code: it must end
};

/// How deep this thread is in turns: an inline handler may run inside another worker's turn.
int turn_depth();

class WorkerTurn {
 public:
  /// `runner`: null on a thread that merely delivers.
  WorkerTurn(WorkerEngine& engine, CellPtr cell, const Runner* runner)
      : engine_(engine), cell_(std::move(cell)), runner_(runner) {}

  /// A turn of a scheduled worker: its start, up to a batch of what waits, or its end.
  TurnEnd run();
  /// The worker cannot even have its thread.
  TurnEnd fail_start(const std::string& why);
  /// A message in the inline handler of a worker that the caller has claimed, and those for the same handler
  /// that follow it. False: this thread has lost the loop meanwhile.
  bool run_inline(protocol::PostedMessage& first, const HandlerEntry& handler, Time now, EffectsLeft& left);

 private:
  enum class Step : std::uint8_t { done, crashed, given_up };

  template <class F>
  Step user_code(const char* place, F&& code);
  template <class F>
  bool guarded(CodePlace place, F&& code);

  TurnEnd run_claimed();
  Step start_worker();
  Step begin_worker();
  TurnEnd freeze();
  TurnEnd passivate();
  Step wake_worker();
  Step run_batch();
  bool may_go_on(std::uint32_t items);
  bool may_go_on_inline(Time now);
  bool took_long();
  void await_more();
  bool run_item(MailItem& item);
  bool run_reminders();
  template <class F>
  bool handle_call(protocol::PostedMessage& message, Delivery& delivery, bool reads, F invoke);
  bool handle(protocol::PostedMessage& message, const HandlerEntry* handler, const char* place = "a handler");
  void report_slow_inline(Duration took, const HandlerEntry& handler);
  StopReason stop_reason() const;
  bool close(DurableLife& durable);
  std::optional<TurnEnd> end_durable_turn(DurableLife& durable, bool stopping);
  TurnEnd finish_turn();
  TurnEnd end_life(Ending ending, bool call_on_stop);
  TurnEnd come_back_late();
  void mark_begin();
  void mark_end();

  WorkerEngine& engine_;
  const CellPtr cell_;
  const Runner* runner_;
  std::uint32_t items_ = 0;    ///< of the mailbox, that it has run
  bool began_ = false;         ///< the worker, which may have taken long
  std::int64_t deadline_ = 0;  ///< of the gate, before it was last looked at
  std::uint32_t handled_ = 0;  ///< messages among them
  std::chrono::steady_clock::time_point first_look_{};
  std::string why_{};  ///< what the user's code threw
  MailQueue used_{};
};

}  // namespace processhub::runtime
