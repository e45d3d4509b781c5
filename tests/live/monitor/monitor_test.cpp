// zmq-monitor on real nodes: what it shows of a cluster in order, and that it names faults that are planted.
#include <doctest/doctest.h>

#include <algorithm>
#include <csignal>
#include <optional>
#include <set>

#include "tests/live/support/fault_checks.hpp"

namespace monitor_test {

using live::Answer;
using live::eventually;
using live::Json;
using live::Names;
using live::ProcessCluster;

namespace {

Answer monitor(const ProcessCluster& cluster, const std::string& node, Names arguments) {
  arguments.insert(arguments.begin(), {live::program_path("zmq-monitor"), cluster.endpoint(node), "--json"});
  return live::run_program(std::move(arguments));
}

Json view(const ProcessCluster& cluster, const std::string& node, Names arguments) {
  return monitor(cluster, node, std::move(arguments)).json();
}

}  // namespace

TEST_CASE("monitor: views of a cluster in order, all found from one address") {
  ProcessCluster cluster;
  cluster.start(Names{"a", "b", "c"});
  live::start_counters(cluster, "a", "x", 12);
  live::require_quiet(cluster, 12);
  const auto top = view(cluster, "b", {"top", "--once"});
  REQUIRE(top.size() == 3);
  std::size_t children = 0;
  for (const auto& row : top) children += row.at("children").get<std::size_t>();
  CHECK(children == 12);
  CHECK(top[0].at("in_per_s").get<double>() > 0);
  CHECK(view(cluster, "c", {"views"}).at("differences").empty());
  const auto links = view(cluster, "a", {"links"}).at("links");
  REQUIRE(links.size() == 6);
  for (const auto& link : links) {
    CHECK(link.at("socket").at("connected") == 1);
    CHECK(link.at("subscription").at("up") == true);
    CHECK(link.at("received_control").get<int>() > 0);
  }
  CHECK(view(cluster, "a", {"registry-diff"}).at("differing").empty());
  CHECK(view(cluster, "a", {"locks"}).size() == 3);
  CHECK(eventually([&] { return monitor(cluster, "a", {"doctor"}).exit == 0; }));
  CHECK(monitor(cluster, "a", {"check", "--nagios"}).out.rfind("PROCESSHUB OK", 0) == 0);
  const auto child = view(cluster, "a", {"explain", "x-0"});
  CHECK(child.at("origin") == "a");
  CHECK(child.at("owners_by_node").size() == 3);
  const auto& candidates = child.at("candidates");
  REQUIRE(candidates.size() == 3);
  CHECK(candidates[0].at("node") == child.at("instances")[0].at("node"));
  CHECK(candidates[0].at("score") > candidates[1].at("score"));
  CHECK(candidates[2].at("why") == "weight 1");
  CHECK(child.at("restarts").size() == 1);
  CHECK(child.at("instances").size() == 1);
  CHECK(monitor(cluster, "a", {"explain", "nobody"}).exit == 1);
  const auto nobody = monitor(cluster, "a", {"timeline", "nobody"});
  CHECK(nobody.exit == 1);
  CHECK(nobody.err.find("no node knows a child or node 'nobody'") != std::string::npos);
  CHECK(monitor(cluster, "a", {"timeline", "x-0"}).exit == 0);
  for (const auto& answer :
       {monitor(cluster, "a", {"tail", "--node", "n9"}), cluster.ask("a", {"list", "--node", "n9"})}) {
    CHECK(answer.exit == 2);
    CHECK_MESSAGE(answer.err.find("there is no node 'n9'; there are: a, b, c") != std::string::npos,
                  answer.err);
  }

  CHECK(live::run_program({live::program_path("zmq-monitor"), "tcp://127.0.0.1:1", "views"}).exit == 3);
  CHECK(live::run_program({live::program_path("zmq-monitor"), "vews"}).exit == 2);
  CHECK(
      live::run_program({live::program_path("zmq-monitor"), "tcp://127.0.0.1:1", "check", "--nagios"}).exit ==
      3);
}

TEST_CASE("monitor: locks tells who holds an event queue, since when and why, and what waits behind it") {
  ProcessCluster cluster;
  cluster.start(Names{"a", "b"});
  REQUIRE(eventually([&] { return cluster.all_see({"a", "b"}); }));
  const auto token = cluster.query("a", {"lock", "--reason", "backup", "--yes"}).at("token");
  live::Process start({{live::program_path("hubctl"), "--connect", cluster.endpoint("a"), "--timeout", "60s",
                        "start", "x", "--type", "counter"},
                       cluster.directory().path() / "start.err"});
  Json locks;
  CHECK(eventually([&] {
    locks = view(cluster, "b", {"locks"});
    return !locks.at(0).at("waiting").empty();
  }));
  const auto& of_a = locks.at(0);
  REQUIRE(of_a.at("node") == "a");
  REQUIRE(of_a.at("locks").size() == 1);
  const auto& lock = of_a.at("locks")[0];
  CHECK(lock.at("holder") == "user");
  CHECK(lock.at("reason") == "backup");
  CHECK(lock.at("token") == token);
  REQUIRE(of_a.at("waiting").size() == 1);
  CHECK(of_a.at("waiting")[0].at("priority") == 0);
  CHECK(of_a.at("waiting")[0].at("count") == 1);
  const auto age = lock.at("age_ms").get<int>();
  CHECK(eventually([&] { return view(cluster, "b", {"locks"})[0].at("locks")[0].at("age_ms") > age; }));
  CHECK(locks.at(1).at("locks").empty());
  const auto table = live::run_program({live::program_path("zmq-monitor"), cluster.endpoint("a"), "locks"});
  CHECK_MESSAGE(table.out.find("1 of priority 0 for ") != std::string::npos, table.out);

  REQUIRE(cluster.ask("a", {"unlock", token.dump()}).exit == live::done);
  CHECK(start.wait_exit(live::patience(std::chrono::seconds(20))) == live::done);
  const auto after = view(cluster, "a", {"locks"}).at(0);
  CHECK(after.at("locks").empty());
  CHECK(after.at("waiting").empty());
}

TEST_CASE("monitor: the timeline of each of very many children knows that it was started") {
  ProcessCluster cluster;
  cluster.start("a");
  live::start_counters(cluster, "a", "x", 1'000);
  std::set<std::string> unnamed;
  for (int i = 0; i < 1'000; ++i) unnamed.insert("x-" + std::to_string(i));
  const auto is_start = [](const Json& event) {
    return event.at("text").get<std::string>().rfind("started: ", 0) == 0;
  };
  CHECK(eventually([&] {
    const auto events = view(cluster, "a", {"timeline"});
    for (const auto& event : events)
      for (const auto& id : event.at("children")) unnamed.erase(id.get<std::string>());
    return std::any_of(events.begin(), events.end(), is_start);
  }));
  REQUIRE_FALSE(unnamed.empty());
  const auto events = view(cluster, "a", {"timeline", *unnamed.rbegin()});
  CHECK(std::any_of(events.begin(), events.end(), is_start));
}

TEST_CASE("monitor: a killed node's children and their takeover are in timeline, tail and explain") {
  ProcessCluster cluster;
  cluster.start(Names{"a", "b"});
  live::start_counters(cluster, "a", "x", 12);
  live::require_quiet(cluster, 12);
  std::string moved;
  std::string stays;
  for (const auto& child : cluster.query("a", {"list"}))
    (child.at("instances")[0].at("node") == "b" ? moved : stays) = child.at("id");
  REQUIRE_FALSE(moved.empty());
  REQUIRE_FALSE(stays.empty());
  live::Process tail(
      {{live::program_path("zmq-monitor"), cluster.endpoint("a"), "--json", "tail", "--for", "20s"},
       cluster.directory().path() / "tail.err"});
  const auto file = (cluster.directory().path() / "recording.jsonl").string();
  live::Process record(
      {{live::program_path("zmq-monitor"), cluster.endpoint("a"), "record", file, "--for", "20s"},
       cluster.directory().path() / "record.err"});
  const auto happened = [&](const Json& events, const std::string& text) {
    return std::any_of(events.begin(), events.end(), [&](const Json& e) {
      return e.at("node") == "a" && e.at("text").get<std::string>().find(text) != std::string::npos;
    });
  };
  CHECK(eventually([&] { return happened(view(cluster, "a", {"timeline", stays}), "started: "); }));
  // They follow from the first look on: something happens until it shows.
  std::size_t freezes = 0;
  cluster.kill("b");
  CHECK(eventually([&] { return cluster.each_runs_once(12); }));
  CHECK(eventually([&] { return happened(view(cluster, "a", {"timeline", moved}), "taken over"); }));
  CHECK(happened(view(cluster, "a", {"timeline", "b"}), "is down"));
  CHECK(eventually([&] {
    return happened(view(cluster, "a", {"explain", moved}).at("events"), "taken over");
  }));
  const auto replayed = [&] {  // without the cluster's address
    const auto shown = live::run_program({live::program_path("zmq-monitor"), "replay", file, "--node", "a"});
    return shown.exit == 0 && !shown.out.empty();
  };
  std::optional<std::string> line;
  CHECK(eventually([&] {  // each freeze and unfreeze is an event
    static_cast<void>(cluster.ask("a", {freezes++ % 2 == 0 ? "freeze" : "unfreeze", "--yes"}));
    if (!line) line = tail.read_line(live::Millis(1'000));
    return line && replayed();
  }));
  CHECK(Json::parse(line.value_or("{}")).value("node", "") == "a");
  CHECK(cluster.ask("a", {"stop", stays}).exit == 0);
  CHECK(eventually([&] { return happened(view(cluster, "a", {"timeline", stays}), "ended: "); }));
  tail.send_signal(SIGINT);
  CHECK(tail.wait_exit(live::patience(std::chrono::seconds(10))) == 0);
  record.send_signal(SIGINT);
  CHECK(record.wait_exit(live::patience(std::chrono::seconds(10))) == 0);
  using std::filesystem::perms;
  CHECK(std::filesystem::status(file).permissions() == (perms::owner_read | perms::owner_write));
  const auto again = live::run_program({live::program_path("zmq-monitor"), "record", file, "--for", "1s"});
  CHECK(again.exit == 2);
  CHECK(again.err.find("already exists") != std::string::npos);
}

}  // namespace monitor_test
