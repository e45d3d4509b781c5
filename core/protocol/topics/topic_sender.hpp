// TopicSender: numbers what is published on this node, and sends it to the other nodes. Loop thread.
#pragma once

#include <map>
#include <string>

#include "core/protocol/links/publications.hpp"
#include "core/protocol/topics/topic_log.hpp"

namespace processhub::protocol {

class TopicSender {
 public:
  TopicSender(Context& context, Publications& publications, Links& links, const TopicLog& own)
      : ctx_(context), publications_(publications), links_(links), own_(own) {}

  TopicNews publish(event::PublishTopic&& publication);
  void on(NodeId from, const TopicAsk& ask);
  void on_session_up(NodeId peer);
  void on_left(NodeId peer) { since_.erase(peer); }
  /// How many reliable ones were published here: the peer asks for those that it lacks.
  void tell_mark(NodeId peer);
  void tick();
  Time next_deadline() const { return mark_due_; }

 private:
  Context& ctx_;
  Publications& publications_;
  Links& links_;
  const TopicLog& own_;
  std::map<std::pair<bool, std::string>, std::uint64_t> numbers_{};  ///< by kind and topic
  std::uint64_t lossy_ = 0;
  std::uint64_t reliable_ = 0;
  std::map<NodeId, std::uint64_t> since_{};  ///< how many reliable ones there were when a node was met
  Time mark_due_ = kNever;
  Duration mark_wait_{};
};

}  // namespace processhub::protocol
