// Generated programs on the simulator: the shrunk ones in tests/sim/programs, and fixed seeds.
#include <doctest/doctest.h>

#include <cstdlib>
#include <filesystem>

#include "tests/support/folders.hpp"
#include "tools/hub-sim/programs/simulation.hpp"
#include "tools/hub-sim/seed_runner.hpp"

namespace programs_test {

using namespace processhub::programs;

namespace {

void check_clean(const Program& program, const std::string& flags) {
  const auto finding = simulate_in_child(program).value_or(Finding());
  CHECK_MESSAGE(finding.rule.empty(),
                finding.rule << ": " << finding.what << "\n  hub-sim --programs " << flags);
}

void play_seeds(std::uint64_t first, std::uint64_t last) {
  for (auto seed = first; seed <= last; ++seed)
    check_clean(generate(seed), "--shrink " + std::to_string(seed));
}

/// A sanitizer makes each program several times slower, so PH_SIM_SEEDS limits a part.
void play_part(std::uint64_t part) {
  const char* limit = std::getenv("PH_SIM_SEEDS");
  play_seeds(750 * part + 1, 750 * part + (limit != nullptr ? std::stoull(limit) : 750));
}

}  // namespace

TEST_CASE("programs: the shrunk ones keep every rule") {
  for (const auto& file : std::filesystem::directory_iterator(folders::source() + "/tests/sim/programs"))
    check_clean(Program::parse(processhub::hub_sim::read_file(file.path())).value(),
                "--plan " + file.path().string());
}

TEST_CASE("programs: a few seeds keep every rule") { play_seeds(3'001, 3'060); }

TEST_CASE("programs: 3,000 seeds keep every rule, part 1 of 4") { play_part(0); }
TEST_CASE("programs: 3,000 seeds keep every rule, part 2 of 4") { play_part(1); }
TEST_CASE("programs: 3,000 seeds keep every rule, part 3 of 4") { play_part(2); }
TEST_CASE("programs: 3,000 seeds keep every rule, part 4 of 4") { play_part(3); }

TEST_CASE("programs: one program gives one trace") {
  const auto trace_of = [](const Program& program) {
    std::string trace;
    (void)simulate(program, [&](const std::string& line) { trace += line; });
    return std::hash<std::string>()(trace);
  };
  // Its handler waits long enough for the probes that look for a cycle of calls.
  const auto probing = Program::parse(
      "cluster nodes=2\nworker\nworker\nstart awaited\nstart to=1 awaited\n"
      "call form=task mark=exclusive {\ncall to=1 form=task {\nsleep ms=2000\n}\nawait\n}");
  CHECK(trace_of(probing.value()) == trace_of(probing.value()));
  auto hosted = probing.value();
  hosted.root.body.at(1).options["executor"] = "process";
  CHECK(trace_of(hosted) == trace_of(hosted));
  for (std::uint64_t seed = 1; seed <= 20; ++seed)
    CHECK(trace_of(generate(seed)) == trace_of(generate(seed)));
}

TEST_CASE("programs: the text form is read back, and a mistake is refused with its line") {
  const auto text = generate(1).str();
  CHECK(Program::parse(text).value().str() == text);
  CHECK(Program::parse("worker\ncal").error().message == "line 2: 'cal' is no step");
  CHECK(Program::parse("worker durabel").error().message == "line 1: 'durabel' is no option");
  CHECK(Program::parse("call {\nput").error().message == "line 1: its '{' is not closed");
}

TEST_CASE("programs: the shrinker keeps only what a failure needs") {
  const auto program = Program::parse("worker durable view\ncall key {\nput\n}\njoin").value();
  const auto fails = [](const Program& smaller) { return smaller.root.part("worker").has("view"); };
  CHECK(shrink(program, fails).str() == "worker view\n");
}

}  // namespace programs_test
