// The part of the doctor that names workers whose own code is at fault: it crashed a node, or does not
// return.
#include <map>

#include "core/runtime/workers/replaced_threads.hpp"
#include "tools/zmq-monitor/doctor/findings.hpp"

namespace processhub::monitor {

namespace {

Json stuck_workers(const NodeLook& node) {
  return node.answer(kInspect).value("stuck_workers", Json::array());
}

}  // namespace

Finding stuck_finding(const std::string& node, const std::string& child, std::string text) {
  return {Severity::critical, "stuck_worker", node, std::move(text),
          "its code blocks or loops: hubctl restart " + as_argument(child) +
              " makes a new worker, which keeps the state only if the child is durable; fix the handler, or "
              "give it the dedicated executor"};
}

bool waits_for_stuck_worker(const NodeLook& node, const std::string& child) {
  const auto stuck = stuck_workers(node);
  if (!stuck.empty() && metric(node, "processhub_pool_busy") >= metric(node, "processhub_pool_threads"))
    return true;
  return std::any_of(stuck.begin(), stuck.end(),
                     [&](const Json& one) { return one.value("id", "") == child; });
}

void check_stuck_workers(const NodeLook& node, Findings& out) {
  const auto stuck = stuck_workers(node);
  for (const auto& one : stuck) {
    const auto child = one.value("id", "");
    out.happened(0, stuck_finding(node.name, child,
                                  "child '" + child + "' has been in one " +
                                      (one.value("inline", false) ? "inline handler" : "handler") + " for " +
                                      number(one.value("ms", 0.0) / 1000) + " s"));
  }
  const auto leaked = metric(node, "processhub_stuck_handlers") - static_cast<double>(stuck.size());
  if (leaked > 0)  // harmless until the pool's limit, which has a finding of its own
    out.add(Severity::ok, "leaked_threads", node.name,
            "threads that still run a handler of a worker that was restarted or stopped: " + number(leaked),
            "restart the node to free them");
  const auto replaced = metric(node, "processhub_pool_threads_replaced");
  if (replaced >= runtime::kMostReplacedThreads)
    out.critical(
        "pool_exhausted", node.name,
        number(replaced) + " threads are held by handlers that do not return, and no more are replaced",
        "fix the handlers and restart the node: only that frees the threads");
}

void check_native_crashes(const Examination& of, Findings& out) {
  std::map<std::string, std::string> children;  // by the text, which names the incarnation that crashed
  for (const auto& node : of.now.nodes) {
    if (!node.answered()) continue;
    for (const auto& crash : node.answer(kInspect).value("native_crashes", Json::array()))
      children[crash.value("text", "")] = crash.value("child", "");
  }
  const auto report = [&](const std::string& child, const std::string& text) {
    const auto id = as_argument(child);
    out.critical("native_crash", "", "child '" + child + "' " + text + ", and is quarantined",
                 "zmq-monitor explain " + id + " shows the stack; after a fix hubctl restart " + id +
                     " runs it again, and hubctl stop " + id + " removes it");
  };
  for (const auto& [text, child] : children) report(child, text);
}

}  // namespace processhub::monitor
