#include "core/worker/turn_gate.hpp"

#include <doctest/doctest.h>

#include <memory>

namespace turn_gate_test {

using processhub::Time;
using processhub::runtime::TurnGate;

const processhub::runtime::CellPtr kSomebody{};

struct StandingClock final : processhub::WorkerClock {
  Time now() const override { return Time{2}; }
  processhub::SteadyTime steady_now() const override { return {}; }
  std::chrono::system_clock::time_point wall_now() const override { return {}; }
};
const StandingClock kClock;

TEST_CASE("a gate that closes while somebody who has to stop goes to wait does not keep that one") {
  TurnGate gate(kClock);
  gate.set_alive_until(Time{1});
  const bool stopping = true;
  REQUIRE(!gate.lets_pass(stopping));

  SUBCASE("since there is no quorum") { CHECK(gate.set_alive_until(Time::min()).empty()); }
  SUBCASE("by order") { CHECK(gate.close().empty()); }

  CHECK(!gate.park(kSomebody, stopping));
}

TEST_CASE("a closed gate keeps all others until it opens") {
  TurnGate gate(kClock);
  gate.close();
  CHECK(gate.park(kSomebody, false));
  CHECK(gate.open().size() == 1);
  CHECK(!gate.park(kSomebody, false));
}

}  // namespace turn_gate_test
