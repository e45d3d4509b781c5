#include "core/store/queue/parked_requests.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/check.hpp"

namespace processhub::store {

namespace {

using namespace std::chrono_literals;

/// What a request writes. Requests that share none of it may pass each other.
struct Subject {
  Uid uid{};
  Uid heir{};
  std::string name{};  ///< an id, or the name of a note
};

Subject subject_of(const Request& request) {
  return std::visit(
      [](const auto& r) {
        Subject subject;
        if constexpr (requires { r.uid; }) subject.uid = r.uid;
        if constexpr (requires { r.heir; }) subject.heir = r.heir;
        if constexpr (requires { r.id; }) subject.name = r.id;
        if constexpr (requires { r.name; }) subject.name = r.name;
        if constexpr (requires { r.by; }) subject = {r.by.uid, {}, r.by.id};
        if constexpr (requires { r.message->receiver; }) subject.name = "to " + r.message->receiver;
        if constexpr (requires { r.receiver; }) subject.name = "resolve for " + r.receiver;
        return subject;
      },
      request);
}

/// The pause doubles, because it is as long as all earlier ones together.
Duration pause_of(const Ticket& ticket, Time now) {
  return std::clamp<Duration>(now - std::min(ticket.refused_since, now), 50ms, 1s);
}

}  // namespace

void ParkedRequests::add(LineNumber line, Asked asked) {
  auto subject = subject_of(asked.request);
  for (const auto& uid : {subject.uid, subject.heir})
    if (uid) by_uid_[uid] = line;
  if (!subject.name.empty()) by_name_[std::move(subject.name)] = line;
  lines_.at(line).requests.push_back(std::move(asked));
}

ParkedRequests::LineNumber ParkedRequests::open(Asked asked, std::string why, Time now) {
  asked.ticket.refused_since = std::min(asked.ticket.refused_since, now);
  asked.ticket.is_probe = false;
  lines_[++last_].why = std::move(why);
  add(last_, std::move(asked));
  return last_;
}

std::vector<Asked> ParkedRequests::close(LineNumber number) {
  auto line = std::move(lines_.at(number));
  lines_.erase(number);
  const auto listed = locked_.erase({line.retry_at, number}) + refused_.erase(number);
  PH_CHECK(listed == 1);
  for (const auto& asked : line.requests) {
    const auto subject = subject_of(asked.request);
    by_uid_.erase(subject.uid);
    by_uid_.erase(subject.heir);
    by_name_.erase(subject.name);
  }
  return std::move(line.requests);
}

void ParkedRequests::park_locked(Asked asked, std::string why, Time now) {
  constexpr Duration kPauseForEach = 200us;  // so that very many locked rows leave time for the others
  const auto at = now + std::max(pause_of(asked.ticket, now), kPauseForEach * std::ssize(locked_));
  const auto line = open(std::move(asked), std::move(why), now);
  lines_.at(line).retry_at = at;
  locked_.emplace(at, line);
}

/// Probes take at most a fifth of the store's time. The pause is limited, because `took` includes any time
/// for which this process was paused.
void ParkedRequests::park_refused(Asked asked, std::string why, Time now, Duration took) {
  constexpr Duration kLongestPause = 20s;
  if (refused_.empty() || asked.ticket.is_probe)
    next_probe_ = now + std::clamp(4 * took, pause_of(asked.ticket, now), kLongestPause);
  refused_.insert(open(std::move(asked), std::move(why), now));
}

/// A request that must follow several lines joins them into one.
bool ParkedRequests::hold_if_behind(Request& request, Ticket& ticket) {
  if (lines_.empty()) return false;
  const auto subject = subject_of(request);
  LineNumber line = 0;
  const auto follow = [&](const auto& index, const auto& key) {
    const auto found = index.find(key);
    if (found == index.end()) return;
    if (line == 0) line = found->second;
    if (line == found->second) return;
    for (auto& asked : close(found->second)) add(line, std::move(asked));
  };
  follow(by_uid_, subject.uid);
  follow(by_uid_, subject.heir);
  follow(by_name_, subject.name);
  if (line != 0) add(line, {std::move(request), std::move(ticket)});
  return line != 0;
}

Time ParkedRequests::next_retry() const {
  return std::min(locked_.empty() ? kNever : locked_.begin()->first, refused_.empty() ? kNever : next_probe_);
}

void ParkedRequests::release(LineNumber line, std::deque<Asked>& queue) {
  auto requests = close(line);
  std::move(requests.rbegin(), requests.rend(), std::front_inserter(queue));
}

void ParkedRequests::release_due(Time now, std::deque<Asked>& queue) {
  constexpr Duration kTogether = 25ms;  // lines that are due soon share the batch
  if (now < next_retry()) return;
  while (!locked_.empty() && locked_.begin()->first <= now + kTogether)
    release(locked_.begin()->second, queue);
  if (refused_.empty() || now < next_probe_) return;
  release(*refused_.begin(), queue);
  queue.front().ticket.is_probe = true;
}

void ParkedRequests::release_refused(std::deque<Asked>& queue) {
  while (!refused_.empty()) release(*refused_.rbegin(), queue);
}

std::vector<Refused> ParkedRequests::lasting(Time now) const {
  std::vector<Refused> out;
  for (const auto& [number, line] : lines_) {
    const auto& first = line.requests.front();
    if (now - first.ticket.refused_since < 2s) continue;
    auto subject = subject_of(first.request);
    out.push_back({subject.uid, subject.uid ? std::move(subject.name) : std::string(), line.why});
  }
  std::ranges::sort(out, {}, &Refused::uid);
  return out;
}

}  // namespace processhub::store
