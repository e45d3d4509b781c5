#include "core/worker/durable/turn_rules.hpp"

#include <doctest/doctest.h>

namespace processhub::runtime::turn_rules_test {

TEST_CASE("durable turn: when a handler may begin, and how it is undone") {
  using enum HandlerRun::Way;
  const HandlerEntry plain{};
  const HandlerEntry marked{.transactional = true};
  const HandlerEntry sure{.transactional = true, .never_fails = true};
  const HandlerEntry waits{.answers_later = true};
  for (auto [run, other, begins_unsaved, undo] : std::vector<std::tuple<HandlerRun, OtherWork, bool, Undo>>{
           {{call, &plain}, {true, true, true, true, true}, true, Undo::never},
           {{call, &sure}, {true, true, true, true, true}, true, Undo::never},
           {{call, &marked}, {}, false, Undo::by_recreation},
           {{sent, &marked}, {}, true, Undo::by_recreation},
           {{sent, &marked}, {.is_in_memory = true}, false, Undo::from_snapshot},
           {{sent, &plain}, {.is_in_memory = true}, true, Undo::by_recreation},
           {{sent, &plain}, {.is_suspended = true}, false, Undo::from_snapshot},
           {{sent, &plain}, {.has_unsaved_resumption = true}, false, Undo::by_recreation},
           {{sent, &sure}, {.has_failed_message = true}, false, Undo::never},
           {{sent, &waits}, {}, false, Undo::by_recreation}}) {
    for (const bool is_unsaved : {false, true}) {
      other.is_unsaved = is_unsaved;
      CHECK(may_begin_handler(run, other) == (begins_unsaved || !is_unsaved));
      CHECK(undo_of(run, other) == undo);
    }
  }
}

TEST_CASE("durable turn: how it ends") {
  using enum TurnOutcome;
  CHECK(outcome_of_turn({}) == nothing);
  CHECK(outcome_of_turn({.has_object = true}) == save);
  CHECK(outcome_of_turn({.ends = true}) == end_unsaved);
  CHECK(outcome_of_turn({.has_object = true, .ends = true}) == save_and_end);
  CHECK(outcome_of_turn({.has_object = true, .ends = true, .has_transaction = true}) == end_unsaved);
  CHECK(outcome_of_turn({.has_object = true, .ends = true, .is_spoiled = true}) == fail);
  CHECK(outcome_of_turn({.has_object = true, .ends = true, .is_spoiled = true, .is_routine = true}) ==
        end_unsaved);
}

}  // namespace processhub::runtime::turn_rules_test
