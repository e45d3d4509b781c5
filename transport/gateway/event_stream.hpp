// EventStream: the server-sent events of one request. A reader that is too slow misses events, and is told
// how many. Its owner locks.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/clock.hpp"
#include "core/protocol/topics/topic_reader.hpp"
#include "transport/gateway/exchange.hpp"

namespace processhub::gateway {

class EventStream {
 public:
  /// It resumes if the request has the id of an event.
  explicit EventStream(ExchangePtr exchange);

  /// `data`: one line of JSON.
  static std::string event(std::string_view data, std::string_view id);

  Exchange& exchange() const { return *exchange_; }
  bool has_ended() const { return has_ended_; }
  std::chrono::milliseconds age() const {
    return std::chrono::floor<std::chrono::milliseconds>(boot_now() - began_);
  }
  void add_missed(std::uint64_t count) { missed_ += count; }
  /// A loss of the subscription. While the reader catches up, the replay may make up for it.
  void add_loss(const Missed& loss);
  /// For the next request of the replay, which covers all losses so far.
  void forget_early_losses() { early_losses_ = 0; }
  /// Writes the event `missed` if anything is unreported, and the reader has room for it.
  void report_missed();
  /// Reports what was missed, and then writes the events. False: the reader is too slow, or has left.
  bool write(std::string_view events, bool exceeds_limit = false);
  /// As the event `position`, because Firefox drops an id that comes without data.
  void write_id(std::string_view id);
  void end();
  /// The publications that wait for the reader.
  std::size_t count_unread() const;

  protocol::TopicReader reader{};
  bool needs_id = true;     ///< with the next position
  bool is_last_id = false;  ///< the node stops, so that id and the losses before it need no room
  bool may_ask = false;  ///< for a page of the replay: the subscription is in place, and no request is open

 private:
  const ExchangePtr exchange_;
  const Time began_ = boot_now();
  std::uint64_t missed_ = 0;        ///< not yet reported
  std::uint64_t early_losses_ = 0;  ///< of the subscription, since the last request of the replay
  bool has_ended_ = false;
};

}  // namespace processhub::gateway
