// The connection between one worker object and other threads, on which operation.hpp and the awaitables of
// other libraries are built. Implemented by the runtime. It may outlive the worker and its hub.
#pragma once

#include <atomic>
#include <chrono>
#include <coroutine>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "processhub/export.hpp"
#include "processhub/result.hpp"

namespace processhub::detail {

/// Something that a coroutine of the worker waits for, and that ends on any thread.
class Wait {
 public:
  virtual ~Wait() = default;
  /// Any thread. A later turn sets `finished` and resumes `waiting`, unless the worker has ended.
  virtual void finish() = 0;
  /// Any thread. It ends, and no turn follows.
  virtual void abandon() = 0;
  /// The calling thread is in a turn of the worker.
  virtual bool in_turn() const = 0;

  // Turns of the worker only.
  std::coroutine_handle<> waiting{};
  bool finished = false;
  bool timed_out = false;
};
using WaitPtr = std::shared_ptr<Wait>;

/// Where the awaitables of one type have resumed their coroutines so far.
enum class ResumedIn : std::uint8_t { nothing_yet, own_turns, other_threads };

class WorkerLink {
 public:
  virtual ~WorkerLink() = default;

  // -- any thread
  virtual bool post(std::function<void()> action) = 0;
  virtual bool ended() const = 0;

  // -- turns of the worker
  /// For an operation that does not touch the worker's memory. Error: too many are open.
  virtual Result<WaitPtr> begin_completion(std::optional<std::chrono::milliseconds> timeout) = 0;
  /// For an awaitable that may write into the coroutine's frame. The worker object and its frames are not
  /// destroyed before the wait ends, unless `of_type` says `own_turns`.
  virtual WaitPtr begin_foreign(const std::atomic<ResumedIn>& of_type) = 0;
  /// Runs `work` on the blocking pool, which keeps the worker object too. Error: the pool is full.
  virtual Result<WaitPtr> run_blocking(std::function<void()> work) = 0;
};

/// Of the worker whose turn the calling thread is in; null outside of turns.
PROCESSHUB_API WorkerLink* current_worker_link();

/// Names the run of the handler whose code the calling thread runs; 0: none.
PROCESSHUB_API std::uint64_t current_handler() noexcept;
/// For a coroutine that another handler's code may resume: it keeps its own call_id(), caller() and
/// transaction.
PROCESSHUB_API void continue_handler(std::uint64_t handler);
/// That handler was a transaction and has been undone, so its callbacks must not run.
PROCESSHUB_API bool was_undone(std::uint64_t handler);
/// The `ph_resumes_in_turn` of the library's awaitables, which continue the right handler by themselves.
struct KeepsHandler;

}  // namespace processhub::detail
