// zmq-monitor: what goes on in a cluster, from one address. Read-only. Exit codes: see ExitCode; those of
// `check --nagios` are Nagios' own.
#include "tools/zmq-monitor/program.hpp"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <iostream>
#include <map>
#include <sstream>
#include <thread>

#include "core/base/text/shown_text.hpp"
#include "processhub/topic.hpp"
#include "tools/hubctl/line/command_line.hpp"
#include "tools/zmq-monitor/bus/flows_view.hpp"
#include "tools/zmq-monitor/bus/topics_view.hpp"
#include "tools/zmq-monitor/load/load_views.hpp"
#include "tools/zmq-monitor/tail/tail.hpp"
#include "tools/zmq-monitor/top/top_watch.hpp"
#include "tools/zmq-monitor/view/asking.hpp"
#include "tools/zmq-monitor/view/tables.hpp"
#include "tools/zmq-monitor/web/run_web.hpp"
#include "transport/zmq/client_poller.hpp"

namespace processhub::monitor::program {
namespace {

using hubctl::Command;

enum ExitCode : int {
  kDone = 0,
  kFound = 1,   ///< doctor: something is critical, or a child is not known
  kUsage = 2,   ///< nothing was asked
  kNobody = 3,  ///< no address answered
};
constexpr int kNagiosUnknown = 3;

constexpr std::chrono::milliseconds kShortestEvery{
    100};  // of the live view: each look costs the nodes a little
// With a node that does not answer: short enough that doctor, who looks twice, is done in 5 s through a
// third.
constexpr std::chrono::milliseconds kPatience{1'500};

using Clock = std::chrono::steady_clock;

/// The verbs that measure, and show the first rows.
std::vector<hubctl::VerbRule> load_rules() {
  const hubctl::OptionRule limit{"limit", "N", "show at most N rows (default: 20)"};
  return {
      {"hot",
       "[children|types|messages]",
       "the top consumers of CPU time, messages or memory, measured for a second",
       0,
       1,
       {{"by", "WHAT", "cpu (default), messages, mailbox, or state: the size of the encoded state"}, limit},
       {"hot --by cpu", "hot messages"}},
      {"slow",
       "",
       "the slowest calls of the last minute, with their time in mailbox, handler and store",
       0,
       0,
       {limit},
       {}},
      {"topics",
       "[PATTERN]",
       "the subscribed patterns, with their subscribers, rates, backlog and losses",
       0,
       1,
       {limit},
       {"topics", "topics 'orders.>'"}},
      {"flows",
       "",
       "who talks to whom: the rates between worker types and topics, measured for a second",
       0,
       0,
       {limit},
       {}},
  };
}

std::vector<hubctl::VerbRule> rules() {
  std::vector<hubctl::VerbRule> all = {
      {"top",
       "",
       "live terminal view of nodes and children; ? lists the keys. This is the default verb",
       0,
       0,
       {{"once", "", "print one table and exit; the default without a terminal"},
        {"every", "TIME", "refresh interval (default: 1s)"}},
       {"tcp://10.0.0.1:7101", "top --once --json"}},
      {"views",
       "",
       "the membership as each node sees it, with disagreements and one-way links",
       0,
       0,
       {},
       {}},
      {"locks", "", "the locks on the event queues, and the events that wait for them", 0, 0, {}, {}},
      {"hosts", "", "the processes that run workers, with their memory and restarts", 0, 0, {}, {}},
      {"links", "", "every link between nodes: its ZeroMQ state and queued bytes", 0, 0, {}, {}},
      {"registry-diff", "", "digests of the registries, and the children on which they differ", 0, 0, {}, {}},
      {"explain", "ID", "why a child is where it is", 1, 1, {}, {"explain till"}},
      {"timeline",
       "[ID|NODE]",
       "what happened to a child or node, from the journals of all nodes",
       0,
       1,
       {},
       {}},
      tail_rule(),
      {"doctor", "", "what is wrong, and what to do about it", 0, 0, {}, {}},
      {"check",
       "",
       "the findings of doctor, for scripts and monitoring systems",
       0,
       0,
       {{"nagios", "", "one line, and the exit codes of Nagios"}},
       {"check --nagios"}},
      web_rule(),
  };
  const auto load = load_rules();
  all.insert(std::next(all.begin()), load.begin(), load.end());
  const auto at = std::find_if(all.begin(), all.end(), [](const auto& rule) { return rule.name == "tail"; });
  const auto tail = *at;
  all.insert(std::next(at), {record_rule(tail), replay_rule()});
  return all;
}

int fail(const Error& error, int exit) {
  std::cerr << "zmq-monitor: " << shown_text(error.message) << std::endl;
  return exit;
}

/// Prints JSON or what `text` makes of it.
int show(const Command& command, const Json& json, const std::function<void(std::ostream&)>& text) {
  std::ostringstream out;
  if (command.json) {
    out << hubctl::to_line(json) << "\n";
  } else {
    text(out);
  }
  std::cout << out.str() << std::flush;
  return kDone;
}

bool on_terminal() { return ::isatty(STDIN_FILENO) != 0 && ::isatty(STDOUT_FILENO) != 0; }

int run_top(const Command& command, const LookOptions& options) {
  if (!command.has("once") && !command.json && on_terminal()) {
    auto every = hubctl::parse_duration(command.get("every", "1s"));
    if (!every) return fail(every.error(), kUsage);
    auto shown = run_live_top(options, std::max(*every, kShortestEvery));
    return shown ? kDone : fail(shown.error(), kUsage);
  }
  auto looks = look_twice(options);
  if (!looks) return fail(looks.error(), kNobody);
  const auto rows = top_view(looks->before, looks->now, looks->seconds);
  return show(command, rows, [&](std::ostream& out) { print_top(out, rows); });
}

/// A view that needs one look.
template <Json (*View)(const ClusterLook&), void (*Print)(std::ostream&, const Json&)>
int run_view(const Command& command, const LookOptions& options) {
  auto look = hubctl::look_at(options, look_questions());
  if (!look) return fail(look.error(), kNobody);
  const auto view = View(*look);
  return show(command, view, [&](std::ostream& out) { Print(out, view); });
}

auto row_limit(const Command& command) {
  return hubctl::parse_number(command.get("limit", std::to_string(kDefaultRows)), "--limit", kMostHotRows);
}

/// The first rows of a view.
int show_rows(const Command& command, const Result<Json>& rows, void (*print)(std::ostream&, const Json&)) {
  const auto limit = row_limit(command);
  if (!limit) return fail(limit.error(), kUsage);
  if (!rows) return fail(rows.error(), kNobody);
  const auto first = first_rows(*rows, *limit);
  return show(command, first, [&](std::ostream& out) { print(out, first); });
}

int run_hot(const Command& command, const LookOptions& options) {
  const auto what = command.words.empty() ? "children" : command.words[0];
  const auto by = command.get("by", "cpu");
  if (what != "children" && what != "types" && what != "messages")
    return fail({ErrorCode::invalid, "hot shows children, types or messages, not '" + what + "'"}, kUsage);
  if (by != "cpu" && by != "messages" && by != "mailbox" && (by != "state" || what == "messages"))
    return fail(
        {ErrorCode::invalid, "hot: --by is cpu, messages or mailbox; for children and types also state"},
        kUsage);
  if (what != "messages")
    return show_rows(command, find_hottest(options, what, by), what == "types" ? print_hot_types : print_hot);
  const auto looks = look_twice(options);
  if (!looks) return fail(looks.error(), kNobody);
  return show_rows(command, messages_view(looks->before, looks->now, looks->seconds, by), print_messages);
}

int run_slow(const Command& command, const LookOptions& options) {
  const auto limit = row_limit(command);
  if (!limit) return fail(limit.error(), kUsage);
  const auto look = hubctl::look_at(options, {{"slow"}});
  if (!look) return fail(look.error(), kNobody);
  const auto rows = slow_view(answers_of(*look, 0), *limit);
  return show(command, rows, [&](std::ostream& out) { print_slow(out, rows); });
}

int run_topics(const Command& command, const LookOptions& options) {
  const auto pattern = command.words.empty() ? ">" : command.words[0];
  if (const auto good = check_topic_pattern(pattern); !good)
    return fail({ErrorCode::invalid, "topics: " + good.error().message}, kUsage);
  return show_rows(command, measure(options, topics_question(pattern, kMostPatterns), topics_view),
                   print_topics);
}

int run_flows(const Command& command, const LookOptions& options) {
  return show_rows(command, measure(options, {"flows"}, flows_view), print_flows);
}

int run_links(const Command& command, const LookOptions& options) {
  auto look = hubctl::look_at(options, look_questions());
  if (!look) return fail(look.error(), kNobody);
  const Json all{{"links", links_view(*look)}, {"sockets", sockets_view(*look)}};
  return show(command, all, [&](std::ostream& out) {
    print_links(out, all["links"]);
    print_sockets(out, all["sockets"]);
  });
}

int run_registry_diff(const Command& command, const LookOptions& options) {
  auto look = hubctl::look_at(options, look_questions());
  if (!look) return fail(look.error(), kNobody);
  const auto diff = registry_diff(*look, listings_of(*look, options));
  show(command, diff, [&](std::ostream& out) { print_registry_diff(out, diff); });
  return diff.at("not_compared").empty() ? kDone : kFound;
}

int run_explain(const Command& command, const LookOptions& options) {
  const auto& id = command.words[0];
  const auto child = explain(options, id);
  if (!child) return fail(child.error(), kNobody);
  show(command, *child, [&](std::ostream& out) { print_explanation(out, *child); });
  return child->value("known", false) ? kDone : kFound;
}

std::string subject_of(const Command& command) { return command.words.empty() ? "" : command.words[0]; }

int run_timeline(const Command& command, const LookOptions& options) {
  const auto subject = subject_of(command);
  auto look = hubctl::look_at(options, {journal_question(subject), {"lookup", {{"id", subject}}}});
  if (!look) return fail(look.error(), kNobody);
  const auto events = timeline_view(subject, answers_of(*look, 0));
  const bool known = std::any_of(look->nodes.begin(), look->nodes.end(), [&](const NodeLook& node) {
    return node.name == subject || !node.answer(1).empty();
  });
  if (events.empty() && !subject.empty() && !known)
    return fail({ErrorCode::no_such_child, "no node knows a child or node '" + subject + "'"}, kFound);
  return show(command, events, [&](std::ostream& out) { print_events(out, events); });
}

int run_tail_verb(const Command& command, const LookOptions& options) {
  if (auto ran = run_tail(command, options); !ran)
    return fail(ran.error(), ran.error().code == ErrorCode::invalid ? kUsage : kNobody);
  return kDone;
}

int run_record(const Command& command, const LookOptions& options) {
  auto exit = record(command, options, [&](const Command& tail) { return run_tail_verb(tail, options); });
  return exit ? *exit : fail(exit.error(), kUsage);
}

int run_replay(const Command& command, const LookOptions&) {
  auto shown = replay_file(command, std::cout);
  std::cout << std::flush;
  return shown ? kDone : fail(shown.error(), kUsage);
}

int run_doctor(const Command& command, const LookOptions& options) {
  const auto found = find_out(options);
  if (!found) return fail(found.error(), kNobody);
  show(command, to_json(found->findings), [&](std::ostream& out) {
    print_findings(out, found->findings);
    print_entities(out, found->entities);
  });
  return worst(found->findings) == Severity::critical ? kFound : kDone;
}

int run_check(const Command& command, const LookOptions& options) {
  if (!command.has("nagios")) return run_doctor(command, options);
  const auto found = find_out(options);
  if (!found) {
    std::cout << "PROCESSHUB UNKNOWN - " << shown_text(found.error().message) << "\n";
    return kNagiosUnknown;
  }
  print_nagios(std::cout, found->findings);
  return static_cast<int>(worst(found->findings));
}

int run_page(const Command& command, const LookOptions& options) {
  if (auto ran = run_web(command, options); !ran) return fail(ran.error(), kUsage);
  return kDone;
}

using Run = int (*)(const Command&, const LookOptions&);

const std::map<std::string, Run>& runs() {
  static const std::map<std::string, Run> kRuns = {
      {"top", run_top},
      {"views", run_view<membership_view, print_membership>},
      {"locks", run_view<locks_view, print_locks>},
      {"hosts", run_view<hosts_view, print_hosts>},
      {"hot", run_hot},
      {"slow", run_slow},
      {"topics", run_topics},
      {"flows", run_flows},
      {"links", run_links},
      {"registry-diff", run_registry_diff},
      {"explain", run_explain},
      {"timeline", run_timeline},
      {"tail", run_tail_verb},
      {"record", run_record},
      {"replay", run_replay},
      {"doctor", run_doctor},
      {"check", run_check},
      {"web", run_page},
  };
  return kRuns;
}

/// Addresses alone are a wish to see the cluster.
std::vector<std::string> with_verb(std::vector<std::string> arguments) {
  bool address = std::getenv("HUBCTL_CONNECT") != nullptr || std::getenv("HUBCTL_CONTEXT") != nullptr;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const auto& one = arguments[i];
    const bool takes_value = one == "--connect" || one == "--context" || one == "--timeout" ||
                             one == "--key" || one == "--server-key";
    address = address || one.rfind("--connect", 0) == 0 || one.rfind("--context", 0) == 0;
    if (one == "--help" || one == "-h" || one == "--version" || one.rfind("--", 0) != 0) return arguments;
    if (takes_value) ++i;
  }
  if (address) arguments.emplace_back("top");
  return arguments;
}

/// Addresses may stand anywhere: "zmq-monitor tcp://10.0.0.1:7001 views".
std::vector<std::string> with_connect(const std::vector<std::string>& arguments) {
  std::vector<std::string> out;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const bool is_value = i > 0 && arguments[i - 1] == "--connect";
    if (arguments[i].rfind("tcp://", 0) == 0 && !is_value) out.emplace_back("--connect");
    out.push_back(arguments[i]);
  }
  return out;
}

int run(const std::vector<std::string>& arguments) {
  const hubctl::ProgramText text{
      "zmq-monitor", "monitors a ProcessHub cluster. A bare tcp://HOST:PORT is short for --connect.",
      std::to_string(kPatience.count()) + "ms",
      "0 success, 1 doctor found something critical, 2 usage error, 3 no node answered."};
  auto parsed = hubctl::parse_command_line(with_verb(with_connect(arguments)), rules(), text);
  if (!parsed) return fail(parsed.error(), kUsage);
  if (!parsed->command) {
    std::cout << parsed->text << std::flush;
    return kDone;
  }
  const auto& command = *parsed->command;
  LookOptions options;
  options.endpoints = command.endpoints;
  options.security.secret_key_file = command.key_file;
  options.security.server_key_file = command.server_key_file;
  if (auto keys = client_options(options.security); !keys) return fail(keys.error(), kUsage);
  options.patience = command.timeout_given ? command.timeout : kPatience;
  return runs().at(command.verb)(command, options);
}

}  // namespace

int main(int argc, char** argv) {
  try {
    return run({argv + 1, argv + argc});
  } catch (const std::exception& e) {
    std::fprintf(stderr, "zmq-monitor: %s\n", e.what());
    return kUsage;
  }
}

}  // namespace processhub::monitor::program
