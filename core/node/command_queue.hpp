// CommandQueue: a bounded queue with many writers and one reader, the loop thread.
// The reader is woken only when it has announced that it would sleep, so a busy loop costs its callers no
// system call.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "core/base/check.hpp"
#include "core/base/lock_free_inbox.hpp"
#include "core/base/spin.hpp"
#include "core/node/command_batch.hpp"
#include "core/node/environment.hpp"
#include "processhub/time.hpp"

namespace processhub::runtime {

enum class Pushed : unsigned char {
  ok,
  wake,    ///< in the queue, and the caller must wake the reader
  full,    ///< the bound is reached; the item is untouched
  closed,  ///< the reader is gone; the item is untouched
};

enum class Sleep : unsigned char {
  no,               ///< items wait
  while_gathering,  ///< some writes will not wake the reader, so it needs a timeout
  until_woken,
};

/// Which earlier items an item may pass.
enum class Place : unsigned char {
  line,     ///< none
  fence,    ///< none; and only `express` items pass this item
  alone,    ///< all, unless a fence waits: no other item concerns the same child
  express,  ///< all
};

/// How an item counts against the limits of the queue.
struct QueueCost {
  std::size_t bytes = 0;
  bool may_be_refused = true;
};
/// For what must not be lost, such as the end of a worker.
inline constexpr QueueCost kUnlimited{0, false};

/// It has two lines. Items that may pass the others are in the express line, which the reader takes first.
template <class T>
class CommandQueue {
 public:
  CommandQueue(const NodeClock& clock, std::size_t limit,
               std::size_t byte_limit = static_cast<std::size_t>(-1))
      : clock_(clock), limit_(limit), byte_limit_(byte_limit) {}

  /// Any thread. Takes the item only if it answers ok or wake. An empty queue takes an item of any size.
  Pushed push(T&& item, Place place = Place::line, QueueCost cost = {}) {
    const LockGuard lock(mutex_);
    admit_unlocked();
    if (const auto room = check_room(cost); room != Pushed::ok) return room;
    append(std::move(item), place, cost);
    return end_sleep();
  }
  /// The same without the lock, which a thread with a low priority could hold for seconds. It is slower, and
  /// concurrent calls can exceed the limits by one item each.
  Pushed push_unlocked(T&& item, Place place, QueueCost cost) {
    if (cost.may_be_refused && is_full(cost)) return Pushed::full;
    unlocked_load_.add(cost.bytes);
    Unlocked entry{std::move(item), place, cost};
    if (unlocked_.add(entry)) return Pushed::wake;
    unlocked_load_.remove(cost.bytes);
    item = std::move(entry.item);
    return Pushed::closed;
  }

  /// Any thread. Writes one more message into the last item of a line, or else into a new one; it counts
  /// against the limits like an item. `writer` runs under the lock, and has three functions:
  /// `Place place(T* last_in_line)`, `bool add_to(T&)`, and `T new_item()`, to which add_to() must add.
  template <class Writer>
  Pushed write(Writer& writer, QueueCost cost) {
    const LockGuard lock(mutex_);
    admit_unlocked();
    if (const auto room = check_room(cost); room != Pushed::ok) return room;
    auto& to = line_for(writer.place(line_.last()));
    if (to.last() == nullptr || !writer.add_to(*to.last())) {
      to.items.push_back(writer.new_item());
      const bool added = writer.add_to(*to.last());
      PH_CHECK(added);
    }
    count_in(to, cost);
    if (!Writer::kMayGather || expected_ == 0 || --expected_ == 0) return end_sleep();
    ++to.gathered;
    return Pushed::ok;
  }

  // Reader only.
  /// Swaps everything there is into the two, which must be empty; what is in `express` goes first. False if
  /// there is nothing.
  bool take(CommandBatch<T>& line, CommandBatch<T>& express) {
    const LockGuard lock(mutex_);
    admit_unlocked();
    sleeping_ = false;
    if (line_.items.empty() && express_.items.empty()) return false;
    taken_since_ = std::min(line_.since(), express_.since());
    line_.give(line);
    express_.give(express);
    publish_load();
    return true;
  }
  /// Takes only the items that may pass those taken before.
  void take_express(CommandBatch<T>& express) {
    const LockGuard lock(mutex_);
    admit_unlocked();
    express_.give(express);
    publish_load();
  }
  /// True once after each burst of push_unlocked(). Then another thread should call free_unused_memory().
  bool take_burst() {
    constexpr std::size_t kBurst = 1'024;
    return admitted_.load(std::memory_order_relaxed) >= kBurst && admitted_.exchange(0) != 0;
  }
  /// Any thread.
  void free_unused_memory() { unlocked_.free_used(); }
  /// The reader has executed a fence.
  void passed_fence() { fences_.fetch_sub(1, std::memory_order_acq_rel); }
  /// When the first command of the last batch was pushed: it waited longest.
  Time waiting_since() const { return taken_since_; }
  /// Of the next `count` writes with Writer::kMayGather, only the last one wakes the reader.
  void expect(std::size_t count) {
    const LockGuard lock(mutex_);
    expected_ += count;
  }
  /// Unless it returns `no`, a push will answer `wake`. Without `may_gather`, it cancels expect().
  Sleep prepare_to_sleep(bool may_gather = false) {
    const LockGuard lock(mutex_);
    admit_unlocked();
    if (!may_gather) expected_ = 0;
    sleeping_ = line_.count + express_.count == (expected_ > 0 ? express_.gathered : 0);
    if (!sleeping_) return Sleep::no;
    return expected_ > 0 ? Sleep::while_gathering : Sleep::until_woken;
  }
  /// Any thread. Each message of a batch counts.
  std::size_t size() const { return load_.count.load() + unlocked_load_.count.load(); }
  /// Every later push is refused; the caller takes what is left.
  void close() {
    const LockGuard lock(mutex_);
    unlocked_.close(Admit{*this});
    closed_ = true;
  }

 private:
  // A burst does not keep its memory, but a flood does.
  static constexpr std::size_t kKept = 1U << 12;
  static constexpr std::size_t kKeptForEach = 16;

  struct Waiting {
    CommandBatch<T> items{};
    std::size_t count = 0;
    std::size_t bytes = 0;
    std::size_t gathered = 0;  ///< of `count`: the writes that woke nobody
    Time first{};

    T* last() { return items.empty() ? nullptr : &items.back(); }
    Time since() const { return items.empty() ? kNever : first; }
    void give(CommandBatch<T>& batch) {
      batch.keep(std::max(kKept, kKeptForEach * items.size()));
      items.swap(batch);
      count = bytes = gathered = 0;
    }
  };

  struct Unlocked {
    T item;
    Place place;
    QueueCost cost;
  };
  struct Admit {
    CommandQueue& queue;
    /// The analysis cannot follow the lock through the inbox.
    void operator()(Unlocked& entry) const PH_UNCHECKED_LOCKING { queue.admit(entry); }
  };
  struct Load {
    std::atomic<std::size_t> count{0};
    std::atomic<std::size_t> bytes{0};

    void add(std::size_t item_bytes) { ++count, bytes += item_bytes; }
    void remove(std::size_t item_bytes) { --count, bytes -= item_bytes; }
  };

  /// Each holder of the lock does this first, so those items keep their place in the order.
  void admit_unlocked() PH_REQUIRES(mutex_) { unlocked_.take(Admit{*this}); }
  void admit(Unlocked& entry) PH_REQUIRES(mutex_) {
    append(std::move(entry.item), entry.place, entry.cost);
    unlocked_load_.remove(entry.cost.bytes);
    ++admitted_;
  }
  void append(T&& item, Place place, QueueCost cost) PH_REQUIRES(mutex_) {
    if (place == Place::fence) fences_.fetch_add(1, std::memory_order_acq_rel);
    auto& to = line_for(place);
    to.items.push_back(std::move(item));
    count_in(to, cost);
  }
  bool is_full(QueueCost cost) const {
    const auto waiting = size();
    return waiting >= limit_ ||
           (waiting > 0 && load_.bytes.load() + unlocked_load_.bytes.load() + cost.bytes > byte_limit_);
  }
  Pushed check_room(QueueCost cost) const PH_REQUIRES(mutex_) {
    if (closed_) return Pushed::closed;
    return cost.may_be_refused && is_full(cost) ? Pushed::full : Pushed::ok;
  }
  Waiting& line_for(Place place) PH_REQUIRES(mutex_) {
    const bool passes =
        place == Place::express || (place == Place::alone && fences_.load(std::memory_order_acquire) == 0);
    return passes ? express_ : line_;
  }
  void count_in(Waiting& to, QueueCost cost) PH_REQUIRES(mutex_) {
    if (to.count++ == 0) to.first = clock_.now();
    to.bytes += cost.bytes;
    publish_load();
  }
  void publish_load() PH_REQUIRES(mutex_) {
    load_.count.store(line_.count + express_.count, std::memory_order_relaxed);
    load_.bytes.store(line_.bytes + express_.bytes, std::memory_order_relaxed);
  }
  Pushed end_sleep() PH_REQUIRES(mutex_) {
    return std::exchange(sleeping_, false) ? Pushed::wake : Pushed::ok;
  }

  const NodeClock& clock_;
  const std::size_t limit_;
  const std::size_t byte_limit_;
  SpinLock mutex_{};
  Load load_{};  ///< of the two lines, for threads without the lock
  Waiting line_ PH_GUARDED_BY(mutex_){};
  Waiting express_ PH_GUARDED_BY(mutex_){};
  std::atomic<std::uint32_t> fences_{0};  ///< pushed and not passed
  std::size_t expected_ PH_GUARDED_BY(mutex_) = 0;
  bool sleeping_ PH_GUARDED_BY(mutex_) = false;
  bool closed_ PH_GUARDED_BY(mutex_) = false;
  Time taken_since_{};  // reader's own
  Load unlocked_load_{};
  std::atomic<std::size_t> admitted_{0};  ///< from `unlocked_`, since the last burst
  LockFreeInbox<Unlocked> unlocked_{};
};

}  // namespace processhub::runtime
