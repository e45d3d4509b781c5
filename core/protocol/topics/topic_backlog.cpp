#include "core/protocol/topics/topic_backlog.hpp"

namespace processhub::protocol {

namespace {
/// By then, a newcomer has met the other publishers too.
constexpr Duration kLongestJoin = std::chrono::seconds(10);
constexpr Duration kBacklogKept = std::chrono::minutes(10);
}  // namespace

void TopicBacklog::collect(NodeId peer, const TopicLog& log, TopicHad had, Time now,
                           std::vector<TopicNews>& out) {
  const auto found = peers_.find(peer);
  if (found == peers_.end() || had.publisher == peer) return;
  auto& known = found->second;
  if (now >= known.keeps_until) known.sent.clear();
  auto& sent = known.sent.try_emplace(had.publisher, had.order, had.order).first->second;
  const auto add = [&](const TopicLog::Item& item) {
    if (now >= known.keeps_until) known.keeps_until = now + kBacklogKept / 2;
    out.emplace_back(item->news()).publisher = had.publisher;
    sent.second = std::max(sent.second, item->order);
  };
  const auto add_range = [&](Range range) {
    for (const auto& item : before(log, {had.publisher, range.first}))
      if (item->order <= range.second) add(item);
    log.after(had.publisher, range.first, [&](const TopicLog::Item& item) {
      const bool is_lacking = item->order <= range.second && item->came < known.met + kLongestJoin;
      if (is_lacking) add(item);
      return is_lacking;
    });
  };
  if (had.order < sent.first) add_range({had.order, std::exchange(sent.first, had.order)});
  add_range({sent.second, UINT64_MAX});
}

bool TopicBacklog::has_sent_to(NodeId peer, Time now) const {
  const auto found = peers_.find(peer);
  return found != peers_.end() && now < found->second.keeps_until;
}

std::size_t TopicBacklog::take(const std::vector<TopicNews>& earlier, Time now) {
  auto left = earlier.size();
  for (const auto& news : earlier) {
    if (bytes_ > 2 * TopicLog::kMostBytes) break;  // a node has two logs
    --left;
    last_taken_ = now;
    const auto item = NumberedTopic::of(TopicNews(news), news.publisher, now);
    if (taken_.try_emplace({news.publisher, news.order}, item).second) bytes_ += TopicLog::size_of(*item);
  }
  return left;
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
