// TopicBacklog: the reliable publications that travel with a moving worker. A node's logs begin when it
// joins, so they lack what already waited for the worker then. Loop thread.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "core/protocol/topics/topic_log.hpp"

namespace processhub::protocol {

class TopicBacklog {
 public:
  // -- the worker's old node
  void on_session_up(NodeId peer, Time now) { peers_[peer] = {now}; }
  void on_left(NodeId peer) { peers_.erase(peer); }
  /// Adds to `out` the publications after `had` that the peer may lack. Workers that move together share
  /// them.
  void collect(NodeId peer, const TopicLog& log, TopicHad had, Time now, std::vector<TopicNews>& out);
  /// Publications may be on their way to the peer.
  bool has_sent_to(NodeId peer, Time now) const;

  // -- its new node
  /// Returns the number of publications for which there was no room.
  std::size_t take(const std::vector<TopicNews>& earlier, Time now);
  /// In order, the publications after `had` that are older than all in the log.
  std::vector<TopicLog::Item> before(const TopicLog& log, TopicHad had) const;
  void purge(Time now);

 private:
  /// The orders after the first, up to the second.
  using Range = std::pair<std::uint64_t, std::uint64_t>;
  struct Peer {
    Time met{};
    Time keeps_until{};              ///< what was sent
    std::map<NodeId, Range> sent{};  ///< by publisher
  };

  std::map<NodeId, Peer> peers_{};
  std::map<std::pair<NodeId, std::uint64_t>, TopicLog::Item> taken_{};  ///< by publisher and order
  std::size_t bytes_ = 0;
  Time last_taken_{};
};

}  // namespace processhub::protocol
