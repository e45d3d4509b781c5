#include "core/runtime/host_side/object_link.hpp"

#include <utility>

#include "core/runtime/host_side/host_crash.hpp"
#include "core/worker/running_code.hpp"

namespace processhub::runtime {

bool ObjectLink::in_turn() const {
  return hosted_turn != nullptr && hosted_turn->object() == object_ && !ended();
}

/// The wake leaves under the lock, so that none follows the end of the object.
bool ObjectLink::enqueue(std::function<void()> action, bool by_handle) {
  const LockGuard lock(mutex_);
  if (ended() || (by_handle && (is_closed_for_move_ || posted_.size() >= host_.mailbox_limit))) return false;
  posted_.push_back(std::move(action));
  if (!std::exchange(is_woken_, true)) host_.node.wake(object_);
  return true;
}

/// What these functions post waits for the next turn.
void ObjectLink::run_posted(bool is_resume) {
  UniqueLock lock(mutex_);
  if (is_resume) is_woken_ = false;
  auto due = std::exchange(posted_, {});
  lock.unlock();
  for (; !due.empty(); due.pop_front()) due.front()();
}

void ObjectLink::set_closed_for_move(bool closed) {
  const LockGuard lock(mutex_);
  is_closed_for_move_ = closed;
}

Result<ObjectLink::WaitPtr> ObjectLink::run_blocking(std::function<void()> work) {
  if (host_.blocking_jobs >= std::uint64_t{host_.blocking_threads} + host_.blocking_queue)
    return blocking_pool_is_full(host_.blocking_threads, host_.blocking_queue);
  const WaitPtr wait = begin_blocking();
  auto job = [self = shared<ObjectLink>(), wait, work = std::move(work), trace = present_trace()]() mutable {
    {
      const BlamedObject blamed(self->object_);
      const TraceScope scope(trace);
      if (!self->ended()) work();
      work = nullptr;  // it may refer to the object
    }
    --self->host_.blocking_jobs;
    wait->finish();
  };
  ++host_.blocking_jobs;
  if (host_.blocking.post(std::move(job), nullptr)) return wait;
  --host_.blocking_jobs;
  return {ErrorCode::system, "there is no thread for blocking work"};
}

void ObjectLink::end(std::shared_ptr<void> object) {
  UniqueLock lock(mutex_);
  const auto dropped = std::exchange(posted_, {});
  const bool is_pinned = end_link();
  if (is_pinned) kept_ = std::move(object);
  lock.unlock();
  if (is_pinned) hand_over();
}

/// Not on the calling thread: it may belong to a library that the destructor shuts down.
void ObjectLink::release_object() {
  UniqueLock lock(mutex_);
  auto object = std::move(kept_);
  lock.unlock();
  host_.blocking.post([object = std::move(object)] {}, nullptr);
}

}  // namespace processhub::runtime
