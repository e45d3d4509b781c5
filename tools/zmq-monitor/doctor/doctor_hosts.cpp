// The part of the doctor that judges hosts: the processes that run workers with `executor = process`.
#include <algorithm>
#include <map>

#include "tools/zmq-monitor/doctor/findings.hpp"

namespace processhub::monitor {

namespace {

constexpr double kNearMemoryLimit = 0.8;
constexpr double kLongWait_ms = 3'000;  // less than the default timeout of a call
constexpr double kMiB = 1 << 20;

std::string name_of_host(const Json& host) {
  const auto child = host.value("child", "");
  return child.empty() ? "the host of type '" + host.value("type", "") + "'"
                       : "the host of child '" + child + "'";
}

/// A long handler that delays no other worker is what a host of its own is for.
bool delays_neighbours(const Json& host) {
  return host.value("workers", 0) > 1 &&
         host.value("running", Json::object()).value("ms", 0.0) >= kLongWait_ms;
}

void check_waits(const std::string& node, const Json& host, Findings& out) {
  if (delays_neighbours(host)) {
    const auto& running = host.at("running");
    out.happened(0, {Severity::critical, "host_busy", node,
                     "child '" + running.value("child", "") + "' has been in one handler for " +
                         number(running.value("ms", 0.0) / 1000) + " s, and the other workers in " +
                         name_of_host(host) + " wait",
                     "move the slow work into a blocking function, or raise hosts_per_type; the host is "
                     "killed at handler_deadline, or at host_load_deadline if the child is starting"});
  }
  if (const auto blocked = host.value("blocked", Json::object()); blocked.value("ms", 0.0) >= kLongWait_ms) {
    out.critical("host_blocking_threads", node,
                 "no blocking function has ended in " + name_of_host(host) + " for " +
                     number(blocked.value("ms", 0.0) / 1000) + " s, and others wait for a thread; child '" +
                     blocked.value("child", "") + "' uses " + number(blocked.value("threads", 0.0)) +
                     " of the threads",
                 "give its blocking functions a timeout, or raise blocking_threads; kill -9 " +
                     number(host.value("pid", 0.0)) + " restarts the host with its workers");
  }
}

void check_start(const std::string& node, const Json& host, Findings& out) {
  if (const auto why = host.value("start_error", ""); !why.empty())
    out.critical(
        "host_start", node, name_of_host(host) + " does not start: " + why,
        "fix the cause; the node keeps trying, and the host's children wait or run elsewhere meanwhile");
  else if (host.contains("start_error"))
    out.warn("host_start", node, name_of_host(host) + " is still restarting",
             "its children wait or run elsewhere until it is ready, at most for host_load_deadline");
  if (host.contains("replaced_file"))
    out.warn("host_version", node,
             name_of_host(host) + " has loaded another version of '" + host.value("replaced_file", "") +
                 "' than its node has started with",
             "restart the node, so that it runs one version; install new versions in a new folder");
}

void check_host(const std::string& node, const Json& host, Findings& out) {
  check_waits(node, host, out);
  check_start(node, host, out);
  const auto memory = host.value("memory", 0.0);
  const auto limit = host.value("memory_limit", 0.0);
  const auto uses = name_of_host(host) + " uses " + number(memory / kMiB);
  if (limit > 0 && memory >= kNearMemoryLimit * limit)
    out.warn("host_memory", node, uses + " of " + number(limit / kMiB) + " MiB",
             "the host is terminated at host_memory: fix the leak, or raise the limit");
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

bool has_stalled_host(const NodeLook& node) {
  const auto hosts = node.answer(kInspect).value("hosts", Json::array());
  return std::any_of(hosts.begin(), hosts.end(), [](const Json& host) {
    return delays_neighbours(host) || host.contains("start_error");
  });
}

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
