#include "core/runtime/host_side/object_link.hpp"

#include <utility>

#include "core/runtime/host_side/host_crash.hpp"
#include "core/worker/running_code.hpp"

namespace processhub::runtime {

namespace {
constinit const std::atomic<processhub::detail::ResumedIn> kOnBlockingPool{
    processhub::detail::ResumedIn::other_threads};
}  // namespace

class ObjectLink::PendingWait final : public processhub::detail::Wait,
                                      public std::enable_shared_from_this<PendingWait> {
 public:
  /// `pin`: null for a completion.
  PendingWait(std::shared_ptr<ObjectLink> link, PinKind pin) : link_(std::move(link)), pin_(pin) {
    pin_ != nullptr ? link_->pin(pin_) : static_cast<void>(++link_->completions_);
  }
  PendingWait(const PendingWait&) = delete;
  PendingWait& operator=(const PendingWait&) = delete;
  ~PendingWait() override { PendingWait::abandon(); }

  void finish() override {
    if (over_.exchange(true)) return;
    const auto self = shared_from_this();  // the coroutine may let go of it before this returns
    link_->enqueue([self] { self->resume(); }, false);
    release();
  }
  void abandon() override {
    if (!over_.exchange(true)) release();
  }
  bool in_turn() const override { return link_->in_turn(); }

  void time_out_after(std::chrono::milliseconds timeout) {
    timer_ = link_->context_.after(timeout, [weak = weak_from_this()] {
      const auto self = weak.lock();
      if (!self || self->over_.exchange(true)) return;
      self->release();
      self->timed_out = true;
      self->resume();
    });
  }

 private:
  void release() { pin_ != nullptr ? link_->unpin(pin_) : static_cast<void>(--link_->completions_); }
  void resume() {
    finished = true;
    if (timer_ != 0) link_->context_.cancel(timer_);
    const TraceScope scope(trace_);
    if (const auto coroutine = std::exchange(waiting, nullptr)) coroutine.resume();
  }

  const std::shared_ptr<ObjectLink> link_;
  const PinKind pin_;
  const Trace trace_ = present_trace();
  TimerId timer_ = 0;
  std::atomic<bool> over_{false};
};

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

Result<ObjectLink::WaitPtr> ObjectLink::begin_completion(std::optional<std::chrono::milliseconds> timeout) {
  if (completions_ >= host_.mailbox_limit)
    return {ErrorCode::overloaded,
            "too many operations are open (mailbox_limit is " + std::to_string(host_.mailbox_limit) + ")"};
  auto wait = std::make_shared<PendingWait>(shared_from_this(), nullptr);
  if (timeout) wait->time_out_after(*timeout);
  return WaitPtr(std::move(wait));
}

ObjectLink::WaitPtr ObjectLink::begin_foreign(const std::atomic<processhub::detail::ResumedIn>& of_type) {
  return std::make_shared<PendingWait>(shared_from_this(), &of_type);
}

Result<ObjectLink::WaitPtr> ObjectLink::run_blocking(std::function<void()> work) {
  if (host_.blocking_jobs >= std::uint64_t{host_.blocking_threads} + host_.blocking_queue)
    return {ErrorCode::overloaded, "the pool for blocking work is full (blocking_threads is " +
                                       std::to_string(host_.blocking_threads) + ", blocking_queue " +
                                       std::to_string(host_.blocking_queue) + ")"};
  const WaitPtr wait = std::make_shared<PendingWait>(shared_from_this(), &kOnBlockingPool);
  auto job = [self = shared_from_this(), wait, work = std::move(work), trace = present_trace()]() mutable {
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

void ObjectLink::pin(PinKind kind) {
  const LockGuard lock(mutex_);
  if (!ended()) ++pins_[kind];
}

/// Not on the calling thread: it may belong to a library that the destructor shuts down.
void ObjectLink::unpin(PinKind kind) {
  UniqueLock lock(mutex_);
  if (const auto found = pins_.find(kind); found != pins_.end() && --found->second == 0) pins_.erase(found);
  if (!pins_.empty() || !kept_) return;
  auto object = std::move(kept_);
  lock.unlock();
  host_.blocking.post([object = std::move(object)] {}, nullptr);
}

void ObjectLink::end(std::shared_ptr<void> object) {
  UniqueLock lock(mutex_);
  ended_ = true;
  const auto dropped = std::exchange(posted_, {});
  std::erase_if(
      pins_, [](const auto& pin) { return pin.first->load() == processhub::detail::ResumedIn::own_turns; });
  if (!pins_.empty()) kept_ = std::move(object);
  lock.unlock();
}

}  // namespace processhub::runtime
