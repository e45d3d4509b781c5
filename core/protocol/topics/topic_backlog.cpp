#include "core/protocol/topics/topic_backlog.hpp"

namespace processhub::protocol {

namespace {
constexpr Duration kBacklogKept = std::chrono::minutes(10);
}  // namespace

void TopicBacklog::take(const std::vector<TopicNews>& earlier, Time now) {
  for (const auto& news : earlier) {
    if (bytes_ > 2 * TopicLog::kMostBytes) break;  // a node has two logs
    last_taken_ = now;
    const auto item = NumberedTopic::of(TopicNews(news), news.publisher, now);
    if (taken_.try_emplace({news.publisher, news.order}, item).second) bytes_ += TopicLog::size_of(*item);
  }
}

std::vector<TopicLog::Item> TopicBacklog::before(const TopicLog& log, TopicHad had) const {
  std::vector<TopicLog::Item> items;
  const std::pair end{had.publisher, log.first(had.publisher, UINT64_MAX)};
  for (auto at = taken_.upper_bound({had.publisher, had.order}); at != taken_.end() && at->first < end; ++at)
    items.push_back(at->second);
  return items;
}

void TopicBacklog::purge(Time now) {
  if (now < last_taken_ + kBacklogKept) return;
  taken_.clear();
  bytes_ = 0;
}

}  // namespace processhub::protocol
