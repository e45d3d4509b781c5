#include "core/protocol/registry/registry.hpp"

#include <doctest/doctest.h>

#include <algorithm>

#include "core/protocol/registry/sync/removals.hpp"

namespace processhub::protocol::registry_test {
namespace {

const NodeId kA = NodeId::of("a", 1);
const NodeId kB = NodeId::of("b", 2);

struct Nobody : Registry::Listener {
  void on_child_changed(Child&) override {}
};

SpecPtr spec(NodeId origin, std::uint64_t counter, const std::string& id) {
  SpecRecord s;
  s.uid = {origin, counter};
  s.spec = SharedSpec({.id = id, .type = "counter"});
  return counted(std::move(s));
}

TableRow row(const Uid& uid, std::uint64_t epoch, InstanceState state = InstanceState::running) {
  return {uid, epoch, 0, Role::active, state, 1};
}

auto everybody = [](NodeId) { return true; };

std::vector<Uid> rows_of(const Registry& registry, NodeId node) {
  Slot from = 0;
  return registry.rows_of(node, from, kNoSlot);
}

TEST_CASE("a removed spec does not come back, however late it arrives again") {
  Nobody nobody;
  Registry r(nobody);
  CHECK(r.add_spec(spec(kA, 1, "x")));
  r.remove_spec({kA, 1});
  CHECK_FALSE(r.add_spec(spec(kA, 1, "x")));
  CHECK(r.winner("x") == nullptr);
  r.remove_spec({kA, 2});  // the removal overtakes the spec
  CHECK_FALSE(r.add_spec(spec(kA, 2, "y")));
  CHECK(r.live_count() == 0);
}

TEST_CASE("a tag names its live children, also when their slots are used again") {
  Nobody nobody;
  Registry r(nobody);
  const auto add = [&](std::uint64_t counter, const std::string& tag) {
    const ChildSpec child{.id = std::to_string(counter), .type = "counter", .tag = tag};
    r.add_spec(counted(SpecRecord{{kA, counter}, SharedSpec(child)}));
  };
  const auto ids = [&](std::string_view tag) {
    std::string all;
    for (const auto slot : r.tagged(tag)) all += r.at(slot)->spec->spec.id;
    return all;
  };
  add(1, "red"), add(2, ""), add(3, "red"), add(4, "blue");
  CHECK(ids("red") == "13");
  r.remove_spec({kA, 1});
  r.remove_spec({kA, 4});
  r.take_changes(everybody);
  add(5, "green");
  CHECK(ids("red") == "3");
  CHECK(ids("blue") == "");
  CHECK(ids("green") == "5");
  CHECK(ids("") == "2");
}

TEST_CASE("of two starts of one id every node picks the same winner, whichever it saw first") {
  Nobody nobody;
  Registry one(nobody);
  Registry two(nobody);
  one.add_spec(spec(kA, 1, "x"));
  one.add_spec(spec(kB, 1, "x"));
  two.add_spec(spec(kB, 1, "x"));
  two.add_spec(spec(kA, 1, "x"));
  CHECK(one.winner("x")->uid == two.winner("x")->uid);
  CHECK(one.spec_digest() == two.spec_digest());
}

TEST_CASE("digests of equal tables are equal whatever the order, and follow every change") {
  Nobody nobody;
  Registry one(nobody);
  Registry two(nobody);
  one.put_row(kA, row({kA, 1}, 1), 1);
  one.put_row(kA, row({kA, 2}, 1), 2);
  two.put_row(kA, row({kA, 2}, 1), 1);
  two.put_row(kA, row({kA, 1}, 1), 2);
  CHECK(one.table(kA).digest == two.table(kA).digest);
  two.put_row(kA, row({kA, 1}, 2), 3);
  CHECK(one.table(kA).digest != two.table(kA).digest);
  two.put_row(kA, row({kA, 1}, 0, InstanceState::released), 4);
  one.put_row(kA, row({kA, 1}, 0, InstanceState::released), 3);
  CHECK(one.table(kA).digest == two.table(kA).digest);
}

TEST_CASE("changes newer than a version are found, and a log that was cut says so") {
  Nobody nobody;
  Registry r(nobody);
  for (std::uint64_t v = 1; v <= 10; ++v) {
    r.put_row(kA, row({kA, v}, 1), v);
    r.table(kA).version = v;
  }
  const auto& log = r.table(kA).log;
  CHECK(log.reaches(7));
  CHECK(log.since(7, 0, 100) == std::vector<ChangeLog::Change>{{8, {kA, 8}}, {9, {kA, 9}}, {10, {kA, 10}}});
  for (std::uint64_t v = 11; v <= 3000; ++v) {
    r.put_row(kA, row({kA, 1}, v), v);
    r.table(kA).version = v;
  }
  CHECK_FALSE(log.reaches(7));
}

TEST_CASE("readers see instances of living nodes only, the highest generation first") {
  Nobody nobody;
  Registry r(nobody);
  r.add_spec(spec(kA, 1, "x"));
  r.put_row(kA, row({kA, 1}, 1), 1);
  r.put_row(kB, row({kA, 1}, 2), 1);
  auto changes = r.take_changes(everybody);
  REQUIRE(changes.size() == 1);
  REQUIRE(changes[0].record);
  REQUIRE(changes[0].record->instances.size() == 2);
  CHECK(changes[0].record->instances[0].ref.node == kB);
  r.touch(*r.winner("x"));
  changes = r.take_changes([](NodeId n) { return n == kA; });
  REQUIRE(changes.size() == 1);
  REQUIRE(changes[0].record->instances.size() == 1);
  CHECK(changes[0].record->instances[0].ref.node == kA);
  r.remove_spec({kA, 1});
  changes = r.take_changes(everybody);
  REQUIRE(changes.size() == 1);
  CHECK(changes[0].record == std::nullopt);
}

TEST_CASE("values merge by version and writer, in any order") {
  Nobody nobody;
  Registry r(nobody);
  r.add_spec(spec(kA, 1, "x"));
  const SpecValue older{1, kB, false, "", {}, {1, kB, Metadata{{"k", "old"}}}, {}};
  const SpecValue newer{2, kA, true, "why", {}, {2, kA, Metadata{{"k", "new"}}}, {}};
  CHECK(r.merge_value({kA, 1}, newer));
  CHECK_FALSE(r.merge_value({kA, 1}, older));
  CHECK(r.winner("x")->value->failed);
  CHECK(r.winner("x")->value->noted.metadata->at("k") == "new");
}

TEST_CASE("a table knows the children it has rows of, and forgets them with the rows") {
  Nobody nobody;
  Registry r(nobody);
  for (std::uint64_t n = 1; n <= 3; ++n) r.put_row(kB, row({kA, n}, 1), n);
  CHECK(rows_of(r, kB) == std::vector<Uid>{{kA, 1}, {kA, 2}, {kA, 3}});
  r.put_row(kB, row({kA, 2}, 0, InstanceState::released), 4);
  CHECK(rows_of(r, kB) == std::vector<Uid>{{kA, 1}, {kA, 3}});
  CHECK(r.find({kA, 2}) == nullptr);
  CHECK_FALSE(r.drop_table(kB, 1));
  CHECK(r.table(kB).listed == 1);
  CHECK(r.drop_table(kB, 1));
  CHECK_FALSE(r.tables().contains(kB));
  CHECK(rows_of(r, kB).empty());
  CHECK(r.find({kA, 1}) == nullptr);
}

TEST_CASE("readers are told in slices of what a lost node ran, and of each child once") {
  constexpr std::uint64_t kChildren = 5'000;
  Nobody nobody;
  Registry r(nobody, kA);
  for (std::uint64_t n = 1; n <= kChildren; ++n) {
    r.add_spec(spec(kB, n, "x" + std::to_string(n)));
    r.put_row(kB, row({kB, n}, 1), n);
  }
  CHECK(r.take_changes(everybody).size() == kChildren);
  r.touch_rows(kB);
  std::size_t told = 0;
  for (int turn = 0; turn < 3; ++turn) {
    const auto some = r.take_changes([](NodeId node) { return node != kB; });
    CHECK(some.size() <= 2'000);
    CHECK(std::all_of(some.begin(), some.end(), [](const auto& c) { return c.record->instances.empty(); }));
    told += some.size();
    CHECK(r.retell() == (turn == 0));
  }
  CHECK(told == kChildren);
  CHECK_FALSE(r.retell());
}

TEST_CASE("a copy of a whole table changes only what differs, and what it lacks goes at its end") {
  struct Counting : Registry::Listener {
    void on_child_changed(Child&) override { ++changes; }
    int changes = 0;
  } seen;
  Registry r(seen, kA);
  for (std::uint64_t n = 1; n <= 100; ++n) r.put_row(kB, row({kB, n}, 1), n);
  r.table(kB).version = 100;
  seen.changes = 0;
  std::vector<TableRow> copy;
  for (std::uint64_t n = 1; n <= 98; ++n) copy.push_back(row({kB, n}, n == 7 ? 2 : 1));
  copy.push_back(row({kB, 101}, 1));
  r.begin_copy(kB, 200);
  CHECK(r.table(kB).version == 0);  // whoever breaks off here is asked for all again
  r.put_rows(kB, copy, 200);
  CHECK(seen.changes == 2);
  CHECK(rows_of(r, kB).size() == 101);
  CHECK_FALSE(r.end_copy(kB, 200, 1));
  CHECK(seen.changes == 3);
  CHECK(r.end_copy(kB, 200, 1));
  CHECK(seen.changes == 4);
  CHECK(rows_of(r, kB).size() == 99);
  CHECK(r.find({kB, 99}) == nullptr);

  Registry fresh(seen, kA);
  fresh.put_rows(kB, copy, 1);
  CHECK(r.table(kB).digest == fresh.table(kB).digest);
  CHECK(r.table(kB).listed == 99);
}

TEST_CASE("what a peer has removed goes in slices, and what it has never seen stays") {
  Nobody nobody;
  Registry r(nobody, kA);
  for (std::uint64_t n = 1; n <= 100; ++n) r.add_spec(spec(kB, n, "x" + std::to_string(n)));
  PullChunk last;
  last.seen = {{kB, 90, {200}}};
  last.live = {{kB, {41, 50}}};
  Removals removals(r, last);
  CHECK_FALSE(r.add_spec(spec(kB, 200, "late")));
  CHECK_FALSE(removals.work(45));
  CHECK(r.live_count() == 55);
  CHECK(removals.work(45));
  CHECK(r.live_dots().at(0).ranges == NumberRanges::Pairs{41, 50, 91, 100});
}

TEST_CASE("a node explains long what changed in its own table, and of others the last of it") {
  Nobody nobody;
  Registry r(nobody, kA);
  for (std::uint64_t n = 1; n <= 800; ++n) {
    r.put_row(kA, row({kA, n}, 1), n);
    r.put_row(kB, row({kB, n}, 1), n);
  }
  r.table(kA).version = r.table(kB).version = 800;
  CHECK(r.table(kA).log.reaches(0));
  CHECK(r.table(kA).log.since(0, 0, 1'000).size() == 800);
  CHECK(r.table(kB).log.reaches(750));
  CHECK(r.table(kB).log.since(750, 0, 1'000).size() == 50);
  CHECK_FALSE(r.table(kB).log.reaches(0));
}

TEST_CASE(
    "a place by load, an edit and a failure of the same moment are all kept, in whatever order they come") {
  const auto nothing = SpecValue{};
  auto failed = nothing.next(kB);
  failed.failed = true;
  std::vector<SpecValue> news{nothing.noted_as({{"k", "new"}}, kA), nothing.placed_at({kB}, kB), failed};
  std::vector<std::size_t> order{0, 1, 2};
  std::uint64_t digest = 0;
  do {
    Nobody nobody;
    Registry r(nobody);
    r.add_spec(spec(kA, 1, "x"));
    for (const auto n : order) {
      const auto known = r.spec_digest();
      CHECK(r.merge_value({kA, 1}, news[n]));
      CHECK(r.spec_digest() != known);
      CHECK_FALSE(r.merge_value({kA, 1}, news[n]));
    }
    const auto& value = *r.winner("x")->value;
    REQUIRE(value.noted.metadata);
    CHECK(value.noted.metadata->at("k") == "new");
    CHECK(value.failed);
    CHECK(value.placed.nodes == std::vector<NodeId>{kB});
    CHECK(r.winner("x")->placed().front() == kB);
    if (digest != 0) CHECK(r.spec_digest() == digest);
    digest = r.spec_digest();
  } while (std::next_permutation(order.begin(), order.end()));
}

}  // namespace
}  // namespace processhub::protocol::registry_test
