// TopicBacklog: the reliable publications that a node up to 0.4 sends ahead of its moving workers. This
// node's logs begin when it joins, so they lack what already waited for those workers then. Loop thread.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "core/protocol/topics/topic_log.hpp"

namespace processhub::protocol {

class TopicBacklog {
 public:
  /// It ignores those for which it has no room. A worker that needs them finds a gap.
  void take(const std::vector<TopicNews>& earlier, Time now);
  /// In order, the publications after `had` that are older than all in the log.
  std::vector<TopicLog::Item> before(const TopicLog& log, TopicHad had) const;
  void purge(Time now);

 private:
  std::map<std::pair<NodeId, std::uint64_t>, TopicLog::Item> taken_{};  ///< by publisher and order
  std::size_t bytes_ = 0;
  Time last_taken_{};
};

}  // namespace processhub::protocol
