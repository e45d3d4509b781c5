#include "core/worker/figures/slow_calls.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace processhub::runtime {

Duration SlowCalls::rank(Ranking& ranking, const std::shared_ptr<const Call>& call,
                         Duration (Breakdown::*time)() const) {
  const auto time_of = [time](const auto& one) { return (one->times.*time)(); };
  ranking.insert(std::ranges::upper_bound(ranking, time_of(call), std::greater(), time_of), call);
  if (ranking.size() > kKept) ranking.pop_back();
  return ranking.size() == kKept ? time_of(ranking.back()) : Duration();
}

void SlowCalls::note(Call call) {
  const auto shared = std::make_shared<const Call>(std::move(call));
  const LockGuard lock(mutex_);
  if (shared->ended >= period_ends_.load()) {
    previous_ = std::exchange(current_, {});
    period_ends_ = shared->ended + kPeriod;
  }
  least_total_ = rank(current_.by_total, shared, &Breakdown::total);
  least_own_ = rank(current_.by_own, shared, &Breakdown::own);
}

std::vector<SlowCalls::Call> SlowCalls::read(Time now) const {
  const LockGuard lock(mutex_);
  std::vector<Call> all;
  for (const auto* period : {&current_, &previous_}) {
    for (const auto& call : period->by_total) all.push_back(*call);
    for (const auto& call : period->by_own)
      if (std::ranges::count(period->by_total, call) == 0) all.push_back(*call);
  }
  std::erase_if(all, [&](const Call& call) { return now - call.ended > 2 * kPeriod; });
  return all;
}

}  // namespace processhub::runtime
