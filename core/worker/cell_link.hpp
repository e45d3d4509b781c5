// CellLink: the way from other threads into one worker object: posted functions, the ends of operations, and
// blocking work. It ends with that object, and a passivated or restarted worker gets a new one.
//
// Blocking functions and other libraries' awaitables may use the memory of the object and of its coroutines.
// They pin the object: if its activation ends meanwhile, the link keeps it until the last pin is released.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>

#include "core/base/mutex.hpp"
#include "core/worker/executor.hpp"
#include "core/worker/mailbox.hpp"
#include "processhub/detail/worker_link.hpp"

namespace processhub::runtime {

class CellLink final : public processhub::detail::WorkerLink, public std::enable_shared_from_this<CellLink> {
 public:
  using WaitPtr = processhub::detail::WaitPtr;
  /// Pins are counted by where their kind of work resumes.
  using PinKind = const std::atomic<processhub::detail::ResumedIn>*;

  explicit CellLink(WorkerCell& cell);

  bool post(std::function<void()> action) override;
  bool ended() const override { return ended_.load(); }
  Result<WaitPtr> begin_completion(std::optional<std::chrono::milliseconds> timeout) override;
  WaitPtr begin_foreign(const std::atomic<processhub::detail::ResumedIn>& of_type) override;
  Result<WaitPtr> run_blocking(std::function<void()> work) override;

  // -- turns of the worker
  /// User code.
  static void run(Posted& posted);
  bool has_posts() const { return posts_.load() != 0; }
  /// While the worker is being frozen, post() refuses: no function that it accepts may miss the saved state.
  void set_closed_for_freeze(bool closed) { closed_for_freeze_.store(closed); }
  /// The object ends. True: it is pinned, and must be given to keep().
  bool end();
  void keep(std::unique_ptr<Worker> object);

 private:
  class PendingWait;
  class BlockingJob;

  CellPtr live_cell() const;
  void pin(PinKind kind);
  void unpin(PinKind kind);

  std::atomic<bool> ended_;
  std::atomic<bool> closed_for_freeze_{false};
  std::atomic<std::uint32_t> posts_{0};        ///< that wait
  std::atomic<std::uint32_t> completions_{0};  ///< that are open
  WorkerCell* const owner_;                    ///< valid in its turns
  mutable Mutex mutex_{};
  CellPtr cell_ PH_GUARDED_BY(mutex_);  ///< null once the object is gone
  std::map<PinKind, std::uint32_t> pins_ PH_GUARDED_BY(mutex_){};
  std::unique_ptr<Worker> kept_ PH_GUARDED_BY(mutex_){};
};

}  // namespace processhub::runtime
