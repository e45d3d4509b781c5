// CursorTransfers: sends the cursors of moving workers in parts, as fast as the links take them, and puts
// arriving ones together. A broken session can lose a place; its worker then gets an inexact report. Loop
// thread.
#pragma once

#include <map>
#include <optional>

#include "core/protocol/topics/topic_history.hpp"
#include "core/protocol/topics/worker_cursor.hpp"

namespace processhub::protocol {

class CursorTransfers {
 public:
  /// For a publisher that is gone, a place owes only so much.
  static constexpr Duration kOldestOwed = std::chrono::seconds(30);

  CursorTransfers(Context& context, Links& links, TopicBacklog& backlog, LossMeter& meter)
      : ctx_(context), links_(links), backlog_(backlog), meter_(meter) {}

  /// Makes that node wait longer for the place.
  void announce(const Uid& uid, NodeId to) { links_.send(to, Lane::control, TopicPlace{.owner = uid}); }
  void send(MovingCursor place, NodeId to);
  bool is_sending() const { return !outgoing_.empty(); }
  /// Nothing: it was a part.
  std::optional<MovingCursor> take(NodeId from, TopicPlace&& message);

  void purge();
  void tick();
  Time next_deadline() const { return is_sending() ? retry_at_ : kNever; }

 private:
  struct Outgoing {
    MovingCursor place{};
    std::size_t sent = 0;  ///< of its publications
  };
  struct Incoming {
    std::vector<TopicLog::Item> items{};
    Time last_came{};
  };

  void reduce_for_older_node(MovingCursor& place);
  /// False: the link is too full.
  bool send_parts(Outgoing& out, NodeId to);
  void send_place(const MovingCursor& place, NodeId to, bool follows_parts);
  void take_part(NodeId from, TopicPlace&& part);

  Context& ctx_;
  Links& links_;
  TopicBacklog& backlog_;
  LossMeter& meter_;
  std::map<std::pair<NodeId, Uid>, Outgoing> outgoing_{};
  std::map<std::pair<NodeId, Uid>, Incoming> incoming_{};
  Time retry_at_{};
};

}  // namespace processhub::protocol
