#include "tools/zmq-monitor/bus/flows_view.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <tuple>

#include "core/base/text/shown_text.hpp"
#include "tools/hubctl/forms/tables.hpp"
#include "tools/zmq-monitor/bus/topics_view.hpp"

namespace processhub::monitor {

namespace {

using Flow = std::tuple<std::string, std::string, std::string>;  ///< way, type, other
using End = std::pair<std::string, std::string>;                 ///< kind, name

std::map<Flow, double> counts_between(const ClusterLook& before, const ClusterLook& now, std::size_t answer) {
  std::map<Flow, double> all;
  for (const auto& node : now.nodes) {
    const auto& earlier = earlier_answer(before, node, answer);
    if (!earlier.contains("flows")) continue;
    std::map<Flow, double> own;
    for (const auto& [look, sign] : {std::pair(&node.answer(answer), 1), std::pair(&earlier, -1)})
      for (const auto& one : list_in(*look, "flows"))
        own[{one.value("way", ""), one.value("type", ""), one.value("other", "")}] +=
            sign * one.value("count", 0.0);
    for (const auto& [flow, count] : own)
      if (count > 0) all[flow] += count;
  }
  return all;
}

std::string prefix_of(const std::string& topic) { return topic.substr(0, topic.find('.')) + ".>"; }

/// The prefixes with so many topics that each would only hide the picture, as with one topic for each user.
std::set<std::string> crowded_prefixes(const std::map<Flow, double>& counts) {
  constexpr std::size_t kMostTopics = 5;
  std::map<std::string, std::set<std::string>> topics;
  std::set<std::string> crowded;
  for (const auto& [flow, count] : counts) {
    const auto& [way, type, topic] = flow;
    if (!way.ends_with("_topic")) continue;
    auto& alike = topics[prefix_of(topic)];
    alike.insert(topic);
    if (alike.size() > kMostTopics || topic == prefix_of(topic)) crowded.insert(prefix_of(topic));
  }
  return crowded;
}

std::string name_of(const Json& edge, const std::string& end) {
  const auto kind = edge.value(end + "_kind", "");
  const auto name = shown_text(edge.value(end, ""));
  return kind == "outside" ? "(programs, clients)"
         : kind != "type"  ? kind + " " + name
         : name.empty()    ? "(unknown ids)"
                           : name;
}

}  // namespace

Json flows_view(const ClusterLook& before, const ClusterLook& now, double seconds, std::size_t answer) {
  const auto counts = counts_between(before, now, answer);
  const auto crowded = crowded_prefixes(counts);
  std::map<std::pair<End, End>, double> edges;
  std::map<std::string, double> handled;
  std::map<std::string, double> from_workers;
  for (const auto& [flow, count] : counts) {
    const auto& [way, type, other] = flow;
    const End worker("type", type);
    const End topic("topic", crowded.contains(prefix_of(other)) ? prefix_of(other) : other);
    if (way == "handled") handled[type] += count;
    if (way == "to_type") from_workers[other] += count;
    if (way == "to_type" || way == "to_tag")
      edges[{worker, End(way == "to_tag" ? "tag" : "type", other)}] += count;
    if (way == "to_topic") edges[{worker, topic}] += count;
    if (way == "from_topic") edges[{topic, worker}] += count;
  }
  constexpr double kSamplingError = 0.2;
  for (const auto& [type, count] : handled)
    if (const auto rest = count - from_workers[type]; rest > kSamplingError * count)
      edges[{End("outside", ""), End("type", type)}] = rest;
  auto out = Json::array();
  for (const auto& [ends, count] : edges)
    out.push_back({{"from", ends.first.second},
                   {"from_kind", ends.first.first},
                   {"to", ends.second.second},
                   {"to_kind", ends.second.first},
                   {"per_s", count / std::max(seconds, 1e-3)}});
  std::stable_sort(out.begin(), out.end(),
                   [](const Json& a, const Json& b) { return a.at("per_s") > b.at("per_s"); });
  return out;
}

void print_flows(std::ostream& out, const Json& edges) {
  if (edges.empty())
    return static_cast<void>(out << "no worker has sent or handled a message in this second\n");
  hubctl::TextTable table({"FROM", "TO", "MESSAGES/s"});
  for (const auto& edge : edges)
    table.add({name_of(edge, "from"), name_of(edge, "to"),
               std::to_string(std::llround(std::max(edge.value("per_s", 0.0), 1.0)))});
  table.print(out);
}

}  // namespace processhub::monitor
