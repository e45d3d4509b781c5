// Outbox: the publications that wait for one peer or client, as pointers to shared bodies. It drops only what
// it has not sent, and then sends a TopicGap in its place. What is sent stays until it is acknowledged. It
// does no I/O. Loop thread.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>

#include "core/api/losses.hpp"
#include "core/base/containers.hpp"
#include "core/protocol/topics/topic_log.hpp"

namespace processhub::protocol {

class Outbox {
 public:
  using Item = TopicLog::Item;
  /// A publication or a gap.
  struct Entry {
    Item item{};
    std::unique_ptr<TopicGap> gap{};
    std::uint64_t position = 0;  ///< its place in this outbox; once it is sent, in the session

    bool is_publication() const { return item != nullptr; }
  };

  /// `longest_message`: that the receiver takes. A gap must fit into one.
  explicit Outbox(std::uint64_t longest_message);

  void push(Item item);
  /// A loss that has happened before this outbox.
  void push(TopicGap gap);
  /// Drops the oldest entries, lossy ones first, until it has less than `limit` bytes. Calls
  /// on_drop(publication) for each.
  template <class OnDrop>
  void make_room(std::uint64_t limit, OnDrop on_drop) {
    for (auto* queue : {&lossy_, &reliable_})
      while (bytes_ >= limit && !queue->empty())
        if (const auto item = drop_first(*queue)) on_drop(*item);
  }
  /// Returns how many publications it has dropped.
  std::uint64_t drop_unsent() {
    std::uint64_t dropped = 0;
    make_room(0, [&](const TopicMessage&) { ++dropped; });
    return dropped;
  }
  /// Drops the lossy publications that came before that time.
  template <class OnDrop>
  void expire_lossy(Time before, OnDrop on_drop) {
    while (!lossy_.empty() && (!lossy_.front().item || lossy_.front().item->came < before))
      if (const auto item = drop_first(lossy_)) on_drop(*item);
  }

  bool has_unsent() const { return in_flight_ < sent_.size() || !is_queue_empty() || !dropped_.empty(); }
  /// What is to be sent next. Only if has_unsent().
  const Entry& next();
  /// next() has been sent, and is acknowledged with this position.
  void mark_sent(std::uint64_t position) { at(in_flight_++).position = position; }
  /// The publication of next() cannot be sent, so it becomes a gap.
  void drop_next();
  /// False: it has freed nothing.
  bool acknowledge(std::uint64_t position);
  /// For a new session: all that is not acknowledged is sent again.
  void rewind() { in_flight_ = 0; }

  bool empty() const { return sent_.empty() && !has_unsent(); }
  std::uint64_t bytes() const { return bytes_; }
  /// When the oldest publication came that is not acknowledged; kNever: there is none.
  Time oldest() const;
  /// The publications that were sent, and are not acknowledged.
  std::size_t count_unconfirmed() const;
  std::size_t count_unsent() const;
  /// Of an outbox with one publisher: the first order of this kind that is not acknowledged.
  std::uint64_t first_order(bool reliable, std::uint64_t otherwise) const;

 private:
  using Queue = Fifo<Entry>;
  struct Range {
    std::uint64_t after = 0;
    std::uint64_t upto = 0;
  };

  static std::size_t size_of(const Entry& entry);
  static Entry entry_of(TopicGap gap) { return {nullptr, std::make_unique<TopicGap>(std::move(gap))}; }
  bool is_queue_empty() const { return reliable_.empty() && lossy_.empty(); }
  Entry& at(std::size_t index) { return sent_.begin()[static_cast<std::ptrdiff_t>(index)]; }
  void enqueue(bool reliable, Entry entry);
  /// Null: it was a gap.
  Item drop_first(Queue& queue);
  void note_dropped(NodeId publisher, bool reliable, Range range);
  void release_gaps();

  Queue reliable_{};
  Queue lossy_{};
  /// Only the first of a queue is dropped, so these lie between `sent_` and the queues.
  std::map<std::pair<NodeId, bool>, Range> dropped_{};
  LossCounts counts_;
  Queue sent_{};
  std::size_t in_flight_ = 0;  ///< of `sent_`, in the present session
  std::uint64_t last_position_ = 0;
  std::uint64_t bytes_ = 0;
};

}  // namespace processhub::protocol
