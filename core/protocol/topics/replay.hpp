// Replay: what a reader is owed after a position, read from the logs of one node. Pure.
//
// For a publisher that the position lists, the orders decide. Any other one has begun since, or had ended
// before. Only the age of the position can tell which, and that compares the wall clocks of two nodes.
#pragma once

#include <cstddef>
#include <vector>

#include "core/api/topic_position.hpp"
#include "core/protocol/topics/topic_log.hpp"

namespace processhub::protocol {

/// What a node has of the reliable, or of the lossy, publications of one publisher.
struct ReplaySource {
  NodeId publisher{};
  bool reliable = false;
  const TopicLog* log = nullptr;
  std::uint64_t head = 0;  ///< the order of the newest that has come
  Time last_came{};        ///< of either kind
  bool is_up = false;
};

class Replay {
 public:
  /// A publisher that is gone stays in positions for so long after its last publication.
  static constexpr Duration kListed = std::chrono::minutes(1);

  struct Node {
    NodeId self{};
    Time began{};
    Time now{};
    Time forgotten_until{};               ///< the latest of its logs
    std::vector<ReplaySource> sources{};  ///< both of each member, and of each other publisher that it knows

    /// Of a reader that has had all that has come here.
    TopicPosition position() const;
  };

  Replay(const ReplayRequest& request, const Node& node);

  /// False: this node lacks the first of what is owed, or cannot know whether it does.
  bool is_complete() const { return is_complete_; }
  /// Looks at up to `most` publications, and ends with the one that exceeds `most_bytes`.
  ReplayPage read(std::size_t most, std::size_t most_bytes);

 private:
  struct Cursor {
    const ReplaySource* source = nullptr;
    std::uint64_t had = 0;
    TopicLog::Item next{};
  };
  std::uint64_t had_by_time(const ReplaySource& source);
  void skip_lost(Cursor& cursor);

  const ReplayRequest& request_;
  const Node& node_;
  const Time cutoff_;  ///< the position has all that came before
  std::vector<Cursor> cursors_{};
  bool is_complete_ = true;
};

}  // namespace processhub::protocol
