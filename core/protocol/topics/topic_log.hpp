// TopicLog: the newest reliable publications of some nodes, with one bound for all of them. Subscribers that
// come from another node, and nodes that join, catch up from it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>

#include "core/protocol/wire/topic_messages.hpp"
#include "processhub/time.hpp"
#include "processhub/topic.hpp"

namespace processhub::protocol {

/// What subscribers are handed.
struct NumberedTopic final : TopicMessage {
  Time came{};                ///< to this node
  std::uint64_t arrival = 0;  ///< orders the messages of all publishers at this node

  static std::shared_ptr<NumberedTopic> of(TopicNews&& news, NodeId from, Time now) {
    auto item = std::make_shared<NumberedTopic>();
    item->topic = std::move(news.topic);
    item->message = std::move(news.message);
    item->body = std::move(news.body);
    item->publisher = from;
    item->number = news.number;
    item->missed = news.missed;
    item->reliable = news.reliable;
    item->order = news.order;
    item->came = now;
    return item;
  }
  /// As it was published.
  TopicNews news() const { return {topic, message, body, number, order, reliable, {}, 0}; }
};

/// The latest order of each publisher and kind; true is reliable.
using TopicOrders = std::map<std::pair<NodeId, bool>, std::uint64_t>;

/// Beyond so many topics, their numbers begin again.
inline constexpr std::size_t kMostCountedTopics = 100'000;

inline std::size_t size_of(const TopicNews& news) {
  return sizeof(TopicNews) + news.topic.size() + news.message.size() + news.body.size();
}

class TopicLog {
 public:
  static constexpr std::size_t kMostBytes = 8 << 20;
  static constexpr std::size_t kMostMessages = 100'000;
  using Item = std::shared_ptr<const NumberedTopic>;

  /// Later than all that are here of its publisher.
  void add(Item item) {
    bytes_ += size_of(*item);
    arrived_.push_back(item->publisher);
    const auto publisher = item->publisher;
    logs_[publisher].push_back(std::move(item));
    while (arrived_.size() > 1 && (bytes_ > kMostBytes || arrived_.size() > kMostMessages)) {
      const auto log = logs_.find(arrived_.front());
      arrived_.pop_front();
      if (log == logs_.end()) continue;  // forgotten
      bytes_ -= size_of(*log->second.front());
      evicted_until_ = log->second.front()->came;
      log->second.pop_front();
      if (log->second.empty()) logs_.erase(log);
    }
  }
  /// The order of the first one that is still here; `otherwise` if none is.
  std::uint64_t first(NodeId publisher, std::uint64_t otherwise) const {
    const auto log = logs_.find(publisher);
    return log == logs_.end() ? otherwise : log->second.front()->order;
  }
  /// The same of those that came at that time or later.
  std::uint64_t first_since(NodeId publisher, Time time, std::uint64_t otherwise) const {
    const auto log = logs_.find(publisher);
    if (log == logs_.end()) return otherwise;
    const auto& items = log->second;
    const auto later =
        std::partition_point(items.begin(), items.end(), [&](const Item& i) { return i->came < time; });
    return later == items.end() ? otherwise : (*later)->order;
  }
  /// In order, from the first after this one on, while visit(item) says true.
  template <class Visit>
  void after(NodeId publisher, std::uint64_t order, Visit visit) const {
    const auto log = logs_.find(publisher);
    if (log == logs_.end()) return;
    const auto& items = log->second;
    auto at =
        std::partition_point(items.begin(), items.end(), [&](const Item& i) { return i->order <= order; });
    while (at != items.end() && visit(*at)) ++at;
  }
  template <class Visit>
  void each_publisher(Visit visit) const {
    for (const auto& [publisher, items] : logs_) visit(publisher);
  }
  /// Nothing comes of it any more.
  void forget(NodeId publisher) {
    const auto log = logs_.find(publisher);
    if (log == logs_.end()) return;
    for (const auto& item : log->second) bytes_ -= size_of(*item);
    forgotten_until_ = std::max(forgotten_until_, log->second.back()->came);
    logs_.erase(log);
  }
  /// The next one after this order; null: there is none.
  Item next(NodeId publisher, std::uint64_t order) const {
    Item found;
    after(publisher, order, [&](const Item& item) { return found = item, false; });
    return found;
  }
  /// When the newest message came that had to make room, and the newest of a publisher that is forgotten.
  Time evicted_until() const { return evicted_until_; }
  Time forgotten_until() const { return forgotten_until_; }

  static std::size_t size_of(const TopicMessage& m) {
    return sizeof(NumberedTopic) + m.topic.size() + m.message.size() + m.body.size();
  }

 private:
  std::map<NodeId, std::deque<Item>> logs_{};  ///< none is empty
  std::deque<NodeId> arrived_{};               ///< the publisher of each
  std::size_t bytes_ = 0;
  Time evicted_until_ = Time::min();
  Time forgotten_until_ = Time::min();
};

}  // namespace processhub::protocol
