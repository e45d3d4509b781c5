// The part of the doctor that judges hosts: the processes that run workers with `executor = process`.
#include <map>

#include "tools/zmq-monitor/doctor/findings.hpp"

namespace processhub::monitor {

namespace {

constexpr double kNearMemoryLimit = 0.8;
constexpr double kMiB = 1 << 20;

std::string name_of_host(const Json& host) {
  const auto child = host.value("child", "");
  return child.empty() ? "the host of type '" + host.value("type", "") + "'"
                       : "the host of child '" + child + "'";
}

void check_host(const std::string& node, const Json& host, Findings& out) {
  const auto memory = host.value("memory", 0.0);
  const auto limit = host.value("memory_limit", 0.0);
  const auto uses = name_of_host(host) + " uses " + number(memory / kMiB);
  if (limit > 0 && memory >= kNearMemoryLimit * limit)
    out.warn("host_memory", node, uses + " of " + number(limit / kMiB) + " MiB",
             "it is ended at host_memory: fix the leak, or raise the limit");
  if (!host.contains("last_death_ms")) return;
  const auto restarts = host.value("restarts", 0.0);
  out.happened(host.value("last_death_ms", std::int64_t{0}) * 1000,
               {Severity::warning, "host_crash", node,
                name_of_host(host) + " " + host.value("last_death", "") + " (" + number(restarts) +
                    (restarts == 1 ? " restart)" : " restarts)"),
                "the node's log names the child, and has the stack unless the host was killed; zmq-monitor "
                "hosts lists all hosts"});
}

}  // namespace

void check_hosts(const Examination& of, Findings& out) {
  std::map<std::string, Json> isolated;
  for (const auto& node : of.now.nodes) {
    const auto& inside = node.answer(kInspect);
    for (const auto& host : inside.value("hosts", Json::array())) check_host(node.name, host, out);
    for (const auto& crash : inside.value("isolated_types", Json::array()))
      isolated.emplace(crash.value("type", ""), crash);
  }
  for (const auto& [type, crash] : isolated) {
    out.warn("isolated_type", "",
             "children of type '" + type + "' run in hosts, because child '" + crash.value("child", "") +
                 "' " + crash.value("text", ""),
             "after a fix, hubctl unisolate " + as_argument(type) + " lets them start on threads again");
  }
}

}  // namespace processhub::monitor
