// WorkerCursor: what one subscribed child is owed while no worker takes it, and what it has lost. It outlives
// the child's workers, and moves with the child. It does no I/O. Loop thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/api/losses.hpp"
#include "core/base/containers.hpp"
#include "core/protocol/event.hpp"
#include "core/protocol/topics/topic_log.hpp"

namespace processhub::protocol {

/// A cursor on its way between two nodes.
struct MovingCursor {
  Uid uid{};
  TopicOrders had{};  ///< all up to these orders were handled, are counted as lost, or are in `waiting`
  Time since{};       ///< the child has subscribed
  std::vector<TopicLog::Item> waiting{};
  std::size_t returned = 0;  ///< so many of the first were in its mailbox
  std::vector<std::string> patterns{};
  std::vector<Missed> unreported{};
  std::vector<Missed> unrepeated{};
  std::vector<Missed> unclaimed{};  ///< as in InheritedPatterns
  bool has_only_orders = false;     ///< it comes from a node up to 0.4, which sends only the reliable ones
};

class WorkerCursor {
 public:
  using Item = TopicLog::Item;
  /// Those of a mailbox.
  struct Limits {
    std::size_t messages = 0;
    std::uint64_t bytes = 0;
    bool drops_oldest = false;
    std::size_t loss_bytes = LossCounts::kMostBytes;
  };

  explicit WorkerCursor(const Limits& limits) : limits_(limits), losses_(limits.loss_bytes) {}

  Losses& losses() { return losses_; }
  /// Where it goes on. Once it has caught up, only the orders in which its former node was ahead of this one.
  TopicOrders& had() { return had_; }
  std::uint64_t had(NodeId publisher, bool reliable) const;
  bool has_had(const TopicMessage& publication) const {
    return !had_.empty() && publication.order <= had(publication.publisher, publication.reliable);
  }

  /// Returns the publication for which it has no room, or null.
  Item hold(Item publication);
  /// Messages of a worker that has ended or is frozen. They are older than all that it holds.
  void put_back(std::vector<PostedMessage> leftovers);
  /// A message that has met no worker. It is older than all that hold() has got.
  void add_returned(PostedMessage message);
  /// With reports.
  std::size_t size() const { return returned_.size() + waiting_.size(); }
  std::size_t count_publications() const;
  /// How many lossy publications of this node it holds behind had().
  std::uint64_t count_new_lossy(NodeId publisher) const;
  std::vector<PostedMessage> take_returned();
  Fifo<Item> take_waiting();
  /// With the losses that it repeats in `missed`.
  PostedMessage message_of(Item publication);
  /// The next reports, as messages. None while earlier ones are in the mailbox, so they need no room there.
  std::vector<PostedMessage> take_reports();

  /// Of the publications that it holds.
  std::uint64_t bytes() const { return bytes_; }
  /// A copy, because the worker may go on here after all.
  MovingCursor place() const;
  /// It keeps the publications that it holds behind that cursor.
  void adopt(MovingCursor place);

 private:
  static std::uint64_t size_of(const PostedMessage& message) {
    return message.shared ? TopicLog::size_of(*message.shared) : 0;
  }
  bool is_full() const { return size() >= limits_.messages || bytes_ >= limits_.bytes; }
  void push(Item publication);

  Limits limits_;
  /// Publications and reports, as they were posted. Those that a durable worker had handled keep their
  /// numbers.
  std::vector<PostedMessage> returned_{};
  Fifo<Item> waiting_{};
  std::uint64_t bytes_ = 0;
  TopicOrders had_{};
  Losses losses_;
  std::weak_ptr<const TopicMessage> last_report_{};  ///< it expires when the worker has handled it
};

}  // namespace processhub::protocol
