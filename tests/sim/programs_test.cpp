// Generated programs on the simulator: the shrunk ones in tests/sim/programs, and fixed seeds.
#include <doctest/doctest.h>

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

}  // namespace

TEST_CASE("programs: the shrunk ones keep every rule") {
  for (const auto& file : std::filesystem::directory_iterator(folders::source() + "/tests/sim/programs"))
    check_clean(Program::parse(processhub::hub_sim::read_file(file.path())).value(),
                "--plan " + file.path().string());
}

}  // namespace programs_test
