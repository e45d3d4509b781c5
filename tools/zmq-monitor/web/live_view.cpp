#include "tools/zmq-monitor/web/live_view.hpp"

#include <algorithm>
#include <utility>

namespace processhub::monitor {

namespace {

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
    add_times(row, same_node(of.before, node), node, of.seconds);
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

}  // namespace

Json live_view(const Examination& of) {
  std::string hub;
  for (const auto& node : of.now.nodes)
    if (hub.empty()) hub = node.answer(kStatus).value("hub", "");
  return {{"time_us", of.now_us},      {"hub", hub},
          {"nodes", rows_of(of)},      {"links", links_of(of.now)},
          {"moves", moves_of(of.now)}, {"findings", to_json(diagnose(of))}};
}

}  // namespace processhub::monitor
