#include "tools/zmq-monitor/web/cluster_watch.hpp"

#include <algorithm>
#include <utility>

#include "tools/zmq-monitor/load/load_views.hpp"
#include "tools/zmq-monitor/view/asking.hpp"

namespace processhub::monitor {

namespace {

constexpr std::size_t kMostMessageRows = 20;

const NodeLook* same_node(const ClusterLook& look, const NodeLook& node) {
  for (const auto& other : look.nodes)
    if (other.name == node.name && other.incarnation == node.incarnation && other.answered()) return &other;
  return nullptr;
}

void add_times(Json& row, const NodeLook* before, const NodeLook& node, double seconds) {
  row["call_p50_ms"] = quantile_between(before, node, "processhub_call_seconds", 0.5);
  row["call_p99_ms"] = quantile_between(before, node, "processhub_call_seconds", 0.99);
  if (before == nullptr || seconds <= 0) {  // a rate of which nothing is known is not 0
    for (const char* rate : {"in_per_s", "out_per_s", "handled_per_s", "calls_per_s"}) row[rate] = nullptr;
    return;
  }
  const auto calls = metric(node, "processhub_calls_total") - metric(*before, "processhub_calls_total");
  row["calls_per_s"] = std::max(0.0, calls) / seconds;
}

Json rows_of(const Examination& of) {
  auto rows = top_view(of.before, of.now, of.seconds);
  for (std::size_t i = 0; i < rows.size(); ++i) {
    const auto& node = of.now.nodes[i];
    auto& row = rows[i];
    row["endpoint"] = node.endpoint;
    if (!node.answered()) continue;
    const auto& status = node.answer(kStatus);
    for (const char* name : {"partitioned", "joined", "version"})
      if (status.contains(name)) row[name] = status.at(name);
    row["up_ms"] = status.value("uptime_ms", 0);
    row["children_total"] = status.value("children_total", 0);
    const auto* before = same_node(of.before, node);
    add_times(row, before, node, of.seconds);
    constexpr const char* kCpu = "processhub_process_cpu_seconds_total";
    const bool has_cpu = before != nullptr && of.seconds > 0 && metric(*before, kCpu) > 0;
    row["cpu"] =
        has_cpu ? Json(std::max(0.0, metric(node, kCpu) - metric(*before, kCpu)) / of.seconds) : Json();
    row["memory"] = metric(node, "processhub_process_memory_bytes");
  }
  return rows;
}

/// A link as the page draws it: "ok", "relayed" or "cut".
Json links_of(const ClusterLook& look) {
  Json out = Json::array();
  for (const auto& link : links_view(look)) {
    const auto peer = link.value("state", "");
    if (peer == "down" || peer == "left" || peer.empty()) continue;
    const bool relayed = link.value("relayed", false);
    out.push_back({{"from", link.value("from", "")},
                   {"to", link.value("peer", "")},
                   {"state", relayed                        ? "relayed"
                             : link.value("session", false) ? "ok"
                                                            : "cut"},
                   {"queued", link.value("queued_data", std::uint64_t{0})}});
  }
  return out;
}

Json moves_of(const ClusterLook& look) {
  Json out = Json::array();
  for (const auto& node : look.nodes) {
    for (const auto& move : node.answer(kInspect).value("moves", Json::array())) {
      // Both ends tell of it; the target's word is the one that leads to the end.
      if (move.value("to", "") == node.name) out.push_back(move);
    }
  }
  return out;
}

Json gateways_of(const Examination& of) {
  constexpr const char* kResponses = "processhub_gateway_responses_total";
  Json out = Json::array();
  for (const auto& node : of.now.nodes) {
    const auto limit = metric(node, "processhub_gateway_connection_limit");
    if (limit == 0) continue;
    const auto* before = same_node(of.before, node);
    Json responses = Json::array();
    for (const auto& series : node.answer(kMetrics).at("metrics").at(kResponses).at("series")) {
      const auto status = series.at("labels").value("status", "");
      const auto total = series.value("value", 0.0);
      auto& row = responses.emplace_back(Json{{"status", status}, {"total", total}, {"per_s", nullptr}});
      if (before != nullptr && of.seconds > 0)
        row["per_s"] = std::max(0.0, total - metric(*before, kResponses, "status", status)) / of.seconds;
    }
    out.push_back({{"node", node.name},
                   {"connections", metric(node, "processhub_gateway_connections")},
                   {"limit", limit},
                   {"streams", metric(node, "processhub_gateway_streams")},
                   {"responses", std::move(responses)}});
  }
  return out;
}

}  // namespace

Json live_view(const Examination& of) {
  std::string hub;
  for (const auto& node : of.now.nodes)
    if (hub.empty()) hub = node.answer(kStatus).value("hub", "");
  return {{"time_us", of.now_us},
          {"hub", hub},
          {"nodes", rows_of(of)},
          {"links", links_of(of.now)},
          {"moves", moves_of(of.now)},
          {"messages", first_rows(messages_view(of.before, of.now, of.seconds), kMostMessageRows)},
          {"hosts", hosts_view(of.now)},
          {"gateways", gateways_of(of)},
          {"findings", to_json(diagnose(of))},
          {"entities", entities_view(of.now)}};
}

namespace {

using Clock = std::chrono::steady_clock;
using hubctl::wall_us;

constexpr std::chrono::milliseconds kEvery{1'000};
constexpr std::uint64_t kEarlierEvents = 60;  // of each node, shown at the beginning
constexpr std::uint32_t kEventsOfALook = 200;
constexpr std::int64_t kRemembered_us = 60'000'000;
constexpr std::size_t kEvents = kMetrics + 1;  // the index of this question's answer
constexpr std::size_t kSlowAnswer = kEvents + 1;
constexpr std::size_t kHotAnswer = kEvents + 2;
constexpr std::size_t kMostLoadRows = 10;
/// A profile slows the workers down, so it runs only from the first to the second of this many looks.
constexpr std::uint64_t kLooksPerProfile = 10;
constexpr std::uint64_t kFromNowOn = ~std::uint64_t{0} >> 1U;

bool is_profiling(std::uint64_t looks) { return looks % kLooksPerProfile == 1; }

Question profile_end(std::uint32_t watcher) {
  return {"hot", {{"watcher", watcher}, {"most", kMostLoadRows}}};
}

Question events_after(std::uint64_t number) {
  return {"events", {{"after", number}, {"limit", kEventsOfALook}}};
}

}  // namespace

ClusterWatch::ClusterWatch(const hubctl::LookOptions& options, WebFeed& feed)
    : options_(options), feed_(feed), lines_(options), thread_([this] { run(); }) {}

ClusterWatch::~ClusterWatch() {
  feed_.close();
  thread_.join();
}

void ClusterWatch::run() {
  while (feed_.wait_for_reader()) {
    const auto next = Clock::now() + kEvery;
    auto now = look();
    if (now)
      publish(std::move(*now));
    else
      feed_.publish_look(hubctl::to_line({{"error", "no node answers"}}));
    if (!feed_.wait_until(next)) break;
    if (feed_.readers() == 0) forget();
  }
  end_profile();
}

/// A node would continue an abandoned profile for 30 seconds.
void ClusterWatch::end_profile() {
  if (!before_ || !is_profiling(looks_)) return;
  lines_.each(before_->nodes, [this](NodeLook&, Client& client) {
    [[maybe_unused]] const auto ended = hubctl::ask(client, profile_end(watcher_), options_.patience);
  });
}

/// Nothing is kept open for nobody; rates begin anew.
void ClusterWatch::forget() {
  end_profile();
  looks_ = 0;
  hot_.clear();
  lines_.close();
  stories_.clear();
  before_.reset();
  feed_.forget();
}

std::optional<ClusterLook> ClusterWatch::look() {
  auto nodes = lines_.members();
  if (!nodes) return std::nullopt;
  auto before = std::exchange(stories_, {});
  for (const auto& node : *nodes) stories_[life_of(node)] = std::move(before[life_of(node)]);
  lines_.each(*nodes,
              [this](NodeLook& node, Client& client) { ask(node, client, stories_.at(life_of(node))); });
  return ClusterLook{std::move(*nodes), {}};
}

void ClusterWatch::ask(NodeLook& node, Client& client, Story& story) {
  auto questions = look_questions();
  questions.push_back(events_after(story.last.value_or(kFromNowOn)));
  questions.push_back({"slow"});
  if (looks_ % kLooksPerProfile == 0) questions.push_back({"hot-begin", {{"watcher", watcher_}}});
  if (is_profiling(looks_)) questions.push_back(profile_end(watcher_));
  hubctl::ask_node(client, node, options_, questions);
  if (!node.answered() || story.last || !node.answers[kEvents].is_object()) return;
  const auto last = node.answers[kEvents].value("last", std::uint64_t{0});
  story.last = last - std::min(last, kEarlierEvents);
  if (auto earlier = hubctl::ask(client, events_after(*story.last), options_.patience))
    node.answers[kEvents] = std::move(*earlier);
}

void ClusterWatch::read_events(const NodeLook& node, Story& story, std::vector<Json>& out) {
  const auto& read = node.answer(kEvents);
  if (!read.contains("events")) return;
  if (const auto missed = read.value("missed", std::uint64_t{0}); missed > 0)
    out.push_back({{"node", node.name},
                   {"time_us", wall_us()},
                   {"part", "journal"},
                   {"level", "warn"},
                   {"text", std::to_string(missed) + " events were missed"},
                   {"children", Json::array()}});
  for (const auto& event : read.at("events")) {
    story.last = event.value("number", std::uint64_t{0});
    story.recent.push_back(event);
    out.push_back(event);
    out.back()["node"] = node.name;
  }
  while (!story.recent.empty() &&
         story.recent.front().value("time_us", std::int64_t{0}) + kRemembered_us < wall_us())
    story.recent.erase(story.recent.begin());
}

void ClusterWatch::publish(ClusterLook&& look) {
  Examination of;
  const auto now = Clock::now();
  of.now_us = wall_us();
  of.seconds = std::chrono::duration<double>(now - std::exchange(looked_, now)).count();
  std::vector<Json> events;
  for (const auto& node : look.nodes) {
    if (!node.answered()) continue;
    const auto known = stories_.find(life_of(node));
    if (known == stories_.end()) continue;  // it has restarted during this poll
    auto& story = known->second;
    read_events(node, story, events);
    of.journals.emplace_back(node.name, Json{{"events", story.recent}});
  }
  if (before_) of.before = std::move(*before_);
  of.now = std::move(look);
  if (is_profiling(looks_++))
    hot_ = first_rows(hot_view(answers_of(of.now, kHotAnswer), "children", "cpu"), kMostLoadRows);
  auto view = live_view(of);
  view["hot"] = hot_;
  view["slow"] = slow_view(answers_of(of.now, kSlowAnswer), kMostLoadRows);
  feed_.publish_look(hubctl::to_line(view));
  std::stable_sort(events.begin(), events.end(), [](const Json& a, const Json& b) {
    return a.value("time_us", std::int64_t{0}) < b.value("time_us", std::int64_t{0});
  });
  std::vector<std::string> lines;
  for (const auto& event : events) lines.push_back(hubctl::to_line(event));
  feed_.publish_events(std::move(lines));
  before_ = std::move(of.now);
}

}  // namespace processhub::monitor
