#include "core/worker/figures/failure_window.hpp"

#include <algorithm>
#include <chrono>

namespace processhub::runtime {

namespace {
constexpr std::chrono::seconds kPeriod{5};
}  // namespace

void FailureWindow::note(Time now, std::string_view cause, bool is_fault,
                         const std::function<std::uint64_t()>& attempts) {
  constexpr std::size_t kMostPeriods = 12;
  constexpr std::size_t kMostCauses = 8;
  if (periods_.empty() || now - periods_.front().began >= kPeriod)
    periods_.push_front({now, std::max<std::uint64_t>(attempts(), 1) - 1});
  if (periods_.size() > kMostPeriods) periods_.pop_back();
  last_ = now;
  auto& period = periods_.front();
  ++period.failures;
  period.faults += is_fault ? 1 : 0;
  auto& causes = period.causes;
  auto found = causes.find(cause);
  if (found == causes.end()) {
    if (causes.size() == kMostCauses)
      causes.erase(std::ranges::min_element(causes, {}, &Causes::value_type::second));
    found = causes.emplace(cause, 0).first;
  }
  ++found->second;
}

std::optional<RecentFailures> FailureWindow::read(Time now, std::uint64_t attempts) const {
  constexpr std::uint64_t kEnough = 10;
  RecentFailures out{.ago = std::max(now - last_, Duration())};
  Causes causes;
  for (const auto& period : periods_) {
    if (now - period.began > std::chrono::minutes(1)) break;
    const bool goes_on = last_ - period.began < out.lasted + 2 * kPeriod;
    if (out.failures >= kEnough && (out.lasted >= kPeriod || !goes_on)) break;
    out.lasted = last_ - period.began;
    out.failures += period.failures;
    out.faults += period.faults;
    // Work that was under way at the first failure was counted before it.
    out.attempts = std::max(attempts - std::min(attempts, period.earlier_attempts), out.failures);
    for (const auto& [cause, count] : period.causes) causes[cause] += count;
  }
  if (causes.empty()) return std::nullopt;
  out.commonest = std::ranges::max_element(causes, {}, &Causes::value_type::second)->first;
  return out;
}

}  // namespace processhub::runtime
