// ExclusiveHandlers: the exclusive handler of one worker that has not answered yet, and the calls that it
// waits for. It holds the mailbox back meanwhile (transitions.hpp), and breaks call cycles (cycle_probe.hpp).
// Turns of the worker only.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "core/worker/cycle_probe.hpp"
#include "core/worker/worker_cell.hpp"

namespace processhub::runtime {

inline bool is_cycle_probe(const protocol::PostedMessage& message, const WorkerClass& receiver) {
  return message.kind() == MessageKind::cycle_probe && !wants_answer(message) &&
         receiver.find(kCycleProbe) == nullptr;
}

class ExclusiveHandlers {
 public:
  explicit ExclusiveHandlers(WorkerCell& cell) : cell_(cell) {}

  /// Calls the handler. User code.
  void run(const HandlerEntry& handler, const protocol::PostedMessage& message, Delivery& delivery);
  /// The code that runs now is that of the open handler, not of a timer or another coroutine.
  bool in_handler() const { return is_open() && running_code.place.message == &handler_->name; }
  /// That handler has made a call. `trace` is the call's own; `continuation` ends with its answer.
  void note_call(std::uint64_t continuation, std::string_view to, std::string_view message,
                 const Trace& trace);
  /// When kExclusiveCheck has fired: reports a long wait, and looks for a cycle.
  void check();
  void on_probe(std::string_view body);

  MailQueue deferred{};  ///< the timers and continuations that wait for the end of a transaction

 private:
  struct Call {
    std::string to{};
    std::string message{};
    std::uint64_t continuation = 0;
  };

  bool is_open() const { return handler_ != nullptr && cell_.activity()->is_exclusive(); }
  void forget_answered_calls();
  void arm_check(SteadyTime due);
  void report_long_wait(SteadyTime::duration waited);
  void refuse_calls_back();
  void send_probes(CycleProbe probe);
  void refuse(MailItem& call, const std::string& cycle);

  WorkerCell& cell_;
  const HandlerEntry* handler_ = nullptr;  ///< the last one that began
  std::string mark_{};                     ///< of its message's trace
  SteadyTime began_{};
  std::map<std::string, Call> calls_{};            ///< by mark
  std::map<std::string, std::uint64_t> passed_{};  ///< by the child that started a probe: its last round
  std::uint64_t round_ = 0;
  std::uint64_t first_round_ = 0;  ///< of this handler; earlier probes are obsolete
  bool check_armed_ = false;       ///< one timer serves all handlers, so that a quick one sets none
};

}  // namespace processhub::runtime
