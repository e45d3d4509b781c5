#include "core/protocol/topics/replay.hpp"

#include <algorithm>

namespace processhub::protocol {

namespace {

/// How far the wall clocks of two nodes may differ.
constexpr Duration kClockTolerance = std::chrono::seconds(5);

Duration age_of(const ReplayRequest& request) {
  constexpr std::chrono::milliseconds kOldest = std::chrono::hours(24 * 365);
  return std::clamp(std::chrono::milliseconds(request.age_ms), std::chrono::milliseconds(0), kOldest);
}

bool is_listed(const ReplaySource& source, Time now) {
  return source.is_up || now - source.last_came < Replay::kListed;
}

}  // namespace

TopicPosition Replay::Node::position() const {
  TopicPosition all;
  for (const auto& source : sources)
    if (is_listed(source, now))
      all.nodes[TopicPosition::key_of(source.publisher)].of(source.reliable) = source.head;
  return all;
}

Replay::Replay(const ReplayRequest& request, const Node& node)
    : request_(request), node_(node), cutoff_(node.now - age_of(request) - kClockTolerance) {
  const auto& listed = request.after.nodes;
  const bool was_there = listed.contains(TopicPosition::key_of(node.self)) || node.began < cutoff_;
  is_complete_ = was_there && node.forgotten_until < cutoff_;
  for (const auto& source : node.sources) {
    const auto found = listed.find(TopicPosition::key_of(source.publisher));
    const auto had = found != listed.end() ? TopicPosition::Orders(found->second).of(source.reliable) : 0;
    // A newcomer is told how many reliable ones there were, but learns of lossy ones only with the next.
    const bool is_exact = had != 0 || (found != listed.end() && source.reliable);
    skip_lost(cursors_.emplace_back(Cursor{&source, is_exact ? had : had_by_time(source)}));
  }
}

std::uint64_t Replay::had_by_time(const ReplaySource& source) {
  const auto& log = *source.log;
  const auto first = log.first_since(source.publisher, cutoff_, source.head + 1);
  const bool may_be_evicted = first == log.first(source.publisher, source.head + 1) &&
                              log.evicted_until() >= cutoff_ && source.last_came >= cutoff_;
  // The issuer has not known a running publisher, so it had not joined, or was in another partition.
  if (first > 1 && (may_be_evicted || (source.reliable && source.is_up))) is_complete_ = false;
  return first - 1;
}

void Replay::skip_lost(Cursor& cursor) {
  const auto& source = *cursor.source;
  cursor.next = source.log->next(source.publisher, cursor.had);
  const auto before_next = cursor.next ? cursor.next->order - 1 : source.head;
  if (before_next <= cursor.had) return;
  cursor.had = before_next;
  is_complete_ = false;
}

ReplayPage Replay::read(std::size_t most, std::size_t most_bytes) {
  const auto comes_later = [](const Cursor* a, const Cursor* b) {
    return a->next->arrival > b->next->arrival;
  };
  std::vector<Cursor*> heap;
  for (auto& cursor : cursors_)
    if (cursor.next) heap.push_back(&cursor);
  std::ranges::make_heap(heap, comes_later);
  ReplayPage page;
  for (std::size_t bytes = 0; !heap.empty() && most > 0 && bytes < most_bytes; --most) {
    std::ranges::pop_heap(heap, comes_later);
    auto& cursor = *heap.back();
    const auto& item = *cursor.next;
    const bool is_wanted = topic_matches(request_.pattern, item.topic);
    if (is_wanted && !item.reliable) ++page.missed;
    if (is_wanted && item.reliable) {
      page.publications.push_back(
          {TopicPosition::key_of(item.publisher), item.order, item.topic, item.message, item.body});
      bytes += TopicLog::size_of(item);
    }
    cursor.had = item.order;
    skip_lost(cursor);
    cursor.next ? static_cast<void>(std::ranges::push_heap(heap, comes_later)) : heap.pop_back();
  }
  page.more = !heap.empty();
  if (!is_complete_) page.missed = std::max<std::uint64_t>(page.missed, 1);
  // A node that has run for so long knows every publisher that is still listed anywhere.
  if (node_.now - node_.began < kListed) page.end = request_.after;
  for (const auto& [source, had, next] : cursors_) {
    const auto key = TopicPosition::key_of(source->publisher);
    if (page.more || is_listed(*source, node_.now)) page.end.nodes[key].of(source->reliable) = had;
  }
  return page;
}

}  // namespace processhub::protocol
