// NewsEncoder: writes publications and gaps for sessions. It remembers the last publication, so consecutive
// receivers share one encoding. Only a short body is copied into it. Loop thread.
#pragma once

#include <cstdint>
#include <tuple>

#include "core/protocol/links/link_session.hpp"
#include "core/protocol/topics/topic_log.hpp"

namespace processhub::protocol {

/// Each result is valid until the next call.
class NewsEncoder {
 public:
  /// As TopicNews. `publisher`: none for a peer.
  FeedPart news(const TopicLog::Item& publication, NodeId publisher, std::uint64_t missed);
  /// As TopicReplay. Its `first` makes a node of 0.4 skip the gap.
  FeedPart gap(const TopicGap& gap);
  FeedPart replay(const TopicReplay& replay);

 private:
  /// The publication's publisher, kind and order, then the arguments of news().
  using Key = std::tuple<NodeId, bool, std::uint64_t, NodeId, std::uint64_t>;

  Key encoded_{};
  Bytes bytes_{};
  std::size_t body_at_ = 0;  ///< 0: the body is in `bytes_`
};

}  // namespace processhub::protocol
