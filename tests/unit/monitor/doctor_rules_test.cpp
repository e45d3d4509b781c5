// The doctor's general rules: what repeats, and a node that differs from the others.
#include <doctest/doctest.h>

#include "tests/unit/monitor/look_fixture.hpp"

namespace doctor_rules_test {

using namespace look_fixture;

namespace {

/// Each line is ten seconds older than the next, and the last one is new.
Examination with_journal(const Names& lines) {
  auto of = well();
  auto events = Json::array();
  auto time_us = of.now_us - 10'000'000 * std::ssize(lines);
  for (const auto& line : lines)
    events.push_back({{"time_us", time_us += 10'000'000}, {"part", "membership"}, {"text", line}});
  of.journals.emplace_back("a", Json{{"events", std::move(events)}});
  return of;
}

}  // namespace

TEST_CASE("doctor: three deaths of one node repeat, also under default names, but graceful restarts do not") {
  CHECK(checks(with_journal({"node b/1 is down: refused", "node b/2 is down: refused"})).empty());
  CHECK(checks(with_journal({"node b/1 left", "node b/2 left", "node b/3 left"})).empty());
  CHECK(checks(with_journal({"node n-1/1 is down: x", "node n-2/1 is down: x", "node n-3/1 is down: x"}))
            .empty());
  auto of = with_journal(
      {"node vm-7-111/1 is down: x", "node vm-8-222/1 is down: x", "node vm-9-333/1 is down: x"});
  REQUIRE(checks(of) == Names{"repeats"});
  CHECK(examine(of)[0].node == "vm-9-333");
  of.now_us += 61'000'000;
  CHECK(checks(of).empty());
  const std::string pause = "this process was paused for 2.0 s";
  CHECK(checks(with_journal({pause, pause, pause})) == Names{"repeats"});
}

TEST_CASE("doctor: names a message that keeps failing, and a cycle of calls") {
  const std::string retried = "child 'ledger/1': the sent message 'entry' (tag 7) is retried after attempt ";
  CHECK(checks(with_journal({retried + "1: busy", retried + "2: busy"})).empty());
  CHECK(checks(with_journal({retried + "3: bad entry", retried + "4: bad entry"})) ==
        Names{"message_retried"});
  CHECK(checks(with_journal(
            {"child 'x' (type a) refuses 'swap': call cycle with exclusive handlers: x, y, x"})) ==
        Names{"call_cycle"});
}

TEST_CASE("doctor: names descriptors that were used up until it could connect") {
  CHECK(checks(with_journal({"nearly all file descriptors are in use: when they run out"})) ==
        Names{"near_limit"});
}

TEST_CASE("doctor: the inexact reports of a planned move are no alarm, but a loss is") {
  auto of = well();
  auto& findings = of.now.nodes[0].answers[kMetrics]["findings"];
  findings = {
      {{"check", "publications_uncertain"}, {"text", "3 subscribers"}, {"ago_ms", 0}, {"routine", true}}};
  CHECK(worst(examine(of)) == Severity::ok);
  findings[0].update({{"check", "publications_lost"}, {"routine", false}});
  CHECK(worst(examine(of)) == Severity::warning);
}

TEST_CASE("doctor: a node differs by the library's errors, and not by a handler's own") {
  auto of = well();
  of.now.nodes[0].answers[kMetrics]["metrics"]["processhub_message_handled_total"] =
      series(100, {{"type", "cart"}});
  auto& failures = of.now.nodes[1].answers[kInspect]["failures"];
  failures = {
      {{"of", "type"}, {"name", "cart"}, {"failures", 40}, {"attempts", 80}, {"commonest", "sold_out"}}};
  CHECK(checks(of).empty());
  failures[0]["commonest"] = "no_such_message";
  CHECK(checks(of) == Names{"node_differs"});
  of.now.nodes[0].answers[kInspect]["failures"] = failures;
  CHECK(checks(of).empty());
}

TEST_CASE("doctor: different handlers count when the upgrade has ended") {
  auto of = well();
  of.now.nodes[0].answers[kInspect]["handlers"] = {{"cart", Json::array({"get", "total"})}};
  of.now.nodes[1].answers[kInspect]["handlers"] = {{"cart", Json::array({"get"})}};
  of.now.nodes[1].answers[kStatus]["uptime_ms"] = 9'000'000;
  of.now.nodes[0].answers[kStatus]["uptime_ms"] = 60'000;
  CHECK(checks(of).empty());
  of.now.nodes[0].answers[kStatus]["uptime_ms"] = 700'000;
  REQUIRE(checks(of) == Names{"node_differs"});
  CHECK(examine(of)[0].node == "b");
}

TEST_CASE("doctor: a node's memory differs, unless it has as many more workers") {
  auto of = well();
  of.now.nodes[0].answers[kMetrics]["metrics"]["processhub_process_memory_bytes"] = series(1e8);
  of.now.nodes[1].answers[kMetrics]["metrics"]["processhub_process_memory_bytes"] = series(1e9);
  CHECK(checks(of) == Names{"node_differs"});
  of.now.nodes[1].answers[kMetrics]["metrics"]["processhub_workers"] = series(10);
  CHECK(checks(of).empty());
}

TEST_CASE("doctor: files disagree unless all declarers differ from the child alike") {
  auto of = well();
  const auto lists = [&](std::size_t node, const char* hash) {
    auto& sections = of.now.nodes[node].answers[kInspect]["file_changes"]["sections"] = Json::array();
    if (hash != nullptr) sections.push_back({{"id", "till"}, {"hash", hash}, {"declarers", 2}});
  };
  lists(0, "1");
  CHECK(checks(of).empty());  // b has an earlier version
  lists(1, "1");
  CHECK(checks(of).empty());
  lists(1, nullptr);
  CHECK(checks(of) == Names{"files_disagree"});
  lists(1, "2");
  CHECK(checks(of) == Names{"files_disagree", "files_disagree"});
}

}  // namespace doctor_rules_test
