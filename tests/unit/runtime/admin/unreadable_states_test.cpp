// What `hubd --check` finds in a store that another version of the classes has written.
#include <doctest/doctest.h>

#include <string>

#include "tests/support/temporary_directory.hpp"
#include "tests/unit/runtime/hub_fixture.hpp"
#include "transport/assembly/open_store.hpp"

namespace processhub::hub_test::unreadable_states_test {
namespace {

// clang-format off
struct Before  { int visits = 0; int sum = 0;   PROCESSHUB_FIELDS(visits, sum) };
struct Renamed { int visits = 0; int total = 0; PROCESSHUB_FIELDS(visits, total) };
struct Longer  { int visits = 0; int sum = 0; int more = 0; PROCESSHUB_FIELDS(visits, sum, more) };
// clang-format on

template <class State>
struct InRecord : Worker {
  static void handlers(Handlers<InRecord>& h) { h.template on<&InRecord::visit>(); }
  void visit(Get /*unused*/) { ++kept.visits; }
  State& state() { return kept; }
  State kept{};
};

template <class State>
struct InTable : Worker {
  static void handlers(Handlers<InTable>& h) { h.template on<&InTable::visit>(); }
  void visit(Get /*unused*/) {
    kept.update(1, [](State& entry) { ++entry.visits; });
  }
  Table<int, State>& state() { return kept; }
  Table<int, State> kept{};
};

template <class State>
WorkerTypes types_with() {
  WorkerTypes types;
  types.entity<InRecord<State>>("record", {.durable = true}).template add<InRecord<State>>("child");
  return types.entity<InTable<State>>("table", {.durable = true});
}

}  // namespace

TEST_CASE("unreadable states: the check counts the children, entities and tables that would be refused") {
  const TemporaryDirectory folder;
  auto options = config();
  options.store = "sqlite:" + folder / "states.db";
  CHECK(store::check_stored_states(options.store, options.hub_id, types_with<Renamed>()).value().count == 0);
  {
    auto hub = Hub::start(options, types_with<Before>()).value();
    REQUIRE(hub.start_child({.id = "c", .type = "child", .durable = true}).get());
    for (const auto* id : {"c", "record/1", "record/2", "table/1"}) REQUIRE(hub.call<void>(id, Get{}).get());
  }
  CHECK(store::check_stored_states(options.store, options.hub_id, types_with<Longer>()).value().count == 0);
  const auto found = store::check_stored_states(options.store, options.hub_id, types_with<Renamed>()).value();
  CHECK(found.count == 4);
  CHECK(found.first_why.contains("ph_renamed"));
}

}  // namespace processhub::hub_test::unreadable_states_test
