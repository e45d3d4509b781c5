// SeenMessages: deduplicates what a durable child receives without a caller's number: casts that an earlier
// activation handed back, and publications. It is saved with the record. Turns of the worker only.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "core/protocol/event.hpp"
#include "core/worker/durable/record.hpp"

namespace processhub::runtime {

class SeenMessages {
 public:
  /// `activation`: identifies this activation in the whole cluster.
  explicit SeenMessages(std::uint64_t activation) : lives_{{activation, 0}} {}

  void load(Record& record) {
    const auto known = static_cast<std::ptrdiff_t>(std::min(record.lives.size(), kLives - 1));
    lives_.insert(lives_.begin(), record.lives.end() - known, record.lives.end());
    publishers_ = std::move(record.publishers);
  }
  const std::vector<KnownLife>& lives() const { return lives_; }
  const std::vector<KnownPublisher>& publishers() const { return publishers_; }

  /// True also for a message that is no publication. Across a network partition a child takes its record
  /// along, but not its position in the topics.
  bool is_new_publication(const protocol::PostedMessage& message) {
    const auto* publication = message.topic();
    if (publication == nullptr) return true;
    const KnownPublisher now{publication->publisher.hash() + (publication->reliable ? 0 : 1),
                             publication->order};
    const auto known = std::ranges::find(publishers_, now.publisher, &KnownPublisher::publisher);
    if (known != publishers_.end() && now.order <= known->order) return false;
    if (known != publishers_.end())
      publishers_.erase(known);
    else if (publishers_.size() >= kPublishers)
      publishers_.erase(publishers_.begin());
    publishers_.push_back(now);
    return true;
  }

  /// Gives the message a number of this activation, unless it has a caller's. False: an earlier activation
  /// has handled it. That one could not know whether its last save came through; this one does.
  bool number(protocol::PostedMessage& message) {
    auto& number = message.number;
    if (number && !number->of_a_life) return true;
    if (number) {
      const auto earlier = std::ranges::find(lives_, number->caller, &KnownLife::life);
      if (earlier != lives_.end() && number->number <= earlier->handled) return false;
    }
    auto& own = lives_.back();
    number = boxed(protocol::CallNumber{
        .caller = own.life, .number = ++own.handled, .of_a_life = true, .is_suspect = message.is_suspect()});
    return true;
  }

 private:
  static constexpr std::size_t kLives = 8;  ///< activations that are remembered
  static constexpr std::size_t kPublishers = 64;

  std::vector<KnownLife> lives_;  ///< this activation is the last
  std::vector<KnownPublisher> publishers_{};
};

}  // namespace processhub::runtime
