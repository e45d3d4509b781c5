// WorkflowWorker: the entity behind every workflow. It takes the messages, runs the work of `run` steps, and
// keeps the reminders that bring a dormant or lost workflow back. Turns of the workflow only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/workflow/execution.hpp"

namespace processhub::workflow {

class WorkflowWorker final : public Worker {
 public:
  explicit WorkflowWorker(std::shared_ptr<const detail::WorkflowDefinition> definition)
      : definition_(std::move(definition)) {}

  static void handlers(Handlers<WorkflowWorker>& h) { h.view<&WorkflowWorker::view>(); }
  Journal& state() { return journal_; }
  std::optional<WorkflowView> view() const;
  void on_start(StartReason reason) override;
  void on_stop(StopReason reason) override;

  // -- handlers. Each answers before the function goes on, so that no transaction is open then.
  void start(Delivery& delivery);
  void signal(Delivery& delivery);
  void cancel(Delivery& delivery);
  void retry(Delivery& delivery);
  void take_answer(Delivery& delivery);
  void wake(Delivery& delivery);
  void list_steps(Delivery& delivery);

 private:
  struct Caller {
    std::shared_ptr<ReplySink> reply{};
    bool named = false;
    Time deadline{};  ///< zero: not known
  };
  /// Of the work of a run.
  struct Attempt {
    Result<Bytes> result{Bytes()};
    std::optional<std::string> thrown{};
  };

  runtime::WorkerCell& cell() const { return static_cast<runtime::WorkerCell&>(ctx()); }
  runtime::HandlerRun& handler_run() const { return *cell().durable()->present_run(); }
  bool is_empty() const;
  Result<void> accept_input(Bytes input);
  Result<void> add_waiter(Delivery& delivery);
  Result<void> keep_signal(std::string_view name, Bytes body);
  Result<Bytes> output(bool named) const;
  void answer_waiters(const std::optional<Error>& instead);

  void advance();
  void execute();
  void mark_inbox();
  void start_runs();
  Task<> await_attempt(std::uint32_t position, WorkerOperation<Attempt> operation);
  void block(Execution::Obstacle obstacle);
  std::optional<WallTime> next_wake() const;
  void set_reminders();

  const std::shared_ptr<const detail::WorkflowDefinition> definition_;
  Journal journal_{};
  std::optional<Recorder> recorder_{};  ///< from on_start on
  std::optional<Execution> execution_{};
  std::uint32_t attempts_under_way_ = 0;  ///< `execution_` stays until they have returned
  std::vector<Caller> callers_{};
  WallTime inbox_taken_until_{};  ///< every signal that was stored before this time has been handled
  WallTime marker_sent_at_{};
};

}  // namespace processhub::workflow
