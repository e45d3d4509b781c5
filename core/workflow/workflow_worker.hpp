// WorkflowWorker: the entity behind every workflow. It takes the messages, and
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
  /// Of a worker that has only loaded its state.
  std::optional<Obstacle> try_out(const std::string& id) {
    return Replay(*definition_, journal_, id).try_out();
  }

  // -- handlers. Each answers before the function goes on, so that no transaction is open then.
  void start(Delivery& delivery);
  void result(Delivery& delivery);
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

  runtime::WorkerCell& cell() const { return static_cast<runtime::WorkerCell&>(ctx()); }
  runtime::HandlerRun& handler_run() const { return *cell().durable()->present_run(); }
  /// Of the running handler's message: at the workflow, or in its inbox.
  WallTime arrival() const { return recorder_->now() - handler_run().waited; }
  bool is_empty() const;
  Result<void> accept_input(Bytes input);
  void settle_stored_cancel();
  void await_output(Delivery& delivery, Result<void> accepted);
  Result<void> add_waiter(Delivery& delivery);
  Result<void> keep_signal(std::string_view name, Bytes body);
  Result<Bytes> output(bool named) const;
  void answer_waiters(const std::optional<Error>& instead);

  void advance();
  void execute();
  void block(Obstacle obstacle);
  void show_block(Obstacle obstacle);
  /// The time until which the inbox has to be taken before something can end.
  std::optional<WallTime> awaited_inbox() const;
  void await_inbox();
  WallTime inbox_taken_until() const { return WallTime(Duration(cell().durable()->inbox().taken_until())); }
  std::optional<WallTime> end_of_keep() const;
  void set_inbox_cutoff();
  void forget_if_expired();
  bool may_erase();
  void erase();
  std::optional<WallTime> next_wake() const;
  void set_reminders();

  const std::shared_ptr<const detail::WorkflowDefinition> definition_;
  Journal journal_{};
  std::optional<Recorder> recorder_{};    ///< from on_start on
  std::optional<Execution> execution_{};  ///< it stays while an attempt is under way
  std::vector<Caller> callers_{};
  WallTime result_asked_at_{};  ///< last, while it was pending
  std::optional<WallTime>
      nothing_waited_at_{};  ///< the end of keep after which the store had no message for it
  bool is_retried_ = false;  ///< by an operator
};

Error not_started(const std::string& id);

}  // namespace processhub::workflow
