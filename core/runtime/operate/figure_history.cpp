#include "core/runtime/operate/figure_history.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>

#include "core/runtime/operate/watched_figures.hpp"

namespace processhub::runtime {

namespace {

using namespace std::chrono_literals;

constexpr Duration kBetweenSamples = 2s;
constexpr Duration kLossesShown = 1min;
constexpr Duration kGrowsFor = 40s;
constexpr Duration kLimitAhead = 30min;
constexpr double kMiB = 1 << 20;
/// A large disk or machine is not short of space at 90 %.
constexpr double kPlentyOfBytes = 2048 * kMiB;
/// Of a queue without a limit.
constexpr double kLeastGrowth = 1'000;
constexpr double kLeastGrowthInBytes = 4 * kMiB;

double value_of(const Metrics& metrics, Series wanted) {
  const auto* metric =
      wanted.metric.empty() ? nullptr : metrics.find("processhub_" + std::string(wanted.metric));
  if (metric == nullptr) return 0;
  double sum = 0;
  for (const auto& series : metric->series)
    if (wanted.label.empty() || (!series.labels.empty() && series.labels.front().second == wanted.label))
      sum += series.value;
  return sum;
}

std::string rounded(double value) { return std::to_string(std::llround(value)); }
std::string amount(const LevelFigure& figure, double value) {
  return figure.is_bytes ? rounded(value / kMiB) + " MiB" : rounded(value);
}
double in_seconds(Duration time) { return std::chrono::duration<double>(time).count(); }

}  // namespace

FigureHistory::FigureHistory(Time start)
    : samples_{
          {start, std::vector<double>(loss_figures().size()), std::vector<Level>(level_figures().size())}} {}

void FigureHistory::note(const Metrics& metrics, Time now) {
  Sample sample{now};
  for (const auto& figure : loss_figures()) sample.losses.push_back(value_of(metrics, figure.series));
  for (const auto& figure : level_figures()) {
    const auto used = value_of(metrics, figure.used);
    const auto available = value_of(metrics, figure.available);
    sample.levels.push_back({used, available > 0 ? used + available : value_of(metrics, figure.limit)});
  }
  const LockGuard lock(mutex_);
  if (now < samples_.back().time) return;  // another thread has read newer metrics
  if (samples_.size() > 1 && samples_.back().time - samples_[samples_.size() - 2].time < kBetweenSamples)
    samples_.pop_back();
  samples_.push_back(std::move(sample));
  while (now - samples_.front().time > 2 * kLossesShown) samples_.pop_front();
}

std::vector<FigureFinding> FigureHistory::findings() const {
  std::vector<FigureFinding> out;
  const LockGuard lock(mutex_);
  for (std::size_t figure = 0; figure < loss_figures().size(); ++figure) add_loss(figure, out);
  for (std::size_t figure = 0; figure < level_figures().size(); ++figure) add_level(figure, out);
  return out;
}

void FigureHistory::add_loss(std::size_t figure, std::vector<FigureFinding>& out) const {
  const auto& [series, check, text, advice, is_routine] = loss_figures()[figure];
  const auto& last = samples_.back();
  const auto total = last.losses[figure];
  const auto recent =
      std::ranges::find_if(samples_, [&](const Sample& one) { return last.time - one.time <= kLossesShown; });
  const auto lost = total - (recent == samples_.begin() ? recent : std::prev(recent))->losses[figure];
  if (text.empty() || lost <= 0) return;
  const auto seen =
      std::ranges::find_if(samples_, [&](const Sample& one) { return one.losses[figure] == total; });
  out.push_back({std::string(check), rounded(lost) + " " + std::string(text), std::string(advice),
                 last.time - seen->time, is_routine});
}

/// It has grown in each quarter of the time, and by similar amounts. That excludes a single step, and a
/// warm-up.
const FigureHistory::Sample* FigureHistory::start_of_growth(std::size_t figure) const {
  const auto& last = samples_.back();
  const auto sample_before = [newest = samples_.rbegin(), end = samples_.rend(), &last](Duration age) {
    return std::find_if(newest, end, [&](const Sample& one) { return last.time - one.time >= age; });
  };
  const auto first = sample_before(kGrowsFor);
  if (first == samples_.rend()) return nullptr;
  const auto growth = last.levels[figure].used - first->levels[figure].used;
  const auto* later = &last;
  for (int quarter = 1; quarter <= 4; ++quarter) {
    const auto& earlier = *sample_before((last.time - first->time) * quarter / 4);
    if (later->levels[figure].used - earlier.levels[figure].used <= std::max(growth / 10, 0.0))
      return nullptr;
    later = &earlier;
  }
  return &*first;
}

void FigureHistory::add_level(std::size_t figure, std::vector<FigureFinding>& out) const {
  const auto& what = level_figures()[figure];
  const auto [used, limit] = samples_.back().levels[figure];
  const auto text =
      std::string(what.name) + ": " + amount(what, used) + (limit > 0 ? " of " + amount(what, limit) : "");
  if (limit > 0 && what.near > 0 && used >= what.near * limit &&
      (!what.is_bytes || limit - used < kPlentyOfBytes))
    return out.push_back({"near_limit", text + " are in use", std::string(what.advice)});
  const auto* first = start_of_growth(figure);
  if (first == nullptr) return;
  const auto growth = used - first->levels[figure].used;
  const auto seconds = in_seconds(samples_.back().time - first->time);
  const bool is_serious = limit > 0 ? growth / seconds * in_seconds(kLimitAhead) >= limit - used
                                    : growth >= (what.is_bytes ? kLeastGrowthInBytes : kLeastGrowth);
  if (is_serious)
    out.push_back(
        {"steady_growth",
         text + ", after a steady growth by " + amount(what, growth) + " in " + rounded(seconds) + " s",
         std::string(what.advice)});
}

}  // namespace processhub::runtime
