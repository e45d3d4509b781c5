#include "core/protocol/durable/erasure_table.hpp"

#include <doctest/doctest.h>

#include <chrono>

namespace processhub::protocol::erasure_table_test {
namespace {

using namespace std::chrono_literals;

Uid uid_of(std::uint64_t counter) { return {NodeId::of("a", 1), counter}; }
SpecPtr spec_of(std::uint64_t counter, const std::string& id) {
  return counted(SpecRecord{uid_of(counter), SharedSpec(ChildSpec{.id = id, .type = "t", .durable = true})});
}

TEST_CASE("erasure table: an id may be stored until the last of its records has lost its last fact") {
  ErasureTable table;
  table.await(spec_of(1, "x"), Time(1s));
  table.change(uid_of(1), "x", [](Erasure& erasure) { ++erasure.unanswered; });
  table.await(spec_of(2, "x"), Time(1s));
  CHECK(table.size() == 2);
  CHECK_FALSE(table.may_be_stored("y"));
  CHECK_FALSE(table.on_tombstone(uid_of(1)));
  CHECK_FALSE(table.on_tombstone(uid_of(2)));
  CHECK_FALSE(table.any_open());
  CHECK(table.may_be_stored("x"));
  table.change(uid_of(1), "x", [](Erasure& erasure) { --erasure.unanswered; });
  CHECK_FALSE(table.may_be_stored("x"));
  CHECK(table.size() == 0);
}

TEST_CASE("erasure table: an awaited erasure is overdue after half a second, unless tombstones still come") {
  ErasureTable table;
  table.await(spec_of(1, "x"), Time(1s));
  CHECK(table.take_overdue(Time(1400ms)).empty());
  table.on_tombstone(uid_of(9));
  CHECK(table.take_overdue(Time(2s)).empty());
  CHECK(table.any_open());
  REQUIRE(table.take_overdue(Time(2s)).size() == 1);
  CHECK(table.size() == 0);
}

TEST_CASE("erasure table: a record lingers for its worker, and for a poll that began after its answer") {
  ErasureTable table;
  table.change(uid_of(1), "x", [](Erasure& erasure) { erasure.has_worker = true; });
  table.change(uid_of(2), "y", [](Erasure& erasure) { erasure.proxied = Time(2s); });
  table.change(uid_of(3), "z", [](Erasure& erasure) { erasure.proxied = Time(2s); });
  table.purge(Time(1s), [](const Uid&) { return true; });
  CHECK(table.size() == 3);
  CHECK(table.on_tombstone(uid_of(2)));
  table.purge(Time(3s), [](const Uid&) { return false; });
  CHECK(table.size() == 0);
}

}  // namespace
}  // namespace processhub::protocol::erasure_table_test
