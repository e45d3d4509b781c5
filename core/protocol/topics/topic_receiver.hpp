// TopicReceiver: how far this node has had the publications of each node, its own too. It passes each one on
// once and in order, and asks for reliable ones that are missing. Loop thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "core/protocol/context.hpp"
#include "core/protocol/links/links.hpp"
#include "core/protocol/topics/topic_log.hpp"

namespace processhub::protocol {

class TopicReceiver {
 public:
  using Deliver = std::function<void(NodeId publisher, TopicNews&& news)>;
  struct Position {
    std::uint64_t reliable = 0;  ///< all up to this order are delivered or lost
    std::uint64_t lossy = 0;
    Time last_came{};
    std::uint64_t known = 0;  ///< how many reliable ones there are at least
  };

  TopicReceiver(Context& context, Links& links, Deliver deliver);

  void on_own(const TopicNews& news);
  void on(NodeId from, TopicNews&& news);
  void on(NodeId from, const TopicMark& mark);
  void on(NodeId from, TopicReplay&& replay);
  /// How many publications on its topic were lost right before this one.
  std::uint64_t count_lost_before(NodeId from, const TopicNews& news, bool is_wanted);

  std::uint64_t reliable_order(NodeId publisher) const;
  template <class Visit>
  void each_publisher(Visit visit) const {
    for (const auto& [publisher, stream] : streams_) visit(publisher, static_cast<const Position&>(stream));
  }
  /// None of its reliable publications is known to be missing.
  bool has_all_of(NodeId peer) const;

  void on_left(NodeId peer);
  /// That incarnation cannot return.
  void forget(NodeId peer);
  /// Returns the publishers that it has dropped.
  std::vector<NodeId> purge();
  void tick();
  Time next_deadline() const;

 private:
  struct Stream : Position {
    std::map<std::uint64_t, TopicNews> early{};  ///< reliable ones that wait for an earlier one
    std::size_t early_bytes = 0;
    /// The newest number by kind and topic: of all reliable topics, and of the lossy ones with a subscriber.
    std::map<std::pair<bool, std::string>, std::uint64_t> numbers{};
    Time ask_due = kNever;
    bool is_forgotten = false;
  };

  void take_reliable(NodeId from, Stream& stream, TopicNews&& news);
  static void keep_early(Stream& stream, TopicNews&& news);
  void take_early(NodeId from, Stream& stream);
  void look_for_gap(NodeId from, Stream& stream);
  void deliver(NodeId from, Stream& stream, TopicNews&& news);

  Context& ctx_;
  Links& links_;
  const Deliver deliver_;
  std::map<NodeId, Stream> streams_{};
};

}  // namespace processhub::protocol
