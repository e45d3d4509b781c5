// The calm programs of `hub-sim --programs` on real nodes. PH_REAL_PROGRAMS says how many are played, and
// PH_REAL_SEED is the seed of the first. A seed repeats the program, but not the schedule of the threads.
#include <doctest/doctest.h>

#include <functional>
#include <string>

#include "tests/live/generated/real_world.hpp"
#include "tests/live/store/postgresql_server.hpp"

namespace generated_programs_test {

namespace {

namespace programs = processhub::programs;

void play_calm_programs(const std::function<std::string()>& make_empty_store) {
  auto seed = live::from_environment("PH_REAL_SEED", 1) | 1U;  // odd seeds are calm
  for (auto left = live::from_environment("PH_REAL_PROGRAMS", 3); left > 0; --left, seed += 2) {
    const auto program = programs::for_real_nodes(programs::generate(seed));
    const auto text = program.str();
    INFO("PH_REAL_SEED=", seed, " PH_REAL_PROGRAMS=1 plays this program:\n", text);
    REQUIRE(program.is_calm());
    const auto outcome = programs::play_on_real_nodes(program, make_empty_store());
    if (outcome.finding)
      FAIL_CHECK("seed ", seed, " breaks ", outcome.finding->rule, ": ", outcome.finding->what,
                 "\nThe slack was ", outcome.slack.count(), " ms. The history:\n", outcome.history);
  }
}

}  // namespace

TEST_CASE("programs: generated programs keep the manual's promises on real nodes, on sqlite") {
  std::optional<live::TempDir> folder;
  play_calm_programs([&] { return "sqlite:" + (folder.emplace().path() / "store.db").string(); });
}

TEST_CASE("programs: generated programs keep the manual's promises on real nodes, on postgresql" *
          doctest::skip(!postgresql_test::is_here())) {
  postgresql_test::Server server;
  play_calm_programs([&] {
    server.sql("DROP DATABASE IF EXISTS programs WITH (FORCE)");
    server.add_database("programs");
    return server.where("programs");
  });
}

}  // namespace generated_programs_test
