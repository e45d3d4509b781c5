// Execution: one replay of a workflow's function, and all that follows it in the same activation. It checks
// each step against the journal, begins the new ones, and resumes the function. Its owner runs the work of
// `run` steps. Turns of the workflow only.
//
// The function is resumed only while no run is open. So the work of a run never overlaps with the function,
// whose locals it may use.
#pragma once

#include <coroutine>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/workflow/recorder.hpp"

namespace processhub::workflow {

class Execution final : private detail::StepLog {
 public:
  /// Why the workflow has to be blocked.
  struct Obstacle {
    std::string why{};
    std::string step{};
    bool is_misfit = false;  ///< another version of the code may get past it
  };
  using Work = std::shared_ptr<const detail::StepWork>;

  Execution(const detail::WorkflowDefinition& definition, Journal& journal, Recorder& recorder,
            runtime::WorkerCell& cell)
      : definition_(definition), journal_(journal), recorder_(recorder), cell_(cell) {}
  Execution(const Execution&) = delete;
  Execution& operator=(const Execution&) = delete;
  ~Execution() {
    is_destroyed_ = true;
    flow_.reset();
  }

  /// Ends the steps that are due, and runs the function as far as it gets. Never throws. A `receive` times
  /// out only if its deadline is not after `inbox_taken_until`.
  void advance(WallTime inbox_taken_until);
  /// The earliest deadline that has passed, and waits for that.
  std::optional<WallTime> unconfirmed_timeout() const;
  const std::optional<Obstacle>& obstacle() const { return obstacle_; }
  /// What the function has returned.
  std::optional<Result<Bytes>>& output() { return output_; }
  /// When advance() has something to do without a message.
  std::optional<WallTime> next_due() const;
  /// The test kit wants the next step to come from a new activation.
  bool awaits_recreation() const;

  // -- runs
  /// The next one that may start now. on_started() or postpone() follows, unless none is started any more.
  std::optional<std::pair<std::uint32_t, Work>> ready_run() const;
  void on_started(std::uint32_t position) { ready_.erase(position); }
  /// No attempt is counted.
  void postpone(std::uint32_t position, Duration pause);
  void on_returned(std::uint32_t position, Result<Bytes> result);
  void on_thrown(std::uint32_t position, const std::string& what);

 private:
  struct Waiting {
    std::uint32_t position = 0;
    detail::StepReader* reader = nullptr;
    std::coroutine_handle<> flow{};
  };

  // -- StepLog
  const std::string& id() const override { return cell_.id(); }
  std::uint32_t version() const override { return journal_.version; }
  std::uint32_t begin(detail::StepRequest request) override;
  bool take(std::uint32_t position, detail::StepReader& reader) override;
  void suspend(std::uint32_t position, detail::StepReader& reader, std::coroutine_handle<> flow) override {
    waiting_ = {position, &reader, flow};
  }
  void release(std::uint32_t position) override { released_.push_back(position); }

  void replay();
  void on_paused();
  void record(detail::StepRequest& request);
  void watch(detail::StepRequest& request);
  void end_due_steps(WallTime inbox_taken_until);
  void match_signal(std::uint32_t position);
  void end_wait(std::uint32_t position, Result<Bytes> result);
  void stop_at(std::uint32_t position, const std::string& why, bool is_misfit = false);
  void stop(Obstacle obstacle);

  const detail::WorkflowDefinition& definition_;
  Journal& journal_;
  Recorder& recorder_;
  runtime::WorkerCell& cell_;
  Steps steps_{*this};
  std::optional<Flow<Result<Bytes>>> flow_{};
  std::optional<detail::FlowAwait<Result<Bytes>>> root_{};
  std::uint32_t position_ = 0;  ///< of the last step that the function has created
  bool is_destroyed_ = false;
  Waiting waiting_{};
  std::optional<Obstacle> obstacle_{};
  std::optional<Result<Bytes>> output_{};
  /// Steps that were destroyed since the function was resumed. They do not count if it then throws.
  std::vector<std::uint32_t> released_{};

  // The open steps among those that the function has created, except calls.
  std::map<std::uint32_t, Work> runs_{};
  std::set<std::uint32_t> ready_{};  ///< runs
  std::set<std::uint32_t> sleeps_{};
  std::set<std::uint32_t> receives_{};
  std::set<std::pair<WallTime, std::uint32_t>> timers_{};
  std::set<std::pair<WallTime, std::uint32_t>> overdue_{};  ///< receives whose timers have fired
};

/// In a catch block.
std::string text_of_exception();

}  // namespace processhub::workflow
