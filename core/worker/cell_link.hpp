// CellLink: the way from other threads into one worker object: posted functions, the ends of operations, and
// blocking work. It ends with that object, and a passivated or restarted worker gets a new one.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <stop_token>

#include "core/worker/executor.hpp"
#include "core/worker/mailbox.hpp"
#include "core/worker/pinning_link.hpp"

namespace processhub::runtime {

class CellLink final : public PinningLink {
 public:
  explicit CellLink(WorkerCell& cell);

  bool post(std::function<void()> action) override;
  Result<WaitPtr> run_blocking(std::function<void()> work) override;

  // -- turns of the worker
  /// A blocking function for StepQueue. The wait ends when the job has been called and destroyed.
  std::pair<WaitPtr, std::function<void()>> prepare_step(std::function<void()> work);
  /// It is stopped when the activation ends, although running work may keep the object alive.
  std::stop_token end_token();
  /// User code.
  static void run(Posted& posted);
  /// Instead of run(), for a function that is dropped.
  static void uncount(const Posted& posted);
  bool has_posts() const { return posts_.load() != 0; }
  /// While the worker is being frozen, post() refuses: no function that it accepts may miss the saved state.
  void set_closed_for_freeze(bool closed) { closed_for_freeze_.store(closed); }
  /// The object ends. True: it is pinned, and must be given to keep().
  bool end();
  void keep(std::unique_ptr<Worker> object);

 private:
  class BlockingJob;

  /// False, and `work` is untouched: it is refused.
  bool try_post(InnerWork& work);
  CellPtr live_cell() const;
  bool in_turn() const override;
  void post_resumption(std::function<void()> resume, std::uint64_t handler) override;
  void release_object() override;

  std::atomic<bool> closed_for_freeze_{false};
  std::atomic<std::uint32_t> posts_{0};             ///< that wait
  std::unique_ptr<std::stop_source> end_source_{};  ///< turns of the worker
  WorkerCell* const owner_;                         ///< valid in its turns
  CellPtr cell_ PH_GUARDED_BY(mutex_);              ///< null once the object is gone
  std::unique_ptr<Worker> kept_ PH_GUARDED_BY(mutex_){};
};

}  // namespace processhub::runtime
