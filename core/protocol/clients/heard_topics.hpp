// HeardTopics: since when a client wants each pattern, and how far it has had each publisher. With that its
// next node goes on where the last one stopped, and what two nodes deliver comes once.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/containers.hpp"
#include "core/protocol/topics/topic_tree.hpp"
#include "core/protocol/wire/messages.hpp"
#include "core/protocol/wire/topic_messages.hpp"
#include "processhub/message.hpp"
#include "processhub/time.hpp"

namespace processhub::protocol {

/// Whether the node that a client listens to knows its subscriptions, so that it is enough to
/// say what changes. A node of an earlier version gets all each time.
class ToldPatterns {
 public:
  /// Of the request with this number, over this link: changes will do.
  bool knows_all(std::uint64_t link, std::uint64_t request) {
    if (std::exchange(link_, link) != link) forget();
    const bool knows = takes_changes_ && open_.empty();  // one that is under way may yet be refused
    if (!knows) whole_ = request;
    open_.insert(request);
    return knows;
  }
  void on_reply(const AdminReply& reply) {
    if (open_.erase(reply.request) == 0) return;
    if (reply.code != 0) return forget();
    if (reply.request != whole_) return;
    const auto subscribed = decode<Subscribed>(reply.body);
    takes_changes_ = subscribed && subscribed->changes;
  }
  /// After a refusal nobody knows what the node has.
  void forget() {
    takes_changes_ = false;
    whole_ = 0;
    open_.clear();
  }

 private:
  std::uint64_t link_ = 0;
  std::set<std::uint64_t> open_{};  ///< requests without an answer
  std::uint64_t whole_ = 0;         ///< the last one that listed everything
  bool takes_changes_ = false;
};

class HeardTopics {
 public:
  /// What a node is about to be sent.
  void want(const SubscribeArgs& args, Time now);
  /// For a node whose hello came at `greeted`: all patterns, and what is still owed of them.
  SubscribeArgs resume(Time greeted) const;
  /// Nothing: it came before. Otherwise its `missed` is set to what this client has missed, and the result is
  /// the part of that which no gap has reported.
  std::optional<std::uint64_t> take(TopicNews& news, Time now);
  /// The part of the gap that is new to this client. The next node will not deliver it.
  std::vector<Missed> take(const TopicGap& gap);

  /// The client listens to a new session from now on. Before want().
  void move_to(bool reports_losses);
  /// What may have been lost between the sessions. It is due when the new one has the patterns: a subscriber
  /// that then reloads its data misses nothing more.
  std::vector<Missed> take_losses_of_move();

 private:
  struct Last {
    std::uint64_t number = 0;
    Time came{};
    std::uint64_t reported = 0;  ///< by gaps, since then
  };
  /// The newest publication of one publisher and kind, and that of each topic.
  struct Stream {
    std::uint64_t order = 0;
    HashMap<std::string, Last> numbers{};
  };
  Last& last_of(Stream& stream, const std::string& topic);
  bool is_wanted_since(const std::string& topic, Time then) const;

  std::map<std::string, Time> since_{};
  TopicTree patterns_{};  ///< those of `since_`
  std::map<std::pair<NodeId, bool>, Stream> streams_{};
  std::size_t numbers_ = 0;  ///< in all streams
  bool node_reports_losses_ = false;
  bool may_lack_lossy_ = false;
  bool may_lack_reliable_ = false;
};

}  // namespace processhub::protocol
