#include "core/protocol/clients/heard_topics.hpp"

#include <algorithm>

#include "processhub/topic.hpp"

namespace processhub::protocol {

namespace {
constexpr std::size_t kMostNumbers = 100'000;
}  // namespace

void HeardTopics::want(const SubscribeArgs& args, Time now) {
  std::map<std::string, Time> before;
  if (!args.change) {
    before.swap(since_);
    patterns_.remove_all({});
  }
  for (const auto& pattern : args.gone) {
    since_.erase(pattern);
    patterns_.remove({}, pattern);
  }
  for (const auto& pattern : args.patterns) {
    patterns_.add({}, pattern);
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
  for (const auto& [key, stream] : streams_) {
    const auto& [publisher, reliable] = key;
    if (reliable && stream.order != 0)
      args.had.push_back({std::string(publisher.name()), publisher.incarnation(), stream.order});
  }
  return args;
}

HeardTopics::Last& HeardTopics::last_of(Stream& stream, const std::string& topic) {
  if (const auto known = stream.numbers.find(topic); known != stream.numbers.end()) return known->second;
  if (++numbers_ > kMostNumbers) {
    for (auto& [key, one] : streams_) one.numbers.clear();
    numbers_ = 1;
  }
  return stream.numbers[topic];
}

std::optional<std::uint64_t> HeardTopics::take(TopicNews& news, Time now) {
  auto& stream = streams_[{news.publisher, news.reliable}];
  if (news.order <= stream.order) return std::nullopt;
  stream.order = news.order;
  const auto last = std::exchange(last_of(stream, news.topic), {news.number, now});
  if (last.number != 0 && news.number > last.number) {
    const auto gap = news.number - last.number - 1;
    if (gap == 0 || is_wanted_since(news.topic, last.came)) news.missed = gap;
  }
  return news.missed - std::min(news.missed, last.reported);
}

std::vector<Missed> HeardTopics::take(const TopicGap& gap) {
  std::uint64_t had = 0;
  if (gap.publisher && gap.upto != 0) {
    auto& order = streams_[{gap.publisher, gap.reliable}].order;
    had = std::exchange(order, std::max(order, gap.upto));
  }
  auto losses = gap.losses_after(had);
  for (const auto& loss : losses)
    if (loss.exact) last_of(streams_[{loss.publisher, loss.reliable}], loss.topic).reported += loss.count;
  return losses;
}

/// An older node reports a loss only with a later publication. So its last losses are unknown to its
/// successor, and it does not say what its own history lacks.
void HeardTopics::move_to(bool reports_losses) {
  const bool both_report = std::exchange(node_reports_losses_, reports_losses) && reports_losses;
  may_lack_lossy_ = !since_.empty();
  may_lack_reliable_ = may_lack_lossy_ && (may_lack_reliable_ || !both_report);
}

std::vector<Missed> HeardTopics::take_losses_of_move() {
  std::vector<Missed> losses;
  if (std::exchange(may_lack_lossy_, false)) losses.push_back({.reliable = false});
  if (std::exchange(may_lack_reliable_, false)) losses.push_back({.reliable = true});
  return losses;
}

/// What is published between two subscriptions is not missed.
bool HeardTopics::is_wanted_since(const std::string& topic, Time then) const {
  return patterns_.matches({}, topic, [&](const std::string& pattern) { return since_.at(pattern) <= then; });
}

}  // namespace processhub::protocol
