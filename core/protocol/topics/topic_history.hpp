// TopicHistory: the newest reliable publications of all nodes, for workers that move here, clients that come
// from another node, and readers with a position. Loop thread.
#pragma once

#include "core/protocol/membership/membership.hpp"
#include "core/protocol/messaging/call_router.hpp"
#include "core/protocol/topics/replay.hpp"
#include "core/protocol/topics/topic_backlog.hpp"
#include "core/protocol/topics/topic_receiver.hpp"

namespace processhub::protocol {

class TopicHistory {
 public:
  TopicHistory(Context& context, const TopicReceiver& receiver) : ctx_(context), receiver_(receiver) {}

  /// Gives it its place in the order of arrival, and keeps it if it is reliable.
  void add(const std::shared_ptr<NumberedTopic>& publication);
  /// Without its body, and only so that a reader can be told that it has missed it.
  void note_lossy(NodeId publisher, const TopicNews& news);
  void forget(NodeId publisher);

  /// A flood from other nodes does not evict this node's own publications.
  const TopicLog& own() const { return own_; }
  const TopicLog& log_of(NodeId publisher) const { return publisher == ctx_.self() ? own_ : others_; }
  TopicBacklog& backlog() { return backlog_; }
  struct Reading {
    std::vector<TopicLog::Item> items{};
    std::uint64_t lacking = 0;  ///< they were evicted, lost, or before this node's time
  };
  /// The reliable publications after this one that have come here.
  Reading read_after(TopicHad had) const;

  /// Whether a client that comes from another node may lack reliable publications of a publisher that this
  /// node does not know: one that ended before this node's start, or that it has forgotten. `since`: of the
  /// client's oldest pattern.
  bool may_lack_unknown_publisher(const std::vector<ClientHad>& had, Time since) const;

  // -- for readers with a position, such as the event streams of the gateway
  void on(const event::AskTopicPosition& ask, const Membership& membership);
  ReplayOutcome replay(const CallRequest& call, const Membership& membership) const;

 private:
  Replay::Node replay_node(const Membership& membership) const;

  Context& ctx_;
  const TopicReceiver& receiver_;
  TopicLog own_{};
  TopicLog others_{};
  TopicLog lossy_{};
  TopicBacklog backlog_{};
  std::uint64_t arrivals_ = 0;
};

}  // namespace processhub::protocol
