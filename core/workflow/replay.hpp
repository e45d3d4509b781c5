// Replay: runs a workflow's function against its journal. It checks each step, and gives the function the
// stored results. By itself it has no effect, so it can also try out a journal; Execution adds the effects.
#pragma once

#include <coroutine>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/workflow/journal.hpp"

namespace processhub::workflow {

/// Why a workflow is blocked.
struct Obstacle {
  std::string why{};
  std::string step{};
  bool is_misfit = false;  ///< another version of the code may get past it
};

class Replay : private detail::StepLog {
 public:
  Replay(const detail::WorkflowDefinition& definition, Journal& journal, const std::string& id)
      : definition_(definition), journal_(journal), id_(id) {}
  Replay(const Replay&) = delete;
  Replay& operator=(const Replay&) = delete;
  virtual ~Replay() { unload(); }

  /// Runs the function as far as the results reach. Never throws.
  void advance();
  const std::optional<Obstacle>& obstacle() const { return obstacle_; }
  /// What the function has returned.
  std::optional<Result<Bytes>>& output() { return output_; }
  /// Why the journal does not fit this code, which has no effect meanwhile. It adds to the journal.
  std::optional<Obstacle> try_out();

 protected:
  /// Adds the step to the journal. What it throws is an obstacle.
  virtual void begin_new(std::uint32_t position, StepRecord step, detail::StepRequest& request);
  /// The function has created this step, now or in an earlier replay.
  virtual void on_created(std::uint32_t /*position*/, detail::StepRequest& /*request*/) {}
  virtual void on_awaited(std::uint32_t /*position*/) {}
  /// The function gets the result of this step. Returns the flag for that result if it is a failure.
  virtual detail::ReadFlag on_read(std::uint32_t /*position*/) { return {}; }
  /// The function has suspended or ended, after it has destroyed these steps.
  virtual void on_paused(const std::vector<std::uint32_t>& /*released*/) {}
  /// Before each attempt to resume the function.
  virtual void end_due_steps() {}
  virtual bool may_continue() const { return true; }
  virtual void check_thread() const {}

  /// Before the parts that the function's locals may call are destroyed.
  void unload();
  void stop(Obstacle obstacle);
  void stop_at(std::uint32_t position, const std::string& why, bool is_misfit = false);
  std::uint32_t awaited() const { return waiting_.position; }

  const detail::WorkflowDefinition& definition_;
  Journal& journal_;

 private:
  struct Waiting {
    std::uint32_t position = 0;
    detail::StepReader* reader = nullptr;
    std::coroutine_handle<> flow{};
  };

  // -- StepLog
  const std::string& id() const final { return id_; }
  std::uint32_t version() const final { return journal_.version; }
  CallerInfo caller() const final { return caller_of(journal_.caller); }
  CallerInfo signal_caller() const final { return signal_caller_; }
  void set_status(std::string_view text) final;
  bool patched(std::string_view name) final;
  std::uint32_t begin(detail::StepRequest request) final;
  bool take(std::uint32_t position, detail::StepReader& reader) final;
  void suspend(std::uint32_t position, detail::StepReader& reader, std::coroutine_handle<> flow) final;
  void release(std::uint32_t position) final { released_.push_back(position); }

  void start();
  void note_pause();
  void record(detail::StepRequest& request);

  const std::string& id_;
  Steps steps_{*this};
  std::optional<Flow<Result<Bytes>>> flow_{};
  std::optional<detail::FlowAwait<Result<Bytes>>> root_{};
  std::uint32_t position_ = 0;  ///< of the last step that the function has created
  bool is_unloaded_ = false;
  Waiting waiting_{};
  std::optional<Obstacle> obstacle_{};
  std::optional<Result<Bytes>> output_{};
  /// Steps that were destroyed since the function was resumed. They do not count if it then throws.
  std::vector<std::uint32_t> released_{};
  std::set<std::string, std::less<>> unpatched_{};  ///< the names whose last patched() was false
  CallerInfo signal_caller_{};
  std::string status_text_{};
};

std::string_view to_string(StepKind kind);
/// "step 3, run 'charge'"
std::string describe_step(const Journal& journal, std::uint32_t position);
/// In a catch block.
std::string text_of_exception();

}  // namespace processhub::workflow
