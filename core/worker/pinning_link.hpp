// PinningLink: what the link of a worker object does both in a node (CellLink) and in a host (ObjectLink). It
// tracks what the object's coroutines wait for. Any thread, unless marked.
//
// Blocking functions and other libraries' awaitables may use the memory of the object and of its coroutines.
// They pin the object: if its activation ends meanwhile, the link keeps it until the last pin is released.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "core/base/mutex.hpp"
#include "core/worker/priority_proxy.hpp"
#include "processhub/detail/worker_link.hpp"
#include "processhub/worker_context.hpp"

namespace processhub::runtime {

class PinningLink : public processhub::detail::WorkerLink, public std::enable_shared_from_this<PinningLink> {
 public:
  using WaitPtr = processhub::detail::WaitPtr;

  bool ended() const final { return ended_; }
  Result<WaitPtr> begin_completion(std::optional<std::chrono::milliseconds> timeout) final;
  WaitPtr begin_foreign(const std::atomic<processhub::detail::ResumedIn>& of_type) final;

  template <class Derived>
  std::shared_ptr<Derived> shared() {
    return std::static_pointer_cast<Derived>(shared_from_this());
  }

 protected:
  /// Pins are counted by where their kind of work resumes.
  using PinKind = const std::atomic<processhub::detail::ResumedIn>*;

  PinningLink(WorkerContext& context, std::uint32_t mailbox_limit, bool ended,
              std::shared_ptr<PriorityProxy> proxy = nullptr)
      : proxy_(std::move(proxy)), ended_(ended), context_(context), mailbox_limit_(mailbox_limit) {}

  /// The calling thread is in a turn of this object.
  virtual bool in_turn() const = 0;
  /// Like post(), but no limit applies. `handler`: as in RunningCode.
  virtual void post_resumption(std::function<void()> resume, std::uint64_t handler) = 0;
  /// The object has ended and its last pin is released. Not called under the lock.
  virtual void release_object() = 0;

  /// A function that a handler posts is undone with it. None: other code posts it.
  std::optional<std::uint64_t> owner_of_post() const;
  /// Pins the object for a function of the blocking pool. Turns of the worker.
  WaitPtr begin_blocking();
  static Error blocking_pool_is_full(std::uint32_t threads, std::uint32_t queue);

  /// Ends the link. True: the object is pinned, and release_object() follows after the call of hand_over().
  bool end_link() PH_REQUIRES(mutex_);
  /// The derived class now owns the pinned object.
  void hand_over();

  const std::shared_ptr<PriorityProxy> proxy_;  ///< may be null
  mutable Mutex mutex_{};

 private:
  class PendingWait;
  void pin(PinKind kind);
  void unpin(PinKind kind);

  std::atomic<bool> ended_;
  WorkerContext& context_;  ///< valid in the object's turns
  const std::uint32_t mailbox_limit_;
  std::atomic<std::uint32_t> open_completions_{0};
  std::map<PinKind, std::uint32_t> pins_ PH_GUARDED_BY(mutex_){};
};

}  // namespace processhub::runtime
