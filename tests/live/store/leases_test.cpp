// Which leases end when time has passed without renewals, by the rules and in PostgreSQL.
#include <doctest/doctest.h>

#include <cstdint>
#include <functional>
#include <vector>

#include "core/store/referee.hpp"
#include "tests/live/store/postgresql_server.hpp"

namespace leases_test {

using namespace postgresql_test;
using processhub::NodeId;
using processhub::store::KeepLease;

namespace {

void check_vouching(const std::function<KeepLease::Answer(const KeepLease&)>& ask,
                    const std::function<void(int seconds)>& pass) {
  const auto a = NodeId::of("a", 1);
  const auto b = NodeId::of("b", 2);
  const auto of_a = ask({a}).lease;
  const auto of_b = ask({b}).lease;
  ask({b});  // a second copy of its first request
  ask({NodeId::of("b", 1)});
  pass(1);
  ask({b, of_b, {}, {a}});
  const auto left_after = [&](int seconds, const std::vector<NodeId>& vouched) {
    pass(seconds);
    std::vector<std::uint64_t> numbers;
    for (const auto& lease : ask({a, of_a, {}, vouched}).leases) numbers.push_back(lease.number);
    return numbers;
  };
  CHECK(left_after(8, {b}) == std::vector{of_a, of_b});
  CHECK(left_after(0, {}) == std::vector{of_a, of_b});
  CHECK(left_after(3, {}) == std::vector{of_a});
}

}  // namespace

TEST_CASE("leases: only the current lease of a node that is vouched for outlasts an outage") {
  processhub::store::Referee referee;
  processhub::Time now = 100s;
  check_vouching([&](const KeepLease& keep) { return referee.judge(keep, now); },
                 [&](int seconds) { now += std::chrono::seconds(seconds); });
  if (!is_here()) return;
  const Server server;
  const auto backend = processhub::store::open_postgresql(server.where(), "probe");
  check_vouching(
      [&](const KeepLease& keep) {
        return processhub::store::answer_to<KeepLease>(backend.value()->carry_out({keep}).value().at(0));
      },
      [&](int seconds) {
        server.sql("UPDATE processhub_leases SET renewed = renewed - 1000000 * " + std::to_string(seconds));
      });
}

}  // namespace leases_test
