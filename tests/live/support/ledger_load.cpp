#include "tests/live/support/ledger_load.hpp"

#include <doctest/doctest.h>

#include <csignal>
#include <utility>
#include <vector>

namespace live {

using namespace std::chrono_literals;

LedgerLoad::LedgerLoad(const ProcessCluster& cluster) {
  for (std::size_t i = 0; i < from_environment("PH_LEDGER_PROGRAMS", 2); ++i) {
    std::vector<std::string> argv = {program_path("example_ledger"), "--durable", "w" + std::to_string(i),
                                     std::to_string(ledgers_), std::to_string(window_)};
    for (const auto& name : cluster.names()) argv.push_back(cluster.endpoint(name));
    writers_.emplace_back(Program{std::move(argv), {}, {}, false, {}});
  }
  for (auto& writer : writers_) REQUIRE(writer.read_line(60s) == "writing");
}

Json LedgerLoad::read_report(Process& writer) {
  const auto line = writer.read_line(60s);
  REQUIRE(line);
  auto report = Json::parse(*line);
  calls_ += report.at("calls").get<std::size_t>();
  failed_ += report.at("failed").get<std::size_t>();
  return report;
}

void LedgerLoad::await_answers() {
  for (auto& writer : writers_) {
    const auto look = [&] {
      writer.send_signal(SIGUSR1);
      read_report(writer);
    };
    look();
    const auto calls = calls_;
    const auto failed = failed_;
    // A call is made only when an earlier one has ended.
    REQUIRE(eventually([&] { return look(), calls_ - calls > failed_ - failed + 2 * window_; }, 60s));
  }
}

std::size_t LedgerLoad::audit() {
  for (auto& writer : writers_) writer.send_signal(SIGTERM);
  for (auto& writer : writers_) {
    if (const auto last = read_report(writer); last.at("failed") != 0) MESSAGE(last.dump());
    const auto audit = writer.read_line(60s);
    REQUIRE(audit);
    for (const char* what : {"lost", "repeated", "not_true", "new_lives", "silent"})
      CHECK_MESSAGE(Json::parse(*audit).at(what) == 0, *audit);
    CHECK(writer.wait_exit(30s) == 0);
  }
  MESSAGE(calls_, " calls, ", failed_, " failed");
  return failed_;
}

void use_ledgers(ProcessCluster& cluster, const std::string& store) {
  cluster.set_flags({"--plugin", program_path("libledger.so"), "--store", store}, {});
}

void kill_nodes_under_load(ProcessCluster& cluster) {
  const std::vector<std::string> names{"a", "b", "c", "d", "e"};
  const Millis period(from_environment("PH_KILL_EVERY_MS", 0));
  cluster.start(names);
  LedgerLoad load(cluster);
  const auto runs = [&] { return cluster.each_runs_once(load.ledgers()); };
  for (std::size_t round = 0; round < from_environment("PH_DURABLE_ROUNDS", 4); ++round) {
    const auto& name = names[round % names.size()];
    const auto next = Clock::now() + period;
    cluster.kill(name);
    if (period == 0ms) REQUIRE(eventually(runs, 60s));
    cluster.start(name);
    REQUIRE(eventually(
        [&] { return period == 0ms ? runs() && cluster.digests_agree() : Clock::now() >= next; }, 60s));
  }
  CHECK(load.audit() == 0);
  for (const auto& name : names) CHECK(cluster.log(name).find("crashed node") == std::string::npos);
}

}  // namespace live
