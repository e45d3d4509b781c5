// hubd under a service manager, which the test plays: it makes the socket that NOTIFY_SOCKET names and reads
// what systemd would be told. And what probes are answered.
#include <doctest/doctest.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <vector>

#include "tests/live/support/process_cluster.hpp"
#include "tests/live/support/scrape.hpp"
#include "tests/support/folders.hpp"
#include "tests/support/http_client.hpp"

namespace hubd_service_test {

using live::eventually;
using live::ProcessCluster;

namespace {

/// Nodes that are started while it lives know it. `stop_timeout`: as its busctl prints that.
class Manager {
 public:
  explicit Manager(const live::TempDir& directory, const std::string& stop_timeout = "t 90000000") {
    const auto busctl = directory.write("busctl", "#!/bin/sh\necho " + stop_timeout + "\n");
    std::filesystem::permissions(busctl, std::filesystem::perms::owner_all);
    ::setenv("PATH", (directory.path().string() + ":" + path_).c_str(), 1);
    const auto path = (directory.path() / "notify").string();
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    REQUIRE(path.size() < sizeof address.sun_path);
    std::copy(path.begin(), path.end(), &address.sun_path[0]);
    REQUIRE(::bind(socket_.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0);
    ::setenv("NOTIFY_SOCKET", path.c_str(), 1);
    ::setenv("WATCHDOG_USEC", "200000", 1);
  }
  Manager(const Manager&) = delete;
  Manager& operator=(const Manager&) = delete;
  ~Manager() {
    ::setenv("PATH", path_.c_str(), 1);
    ::unsetenv("NOTIFY_SOCKET");
    ::unsetenv("WATCHDOG_USEC");
  }

  /// What came so far.
  const std::vector<std::string>& told() {
    std::array<char, 4096> text{};
    for (ssize_t size = 0; (size = ::recv(socket_.get(), text.data(), text.size(), MSG_DONTWAIT)) > 0;)
      told_.emplace_back(text.data(), static_cast<std::size_t>(size));
    return told_;
  }
  std::size_t count(const std::string& begin) {
    const auto& all = told();
    return static_cast<std::size_t>(
        std::count_if(all.begin(), all.end(), [&](const auto& one) { return one.starts_with(begin); }));
  }
  bool hears(const std::string& begin, std::size_t times = 1) {
    return eventually([&] { return count(begin) >= times; });
  }

 private:
  const std::string path_ = std::getenv("PATH") != nullptr ? std::getenv("PATH") : "/usr/bin:/bin";
  live::Fd socket_{::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  std::vector<std::string> told_{};
};

std::string probe(std::uint16_t port, const std::string& path) {
  const auto answer = http_client::get(port, path);
  return std::to_string(http_client::status_of(answer)) + " " + http_client::body_of(answer);
}

}  // namespace

TEST_CASE("systemd: a node says when it has joined, how it is, that it reloads and that it leaves") {
  ProcessCluster cluster;
  Manager systemd(cluster.directory());
  cluster.start("a", {"--config", cluster.directory().write("a.ini", "drain_timeout = 7s\n")});
  REQUIRE(systemd.hears("READY=1"));
  CHECK(systemd.hears("STATUS=hub '" + cluster.hub_id() + "': nodes 1, children here 0 of 0"));
  REQUIRE(cluster.ask("a", {"start", "c", "--count", "3", "--type", "counter"}).exit == live::done);
  CHECK(systemd.hears("STATUS=hub '" + cluster.hub_id() + "': nodes 1, children here 3 of 3"));

  cluster.process("a").send_signal(SIGHUP);
  REQUIRE(systemd.hears("READY=1", 2));
  const auto& told = systemd.told();
  const auto is = [](const char* begin) { return [=](const auto& one) { return one.starts_with(begin); }; };
  const auto reload = std::find_if(told.begin(), told.end(), is("RELOADING=1\nMONOTONIC_USEC="));
  CHECK(std::count_if(told.begin(), reload, is("READY=1")) == 1);
  CHECK(std::count_if(reload, told.end(), is("READY=1")) == 1);

  CHECK(cluster.terminate("a") == 0);
  // 7 s to drain, 1.8 s for a silent member, 5 s for the workers, 10 s for the rest.
  CHECK(systemd.count("STOPPING=1\nEXTEND_TIMEOUT_USEC=23800000") == 1);
}

TEST_CASE("systemd: a stop timeout that is shorter than drain_timeout is warned of") {
  const auto log_with = [](const std::string& stop_timeout) {
    ProcessCluster cluster;
    const Manager systemd(cluster.directory(), stop_timeout);
    cluster.start("a", {"--drain_timeout", "7s"});
    CHECK(cluster.terminate("a") == 0);
    return cluster.log("a");
  };
  const auto log = log_with("t 5000000");
  CHECK_MESSAGE(log.find("TimeoutStopSec (5s) is shorter than drain_timeout (7s)") != std::string::npos, log);
  for (const std::string enough : {"t 7000000", "t 18446744073709551615", ""}) {  // …, infinity, no bus
    CAPTURE(enough);
    CHECK(log_with(enough).find("TimeoutStopSec") == std::string::npos);
  }
}

TEST_CASE("systemd: the watchdog hears from the loop, and not while that is stuck") {
  ProcessCluster cluster;
  Manager systemd(cluster.directory());
  cluster.start("a", {"--metrics", "127.0.0.1:0", "--plugin", live::program_path("libloop_holder.so"),
                      "--distribution", "loop_holder"});
  const auto port = live::metrics_port(cluster, "a");
  CHECK(systemd.hears("WATCHDOG=1", 3));
  CHECK(probe(port, "/live") == "200 ok\n");
  live::Process start({{live::program_path("hubctl"), "--connect", cluster.endpoint("a"), "start", "c",
                        "--type", "counter"}});
  REQUIRE(eventually([&] { return probe(port, "/live") == "503 a hub's loop does not answer\n"; }));
  const auto before = systemd.count("WATCHDOG=1");
  const bool stuck = probe(port, "/live").starts_with("503");  // 0.8 s, in which eight were due
  if (stuck) CHECK(systemd.count("WATCHDOG=1") == before);
  CHECK(systemd.hears("WATCHDOG=1", before + 2));
  CHECK(probe(port, "/live") == "200 ok\n");
}

TEST_CASE("systemd: its own checker has nothing against the unit file and the manual's drop-ins") {
  // Each block of the page that begins with [Service] becomes a drop-in.
  constexpr const char* kVerify =
      R"(cd "$1" && sed "s|/usr/bin/hubd|$2|" "$3/tools/hubd/processhub@.service" \
      >processhub@.service && systemd-analyze --man=no verify ./processhub@.service &&
    mkdir processhub@.service.d &&
    awk '/^```/ { file = "" }
         /^\[Service\]$/ { file = "processhub@.service.d/" (++n) ".conf" }
         file { print >file }' "$3/docs/operations/hardening.md" &&
    ls processhub@.service.d && systemd-analyze --man=no verify ./processhub@.service)";
  const live::TempDir directory;
  const auto checked = live::run_program(
      {"/bin/sh", "-c", kVerify, "sh", directory.path(), live::program_path("hubd"), folders::source()});
  if (checked.exit == 127) {
    MESSAGE("skipped: there is no systemd-analyze");
    return;
  }
  CHECK_MESSAGE(checked.exit == 0, checked.err);
  CHECK(checked.err == "");
  CHECK(checked.out == "1.conf\n2.conf\n");
}

TEST_CASE("probes: a node is ready while it takes part in its cluster") {
  ProcessCluster cluster;
  const auto ready = [&](std::uint16_t port, const std::string& answer) {
    return eventually([&] { return probe(port, "/ready") == answer; });
  };
  const auto hub = "503 hub '" + cluster.hub_id() + "' ";
  // A seed that nobody listens at.
  cluster.start("a", {"--metrics", "127.0.0.1:0", "--seed", "tcp://127.0.0.1:1", "--join_timeout", "1s",
                      "--discover_interval", "100ms"});
  const auto a = live::metrics_port(cluster, "a");
  CHECK(ready(a, hub + "is joining its cluster\n"));
  CHECK(ready(a, hub + "runs alone: none of its seeds has led to another node\n"));
  CHECK(probe(a, "/live") == "200 ok\n");
  CHECK(http_client::status_of(http_client::Exchange(a, "POST /live").all()) == 405);

  cluster.start("b", {"--metrics", "127.0.0.1:0"});
  const auto b = live::metrics_port(cluster, "b");
  CHECK(ready(a, "200 ok\n"));
  CHECK(ready(b, "200 ok\n"));
  REQUIRE(cluster.ask("a", {"drain", "b", "--yes"}).exit == live::done);
  CHECK(ready(b, hub + "is draining\n"));
  CHECK(probe(a, "/ready") == "200 ok\n");
  REQUIRE(cluster.ask("a", {"undrain", "b"}).exit == live::done);
  CHECK(ready(b, "200 ok\n"));

  REQUIRE(cluster.ask("b", {"start", "c", "--type", "counter", "--executor", "dedicated"}).exit ==
          live::done);
  REQUIRE(cluster.ask("b", {"cast", "c", "sleep", R"({"ms": 2000})"}).exit == live::done);
  const auto busy = cluster.query("b", {"lookup", "c"}).at("instances").at(0).at("node").get<std::string>();
  cluster.process(busy).send_signal(SIGTERM);
  CHECK(ready(busy == "a" ? a : b, hub + "is draining\n"));
  CHECK(cluster.process(busy).wait_exit(live::patience(std::chrono::seconds(20))) == 0);
  CHECK(http_client::status_of(http_client::get(busy == "a" ? b : a, "/other")) == 404);
}

}  // namespace hubd_service_test
