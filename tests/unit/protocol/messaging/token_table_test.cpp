#include "core/protocol/messaging/token_table.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <random>
#include <vector>

namespace processhub::protocol::token_table_test {

TEST_CASE("a token table finds what is open: two series of tokens, ends in any order, a burst") {
  TokenTable<std::uint64_t> table;
  std::vector<std::uint64_t> open;
  std::array<std::uint64_t, 2> last{0, 1ULL << 63};
  std::mt19937 random(7);
  const auto end_one = [&] {
    std::swap(open[random() % open.size()], open.back());
    const auto* found = table.find(open.back());
    REQUIRE(found != nullptr);
    REQUIRE(*found == ~open.back());
    table.erase(open.back());
    REQUIRE(table.find(open.back()) == nullptr);
    open.pop_back();
  };
  for (const std::size_t in_flight : {3U, 10'000U, 100U}) {
    for (int i = 0; i < 20'000; ++i) {
      open.push_back(++last.at(random() % 2));
      table.add(open.back(), ~open.back());
      if (open.size() > in_flight) end_one();
    }
    auto tokens = table.tokens();
    std::sort(tokens.begin(), tokens.end());
    std::sort(open.begin(), open.end());
    CHECK(tokens == open);
    while (!open.empty()) end_one();
    CHECK(table.size() == 0);
  }
}

}  // namespace processhub::protocol::token_table_test
