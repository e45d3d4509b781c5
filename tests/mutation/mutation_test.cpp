// The test of the tests: this program is built with bugs that can be switched on one at a time, and the swarm
// must find each of them within so many seeds. One that it does not find is a hole in the swarm or in the
// checkers.
#include <doctest/doctest.h>

#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "core/base/mutation.hpp"
#include "tests/support/seat_model.hpp"
#include "tools/hub-sim/bank/bank.hpp"
#include "tools/hub-sim/scenario/scenario.hpp"
#include "tools/hub-sim/swarm/swarm.hpp"

namespace mutation_test {

using namespace processhub;
using namespace processhub::sim;

namespace {

struct Mutant {
  Mutation mutation;
  const char* name;
  std::uint64_t within;            ///< seeds
  const char* scenario = nullptr;  ///< of tests/cases, which gives something else with the bug in
};

const std::vector<Mutant> kMutants{
    {Mutation::forgets_removed_starts, "forgets_removed_starts", 400},
    {Mutation::keeps_what_others_removed, "keeps_what_others_removed", 400},
    {Mutation::starts_without_release, "starts_without_release", 400},
    {Mutation::starts_before_tables, "starts_before_tables", 1000},
    {Mutation::never_takes_over, "never_takes_over", 400},
    {Mutation::reuses_generation, "reuses_generation", 400},
    {Mutation::restart_keeps_generation, "restart_keeps_generation", 400},
    {Mutation::promotes_without_demotion, "promotes_without_demotion", 400},
    {Mutation::ignores_higher_generation, "ignores_higher_generation", 400},
    {Mutation::accepts_earlier_life, "accepts_earlier_life", 400},
    {Mutation::loser_stays, "loser_stays", 400},
    {Mutation::never_unlocks, "never_unlocks", 400},
    {Mutation::no_gap_repair, "no_gap_repair", 400},
    {Mutation::no_digests, "no_digests", 400},
    {Mutation::no_resend, "no_resend", 400},
    {Mutation::delivers_twice, "delivers_twice", 400},
    {Mutation::confirms_too_early, "confirms_too_early", 400},
    {Mutation::answers_too_early, "answers_too_early", 400},
    {Mutation::no_timeouts, "no_timeouts", 400},
    {Mutation::leaves_at_once, "leaves_at_once", 400},
    {Mutation::no_lease, "no_lease", 400},
    {Mutation::thaws_after_commit, "thaws_after_commit", 400},
    {Mutation::speaks_before_it_is_safe, "speaks_before_it_is_safe", 400},
    {Mutation::handles_repeated_calls, "handles_repeated_calls", 400},
    {Mutation::ignores_the_referee, "ignores_the_referee", 400},
    {Mutation::forgets_records, "forgets_records", 400},
    {Mutation::late_saves_count, "late_saves_count", 400},
    {Mutation::forgets_to_erase, "forgets_to_erase", 400},
    {Mutation::answers_stops_early, "answers_stops_early", 0},
    {Mutation::followers_stay_behind, "followers_stay_behind", 400},
    {Mutation::trusts_first_attempts, "trusts_first_attempts", 1000},
    {Mutation::forgets_thrown_calls, "forgets_thrown_calls", 1000},
    {Mutation::mail_jumps_the_queue, "mail_jumps_the_queue", 400},
    {Mutation::handles_mail_twice, "handles_mail_twice", 400},
    {Mutation::passivates_without_state, "passivates_without_state", 400},
    {Mutation::ignores_crash_marks, "ignores_crash_marks", 400},
    {Mutation::forgets_crash_marks, "forgets_crash_marks", 400},
    {Mutation::takes_over_at_once, "takes_over_at_once", 0, "quorum_static"},
    {Mutation::overtakes_moves, "overtakes_moves", 0, "hot_swap_in_order"},
    {Mutation::data_path_overtakes, "data_path_overtakes", 0, "data_path_in_order"},
    {Mutation::direct_at_once, "direct_at_once", 0, "hot_swap_in_order_at_home"},
    {Mutation::merges_twice, "merges_twice", 0, "hot_swap_merge_repeated"},
    {Mutation::activates_without_state, "activates_without_state", 0, "hot_swap_join"},
    {Mutation::parent_crashes_alone, "parent_crashes_alone", 0, "family_crashes"},
    {Mutation::orphans_live_on, "orphans_live_on", 0, "family_and_a_cut"},
};

/// The plans of bugs that were found before find some of these again, too.
std::string broken_plan(std::string& what) {
  for (const auto& entry : std::filesystem::directory_iterator(PH_SOURCE_DIR "/tests/sim/plans")) {
    std::ifstream in(entry.path());
    const auto plan = Plan::parse((std::ostringstream() << in.rdbuf()).str());
    REQUIRE(plan.ok());
    const auto result = run_plan(*plan, {});
    if (!result.violation) continue;
    what = result.violation->invariant + ": " + result.violation->what;
    return entry.path().filename().string();
  }
  return {};
}

/// What the scenario should give, and does not; empty: it gives it.
std::string difference(const char* scenario, Mutation mutation) {
  std::ifstream in(PH_SOURCE_DIR "/tests/cases/" + std::string(scenario) + ".txt");
  REQUIRE(in.good());
  const auto text = split_scenario((std::ostringstream() << in.rdbuf()).str());
  active_mutation = mutation;
  std::istringstream given(Scenario().run(text.commands));
  active_mutation = Mutation::none;
  std::istringstream wanted(text.expected);
  std::string is;
  std::string should;
  while (std::getline(wanted, should)) {
    if (!std::getline(given, is) || is != should) return "'" + is + "', not '" + should + "'";
  }
  return std::getline(given, is) ? "'" + is + "' more" : "";
}

/// The first seed that breaks an invariant; 0: none does.
std::uint64_t first_broken(Mutation mutation, std::uint64_t seeds, std::string& what,
                           decltype(&run_swarm) play = run_swarm) {
  active_mutation = mutation;
  std::uint64_t found = 0;
  for (std::uint64_t seed = 1; seed <= seeds && found == 0; ++seed) {
    const auto result = play(seed, {}, {});
    if (!result.violation) continue;
    what = result.violation->invariant + ": " + result.violation->what;
    found = seed;
  }
  active_mutation = Mutation::none;
  return found;
}

void find_all(std::size_t part, std::size_t parts) {
  for (std::size_t i = part; i < kMutants.size(); i += parts) {
    const auto& mutant = kMutants[i];
    std::string what;
    if (mutant.scenario != nullptr) {
      what = difference(mutant.scenario, mutant.mutation);
      CHECK_MESSAGE(!what.empty(), std::string(mutant.name) << " changes nothing in " << mutant.scenario);
      CHECK(difference(mutant.scenario, Mutation::none).empty());
      std::printf("%-28s %-18s %s\n", mutant.name, mutant.scenario, what.substr(0, 110).c_str());
      continue;
    }
    const auto seed = first_broken(mutant.mutation, mutant.within, what);
    std::string found = "seed " + std::to_string(seed);
    if (seed == 0) {
      active_mutation = mutant.mutation;
      found = broken_plan(what);
      active_mutation = Mutation::none;
    }
    std::printf("%-28s %-18s %s\n", mutant.name, found.c_str(), what.substr(0, 110).c_str());
    CHECK_MESSAGE(!found.empty(), std::string(mutant.name)
                                      << " is not found within " << mutant.within << " seeds, nor by a plan");
  }
}

}  // namespace

TEST_CASE("without a mutation this build is the product") {
  std::string what;
  CHECK_MESSAGE(first_broken(Mutation::none, 30, what) == 0, what);
}

TEST_CASE("the swarm finds every bug that is put in, part 1 of 2") { find_all(0, 2); }
TEST_CASE("the swarm finds every bug that is put in, part 2 of 2") { find_all(1, 2); }

TEST_CASE("the bank finds every bug that is put into entities and sent messages") {
  for (const auto mutation :
       {Mutation::late_batches_count, Mutation::ignores_leases, Mutation::ends_leases_again,
        Mutation::never_polls, Mutation::keeps_taken_messages, Mutation::sends_twice,
        Mutation::commits_failed_transactions, Mutation::doorbells_begin_entities,
        Mutation::mailbox_goes_first, Mutation::effects_before_saves}) {
    std::string what;
    const auto seed = first_broken(mutation, 400, what, run_bank);
    std::printf("%-28d seed %-13llu %s\n", static_cast<int>(mutation), static_cast<unsigned long long>(seed),
                what.substr(0, 110).c_str());
    CHECK(seed != 0);
  }
}

TEST_CASE("the model of votes finds who proposes without asking for earlier ones") {
  const auto wrong = [] {
    std::string what;
    for (std::uint64_t seed = 1; seed <= 100 && what.empty(); ++seed)
      what = test::SeatModel(seed, 1 + seed % 6, true).run(300);
    return what;
  };
  CHECK(wrong().empty());
  active_mutation = Mutation::forgets_votes;
  const auto what = wrong();
  active_mutation = Mutation::none;
  std::printf("%-28s %-18s %s\n", "forgets_votes", "votes", what.c_str());
  CHECK_FALSE(what.empty());
}

TEST_CASE("the model of votes finds restarted nodes that forget their promises or count for too much") {
  for (const auto mutation : {Mutation::forgets_stored_votes, Mutation::counts_half_of_successors}) {
    active_mutation = mutation;
    std::string what;
    for (std::uint64_t seed = 1; seed <= 3000 && what.empty(); ++seed)
      what = test::SeatModel(seed, 1 + seed % 6, true, true).run(600);
    active_mutation = Mutation::none;
    CAPTURE(static_cast<int>(mutation));
    CHECK_FALSE(what.empty());
  }
}

}  // namespace mutation_test
