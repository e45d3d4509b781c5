#include "core/runtime/views/cluster_view.hpp"

#include <utility>

namespace processhub::runtime {

void ClusterView::publish(protocol::ClusterSnapshot snapshot) {
  locked_.store(snapshot.locked);
  partitioned_.store(snapshot.partitioned);
  auto next = std::make_shared<const protocol::ClusterSnapshot>(std::move(snapshot));
  {
    const LockGuard lock(mutex_);
    snapshot_.swap(next);
  }
  changed_.notify_all();
}

void ClusterView::publish(const HubStats& stats, const LoopMeters& meters) {
  const LockGuard lock(mutex_);
  stats_ = stats;
  meters_ = meters;
}

void ClusterView::end(std::string why) {
  {
    const LockGuard lock(mutex_);
    ended_ = true;
    why_ended_ = std::move(why);
  }
  changed_.notify_all();
}

std::shared_ptr<const protocol::ClusterSnapshot> ClusterView::get() const {
  const LockGuard lock(mutex_);
  return snapshot_;
}

HubStats ClusterView::stats() const {
  const LockGuard lock(mutex_);
  return stats_;
}

LoopMeters ClusterView::meters() const {
  const LockGuard lock(mutex_);
  return meters_;
}

bool ClusterView::wait_joined(std::chrono::milliseconds timeout) const {
  UniqueLock lock(mutex_);
  changed_.wait_for(lock, in_range(timeout),
                    [&]() PH_REQUIRES(mutex_) { return ended_ || snapshot_->joined; });
  return !ended_ && snapshot_->joined;
}

bool ClusterView::ended() const {
  const LockGuard lock(mutex_);
  return ended_;
}

std::string ClusterView::why_ended() const {
  const LockGuard lock(mutex_);
  return why_ended_;
}

}  // namespace processhub::runtime
