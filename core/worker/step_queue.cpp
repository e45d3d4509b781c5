#include "core/worker/step_queue.hpp"

#include <algorithm>
#include <utility>

namespace processhub::runtime {

StepQueue::StepQueue(WorkerExecutor& executor, std::uint32_t pool_threads)
    : executor_(executor), threads_(std::max(pool_threads - (pool_threads + 3) / 4, 1U)) {}

void StepQueue::submit(std::uint64_t worker, Step step) {
  {
    const LockGuard lock(mutex_);
    if (is_closed_) return;
    const auto [lane, is_new] = by_worker_.try_emplace(worker);
    if (is_new) lane->second = lanes_.insert(lanes_.end(), Lane{worker});
    lane->second->steps.push_back(std::move(step));
  }
  dispatch();
}

void StepQueue::withdraw(std::uint64_t worker, const std::atomic<Time>* only) {
  std::deque<Step> withdrawn;
  {
    const LockGuard lock(mutex_);
    const auto lane = by_worker_.find(worker);
    if (lane == by_worker_.end()) return;
    auto& waiting = lane->second->steps;
    for (auto& step : std::exchange(waiting, {}))
      (only == nullptr || step.began.get() == only ? withdrawn : waiting).push_back(std::move(step));
    if (waiting.empty()) lanes_.erase(by_worker_.extract(lane).mapped());
  }
  for (const auto& step : withdrawn) step.job();
}

void StepQueue::close() {
  std::list<Lane> dropped;  // they are destroyed outside the lock
  const LockGuard lock(mutex_);
  is_closed_ = true;
  by_worker_.clear();
  dropped.swap(lanes_);
}

std::shared_ptr<StepQueue::Step> StepQueue::take_next() {
  const LockGuard lock(mutex_);
  if (lanes_.empty() || running_ == threads_) return nullptr;
  ++running_;
  auto& lane = lanes_.front();
  auto step = std::make_shared<Step>(std::move(lane.steps.front()));
  *step->began = last_begin_ = executor_.now();
  lane.steps.pop_front();
  if (lane.steps.empty())
    lanes_.erase(by_worker_.extract(lane.worker).mapped());
  else
    lanes_.splice(lanes_.end(), lanes_, lanes_.begin());
  return step;
}

void StepQueue::run(Step& step) {
  std::exchange(step.job, nullptr)();
  const LockGuard lock(mutex_);
  --running_;
}

void StepQueue::dispatch() {
  while (const auto step = take_next())
    if (!executor_.run_blocking([this, step] { run(*step), dispatch(); }))
      run(*step);  // there is no thread, and it is too late to refuse it
}

std::shared_ptr<void> StepQueue::try_run_alone() {
  const LockGuard lock(mutex_);
  if (!alone_.expired()) return nullptr;
  auto permit = std::make_shared<bool>();
  alone_ = permit;
  return permit;
}

std::uint32_t StepQueue::running() const {
  const LockGuard lock(mutex_);
  return running_;
}

std::optional<Time> StepQueue::stalled_since() const {
  const LockGuard lock(mutex_);
  return lanes_.empty() ? std::nullopt : std::optional(last_begin_);
}

}  // namespace processhub::runtime
