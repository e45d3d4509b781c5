#include "core/worker/figures/flow_sampler.hpp"

#include <utility>

namespace processhub::runtime {

void FlowSampler::note(Way way, std::string_view type, std::string_view other) {
  constexpr std::size_t kSamplesOfOneWeight = 500;
  const auto weight = weight_.load(std::memory_order_relaxed);
  // By a hash, because a fixed stride would always meet the same step of a repeating exchange.
  if ((seen_.fetch_add(1, std::memory_order_relaxed) * 0x9E3779B97F4A7C15ULL >> 32U) % weight != 0) return;
  const LockGuard lock(mutex_);
  if (clock_() >= until_) {
    is_open_ = false;
    samples_ = {};
    return;
  }
  samples_.emplace_back(Edge(way, type, other), weight);
  if (samples_.size() % kSamplesOfOneWeight == 0) weight_ = 2 * weight_;
}

FlowSampler::Counts FlowSampler::read(const std::function<std::string(const std::string&)>& type_of) {
  constexpr std::size_t kMostExact = 200;
  constexpr std::size_t kMostEdges = 1'000;
  std::vector<std::pair<Edge, std::uint64_t>> samples;
  {
    const LockGuard lock(mutex_);
    if (clock_() >= std::exchange(until_, clock_() + kPatience)) {
      samples_.clear();
      totals_.clear();
    }
    samples.swap(samples_);
    weight_ = 1;
    is_open_ = true;
  }
  for (auto& [edge, weight] : samples)
    if (std::get<Way>(edge) == Way::to_child) std::get<2>(edge) = type_of(std::get<2>(edge));
  const LockGuard lock(mutex_);
  for (auto& [edge, weight] : samples) {
    auto& [way, type, other] = edge;
    const bool is_topic = way == Way::to_topic || way == Way::from_topic;
    if (const auto dot = other.find('.');
        is_topic && dot != std::string::npos && totals_.size() >= kMostExact && !totals_.contains(edge))
      other.replace(dot + 1, std::string::npos, ">");
    if (totals_.size() >= kMostEdges && !totals_.contains(edge)) other = is_topic ? ">" : "";
    totals_[edge] += weight;
  }
  return totals_;
}

}  // namespace processhub::runtime
