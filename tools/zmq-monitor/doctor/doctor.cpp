#include "tools/zmq-monitor/doctor/doctor.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <sstream>

#include "tools/zmq-monitor/doctor/findings.hpp"

namespace processhub::monitor {

namespace {

constexpr std::int64_t kSkew_us = 2'000'000;  // clocks may differ by this
constexpr std::uint64_t kLockTooLong_ms = 10'000;
constexpr std::uint64_t kJoins_ms = 10'000;       // a node that starts may take so long
constexpr std::uint64_t kForgotten_ms = 300'000;  // who drains a node restarts it sooner

/// The lines of `theirs` that `ours` has not.
std::string differing_options(const std::string& ours, const std::string& theirs) {
  std::set<std::string> known;
  std::istringstream mine(ours);
  for (std::string line; std::getline(mine, line);) known.insert(line);
  std::string out;
  std::istringstream other(theirs);
  for (std::string line; std::getline(other, line);)
    if (known.count(line) == 0) out += (out.empty() ? "" : ", ") + line;
  return out;
}

void check_others(const Examination& of, Findings& out) {
  const NodeLook* first = nullptr;
  for (const auto& node : of.now.nodes)
    if (first == nullptr && node.answered()) first = &node;
  for (const auto& other : of.now.others) {
    if (!other.answered()) {
      out.critical("unreachable", other.endpoint, "does not answer: " + other.error,
                   "check that the node is running");
      continue;
    }
    const auto name = other.answer(kStatus).value("node", other.endpoint);
    const auto differs = first == nullptr ? std::string()
                                          : differing_options(first->answer(kInspect).value("options", ""),
                                                              other.answer(kInspect).value("options", ""));
    if (differs.empty()) {
      out.critical("another_cluster", name, "runs, but is not a member of this cluster",
                   "give it a seed of this cluster; if it has one, look for refusals in its log");
    } else {
      out.critical("config_differs", name, "has other cluster-wide options: " + differs,
                   "give it the same cluster-wide options as the other nodes, and restart it");
    }
  }
}

void check_state(const NodeLook& node, Findings& out) {
  const auto& status = node.answer(kStatus);
  const auto& inside = node.answer(kInspect);
  if (status.value("partitioned", false)) {
    out.critical("no_quorum", node.name, "is in a part of the cluster without quorum: nothing runs there",
                 "bring the missing nodes back; with majority_quorum, if they are permanently gone: "
                 "hubctl reset-cluster-size");
  }
  if (!status.value("joined", false) && status.value("uptime_ms", kJoins_ms) >= kJoins_ms)
    out.warn("joining", node.name, "has not joined yet", "wait; if this persists, check its seeds");
  if (inside.value("frozen", false))
    out.warn("frozen", node.name, "is frozen: automatic moves and takeovers are suspended",
             "hubctl unfreeze when the work is done");
  if (inside.value("drained", false) && inside.value("drained_ms", kForgotten_ms) >= kForgotten_ms)
    out.warn("drained", node.name, "is drained and accepts no children",
             "hubctl undrain " + as_argument(node.name) + " when the work is done");
  for (const auto& lock : inside.value("locks", Json::array())) {
    const auto age = lock.value("age_ms", std::uint64_t{0});
    const auto holder = lock.value("holder", "");
    if (age < kLockLong_ms || holder == "quorum") continue;
    out.add(age < kLockTooLong_ms ? Severity::warning : Severity::critical, "lock_held", node.name,
            "its queue is locked for " + number(lock.value("age_ms", 0.0) / 1000) + " s by " + holder + " (" +
                lock.value("reason", "") + ")",
            holder == "user" ? "if its owner is gone: hubctl --connect " + node.endpoint + " unlock " +
                                   lock.value("token", Json(0)).dump()
                             : "hubctl moves shows the moves in progress");
  }
  const auto skew = status.value("time_us", std::int64_t{0}) - node.clock_us;
  if (status.contains("time_us") && std::abs(skew) > kSkew_us + node.round_trip.count()) {
    out.warn("clock_skew", node.name,
             "its clock differs from this machine's by " + number(static_cast<double>(skew) / 1e6) + " s",
             "ProcessHub tolerates this, but logs and timelines are hard to read: check NTP");
  }
}

/// What the node itself knows to be wrong with it.
void check_concerns(const NodeLook& node, Findings& out) {
  for (const auto& concern : node.answer(kInspect).value("concerns", Json::array()))
    out.add(concern.value("severity", "") == "critical" ? Severity::critical : Severity::warning,
            concern.value("check", ""), node.name, concern.value("text", ""), concern.value("advice", ""));
}

/// What the node has found in the history of its metrics.
void check_figures(const NodeLook& node, Findings& out) {
  for (const auto& one : node.answer(kMetrics).value("findings", Json::array())) {
    const auto ago_us = one.value("ago_ms", std::int64_t{0}) * 1'000;
    Finding found{Severity::warning, one.value("check", ""), node.name, one.value("text", ""),
                  one.value("advice", "")};
    if (one.value("routine", false))
      out.over(ago_us, std::move(found));
    else
      out.happened(ago_us, std::move(found));
  }
}

/// Each node lists its sections that differ from their children. If all files agree, all declarers list the
/// same.
void check_files(const Examination& of, Findings& out) {
  constexpr std::size_t kMostListed = 100;
  std::map<std::pair<std::string, std::string>, std::size_t> alike;  // by id and hash
  std::vector<Json> incomplete;                                      // lists that may lack a section
  const auto sections_of = [](const NodeLook& node) {
    return node.answered()
               ? node.answer(kInspect).value("file_changes", Json::object()).value("sections", Json())
               : Json();
  };
  for (const auto& node : of.now.nodes) {
    const auto sections = sections_of(node);
    if (!is_gone(node) && (sections.is_null() || sections.size() >= kMostListed ||
                           node.answer(kInspect).value("loading", false)))
      incomplete.push_back(sections);
    for (const auto& section : sections) ++alike[{section.value("id", ""), section.value("hash", "")}];
  }
  const auto unknown_without = [&](const std::string& id) {
    const auto has_id = [&](const Json& section) { return section.value("id", "") == id; };
    return static_cast<std::size_t>(std::ranges::count_if(
        incomplete, [&](const Json& list) { return std::none_of(list.begin(), list.end(), has_id); }));
  };
  const auto disagrees = [&](const Json& section) {
    const auto id = section.value("id", "");
    const auto first = alike.lower_bound({id, ""});
    const auto second = std::next(first);
    return (second != alike.end() && second->first.first == id) ||
           first->second + unknown_without(id) < section.value("declarers", std::size_t{0});
  };
  for (const auto& node : of.now.nodes) {
    const auto sections = sections_of(node);
    if (const auto one = std::find_if(sections.begin(), sections.end(), disagrees); one != sections.end())
      out.warn("files_disagree", node.name,
               "its config file declares '" + one->value("id", "") + "' differently from another node's file",
               "restart the nodes with the same section; until then, the file of the node with the lowest "
               "name counts");
  }
}

void check_agreement(const Examination& of, Findings& out) {
  std::set<std::string> versions;
  std::set<std::string> digests;
  bool steady = true;
  for (const auto& node : of.now.nodes) {
    if (!node.answered()) continue;
    versions.insert(node.answer(kStatus).value("version", ""));
    digests.insert(node.answer(kStatus).value("digest", ""));
    const auto* before = earlier_look(of, node);  // while children start and end they differ for a moment
    steady = steady && before != nullptr &&
             before->answer(kStatus).value("digest", "") == node.answer(kStatus).value("digest", "");
  }
  if (versions.size() > 1)
    out.warn("versions_differ", "", "nodes run " + std::to_string(versions.size()) + " versions",
             "finish the upgrade");
  const bool moves = std::any_of(of.now.nodes.begin(), of.now.nodes.end(), [](const NodeLook& n) {
    return n.answered() && !n.answer(kInspect).value("settled", true);
  });
  if (digests.size() > 1 && steady)
    out.warn("registries_differ", "", "the nodes do not list the same children",
             moves ? "a change is in progress: check again in a moment"
                   : "zmq-monitor registry-diff shows which children differ");
}

}  // namespace

std::string_view to_string(Severity severity) {
  switch (severity) {
    case Severity::ok:
      return "ok";
    case Severity::warning:
      return "warning";
    case Severity::critical:
      return "critical";
  }
  return "?";
}

std::vector<Finding> examine(const Examination& of) {
  Findings out;
  check_native_crashes(of, out);
  check_hosts(of, out);
  check_ways(of, out);
  check_others(of, out);
  for (const auto& node : of.now.nodes) {
    if (!node.answered()) continue;
    check_state(node, out);
    check_concerns(node, out);
    check_figures(node, out);
    check_stuck_workers(node, out);
    check_messages(node, of, out);
  }
  check_connections(of, out);
  check_journals(of, out);
  check_agreement(of, out);
  check_files(of, out);
  check_children(of, out);
  check_timeouts(of, out);
  check_outcomes(of, out);
  check_repeats(of, out);
  check_outliers(of, out);
  return out.take();
}

std::vector<Finding> diagnose(const Examination& of) {
  const auto ways = [](const ClusterLook& look) {
    Findings out;
    check_ways({{}, look, 1, {}, 0}, out);
    return out.take();
  };
  const auto same = [](const Finding& a, const Finding& b) {
    return a.node == b.node && (!a.node.empty() || a.text == b.text);
  };
  const auto has = [&](const std::vector<Finding>& all, const Finding& one) {
    return std::any_of(all.begin(), all.end(), [&](const Finding& other) { return same(other, one); });
  };
  const auto before = ways(of.before);
  const auto now = ways(of.now);
  auto out = examine(of);
  std::erase_if(out, [&](const Finding& one) {
    const bool of_ways = std::any_of(
        now.begin(), now.end(), [&](const Finding& way) { return way.check == one.check && same(way, one); });
    return of_ways && !has(before, one);
  });
  return out;
}

Severity worst(const std::vector<Finding>& findings) {
  return findings.empty() ? Severity::ok : findings.front().severity;
}

Json to_json(const std::vector<Finding>& findings) {
  Json out = Json::array();
  for (const auto& finding : findings) {
    out.push_back({{"severity", std::string(to_string(finding.severity))},
                   {"check", finding.check},
                   {"node", finding.node},
                   {"text", finding.text},
                   {"advice", finding.advice}});
  }
  return out;
}

}  // namespace processhub::monitor
