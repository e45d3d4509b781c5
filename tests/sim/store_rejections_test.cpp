// Saves that the database rejects, or that are too large: only their cause fails.
#include "tests/sim/store_load_site.hpp"

namespace store_rejections_test {

using namespace store_load_test;

TEST_CASE("a save that the database rejects fails its own calls, and the entity goes on") {
  Site site;
  site.reject_pages_above(100);
  for (const int number : {0, 1}) {
    if (number == 1) REQUIRE(site.await(site.add(number))->ok());
    const auto* neighbour = site.add(2);
    const auto* large = site.add(number, 2s, 500);
    site.await(neighbour);
    const auto* behind = site.add(number, 2s, 50);
    CHECK(site.await(large)->error.value().message ==
          "nothing was done: the database rejects its save; zmq-monitor doctor says why");
    CHECK((site.await(behind)->ok() && neighbour->ok()));
    CHECK(site.count_of(tally(number)) == number + 1);
  }
}

TEST_CASE("of the casts that share a failed save, only its cause is dropped") {
  for (const std::uint32_t too_large : {500, 5'000}) {
    Site site({.max_state = 4'096});
    site.reject_pages_above(100);
    site.await(site.add(0));
    for (const std::uint32_t bytes : {0U, 0U, too_large, 0U, 0U})
      site.cluster.cast("a", tally(0), "add", encode(Add{bytes}));
    site.cluster.run_for(2s);
    CHECK(site.count_of(tally(0)) == 5);
  }
}

TEST_CASE("of the reminders that share a failed save, only its cause becomes a dead letter") {
  for (const std::uint32_t too_large : {500, 5'000}) {
    Site site({.max_state = 4'096});
    site.reject_pages_above(100);
    site.await(&site.cluster.call("a", tally(0), "later", encode(Later{{0, 0, too_large, 0}}), 1s));
    site.cluster.run_for(2min);
    CHECK(site.count_of(tally(0)) == 3);
  }
}

TEST_CASE("a call that starts a workflow whose first save is rejected ends with invalid") {
  Site site;
  site.cluster.store()->rejects = [](const store::Request& request) {
    const auto* commit = std::get_if<store::Commit>(&request);
    return commit != nullptr && commit->changes->view && !commit->changes->view->json.empty();
  };
  const auto* call = site.await(&site.cluster.call("a", "errand/1", "get", encode(Get{}), 5s));
  CHECK(call->error.value().code == ErrorCode::invalid);
}

TEST_CASE("rejected values do not count towards a child's max_restarts") {
  Site site;
  site.reject_pages_above(100);
  REQUIRE(site.await(&site.cluster.start("a", {{.id = "child", .type = "tally", .durable = true}}))->ok());
  for (int round = 0; round < 10; ++round) {
    site.cluster.cast("a", "child", "add", encode(Add{}));
    const auto* call = site.await(&site.cluster.call("a", "child", "add", encode(Add{500}), 2s));
    CHECK(call->error.value().code == ErrorCode::invalid);
  }
  CHECK(site.count_of("child") == 10);
}

TEST_CASE("a sent message whose save the database rejects becomes a dead letter, and the later ones arrive") {
  Site site;
  site.reject_pages_above(100);
  for (const std::uint32_t bytes : {0, 500, 0})
    site.cluster.call("a", tally(0), std::string(kSendMessage),
                      encode(SendEnvelope{"add", encode(Add{bytes})}), 3s);
  site.cluster.run_for(1min);
  CHECK(site.count_of(tally(0)) == 2);
  CHECK(site.has_logged("the database has rejected a save of 'tally/0': a constraint"));
}

}  // namespace store_rejections_test
