// What zmq-monitor makes of looks at a cluster; the looks are made up here.
#include "tools/zmq-monitor/doctor/views.hpp"

#include <doctest/doctest.h>

#include <sstream>

#include "tests/unit/monitor/look_fixture.hpp"
#include "tools/zmq-monitor/view/tables.hpp"

namespace views_test {

using namespace processhub;
using namespace processhub::monitor;
using namespace look_fixture;

TEST_CASE("monitor: a cluster in order has nothing to tell") {
  CHECK(checks(well()).empty());
  CHECK(worst({}) == Severity::ok);
  CHECK(membership_view(two()).at("differences").empty());
}

TEST_CASE("monitor: a link that is blocked one way is told as such, another disagreement is not") {
  auto look = two();
  look.nodes[0].answers[kInspect]["peers"][0]["state"] = "down";
  const auto view = membership_view(look);
  REQUIRE(view.at("differences").size() == 1);
  CHECK(view.at("differences")[0] == "a sees b as down, but b sees a: the path from b to a is blocked");
  auto of = well();
  of.now = look;
  CHECK(checks(of) == Names{"one_way"});
  of.now.nodes[1].answers[kInspect]["peers"][0]["state"] = "down";
  CHECK(checks(of) == Names{"views_differ", "views_differ"});
}

TEST_CASE("monitor: an earlier life that is down does not hide the present one") {
  auto look = two();
  look.nodes[0].answers[kInspect]["peers"] = {{{"name", "b"}, {"state", "up"}},
                                              {{"name", "b"}, {"state", "left"}}};
  CHECK(membership_view(look).at("differences").empty());
}

TEST_CASE("monitor: doctor names a silent node, a dead one, locks, floods, stuck workers and other options") {
  auto of = well();
  of.now.nodes[1].error = "no answer in time";
  CHECK(checks(of) == Names{"silent_node"});
  of.now.nodes[1].state = "down";
  CHECK(checks(of) == Names{"node_down"});
  of.journals = {{"a", {{"events", {{{"text", "node b/1 is down: silent for 3 s"}}}}}}};
  CHECK(checks(of) == Names{"silent_node"});

  of = well();
  of.now.nodes[0].answers[kInspect]["locks"] = {
      {{"holder", "user"}, {"reason", "backup"}, {"level", 10}, {"age_ms", 20'000}, {"token", 7}}};
  const auto locked = examine(of);
  REQUIRE(locked.size() == 1);
  CHECK(locked[0].text.find("backup") != std::string::npos);
  CHECK(locked[0].advice.find("unlock 7") != std::string::npos);

  of = well();
  of.now.nodes[0].answers[kMetrics]["metrics"]["processhub_mailbox_largest"] = series(90);
  of.now.nodes[0].answers[kMetrics]["metrics"]["processhub_drops_total"] =
      series(5, {{"reason", "mailbox_full"}});
  CHECK(checks(of) == Names{"mailbox_flood", "mailbox_full"});
  CHECK(examine(of)[0].text.find("'c'") != std::string::npos);

  of = well();
  of.journals = {{"a",
                  {{"events",
                    {{{"time_us", 999'000'000},
                      {"part", "workers"},
                      {"text", "child 'c' has been in one handler for over 1000 ms"}}}}}}};
  CHECK(worst(examine(of)) == Severity::critical);
  of.now_us += 3'600'000'000;  // an hour later
  CHECK(worst(examine(of)) == Severity::critical);

  of = well();
  of.now.nodes[0].answers[kInspect]["options"] = "distribution=rendezvous\nmigration=hot_swap";
  auto other = node("x", {});
  other.answers[kInspect]["options"] = "distribution=rendezvous\nmigration=cold_swap";
  of.now.others = {other};
  const auto differs = examine(of);
  REQUIRE(differs.size() == 1);
  CHECK(differs[0].check == "config_differs");
  CHECK(differs[0].text.find("migration=cold_swap") != std::string::npos);
}

TEST_CASE("monitor: doctor names machines that are not alike, and what got lost between the two looks") {
  auto of = well();
  of.now.nodes[1].answers[kStatus]["version"] = "0.2.0";
  CHECK(checks(of) == Names{"versions_differ"});

  of = well();
  of.now.nodes[1].answers[kStatus]["time_us"] = 1'000'000'000 + 1'900'000;
  CHECK(checks(of).empty());
  of.now.nodes[1].answers[kStatus]["time_us"] = 1'000'000'000 - 2'100'000;
  CHECK(checks(of) == Names{"clock_skew"});
  CHECK(examine(of)[0].node == "b");
  CHECK(examine(of)[0].text.find("by -2 s") != std::string::npos);

  of = well();
  const auto count = [](ClusterLook& look, const char* name, double value, const Json& labels) {
    look.nodes[0].answers[kMetrics]["metrics"][name] = series(value, labels);
  };
  count(of.before, "processhub_gaps_total", 2, Json::object());
  count(of.now, "processhub_gaps_total", 2, Json::object());
  CHECK(checks(of).empty());  // long ago
  count(of.now, "processhub_gaps_total", 5, Json::object());
  CHECK(checks(of) == Names{"gaps"});
  CHECK(examine(of)[0].text == "3 publications were lost and repaired");

  using Case = std::pair<const char*, const char*>;
  for (const auto& [reason, check] : {Case{"dead_letter", "dead_letters"}, Case{"bad_frame", "bad_frames"},
                                      Case{"send_refused", "send_refused"}}) {
    of = well();
    count(of.before, "processhub_drops_total", 4, {{"reason", reason}});
    count(of.now, "processhub_drops_total", 4, {{"reason", reason}});
    CHECK(checks(of).empty());
    count(of.now, "processhub_drops_total", 11, {{"reason", reason}});
    CHECK(checks(of) == Names{check});
    CHECK(examine(of)[0].text.rfind("7 ", 0) == 0);
  }
}

TEST_CASE("monitor: doctor names a child that runs twice, unless it is so for a moment only") {
  auto of = well();
  const auto twice = [](ClusterLook& look, int count, const char* one) {
    look.nodes[1].answers[kInspect]["children_twice"] = {{"count", count}, {"one", one}};
  };
  twice(of.now, 1, "till");
  CHECK(checks(of).empty());
  twice(of.before, 1, "other");  // each was on its way
  CHECK(checks(of).empty());
  twice(of.before, 1, "till");
  const auto found = examine(of);
  REQUIRE(found.size() == 1);
  CHECK(found[0].check == "runs_twice");
  CHECK(found[0].severity == Severity::critical);
  CHECK(found[0].text == "1 child on more than one node at once: 'till'");
}

TEST_CASE("monitor: what is over is told for a minute as such, and is no fault") {
  const auto event = [](std::int64_t s, const char* part, const char* text, const Names& children = {}) {
    return Json{{"time_us", s * 1'000'000}, {"part", part}, {"text", text}, {"children", children}};
  };
  const auto stuck =
      event(900, "workers", "child 'c' (type t, serial 1) has been in one handler for over 1 s");
  const auto out =
      event(988, "workers", "child 'c' (type t, serial 1) has returned from its slow handler after 89 s");
  const auto examined = [](const Json& events, std::int64_t now_s) {
    auto of = well();
    of.journals = {{"a", {{"events", events}}}};
    of.now_us = now_s * 1'000'000;
    return examine(of);
  };
  CHECK(worst(examined({stuck, event(988, "children", "restarted", {"d"})}, 1'000)) == Severity::critical);
  for (const auto& end : {out, event(988, "children", "restarted", {"c"})}) {
    const auto found = examined({stuck, end}, 1'000);
    REQUIRE(found.size() == 1);
    CHECK(found[0].severity == Severity::ok);
    CHECK(found[0].text.find("; ended 12 s ago") != std::string::npos);
    CHECK(examined({stuck, end}, 1'049).empty());
    std::ostringstream lines;
    print_findings(lines, found);
    CHECK(lines.str().rfind("all is well\nwas [stuck_worker] a: child 'c'", 0) == 0);
    std::ostringstream nagios;
    print_nagios(nagios, found);
    CHECK(nagios.str() == "PROCESSHUB OK - all is well\n");
  }
  // Stuck once more: that it was before is no news.
  const auto again = examined({stuck, out, stuck}, 1'000);
  REQUIRE(again.size() == 1);
  CHECK(again[0].severity == Severity::critical);

  // Who is refused tries again; who does not any more has gone.
  const auto refused = event(990, "membership", "refused a second node named 'b' at tcp://b:1");
  CHECK(worst(examined(Json::array({refused}), 999)) == Severity::critical);
  CHECK(worst(examined(Json::array({refused}), 1'001)) == Severity::ok);
  CHECK(examined(Json::array({refused}), 1'051).empty());
}

TEST_CASE(
    "monitor: a member that was lost and one that was out of reach are told as over when they are back") {
  const auto event = [](std::int64_t s, const char* text) {
    return Json{{"time_us", s * 1'000'000}, {"part", "membership"}, {"text", text}};
  };
  const auto examined = [](const Json& of_a, const Json& of_c) {
    auto of = well();
    of.journals = {{"a", {{"events", of_a}}}, {"c", {{"events", of_c}}}};
    return examine(of);
  };
  const auto down = event(970, "node b/1 is down: silent for 3 s");
  const auto unreached = event(970, "node b/1 is out of reach, but others reach it");
  CHECK(examined({event(960, "node b/1 is up"), down}, Json::array()).empty());  // told by who is there
  const auto back = examined({down, event(980, "node b/1 is up")}, {down, event(990, "node b/1 is up")});
  REQUIRE(back.size() == 1);
  CHECK(back[0].severity == Severity::ok);
  CHECK(back[0].check == "silent_node");
  CHECK(back[0].text == "was down: silent for 3 s; ended 10 s ago");
  // c has started since, and met b for the first time: no return.
  const auto newcomer =
      examined({down, event(980, "node b/1 is up")}, Json::array({event(995, "node b/1 is up")}));
  REQUIRE(newcomer.size() == 1);
  CHECK(newcomer[0].text == "was down: silent for 3 s; ended 20 s ago");
  const auto of_c =
      examined(Json::array({unreached}), Json::array({event(990, "node b/1 is within reach again")}));
  REQUIRE(of_c.size() == 1);  // a still waits
  CHECK(of_c[0].node == "c");
  const auto healed = examined({unreached, event(988, "node b/1 is within reach again")}, Json::array());
  REQUIRE(healed.size() == 1);
  CHECK(healed[0].check == "one_way");
  CHECK(healed[0].node == "a");
  CHECK(healed[0].text.find("ended 12 s ago") != std::string::npos);
}

TEST_CASE("monitor: a child that crashes again and again is named, though each crash is mended") {
  auto of = well();
  of.now_us = 1'000'000'000;
  Json events = Json::array();
  for (const std::int64_t s : {930, 950, 970, 990})
    events.push_back({{"time_us", s * 1'000'000},
                      {"part", "children"},
                      {"text", "crashed and restarted (out of memory): 1 child (c)"},
                      {"children", {"c"}}});
  of.journals = {{"a", {{"events", events}}}};
  const auto found = examine(of);
  REQUIRE(found.size() == 1);
  CHECK(found[0].check == "crash_loop");
  CHECK(found[0].text == "child 'c' crashed 3 times within a minute");
  events.erase(3);
  of.journals = {{"a", {{"events", events}}}};
  CHECK(examine(of).empty());
}

TEST_CASE("monitor: what several nodes tell alike is one line for people, and advice is for what goes on") {
  const Finding fault{Severity::critical, "wrong_key", "a", "a peer connecting to tcp://10.0.0.1:1 failed",
                      "compare"};
  auto same = fault;
  same.node = "b";
  same.text = "a peer connecting to tcp://10.0.0.2:1 failed";
  auto over = fault;
  over.severity = Severity::ok;
  std::ostringstream text;
  print_findings(text, {fault, same, fault, over});
  CHECK(text.str() ==
        "critical [wrong_key] a, b: a peer connecting to tcp://10.0.0.1:1 failed\n    compare\nwas "
        "[wrong_key] a: a peer connecting to tcp://10.0.0.1:1 failed\n");
}

TEST_CASE("monitor: links show what ZeroMQ says of each connection, and doctor what went wrong lately") {
  auto look = two();
  auto& inside = look.nodes[0].answers[kInspect];
  inside["peers"][0].update({{"incarnation", 1}, {"publisher", "tcp://b:2"}});
  inside["links"] = {{{"peer", "b"},
                      {"incarnation", 1},
                      {"endpoint", "tcp://b:1"},
                      {"link", 4},
                      {"session", true},
                      {"queued_control", 7},
                      {"sent_control", 30},
                      {"sent_data", 2},
                      {"received_control", 28},
                      {"received_data", 0}}};
  const Json incoming{{"kind", "incoming"}, {"endpoint", "tcp://a:1"}, {"up", true},
                      {"failed", 2},        {"problem_ms", 3'000},     {"problem", "key refused"}};
  Json subscriber{{"kind", "subscriber"}, {"endpoint", "tcp://z:9"}, {"unread", 5'000}, {"confirmed", 80}};
  inside["sockets"] = {
      {{"kind", "link"}, {"link", 4}, {"up", true}, {"connected", 2}, {"retried", 3}, {"lost", 1}},
      {{"kind", "subscription"},
       {"endpoint", "tcp://b:2"},
       {"up", false},
       {"connected", 0},
       {"failed", 5},
       {"problem", "protocol error"},
       {"problem_ms", 70}},
      incoming,
      subscriber};
  std::ostringstream text;
  print_links(text, links_view(look));
  print_sockets(text, sockets_view(look));
  for (const std::string part :
       {"30+2", "28+0", "up, connected 2, retried 3, lost 1; subscription: down",
        "subscription: down, connected 0, failed 5 (protocol error 70 ms ago)",
        "! at a, tcp://a:1: 2 failed handshakes, the last one 3000 ms ago: key refused",
        "! subscriber tcp://z:9 of a: 5000 bytes unread"})
    CHECK_MESSAGE(text.str().find(part) != std::string::npos, text.str());

  auto of = well();
  of.before = of.now = look;
  CHECK(checks(of) == Names{"port_conflict", "wrong_key", "stalled_subscriber"});
  auto& later = of.now.nodes[0].answers[kInspect]["sockets"];
  later[3]["confirmed"] = 81;       // it reads, if slowly
  later[2]["problem_ms"] = 61'000;  // long ago
  later[1]["up"] = true;            // by now it got through
  CHECK(checks(of).empty());
  later[1] = {{"kind", "link"}, {"endpoint", "tcp://seed:1"}, {"up", false}, {"retried", 5}};
  CHECK(checks(of) == Names{"unreachable_seed"});
  later[1]["endpoint"] = of.now.nodes[1].endpoint;  // a member, of which others tell
  CHECK(checks(of).empty());
}

TEST_CASE("monitor: an explanation has the score of each node, and why it cannot be one of them") {
  const Json says{{"known", true},
                  {"origin", "a"},
                  {"owners", {"a"}},
                  {"distribution", "rendezvous"},
                  {"candidates",
                   {{{"node", "a"}, {"score", 3.14159}, {"why", "weight 1"}, {"unable", ""}},
                    {{"node", "b"}, {"why", ""}, {"unable", "lacks the role 'edge'"}}}}};
  std::ostringstream text;
  print_explanation(text, explain_view("c", {{"a", says}}));
  CHECK_MESSAGE(text.str().find("a          3.142  weight 1") != std::string::npos, text.str());
  CHECK_MESSAGE(text.str().find("cannot: lacks the role 'edge'") != std::string::npos, text.str());
}

/// Each child on a page of its own.
Listing listing(const std::string& node, const Json& children) {
  return {node, [children, at = std::size_t{0}]() mutable -> Result<Json> {
            return at < children.size() ? Json::array({children[at++]}) : Json::array();
          }};
}

TEST_CASE("monitor: registry-diff tells which node says what") {
  const Json here = {
      {{"id", "c"}, {"instances", {{{"node", "a"}, {"state", "running"}, {"generation", "1.0@a"}}}}}};
  const auto diff = registry_diff(two(), {listing("a", here), listing("b", Json::array())});
  REQUIRE(diff.at("differing").size() == 1);
  CHECK(diff.at("differing")[0].at("says").at("b") == "unknown here");
  const auto same = registry_diff(two(), {listing("a", here), listing("b", here)});
  CHECK(same.at("differing").empty());
  CHECK(same.at("not_compared").empty());
}

TEST_CASE("monitor: registry-diff says of which node it knows not all") {
  const Json here = {{{"id", "c"}, {"instances", Json::array()}},
                     {{"id", "d"}, {"instances", Json::array()}}};
  auto breaks_off = listing("b", Json::array({here[0]}));
  breaks_off.next = [next = breaks_off.next]() -> Result<Json> {
    auto page = next();
    return page->empty() ? Result<Json>(Error{ErrorCode::timeout, "no answer in time"}) : page;
  };
  auto look = two();
  const auto diff = registry_diff(look, {listing("a", here), breaks_off});
  CHECK(diff.at("not_compared") == Json{{"b", "no answer in time"}});
  CHECK(diff.at("differing").empty());
  look.nodes[1].error = "nothing is listening at that address";
  CHECK(registry_diff(look, {listing("a", here)}).at("not_compared") ==
        Json{{"b", "nothing is listening at that address"}});
  look.nodes[1].state = "down";  // that is known
  CHECK(registry_diff(look, {listing("a", here)}).at("not_compared").empty());
}

TEST_CASE("monitor: registry-diff finds each field on which two registries differ, and shows only those") {
  const Json child = {{"id", "c"},
                      {"instances",
                       {{{"node", "a"},
                         {"state", "running"},
                         {"role", "active"},
                         {"generation", "1.0@a/1"},
                         {"ref", "a/1/3"}}}},
                      {"metadata", {{"k", "v"}}},
                      {"spec", {{"restart", "permanent"}, {"tag", "t"}, {"nodes", {"a", "b"}}, {"args", 1}}}};
  const auto said_by_b = [&](const char* path, const Json& value) {
    auto other = child;
    other[Json::json_pointer(path)] = value;
    const auto diff =
        registry_diff(two(), {listing("a", Json::array({child})), listing("b", Json::array({other}))})
            .at("differing");
    return diff.empty() ? std::string() : diff[0].at("says").at("b").get<std::string>();
  };
  const std::string place = "a running active 1.0@a/1";
  CHECK(said_by_b("/metadata/k", "w") == place + R"(; metadata {"k":"w"})");
  CHECK(said_by_b("/spec/restart", "transient") == place + R"(; restart "transient")");
  CHECK(said_by_b("/spec/tag", "u") == place + R"(; tag "u")");
  CHECK(said_by_b("/spec/nodes", {"b"}) == place + R"(; nodes ["b"])");
  CHECK(said_by_b("/spec/passivate_after", 5) == place + "; passivate_after 5");
  CHECK(said_by_b("/failure", "crashed") == place + R"(; failure "crashed")");
  CHECK(said_by_b("/instances/0/state", "failed") == "a failed active 1.0@a/1");
  CHECK(said_by_b("/instances/0/generation", "2.0@a/1") == "a running active 2.0@a/1");
  CHECK(said_by_b("/instances/0/ref", "a/1/4").empty());
  CHECK(said_by_b("/spec/args", std::string(300, 'x')).find("302 characters") != std::string::npos);
}

TEST_CASE("monitor: a timeline is in order of time and only about its subject") {
  const Json a = {{"events",
                   {{{"time_us", 30}, {"text", "moved here"}, {"children", {"c"}}},
                    {{"time_us", 10}, {"text", "node b/7 is down"}, {"children", Json::array()}}}}};
  const Json b = {{"events", {{{"time_us", 20}, {"text", "crashed"}, {"children", {"c", "d"}}}}}};
  const auto all = timeline_view("", {{"a", a}, {"b", b}});
  REQUIRE(all.size() == 3);
  CHECK(all[0].at("time_us") == 10);
  CHECK(all[1].at("node") == "b");
  CHECK(timeline_view("c", {{"a", a}, {"b", b}}).size() == 2);
  const auto of_b = timeline_view("b", {{"a", a}, {"b", b}});  // what it told itself, and what others did
  REQUIRE(of_b.size() == 2);
  CHECK(of_b[0].at("node") == "a");
  CHECK(of_b[1].at("node") == "b");
  CHECK(timeline_view("x", {{"a", a}, {"b", b}}).empty());
  CHECK(is_about({{"text", "refused a second node named 'b' at tcp://b:1"}}, "b"));
  CHECK_FALSE(is_about({{"text", "node bb/1 is up"}}, "b"));
}

TEST_CASE("monitor: top shows rates and nodes that do not answer") {
  auto now = two();
  now.nodes[0].answers[kMetrics]["metrics"]["processhub_handled_total"] = series(30);
  now.nodes[1].error = "no answer in time";
  auto before = two();
  const auto lag = [](ClusterLook& look, const Json& buckets) {
    auto& turns = look.nodes[0].answers[kMetrics]["metrics"]["processhub_loop_lag_seconds"];
    turns = series(0);
    turns["series"][0].update({{"bounds", {0.001, 0.1, 10.0}}, {"buckets", buckets}});
  };
  lag(before, {100, 0, 50});  // it hung at its start
  lag(now, {300, 0, 50});
  const auto rows = top_view(before, now, 2);
  CHECK(rows[0].at("handled_per_s") == 10);
  CHECK(rows[0].at("lag_ms").get<double>() == doctest::Approx(0.99));
  CHECK(top_view({}, now, 2)[0].at("lag_ms").is_null());
  CHECK(rows[1].at("error") == "no answer in time");
  std::ostringstream text;
  print_top(text, rows);
  CHECK(text.str().find("no answer in time") != std::string::npos);
}

TEST_CASE("monitor: a check for Nagios is one line with the worst first") {
  auto of = well();
  of.now.nodes[0].answers[kInspect]["frozen"] = true;
  of.now.nodes[1].error = "no answer in time";
  const auto findings = examine(of);
  CHECK(worst(findings) == Severity::critical);
  std::ostringstream text;
  print_nagios(text, findings);
  CHECK(text.str().rfind("PROCESSHUB CRITICAL - b: ", 0) == 0);
  CHECK(text.str().find('\n') == text.str().size() - 1);
}

}  // namespace views_test
