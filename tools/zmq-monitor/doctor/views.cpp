#include "tools/zmq-monitor/doctor/views.hpp"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>

#include "tools/zmq-monitor/doctor/findings.hpp"

namespace processhub::monitor {

namespace {

/// How a node sees another one; empty: it does not know it.
std::string seen_state(const NodeLook& by, const std::string& name) {
  std::string state;
  for (const auto& peer : by.answer(kInspect).value("peers", Json::array())) {
    if (peer.value("name", "") != name) continue;
    const auto now = peer.value("state", "");
    const bool dead = now == "down" || now == "left";
    if (state.empty() || !dead) state = now;  // earlier lives of the name count only if there is no other
  }
  return state;
}

bool reaches(const std::string& state) { return state == "up" || state == "leaving" || state == "joining"; }

std::string holders_of(const Json& inside) {
  std::string out;
  for (const auto& lock : inside.value("locks", Json::array()))
    out += (out.empty() ? "" : ",") + lock.value("holder", "?");
  return out;
}

/// Where the peer of a link publishes.
std::string publisher_of(const Json& inside, const Json& link) {
  for (const auto& peer : inside.value("peers", Json::array())) {
    if (peer.value("name", "") == link.value("peer", "") &&
        peer.value("incarnation", std::uint64_t{0}) == link.value("incarnation", std::uint64_t{0}))
      return peer.value("publisher", "");
  }
  return {};
}

const Json& metrics_in(const NodeLook& node) {
  const auto& answer = node.answer(kMetrics);
  return answer.contains("metrics") ? answer.at("metrics") : answer;
}

/// The only series of a histogram; null if the node does not know it.
Json histogram(const NodeLook& node, const std::string& name) {
  const auto& metrics = metrics_in(node);
  const auto found = metrics.find(name);
  if (found == metrics.end() || found->at("series").empty()) return nullptr;
  return found->at("series").front();
}

Json top_row(const NodeLook& node, const NodeLook* before, double seconds) {
  Json row{{"node", node.name},
           {"state", node.state},
           {"incarnation", node.incarnation},
           {"endpoint", node.endpoint}};
  if (!node.answered()) {
    row["error"] = node.error;
    return row;
  }
  if (before != nullptr && !before->answered()) before = nullptr;
  const auto rate = [&](const char* name, const char* label, const char* of) {
    if (before == nullptr || seconds <= 0) return 0.0;
    return std::max(0.0, (metric(node, name, label, of) - metric(*before, name, label, of)) / seconds);
  };
  const auto& inside = node.answer(kInspect);
  row["locked_by"] = holders_of(inside);
  row["frozen"] = inside.value("frozen", false);
  row["drained"] = inside.value("drained", false);
  row["children"] = node.answer(kStatus).value("children_local", 0);
  row["uptime_ms"] = node.answer(kStatus).value("uptime_ms", std::uint64_t{0});
  row["lag_ms"] = quantile_between(before, node, "processhub_loop_lag_seconds", 0.99);
  row["mailbox"] = metric(node, "processhub_mailbox_waiting");
  row["in_per_s"] = rate("processhub_messages_total", "direction", "in");
  row["out_per_s"] = rate("processhub_messages_total", "direction", "out");
  row["handled_per_s"] = rate("processhub_handled_total", "", "");
  row["drops"] = metric(node, "processhub_drops_total") - metric(node, "processhub_refused_casts_total");
  row["gaps"] = metric(node, "processhub_gaps_total");
  row["round_trip_ms"] = static_cast<double>(node.round_trip.count()) / 1000;
  return row;
}

}  // namespace

Json entities_view(const ClusterLook& look) {
  Json out{{"active", 0}, {"stored", 0}, {"messages", 0}, {"oldest_ms", 0}, {"dead_letters", 0}};
  for (const auto& node : look.nodes) {
    const auto own = node.answer(kInspect).value("entities", Json::object());
    for (auto& [name, total] : out.items()) {
      const auto before = total.get<std::uint64_t>();
      const auto count = own.value(name, std::uint64_t{0});
      total =
          name == "active" ? before + count : std::max(before, count);  // each node counts the whole store
    }
  }
  return std::ranges::all_of(out, [](const Json& total) { return total == 0; }) ? Json() : out;
}

const std::vector<Question>& look_questions() {
  static const std::vector<Question> kQuestions = {{"status"}, {"inspect"}, {"metrics"}};
  return kQuestions;
}

double metric(const NodeLook& node, const std::string& name, const std::string& label,
              const std::string& of) {
  double sum = 0;
  const auto& metrics = metrics_in(node);
  const auto found = metrics.find(name);
  if (found == metrics.end()) return 0;
  for (const auto& series : found->value("series", Json::array())) {
    if (label.empty() || series.value("labels", Json::object()).value(label, "") == of)
      sum += series.value("value", 0.0);
  }
  return sum;
}

Json quantile_between(const NodeLook* before, const NodeLook& now, const std::string& metric, double q) {
  if (before == nullptr) return nullptr;
  const auto later = histogram(now, metric);
  const auto earlier = histogram(*before, metric);
  if (later.is_null()) return nullptr;
  const auto bounds = later.at("bounds").get<std::vector<double>>();
  auto counts = later.at("buckets").get<std::vector<double>>();
  if (!earlier.is_null() && earlier.at("buckets").size() == counts.size()) {
    for (std::size_t i = 0; i < counts.size(); ++i) counts[i] -= earlier.at("buckets")[i].get<double>();
  }
  double all = 0;
  for (const auto count : counts) all += count;
  if (all <= 0 || bounds.empty()) return nullptr;
  double below = 0;
  for (std::size_t i = 0; i < bounds.size(); ++i) {
    if (below + counts[i] >= q * all && counts[i] > 0) {
      const double low = i == 0 ? 0 : bounds[i - 1];
      return (low + (bounds[i] - low) * (q * all - below) / counts[i]) * 1000;
    }
    below += counts[i];
  }
  return bounds.back() * 1000;
}

Json top_view(const ClusterLook& before, const ClusterLook& now, double seconds) {
  Json out = Json::array();
  for (const auto& node : now.nodes) {
    const auto earlier = std::find_if(before.nodes.begin(), before.nodes.end(), [&](const NodeLook& n) {
      return n.name == node.name && n.incarnation == node.incarnation;
    });
    out.push_back(top_row(node, earlier == before.nodes.end() ? nullptr : &*earlier, seconds));
  }
  return out;
}

Json membership_view(const ClusterLook& look) {
  Json names = Json::array();
  std::set<std::string> known;  // those that died, too: all see them as down
  for (const auto& node : look.nodes)
    if (node.state != "left" && known.insert(node.name).second) names.push_back(node.name);
  Json rows = Json::array();
  Json differences = Json::array();
  for (const auto& node : look.nodes) {
    if (is_gone(node)) continue;
    Json sees = Json::object();
    for (const auto& name : known) {
      if (node.answered()) sees[name] = name == node.name ? "self" : seen_state(node, name);
    }
    rows.push_back({{"node", node.name}, {"sees", std::move(sees)}, {"error", node.error}});
    if (!node.answered()) differences.push_back(node.name + " does not answer: " + node.error);
  }
  for (const auto& a : look.nodes) {
    for (const auto& b : look.nodes) {
      if (&a == &b || is_gone(a) || is_gone(b) || !a.answered() || !b.answered()) continue;
      const auto ab = seen_state(a, b.name);
      if (reaches(ab)) continue;
      const bool one_way = reaches(seen_state(b, a.name));
      differences.push_back(a.name + " sees " + b.name + " as " + (ab.empty() ? "nobody" : ab) +
                            (one_way ? ", but " + b.name + " sees " + a.name + ": the path from " + b.name +
                                           " to " + a.name + " is blocked"
                                     : ""));
    }
  }
  return {{"names", names}, {"rows", rows}, {"differences", differences}};
}

Json locks_view(const ClusterLook& look) {
  Json out = Json::array();
  for (const auto& node : look.nodes) {
    if (!node.answered()) continue;
    const auto& inside = node.answer(kInspect);
    out.push_back({{"node", node.name},
                   {"level", inside.value("level", 0)},
                   {"locks", inside.value("locks", Json::array())},
                   {"waiting", inside.value("waiting", Json::array())}});
  }
  return out;
}

Json hosts_view(const ClusterLook& look) {
  Json out = Json::array();
  for (const auto& node : look.nodes) {
    for (auto host : node.answer(kInspect).value("hosts", Json::array())) {
      host["node"] = node.name;
      out.push_back(std::move(host));
    }
  }
  return out;
}

Json links_view(const ClusterLook& look) {
  Json out = Json::array();
  for (const auto& node : look.nodes) {
    const auto& inside = node.answer(kInspect);
    for (auto link : inside.value("links", Json::array())) {
      link["from"] = node.name;
      link["state"] = seen_state(node, link.value("peer", ""));
      const auto publisher = publisher_of(inside, link);
      for (const auto& socket : inside.value("sockets", Json::array())) {
        const auto kind = socket.value("kind", "");
        if (kind == "link" && socket.value("link", 0) == link.value("link", -1)) link["socket"] = socket;
        if (kind == "subscription" && socket.value("endpoint", "") == publisher)
          link["subscription"] = socket;
      }
      out.push_back(std::move(link));
    }
  }
  return out;
}

Json sockets_view(const ClusterLook& look) {
  Json out = Json::array();
  for (const auto& node : look.nodes) {
    for (auto socket : node.answer(kInspect).value("sockets", Json::array())) {
      const auto kind = socket.value("kind", "");
      if (kind != "incoming" && kind != "subscriber") continue;
      socket["node"] = node.name;
      out.push_back(std::move(socket));
    }
  }
  return out;
}

Json explain_view(const std::string& id, const std::vector<std::pair<std::string, Json>>& answers) {
  Json out{{"id", id}, {"known", false}};
  Json waits = Json::object();
  Json owners = Json::object();
  for (const auto& [node, answer] : answers) {
    if (!answer.is_object() || !answer.value("known", false)) continue;
    if (!out["known"].get<bool>()) out = answer;
    owners[node] = answer.value("owners", Json::array());
    if (const auto why = answer.value("waits", ""); !why.empty()) waits[node] = why;
  }
  out["id"] = id;
  out["owners_by_node"] = owners;
  out["waits"] = waits;
  // "2.1@a/...": what stands behind the dot is how often it was restarted in place.
  Json restarts = Json::object();
  for (const auto& instance : out.value("instances", Json::array())) {
    const auto generation = instance.value("generation", "");
    const auto dot = generation.find('.');
    if (dot == std::string::npos) continue;
    restarts[instance.value("node", "")] = std::atoi(generation.c_str() + dot + 1);
  }
  out["restarts"] = restarts;
  return out;
}

bool is_about(const Json& event, const std::string& subject) {
  if (subject.empty() || event.value("node", "") == subject) return true;
  const auto children = event.value("children", Json::array());
  if (std::find(children.begin(), children.end(), Json(subject)) != children.end()) return true;
  // A node's name stands before its incarnation, "b/1769860800000000", or in quotes.
  const auto text = " " + event.value("text", "");
  return text.find(" " + subject + "/") != std::string::npos ||
         text.find("'" + subject + "'") != std::string::npos;
}

Json timeline_view(const std::string& subject, const std::vector<std::pair<std::string, Json>>& journals) {
  Json out = Json::array();
  for (const auto& [node, journal] : journals) {
    for (auto event : events_of(journal)) {
      event["node"] = node;
      if (is_about(event, subject)) out.push_back(std::move(event));
    }
  }
  std::stable_sort(out.begin(), out.end(), [](const Json& a, const Json& b) {
    return a.value("time_us", std::int64_t{0}) < b.value("time_us", std::int64_t{0});
  });
  return out;
}

}  // namespace processhub::monitor
