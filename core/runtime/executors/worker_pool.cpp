#include "core/runtime/executors/worker_pool.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/base/clock.hpp"
#include "core/base/prefetch.hpp"
#include "core/base/spin.hpp"
#include "core/worker/worker_cell.hpp"

namespace processhub::runtime {
namespace {

constexpr std::uint32_t kSeatUsesInARow = 16;    // then the run queue gets its turn
constexpr std::uint32_t kSharedQueueEvery = 31;  // so that a full run queue cannot starve the shared queue
constexpr std::size_t kGrab = 32;  // workers taken over at once from the shared queue or another run queue
constexpr std::chrono::microseconds kSearch{20};  // before a thread sleeps: about what it takes to wake one

struct Seat {
  WorkerPool* pool = nullptr;
  WorkerPool::RunQueue* run_queue = nullptr;
  std::uint64_t ticket = 0;
  std::uint32_t picks = 0;
  Time shared_polled_at{};  ///< by the coarse clock
  Time busy_turn_began{};   ///< zero: the last turn was not a busy worker's
  Time others_first_until{};
};
thread_local Seat this_thread_seat;

}  // namespace

WorkerPool::WorkerPool(std::uint32_t threads) {
  for (std::uint32_t i = 0; i < threads; ++i) run_queues_.push_back(std::make_unique<RunQueue>());
}

void WorkerPool::adopt(RunQueue& run_queue) {
  const LockGuard lock(run_queue.mutex_);
  this_thread_seat = {this, &run_queue, ++run_queue.owner_};
}

void WorkerPool::push(CellPtr cell) {
  if (this_thread_seat.pool == this && push_own(cell)) {
    if (cell) wake_one();
    return;
  }
  push_shared({&cell, 1});
}

/// One wake-up is enough: a thread that leaves work behind wakes the next.
void WorkerPool::push_shared(std::span<CellPtr> cells) {
  {
    const LockGuard lock(shared_mutex_);
    for (auto& cell : cells) shared_.push_back(std::move(cell));
    shared_waiting_.store(static_cast<std::uint32_t>(shared_.size()));
  }
  wake_one();
}

/// False if the calling thread owns no run queue any more. Leaves `cell` empty if only the free seat was
/// filled: then nobody need be woken, this thread runs it as soon as its turn ends.
bool WorkerPool::push_own(CellPtr& cell) {
  RunQueue& run_queue = *this_thread_seat.run_queue;
  const LockGuard lock(run_queue.mutex_);
  if (run_queue.owner_ != this_thread_seat.ticket) return false;
  std::swap(run_queue.next_, cell);
  if (!cell) return true;
  run_queue.queue_.push_back(cell);
  run_queue.waiting_.store(static_cast<std::uint32_t>(run_queue.queue_.size()));
  return true;
}

void WorkerPool::push_busy(CellPtr cell) {
  auto& run_queue = *run_queues_[cell->serial() % run_queues_.size()];
  {
    const LockGuard lock(run_queue.mutex_);
    run_queue.busy_.push_back(std::move(cell));
    run_queue.busy_waiting_.store(static_cast<std::uint32_t>(run_queue.busy_.size()));
  }
  wake_one();
}

void WorkerPool::push_last(RunQueue& run_queue, CellPtr cell) {
  const bool is_busy = cell->busy.is_set();
  bool surplus = false;
  {
    const LockGuard lock(run_queue.mutex_);
    surplus = !run_queue.queue_.empty() || !run_queue.busy_.empty() || run_queue.next_;
    auto& line = is_busy ? run_queue.busy_ : run_queue.queue_;
    line.push_back(std::move(cell));
    (is_busy ? run_queue.busy_waiting_ : run_queue.waiting_).store(static_cast<std::uint32_t>(line.size()));
  }
  if (surplus) wake_one();
}

void WorkerPool::rescue(RunQueue& run_queue) {
  {
    const LockGuard lock(run_queue.mutex_);
    if (run_queue.next_) run_queue.queue_.push_back(std::exchange(run_queue.next_, nullptr));
    if (run_queue.queue_.empty()) return;
    run_queue.waiting_.store(static_cast<std::uint32_t>(run_queue.queue_.size()));
  }
  wake_one();
}

void WorkerPool::rescue_own() {
  if (this_thread_seat.pool == this) rescue(*this_thread_seat.run_queue);
}

bool WorkerPool::has_work_for(RunQueue& run_queue) {
  if (looks_busy()) return true;
  const LockGuard lock(run_queue.mutex_);
  return run_queue.next_ != nullptr;
}

void WorkerPool::close() {
  const LockGuard lock(sleep_mutex_);
  closed_.store(true);
  wake_.notify_all();
}

void WorkerPool::clear() {
  {
    const LockGuard lock(shared_mutex_);
    shared_.clear();
  }
  for (auto& run_queue : run_queues_) {
    const LockGuard lock(run_queue->mutex_);
    run_queue->queue_.clear();
    run_queue->busy_.clear();
    run_queue->next_ = nullptr;
  }
}

CellPtr WorkerPool::take(RunQueue& run_queue) {
  while (!closed_.load(std::memory_order_relaxed)) {
    if (run_queue.owner_.load(std::memory_order_relaxed) != this_thread_seat.ticket) {
      wake_one();  // for what this thread has pushed, or was woken for
      break;
    }
    // In a long run of turns, the next one is at hand, and no other thread needs to know.
    if (run_queue.waiting_.load(std::memory_order_relaxed) > 0)
      if (auto cell = find(run_queue)) return share_surplus(), cell;
    run_queue.looking_.store(true);
    auto cell = find(run_queue);
    if (!cell) cell = search(run_queue);
    run_queue.looking_.store(false);
    if (!cell) {
      sleep();
      continue;
    }
    share_surplus();  // pushes made while it looked woke nobody
    return cell;
  }
  return nullptr;
}

CellPtr WorkerPool::find(RunQueue& run_queue) {
  if (is_time_for_busy(run_queue)) {
    if (auto cell = take_busy(run_queue)) return cell;
  }
  if (is_time_for_shared()) {
    if (auto cell = take_shared(run_queue)) return cell;
  }
  if (auto cell = take_own(run_queue)) return cell;
  if (auto cell = take_shared(run_queue)) return cell;
  if (auto cell = steal(run_queue)) return cell;
  if (auto cell = take_busy(run_queue)) return cell;
  for (auto& other : run_queues_)
    if (auto cell = take_busy(*other)) return cell;
  return nullptr;
}

/// Never for two turns in a row: at least one other worker goes in between, if one waits.
bool WorkerPool::is_time_for_busy(const RunQueue& run_queue) const {
  auto& seat = this_thread_seat;
  if (seat.busy_turn_began == Time())
    return run_queue.busy_waiting_.load(std::memory_order_relaxed) > 0 &&
           boot_now() >= seat.others_first_until;
  const auto now = boot_now();
  seat.others_first_until = now + (now - std::exchange(seat.busy_turn_began, {}));
  return false;
}

/// After a number of turns, and after each tick of the kernel, because the turns may be slow.
bool WorkerPool::is_time_for_shared() const {
  if (shared_waiting_.load(std::memory_order_relaxed) == 0) return false;
  auto& seat = this_thread_seat;
  const auto now = coarse_monotonic_now();
  return std::exchange(seat.shared_polled_at, now) != now || ++seat.picks % kSharedQueueEvery == 0;
}

CellPtr WorkerPool::take_busy(RunQueue& run_queue) {
  if (run_queue.busy_waiting_.load(std::memory_order_relaxed) == 0) return nullptr;
  const auto now = boot_now();
  const LockGuard lock(run_queue.mutex_);
  if (run_queue.busy_.empty()) return nullptr;
  auto cell = std::move(run_queue.busy_.front());
  run_queue.busy_.pop_front();
  run_queue.busy_waiting_.store(static_cast<std::uint32_t>(run_queue.busy_.size()),
                                std::memory_order_relaxed);
  this_thread_seat.busy_turn_began = now;
  return cell;
}

CellPtr WorkerPool::take_own(RunQueue& run_queue) {
  const LockGuard lock(run_queue.mutex_);
  const bool seat_may_go_first = run_queue.queue_.empty() || run_queue.seat_uses_ < kSeatUsesInARow;
  if (run_queue.next_ && seat_may_go_first) {
    ++run_queue.seat_uses_;
    return std::exchange(run_queue.next_, nullptr);
  }
  run_queue.seat_uses_ = 0;
  if (run_queue.queue_.empty()) return nullptr;
  auto cell = std::move(run_queue.queue_.front());
  run_queue.queue_.pop_front();
  if (!run_queue.queue_.empty()) prefetch(run_queue.queue_.front().get());
  run_queue.waiting_.store(static_cast<std::uint32_t>(run_queue.queue_.size()), std::memory_order_relaxed);
  return cell;
}

CellPtr WorkerPool::take_shared(RunQueue& run_queue) {
  if (shared_waiting_.load(std::memory_order_relaxed) == 0) return nullptr;
  const PairLock lock(shared_mutex_, run_queue.mutex_);
  if (shared_.empty()) return nullptr;
  auto cell = std::move(shared_.front());
  shared_.pop_front();
  const auto share = std::min(shared_.size() / run_queues_.size(), kGrab);
  for (std::size_t i = 0; i < share; ++i) {
    run_queue.queue_.push_back(std::move(shared_.front()));
    shared_.pop_front();
  }
  run_queue.waiting_.store(static_cast<std::uint32_t>(run_queue.queue_.size()));
  shared_waiting_.store(static_cast<std::uint32_t>(shared_.size()));
  return cell;
}

CellPtr WorkerPool::steal(RunQueue& thief) {
  for (auto& victim : run_queues_) {
    if (victim.get() == &thief || victim->waiting_.load(std::memory_order_relaxed) == 0) continue;
    const PairLock lock(victim->mutex_, thief.mutex_);
    if (victim->queue_.empty()) continue;
    auto cell = std::move(victim->queue_.front());
    victim->queue_.pop_front();
    const auto share = std::min(victim->queue_.size() / 2, kGrab);
    for (std::size_t i = 0; i < share; ++i) {
      thief.queue_.push_back(std::move(victim->queue_.front()));
      victim->queue_.pop_front();
    }
    victim->waiting_.store(static_cast<std::uint32_t>(victim->queue_.size()), std::memory_order_relaxed);
    thief.waiting_.store(static_cast<std::uint32_t>(thief.queue_.size()), std::memory_order_relaxed);
    return cell;
  }
  return nullptr;
}

CellPtr WorkerPool::search(RunQueue& run_queue) {
  CellPtr cell;
  const auto found = [&] {
    if (looks_busy()) cell = find(run_queue);
    return cell != nullptr;
  };
  spin_until(found, kSearch);
  return cell;
}

// Nobody is lost between looking and sleeping: a thread looks no more, and counts itself as idle, before its
// last look, which locks every queue; who pushes afterwards locked the same queue later and therefore sees
// both.
void WorkerPool::sleep() {
  UniqueLock lock(sleep_mutex_);
  idle_.fetch_add(1);
  if (!closed_.load() && !anything_waits()) {
    wake_.wait(lock, [this] { return wakeups_ > 0 || closed_.load(); });
    if (wakeups_ > 0) --wakeups_;
  }
  idle_.fetch_sub(1);
}

bool WorkerPool::looks_busy() const {
  if (shared_waiting_.load() > 0) return true;
  return std::any_of(run_queues_.begin(), run_queues_.end(),
                     [](const auto& l) { return l->waiting_.load() > 0 || l->busy_waiting_.load() > 0; });
}

bool WorkerPool::anything_waits() {
  {
    const LockGuard lock(shared_mutex_);
    if (!shared_.empty()) return true;
  }
  return std::any_of(run_queues_.begin(), run_queues_.end(), [](const auto& run_queue) {
    const LockGuard lock(run_queue->mutex_);
    return !run_queue->queue_.empty() || !run_queue->busy_.empty();
  });
}

bool WorkerPool::somebody_looks() const {
  return std::any_of(run_queues_.begin(), run_queues_.end(),
                     [](const auto& run_queue) { return run_queue->looking_.load(); });
}

void WorkerPool::wake_one() {
  // A thread that was woken can wait long for a core. Meanwhile, nobody needs the lock.
  if (idle_.load() <= wakeups_.load() || somebody_looks()) return;
  const LockGuard lock(sleep_mutex_);
  if (idle_.load() <= wakeups_) return;
  ++wakeups_;
  wake_.notify_one();
}

}  // namespace processhub::runtime
