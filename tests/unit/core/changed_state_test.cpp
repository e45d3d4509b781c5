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
struct DeclaredLine { std::string sku{}; int amount = 0; static constexpr Renamed ph_renamed[] = {{.was = "count", .is = "amount"}}; PROCESSHUB_FIELDS(sku, amount) };
struct NotedLine { std::string sku{}; std::string note{}; bool is_gift = false; PROCESSHUB_FIELDS(sku, note, is_gift) };
struct ReplacedLine { std::string sku{}; int amount = 9; static constexpr auto ph_dropped = "count"; PROCESSHUB_FIELDS(sku, amount) };
struct Three { int a = 0, b = 0, c = 9; PROCESSHUB_FIELDS(a, b, c) };
struct ThreeByPosition { int a = 0, b = 0, c = 9; static constexpr bool ph_by_position = true; PROCESSHUB_FIELDS(a, b, c) };
struct LastTwo { int b = 0, c = 0; PROCESSHUB_FIELDS(b, c) };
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

/// Empty: it loads.
template <class State>
std::string refusal_of(const Bytes& stored) try {
  const Kept<State> kept(stored);
  return {};
} catch (const std::invalid_argument& refusal) {
  return refusal.what();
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

TEST_CASE("changed state: a map that fits both the struct and its bare value is refused") {
  using State = OnlyField<ByName<Seats>>;
  const auto stored = encode(ByName<Seats>{{"opera", {{"ada", 1}}}, {"value", {}}});
  CHECK(refusal_of<State>(stored).contains("name 'opera' in ph_dropped"));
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
    CHECK(refusal_of<Wrapper<std::vector<Line>>>(encode(std::tuple(lines))).contains("ph_by_position"));
}

TEST_CASE("changed state: only a field that looks renamed is refused, at any depth") {
  const auto stored = encode_named(Cart<Line>{{{1, {{"tea", 2}}}}});
  const auto refusal = refusal_of<Cart<RenamedLine>>(stored);
  CHECK(refusal.contains("has the unknown field 'count' and lacks 'amount'"));
  CHECK((refusal.contains("ph_renamed") && refusal.contains("ph_dropped")));
  CHECK(Kept<Cart<DeclaredLine>>(stored).state().lines.at(1).at(0).amount == 2);
  CHECK(refusal_of<Cart<ShortLine>>(stored).empty());
  CHECK(refusal_of<Cart<Line>>(encode_named(Cart<ShortLine>{{{1, {{"tea"}}}}})).empty());
}

TEST_CASE("changed state: after a deletion, a new field is refused only if the old value fits it") {
  const auto stored = Kept<ShortLine>(encode_named(Line{"tea", 2})).record();
  CHECK(Kept<NotedLine>(stored).state().sku == "tea");
  CHECK(refusal_of<RenamedLine>(stored).contains("ph_dropped"));
  CHECK(Kept<ReplacedLine>(stored).state().amount == 9);
}

TEST_CASE("changed state: a renamed field keeps its value through a rollback and another upgrade") {
  Kept<DeclaredLine> upgraded(encode_named(Line{"tea", 2}));
  ++upgraded.state().amount;
  Kept<Line> rolled_back(upgraded.record());
  CHECK(++rolled_back.state().count == 4);
  CHECK(Kept<DeclaredLine>(rolled_back.record()).state().amount == 4);
}

TEST_CASE(
    "changed state: a list fills the fields only if it has one element for each, or the class says so") {
  CHECK(Kept<Three>(encode(Three{1, 2, 3})).state().c == 3);
  const auto refusal = refusal_of<Three>(encode(std::vector{1, 2}));
  CHECK((refusal.contains("ph_bare_value") && refusal.contains("ph_by_position")));
  CHECK(encode(Kept<ThreeByPosition>(encode(std::vector{1, 2})).state()) == encode(Three{1, 2, 9}));
  CHECK(refusal_of<ThreeByPosition>(encode(std::vector{1, 2, 3, 4})).contains("a list of 4 values"));
}

TEST_CASE("changed state: a moved state has its names, so a deleted field shifts no other") {
  const auto moved = Kept<Three>(encode_named(Three{1, 2, 3})).handed_over();
  CHECK(encode(Kept<LastTwo>(moved).state()) == encode(LastTwo{2, 3}));
}

}  // namespace changed_state_test
