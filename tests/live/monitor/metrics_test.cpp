// What a hubd process tells of itself: metrics over HTTP, and its log as JSON.
#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <deque>
#include <sstream>

#include "core/base/text/strings.hpp"
#include "processhub/client.hpp"
#include "processhub/message.hpp"
#include "tests/live/support/process_cluster.hpp"
#include "tests/live/support/scrape.hpp"
#include "tools/http/server.hpp"

namespace metrics_test {

using live::Json;
using live::metrics_port;
using live::ProcessCluster;
using live::scrape;

namespace {

/// What Prometheus' own checker says against an answer to /metrics.
std::string complaints(const ProcessCluster& cluster, const std::string& answer) {
  const auto file = cluster.directory().write("metrics", answer.substr(answer.find("\r\n\r\n") + 4));
  const auto checked = live::run_program({"/bin/sh", "-c", "promtool check metrics < " + file});
  if (checked.exit == 127) {
    MESSAGE("promtool has not looked at it: there is none; `tools/dev install` gets it");
    return {};
  }
  return checked.exit == 0 ? "" : checked.out + checked.err;
}

}  // namespace

TEST_CASE("metrics: hubd answers Prometheus with what its hub counts") {
  ProcessCluster cluster;
  cluster.start("a", {"--metrics", "127.0.0.1:0"});
  cluster.start("b");
  REQUIRE(live::eventually([&] { return cluster.all_see({"a", "b"}); }));
  REQUIRE(cluster.ask("a", {"start", "c", "--count", "20", "--type", "counter"}).exit == live::done);
  for (int i = 0; i < 20; ++i)
    REQUIRE(cluster.ask("a", {"call", "c-" + std::to_string(i), "get", "{}"}).exit == live::done);
  const auto port = metrics_port(cluster, "a");
  const auto labels = "{hub=\"" + cluster.hub_id() + "\",node=\"a\"";
  const auto has = [&](const std::string& text) { return scrape(port).find(text) != std::string::npos; };
  CHECK(live::eventually([&] { return has("processhub_members" + labels + ",state=\"up\"} 2"); }));
  CHECK(live::eventually([&] { return has("processhub_children" + labels + ",scope=\"total\"} 20"); }));
  CHECK(has("# TYPE processhub_call_seconds histogram"));
  CHECK(has("processhub_call_seconds_bucket" + labels + ",le=\"+Inf\"}"));
  CHECK(has("# TYPE processhub_drops_total counter"));
  CHECK(scrape(port).rfind("HTTP/1.1 200", 0) == 0);
  CHECK(complaints(cluster, scrape(port)) == "");

  const auto taken = live::run_program({live::program_path("hubd"), "--listen", "tcp://127.0.0.1:0",
                                        "--metrics", "127.0.0.1:" + std::to_string(port)});
  CHECK(taken.exit == 1);
  CHECK(taken.err.find("metrics: cannot listen on") != std::string::npos);
  CHECK(live::run_program({live::program_path("hubd"), "--listen", "tcp://127.0.0.1:0", "--metrics", "9464"})
            .exit == 2);
}

TEST_CASE("metrics: a backlog is not overstated, and the id of its child is escaped if it is not UTF-8") {
  namespace ph = processhub;
  using Seconds = std::chrono::duration<double>;
  ProcessCluster cluster;
  cluster.start("a", {"--metrics", "127.0.0.1:0"});
  const auto port = metrics_port(cluster, "a");
  const std::string latin1 = "K\xf6ln";
  auto client = ph::Client::connect({.nodes = {cluster.endpoint("a")}});
  REQUIRE(client.value().start_child({.id = latin1, .type = "counter"}).get());
  // Four calls are open at all times, so one turn of the worker never ends.
  std::deque<std::pair<live::Clock::time_point, ph::Future<ph::Bytes>>> open;
  Seconds longest_call{};
  double longest_reported = 0;
  for (int call = 0; call < 16; ++call) {
    open.emplace_back(live::Clock::now(), client->call_raw(latin1, "sleep", ph::encode(std::array{600}),
                                                           std::chrono::seconds(60)));
    if (open.size() < 4) continue;
    REQUIRE(open.front().second.get());
    longest_call = std::max<Seconds>(longest_call, live::Clock::now() - open.front().first);
    open.pop_front();
    longest_reported = std::max(longest_reported, live::scraped(port, "processhub_mailbox_wait_seconds"));
    CHECK(ph::is_utf8(scrape(port)));
  }
  CHECK(longest_reported > 0);
  CHECK(longest_reported < 2 * longest_call.count());
}

TEST_CASE("metrics: of too many half requests the oldest go, and nobody else waits") {
  ProcessCluster cluster;
  cluster.start("a", {"--metrics", "127.0.0.1:0"});
  const auto port = metrics_port(cluster, "a");
  auto halves = http_client::half_requests(port, 2 * processhub::http::kMostWaiting);
  for (const char* path : {"/metrics", "/live"})
    CHECK(http_client::status_of(http_client::get(port, path)) == 200);
  CHECK(halves.front().all().empty());
  CHECK(halves.front().ended());
  // Nobody was served because the server had given up all others.
  halves.back().send(": 127.0.0.1\r\n\r\n");
  CHECK(http_client::status_of(halves.back().all()) == 200);
}

TEST_CASE("logs: each line is a JSON object with hub, node and component, and levels are by component") {
  ProcessCluster cluster;
  cluster.start("a", {"--log-json", "--log_level", "warn,membership=info,clients=debug"});
  cluster.start("b");
  REQUIRE(live::eventually([&] {
    return cluster.log("a").find("is up") != std::string::npos && cluster.all_see({"a", "b"});
  }));
  CHECK(live::eventually([&] { return cluster.log("a").find("client request: ") != std::string::npos; }));
  std::istringstream lines(cluster.log("a").substr(0, cluster.log("a").rfind('\n')));
  std::size_t of_membership = 0;
  for (std::string line; std::getline(lines, line);) {
    const auto json = Json::parse(line, nullptr, false);
    REQUIRE_MESSAGE(json.is_object(), line);
    CHECK(json.at("time").get<std::string>().back() == 'Z');
    CHECK(json.at("hub") == cluster.hub_id());
    CHECK(json.at("node") == "a");
    const auto part = json.at("part").get<std::string>();
    const auto level = json.at("level").get<std::string>();
    of_membership += part == "membership" ? 1 : 0;
    CHECK_MESSAGE((part == "membership" || part == "clients" || level == "warn" || level == "error"), line);
  }
  CHECK(of_membership > 0);
}

}  // namespace metrics_test
