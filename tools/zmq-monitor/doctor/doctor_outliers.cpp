// The part of the doctor that compares the nodes with each other.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>

#include "tools/zmq-monitor/doctor/findings.hpp"

namespace processhub::monitor {

namespace {

using Nodes = std::vector<const NodeLook*>;

/// One figure of one node, and what it is compared with.
struct Comparison {
  double own = 0;
  double others = 0;  ///< their median
  double least = 0;   ///< smaller differences do not matter

  bool stands_out() const { return own >= 4 * others && own - others >= least; }
};

template <class Figure>
Comparison compare(const NodeLook& node, const Nodes& all, double least, Figure figure) {
  std::vector<double> others;
  for (const auto* other : all)
    if (other != &node) others.push_back(figure(*other));
  std::ranges::sort(others);
  return {figure(node), others.empty() ? figure(node) : others[others.size() / 2], least};
}

/// For each worker, because a node with a higher weight has more.
void compare_memory(const NodeLook& node, const Nodes& all, Findings& out) {
  constexpr double kMiB = 1 << 20;
  const auto memory = [](const NodeLook& one) { return metric(one, "processhub_process_memory_bytes"); };
  const auto each = [&](const NodeLook& one) {
    return memory(one) / std::max(metric(one, "processhub_workers"), 1.0);
  };
  const auto total = compare(node, all, 512 * kMiB, memory);
  if (total.others > 0 && total.stands_out() && compare(node, all, 0, each).stands_out())
    out.warn("node_differs", node.name,
             "uses " + number(total.own / kMiB) + " MiB of memory, and the other nodes about " +
                 number(total.others / kMiB) + " MiB",
             "zmq-monitor hot --by state and --by mailbox show the largest workers; otherwise look for a "
             "leak in code that only this node runs");
}

/// Empty: it has had none lately.
Json failures_of(const NodeLook& node, const std::string& type) {
  for (const auto& one : node.answer(kInspect).value("failures", Json::array()))
    if (one.value("of", "") == "type" && one.value("name", "") == type) return one;
  return Json::object();
}

/// A handler's own errors may be right answers to what one entity is asked, so only the library's errors
/// count.
bool is_error_of_library(const std::string& name) {
  using enum ErrorCode;
  constexpr std::array kCodes{no_such_message, invalid,    worker_crashed, no_reply,
                              timeout,         overloaded, start_failed,   system};
  return std::ranges::any_of(kCodes, [&](ErrorCode code) { return to_string(code) == name; });
}

void compare_failures(const NodeLook& node, const Nodes& all, Findings& out) {
  for (const auto& failing : node.answer(kInspect).value("failures", Json::array())) {
    const auto type = failing.value("name", "");
    const auto error = failing.value("commonest", "");
    if (failing.value("of", "") != "type" || failing.value("failures", 0) < 10 || !is_error_of_library(error))
      continue;
    Nodes peers;
    std::ranges::copy_if(all, std::back_inserter(peers), [&](const NodeLook* one) {
      return one == &node || metric(*one, "processhub_message_handled_total", "type", type) >= 10;
    });
    const auto share = compare(node, peers, 0.1, [&](const NodeLook& one) {
      const auto own = failures_of(one, type);
      return own.value("failures", 0.0) / std::max(own.value("attempts", 0.0), 1.0);
    });
    if (!share.stands_out()) continue;
    out.happened(
        failing.value("ago_ms", std::int64_t{0}) * 1'000,
        {Severity::warning, "node_differs", node.name,
         fmt::format(
             "{} % of the messages to the type '{}' fail here, mostly with '{}', and {} % on the other nodes",
             number(100 * share.own), type, error, number(100 * share.others)),
         "check whether the last deployment has reached this node, and what only this node depends on"});
  }
}

/// In a rolling upgrade the nodes differ by design, so this waits until none has started for a while.
void compare_handlers(const Nodes& all, Findings& out) {
  constexpr std::uint64_t kUpgradeEnded_ms = 600'000;
  if (std::ranges::any_of(all, [](const NodeLook* node) {
        return node->answer(kStatus).value("uptime_ms", std::uint64_t{0}) < kUpgradeEnded_ms;
      }))
    return;
  std::map<std::string, std::map<std::string, std::string>> known;  // a node with each message of each type
  for (const auto* node : all) {
    const auto types = node->answer(kInspect).value("handlers", Json::object());
    for (const auto& [type, messages] : types.items())
      for (const auto& message : messages) known[type].try_emplace(message.get<std::string>(), node->name);
  }
  for (const auto* node : all) {
    const auto types = node->answer(kInspect).value("handlers", Json::object());
    for (const auto& [type, messages] : types.items()) {
      const auto lacking = std::ranges::find_if(known[type], [&own = messages](const auto& one) {
        return std::find(own.begin(), own.end(), one.first) == own.end();
      });
      if (lacking == known[type].end()) continue;
      out.warn("node_differs", node->name,
               "its type '" + type + "' has no handler for '" + lacking->first + "', but that of " +
                   lacking->second + " has",
               "deploy the same code on all nodes");
    }
  }
}

}  // namespace

void check_outliers(const Examination& of, Findings& out) {
  Nodes all;
  for (const auto& node : of.now.nodes)
    if (node.answered()) all.push_back(&node);
  for (const auto* node : all) {
    compare_memory(*node, all, out);
    compare_failures(*node, all, out);
  }
  compare_handlers(all, out);
}

}  // namespace processhub::monitor
