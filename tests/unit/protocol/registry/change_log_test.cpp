#include "core/protocol/registry/change_log.hpp"

#include <doctest/doctest.h>

namespace processhub::protocol::change_log_test {
namespace {

const NodeId kA = NodeId::of("a", 1);

TEST_CASE("a log tells which rows changed after a version, in pieces, as far back as it is kept") {
  constexpr std::uint64_t kChanges = 10'000;  // several blocks
  ChangeLog log;
  for (std::uint64_t n = 1; n <= kChanges; ++n) log.add(n, {kA, n % 5'000});
  const auto since = [&](std::uint64_t version) {
    return log.reaches(version) ? static_cast<int>(log.since(version, 0, kChanges).size()) : -1;
  };
  CHECK(since(0) == kChanges);
  const auto piece = log.since(100, 3'990, 12);  // of two blocks
  REQUIRE(piece.size() == 12);
  CHECK(piece.front() == ChangeLog::Change{4'091, {kA, 4'091}});
  CHECK(piece.back().first == 4'102);
  CHECK(since(kChanges - 3) == 3);
  CHECK(since(kChanges) == 0);
  CHECK(since(6'000) == 4'000);

  log.keep(4'500);
  CHECK(log.size() == 4'500);
  CHECK(since(5'499) == -1);
  CHECK(since(5'500) == 4'500);
  log.keep(0);
  CHECK(since(kChanges - 1) == -1);
  CHECK(since(kChanges) == 0);

  log.add(kChanges + 1, {kA, 1});
  CHECK(since(kChanges) == 1);
  log.restart(20'000);
  CHECK(since(19'999) == -1);
  CHECK(since(20'000) == 0);
}

TEST_CASE("a short log has its latest changes, however many went through it") {
  constexpr std::uint64_t kKept = 10;
  ChangeLog log;
  std::vector<ChangeLog::Change> latest;
  for (std::uint64_t n = 1; n <= 100; ++n) {
    log.add(n, {kA, n});
    log.keep(kKept);
    latest.emplace_back(n, Uid{kA, n});
    if (latest.size() > kKept) latest.erase(latest.begin());
    REQUIRE(log.reaches(n - latest.size()));
    CHECK(log.since(n - latest.size(), 0, 2 * kKept) == latest);
  }
}

}  // namespace
}  // namespace processhub::protocol::change_log_test
