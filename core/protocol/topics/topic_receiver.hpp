// TopicReceiver: how far this node has had the publications of each node, its own too. It passes each
// publication or gap on once and in order. A node up to 0.4 publishes over PUB, so it has to be asked for the
// reliable publications that are missing, and only its numbers show a loss. Loop thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "core/protocol/context.hpp"
#include "core/protocol/links/links.hpp"
#include "core/protocol/topics/loss_meter.hpp"
#include "core/protocol/topics/topic_log.hpp"

namespace processhub::protocol {

class TopicReceiver {
 public:
  using Deliver = std::function<void(NodeId publisher, TopicNews&& news)>;
  using Lose = std::function<void(const TopicGap& gap)>;
  struct Position {
    std::uint64_t reliable = 0;  ///< all up to this order are delivered or lost
    std::uint64_t lossy = 0;
    Time last_came{};
    std::uint64_t known = 0;  ///< how many reliable ones there are at least
    Time last_mark{};
  };

  TopicReceiver(Context& context, Links& links, LossMeter& meter, Deliver deliver, Lose lose);

  void on_own(const TopicNews& news);
  void on(NodeId from, TopicNews&& news);
  void on(NodeId from, const TopicMark& mark);
  void on(NodeId from, TopicReplay&& replay);
  /// For an older publisher: passes on the gap before this publication on its topic, if there is one.
  void check_number(NodeId from, const TopicNews& news, bool is_wanted);

  std::uint64_t reliable_order(NodeId publisher) const;
  /// Raises each order to what has come here.
  void raise(TopicOrders& orders) const;
  template <class Visit>
  void each_publisher(Visit visit) const {
    for (const auto& [publisher, stream] : streams_) visit(publisher, static_cast<const Position&>(stream));
  }
  /// None of its publications is known to be missing.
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
    std::uint64_t known_lossy = 0;
    bool has_outbox = false;  ///< its publisher sends all in order, and reports each drop
    bool is_forgotten = false;
  };

  void take_reliable(NodeId from, Stream& stream, TopicNews&& news);
  static void keep_early(Stream& stream, TopicNews&& news);
  void take_early(NodeId from, Stream& stream);
  void look_for_gap(NodeId from, Stream& stream);
  void begin(NodeId from, Stream& stream, const TopicReplay& replay);
  void take_gap(NodeId from, Stream& stream, TopicGap gap);
  /// The publications up to this order will not come, and their topics are unknown.
  void skip(NodeId from, Stream& stream, bool reliable, std::uint64_t upto);
  void deliver(NodeId from, Stream& stream, TopicNews&& news);

  Context& ctx_;
  Links& links_;
  LossMeter& meter_;
  const Deliver deliver_;
  const Lose lose_;
  std::map<NodeId, Stream> streams_{};
};

}  // namespace processhub::protocol
