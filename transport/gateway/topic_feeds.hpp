// TopicFeeds: topics as server-sent events. The streams of one pattern share a subscription, and each
// publication is converted once for all of them. A slow reader delays nobody. Any thread.
//
// The id of an event is the position of the hook thread in the publications of all nodes. Publications that
// nobody here reads advance it too, through the positions that the loop sends behind them once a second. The
// report of a loss comes before any position that has passed the loss.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "core/runtime/hub_impl.hpp"
#include "transport/gateway/event_stream.hpp"
#include "transport/gateway/json_mapping.hpp"

namespace processhub::gateway {

class TopicFeeds {
 public:
  using StreamPtr = std::shared_ptr<EventStream>;

  TopicFeeds(Hub::Impl& hub, JsonMapping& json) : hub_(hub), json_(json) {}

  /// Responds when the subscription is in place.
  void add(const std::string& pattern, const ExchangePtr& exchange);
  /// Once a second. `with_heartbeats`: a suspended connection shows only after a write that its reader has
  /// left.
  void tick(bool with_heartbeats);
  void end_if(const std::function<bool(const EventStream&)>& condition);
  /// Waits so long for the latest position, which each stream gets as its last id. Returns the streams.
  std::vector<StreamPtr> end_all(std::chrono::milliseconds patience);
  std::size_t streams() const;

 private:
  struct Feed {
    Hub::Impl::Subscription subscription{};
    std::vector<StreamPtr> streams{};
    std::uint64_t dropped = 0;  ///< for slow readers, and not yet counted by the node
  };

  /// False: the node has ended, or is overloaded.
  bool ask_position(bool for_all) PH_REQUIRES(mutex_);
  void on_position(const TopicMessage& answer);
  /// To the `streams` that need one, or with `is_forced` to each.
  void write_ids(std::span<const StreamPtr> streams, bool is_forced) PH_REQUIRES(mutex_);
  void on_publication(const std::string& pattern, const TopicMessage& publication);
  void on_missed(const std::string& pattern, const Missed& loss);
  void count_drops(const std::string& pattern, Feed& feed) PH_REQUIRES(mutex_);
  /// Asks for the next page of its replay, if it is ready for that.
  void catch_up(const std::string& pattern, const StreamPtr& stream);
  void on_page(EventStream& stream, const Result<Bytes>& answer);

  Hub::Impl& hub_;
  JsonMapping& json_;
  mutable Mutex mutex_{};
  std::condition_variable position_came_{};
  std::map<std::string, Feed> feeds_ PH_GUARDED_BY(mutex_){};  ///< by pattern
  EventId position_ PH_GUARDED_BY(mutex_){};
  SubscriptionId for_positions_ PH_GUARDED_BY(mutex_) = 0;  ///< 0: none was needed yet
  /// When the last position was asked for, and the last one that has come; in µs since 1970.
  std::uint64_t asked_ PH_GUARDED_BY(mutex_) = 0;
  std::uint64_t answered_ PH_GUARDED_BY(mutex_) = 0;
  /// The last position that was asked for all streams. One that a new stream asks for visits no others.
  std::uint64_t asked_for_all_ PH_GUARDED_BY(mutex_) = 0;
  std::vector<std::pair<std::string, StreamPtr>> new_streams_ PH_GUARDED_BY(mutex_){};
};

}  // namespace processhub::gateway
