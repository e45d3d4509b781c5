// Runs: the open `run` steps of one Execution, and their attempts: when each begins, its timeout, and what
// follows a failure. Turns of the workflow only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "core/workflow/recorder.hpp"
#include "core/workflow/replay.hpp"

namespace processhub::workflow {

class Runs {
 public:
  struct Owner {
    std::function<void(Task<>)> spawn{};
    /// An attempt has ended, or one can begin. It may destroy these runs if none is under way.
    std::function<void()> advance{};
  };
  Runs(Journal& journal, Recorder& recorder, runtime::WorkerCell& cell, Owner owner)
      : journal_(journal), recorder_(recorder), cell_(cell), owner_(std::move(owner)) {}
  Runs(const Runs&) = delete;
  Runs& operator=(const Runs&) = delete;
  ~Runs();

  void add(std::uint32_t position, detail::StepRequest& request);
  bool contains(std::uint32_t position) const { return open_.contains(position); }
  /// 0: none is open.
  std::uint32_t first() const { return open_.empty() ? 0 : open_.begin()->first; }

  /// Hands as many to the pool as this workflow could run at once.
  void begin_ready();
  /// Takes back those that have no thread yet.
  void withdraw() const { steps().withdraw(cell_.serial()); }
  void cancel_all();
  /// For an operator: no run waits for its next attempt.
  void retry_all();
  /// The activation ends in order, so the attempts under way have not ended their node.
  void on_stop();
  /// The time until which the inbox has to be taken before a ready run may begin.
  std::optional<WallTime> awaited_inbox() const;

  bool is_any_ready() const { return !ready_.empty(); }
  bool is_any_under_way() const { return !attempts_.empty(); }
  std::optional<WallTime> next_retry() const;
  /// A run that keeps failing. The others go on.
  std::optional<Obstacle> trouble() const;
  /// A run whose result cannot be stored.
  const std::optional<Obstacle>& obstacle() const { return obstacle_; }

 private:
  struct Run {
    std::shared_ptr<const detail::StepWork> work{};
    StepOptions options{};
  };
  struct Attempt;

  runtime::StepQueue& steps() const { return cell_.services().blocking_jobs().steps; }
  std::uint32_t most_unfinished() const;
  std::optional<WallTime> inbox_awaited_by(std::uint32_t position) const;
  void show_ignored_stop();
  void begin(std::uint32_t position, std::shared_ptr<void> alone);
  Task<> await_end(std::uint32_t position, detail::WaitPtr wait);
  void check_timeout(std::uint32_t position);
  void request_stop(std::uint32_t position, const char* cause);
  void on_ended(std::uint32_t position, Attempt& attempt);
  void on_failed(std::uint32_t position, const std::string& why, const Error& result);
  void forget(std::uint32_t position);

  Journal& journal_;
  Recorder& recorder_;
  runtime::WorkerCell& cell_;
  const Owner owner_;
  std::map<std::uint32_t, Run> open_{};
  // Each open run is in one of these three, unless it waits for an operator.
  std::set<std::uint32_t> ready_{};
  std::set<std::pair<WallTime, std::uint32_t>> retries_{};
  std::map<std::uint32_t, std::shared_ptr<Attempt>> attempts_{};
  std::set<std::uint32_t> troubled_{};
  std::optional<Obstacle> obstacle_{};
  TimerId next_try_alone_ = 0;
};

}  // namespace processhub::workflow
