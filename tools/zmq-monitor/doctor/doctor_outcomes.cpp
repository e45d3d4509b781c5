// The part of the doctor that judges by outcomes: the share of the work that fails, whatever the cause.
#include <map>

#include "tools/zmq-monitor/doctor/findings.hpp"

namespace processhub::monitor {

namespace {

/// The recent failures of one worker type, workflow type or HTTP status, on one node or on several.
struct Failing {
  std::string nodes{};
  double failures = 0;
  double faults = 0;
  double attempts = 0;
  std::int64_t ago_ms = 0;
  std::int64_t lasted_ms = 0;
  std::string commonest{};

  /// A refusal, such as `sold_out` or a 404, is often the right answer. So refusals must be nearly all, and
  /// are never critical: a stranger can cause them. Nor is a burst, whose successes before it are not known.
  Severity severity() const {
    const bool lasts = lasted_ms >= 5'000;
    const bool has_faults = faults >= (lasts ? 5 : 10) && faults >= 0.1 * attempts;
    if (has_faults && lasts && faults >= 0.5 * attempts) return Severity::critical;
    return has_faults || (failures >= 10 && failures >= 0.8 * attempts) ? Severity::warning : Severity::ok;
  }

  void add_failures(const Failing& other) {
    if (failures == 0 || other.ago_ms < ago_ms) ago_ms = other.ago_ms;
    if (other.failures > failures) commonest = other.commonest;
    lasted_ms = std::max(lasted_ms, other.lasted_ms);
    failures += other.failures;
    faults += other.faults;
  }
  void add_node(const Failing& other) {
    add_failures(other);
    nodes += (nodes.empty() ? "" : ", ") + other.nodes;
    attempts += other.attempts;
  }
};

using Failings = std::map<std::pair<std::string, std::string>, Failing>;  ///< by kind and name

/// Each node is judged by itself, so that healthy nodes do not hide a broken one. Statuses that are harmless
/// one by one are judged together.
void add_failings_of(const NodeLook& node, Failings& all) {
  Failing together{node.name};
  std::string statuses;
  bool has_failing_status = false;
  for (const auto& one : node.answer(kInspect).value("failures", Json::array())) {
    const Failing failing{node.name,
                          one.value("failures", 0.0),
                          one.value("faults", 0.0),
                          one.value("attempts", 0.0),
                          one.value("ago_ms", std::int64_t{0}),
                          one.value("lasted_ms", std::int64_t{0}),
                          one.value("commonest", "")};
    const auto of = one.value("of", "");
    const auto name = one.value("name", "");
    const bool fails = failing.severity() != Severity::ok;
    if (fails) all[{of, name}].add_node(failing);
    if (of != "gateway" || failing.ago_ms * 1'000 > kGoesOn_us) continue;
    has_failing_status = has_failing_status || fails;
    statuses += (statuses.empty() ? "" : " or ") + name;
    together.add_failures(failing);
    together.attempts = std::max({together.attempts, failing.attempts, together.failures});
  }
  if (!has_failing_status && together.severity() != Severity::ok)
    all[{"gateway", statuses}].add_node(together);
}

Finding finding_of(const std::string& of, const std::string& name, const Failing& failing) {
  const auto text = [&](const std::string& what) {
    return number(failing.failures) + " of the last " + number(failing.attempts) + what + " on " +
           failing.nodes + ", mostly with '" + failing.commonest + "'";
  };
  const auto severity = failing.severity();
  if (of == "workflow")
    return {severity, "workflows_fail", "", text(" workflows of the type '" + name + "' have failed"),
            "hubctl entities " + as_argument(name) +
                " --where status=failed lists them, and hubctl inspect shows their steps"};
  if (of == "gateway")
    return {severity, "gateway_fails", "", text(" HTTP requests have got the status " + name),
            name == "401" ? "compare the token of your proxy or clients with gateway_tokens; the node's log "
                            "names their address"
                          : "the `detail` of such a response has the cause"};
  return {severity, "type_fails", "", text(" messages and starts of the type '" + name + "' have failed"),
          "zmq-monitor hot messages shows which messages fail, and tail the crashes and failed starts; check "
          "what the type depends on, and what was last deployed"};
}

}  // namespace

void check_outcomes(const Examination& of, Findings& out) {
  Failings all;
  for (const auto& node : of.now.nodes) add_failings_of(node, all);
  for (const auto& [key, failing] : all) {
    // The callers of a failed workflow get its error.
    if (key.first == "type" && failing.faults == 0 && all.contains({"workflow", key.second})) continue;
    out.happened(failing.ago_ms * 1'000, finding_of(key.first, key.second, failing));
  }
}

}  // namespace processhub::monitor
