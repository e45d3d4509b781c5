#include "core/protocol/hub/event_queue.hpp"

#include <array>

#include <algorithm>

namespace processhub::protocol {

void EventQueue::push(int priority, Event event, Time now, Time deadline) {
  const Line line{-priority, holds_alternative<event::DispatchEvent>(event)};
  waiting_[line].push_back({std::move(event), now, deadline, ++last_number_});
  earliest_ = std::min(earliest_, deadline);
}

std::optional<EventQueue::Line> EventQueue::next_line(Kinds kinds) const {
  std::optional<Line> next;
  std::uint64_t first = UINT64_MAX;
  const auto last_rank = -level();
  for (const auto& [line, items] : waiting_) {
    if (line.rank > (next ? next->rank : last_rank)) break;
    if (items.empty() || (line.of_events && kinds == Kinds::requests) || items.front().number > first)
      continue;
    next = line;
    first = items.front().number;
  }
  return next;
}

std::optional<std::pair<Event, Time>> EventQueue::pop(Kinds kinds) {
  const auto line = next_line(kinds);
  if (!line) return std::nullopt;
  auto& items = waiting_.at(*line);
  auto item = std::move(items.front());
  items.pop_front();
  return std::pair(std::move(item.event), item.since);
}

const Event* EventQueue::peek(Kinds kinds) const {
  const auto line = next_line(kinds);
  return line ? &waiting_.at(*line).front().event : nullptr;
}

bool EventQueue::has_unlocked_event(Time came_until) const {
  return std::ranges::any_of(waiting_, [&, last_rank = -level()](const auto& one) {
    const auto& [line, items] = one;
    return line.of_events && line.rank <= last_rank && !items.empty() && items.front().since <= came_until;
  });
}

std::size_t EventQueue::size() const {
  std::size_t n = 0;
  for (const auto& [line, items] : waiting_)
    if (!items.empty()) n += items.size();
  return n;
}

std::vector<Event> EventQueue::take_overdue(Time now) {
  std::vector<Event> out;
  if (now < earliest_) return out;
  earliest_ = kNever;
  for (auto& [line, items] : waiting_) {
    std::erase_if(items, [&](Item& item) {
      if (now < item.deadline) {
        earliest_ = std::min(earliest_, item.deadline);
        return false;
      }
      out.push_back(std::move(item.event));
      return true;
    });
  }
  return out;
}

std::vector<Event> EventQueue::take_if(const std::function<bool(const Event&)>& wanted) {
  std::vector<Event> out;
  for (auto& [line, items] : waiting_) {
    std::erase_if(items, [&](Item& item) {
      if (!wanted(item.event)) return false;
      out.push_back(std::move(item.event));
      return true;
    });
  }
  return out;
}

std::vector<Event> EventQueue::drain() {
  std::vector<Event> out;
  for (auto& [line, items] : waiting_)
    for (auto& item : items) out.push_back(std::move(item.event));
  waiting_.clear();
  earliest_ = kNever;
  return out;
}

std::uint64_t EventQueue::lock(Holder holder, std::string reason, int level, Time now, bool discard) {
  holders_[++last_token_] = {holder, std::move(reason), level, now, discard};
  return last_token_;
}

std::optional<EventQueue::Ended> EventQueue::unlock(std::uint64_t token) {
  const auto it = holders_.find(token);
  if (it == holders_.end()) return std::nullopt;
  Ended ended{std::move(it->second.reason), it->second.since};
  holders_.erase(it);
  return ended;
}

int EventQueue::level() const {
  int level = 0;
  for (const auto& [token, held] : holders_) level = std::max(level, held.level);
  return level;
}

bool EventQueue::discards(int priority) const {
  return std::any_of(holders_.begin(), holders_.end(),
                     [&](const auto& h) { return h.second.discard && priority < h.second.level; });
}

std::vector<std::string> EventQueue::free_overdue(Time now, Duration timeout) {
  std::vector<std::string> freed;
  std::erase_if(holders_, [&](const auto& h) {
    if (!h.second.may_be_freed() || now - h.second.since < timeout) return false;
    freed.push_back(h.second.reason);
    return true;
  });
  return freed;
}

void EventQueue::measure(Time now, Gauges& out) const {
  out.lock_holders = {};
  out.lock_age = {};
  for (const auto& [token, held] : holders_) {
    ++out.lock_holders.at(static_cast<std::size_t>(held.holder));
    out.lock_age = std::max(out.lock_age, now - held.since);
  }
}

void EventQueue::list(Time now, Report& report) const {
  static constexpr std::array kHolders = {"joining", "quorum", "redistribution", "user"};
  report.level = level();
  for (const auto& [token, held] : holders_) {
    report.locks.push_back({kHolders.at(static_cast<std::size_t>(held.holder)), held.reason, held.level,
                            held.discard, now - held.since, token});
  }
  for (const auto& [line, items] : waiting_) {
    if (items.empty()) continue;
    if (report.waiting.empty() || report.waiting.back().priority != -line.rank)
      report.waiting.push_back({-line.rank, 0, {}});
    auto& row = report.waiting.back();
    row.count += items.size();
    row.oldest = std::max(row.oldest, now - items.front().since);
  }
}

Time EventQueue::next_deadline(Duration timeout) const {
  Time due = earliest_;
  for (const auto& [token, held] : holders_)
    if (held.may_be_freed()) due = std::min(due, held.since + timeout);
  return due;
}

}  // namespace processhub::protocol
