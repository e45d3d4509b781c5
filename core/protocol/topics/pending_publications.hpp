// PendingPublications: what has come for the subscribers of this node, and did not fit into the share of its
// turn. It waits before TopicReceiver, in the order of arrival, as if it were still on its way. Nothing is
// dropped here: a peer or client with too much waiting is held back. Loop thread.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <variant>

#include "core/protocol/context.hpp"
#include "core/protocol/links/links.hpp"

namespace processhub::protocol {

class PendingPublications {
 public:
  /// A peer, this node, or a client of this node.
  struct Source {
    NodeId node{};
    std::uint64_t client = 0;
    auto operator<=>(const Source&) const = default;
  };
  // They follow the last publication of their node.
  struct Left {};
  struct Forgotten {};
  using Content = std::variant<event::PublishTopic, TopicGap, TopicNews, TopicReplay, Left, Forgotten,
                               event::AskTopicPosition>;
  struct Entry {
    Source source{};
    Time came{};
    Content content{};
    std::size_t bytes = 0;
  };

  PendingPublications(Context& context, Links& links) : ctx_(context), links_(links) {}

  bool empty() const { return entries_.empty(); }
  /// Returns how many bytes the caller has to pass on at once, because the source could not be held back.
  std::size_t push(Source source, Content content);
  Entry pop();
  Time oldest() const { return empty() ? kNever : entries_.front().came; }
  /// When the oldest publication from this node or its clients came; kNever: none waits.
  Time oldest_own() const { return own_came_.empty() ? kNever : own_came_.front(); }
  /// Lets sources go on, and renews the holds of peers. A client that goes on pushes from within this call.
  void release_sources();

 private:
  struct Account {
    std::size_t bytes = 0;
    Time held_since = kNever;  ///< of a peer: the latest TopicHold
    bool is_held() const { return held_since != kNever; }
  };

  void hold(const Source& source, Account& account);
  void notify(NodeId peer, Duration hold);

  Context& ctx_;
  Links& links_;
  std::deque<Entry> entries_{};
  std::deque<Time> own_came_{};
  std::map<Source, Account> accounts_{};  ///< with entries, or held
};

}  // namespace processhub::protocol
