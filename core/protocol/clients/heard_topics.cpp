#include "core/protocol/clients/heard_topics.hpp"

#include <algorithm>

#include "processhub/topic.hpp"

namespace processhub::protocol {

namespace {
constexpr std::size_t kMostNumbers = 100'000;
}  // namespace

void HeardTopics::want(const SubscribeArgs& args, Time now) {
  std::map<std::string, Time> before;
  if (!args.change) before.swap(since_);
  for (const auto& pattern : args.gone) since_.erase(pattern);
  for (const auto& pattern : args.patterns) {
    const auto known = before.find(pattern);
    since_.try_emplace(pattern, known == before.end() ? now : known->second);
  }
}

SubscribeArgs HeardTopics::resume(Time greeted) const {
  SubscribeArgs args;
  for (const auto& [pattern, since] : since_) {
    args.patterns.push_back(pattern);
    args.ages.push_back(std::max(greeted - since, Duration::zero()).count());
  }
  for (const auto& [stream, order] : orders_) {
    const auto& [publisher, reliable] = stream;
    if (reliable) args.had.push_back({std::string(publisher.name()), publisher.incarnation(), order});
  }
  return args;
}

bool HeardTopics::take(TopicNews& news, Time now) {
  auto& order = orders_[{news.publisher, news.reliable}];
  if (news.order <= order) return false;
  order = news.order;
  if (numbers_.size() >= kMostNumbers) numbers_.clear();
  const auto last = std::exchange(numbers_[{news.publisher, news.reliable, news.topic}], {news.number, now});
  if (last.number == 0 || news.number <= last.number) return true;
  const auto gap = news.number - last.number - 1;
  if (gap == 0 || is_wanted_since(news.topic, last.came)) news.missed = gap;
  return true;
}

/// What is published between two subscriptions is not missed.
bool HeardTopics::is_wanted_since(const std::string& topic, Time then) const {
  return std::ranges::any_of(since_, [&](const auto& wanted) {
    return wanted.second <= then && topic_matches(wanted.first, topic);
  });
}

}  // namespace processhub::protocol
