// A stored state meets a class with other fields.
#include <doctest/doctest.h>

#include <array>
#include <map>
#include <string>
#include <vector>

#include "core/protocol/context.hpp"
#include "tests/support/state_keeper.hpp"

namespace changed_state_test {

using namespace processhub;
using protocol::Rng;
using test::Kept;
using Seats = std::map<std::string, int>;

namespace {

// clang-format off
struct Customer { Seats seats{}; int visits = 0; PROCESSHUB_FIELDS(seats, visits) };
struct Unrelated { int cents = 0; PROCESSHUB_FIELDS(cents) };
template <class Value>
struct Wrapper { Value value{}; int visits = 0; static constexpr auto ph_bare_value = "value"; PROCESSHUB_FIELDS(value, visits) };
struct BeginsAgain { int total = 7; static constexpr auto ph_dropped = "*"; PROCESSHUB_FIELDS(total) };
struct DropsSeats { int visits = 0; static constexpr auto ph_dropped = "seats"; PROCESSHUB_FIELDS(visits) };
struct Line { std::string sku{}; int count = 0; PROCESSHUB_FIELDS(sku, count) };
struct RenamedLine { std::string sku{}; int amount = 0; PROCESSHUB_FIELDS(sku, amount) };
struct ShortLine { std::string sku{}; PROCESSHUB_FIELDS(sku) };
template <class L>
struct Cart { std::map<int, std::vector<L>> lines{}; PROCESSHUB_FIELDS(lines) };
template <class Value>
struct OnlyField { Value value{}; static constexpr auto ph_bare_value = "value"; PROCESSHUB_FIELDS(value) };
template <class Value>
struct Undeclared { Value value{}; PROCESSHUB_FIELDS(value) };
struct Shelf { Seats seats{}; PROCESSHUB_FIELDS(seats) };
// clang-format on

template <class Value>
using ByName = std::map<std::string, Value>;

void draw(Rng& rng, int& number) { number = static_cast<int>(rng.below(3)); }
/// The texts are the names of fields, so that keys collide with them.
void draw(Rng& rng, std::string& text) {
  constexpr std::array kTexts{"value", "visits", "seats", "sku", "opera"};
  text = kTexts.at(rng.below(kTexts.size()));
}
void draw(Rng& rng, Line& line) { draw(rng, line.sku), draw(rng, line.count); }
void draw(Rng& rng, std::vector<int>& list) { list.assign(rng.below(3), 1); }
void draw(Rng& rng, Shelf& shelf);
template <class Value>
void draw(Rng& rng, ByName<Value>& map) {
  for (auto left = rng.below(3) + 1; left > 0; --left) {
    std::string key;
    draw(rng, key);
    draw(rng, map[key]);
  }
}
void draw(Rng& rng, Shelf& shelf) { draw(rng, shelf.seats); }

/// An upgrade loads all of the value, and a rollback is refused. The struct loads with or without its mark.
template <class Value, template <class> class Struct>
void check_upgrade_and_rollback(Rng& rng) {
  Value value{};
  draw(rng, value);
  CAPTURE(detail::full_type_name<Struct<Value>>());
  Kept<Struct<Value>> upgraded(encode_named(value));
  REQUIRE(encode(upgraded.state().value) == encode(value));
  if (rng.below(5) == 0) upgraded.state().value = value = {};
  for (const auto& stored : {upgraded.record(), upgraded.handed_over(), encode_named(upgraded.state())}) {
    Kept<Struct<Value>> again(stored);
    REQUIRE(encode(again.state().value) == encode(value));
    REQUIRE(Kept<Struct<Value>>(again.record()).record() == again.record());
  }
  REQUIRE_THROWS(Kept<Value>(upgraded.record()));
}

template <class... Values>
void check_upgrades_and_rollbacks(Rng& rng) {
  (check_upgrade_and_rollback<Values, Wrapper>(rng), ...);
  (check_upgrade_and_rollback<Values, OnlyField>(rng), ...);
}

template <class Value>
void check_wrapped(const Value& value) {
  for (const auto& stored : {encode(value), encode_named(value)}) {
    Kept<Wrapper<Value>> kept(stored);
    CHECK(encode(kept.state().value) == encode(value));
    kept.state().visits = 2;
    for (const auto& next : {kept.record(), kept.handed_over()})
      CHECK(encode(Kept<Wrapper<Value>>(next).state()) == encode(Wrapper<Value>{value, 2}));
  }
}

template <class State>
std::vector<std::string> warnings_about(const Bytes& stored) {
  std::vector<std::string> all;
  const detail::StateDoubts doubts([&](std::string_view, const std::string& text) { all.push_back(text); });
  const Kept<State> kept(stored);
  return all;
}

}  // namespace

TEST_CASE("changed state: one with data and none of the class's fields is refused with the cure") {
  for (const auto& stored : {encode(Seats{{"opera", 5}}), encode_named(Unrelated{5}), encode(5)})
    CHECK_THROWS_WITH(Kept<Customer>{stored}, doctest::Contains("declare ph_bare_value or ph_renamed"));
  CHECK(Kept<Customer>(encode(Seats())).state().seats.empty());
}

TEST_CASE("changed state: a bare value of each kind is loaded into its field, once") {
  check_wrapped(5);
  check_wrapped(std::string("text"));
  check_wrapped(Seats{{"opera", 5}, {"visits", 1}});
  check_wrapped(Seats());
  check_wrapped(std::vector{1, 2});
  check_wrapped(std::vector<Line>{{"tea", 1}});
}

TEST_CASE("changed state: a bare map may have the name of its field as a key") {
  check_wrapped(Seats{{"value", 1}, {"vote", 2}});
}

TEST_CASE("changed state: generated bare values survive an upgrade, and a rollback is refused") {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    CAPTURE(seed);
    Rng rng(seed);
    check_upgrades_and_rollbacks<Seats, ByName<std::string>, ByName<std::vector<int>>, ByName<Seats>,
                                 ByName<Line>, ByName<Shelf>>(rng);
  }
}

TEST_CASE("changed state: a map that fits both the struct and its bare value is the struct, with a warning") {
  using State = OnlyField<ByName<Seats>>;
  const auto stored = encode(ByName<Seats>{{"opera", {{"ada", 1}}}, {"value", {}}});
  CHECK(Kept<State>(stored).state().value.empty());
  CHECK(warnings_about<State>(stored).at(0).ends_with("though it may be a bare value"));
}

TEST_CASE("changed state: the mark of a bare value goes with its declaration") {
  const auto stored = Kept<OnlyField<ByName<Line>>>(encode(ByName<Line>())).record();
  CHECK(Kept<Undeclared<ByName<Line>>>(stored).record() == encode_named(Undeclared<ByName<Line>>{}));
}

TEST_CASE("changed state: dropped fields are not saved again") {
  const auto stored = encode_named(Customer{{{"opera", 5}}, 3});
  Kept<BeginsAgain> again(stored);
  CHECK(again.state().total++ == 7);
  CHECK(again.record() == encode_named(BeginsAgain{8}));
  CHECK(Kept<BeginsAgain>(encode_named(BeginsAgain{9})).state().total == 9);
  CHECK(Kept<DropsSeats>(stored).record() == encode_named(DropsSeats{3}));
}

TEST_CASE("changed state: a struct that moves from a class without the declaration is no bare value") {
  CHECK(Kept<BeginsAgain>(encode(Unrelated{100})).state().total == 100);
  CHECK(Kept<BeginsAgain>(encode(std::vector<std::string>{"a list"})).state().total == 7);
  for (const auto& lines : {std::vector<Line>(), {{"tea", 1}}})
    CHECK(encode(Kept<Wrapper<std::vector<Line>>>(encode(std::tuple(lines))).state().value) == encode(lines));
}

TEST_CASE("changed state: only a field that looks renamed causes a warning, at any depth") {
  const auto stored = encode_named(Cart<Line>{{{1, {{"tea", 2}}}}});
  const auto warnings = warnings_about<Cart<RenamedLine>>(stored);
  REQUIRE(warnings.size() == 1);
  CHECK(warnings[0].find("has the unknown field 'count' and lacks 'amount'") != std::string::npos);
  CHECK(warnings_about<Cart<ShortLine>>(stored).empty());
  CHECK(warnings_about<Cart<Line>>(encode_named(Cart<ShortLine>{{{1, {{"tea"}}}}})).empty());
}

}  // namespace changed_state_test
