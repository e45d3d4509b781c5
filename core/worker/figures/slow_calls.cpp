#include "core/worker/figures/slow_calls.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace processhub::runtime {

void SlowCalls::note(Call call) {
  const LockGuard lock(mutex_);
  if (call.ended >= period_ends_.load()) {
    previous_ = std::exchange(current_, {});
    period_ends_ = call.ended + kPeriod;
  }
  const auto total = [](const Call& one) { return one.times.total(); };
  const auto place = std::ranges::upper_bound(current_, total(call), std::greater(), total);
  current_.insert(place, std::move(call));
  if (current_.size() > kKept) current_.pop_back();
  fastest_kept_ = current_.size() == kKept ? total(current_.back()) : Duration();
}

std::vector<SlowCalls::Call> SlowCalls::read(Time now) const {
  const LockGuard lock(mutex_);
  auto all = current_;
  all.insert(all.end(), previous_.begin(), previous_.end());
  std::erase_if(all, [&](const Call& call) { return now - call.ended > 2 * kPeriod; });
  return all;
}

}  // namespace processhub::runtime
