#include "core/runtime/operate/figure_history.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <functional>
#include <set>

#include "core/runtime/operate/hub_metrics.hpp"
#include "core/runtime/operate/watched_figures.hpp"

namespace processhub::runtime::figure_history_test {
namespace {

using namespace std::chrono_literals;
using Names = std::vector<std::string>;

constexpr std::uint64_t kMiB = 1 << 20;

Metrics metrics_with(const std::function<void(MetricSources&)>& change) {
  const protocol::ClusterSnapshot cluster;
  const HubConfig config;
  MetricSources sources{.cluster = cluster, .config = config, .store = store::StoreLoad()};
  change(sources);
  return make_metrics(sources);
}

/// Samples every five seconds.
std::vector<FigureFinding> findings_after(
    int seconds, const std::function<void(MetricSources&, std::uint64_t second)>& change) {
  FigureHistory history{Time()};
  for (int second = 5; second <= seconds; second += 5)
    history.note(metrics_with([&](MetricSources& sources) { change(sources, second); }),
                 Time(std::chrono::seconds(second)));
  return history.findings();
}

Names checks_of(const std::vector<FigureFinding>& findings) {
  Names out;
  for (const auto& one : findings) out.push_back(one.check);
  return out;
}

TEST_CASE("figures: every counter of losses or refusals feeds a finding") {
  // A new counter belongs here or into loss_figures(). The outcomes of work have rules of their own.
  const std::set<std::string> no_losses{"locks_freed",
                                        "member_changes",
                                        "moves",
                                        "calls",
                                        "messages",
                                        "resends",
                                        "turns",
                                        "handled",
                                        "worker_crashes",
                                        "native_crashes",
                                        "workers_stuck",
                                        "inline_overruns",
                                        "thread_cpu_seconds",
                                        "process_cpu_seconds",
                                        "host_restarts",
                                        "message_handled",
                                        "message_errors",
                                        "failed_starts",
                                        "workflows_ended",
                                        "gateway_responses",
                                        "store_requests",
                                        "topic_published",
                                        "topic_delivered",
                                        "entity_activations",
                                        "entities_expired"};
  const std::set<std::string> no_lost_series{"exported", "first", "repeated"};
  const auto metrics = metrics_with([](MetricSources&) {});
  for (const auto& metric : metrics.all) {
    const auto name = metric.name.substr(std::string_view("processhub_").size());
    if (metric.kind != MetricKind::counter || no_losses.contains(name.substr(0, name.rfind("_total"))))
      continue;
    CAPTURE(name);
    REQUIRE_FALSE(metric.series.empty());
    for (const auto& series : metric.series) {
      const auto label = series.labels.empty() ? std::string() : series.labels.front().second;
      CAPTURE(label);
      const auto covers = [&](const LossFigure& one) {
        return one.series.metric == name && (one.series.label.empty() || one.series.label == label);
      };
      CHECK((no_lost_series.contains(label) || std::ranges::any_of(loss_figures(), covers)));
    }
  }
  const auto exists = [&](Series series) {
    return series.metric.empty() || metrics.find("processhub_" + std::string(series.metric)) != nullptr;
  };
  for (const auto& figure : loss_figures()) CHECK_MESSAGE(exists(figure.series), figure.series.metric);
  for (const auto& figure : level_figures())
    CHECK_MESSAGE((exists(figure.used) && exists(figure.limit) && exists(figure.available)), figure.name);
}

TEST_CASE("figures: a loss is reported for a minute, with its age") {
  const auto lose = [](MetricSources& sources, std::uint64_t second) {
    sources.meters.core.publications_refused = second >= 20 ? 7 : 0;
  };
  CHECK(findings_after(15, lose).empty());
  const auto found = findings_after(50, lose);
  REQUIRE(checks_of(found) == Names{"publications_refused"});
  CHECK(found[0].text.starts_with("7 publications"));
  CHECK(found[0].ago == 30s);
  CHECK_FALSE(found[0].is_routine);
  CHECK(findings_after(90, lose).empty());
}

TEST_CASE("figures: a possible loss of publications is routine, because planned moves cause it") {
  const auto found = findings_after(
      10, [](MetricSources& sources, std::uint64_t) { sources.meters.core.topic_gaps[0] = 3; });
  REQUIRE(checks_of(found) == Names{"publications_uncertain"});
  CHECK(found[0].is_routine);
}

TEST_CASE("figures: a limit is near by its share, unless gigabytes are left") {
  const auto with = [](ProcessUse use) {
    return checks_of(
        findings_after(5, [&](MetricSources& sources, std::uint64_t) { sources.process = use; }));
  };
  CHECK(with({.open_files = 790, .open_files_limit = 1'000}).empty());
  CHECK(with({.open_files = 800, .open_files_limit = 1'000}) == Names{"near_limit"});
  CHECK(with({.memory = 900 * kMiB, .memory_available = 100 * kMiB}) == Names{"near_limit"});
  CHECK(with({.memory = 900 * kMiB}).empty());
  CHECK(with({.disk_used = 950'000 * kMiB, .disk_available = 50'000 * kMiB}).empty());
}

TEST_CASE(
    "figures: steady growth counts if the limit is half an hour away, but a step or a warm-up does not") {
  const auto with = [](const std::function<std::uint64_t(std::uint64_t)>& files) {
    return checks_of(findings_after(50, [&](MetricSources& sources, std::uint64_t second) {
      sources.process = {.open_files = 100 + files(second), .open_files_limit = 10'000};
    }));
  };
  CHECK(with([](std::uint64_t second) { return 10 * second; }) == Names{"steady_growth"});
  CHECK(with([](std::uint64_t second) { return second; }).empty());
  CHECK(with([](std::uint64_t second) { return second > 30 ? 5'000 : 0; }).empty());
  CHECK(with([](std::uint64_t second) { return 5'000 - 25'000 / second; }).empty());
}

TEST_CASE("figures: this process has files, memory and room") {
  const auto use = read_process_use("sqlite:/");
  CHECK(use.open_files > 0);
  CHECK(use.open_files < use.open_files_limit);
  CHECK(use.memory > kMiB);
  CHECK(use.memory_available > 0);
  CHECK(use.disk_available > 0);
  CHECK(read_process_use("postgresql:///db").disk_available == 0);
}

}  // namespace
}  // namespace processhub::runtime::figure_history_test
