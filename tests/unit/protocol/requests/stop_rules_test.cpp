#include "core/protocol/requests/stop_rules.hpp"

#include <doctest/doctest.h>

#include <utility>
#include <vector>

namespace processhub::protocol::stop_rules_test {

TEST_CASE("stop rules: the next wait for each set of facts") {
  using enum StopWait;
  const std::vector<std::pair<StopFacts, StopWait>> table{
      {{.is_live = true, .has_descendants = true, .has_removed_children = true}, descendants},
      {{.is_live = true, .has_removed_children = true, .is_listed = true}, removed_children},
      {{.is_live = true, .needs_poll = true}, workers},
      // Another node has removed it, so its family holds up nothing.
      {{.has_descendants = true, .has_removed_children = true, .is_listed = true}, workers},
      {{.has_descendants = true}, none},
      {{.is_listed = true, .is_erasing = true, .has_witnesses = true}, workers},
      {{.is_erasing = true, .has_witnesses = true, .needs_poll = true}, erasure},
      {{.has_witnesses = true, .needs_poll = true}, witnesses},
      {{.may_be_stored = true, .needs_poll = true}, lookup},
      {{.needs_poll = true}, poll},
      {{}, none},
  };
  for (std::size_t row = 0; row < table.size(); ++row) {
    CAPTURE(row);
    CHECK(next_wait(table[row].first) == table[row].second);
  }
}

TEST_CASE("stop rules: a wait goes back only between workers, erasure and witnesses") {
  using enum StopWait;
  CHECK(may_follow(descendants, none));
  CHECK(may_follow(lookup, lookup));
  CHECK(may_follow(witnesses, workers));
  CHECK(may_follow(witnesses, erasure));
  CHECK_FALSE(may_follow(removed_children, descendants));
  CHECK_FALSE(may_follow(workers, removed_children));
  CHECK_FALSE(may_follow(poll, workers));
  CHECK_FALSE(may_follow(none, none));
}

}  // namespace processhub::protocol::stop_rules_test
