// FairQueues: several FIFO queues that share one thread. Items leave in the order of their arrival, until the
// items of one queue have used the thread for a whole turn. That queue then waits until the others are empty
// or have had as much time (deficit round robin). It reads no clock, and its owner locks.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <utility>
#include <vector>

#include "processhub/time.hpp"

namespace processhub::runtime {

using QueueKey = std::uint64_t;

template <class Item>
class FairQueues {
 public:
  /// Long enough that a burst for quick handlers keeps its order across the queues.
  static constexpr Duration kTurn = std::chrono::milliseconds(100);

  struct Entry {
    Item item{};
    QueueKey queue = 0;
    std::uint64_t number = 0;  ///< of its arrival, from 1
    std::size_t bytes = 0;
  };
  struct Load {
    std::size_t items = 0;
    std::size_t bytes = 0;
  };

  void push(QueueKey key, Item item, std::size_t bytes) {
    auto& queue = queues_[key];
    queue.entries.push_back({std::move(item), key, ++last_, bytes});
    queue.bytes += bytes;
    bytes_ += bytes;
    if (queue.entries.size() == 1) list(queue);
  }
  /// Only if not empty().
  Entry pop() {
    if (ready_.empty()) begin_round();
    auto& queue = *ready_.begin()->second;
    unlist(queue);
    auto entry = std::move(queue.entries.front());
    queue.entries.pop_front();
    queue.bytes -= entry.bytes;
    bytes_ -= entry.bytes;
    list(queue);
    return entry;
  }
  /// An item of this queue has used the thread for so long.
  void charge(QueueKey key, Duration time) {
    if (const auto found = queues_.find(key); found != queues_.end()) {
      auto& queue = found->second;
      queue.used = std::max(queue.used, round_began_) + time;
      most_used_ = std::max(most_used_, queue.used);
      if (has_had_turn(queue)) unlist(queue), list(queue);
    }
    if (empty()) round_began_ = most_used_;  // nobody waits, so nobody is owed any time
  }
  /// Removes the queue, and returns what it held.
  std::deque<Entry> erase(QueueKey key) {
    auto erased = queues_.extract(key);
    if (erased.empty()) return {};
    unlist(erased.mapped());
    bytes_ -= erased.mapped().bytes;
    return std::move(erased.mapped().entries);
  }

  bool empty() const { return ready_.empty() && resting_.empty(); }
  std::size_t bytes() const { return bytes_; }
  Load load(QueueKey key) const {
    const auto found = queues_.find(key);
    return found != queues_.end() ? Load{found->second.entries.size(), found->second.bytes} : Load{};
  }
  std::vector<QueueKey> keys() const {
    std::vector<QueueKey> all;
    all.reserve(queues_.size());
    for (const auto& [key, queue] : queues_) all.push_back(key);
    return all;
  }
  std::uint64_t last_number() const { return last_; }
  /// Whether an item with this number or a lower one waits.
  bool holds_up_to(std::uint64_t number) const {
    return (!ready_.empty() && ready_.begin()->first <= number) ||
           (!resting_.empty() && resting_.begin()->first <= number);
  }

 private:
  struct Queue {
    std::deque<Entry> entries{};
    std::size_t bytes = 0;
    Duration used{};  ///< on the scale of `round_began_`
  };

  bool has_had_turn(const Queue& queue) const { return queue.used - round_began_ >= kTurn; }
  void list(Queue& queue) {
    if (queue.entries.empty()) return;
    (has_had_turn(queue) ? resting_ : ready_).emplace(queue.entries.front().number, &queue);
  }
  void unlist(const Queue& queue) {
    if (queue.entries.empty()) return;
    ready_.erase(queue.entries.front().number);
    resting_.erase(queue.entries.front().number);
  }
  void begin_round() {
    round_began_ = most_used_;
    for (const auto& [number, queue] : resting_) round_began_ = std::min(round_began_, queue->used);
    for (const auto& [number, queue] : std::exchange(resting_, {})) list(*queue);
  }

  std::map<QueueKey, Queue> queues_{};
  // The queues that hold items, by the number of their first.
  std::map<std::uint64_t, Queue*> ready_{};
  std::map<std::uint64_t, Queue*> resting_{};  ///< they have had their turn in this round
  std::uint64_t last_ = 0;
  std::size_t bytes_ = 0;
  Duration round_began_{};
  Duration most_used_{};
};

}  // namespace processhub::runtime
