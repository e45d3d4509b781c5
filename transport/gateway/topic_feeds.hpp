// TopicFeeds: topics as server-sent events. The streams of one pattern share a subscription, and each
// publication is converted once for all of them. A slow reader misses events, and delays nobody. Any thread.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/runtime/hub_impl.hpp"
#include "transport/gateway/exchange.hpp"

namespace processhub::gateway {

class TopicFeeds {
 public:
  explicit TopicFeeds(Hub::Impl& hub) : hub_(hub) {}

  /// Responds when the subscription is in place.
  void add(const std::string& pattern, const ExchangePtr& exchange);
  /// Writes a comment to each stream. A suspended connection shows only then that its reader has left.
  void send_heartbeats();
  void end_if(const std::function<bool(const Exchange&)>& condition);
  void end_all();
  std::size_t streams() const;

 private:
  struct Reader {
    ExchangePtr exchange{};
    std::uint64_t missed = 0;  ///< since the last event that it got
  };
  struct Readers {
    Mutex mutex{};
    std::vector<Reader> all PH_GUARDED_BY(mutex){};

    /// `data`: JSON; empty for a heartbeat.
    void write(const std::string& data, std::uint64_t missed);
  };
  struct Feed {
    Hub::Impl::Subscription subscription{};
    std::shared_ptr<Readers> readers{};
  };

  Hub::Impl& hub_;
  mutable Mutex mutex_{};
  std::map<std::string, Feed> feeds_ PH_GUARDED_BY(mutex_){};  ///< by pattern
};

}  // namespace processhub::gateway
