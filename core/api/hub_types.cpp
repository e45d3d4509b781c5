// Names of the enumerations in <processhub/hub.hpp>.
#include <algorithm>
#include <numeric>

#include "processhub/hub.hpp"
#include "processhub/metrics.hpp"

namespace processhub {

std::string_view to_string(NodeState state) {
  switch (state) {
    case NodeState::joining:
      return "joining";
    case NodeState::up:
      return "up";
    case NodeState::indirect:
      return "indirect";
    case NodeState::suspect:
      return "suspect";
    case NodeState::leaving:
      return "leaving";
    case NodeState::down:
      return "down";
    case NodeState::left:
      return "left";
  }
  return "?";
}

std::string_view to_string(MetricKind kind) {
  switch (kind) {
    case MetricKind::counter:
      return "counter";
    case MetricKind::gauge:
      return "gauge";
    case MetricKind::histogram:
      return "histogram";
  }
  return "?";
}

std::uint64_t MetricSeries::count() const {
  return std::accumulate(buckets.begin(), buckets.end(), std::uint64_t{0});
}

double Metrics::value(std::string_view name, const MetricSeries::Labels& labels) const {
  const auto* metric = find(name);
  if (metric == nullptr) return 0;
  const auto at = std::find_if(metric->series.begin(), metric->series.end(),
                               [&](const MetricSeries& s) { return s.labels == labels; });
  return at == metric->series.end() ? 0 : at->value;
}

}  // namespace processhub
