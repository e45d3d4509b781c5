#include "tools/hubd/metrics_server.hpp"

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

#include <algorithm>
#include <cstdlib>
#include <limits>
#include <map>
#include <utility>

#include "core/base/text/shown_text.hpp"
#include "core/base/text/strings.hpp"
#include "core/worker/worker_thread.hpp"
#include "processhub/metrics.hpp"

namespace processhub::hubd {
namespace {

bool leaves(const Hub& hub) {
  const auto nodes = hub.nodes();
  const auto self =
      std::find_if(nodes.begin(), nodes.end(), [&](const auto& n) { return n.id == hub.node(); });
  return self == nodes.end() || self->state == NodeState::leaving || self->state == NodeState::left;
}

std::string why_not_ready(const Hub& hub) {
  if (!hub.termination_reason().empty()) return "has ended";
  if (!hub.status().joined) return "is joining its cluster";
  if (leaves(hub)) return "is draining";
  if (hub.is_partitioned()) return "has no quorum";
  if (hub.nodes().size() == 1 && hub.metrics().value("processhub_alone") > 0)
    return "runs alone: none of its seeds has led to another node";
  return {};
}

std::string named(const Hub& hub) { return "hub '" + hub.hub_id() + "'"; }

}  // namespace

/// A lock that nobody has cannot be ended: the hub says so, at once, whatever waits in its queue.
Pulse::Pulse(std::vector<Hub>& hubs) {
  for (auto& hub : hubs) answers_.push_back(hub.unlock(0));
}

bool Pulse::answered(std::chrono::milliseconds time) const {
  const auto until = std::chrono::steady_clock::now() + time;
  return std::all_of(answers_.begin(), answers_.end(), [&](const auto& answer) {
    const auto left = std::max(until - std::chrono::steady_clock::now(), std::chrono::nanoseconds(0));
    const auto said = answer.wait_for(left);
    return said &&
           said->error().code != ErrorCode::overloaded;  // that is said on behalf of a loop that is behind
  });
}

std::string why_not_live(std::vector<Hub>& hubs, std::chrono::milliseconds time) {
  if (!Pulse(hubs).answered(time)) return "a hub's loop does not answer";
  constexpr auto kMost = runtime::kMostReplacedThreads;
  for (const auto& hub : hubs)
    if (hub.metrics().value("processhub_pool_threads_replaced") >= kMost)
      return named(hub) + ": " + std::to_string(kMost) + " threads are held by handlers that do not return";
  return {};
}

bool have_joined(const std::vector<Hub>& hubs) {
  return std::all_of(hubs.begin(), hubs.end(), [](const Hub& hub) { return hub.status().joined; });
}

std::string why_not_ready(const std::vector<Hub>& hubs) {
  for (const auto& hub : hubs)
    if (const auto why = why_not_ready(hub); !why.empty()) return named(hub) + " " + why;
  return {};
}

std::string summary(const std::vector<Hub>& hubs) {
  return listed(hubs, [](const Hub& hub) {
    const auto status = hub.status();
    const auto why = why_not_ready(hub);
    return named(hub) + (why.empty() ? "" : " " + why) + ": nodes " + std::to_string(hub.nodes().size()) +
           ", children here " + std::to_string(status.children_local) + " of " +
           std::to_string(status.children_total);
  });
}

namespace {

using prometheus::ClientMetric;
using prometheus::MetricFamily;

prometheus::MetricType type_of(MetricKind kind) {
  if (kind == MetricKind::counter) return prometheus::MetricType::Counter;
  return kind == MetricKind::gauge ? prometheus::MetricType::Gauge : prometheus::MetricType::Histogram;
}

/// Prometheus wants each bucket with all below it.
ClientMetric::Histogram histogram_of(const MetricSeries& series) {
  ClientMetric::Histogram out;
  for (std::size_t i = 0; i < series.buckets.size(); ++i) {
    out.sample_count += series.buckets[i];
    const auto bound = i < series.bounds.size() ? series.bounds[i] : std::numeric_limits<double>::infinity();
    out.bucket.push_back({out.sample_count, bound});
  }
  out.sample_sum = series.value;
  return out;
}

/// Prometheus rejects a whole scrape that is not UTF-8, and a child's id may be any bytes.
std::string label_value(std::string_view text) {
  return is_utf8(text) ? std::string(text) : shown_text(text);
}

ClientMetric series_of(const MetricSeries& series, MetricKind kind, const Metrics& of) {
  ClientMetric out;
  out.label.push_back({"hub", label_value(of.hub_id)});
  out.label.push_back({"node", label_value(of.node.name())});
  for (const auto& [name, value] : series.labels) out.label.push_back({name, label_value(value)});
  if (kind == MetricKind::counter) out.counter.value = series.value;
  if (kind == MetricKind::gauge) out.gauge.value = series.value;
  if (kind == MetricKind::histogram) out.histogram = histogram_of(series);
  return out;
}

/// One family of each name, though several hubs have it.
std::vector<MetricFamily> families_of(const std::vector<Metrics>& hubs) {
  std::map<std::string, MetricFamily> families;
  for (const auto& hub : hubs) {
    for (const auto& metric : hub.all) {
      auto& family = families[metric.name];
      family.name = metric.name;
      family.help = metric.help;
      family.type = type_of(metric.kind);
      for (const auto& series : metric.series) family.metric.push_back(series_of(series, metric.kind, hub));
    }
  }
  std::vector<MetricFamily> out;
  out.reserve(families.size());
  for (auto& [name, family] : families) out.push_back(std::move(family));
  return out;
}

http::Response verdict(const std::string& wrong) {
  return wrong.empty() ? http::plain(http::kOk, "ok") : http::plain(http::kUnavailable, wrong);
}

http::Response answer(const Reports& reports, const http::Request& request) {
  if (!request.only_reads())
    return http::plain(http::kNotAllowed, "this port is read-only").with("Allow", "GET, HEAD");
  if (request.path == "/live") return verdict(reports.live());
  if (request.path == "/ready") return verdict(reports.ready());
  if (request.path != "/metrics" && !request.path.starts_with("/metrics/"))
    return http::plain(http::kNotFound, "unknown path; the paths are /metrics, /live and /ready");
  return {http::kOk, "text/plain; version=0.0.4; charset=utf-8",
          prometheus::TextSerializer().Serialize(families_of(reports.metrics()))};
}

}  // namespace

Result<http::Server> serve_metrics(const std::string& address, Reports reports) {
  const auto colon = address.rfind(':');
  const auto host = address.starts_with('[') ? address.substr(1, colon - 2) : address.substr(0, colon);
  const auto port = static_cast<std::uint16_t>(std::strtoul(&address[colon + 1], nullptr, 10));
  auto server = http::Server::start(
      host, port, [reports = std::move(reports)](const auto& request) { return answer(reports, request); });
  if (!server) return {server.error().code, "metrics: " + server.error().message};
  return server;
}

}  // namespace processhub::hubd
