// CursorTransfers: sends the cursors of moving workers in parts, as fast as the links take them, and puts
// arriving ones together. A broken session can lose a cursor; its worker then gets an inexact report. Loop
// thread.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>

#include "core/protocol/topics/shared_backlogs.hpp"
#include "core/protocol/topics/topic_history.hpp"
#include "core/protocol/topics/worker_cursor.hpp"

namespace processhub::protocol {

class CursorTransfers {
 public:
  /// For a publisher that is gone, a cursor owes only so much.
  static constexpr Duration kOldestOwed = std::chrono::seconds(30);

  CursorTransfers(Context& context, Links& links, TopicBacklog& backlog, LossMeter& meter)
      : ctx_(context), links_(links), backlog_(backlog), meter_(meter) {}

  /// Makes that node wait longer for the cursor.
  void announce(const Uid& uid, NodeId to) { links_.send(to, Lane::control, TopicPlace{.owner = uid}); }
  void send(MovingCursor cursor, NodeId to);
  /// In each turn, before the links are flushed.
  void flush() {
    if (!channels_.empty()) flush_channels();
  }
  /// As in WorkerCursors.
  std::optional<Time> last_progress() const;
  std::uint64_t drop_unsent();

  /// Nothing: it was a part.
  std::optional<MovingCursor> take(NodeId from, TopicPlace&& message);
  /// When the latest part came from a node that has announced this cursor; Time::min(): none has.
  Time last_part_before(const Uid& uid) const;

  void purge();
  Time next_deadline() const { return is_cut_short_ ? Time::zero() : kNever; }

 private:
  struct Outgoing {
    MovingCursor cursor{};
    std::size_t sent = 0;  ///< of its publications
  };
  /// To one node. Its cursors are sent one after the other.
  struct Channel {
    std::deque<Outgoing> queue{};
    std::set<Uid> uids{};
    BacklogEncoder encoder{};
    std::uint64_t session = 0;  ///< in which the encoder's table has begun …
    Time began{};               ///< … and when
  };
  struct Incoming {
    std::vector<TopicLog::Item> items{};
    Time announced{};
  };
  struct Source {
    BacklogDecoder decoder{};
    Time last_part = Time::min();
  };

  void reduce_for_older_node(MovingCursor& cursor);
  /// Turns the publications that `drops` selects by their index into reports. Returns how many.
  std::uint64_t drop(MovingCursor& cursor, NodeId to, const std::function<bool(std::size_t)>& drops);
  void flush_channels();
  void flush(NodeId to, Channel& channel);
  /// Returns about how many bytes it has.
  std::size_t send_part(NodeId to, Channel& channel);
  void send_end(const MovingCursor& cursor, NodeId to, bool follows_parts);
  void take_part(NodeId from, TopicPlace&& part);

  Context& ctx_;
  Links& links_;
  TopicBacklog& backlog_;
  LossMeter& meter_;
  std::map<NodeId, Channel> channels_{};
  bool is_cut_short_ = false;  ///< the last flush has spent its share
  std::map<std::pair<Uid, NodeId>, Incoming> incoming_{};
  std::map<NodeId, Source> sources_{};
};

}  // namespace processhub::protocol
