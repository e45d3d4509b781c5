// The part of the doctor that reads the journals of the nodes.
#include <algorithm>
#include <cstdlib>
#include <map>

#include "tools/zmq-monitor/doctor/findings.hpp"

namespace processhub::monitor {

namespace {

/// Bad times of a member, as its peers' journals tell of them, by whom it was and what was said of it.
class BadTimes {
 public:
  explicit BadTimes(const Examination& of) {
    for (const auto& [teller, journal] : of.journals) {
      for (const auto& event : events_of(journal)) {
        const auto text = event.value("text", "");
        const auto name_end = text.find('/');
        const auto says = text.find(" is ");
        if (text.rfind("node ", 0) != 0 || name_end == std::string::npos || says == std::string::npos)
          continue;
        note(teller, text.substr(5, name_end - 5), text.substr(says + 1),
             event.value("time_us", std::int64_t{0}));
      }
    }
  }
  void tell(const Examination& of, Findings& out) const {
    std::map<std::string, Time> lost;  // by name: whoever lost it last, and whoever met it again last
    for (const auto& [ends, time] : lost_) {
      auto& all = lost[ends.second];
      if (time.since_us > all.since_us) all = {time.since_us, all.end_us, time.why};
      all.end_us = std::max(all.end_us, time.end_us);
    }
    for (const auto& [name, time] : lost)
      if (time.end_us > time.since_us)
        out.over(
            of.now_us - time.end_us,
            {Severity::critical, time.why.find(": silent") == std::string::npos ? "node_down" : "silent_node",
             name, time.why, "see that node's log for the cause"});
    for (const auto& [ends, time] : unreached_)
      if (time.end_us > time.since_us)
        out.over(of.now_us - time.end_us,
                 {Severity::critical, "one_way", ends.first,
                  ends.second + " was unreachable from this node, but reachable from others",
                  "the network between the two was blocked, perhaps one way only"});
  }

 private:
  struct Time {
    std::int64_t since_us = 0;
    std::int64_t end_us = 0;
    std::string why{};
  };
  void note(const std::string& teller, const std::string& name, const std::string& what, std::int64_t at_us) {
    auto& unreached = unreached_[{teller, name}];
    auto& lost = lost_[{teller, name}];
    if (what == "is up" && lost.end_us == 0 && lost.since_us != 0) lost.end_us = at_us;
    if (what.rfind("is down", 0) == 0) lost = {at_us, 0, "was" + what.substr(2)};
    if (what.rfind("is out of reach", 0) == 0) unreached.since_us = at_us;
    if (what.rfind("is within reach", 0) == 0) unreached.end_us = at_us;
  }
  using Ends = std::pair<std::string, std::string>;  ///< teller and name
  std::map<Ends, Time> lost_{};
  std::map<Ends, Time> unreached_{};
};

/// When the worker that event number `stuck` tells of came out of its handler, or was stopped or started
/// again; 0: not yet.
std::int64_t end_of(std::size_t stuck, const Json& events) {
  const auto text = events[stuck].value("text", "");
  const auto worker = text.substr(0, text.find(')'));  // child 'till' (type counter, serial 21
  for (auto i = stuck + 1; i < events.size(); ++i) {
    const auto& later = events[i];
    const auto time_us = later.value("time_us", std::int64_t{0});
    if (later.value("text", "").rfind(worker, 0) == 0) return time_us;
    if (later.value("part", "") != "children") continue;
    for (const auto& id : later.value("children", std::vector<std::string>{}))
      if (worker.rfind("child '" + id + "'", 0) == 0) return time_us;
  }
  return 0;
}

/// The id in "child 'till' (type counter …", which may have quotation marks of its own.
std::string child_of(const std::string& text) {
  const auto begin = text.find('\'') + 1;
  return text.substr(begin, text.find("' (type ", begin) - begin);
}

/// A node of an earlier version does not.
bool lists_stuck_workers(const std::string& name, const Examination& of) {
  return std::any_of(of.now.nodes.begin(), of.now.nodes.end(), [&](const NodeLook& node) {
    return node.name == name && node.answered() && node.answer(kInspect).contains("stuck_workers");
  });
}

/// Whether the name of who was refused, in "refused b/17…: …" or "… named 'b' at …", is one of ours. Others
/// may try as often as they like, and wake nobody.
Severity of_refused(const std::string& text, const Examination& of) {
  const bool ours = std::any_of(of.now.nodes.begin(), of.now.nodes.end(), [&](const NodeLook& node) {
    return text.rfind("refused " + node.name + "/", 0) == 0 ||
           text.find(" named '" + node.name + "'") != std::string::npos;
  });
  return ours ? Severity::critical : Severity::warning;
}

/// How long a lock was held, as the line at its end tells; 0: `text` is another line.
std::uint64_t lock_time_ms(const std::string& text) {
  static const std::string kStart = "was locked for ";
  return text.rfind(kStart, 0) == 0
             ? static_cast<std::uint64_t>(std::atof(text.c_str() + kStart.size()) * 1e3)
             : 0;
}

/// The newest line about the log's own file tells how it is.
void check_log_file(const std::string& node, const Json& events, Findings& out) {
  std::string last;
  for (const auto& event : events)
    if (const auto text = event.value("text", ""); text.rfind("log_file ", 0) == 0) last = text;
  if (last.find("until it can be written") != std::string::npos)
    out.warn("log_file", node, last, "free disk space, or fix the path; the node retries with each log line");
}

/// What nodes said themselves.
void check_journal(const std::string& node, const Json& journal, const Examination& of, Findings& out) {
  const auto now_us = of.now_us;
  const auto& events = events_of(journal);
  check_log_file(node, events, out);
  for (std::size_t i = 0; i < events.size(); ++i) {
    const auto text = events[i].value("text", "");
    const auto part = events[i].value("part", "");
    const auto ago_us = now_us - events[i].value("time_us", std::int64_t{0});
    if (part == "workers" && text.find("has been in one handler") != std::string::npos) {
      const auto stuck = stuck_finding(node, child_of(text), text);
      if (const auto end_us = end_of(i, events); end_us != 0)
        out.over(now_us - end_us, stuck);
      else if (!lists_stuck_workers(node, of))
        out.happened(0, stuck);
    } else if (text.rfind("refused a second node named", 0) == 0) {
      out.happened(ago_us,
                   {of_refused(text, of), "duplicate_name", node, text,
                    "two nodes are configured with the same name: rename the second node and restart it"});
    } else if (text.starts_with("refused a request of ") || text.starts_with("refused a message of ")) {
      out.happened(ago_us, {Severity::warning, "request_refused", node, text,
                            "if that key is meant to do this, add the right to its file in allow_dir"});
    } else if (text.starts_with("refused a client: ")) {
      out.happened(ago_us, {Severity::warning, "too_many_clients", node, text,
                            "give clients the addresses of more nodes, and each program one client only"});
    } else if (text.rfind("refused ", 0) == 0) {
      const bool options = text.find("option") != std::string::npos;
      out.happened(ago_us, {of_refused(text, of), options ? "config_differs" : "refused", node, text,
                            options ? "give the refused node the same cluster-wide options as the other nodes"
                                    : "a node that does not belong here tries to join"});
    } else if (text.find("hello from another hub") != std::string::npos && ago_us < kRecent_us) {
      out.warn("another_cluster", node, text.substr(text.find("the hub.id")),
               "that node has an address of this cluster among its seeds: give both the same hub.id, or "
               "remove that seed");
    } else if (part == "queue" && text.find("freed a lock") != std::string::npos) {
      out.happened(ago_us, {Severity::warning, "lock_freed", node, text,
                            "the holder did not release the lock in time"});
    } else if (part == "queue" && lock_time_ms(text) >= kLockLong_ms) {
      out.over(ago_us, {Severity::warning, "lock_held", node, "its queue " + text, ""});
    }
  }
}

/// A few messages that fail for one child are too small a share of their type to show in its outcomes.
void check_failing_messages(const std::string& node, const Json& journal, const Examination& of,
                            Findings& out) {
  constexpr std::string_view kRetried = ") is retried after attempt ";
  constexpr int kNoAccident = 3;
  std::map<std::string, std::pair<std::int64_t, Finding>> newest;  // by code
  for (const auto& event : events_of(journal)) {
    const auto text = event.value("text", "");
    if (!text.starts_with("child '")) continue;
    const auto ago_us = of.now_us - event.value("time_us", std::int64_t{0});
    if (const auto at = text.find(kRetried); at != std::string::npos) {
      if (std::strtol(&text[at + kRetried.size()], nullptr, 10) < kNoAccident) continue;
      newest["message_retried"] = {ago_us,
                                   {Severity::warning, "message_retried", node, text,
                                    "later messages of that child wait until it succeeds or becomes a dead "
                                    "letter: fix its handler, or what that depends on"}};
    } else if (text.find(": call cycle with exclusive handlers: ") != std::string::npos) {
      newest["call_cycle"] = {ago_us,
                              {Severity::warning, "call_cycle", node, text,
                               "make one of these handlers ph::reentrant, or let it send instead of call"}};
    }
  }
  for (auto& [check, found] : newest) out.happened(found.first, std::move(found.second));
}

/// Each crash is mended at once, so only their number tells, as long as nobody has stopped or restarted it.
void check_crashes(const Examination& of, Findings& out) {
  constexpr int kNoAccident = 3;                               // within kRecent_us
  std::map<std::pair<std::string, std::string>, int> crashes;  // by node and child
  for (const auto& [node, journal] : of.journals) {
    for (const auto& event : events_of(journal)) {
      const bool recent = of.now_us - event.value("time_us", std::int64_t{0}) < kRecent_us;
      if (!recent || event.value("part", "") != "children") continue;
      const bool crashed = event.value("text", "").rfind("crashed and restarted", 0) == 0;
      for (const auto& id : event.value("children", std::vector<std::string>{}))
        crashes[{node, id}] = crashed ? crashes[{node, id}] + 1 : 0;
    }
  }
  for (const auto& [where, times] : crashes)
    if (times >= kNoAccident)
      out.warn("crash_loop", where.first,
               "child '" + where.second + "' crashed " + std::to_string(times) + " times within a minute",
               "zmq-monitor timeline " + as_argument(where.second) + " shows why");
}

/// The newest event of the journal whose text has `mark`; null: none.
Json newest_with(std::string_view mark, const Json& journal) {
  Json newest;
  for (const auto& event : events_of(journal))
    if (event.value("text", "").find(mark) != std::string::npos) newest = event;
  return newest;
}

/// The counters show only what is lost between two looks.
void check_earlier_losses(const std::string& node, const Json& journal, const Examination& of,
                          Findings& out) {
  Json event;
  for (const auto& one : events_of(journal))
    if (!dead_letter_detail(one.value("text", "")).empty()) event = one;
  if (event.is_null()) return;
  const auto text = event.value("text", "");
  const auto* check = text.find("mailbox is full") == std::string::npos ? "dead_letters" : "mailbox_full";
  out.over(of.now_us - event.value("time_us", std::int64_t{0}), {Severity::warning, check, node, text, ""});
}

/// A node without descriptors accepts the doctor only when some are free again, so its metrics look well.
void check_descriptors(const std::string& node, const Json& journal, const Examination& of, Findings& out) {
  const auto event = newest_with("nearly all file descriptors are in use", journal);
  if (event.is_null() || out.has("near_limit", node)) return;
  out.happened(of.now_us - event.value("time_us", std::int64_t{0}),
               {Severity::warning, "near_limit", node, "nearly all file descriptors were in use",
                "look for a flood of connections or a leak, or raise the limit of open files (LimitNOFILE, "
                "ulimit -n)"});
}

}  // namespace

void check_timeouts(const Examination& of, Findings& out) {
  if (out.has_trouble()) return;  // that is the likely cause
  for (const auto& [node, journal] : of.journals) {
    const auto event = newest_with("calls time out repeatedly: ", journal);
    const auto ids = event.is_null() ? Json() : event.value("children", Json());
    if (ids.empty()) continue;
    out.happened(
        of.now_us - event.value("time_us", std::int64_t{0}),
        {Severity::warning, "calls_time_out", node, event.value("text", ""),
         "a handler does not answer, or its callers allow too little time: see zmq-monitor explain " +
             as_argument(ids.front().get<std::string>())});
  }
}

void check_journals(const Examination& of, Findings& out) {
  check_crashes(of, out);
  for (const auto& [node, journal] : of.journals) {
    check_journal(node, journal, of, out);
    check_earlier_losses(node, journal, of, out);
    check_failing_messages(node, journal, of, out);
    check_descriptors(node, journal, of, out);
  }
  BadTimes(of).tell(of, out);
}

}  // namespace processhub::monitor
