// A stored state meets a class with other fields.
#include <doctest/doctest.h>

#include <map>
#include <string>
#include <vector>

#include "tests/support/state_keeper.hpp"

namespace changed_state_test {

using namespace processhub;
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
// clang-format on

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
