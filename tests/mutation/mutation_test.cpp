// The test of the tests: this program is built with bugs that can be switched on one at a time, and the swarm
// must find each of them within so many seeds. One that it does not find is a hole in the swarm or in the
// checkers.
#include <doctest/doctest.h>

#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <sstream>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/check.hpp"
#include "core/base/mutation.hpp"
#include "tests/sim/crowded_node.hpp"
#include "tests/support/folders.hpp"
#include "tests/support/registry_restarts.hpp"
#include "tests/support/seat_model.hpp"
#include "tools/hub-sim/bank/bank.hpp"
#include "tools/hub-sim/churn/churn.hpp"
#include "tools/hub-sim/forked/forked_search.hpp"
#include "tools/hub-sim/programs/simulation.hpp"
#include "tools/hub-sim/scenario/scenario.hpp"
#include "tools/hub-sim/seed_runner.hpp"
#include "tools/hub-sim/swarm/swarm.hpp"
#include "tools/hub-sim/workflows/workflows.hpp"
#include "transport/sim/engine/checker_switch.hpp"

namespace mutation_test {

using namespace processhub;
using namespace processhub::sim;
using hub_sim::read_file;
using store_load_test::play_crowded_node;

namespace {

std::string violation_of(const SwarmResult& result) {
  return result.violation ? result.violation->invariant + ": " + result.violation->what : "";
}

/// Plays one seed, and returns the violation; empty: there is none.
using Play = std::string (*)(std::uint64_t seed);

std::string play_swarm(std::uint64_t seed) { return violation_of(run_swarm(seed, {}, {})); }
std::string play_bank(std::uint64_t seed) { return violation_of(run_bank(seed, {}, {})); }
std::string play_churn(std::uint64_t seed) { return violation_of(run_churn(seed, {}, {})); }
std::string play_workflows(std::uint64_t seed) { return violation_of(run_workflows(seed, {}, {})); }
/// For a bug that repeats messages without end: with a fast store, one seed takes minutes.
std::string play_slow_bank(std::uint64_t seed) {
  return violation_of(run_bank(seed, {.faults = {{"store_delay_max", "100ms"}}}, {}));
}
std::string play_program(std::uint64_t seed) {
  const auto finding = programs::simulate_in_child(programs::generate(seed));
  return finding ? finding->rule + ": " + finding->what : "";
}
std::string play_restarts(std::uint64_t seed) { return test::RegistryRestarts(seed).run(); }
std::string play_votes(std::uint64_t seed) { return test::SeatModel(seed, 1 + seed % 6, true).run(300); }
std::string play_stored_votes(std::uint64_t seed) {
  return test::SeatModel(seed, 1 + seed % 6, true, true).run(600);
}

struct Mutant {
  Mutation mutation;
  const char* name;
  std::uint64_t within;            ///< seeds
  const char* scenario = nullptr;  ///< of tests/cases, which gives something else with the bug in
  Play play = play_swarm;
};

const std::vector<Mutant> kMutants{
    {Mutation::forgets_removed_starts, "forgets_removed_starts", 400},
    {Mutation::keeps_what_others_removed, "keeps_what_others_removed", 400},
    {Mutation::starts_without_release, "starts_without_release", 400},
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
    {Mutation::express_passes_fence, "express_passes_fence", 400},
    {Mutation::leaves_bucket_early, "leaves_bucket_early", 400},
    {Mutation::direct_call_overtakes, "direct_call_overtakes", 400},
    {Mutation::repeats_host_step, "repeats_host_step", 400},
    {Mutation::starts_before_tables, "starts_before_tables", 0, "newcomer_waits_for_tables"},
    {Mutation::takes_over_at_once, "takes_over_at_once", 0, "quorum_static"},
    {Mutation::overtakes_moves, "overtakes_moves", 0, "hot_swap_in_order"},
    {Mutation::data_path_overtakes, "data_path_overtakes", 0, "data_path_in_order"},
    {Mutation::direct_at_once, "direct_at_once", 0, "hot_swap_in_order_at_home"},
    {Mutation::merges_twice, "merges_twice", 0, "hot_swap_merge_repeated"},
    {Mutation::activates_without_state, "activates_without_state", 0, "hot_swap_join"},
    {Mutation::parent_crashes_alone, "parent_crashes_alone", 0, "family_crashes"},
    {Mutation::orphans_live_on, "orphans_live_on", 0, "family_and_a_cut"},
    {Mutation::keeps_stopped_rival, "keeps_stopped_rival", 0, "start_overtakes_stop"},
    {Mutation::late_batches_count, "late_batches_count", 400, nullptr, play_bank},
    {Mutation::ignores_leases, "ignores_leases", 400, nullptr, play_bank},
    {Mutation::ends_leases_again, "ends_leases_again", 400, nullptr, play_bank},
    {Mutation::never_polls, "never_polls", 400, nullptr, play_bank},
    {Mutation::keeps_taken_messages, "keeps_taken_messages", 400, nullptr, play_slow_bank},
    {Mutation::sends_twice, "sends_twice", 400, nullptr, play_bank},
    {Mutation::forgets_keys, "forgets_keys", 400, nullptr, play_bank},
    {Mutation::keeps_first_view, "keeps_first_view", 400, nullptr, play_bank},
    {Mutation::commits_failed_transactions, "commits_failed_transactions", 400, nullptr, play_bank},
    {Mutation::doorbells_begin_entities, "doorbells_begin_entities", 400, nullptr, play_bank},
    {Mutation::mailbox_goes_first, "mailbox_goes_first", 400, nullptr, play_bank},
    {Mutation::effects_before_saves, "effects_before_saves", 3000, nullptr, play_program},
    {Mutation::undoes_unsaved_neighbours, "undoes_unsaved_neighbours", 3000, nullptr, play_program},
    {Mutation::planned_start_is_a_crash, "planned_start_is_a_crash", 3000, nullptr, play_program},
    {Mutation::reuses_callback_numbers, "reuses_callback_numbers", 3000, nullptr, play_program},
    {Mutation::keeps_identity_at_gates, "keeps_identity_at_gates", 3000, nullptr, play_program},
    {Mutation::shadows_stored_entities, "shadows_stored_entities", 3000, nullptr, play_program},
    {Mutation::drops_untaken_signals, "drops_untaken_signals", 3000, nullptr, play_program},
    {Mutation::index_keeps_cancel, "index_keeps_cancel", 3000, nullptr, play_program},
    {Mutation::erases_before_repeats, "erases_before_repeats", 3000, nullptr, play_program},
    {Mutation::forgets_open_runs, "forgets_open_runs", 400, nullptr, play_workflows},
    {Mutation::replays_newer_version, "replays_newer_version", 400, nullptr, play_workflows},
    {Mutation::registry_file_removes_all, "registry_file_removes_all", 40, nullptr, play_restarts},
    {Mutation::registry_file_forgets_stops, "registry_file_forgets_stops", 40, nullptr, play_restarts},
    {Mutation::registry_file_ends_children, "registry_file_ends_children", 40, nullptr, play_restarts},
    {Mutation::inbox_waits_for_no_room, "inbox_waits_for_no_room", 12, nullptr, play_crowded_node},
    {Mutation::inbox_waits_for_no_room, "inbox_waits_for_no_room", 3000, nullptr, play_program},
    {Mutation::mailbox_drops_in_silence, "mailbox_drops_in_silence", 3000, nullptr, play_program},
    {Mutation::restart_drops_waiting, "restart_drops_waiting", 3000, nullptr, play_program},
    {Mutation::joiner_owes_nothing, "joiner_owes_nothing", 3000, nullptr, play_program},
    {Mutation::confirms_without_subscription, "confirms_without_subscription", 3000, nullptr, play_program},
    {Mutation::moves_amid_exclusive, "moves_amid_exclusive", 3000, nullptr, play_program},
    {Mutation::leave_skips_handler, "leave_skips_handler", 3000, nullptr, play_program},
    {Mutation::drops_unused_state, "drops_unused_state", 3000, nullptr, play_program},
    {Mutation::copies_share_a_number, "copies_share_a_number", 3000, nullptr, play_program},
    {Mutation::copy_misses_save, "copy_misses_save", 3000, nullptr, play_program},
    {Mutation::nobody_is_gone, "nobody_is_gone", 200, nullptr, play_churn},
    {Mutation::first_copy_wins, "first_copy_wins", 200, nullptr, play_churn},
    {Mutation::forgets_former_voters, "forgets_former_voters", 200, nullptr, play_churn},
    {Mutation::applies_only_own_rules, "applies_only_own_rules", 3000, nullptr, play_program},
    {Mutation::fans_out_at_once, "fans_out_at_once", 3000, nullptr, play_program},
    {Mutation::moves_without_last_offer, "moves_without_last_offer", 3000, nullptr, play_program},
    {Mutation::leaves_backlogs_behind, "leaves_backlogs_behind", 3000, nullptr, play_program},
    {Mutation::sender_overtakes_itself, "sender_overtakes_itself", 3000, nullptr, play_program},
    {Mutation::leaves_lagging_node, "leaves_lagging_node", 3000, nullptr, play_program},
    {Mutation::forgets_votes, "forgets_votes", 100, nullptr, play_votes},
    {Mutation::forgets_stored_votes, "forgets_stored_votes", 3000, nullptr, play_stored_votes},
    {Mutation::counts_half_of_successors, "counts_half_of_successors", 3000, nullptr, play_stored_votes},
};

/// The plans of bugs that were found before find some of these again, too.
std::string play_plans() {
  for (const auto& entry : std::filesystem::directory_iterator(folders::source() + "/tests/sim/plans")) {
    announce_step(entry.path().filename().string());
    auto what = violation_of(run_plan(Plan::parse(read_file(entry.path())).value(), {}));
    if (!what.empty()) return what;
  }
  return {};
}

/// The first difference from the scenario's golden output; empty: there is none.
std::string play_scenario(const std::string& scenario) {
  announce_step(scenario);
  const auto text = split_scenario(read_file(folders::source() + "/tests/cases/" + scenario + ".txt"));
  std::istringstream given(Scenario().run(text.commands));
  std::istringstream wanted(text.expected);
  std::string is;
  std::string should;
  while (std::getline(wanted, should)) {
    if (!std::getline(given, is) || is != should) return "'" + is + "', not '" + should + "'";
  }
  return std::getline(given, is) ? "'" + is + "' more" : "";
}

std::string play_seeds(Play play, std::uint64_t seeds) {
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    announce_step("seed " + std::to_string(seed));
    if (auto what = play(seed); !what.empty() && checkers_enabled) return what;
  }
  return {};
}

Finding search_with_checkers(const Mutant& mutant) {
  return search_in_child([&] {
    active_mutation = mutant.mutation;
    if (mutant.scenario != nullptr) return play_scenario(mutant.scenario);
    const auto what = play_seeds(mutant.play, mutant.within);
    return what.empty() && mutant.play == play_swarm ? play_plans() : what;
  });
}

/// Most mutants play all seeds here, so there are few. Without checkers nothing ends a run that has gone
/// astray, hence the time limit.
Finding search_without_checkers(const Mutant& mutant) {
  constexpr std::uint64_t kSeeds = 20;
  constexpr unsigned kCpuSeconds = 10;
  const auto search = [&] {
    active_mutation = mutant.mutation;
    checkers_enabled = false;
    if (mutant.scenario != nullptr) play_scenario(mutant.scenario);
    return play_seeds(mutant.play, kSeeds);
  };
  return search_in_child(search, kCpuSeconds);
}

void print(const Mutant& mutant, const Finding& finding) {
  std::printf("%-28s %-18s %.150s\n", mutant.name, finding.step.c_str(),
              finding.kind == Finding::nothing ? "not found" : finding.what.c_str());
}

void check_clean(const Finding& finding) {
  CHECK_MESSAGE(finding.kind == Finding::nothing, finding.step << ": " << finding.what);
}

/// Or the finding is a fault of this build, and says nothing about the mutant.
void check_clean_without(const Mutant& mutant, const Finding& finding) {
  constexpr std::string_view kSeed = "seed ";
  check_clean(search_in_child([&] {
    if (mutant.scenario != nullptr) return play_scenario(mutant.scenario);
    if (!finding.step.starts_with(kSeed)) return play_plans();
    announce_step(finding.step);
    return mutant.play(std::stoull(finding.step.substr(kSeed.size())));
  }));
}

void find_all(Play play, std::size_t part = 0, std::size_t parts = 1) {
  for (std::size_t i = part; i < kMutants.size(); i += parts) {
    const auto& mutant = kMutants[i];
    if (mutant.play != play) continue;
    SUBCASE(mutant.name) {
      const auto finding = search_with_checkers(mutant);
      print(mutant, finding);
      const bool found = finding.kind == Finding::violation || finding.kind == Finding::assertion;
      CHECK_MESSAGE(found, std::string(mutant.name) << " is found by no checker and no assertion");
      check_clean_without(mutant, finding);
    }
  }
}

}  // namespace

TEST_CASE("without a mutation this build is the product") {
  check_clean(search_in_child([] { return play_seeds(play_swarm, 30); }));
  check_clean(search_in_child([] { return play_seeds(play_slow_bank, 4); }));
  check_clean(search_in_child([] { return play_seeds(play_votes, 100); }));
}

TEST_CASE("a failed assertion is told apart from other crashes") {
  CHECK(search_in_child([]() -> std::string { check_failed("false"); }).kind == Finding::assertion);
  CHECK(search_in_child([]() -> std::string { std::abort(); }).kind == Finding::crash);
  CHECK(search_in_child([]() -> std::string { throw std::runtime_error("thrown"); }).kind == Finding::crash);
  CHECK(search_in_child([] { return "I1"; }).kind == Finding::violation);
}

TEST_CASE("the swarm finds every bug that is put in, part 1 of 2") { find_all(play_swarm, 0, 2); }
TEST_CASE("the swarm finds every bug that is put in, part 2 of 2") { find_all(play_swarm, 1, 2); }

TEST_CASE("the bank finds every bug that is put into entities and sent messages") {
  find_all(play_bank);
  find_all(play_slow_bank);
}

TEST_CASE("the programs of CI find every loss that needs no failure") { find_all(play_program); }

TEST_CASE("the workloads of workflows and registry files find their bugs") {
  find_all(play_workflows);
  find_all(play_restarts);
}

TEST_CASE("nodes that boot alone and are replaced find their bugs") { find_all(play_churn); }

TEST_CASE("a crowded node finds sent messages that calls starve") { find_all(play_crowded_node); }

TEST_CASE("the model of votes finds who proposes without asking for earlier ones") { find_all(play_votes); }

TEST_CASE("the model of votes finds restarted nodes that forget their promises or count for too much") {
  find_all(play_stored_votes);
}

// A measurement, run by: mutation_tests --no-skip -tc='assertions alone*'
TEST_CASE("assertions alone: how many planted bugs they stop" * doctest::skip()) {
  for (const auto play : {play_swarm, play_bank, play_votes, play_stored_votes})
    check_clean(search_without_checkers({Mutation::none, "none", 0, nullptr, play}));
  std::size_t stopped = 0;
  for (const auto& mutant : kMutants) {
    const auto finding = search_without_checkers(mutant);
    print(mutant, finding);
    if (finding.kind == Finding::assertion) ++stopped;
  }
  std::printf("without checkers, assertions stop %zu of %zu planted bugs\n", stopped, kMutants.size());
}

}  // namespace mutation_test
