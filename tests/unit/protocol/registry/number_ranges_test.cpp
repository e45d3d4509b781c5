#include "core/protocol/registry/seen_set.hpp"

#include <doctest/doctest.h>

#include <random>
#include <set>

namespace processhub::protocol::number_ranges_test {
namespace {

using Pairs = NumberRanges::Pairs;

Pairs ranges_of(const std::set<std::uint64_t>& numbers) {
  Pairs out;
  for (const auto number : numbers) {
    if (out.empty() || out.back() + 1 != number) out.insert(out.end(), {number, number});
    out.back() = number;
  }
  return out;
}

std::vector<std::uint64_t> missing(const Pairs& these, const Pairs& others) {
  std::vector<std::uint64_t> out;
  for_each_missing(these, others, [&](std::uint64_t first, std::uint64_t last) {
    for (auto number = first; number <= last; ++number) out.push_back(number);
  });
  return out;
}

TEST_CASE("numbers that follow each other are one range, however they came and went") {
  for (std::uint32_t seed = 1; seed <= 50; ++seed) {
    std::mt19937 random(seed);
    std::set<std::uint64_t> expected;
    NumberRanges ranges;
    for (int step = 0; step < 200; ++step) {
      const std::uint64_t number = random() % 40;
      if (expected.insert(number).second) {
        ranges.insert(number);
      } else {
        expected.erase(number);
        ranges.erase(number);
      }
      REQUIRE(ranges.pairs() == ranges_of(expected));
    }
    CHECK(ranges.empty() == expected.empty());
  }
}

TEST_CASE("what others lack is found range by range") {
  const Pairs mine{1, 9, 20, 20, 30, 31};
  CHECK(missing(mine, mine).empty());
  CHECK(missing(mine, {1, 31}).empty());
  CHECK(missing({5, 6}, {}) == std::vector<std::uint64_t>{5, 6});
  CHECK(missing(mine, {0, 3, 5, 5, 8, 25, 31, 40}) == std::vector<std::uint64_t>{4, 6, 7, 30});
  CHECK(missing({5, 6}, {9, 1, 7}) == std::vector<std::uint64_t>{5, 6});  // of no use, and without harm
  CHECK(missing({5, 6}, {6, ~std::uint64_t{0}}) ==
        std::vector<std::uint64_t>{5});  // up to the last number there is
}

TEST_CASE("what others lack is what a look at each number finds") {
  for (std::uint32_t seed = 1; seed <= 200; ++seed) {
    std::mt19937 random(seed);
    std::set<std::uint64_t> mine;
    std::set<std::uint64_t> theirs;
    std::vector<std::uint64_t> expected;
    for (std::uint64_t number = 0; number < 30; ++number) {
      if (random() % 4 != 0) mine.insert(number);
      if (random() % 2 != 0) theirs.insert(number);
      if (mine.contains(number) && !theirs.contains(number)) expected.push_back(number);
    }
    REQUIRE(missing(ranges_of(mine), ranges_of(theirs)) == expected);
  }
}

}  // namespace
}  // namespace processhub::protocol::number_ranges_test
