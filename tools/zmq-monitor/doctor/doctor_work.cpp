// The part of the doctor that judges the work: messages that wait or were lost, children that do not run.
#include <algorithm>
#include <array>
#include <map>

#include "core/worker/worker_thread.hpp"
#include "tools/zmq-monitor/doctor/findings.hpp"

namespace processhub::monitor {

namespace {

constexpr double kNearlyFull = 0.5;     // of a mailbox
constexpr double kCallWaits_s = 5;      // for its answer, unless its caller says otherwise
constexpr double kFewRepaired = 2;      // publications: a node that comes or goes costs as many
constexpr double kSomeRepaired = 0.01;  // and of what came in

/// How much a metric grew between the looks.
double growth(const NodeLook& before, const NodeLook& now, const char* name, const char* label = "",
              const char* of_label = "") {
  return metric(now, name, label, of_label) - metric(before, name, label, of_label);
}

/// What the node's log says of the last message that no worker got: "'add' for 'till': there is no such
/// child".
std::string last_letter(const NodeLook& node, const Examination& of, std::string_view why) {
  static constexpr std::string_view kOfMany = "the last: ";
  const auto since_us = of.now_us - static_cast<std::int64_t>(of.seconds * 1e6) - kGoesOn_us;
  std::string out;
  for (const auto& [teller, journal] : of.journals) {
    if (teller != node.name) continue;
    for (const auto& event : events_of(journal)) {
      const auto text = event.value("text", "");
      const auto detail = dead_letter_detail(text);
      if (detail.empty() || event.value("time_us", std::int64_t{0}) < since_us ||
          text.find(why) == std::string::npos)
        continue;
      out = detail;
      if (out.rfind(kOfMany, 0) == 0) out.erase(0, kOfMany.size());
    }
  }
  return out;
}

/// What counts as a warning as soon as there is more of it.
struct Drop {
  const char* reason;
  const char* check;
  const char* text;
  const char* advice;
};
constexpr std::array kDrops = {
    Drop{"dead_letter", "dead_letters", " messages were not delivered to a worker",
         "their receivers do not run, are full, or cannot read them; the node's log and the hook dead_letter "
         "have each reason"},
    Drop{"bad_frame", "bad_frames", " invalid frames were dropped",
         "check whether another cluster, version or program connects to this node's port; the node's log has "
         "the reason"},
    Drop{"send_refused", "send_refused", " sends were refused by the network",
         "a peer or subscriber does not read; zmq-monitor links shows which"},
};

/// The child to which a message that comes now waits longest, and how long, in seconds.
std::pair<std::string, double> furthest_behind(const NodeLook& node) {
  const auto metrics = node.answer(kMetrics).value("metrics", Json::object());
  const auto found = metrics.find("processhub_mailbox_wait_seconds");
  if (found == metrics.end() || found->at("series").empty()) return {};  // an older node does not tell
  const auto& series = found->at("series").front();
  return {series.value("labels", Json::object()).value("child", ""), series.value("value", 0.0)};
}

/// Each node counts the calls of its own programs and clients.
bool calls_time_out(const Examination& of) {
  return std::any_of(of.now.nodes.begin(), of.now.nodes.end(), [&](const NodeLook& node) {
    const auto* before = earlier_look(of, node);
    return before != nullptr && growth(*before, node, "processhub_calls_total", "result", "timeout") > 0;
  });
}

void check_backlog(const NodeLook& node, const NodeLook& before, const Examination& of, Findings& out) {
  const auto [child, seconds] = furthest_behind(node);
  if (seconds < kCallWaits_s || furthest_behind(before).second <= 0 || waits_for_stuck_worker(node, child) ||
      has_stalled_host(node))
    return;
  const bool in_vain = calls_time_out(of);
  out.add(in_vain ? Severity::critical : Severity::warning, "backlog", node.name,
          "child '" + child + "' is behind: a new message waits for " + number(seconds) + " s" +
              (in_vain ? ", and calls time out" : ""),
          "its worker is too slow for its load: see zmq-monitor explain " + as_argument(child) +
              ", split its work, or slow the senders; the node's log names an exclusive handler that does "
              "not answer");
}

void check_mailboxes(const NodeLook& node, Findings& out) {
  const auto limit = metric(node, "processhub_mailbox_limit");
  const auto largest = metric(node, "processhub_mailbox_largest");
  if (limit <= 0 || largest <= limit * kNearlyFull) return;
  out.critical(
      "mailbox_flood", node.name,
      "the mailbox of '" + node.answer(kMetrics).value("fullest_mailbox", "") + "' holds " + number(largest) +
          " of " + number(limit) + " messages",
      "its worker is too slow for its load: see zmq-monitor explain, split its work, or slow the senders");
}

void check_losses(const NodeLook& node, const NodeLook& before, const Examination& of, Findings& out) {
  const auto lost = [&](const char* reason) {
    return growth(before, node, "processhub_drops_total", "reason", reason);
  };
  if (const auto n = lost("mailbox_full"); n > 0) {
    const auto last = last_letter(node, of, "mailbox is full");
    const auto fullest = node.answer(kMetrics).value("fullest_mailbox", "");
    out.critical("mailbox_full", node.name,
                 number(n) + " messages were dropped at a full mailbox" +
                     (!last.empty()      ? ", the last: " + last
                      : !fullest.empty() ? "; the fullest is that of '" + fullest + "'"
                                         : ""),
                 "see which child is flooded with zmq-monitor top and explain");
  }
  for (const auto& drop : kDrops) {
    const auto n = lost(drop.reason);
    if (n <= 0) continue;
    const auto last =
        std::string_view(drop.reason) == "dead_letter" ? last_letter(node, of, "") : std::string();
    out.warn(drop.check, node.name, number(n) + drop.text + (last.empty() ? "" : ", the last: " + last),
             drop.advice);
  }
  const auto came = growth(before, node, "processhub_messages_total", "direction", "in");
  if (const auto n = growth(before, node, "processhub_gaps_total"); n > kFewRepaired + kSomeRepaired * came)
    out.warn("gaps", node.name, number(n) + " publications were lost and repaired",
             "the network drops packets, or a subscriber is too slow");
}

/// These threads limit a node, however many cores it has.
void check_threads(const NodeLook& node, const NodeLook& before, const Examination& of, Findings& out) {
  constexpr double kSaturated = 0.9;
  for (const char* name : {"ph-loop", "ph-store", "ph-gateway", "ph-hooks", "ZMQbg/IO/0"}) {
    const auto available = of.seconds * metric(node, "processhub_threads", "thread", name);
    const auto used = growth(before, node, "processhub_thread_cpu_seconds_total", "thread", name);
    if (available <= 0 || used < kSaturated * available) continue;
    out.warn("thread_saturated", node.name,
             std::string("the thread ") + name + " uses " + number(std::min(used / available, 1.0) * 100) +
                 " % of a core, and limits this node",
             "more cores do not help one node: add nodes, also on the same server; SQLite has one writer, so "
             "its limit needs PostgreSQL");
  }
}

/// Children that are not as they should be, as each node counts them for the whole cluster.
struct Trouble {
  const char* field;
  const char* check;
  const char* text;
  const char* advice;
  bool of_each_move;  ///< so it is for a moment with each that moves: what counts is the same child twice
};
constexpr std::array kTroubles = {
    Trouble{"failed_children", "child_failed", "failed",
            "hubctl lookup ID shows why, and hubctl restart ID tries again; a permanent child that has "
            "crashed is "
            "tried again by itself; a durable child that has finished keeps its state until it is erased; "
            "as a last resort for a damaged record, hubctl reset ID discards the state",
            false},
    Trouble{"children_nowhere", "runs_nowhere", "without a node",
            "zmq-monitor explain ID shows what the child is waiting for", false},
    Trouble{
        "children_twice", "runs_twice", "on more than one node at once",
        "zmq-monitor explain ID shows where; if this persists, run hubctl stop ID and start the child again",
        true}};

std::string with_id(std::string advice, const std::string& id) {
  const auto word = as_argument(id);
  for (std::size_t at = 0; (at = advice.find(" ID ", at)) != std::string::npos; at += word.size())
    advice.replace(at + 1, 2, word);
  return advice;
}

/// What at least one node said in this look and in the one before: a child that starts is not missing.
void check_trouble(const Examination& of, const Trouble& trouble, Findings& out) {
  std::uint64_t count = 0;
  std::string one;
  for (const auto& node : of.now.nodes) {
    const auto* before = earlier_look(of, node);
    if (!node.answered() || before == nullptr || node.answer(kStatus).value("partitioned", false)) continue;
    const auto missing = node.answer(kInspect).value(trouble.field, Json::object());
    const auto earlier = before->answer(kInspect).value(trouble.field, Json::object());
    if (trouble.of_each_move && missing.value("one", "") != earlier.value("one", "")) continue;
    const auto both =
        std::min(missing.value("count", std::uint64_t{0}), earlier.value("count", std::uint64_t{0}));
    if (both <= count) continue;
    count = both;
    one = missing.value("one", "");
  }
  if (count == 0) return;
  out.critical(trouble.check, "",
               number(static_cast<double>(count)) + (count == 1 ? " child " : " children ") + trouble.text +
                   ": '" + one + "'" + (count == 1 ? "" : " and others"),
               with_id(trouble.advice, one));
}

/// A node without a plugin takes its share of nothing that needs it, and so others have more.
void check_types(const NodeLook& node, Findings& out) {
  const auto unmade = node.answer(kInspect).value("children_unmade", Json::object());
  const auto count = unmade.value("count", std::uint64_t{0});
  if (count == 0) return;
  out.warn("missing_type", node.name,
           "has no worker type '" + unmade.value("type", "") + "', which " +
               number(static_cast<double>(count)) + (count == 1 ? " child needs: '" : " children need: '") +
               unmade.value("one", "") + "'" + (count == 1 ? "" : " and others"),
           "load the plugin there as on the other nodes; if this node should not run these children, give "
           "the other nodes a role that the children require");
}

}  // namespace

const NodeLook* earlier_look(const Examination& of, const NodeLook& node) {
  for (const auto& before : of.before.nodes)
    if (before.name == node.name && before.incarnation == node.incarnation && before.answered())
      return &before;
  return nullptr;
}

void check_messages(const NodeLook& node, const Examination& of, Findings& out) {
  check_mailboxes(node, out);
  check_types(node, out);
  if (const auto* before = earlier_look(of, node)) {
    check_backlog(node, *before, of, out);
    check_losses(node, *before, of, out);
    check_threads(node, *before, of, out);
  }
}

void check_children(const Examination& of, Findings& out) {
  for (const auto& trouble : kTroubles) check_trouble(of, trouble, out);
}

// The part of the doctor that names workers whose own code is at fault: it crashed a node, or does not
// return.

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
                     " runs it again, and hubctl erase " + id + " removes it with its state");
  };
  for (const auto& [text, child] : children) report(child, text);
}

}  // namespace processhub::monitor
