// zmq-monitor tail --messages on real nodes: a traced call, station by station, also from a recording;
// filters; drops that are told; and that nothing is recorded once the watcher is gone.
#include <doctest/doctest.h>

#include <algorithm>
#include <csignal>
#include <processhub/processhub.hpp>
#include <set>
#include <sstream>
#include <thread>

#include "tests/live/support/fault_checks.hpp"
#include "tests/live/support/own_hub.hpp"
#include "tests/support/counter_messages.hpp"

namespace tap_test {

using live::eventually;
using live::Json;
using live::Names;
using live::ProcessCluster;
using namespace counter_messages;
using namespace std::chrono_literals;

namespace {

live::Process watch(const ProcessCluster& cluster, Names more) {
  Names argv = {live::program_path("zmq-monitor"),
                cluster.endpoint("a"),
                "--json",
                "tail",
                "--messages",
                "--for",
                "60s"};
  argv.insert(argv.end(), more.begin(), more.end());
  return live::Process({argv, cluster.directory().path() / "tap.err"});
}

processhub::Client client_of(const ProcessCluster& cluster, const std::string& node) {
  processhub::ClientConfig config;
  config.nodes = {cluster.endpoint(node)};
  auto client = processhub::Client::connect(config);
  REQUIRE_MESSAGE(client.ok(), client.error().message);
  return std::move(*client);
}

std::string child_on(const ProcessCluster& cluster, const std::string& node) {
  for (const auto& child : cluster.query("a", {"list"}))
    if (child.at("instances")[0].at("node") == node) return child.at("id");
  FAIL("no child runs on " << node);
  return {};
}

}  // namespace

TEST_CASE("tap: a traced call is seen at every station, with the same trace, and is in the debug log") {
  ProcessCluster cluster;
  cluster.start("a");
  cluster.start("b", {"--log_level", "info,workers=debug"});
  REQUIRE(eventually([&] { return cluster.all_see({"a", "b"}); }));
  live::start_counters(cluster, "a", "x", 12);
  live::require_quiet(cluster, 12);
  const auto far = child_on(cluster, "b");
  const auto trace = processhub::Trace::start();
  const auto id = trace.str().substr(3, 32);
  auto client = client_of(cluster, "a");
  auto tail = watch(cluster, {"--child", far});
  std::set<std::string> stations;
  const std::set<std::string> wanted = {"a received", "a sent", "b received", "b handled"};
  // The tap opens with the first question: calls go on until all is seen.
  const auto deadline = live::Clock::now() + live::patience(30s);
  while (stations != wanted && live::Clock::now() < deadline) {
    REQUIRE(client.call<Total>(far, Add{1}, processhub::CallOptions{10s, trace}).get().ok());
    while (const auto line = tail.read_line(stations.empty() ? 200ms : 50ms)) {
      const auto seen = Json::parse(*line);
      CHECK(seen.at("child") == far);
      CHECK(seen.at("message") == "add");
      CHECK(seen.at("body") == Json::array({1}));
      if (seen.value("trace", "").find(id) == std::string::npos) continue;
      stations.insert(seen.at("node").get<std::string>() + " " + seen.at("hop").get<std::string>());
    }
  }
  // Once there is a way of its own, the client asks b itself.
  CHECK(stations.count("b received") == 1);
  CHECK(stations.count("b handled") == 1);
  CHECK(
      eventually([&] { return cluster.log("b").find("handles add, trace 00-" + id) != std::string::npos; }));
  tail.send_signal(SIGINT);
  CHECK(tail.wait_exit(live::patience(10s)) == 0);
}

TEST_CASE("tap: as text it has only the user's messages, with their field names; flows has their rate") {
  ProcessCluster cluster;
  cluster.start(Names{"a", "b"});
  live::start_counters(cluster, "a", "x", 12);
  live::require_quiet(cluster, 12);
  auto client = client_of(cluster, "a");
  const auto far = child_on(cluster, "b");
  const std::jthread caller([&](const std::stop_token& stop) {
    while (!stop.stop_requested())
      CHECK(client.call<Total>(far, Add{1}, processhub::CallOptions{10s}).get().ok());
  });
  const auto shows = [&](const Names& words, const std::string& wanted, std::string& text) {
    Names argv{live::program_path("zmq-monitor"), cluster.endpoint("a")};
    argv.insert(argv.end(), words.begin(), words.end());
    return eventually([&] { return (text = live::run_program(argv).out).find(wanted) != std::string::npos; });
  };
  std::string text;
  CHECK(shows({"tail", "--messages", "--for", "1s"}, "handled  call " + far + R"( add {"by":1})", text));
  CHECK(text.find("heartbeat") == std::string::npos);
  CHECK(text.find("admin") == std::string::npos);
  CHECK(shows({"tail", "--messages", "--all", "--kind", "hub", "--for", "1s"}, "heartbeat", text));
  CHECK(shows({"flows"}, "(programs, clients)  counter", text));
}

TEST_CASE("tap: a recorded call is queued, sent, received and handled, in this order, and replay shows it") {
  ProcessCluster cluster;
  cluster.start(Names{"a", "b"});
  live::start_counters(cluster, "a", "x", 12);
  live::require_quiet(cluster, 12);
  const auto far = child_on(cluster, "b");
  auto hub = live::start_hub(cluster, "here");
  const auto file = (cluster.directory().path() / "calls.jsonl").string();
  live::Process record({{live::program_path("zmq-monitor"), cluster.endpoint("a"), "record", file,
                         "--messages", "--child", far, "--for", "60s"},
                        cluster.directory().path() / "record.err"});
  const auto replay = [&](const Names& more) {
    Names argv = {live::program_path("zmq-monitor"), "replay", file};
    argv.insert(argv.end(), more.begin(), more.end());
    return live::run_program(argv).out;
  };
  std::vector<Json> seen;
  const auto recorded = [&](const std::string& trace) {
    seen.clear();
    std::istringstream lines(replay({"--json", "--kind", "call"}));
    for (std::string line; std::getline(lines, line);)
      if (line.find(trace) != std::string::npos) seen.push_back(Json::parse(line));
    return seen.size() >= 4;
  };
  // The tap opens with the first question: calls go on until one is seen from its begin to its end.
  REQUIRE(eventually([&] {
    const auto trace = processhub::Trace::start();
    REQUIRE(hub.call<Total>(far, Add{1}, processhub::CallOptions{10s, trace}).get().ok());
    return eventually([&] { return recorded(trace.str().substr(3, 32)); }, 1s);
  }));
  std::stable_sort(seen.begin(), seen.end(), [](const Json& a, const Json& b) {
    return a.at("time_us").get<std::int64_t>() < b.at("time_us").get<std::int64_t>();
  });
  Names stations;
  for (const auto& one : seen)
    stations.push_back(one.at("node").get<std::string>() + " " + one.at("hop").get<std::string>());
  CHECK(stations == Names{"here queued", "here sent", "b received", "b handled"});
  record.send_signal(SIGINT);
  CHECK(record.wait_exit(live::patience(10s)) == 0);
  CHECK(replay({"--node", "b"}).find(" b handled  call " + far + " add [1] from here") != std::string::npos);
}

TEST_CASE("tap: what does not fit is dropped and told, and filters choose what is shown") {
  ProcessCluster cluster;
  cluster.start(Names{"a", "b"});
  live::start_counters(cluster, "a", "x", 12);
  live::require_quiet(cluster, 12);
  const auto near = child_on(cluster, "a");
  auto client = client_of(cluster, "a");
  auto casts = watch(cluster, {"--node", "a", "--kind", "cast"});
  const auto told = [&] {
    for (int i = 0; i < 3'000; ++i) REQUIRE(client.cast(near, Add{1}).ok());
    REQUIRE(client.call<Total>(near, Get{}).get().ok());
    const auto line = casts.read_line(50ms);
    if (line) CHECK(Json::parse(*line).at("kind") == "cast");
    return live::run_program({"/bin/cat", (cluster.directory().path() / "tap.err").string()})
               .out.find("messages of a were dropped") != std::string::npos;
  };
  CHECK(eventually(told));
  casts.kill();  // it vanishes without a word
  auto hubs = watch(cluster, {"--kind", "hub"});
  const auto line = hubs.read_line(live::patience(20s));
  REQUIRE(line.has_value());
  CHECK_FALSE(Json::parse(*line).contains("child"));
  hubs.kill();

  for (const Names& option : {Names{"--topic", "x"}, Names{"--kind", "call"}}) {
    Names usage = {live::program_path("zmq-monitor"), cluster.endpoint("a"), "tail"};
    usage.insert(usage.end(), option.begin(), option.end());
    CHECK(live::run_program(usage).exit == 2);
  }
}

}  // namespace tap_test
