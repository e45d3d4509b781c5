// ObjectLink: the way from other threads of a host into one worker object, as CellLink is in a node. What
// they post waits here, and the node is asked for a turn in which it runs. Any thread, unless marked.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>

#include "core/runtime/host_side/host_facilities.hpp"
#include "core/worker/pinning_link.hpp"

namespace processhub::runtime {

class ObjectLink final : public PinningLink {
 public:
  ObjectLink(HostFacilities& host, std::uint64_t object, WorkerContext& context)
      : PinningLink(context, host.mailbox_limit, false), host_(host), object_(object) {}

  bool post(std::function<void()> action) override { return enqueue(std::move(action), true); }
  Result<WaitPtr> run_blocking(std::function<void()> work) override;

  /// `by_handle`: it counts against the limit, and is refused during a move.
  bool enqueue(std::function<void()> action, bool by_handle);

  // -- steps of the object
  /// User code. `is_resume`: the node has answered the last wake.
  void run_posted(bool is_resume);
  void set_closed_for_move(bool closed);
  /// The object ends. It is destroyed with the last owner of `object`, and other threads that may still use
  /// its memory own it until they have returned.
  void end(std::shared_ptr<void> object);

 private:
  bool in_turn() const override;
  void post_resumption(std::function<void()> resume) override { enqueue(std::move(resume), false); }
  void release_object() override;

  HostFacilities& host_;
  const std::uint64_t object_;
  std::deque<std::function<void()>> posted_ PH_GUARDED_BY(mutex_){};
  bool is_woken_ PH_GUARDED_BY(mutex_) = false;
  bool is_closed_for_move_ PH_GUARDED_BY(mutex_) = false;
  std::shared_ptr<void> kept_ PH_GUARDED_BY(mutex_){};
};

}  // namespace processhub::runtime
