// ObjectLink: the way from other threads of a host into one worker object, as CellLink is in a node. What
// they post waits here, and the node is asked for a turn in which it runs. Any thread, unless marked.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <set>

#include "core/runtime/host_side/host_facilities.hpp"
#include "core/worker/pinning_link.hpp"

namespace processhub::runtime {

class ObjectLink final : public PinningLink {
 public:
  /// As WorkerContext::when_saved(), but false in a transaction.
  using AwaitSave = std::function<bool(const std::function<void()>& then)>;
  ObjectLink(HostFacilities& host, std::uint64_t object, WorkerContext& context, AwaitSave await_save)
      : PinningLink(context, host.mailbox_limit, false),
        host_(host),
        object_(object),
        child_(context.id()),
        await_save_(std::move(await_save)) {}

  bool post(std::function<void()> action) override {
    return enqueue(std::move(action), true, owner_of_post());
  }
  Result<WaitPtr> run_blocking(std::function<void()> work) override;

  /// `by_handle`: it counts against the limit, and is refused during a move.
  bool enqueue(std::function<void()> action, bool by_handle, std::optional<std::uint64_t> handler = {});

  // -- steps of the object
  /// User code. `is_resume`: the node has answered the last wake. The rest is as in the step `resume`.
  void run_posted(bool is_resume, std::uint64_t only_handler = 0, bool with_background = false);
  /// That handler has been undone, so what it has started must not continue.
  void drop_work_of(std::uint64_t handler);
  bool was_undone(std::uint64_t handler) const { return undone_.contains(handler); }
  void set_closed_for_move(bool closed);
  /// The object ends. It is destroyed with the last owner of `object`, and other threads that may still use
  /// its memory own it until they have returned.
  void end(std::shared_ptr<void> object);

 private:
  class BlockingJob;
  struct Action {
    std::function<void()> run{};
    std::optional<std::uint64_t> handler{};  ///< as in RunningCode; none: it may concern any
  };

  bool in_turn() const override;
  void post_resumption(std::function<void()> resume, std::uint64_t handler) override {
    enqueue(std::move(resume), false, handler);
  }
  void release_object() override;

  HostFacilities& host_;
  const std::uint64_t object_;
  const std::string child_;
  const AwaitSave await_save_;
  std::set<std::uint64_t> undone_{};  ///< steps of the object only
  std::deque<Action> posted_ PH_GUARDED_BY(mutex_){};
  bool is_woken_ PH_GUARDED_BY(mutex_) = false;
  bool is_closed_for_move_ PH_GUARDED_BY(mutex_) = false;
  std::shared_ptr<void> kept_ PH_GUARDED_BY(mutex_){};
};

}  // namespace processhub::runtime
