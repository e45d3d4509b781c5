#include "core/store/parked_requests.hpp"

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

template <class T>
bool has(const std::vector<T>& all, const T& one) {
  return std::ranges::find(all, one) != all.end();
}

}  // namespace

void ParkedRequests::add(Line& line, Asked asked) {
  const auto subject = subject_of(asked.request);
  for (const auto& uid : {subject.uid, subject.heir})
    if (uid && !has(line.uids, uid)) line.uids.push_back(uid);
  if (!subject.name.empty() && !has(line.names, subject.name)) line.names.push_back(subject.name);
  line.requests.push_back(std::move(asked));
}

void ParkedRequests::park(Asked refused, std::string why, Clock::time_point now, Clock::duration took) {
  if (empty()) {
    pause_ = {};
    pause(now, took);
  }
  add(lines_.emplace_back(Line{.why = std::move(why), .since = now}), std::move(refused));
}

bool ParkedRequests::hold_if_behind(Asked& asked) {
  if (empty()) return false;
  const auto subject = subject_of(asked.request);
  const auto line = std::ranges::find_if(lines_, [&](const Line& one) {
    return has(one.uids, subject.uid) || has(one.uids, subject.heir) || has(one.names, subject.name);
  });
  if (line == lines_.end()) return false;
  add(*line, std::move(asked));
  return true;
}

/// Retries take at most a fifth of the store's time.
void ParkedRequests::pause(Clock::time_point now, Clock::duration took) {
  pause_ = std::clamp<Clock::duration>(2 * pause_, 50ms, 1s);
  retry_at_ = now + std::max(pause_, 4 * took);
}

void ParkedRequests::on_refused_again(std::string why, Clock::time_point now, Clock::duration took) {
  PH_CHECK(!empty());
  lines_.front().why = std::move(why);
  lines_.splice(lines_.end(), lines_, lines_.begin());
  pause(now, took);
}

std::deque<Asked> ParkedRequests::release() {
  PH_CHECK(!empty() && !lines_.front().requests.empty());
  lines_.front().requests.pop_front();
  std::deque<Asked> all;
  for (auto& line : std::exchange(lines_, {})) std::ranges::move(line.requests, std::back_inserter(all));
  return all;
}

std::vector<Refused> ParkedRequests::lasting(Clock::time_point now) const {
  std::vector<Refused> out;
  for (const auto& line : lines_) {
    if (now - line.since < 2s) continue;
    auto subject = subject_of(line.requests.front().request);
    out.push_back({subject.uid, subject.uid ? std::move(subject.name) : std::string(), line.why});
  }
  std::ranges::sort(out, {}, &Refused::uid);
  return out;
}

}  // namespace processhub::store
