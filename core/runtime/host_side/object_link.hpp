// ObjectLink: the way from other threads of a host into one worker object, as CellLink is in a node. What
// they post waits here, and the node is asked for a turn in which it runs. Any thread, unless marked.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>

#include "core/base/mutex.hpp"
#include "core/runtime/host_side/host_facilities.hpp"
#include "processhub/worker_context.hpp"

namespace processhub::runtime {

class ObjectLink final : public processhub::detail::WorkerLink,
                         public std::enable_shared_from_this<ObjectLink> {
 public:
  using WaitPtr = processhub::detail::WaitPtr;
  using PinKind = const std::atomic<processhub::detail::ResumedIn>*;

  ObjectLink(HostFacilities& host, std::uint64_t object, WorkerContext& context)
      : host_(host), object_(object), context_(context) {}

  bool post(std::function<void()> action) override { return enqueue(std::move(action), true); }
  bool ended() const override { return ended_; }
  Result<WaitPtr> begin_completion(std::optional<std::chrono::milliseconds> timeout) override;
  WaitPtr begin_foreign(const std::atomic<processhub::detail::ResumedIn>& of_type) override;
  Result<WaitPtr> run_blocking(std::function<void()> work) override;

  /// `by_handle`: it counts against the limit, and is refused during a move.
  bool enqueue(std::function<void()> action, bool by_handle);
  /// The calling thread is in a step of this object.
  bool in_turn() const;

  // -- steps of the object
  /// User code. `is_resume`: the node has answered the last wake.
  void run_posted(bool is_resume);
  void set_closed_for_move(bool closed);
  /// The object ends. It is destroyed with the last owner of `object`, and other threads that may still use
  /// its memory own it until they have returned.
  void end(std::shared_ptr<void> object);

 private:
  class PendingWait;
  void pin(PinKind kind);
  void unpin(PinKind kind);

  HostFacilities& host_;
  const std::uint64_t object_;
  WorkerContext& context_;  ///< valid in its steps
  std::atomic<bool> ended_{false};
  std::atomic<std::uint32_t> completions_{0};
  Mutex mutex_{};
  std::deque<std::function<void()>> posted_ PH_GUARDED_BY(mutex_){};
  bool is_woken_ PH_GUARDED_BY(mutex_) = false;
  bool is_closed_for_move_ PH_GUARDED_BY(mutex_) = false;
  std::map<PinKind, std::uint32_t> pins_ PH_GUARDED_BY(mutex_){};
  std::shared_ptr<void> kept_ PH_GUARDED_BY(mutex_){};
};

}  // namespace processhub::runtime
