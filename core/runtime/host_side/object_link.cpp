#include "core/runtime/host_side/object_link.hpp"

#include <utility>

#include "core/worker/running_code.hpp"

namespace processhub::runtime {

bool ObjectLink::in_turn() const {
  return hosted_turn != nullptr && hosted_turn->object() == object_ && !ended();
}

/// The wake leaves under the lock, so that none follows the end of the object.
bool ObjectLink::enqueue(std::function<void()> action, bool by_handle, std::optional<std::uint64_t> handler) {
  const LockGuard lock(mutex_);
  if (ended() || (by_handle && (is_closed_for_move_ || posted_.size() >= host_.mailbox_limit))) return false;
  posted_.push_back({std::move(action), handler});
  if (!std::exchange(is_woken_, true)) host_.node.send_now("wake", object_);
  return true;
}

/// What these functions post waits for the next turn.
void ObjectLink::run_posted(bool is_resume, std::uint64_t only_handler, bool with_background) {
  UniqueLock lock(mutex_);
  if (is_resume) is_woken_ = false;
  std::deque<Action> due;
  for (auto& action : std::exchange(posted_, {})) {
    const auto owner = run_of(action.handler.value_or(only_handler));
    const bool is_due = only_handler == 0 || owner == only_handler || (with_background && owner == 0);
    (is_due ? due : posted_).push_back(std::move(action));
  }
  lock.unlock();
  const auto of_posted = with_background || only_handler == 0 ? 0 : only_handler | kAnonymous;
  for (; !due.empty(); due.pop_front()) {
    if (undone_.contains(run_of(due.front().handler.value_or(0)))) continue;
    processhub::detail::continue_handler(due.front().handler.value_or(of_posted));
    due.front().run();
  }
}

void ObjectLink::drop_work_of(std::uint64_t handler) {
  constexpr std::size_t kRemembered = 4'096;
  undone_.insert(handler);
  if (undone_.size() > kRemembered) undone_.erase(undone_.begin());
}

void ObjectLink::set_closed_for_move(bool closed) {
  const LockGuard lock(mutex_);
  is_closed_for_move_ = closed;
}

/// Counts against the pool's limit, and pins the object, until its function has been destroyed.
class ObjectLink::BlockingJob {
 public:
  BlockingJob(ObjectLink& link, std::function<void()> work)
      : wait(link.begin_blocking()), link_(link.shared<ObjectLink>()), work_(std::move(work)) {
    ++link.host_.blocking_jobs;
  }
  BlockingJob(const BlockingJob&) = delete;
  BlockingJob& operator=(const BlockingJob&) = delete;
  ~BlockingJob() {
    const bool ran = std::exchange(work_, nullptr) == nullptr;
    --link_->host_.blocking_jobs;
    ran ? wait->finish() : wait->abandon();
  }
  void run() {
    const BlamedObject blamed(link_->host_.platform, link_->object_);
    const TraceScope scope(trace_);
    link_->host_.blocking_watch.on_begun(link_->child_);
    if (!link_->ended()) work_();
    work_ = nullptr;  // it may refer to the object
    link_->host_.blocking_watch.on_ended(link_->child_);
  }

  const WaitPtr wait;

 private:
  const std::shared_ptr<ObjectLink> link_;
  const Trace trace_ = present_trace();
  std::function<void()> work_;
};

Result<ObjectLink::WaitPtr> ObjectLink::run_blocking(std::function<void()> work) {
  if (host_.blocking_jobs >= std::uint64_t{host_.blocking_threads} + host_.blocking_queue)
    return blocking_pool_is_full(host_.blocking_threads, host_.blocking_queue);
  const auto job = std::make_shared<BlockingJob>(*this, std::move(work));
  const auto start = [this, job] {
    host_.blocking_watch.on_queued();
    return host_.platform.run_blocking([job] { job->run(); });
  };
  const auto start_later = [start, job] {
    if (!start()) job->run();  // it is too late to refuse it
  };
  if (await_save_(start_later) || start()) return job->wait;
  host_.blocking_watch.on_dropped();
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
  host_.platform.run_blocking([object = std::move(object)] {});
}

}  // namespace processhub::runtime
