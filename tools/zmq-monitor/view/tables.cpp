#include "tools/zmq-monitor/view/tables.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <cmath>
#include <cstdio>
#include <ctime>
#include <map>
#include <set>

#include "core/base/text/shown_text.hpp"
#include "tools/hubctl/forms/tables.hpp"

namespace processhub::monitor {

namespace {

using hubctl::TextTable;

/// Harmless on a terminal, whatever it holds.
std::string cell(const Json& value) {
  if (value.is_null()) return {};
  if (value.is_string()) return shown_text(value.get_ref<const std::string&>());
  if (value.is_boolean()) return value.get<bool>() ? "yes" : "";
  if (value.is_number_float()) {
    std::array<char, 32> text{};
    const auto number = value.get<double>();
    std::snprintf(text.data(), text.size(), number < 10 && number != std::floor(number) ? "%.1f" : "%.0f",
                  number);
    return text.data();
  }
  return shown_text(hubctl::to_line(value));
}

std::string field(const Json& object, const char* name) {
  const auto found = object.find(name);
  return found == object.end() ? std::string() : cell(*found);
}

std::string age(const Json& object, const char* name) {
  const auto ms = object.value(name, std::uint64_t{0});
  return ms < 10'000 ? std::to_string(ms) + " ms" : std::to_string(ms / 1000) + " s";
}

std::string joined(const Json& texts) {
  std::string out;
  for (const auto& text : texts) out += (out.empty() ? "" : ", ") + cell(text);
  return out;
}

/// "up", or "down, connected 0, retried 2, failed 2 (key refused 3 s ago)": what is as it should be is not
/// worth the room. Empty: nothing is known.
std::string connection_text(const Json& socket, const std::string& before) {
  if (socket.empty()) return {};
  const bool up = socket.value("up", false);
  auto out = before + (up ? "up" : "down");
  if (!up || socket.value("connected", 0) != 1) out += ", connected " + field(socket, "connected");
  for (const auto* what : {"retried", "lost", "failed"})
    if (socket.value(what, 0) > 0) out += std::string(", ") + what + " " + field(socket, what);
  if (const auto why = field(socket, "problem"); !why.empty())
    out += " (" + why + " " + age(socket, "problem_ms") + " ago)";
  return out;
}

std::string clock_text(std::int64_t time_us) {
  const std::time_t seconds = time_us / 1'000'000;
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%02d:%02d:%02d.%03d", parts.tm_hour, parts.tm_min, parts.tm_sec,
                static_cast<int>(time_us / 1000 % 1000));
  return text.data();
}

}  // namespace

void print_top(std::ostream& out, const Json& rows) {
  TextTable table({"NODE", "STATE", "LOCK", "CHILDREN", "LAG ms", "MAILBOX", "IN/s", "OUT/s", "HANDLED/s",
                   "DROPS", "GAPS", "RTT ms"});
  for (const auto& row : rows) {
    if (row.contains("error")) {
      table.add({field(row, "node"), field(row, "state") + ": " + field(row, "error")});
      continue;
    }
    auto state = field(row, "state");
    if (row.value("drained", false)) state += " drained";
    if (row.value("frozen", false)) state += " frozen";
    table.add({field(row, "node"), state, field(row, "locked_by"), field(row, "children"),
               field(row, "lag_ms"), field(row, "mailbox"), field(row, "in_per_s"), field(row, "out_per_s"),
               field(row, "handled_per_s"), field(row, "drops"), field(row, "gaps"),
               field(row, "round_trip_ms")});
  }
  table.print(out);
}

void print_membership(std::ostream& out, const Json& view) {
  std::vector<std::string> head = {"SEEN BY"};
  for (const auto& name : view.at("names")) head.push_back(cell(name));
  TextTable table(head);
  for (const auto& row : view.at("rows")) {
    std::vector<std::string> cells = {field(row, "node")};
    for (const auto& name : view.at("names")) {
      const auto seen = row.at("sees").value(name.get<std::string>(), row.at("error").empty() ? "" : "?");
      cells.push_back(seen.empty() ? "?" : seen);
    }
    table.add(std::move(cells));
  }
  table.print(out);
  for (const auto& difference : view.at("differences")) out << "! " << cell(difference) << "\n";
}

void print_locks(std::ostream& out, const Json& nodes) {
  TextTable table({"NODE", "LEVEL", "HOLDER", "REASON", "HELD", "TOKEN", "WAITING"});
  for (const auto& node : nodes) {
    std::string waiting;
    for (const auto& wait : node.at("waiting")) {
      waiting += (waiting.empty() ? "" : ", ") + field(wait, "count") + " of priority " +
                 field(wait, "priority") + " for " + age(wait, "oldest_ms");
    }
    if (node.at("locks").empty())
      table.add({field(node, "node"), field(node, "level"), "", "", "", "", waiting});
    for (const auto& lock : node.at("locks")) {
      table.add({field(node, "node"), field(lock, "level"), field(lock, "holder"), field(lock, "reason"),
                 age(lock, "age_ms"), field(lock, "token"), waiting});
    }
  }
  table.print(out);
}

void print_hosts(std::ostream& out, const Json& hosts) {
  TextTable table({"NODE", "TYPE", "CHILD", "PID", "WORKERS", "MiB", "RESTARTS", "LAST END"});
  for (const auto& host : hosts) {
    table.add({field(host, "node"), field(host, "type"), field(host, "child"),
               host.value("pid", 0) == 0 ? "" : field(host, "pid"), field(host, "workers"),
               cell(host.value("memory", 0.0) / (1 << 20)), field(host, "restarts"),
               field(host, "last_death")});
  }
  table.print(out);
}

void print_messages(std::ostream& out, const Json& rows) {
  TextTable table(
      {"TYPE", "MESSAGE", "HANDLED/s", "ERRORS/s", "BUSY %", "MAILBOX ms", "HANDLER ms", "STORE ms"});
  for (const auto& row : rows) {
    table.add({field(row, "type"), field(row, "message"), field(row, "per_s"), field(row, "errors_per_s"),
               cell(100 * row.value("busy", 0.0)), field(row, "mailbox_ms"), field(row, "handler_ms"),
               field(row, "store_ms")});
  }
  table.print(out);
}

void print_hot(std::ostream& out, const Json& rows) {
  TextTable table({"CHILD", "TYPE", "NODE", "CPU %", "HANDLED/s", "MAILBOX", "STATE bytes"});
  for (const auto& row : rows) {
    table.add({field(row, "child"), field(row, "type"), field(row, "node"), cell(100 * row.value("cpu", 0.0)),
               field(row, "per_s"), field(row, "mailbox"), field(row, "state_bytes")});
  }
  table.print(out);
}

void print_hot_types(std::ostream& out, const Json& rows) {
  TextTable table({"TYPE", "CPU %", "HANDLED/s", "MAILBOX", "STATE bytes"});
  for (const auto& row : rows) {
    table.add({field(row, "type"), cell(100 * row.value("cpu", 0.0)), field(row, "per_s"),
               field(row, "mailbox"), field(row, "state_bytes")});
  }
  table.print(out);
}

void print_slow(std::ostream& out, const Json& calls) {
  TextTable table({"CHILD", "MESSAGE", "NODE", "TOTAL ms", "MAILBOX ms", "HANDLER ms", "STORE ms", "AGO",
                   "ERROR", "TRACE"});
  for (const auto& call : calls) {
    table.add({field(call, "child"), field(call, "message"), field(call, "node"), field(call, "total_ms"),
               field(call, "mailbox_ms"), field(call, "handler_ms"), field(call, "store_ms"),
               age(call, "ago_ms"), field(call, "error"), field(call, "trace")});
  }
  table.print(out);
}

void print_links(std::ostream& out, const Json& links) {
  TextTable table({"FROM", "TO", "PEER IS", "QUEUED", "SENT", "RECEIVED", "RESENDS", "SOCKETS"});
  for (const auto& link : links) {
    auto state = field(link, "state");
    if (!link.value("session", false)) state += ", no session for " + age(link, "down_ms");
    if (link.value("relayed", false)) state += ", through a third node";
    if (link.value("refused", false)) state += ", refuses";
    const auto queued =
        link.value("queued_control", std::uint64_t{0}) + link.value("queued_data", std::uint64_t{0});
    // The last sequence of the control lane and of the data lane.
    const auto sequence = [&](const std::string& way) {
      return field(link, (way + "_control").c_str()) + "+" + field(link, (way + "_data").c_str());
    };
    table.add({field(link, "from"), field(link, "peer"), state, std::to_string(queued), sequence("sent"),
               sequence("received"), field(link, "resends"),
               connection_text(link.value("socket", Json::object()), "") +
                   connection_text(link.value("subscription", Json::object()), "; subscription: ")});
  }
  table.print(out);
}

void print_sockets(std::ostream& out, const Json& sockets) {
  for (const auto& socket : sockets) {
    const auto node = field(socket, "node");
    if (socket.value("failed", 0) > 0) {
      out << "! at " << node << ", " << field(socket, "endpoint") << ": " << field(socket, "failed")
          << " failed handshakes, the last one " << age(socket, "problem_ms")
          << " ago: " << field(socket, "problem") << "\n";
    }
    if (socket.value("unread", 0) > 0) {
      out << "! subscriber " << field(socket, "endpoint") << " of " << node << ": " << field(socket, "unread")
          << " bytes unread\n";
    }
  }
}

void print_registry_diff(std::ostream& out, const Json& diff) {
  for (const auto& [node, why] : diff.at("not_compared").items())
    out << "! " << shown_text(node) << " was not compared, or only in part: " << cell(why) << "\n";
  TextTable table({"NODE", "DIGEST"});
  for (const auto& [node, digest] : diff.at("digests").items()) table.add({shown_text(node), cell(digest)});
  table.print(out);
  for (const auto& child : diff.at("differing")) {
    out << field(child, "id") << "\n";
    for (const auto& [node, says] : child.at("says").items())
      out << "  " << shown_text(node) << ": " << cell(says) << "\n";
  }
}

namespace {

/// What decides where it belongs.
void print_choice(std::ostream& out, const Json& child) {
  const auto spec = child.value("spec", Json::object());
  std::string needs = "worker type " + field(child, "type");
  if (const auto role = field(spec, "requires_role"); !role.empty()) needs += ", role " + role;
  if (spec.contains("nodes")) needs += ", one of the nodes " + joined(spec.at("nodes"));
  out << "  needs " << needs << "\n";
  if (const auto restart = field(spec, "restart"); !restart.empty()) out << "  restart " << restart << "\n";
  if (spec.value("durable", false)) out << "  durable: its state is in the store\n";
}

/// The nodes it could run on, best first, and the others.
void print_candidates(std::ostream& out, const Json& child) {
  if (child.value("candidates", Json::array()).empty()) return;
  TextTable table({"  CANDIDATE", "SCORE", field(child, "distribution") + " SAYS"});
  for (const auto& one : child.value("candidates", Json::array())) {
    auto why = field(one, "why");
    if (const auto unable = field(one, "unable"); !unable.empty()) why = "cannot: " + unable;
    std::array<char, 32> score{};
    if (one.contains("score")) std::snprintf(score.data(), score.size(), "%.4g", one.value("score", 0.0));
    table.add({"  " + field(one, "node"), score.data(), why});
  }
  table.print(out);
}

/// The last of its moves, takeovers and restarts are what one looks for first.
void print_last_move(std::ostream& out, const Json& events) {
  for (auto event = events.rbegin(); event != events.rend(); ++event) {
    if (event->value("part", "") != "moves") continue;
    out << "  last move: " << clock_text(event->value("time_us", std::int64_t{0})) << " "
        << field(*event, "node") << ": " << field(*event, "text") << "\n";
    return;
  }
}

}  // namespace

void print_explanation(std::ostream& out, const Json& child) {
  if (!child.value("known", false)) {
    out << "no node knows a child '" << field(child, "id") << "'\n";
    if (child.value("id", "").find('/') != std::string::npos)
      out << "a dormant entity or an ended workflow is only in the store: see hubctl inspect\n";
    return;
  }
  out << field(child, "id") << " (" << field(child, "type") << "), started through "
      << field(child, "origin");
  if (const auto first = child.value("first", Json::array()); !first.empty()) out << " on " << joined(first);
  out << "\n";
  for (const auto& instance : child.value("instances", Json::array())) {
    const auto node = field(instance, "node");
    out << "  runs on " << node << ": " << field(instance, "state") << ", " << field(instance, "role")
        << ", generation " << field(instance, "generation") << ", restarted "
        << field(child.value("restarts", Json::object()), node.c_str()) << " times in place\n";
  }
  if (const auto parent = field(child, "parent"); !parent.empty())
    out << "  child of " << parent << ", ends before it does"
        << (child.value("spec", Json::object()).value("crashes_with_parent", false) ? ", and when it crashes"
                                                                                    : "")
        << "\n";
  if (const auto total = child.value("children_total", std::uint64_t{0}); total > 0)
    out << "  has " << total << (total == 1 ? " child: " : " children: ")
        << joined(child.value("children", Json::array())) << (total > 100 ? ", …" : "") << "\n";
  print_choice(out, child);
  print_candidates(out, child);
  for (const auto& [node, owners] : child.at("owners_by_node").items())
    out << "  belongs to " << joined(owners) << ", according to " << shown_text(node) << "\n";
  if (const auto wish = field(child, "wish"); !wish.empty()) {
    const auto& says = child.at("owners_by_node");
    const bool holds = std::any_of(says.begin(), says.end(), [&](const Json& owners) {
      return std::find(owners.begin(), owners.end(), wish) != owners.end();
    });
    out << "  migrate requested " << wish << (holds ? "" : ", which cannot own it now") << "\n";
  }
  if (const auto why = field(child, "failure"); !why.empty()) out << "  failed: " << why << "\n";
  for (const auto& frame : child.value("crash", Json::object()).value("stack", std::vector<std::string>()))
    out << "    " << shown_text(frame) << "\n";
  for (const auto& [node, why] : child.at("waits").items())
    out << "  " << shown_text(node) << " waits: " << cell(why) << "\n";
  print_last_move(out, child.value("events", Json::array()));
  print_events(out, child.value("events", Json::array()));
}

void print_events(std::ostream& out, const Json& events) {
  for (const auto& event : events) {
    const auto level = field(event, "level");
    out << clock_text(event.value("time_us", std::int64_t{0})) << " " << field(event, "node") << " "
        << field(event, "part") << (level == "info" ? "" : " " + level) << ": " << field(event, "text")
        << "\n";
  }
}

namespace {

/// What several nodes tell alike, but for numbers. Digits in quoted names count: 'till-1' is not 'till-2'.
std::string without_numbers(const Finding& finding) {
  const auto& text = finding.text;
  auto out = std::string(to_string(finding.severity)) + finding.check + text;
  std::erase_if(out, [](unsigned char c) { return std::isdigit(c) != 0; });
  const auto quote = text.find('\'');
  return quote == std::string::npos ? out : out + text.substr(quote, text.rfind('\'') - quote);
}

}  // namespace

void print_findings(std::ostream& out, const std::vector<Finding>& findings) {
  if (worst(findings) == Severity::ok) out << "all is well\n";
  std::map<std::string, std::set<std::string>> tellers;
  for (const auto& one : findings)
    if (auto& nodes = tellers[without_numbers(one)]; !one.node.empty()) nodes.insert(one.node);
  for (const auto& finding : findings) {
    const auto nodes = tellers.extract(without_numbers(finding));
    if (!nodes) continue;  // told with the first of them
    const bool over = finding.severity == Severity::ok;
    out << (over ? "was" : to_string(finding.severity)) << " [" << finding.check << "] "
        << (nodes.mapped().empty() ? "" : joined(nodes.mapped()) + ": ") << shown_text(finding.text) << "\n";
    if (!over) out << "    " << shown_text(finding.advice) << "\n";
  }
}

void print_entities(std::ostream& out, const Json& view) {
  if (view.is_null()) return;
  out << "entities: " << view["active"] << " active, " << view["stored"]
      << " stored; sent messages: " << view["messages"] << " waiting";
  if (view["messages"] != 0) out << " (the oldest for " << hubctl::short_time(view["oldest_ms"]) << ")";
  out << ", " << view["dead_letters"] << " dead\n";
}

void print_nagios(std::ostream& out, const std::vector<Finding>& findings) {
  static constexpr std::array kWords = {"OK", "WARNING", "CRITICAL"};
  out << "PROCESSHUB " << kWords.at(static_cast<std::size_t>(worst(findings)));
  if (worst(findings) == Severity::ok) out << " - all is well";
  const char* between = " - ";
  for (const auto& finding : findings) {
    if (finding.severity == Severity::ok) break;
    auto text = shown_text((finding.node.empty() ? "" : finding.node + ": ") + finding.text);
    std::replace(text.begin(), text.end(), '|', '/');  // behind it Nagios reads numbers
    out << between << text;
    between = "; ";
  }
  out << "\n";
}

}  // namespace processhub::monitor
