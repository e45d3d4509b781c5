// The seeds: each is one random life of a cluster with faults. PH_SIM_SEEDS says how many (default 800).
#include <doctest/doctest.h>

#include <cstdlib>
#include <string>

#include "tools/hub-sim/bank/bank.hpp"
#include "tools/hub-sim/churn/churn.hpp"
#include "tools/hub-sim/swarm/swarm.hpp"
#include "tools/hub-sim/workflows/workflows.hpp"

namespace swarm_test {

using namespace processhub;
using namespace processhub::sim;

namespace {

constexpr std::uint64_t kParts = 10;

std::uint64_t seed_count() {
  const char* text = std::getenv("PH_SIM_SEEDS");
  return text == nullptr ? 800 : std::strtoull(text, nullptr, 10);
}

void play(std::uint64_t seed, const SwarmOptions& options) {
  const auto result = run_swarm(seed, options);
  if (!result.violation) return;
  FAIL_CHECK("seed " << seed << " breaks " << result.violation->invariant << ": " << result.violation->what
                     << "\n  replay: build/release/hub-sim --replay " << seed << " --nodes "
                     << options.nodes_min << ".." << options.nodes_max << " --trace");
}

/// Every kParts-th seed, so that the parts take equally long whatever the count.
void play_part(std::uint64_t part) {
  for (std::uint64_t seed = part; seed <= seed_count(); seed += kParts) play(seed, {});
}

void play_workload(decltype(&run_bank) run, const std::string& flag, std::uint64_t seed) {
  if (const auto broken = run(seed, {}, {}).violation)
    FAIL_CHECK(broken->invariant << ": " << broken->what << "\n  replay: build/release/hub-sim " << flag
                                 << " --replay " << seed << " --trace");
}

void play_bank(std::uint64_t part) {
  for (std::uint64_t seed = part; seed <= seed_count() / 5; seed += 2)
    play_workload(run_bank, "--bank", seed);
}

}  // namespace

TEST_CASE("a few seeds of random clusters keep the invariants") {
  for (std::uint64_t seed = 1; seed <= 25; ++seed) play(seed, {});
}

TEST_CASE("a few seeds of the bank and of workflows keep the invariants") {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    play_workload(run_bank, "--bank", seed);
    play_workload(run_workflows, "--workflows", seed);
  }
}

TEST_CASE("random lives of clusters keep the invariants, part 1 of 10") { play_part(1); }
TEST_CASE("random lives of clusters keep the invariants, part 2 of 10") { play_part(2); }
TEST_CASE("random lives of clusters keep the invariants, part 3 of 10") { play_part(3); }
TEST_CASE("random lives of clusters keep the invariants, part 4 of 10") { play_part(4); }
TEST_CASE("random lives of clusters keep the invariants, part 5 of 10") { play_part(5); }
TEST_CASE("random lives of clusters keep the invariants, part 6 of 10") { play_part(6); }
TEST_CASE("random lives of clusters keep the invariants, part 7 of 10") { play_part(7); }
TEST_CASE("random lives of clusters keep the invariants, part 8 of 10") { play_part(8); }
TEST_CASE("random lives of clusters keep the invariants, part 9 of 10") { play_part(9); }
TEST_CASE("random lives of clusters keep the invariants, part 10 of 10") { play_part(10); }

TEST_CASE("a bank under faults loses no transfer, part 1 of 2") { play_bank(1); }
TEST_CASE("a bank under faults loses no transfer, part 2 of 2") { play_bank(2); }

TEST_CASE("workflows under faults and an upgrade all end, and are exact") {
  for (std::uint64_t seed = 1; seed <= seed_count() / 10; ++seed)
    play_workload(run_workflows, "--workflows", seed);
}

TEST_CASE("nodes that boot alone, restart and are replaced keep the invariants") {
  for (std::uint64_t seed = 1; seed <= seed_count() / 5; ++seed) play_workload(run_churn, "--churn", seed);
}

TEST_CASE("a bank: an answer for a node that is not yet a peer, and a table in a passive instance") {
  const SwarmOptions small{
      .nodes_max = 5, .active_min = std::chrono::seconds(8), .active_max = std::chrono::seconds(8)};
  for (const std::uint64_t seed : {373, 452, 678}) CHECK_FALSE(run_bank(seed, small).violation);
}

TEST_CASE("a bank: without a quorum, the activations of a lost node stay listed") {
  CHECK_FALSE(run_bank(8480, {.nodes_min = 3, .nodes_max = 7}).violation);
}

TEST_CASE("a bank: a killed node that restarts at once is noticed before the next one is killed") {
  const SwarmOptions small{
      .nodes_max = 5, .active_min = std::chrono::seconds(8), .active_max = std::chrono::seconds(8)};
  for (const std::uint64_t seed : {4593, 8523}) CHECK_FALSE(run_bank(seed, small).violation);
}

TEST_CASE("one seed gives one history, event by event") {
  for (const std::uint64_t seed : {1, 2, 3, 4, 5}) {
    CAPTURE(seed);
    std::uint64_t hashes[2] = {};
    for (auto& hash : hashes) {
      TraceTail tail(0);
      run_swarm(seed, {}, [&tail](const std::string& line) { tail.add(line); });
      CHECK(tail.count() > 1'000);
      hash = tail.hash();
    }
    CHECK(hashes[0] == hashes[1]);
  }
}

}  // namespace swarm_test
