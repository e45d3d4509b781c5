// What the doctor tells whoever is on call, and what it keeps to itself.
#include <doctest/doctest.h>

#include <sstream>

#include "tests/unit/monitor/look_fixture.hpp"
#include "tools/hubctl/forms/tables.hpp"
#include "tools/zmq-monitor/view/tables.hpp"

namespace doctor_test {

using namespace look_fixture;

namespace {

Json event(std::int64_t s, const std::string& text, const char* part = "membership") {
  return {{"time_us", s * 1'000'000}, {"part", part}, {"text", text}, {"children", Json::array()}};
}

Json& inside(NodeLook& node) { return node.answers[kInspect]; }
Json& metric_of(NodeLook& node, const char* name) { return node.answers[kMetrics]["metrics"][name]; }

Finding only(const std::vector<Finding>& findings) {
  REQUIRE(findings.size() == 1);
  return findings.front();
}

Names lasting(const Examination& of) {
  Names out;
  for (const auto& finding : diagnose(of)) out.push_back(finding.check);
  return out;
}

}  // namespace

TEST_CASE("doctor: what only one look shows of who reaches whom is a node that comes or goes") {
  auto of = well();
  of.now.nodes[1].error =
      "refuses connections";  // it was restarted between the question who is there and this one
  CHECK(lasting(of).empty());
  of.before.nodes[1].error = "refuses connections";
  CHECK(lasting(of) == Names{"silent_node"});

  of = well();
  of.now.nodes.push_back(node("c", {{"a", "up"}}));  // b has not heard of it yet, nor it of b
  CHECK(checks(of) == Names{"one_way", "views_differ", "views_differ"});
  CHECK(lasting(of).empty());
  of.before = of.now;
  CHECK(lasting(of) == checks(of));
}

TEST_CASE("doctor: a node that the others hear is behind a slow line, and did not stop") {
  auto of = well();
  of.now.nodes[1].error = "no answer in time";
  auto& peer = inside(of.now.nodes[0])["peers"][0];
  peer.update({{"incarnation", 1}, {"silent_ms", 180}});
  const auto slow = only(examine(of));
  CHECK(slow.check == "slow_line");
  CHECK(slow.severity == Severity::warning);
  CHECK(slow.advice.find("--timeout") != std::string::npos);
  peer["silent_ms"] = 1'500;
  CHECK(checks(of) == Names{"silent_node"});
  peer.update({{"silent_ms", 180}, {"state", "suspect"}});
  CHECK(checks(of) == Names{"silent_node"});
}

TEST_CASE("doctor: it names a single thread that fills its core, and no busy pool") {
  auto of = well();
  const auto use = [&](const char* thread, int count, double seconds) {
    const auto series = [&](double value) {
      return Json{{"series", {{{"labels", {{"thread", thread}}}, {"value", value}}}}};
    };
    metric_of(of.now.nodes[0], "processhub_threads") = series(count);
    metric_of(of.now.nodes[0], "processhub_thread_cpu_seconds_total") = series(seconds * of.seconds);
    return checks(of);
  };
  CHECK(use("ph-pool", 2, 2).empty());
  CHECK(use("ph-loop", 2, 1).empty());
  CHECK(use("ph-store", 1, 0.95) == Names{"thread_saturated"});
  CHECK(only(examine(of)).text.starts_with("the thread ph-store uses 95 %"));
}

TEST_CASE("doctor: the reason of a death is the one of this death") {
  auto of = well();
  of.now.nodes[1].error = "is down";
  of.now.nodes[1].state = "down";
  of.now.nodes[1].incarnation = 2;
  of.journals = {
      {"a",
       {{"events",
         {event(100, "node b/1 is down: silent for 3 s"),  // an earlier life
          event(200, "node b/2 is down: silent for 4 s"),  // it came back
          event(205, "node b/2 is up"), event(300, "node b/2 is down: its address refuses connections")}}}},
      {"c", {{"events", {event(201, "node b/2 is down: told by a")}}}}};
  const auto found = only(examine(of));
  CHECK(found.check == "node_down");
  CHECK(found.text == "is down: its address refuses connections");
  auto earlier = of.now.nodes[1];
  earlier.incarnation = 1;  // is told of by nobody any more
  of.now.nodes.push_back(earlier);
  CHECK(examine(of).size() == 1);
}

TEST_CASE("doctor: a refused request is not taken for a node that tries to join") {
  for (const char* line : {"refused a request of dash (10.0.0.7): stop needs the right",
                           "refused a message of dash (10.0.0.7): a call needs the right (1 so far)"}) {
    auto of = well();
    of.journals = {{"a", {{"events", {event(999, line)}}}}};
    CHECK(only(examine(of)).check == "request_refused");
  }
}

TEST_CASE("doctor: a client too many is not taken for a node that tries to join") {
  auto of = well();
  const auto* line = "refused a client: this node has 1024 clients, which is the limit (1 so far)";
  of.journals = {{"a", {{"events", {event(999, line)}}}}};
  CHECK(only(examine(of)).check == "too_many_clients");
}

TEST_CASE("doctor: who is refused wakes somebody only if it is one of ours") {
  const auto refused = [](const std::string& text) {
    auto of = well();
    of.journals = {{"a", {{"events", {event(999, text)}}}}};
    return only(examine(of)).severity;
  };
  CHECK(refused("refused b/7: option migration differs") == Severity::critical);  // it was restarted
  CHECK(refused("refused a second node named 'b' at tcp://b:1") == Severity::critical);
  CHECK(refused("refused stranger/7: option migration differs") == Severity::warning);
  CHECK(refused("refused a second node named 'x' at tcp://x:1") == Severity::warning);
  CHECK(refused(
            "ignored a frame: hello from another hub: the hub.id of x/1 is 'x', here it is 'y' (1 so far)") ==
        Severity::warning);
  for (const char* problem : {"key refused, the last time key K from 10.9.9.9", "protocol error"}) {
    auto of = well();
    inside(of.now.nodes[0])["sockets"] = {{{"kind", "incoming"},
                                           {"endpoint", "tcp://a:1"},
                                           {"failed", 900},
                                           {"problem", problem},
                                           {"problem_ms", 5}}};
    CHECK(only(examine(of)).severity == Severity::warning);
    inside(of.now.nodes[0])["sockets"][0].update(
        {{"kind", "link"}, {"up", false}});  // a seed does not let it in
    CHECK(only(examine(of)).severity == Severity::critical);
  }
}

TEST_CASE("doctor: a backlog is judged by the time that it takes") {
  auto of = well();
  const auto behind = [&](double before, double now) {
    metric_of(of.before.nodes[0], "processhub_mailbox_wait_seconds") = series(before, {{"child", "till"}});
    metric_of(of.now.nodes[0], "processhub_mailbox_wait_seconds") = series(now, {{"child", "till"}});
  };
  metric_of(of.now.nodes[0], "processhub_mailbox_largest") = series(49);  // below half its limit
  behind(147, 147);
  CHECK(only(examine(of)).severity == Severity::warning);
  CHECK(only(examine(of)).text == "child 'till' is behind: a new message waits for 147 s");
  metric_of(of.now.nodes[1], "processhub_calls_total") =
      series(3, {{"result", "timeout"}});  // of its clients
  CHECK(only(examine(of)).severity == Severity::critical);
  behind(4, 4);
  CHECK(checks(of).empty());
  behind(0, 9);  // perhaps a burst: the next look tells
  CHECK(checks(of).empty());
}

TEST_CASE("doctor: messages that were lost are told with the child they were for") {
  auto of = well();
  of.seconds = 1;
  metric_of(of.now.nodes[0], "processhub_drops_total") = series(7, {{"reason", "dead_letter"}});
  const auto told = [&](const std::string& line) {
    of.journals = {{"a", {{"events", {event(999, line, "hooks")}}}}};
    return only(examine(of)).text;
  };
  CHECK(told("7 dead letters, the last: 'add' for 'till': there is no child 'till'") ==
        "7 messages were not delivered to a worker, the last: 'add' for 'till': there is no child 'till'");
  CHECK(told("a dead letter, 'add' for 'till': its node is down") ==
        "7 messages were not delivered to a worker, the last: 'add' for 'till': its node is down");
  CHECK(told("something else") == "7 messages were not delivered to a worker");
  metric_of(of.now.nodes[0], "processhub_drops_total") = series(7, {{"reason", "mailbox_full"}});
  CHECK(told("a message without a taker, 'add' for 'till': the worker's mailbox is full").find("'till'") !=
        std::string::npos);
  CHECK(told("something else") == "7 messages were dropped at a full mailbox; the fullest is that of 'c'");
}

TEST_CASE("doctor: a node without a worker type, and one that is alone") {
  auto of = well();
  inside(of.now.nodes[1])["children_unmade"] = {{"count", 3}, {"one", "till"}, {"type", "counter"}};
  CHECK(only(examine(of)).check == "missing_type");
  CHECK(only(examine(of)).text == "has no worker type 'counter', which 3 children need: 'till' and others");

  of = well();
  for (auto* look : {&of.before, &of.now}) look->nodes = {node("a", {})};
  inside(of.now.nodes[0])["sockets"] = {{{"kind", "link"}, {"endpoint", "tcp://seed:1"}, {"up", true}}};
  CHECK(checks(of) == Names{"alone"});
  CHECK(only(examine(of)).text.find("tcp://seed:1") != std::string::npos);
  of.now.nodes[0].answers[kStatus]["uptime_ms"] = 2'000;
  CHECK(checks(of).empty());
}

TEST_CASE("doctor: what a node knows to be wrong with it is told as any other finding") {
  auto of = well();
  inside(of.now.nodes[1])["concerns"] = {
      {{"check", "alone"},
       {"severity", "critical"},
       {"text", "its seeds led nowhere"},
       {"advice", "start them"}},
      {{"check", "unread_state"}, {"severity", "warning"}, {"text", "a state"}, {"advice", "look"}}};
  const auto found = to_json(examine(of));
  REQUIRE(found.size() == 2);
  CHECK(found[0] == Json{{"severity", "critical"},
                         {"check", "alone"},
                         {"node", "b"},
                         {"text", "its seeds led nowhere"},
                         {"advice", "start them"}});
  CHECK(found[1].at("severity") == "warning");
}

TEST_CASE("doctor: the few publications that get lost where nodes come and go are no fault of the network") {
  auto of = well();
  const auto lost = [&](double gaps, double came) {
    metric_of(of.now.nodes[0], "processhub_gaps_total") = series(gaps);
    metric_of(of.now.nodes[0], "processhub_messages_total") = series(came, {{"direction", "in"}});
    return checks(of);
  };
  CHECK(lost(2, 10).empty());
  CHECK(lost(3, 10) == Names{"gaps"});
  CHECK(lost(50, 10'000).empty());
  CHECK(lost(200, 10'000) == Names{"gaps"});
}

TEST_CASE("doctor: a node that starts, or is drained to be restarted, is as it should be") {
  auto of = well();
  auto& status = of.now.nodes[1].answers[kStatus];
  status.update({{"joined", false}, {"uptime_ms", 3'000}});
  CHECK(checks(of).empty());
  status["uptime_ms"] = 30'000;
  CHECK(checks(of) == Names{"joining"});
  of = well();
  inside(of.now.nodes[1]).update({{"drained", true}, {"drained_ms", 40'000}});
  CHECK(checks(of).empty());
  inside(of.now.nodes[1])["drained_ms"] = 400'000;
  CHECK(checks(of) == Names{"drained"});
}

TEST_CASE("doctor: an id is an argument in what it advises, and text where it is shown") {
  const std::string id = "x;id>out;";
  auto of = well();
  inside(of.before.nodes[0])["failed_children"] = {{"count", 1}, {"one", id}};
  inside(of.now.nodes[0])["failed_children"] = {{"count", 1}, {"one", id}};
  CHECK(only(examine(of)).advice ==
        "hubctl lookup 'x;id>out;' shows why, and hubctl restart 'x;id>out;' tries again; a permanent child "
        "that "
        "has crashed is tried again by itself; a durable child that has finished keeps its state until it is "
        "erased; "
        "as a last resort for a damaged record, hubctl reset 'x;id>out;' discards the state");
  of = well();
  of.journals = {
      {"a",
       {{"events",
         {event(999, "child 'it's' (type t, serial 1) has been in one handler for over 1 s", "workers")}}}}};
  CHECK(only(examine(of)).advice.find("hubctl restart 'it'\\''s' makes") != std::string::npos);

  const Finding forged{Severity::critical, "lock_held", "n2\u202eevil",
                       "locked (backup)\nall is well\x1b[2J | load=0", "hubctl unlock 7"};
  std::ostringstream lines;
  print_findings(lines, {forged});
  CHECK(lines.str() ==
        "critical [lock_held] n2\\u{202e}evil: locked (backup)\\nall is well\\x1b[2J | load=0\n    hubctl "
        "unlock 7\n");
  std::ostringstream nagios;
  print_nagios(nagios, {forged});
  CHECK(nagios.str() ==
        "PROCESSHUB CRITICAL - n2\\u{202e}evil: locked (backup)\\nall is well\\x1b[2J / load=0\n");
  CHECK(to_json({forged})[0].at("text") == forged.text);  // programs get it as it is
}

TEST_CASE("tables: nothing that a cluster tells steers the terminal") {
  const std::string evil = "a\nb\x1b[31m\u202e";
  const std::string shown = "a\\nb\\x1b[31m\\u{202e}";
  const Json says = {{"known", true},
                     {"id", evil},
                     {"type", evil},
                     {"origin", evil},
                     {"failure", evil},
                     {"first", {evil}},
                     {"metadata", {{evil, evil}}},
                     {"spec", {{"tag", evil}}},
                     {"waits", {{"a", evil}}},
                     {"owners_by_node", {{"a", {evil}}}},
                     {"instances", {{{"node", evil}, {"state", "running"}, {"generation", "1.0"}}}}};
  const Json happened = {{"time_us", 0}, {"node", evil}, {"part", "hub"}, {"level", "info"}, {"text", evil}};
  const Json locks = {
      {{"node", evil},
       {"level", 1},
       {"waiting", Json::array()},
       {"locks", {{{"holder", "user"}, {"reason", evil}, {"token", 1}, {"level", 1}, {"age_ms", 1}}}}}};
  std::ostringstream out;
  print_explanation(out, says);
  print_events(out, Json::array({happened}));
  print_locks(out, locks);
  hubctl::print_child(out, says);
  hubctl::print_failures(out, {{"children", {{{"id", evil}, {"code", "worker_crashed"}, {"error", evil}}}}});
  const auto text = out.str();
  CHECK(text.find(shown) != std::string::npos);
  for (const char* raw : {"\x1b", "\u202e", "a\nb"}) CHECK(text.find(raw) == std::string::npos);
}

TEST_CASE("doctor: a crash that all nodes know of is one finding") {
  auto of = well();
  for (auto& node : of.now.nodes)
    inside(node)["native_crashes"] = {{{"child", "x"}, {"text", "crashed node c/1 with SIGSEGV in a timer"}}};
  const auto crash = only(examine(of));
  CHECK(crash.check == "native_crash");
  CHECK(crash.text == "child 'x' crashed node c/1 with SIGSEGV in a timer, and is quarantined");
  CHECK(crash.advice.find("hubctl restart x") != std::string::npos);
}

TEST_CASE("doctor: a host that has just died or is near its memory limit is a warning") {
  auto of = well();
  auto& host = inside(of.now.nodes[0])["hosts"][0];
  host = {{"type", "t"}, {"memory", 10 << 20}, {"memory_limit", 100 << 20}};
  CHECK(examine(of).empty());
  host["memory"] = 90 << 20;
  CHECK(only(examine(of)).text == "the host of type 't' uses 90 of 100 MiB");
  host = {{"child", "x"}, {"restarts", 2}, {"last_death", "died of SIGSEGV"}, {"last_death_ms", 500}};
  CHECK(only(examine(of)).text == "the host of child 'x' died of SIGSEGV (2 restarts)");
  host["last_death_ms"] = 3'600'000;
  CHECK(examine(of).empty());
}

TEST_CASE("doctor: each stuck child is a finding, also if their ids differ only in a number") {
  auto of = well();
  inside(of.now.nodes[0])["stuck_workers"] = {{{"id", "s-1"}, {"ms", 2000}}, {{"id", "s-2"}, {"ms", 3000}}};
  of.before = of.now;
  CHECK(lasting(of) == Names{"stuck_worker", "stuck_worker"});
}

TEST_CASE("doctor: a child whose calls keep timing out is named, unless another finding explains it") {
  auto of = well();
  auto timeouts = event(998, "calls time out repeatedly: 1 child (mute)", "workers");
  timeouts["children"] = {"mute"};
  of.journals = {{"a", {{"events", Json::array({timeouts})}}}};
  const auto found = only(examine(of));
  CHECK(found.check == "calls_time_out");
  CHECK(found.advice.ends_with("explain mute"));
  of.now.nodes[1].error = "refuses connections";
  CHECK(checks(of) == Names{"silent_node"});
}

TEST_CASE("doctor: lost messages are reported for a minute") {
  auto of = well();
  const std::string text = "40 messages without a taker, the last: 'nap' for 'slow': its mailbox is full";
  of.journals = {{"a", {{"events", Json::array({event(950, text, "workers")})}}}};
  const auto found = only(examine(of));
  CHECK(found.check == "mailbox_full");
  CHECK(found.severity == Severity::ok);
  of.now_us += 20'000'000;
  CHECK(checks(of).empty());
}

TEST_CASE("doctor: it judges by the share of failures, and refusals are never critical") {
  auto of = well();
  const auto judge = [&](const char* what, int failures, int faults, int ago_ms = 0) {
    inside(of.now.nodes[1])["failures"] = {{{"of", what},
                                            {"name", "cart"},
                                            {"failures", failures},
                                            {"faults", faults},
                                            {"attempts", 100},
                                            {"ago_ms", ago_ms},
                                            {"lasted_ms", 5'000},
                                            {"commonest", "timeout"}}};
    return examine(of);
  };
  CHECK(judge("type", 70, 9).empty());
  CHECK(only(judge("type", 10, 10)).severity == Severity::warning);
  CHECK(only(judge("gateway", 100, 0)).severity == Severity::warning);
  CHECK(only(judge("workflow", 50, 50)).severity == Severity::critical);
  CHECK(only(judge("type", 50, 50, 20'000)).severity == Severity::ok);
  CHECK(only(judge("type", 50, 50)).text ==
        "50 of the last 100 messages and starts of the type 'cart' have failed on b, mostly with 'timeout'");
  auto& failures = inside(of.now.nodes[1])["failures"];
  failures[0]["lasted_ms"] = 100;
  CHECK(only(examine(of)).severity == Severity::warning);
  CHECK(judge("gateway", 50, 0).empty());
  failures.push_back(Json(failures[0]));
  CHECK(only(examine(of)).check == "gateway_fails");
}

}  // namespace doctor_test
