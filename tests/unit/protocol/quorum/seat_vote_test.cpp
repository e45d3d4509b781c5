// The vote on who is counted, by itself: tests/support/seat_model.hpp.
#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>

#include "core/protocol/quorum/seat_vote.hpp"
#include "tests/support/seat_model.hpp"

namespace seat_vote_test {

using namespace processhub;
using test::SeatModel;

TEST_CASE("votes on seats: one decision for a roll, and never two sides, whatever is lost and whoever ends") {
  std::size_t epochs = 0;
  std::size_t decisions = 0;
  for (std::uint64_t seed = 1; seed <= 8000; ++seed) {
    CAPTURE(seed);
    SeatModel model(seed, 1 + seed % 6, seed % 4 != 0);
    const auto wrong = model.run(300);
    REQUIRE_MESSAGE(wrong.empty(), wrong);
    epochs += model.last_epoch();
    decisions += model.decisions();
  }
  MESSAGE(decisions << " decisions, " << epochs << " changes");
  CHECK(decisions >= epochs);
  CHECK(epochs > 3000);
}

TEST_CASE("votes on seats: restarted nodes vote with what they have stored, and never decide differently") {
  std::size_t epochs = 0;
  for (std::uint64_t seed = 1; seed <= 3000; ++seed) {
    CAPTURE(seed);
    SeatModel model(seed, 1 + seed % 6, true, true);
    const auto wrong = model.run(600);
    REQUIRE_MESSAGE(wrong.empty(), wrong);
    epochs += model.last_epoch();
  }
  CHECK(epochs > 2000);
}

TEST_CASE("votes on seats: a stored record that has accepted a ballot has also promised it") {
  struct Silent final : protocol::SeatVoteEvents {
    void send_vote(NodeId, const protocol::SeatMessage&) override {}
    void answer_vote(NodeId, const protocol::SeatMessage&) override {}
    void on_decided(const protocol::SeatChange&) override {}
  } events;
  const auto earlier = NodeId::of("a", 1);
  const protocol::VoteRecord damaged{{earlier}, protocol::Roll::of({earlier}, 0), {.accepted = {7, earlier}}};
  protocol::SeatVote vote(NodeId::of("a", 2), events);
  vote.inherit(damaged);
  vote.follow(damaged.roll);
  vote.merge(damaged);
  CHECK(vote.record().said.promised.count == 7);
}

}  // namespace seat_vote_test
