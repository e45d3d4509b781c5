// NodeLag: whether this node has passed on what the others have published. A subscriber that leaves a node
// which is behind has to get those publications here, because the history of its next node may lack them.
// Loop thread.
#pragma once

#include <optional>

#include "core/protocol/topics/pending_publications.hpp"
#include "core/protocol/topics/topic_receiver.hpp"

namespace processhub::protocol {

class NodeLag {
 public:
  NodeLag(const Context& context, const PendingPublications& pending, const TopicReceiver& receiver)
      : ctx_(context), pending_(pending), receiver_(receiver) {}

  bool is_behind() const;
  /// True if the node is not behind, or has passed on all that was published up to a second after `time`. So
  /// a burst counts as a whole, and an endless flood holds nobody up for ever. The caller polls.
  bool has_caught_up(Time time);
  /// For a node that leaves: from then on it does not count as behind.
  void give_up_at(Time time) { gives_up_at_ = time; }

 private:
  struct Goal {
    Time time{};
    TopicOrders orders{};
  };

  /// The publisher's reliable publications up to that order are not here, and it is still sending.
  bool lacks(const TopicReceiver::Position& at, std::uint64_t order) const {
    return at.reliable < order && ctx_.now < std::max(at.last_came, at.last_mark) + kSilentReceiver;
  }
  bool is_reached(const Goal& goal) const;

  const Context& ctx_;
  const PendingPublications& pending_;
  const TopicReceiver& receiver_;
  std::optional<Goal> goal_{};
  Time reached_ = Time::min();  ///< the time of the last goal
  Time gives_up_at_ = kNever;
};

}  // namespace processhub::protocol
