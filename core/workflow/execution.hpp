// Execution: the Replay of one activation, with its effects. It begins the new steps, and passes the open
// ones to Waits and Runs. Turns of the workflow only.
//
// The function is resumed only while no run is open. So the work of a run never overlaps with the function,
// whose locals it may use.
#pragma once

#include <set>

#include "core/workflow/replay.hpp"
#include "core/workflow/runs.hpp"
#include "core/workflow/unread_failures.hpp"
#include "core/workflow/waits.hpp"

namespace processhub::workflow {

class Execution final : public Replay {
 public:
  Execution(const detail::WorkflowDefinition& definition, Journal& journal, Recorder& recorder,
            runtime::WorkerCell& cell, Runs::Owner owner)
      : Replay(definition, journal, cell.id()),
        recorder_(recorder),
        cell_(cell),
        runs_(journal, recorder, cell, std::move(owner)) {}
  ~Execution() override { unload(); }

  Runs& runs() { return runs_; }
  const Runs& runs() const { return runs_; }
  std::optional<WallTime> next_deadline() const { return waits_.next_deadline(); }
  /// The name of the step that it waits for.
  const std::string& open_step() const {
    return journal_.steps.at(runs_.first() != 0 ? runs_.first() : awaited()).name;
  }
  /// The test kit wants the next step to come from a new activation.
  bool awaits_recreation() const {
    return cell_.services().options().recreates_workflows && recorder_.has_ended_step();
  }

 private:
  void begin_new(std::uint32_t position, StepRecord step, detail::StepRequest& request) override;
  void on_created(std::uint32_t position, detail::StepRequest& request) override;
  void on_awaited(std::uint32_t position) override { waits_.on_awaited(position); }
  detail::ReadFlag on_read(std::uint32_t position) override;
  void on_paused(const std::vector<std::uint32_t>& released) override;
  void end_due_steps() override;
  bool may_continue() const override { return runs_.first() == 0 && !awaits_recreation(); }
  void check_thread() const override;

  std::optional<std::uint32_t> review_ignored_failures();
  void pass_on_cancel(std::uint32_t call);

  Recorder& recorder_;
  runtime::WorkerCell& cell_;
  Runs runs_;
  Waits waits_{journal_, recorder_};
  UnreadFailures unread_{};
  std::set<std::uint32_t> cancellable_calls_{};
};

}  // namespace processhub::workflow
