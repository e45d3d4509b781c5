// This file is compiled as C++26, in which an optional is a range and a complex number is a tuple. The form
// of a field must not depend on the standard.
#include <complex>
#include <optional>
#include <ranges>
#include <vector>

#include "tests/programs/ordinary_code/common.hpp"

namespace {

static_assert(std::ranges::range<std::optional<int>>);

struct Card {
  int uses = 0;
  PROCESSHUB_FIELDS(uses)
};
struct Wallet {
  std::optional<Card> card;
  std::optional<Card> spare;
  std::optional<std::vector<int>> coins;
  PROCESSHUB_FIELDS(card, spare, coins)
};

}  // namespace

TEST_CASE("C++26: an optional field is stored as its value, or as nil") {
  const Wallet wallet{.card = Card{2}, .spare = {}, .coins = {}};
  for (const auto& bytes : {ph::encode_named(wallet), ph::detail::encode_labelled(wallet)}) {
    const auto loaded = ph::decode<Wallet>(bytes).value();
    CHECK(loaded.card.value_or(Card{}).uses == 2);
    CHECK(!loaded.spare);
  }
}

TEST_CASE("C++26: an error names the wrong element of an optional list") {
  const auto loaded = ph::decode<Wallet>(ph::encode(std::tuple(Card{}, Card{}, std::tuple(1, "two"))));
  REQUIRE(!loaded);
  CHECK_MESSAGE(loaded.error().message.contains("coins[1]"), loaded.error().message);
}

TEST_CASE("C++26: the shape of a standard type is that of C++20") {
  CHECK(ph::detail::shape_of<std::optional<int>>().kind == ph::detail::Shape::Kind::optional);
  CHECK(ph::detail::shape_of<std::complex<double>>().kind == ph::detail::Shape().kind);
}
