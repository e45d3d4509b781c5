// What other threads want of the loop: a bounded queue with many writers and one reader, the loop thread.
// The reader is woken only when it has announced that it would sleep, so a busy loop costs its callers no
// system call.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "core/base/check.hpp"
#include "core/base/clock.hpp"
#include "core/base/containers.hpp"
#include "core/base/spin.hpp"
#include "core/protocol/event.hpp"
#include "core/runtime/calls/open_answers.hpp"
#include "processhub/time.hpp"

namespace processhub::runtime {

/// What waits in a line, in blocks. A flood takes more of them and moves nothing that is there;
/// their memory is used again.
template <class T>
class CommandBatch {
 public:
  CommandBatch() = default;
  CommandBatch(const CommandBatch&) = delete;
  CommandBatch& operator=(const CommandBatch&) = delete;
  ~CommandBatch() { clear(); }

  bool empty() const { return size_ == 0; }
  std::size_t size() const { return size_; }
  T& operator[](std::size_t at) { return blocks_[at / kBlock].get()[at % kBlock]; }

  T& back() { return next_[-1]; }
  void push_back(T&& item) {
    if (next_ == end_) add_block();
    std::construct_at(next_++, std::move(item));
    ++size_;
  }
  void clear() {
    for (std::size_t at = 0; at < size_; ++at) std::destroy_at(&(*this)[at]);
    size_ = 0;
    next_ = end_ = nullptr;
  }
  /// An empty one: keeps memory for at most so many.
  void keep(std::size_t room) { blocks_.resize(std::min(blocks_.size(), room / kBlock + 1)); }
  void swap(CommandBatch& other) {
    blocks_.swap(other.blocks_);
    std::swap(size_, other.size_);
    std::swap(next_, other.next_);
    std::swap(end_, other.end_);
  }

 private:
  static constexpr std::size_t kBlock = 64;
  struct Free {
    void operator()(T* items) const { std::allocator<T>().deallocate(items, kBlock); }
  };
  using Block = std::unique_ptr<T, Free>;  ///< room for kBlock items, of which those up to size_ are there

  void add_block() {
    const auto at = size_ / kBlock;
    if (at == blocks_.size()) blocks_.push_back(Block(std::allocator<T>().allocate(kBlock)));
    next_ = blocks_[at].get();
    end_ = next_ + kBlock;
  }

  std::vector<Block> blocks_{};
  std::size_t size_ = 0;
  // Where size_ leads to, kept at hand: writers hold a lock while they push.
  T* next_ = nullptr;
  T* end_ = nullptr;
};

enum class Pushed : unsigned char {
  ok,
  wake,    ///< in the queue, and the caller must wake the reader
  full,    ///< the bound is reached; the item is untouched
  closed,  ///< the reader is gone; the item is untouched
};

/// Which others an item must not pass.
enum class Place : unsigned char {
  line,     ///< none
  fence,    ///< none, and none pushed later passes it
  alone,    ///< a fence only: nothing else that waits has to do with it
  express,  ///< may pass all
};

/// Two lines in truth: what may pass the others stands in the second, which the reader takes first.
template <class T>
class CommandQueue {
 public:
  explicit CommandQueue(std::size_t limit, std::size_t byte_limit = static_cast<std::size_t>(-1))
      : limit_(limit), byte_limit_(byte_limit) {}

  /// Any thread. Takes the item, which carries so many bytes, only if it answers ok or wake. An empty queue
  /// takes any.
  Pushed push(T&& item, Place place = Place::line, std::size_t bytes = 0) {
    return push(std::move(item), place, bytes, true);
  }
  /// Any thread: for what must not be lost, such as the end of a worker. Not bound by the limits.
  Pushed push_always(T&& item, Place place = Place::line) { return push(std::move(item), place, 0, false); }

  /// Any thread. Writes one more message into the last item of a line, or else into a new one; it counts
  /// against the limits like an item. `writer` runs under the lock, and has three functions:
  /// `Place place(T* last_in_line)`, `bool add_to(T&)`, and `T new_item()`, to which add_to() must add.
  template <class Writer>
  Pushed write(Writer& writer, std::size_t bytes, bool bound) {
    const LockGuard lock(mutex_);
    if (const auto room = check_room(bytes, bound); room != Pushed::ok) return room;
    auto& to = line_for(writer.place(line_.last()));
    if (to.last() == nullptr || !writer.add_to(*to.last())) {
      to.items.push_back(writer.new_item());
      const bool added = writer.add_to(*to.last());
      PH_CHECK(added);
    }
    return count_in(to, bytes);
  }

  // Reader only.
  /// Swaps everything there is into the two, which must be empty; what is in `express` goes first. False if
  /// there is nothing.
  bool take(CommandBatch<T>& line, CommandBatch<T>& express) {
    const LockGuard lock(mutex_);
    sleeping_ = false;
    if (line_.items.empty() && express_.items.empty()) return false;
    taken_since_ = std::min(line_.since(), express_.since());
    line_.give(line);
    express_.give(express);
    return true;
  }
  /// Only what may pass what was taken before.
  void take_express(CommandBatch<T>& express) {
    const LockGuard lock(mutex_);
    express_.give(express);
  }
  /// A fence that was taken is dealt with.
  void passed_fence() { fences_.fetch_sub(1, std::memory_order_acq_rel); }
  /// When the first command of the last batch was pushed: it waited longest.
  Time waiting_since() const { return taken_since_; }
  /// True if the queue is empty: then the next push answers `wake`.
  bool prepare_to_sleep() {
    const LockGuard lock(mutex_);
    sleeping_ = line_.items.empty() && express_.items.empty();
    return sleeping_;
  }
  /// Any thread. Each message of a batch counts.
  std::size_t size() const {
    const LockGuard lock(mutex_);
    return line_.count + express_.count;
  }
  /// Every later push is refused; the caller takes what is left.
  void close() {
    const LockGuard lock(mutex_);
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
    Time first{};

    T* last() { return items.empty() ? nullptr : &items.back(); }
    Time since() const { return items.empty() ? kNever : first; }
    void give(CommandBatch<T>& batch) {
      batch.keep(std::max(kKept, kKeptForEach * items.size()));
      items.swap(batch);
      count = bytes = 0;
    }
  };

  Pushed push(T&& item, Place place, std::size_t bytes, bool bound) {
    const LockGuard lock(mutex_);
    if (const auto room = check_room(bytes, bound); room != Pushed::ok) return room;
    if (place == Place::fence) fences_.fetch_add(1, std::memory_order_acq_rel);
    auto& to = line_for(place);
    to.items.push_back(std::move(item));
    return count_in(to, bytes);
  }
  Pushed check_room(std::size_t bytes, bool bound) const PH_REQUIRES(mutex_) {
    if (closed_) return Pushed::closed;
    const auto waiting = line_.count + express_.count;
    const bool full =
        waiting >= limit_ || (waiting > 0 && line_.bytes + express_.bytes + bytes > byte_limit_);
    return bound && full ? Pushed::full : Pushed::ok;
  }
  Waiting& line_for(Place place) PH_REQUIRES(mutex_) {
    const bool passes =
        place == Place::express || (place == Place::alone && fences_.load(std::memory_order_acquire) == 0);
    return passes ? express_ : line_;
  }
  Pushed count_in(Waiting& to, std::size_t bytes) PH_REQUIRES(mutex_) {
    if (to.count++ == 0) to.first = boot_now();
    to.bytes += bytes;
    return std::exchange(sleeping_, false) ? Pushed::wake : Pushed::ok;
  }

  const std::size_t limit_;
  const std::size_t byte_limit_;
  mutable SpinLock mutex_{};
  Waiting line_ PH_GUARDED_BY(mutex_){};
  Waiting express_ PH_GUARDED_BY(mutex_){};
  std::atomic<std::uint32_t> fences_{0};  ///< pushed and not passed
  bool sleeping_ PH_GUARDED_BY(mutex_) = false;
  bool closed_ PH_GUARDED_BY(mutex_) = false;
  Time taken_since_{};  // reader's own
};

/// Messages to a child that are still on their way through the loop, counted by a hash of its id. While there
/// are any, nobody takes the direct path to that child: a later message must not overtake an earlier one of
/// the same sender. The core closes buckets, too, while messages for a child that has moved here are under
/// way.
class LoopTraffic {
 public:
  using Bucket = std::uint16_t;
  static constexpr Bucket kNone = 0xFFFF;
  static constexpr Bucket kEveryBucket = 0xFFFE;  ///< a broadcast: it may be on its way to any child
  static constexpr std::size_t kBuckets = 4096;

  static Bucket bucket_of(std::uint64_t id_hash) {
    return static_cast<Bucket>(id_hash >> 20 & (kBuckets - 1));
  }
  bool quiet(Bucket bucket) const {
    return count_[bucket].load(std::memory_order_acquire) == 0 &&
           broadcasts_.load(std::memory_order_acquire) == 0;
  }
  /// Returns the place of a message that has entered.
  Place enter_for_message(Bucket bucket) { return enter(bucket) ? Place::alone : Place::line; }
  /// True if nothing else is in this bucket.
  bool enter(Bucket bucket) {
    return bucket != kNone && counter(bucket).fetch_add(1, std::memory_order_acq_rel) == 0;
  }
  void leave(Bucket bucket) {
    if (bucket == kNone) return;
    const auto before = counter(bucket).fetch_sub(1, std::memory_order_acq_rel);
    PH_CHECK(before > 0);
  }

 private:
  std::atomic<std::uint32_t>& counter(Bucket bucket) {
    return bucket == kEveryBucket ? broadcasts_ : count_[bucket];
  }

  std::atomic<std::uint32_t> broadcasts_{0};
  std::array<std::atomic<std::uint32_t>, kBuckets> count_{};
};

/// One thing another thread wants of the loop: an event for the core, how its answer ends, and which order it
/// is part of.
struct Command {
  protocol::Event event{};
  protocol::Token token = 0;  ///< the one in the event, if it is answered
  Answer answer{};
  SmallVector<LoopTraffic::Bucket, 8> buckets{};  ///< that it has entered
  Place place = Place::fence;                     ///< of those without a bucket of their own
};

using Commands = CommandQueue<Command>;

/// What the loop has taken from its queue and not carried out yet. Loop thread only.
class TakenCommands {
 public:
  /// Up to `next` carried out.
  struct Batch {
    CommandBatch<Command> items{};
    std::size_t next = 0;

    bool done() const { return next == items.size(); }
    void clear() {
      items.clear();
      next = 0;
    }
  };

  explicit TakenCommands(Commands& queue) : queue_(queue) {}

  bool done() const { return express_.done() && line_.done(); }
  /// The one whose turn it is; not if done().
  Batch& first() { return express_.done() ? line_ : express_; }

  /// What may pass the others goes first, but while others wait only every other time: there is no end to it.
  /// True: all that was in the queue has been taken.
  bool refill() {
    if (!express_.done()) return false;
    express_.clear();
    if (line_.done()) {
      line_.clear();
      return queue_.take(line_.items, express_.items);
    }
    if (std::exchange(line_waited_, !line_waited_)) queue_.take_express(express_.items);
    return false;
  }

  /// Everything that was taken, and that is in the queue.
  template <class Drop>
  void drop_all(Drop drop) {
    do {
      for (auto* batch : {&express_, &line_}) {
        for (; !batch->done(); ++batch->next) drop(batch->items[batch->next]);
        batch->clear();
      }
    } while (queue_.take(line_.items, express_.items));
  }

 private:
  Commands& queue_;
  Batch line_{};
  Batch express_{};  ///< first
  bool line_waited_ = false;
};

}  // namespace processhub::runtime
