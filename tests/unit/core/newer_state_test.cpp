// A state that goes from a new class to an old one and back.
#include <doctest/doctest.h>

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <unordered_set>
#include <vector>

#include "tests/support/state_keeper.hpp"

namespace newer_state_test {

using namespace processhub;

namespace {

namespace v1 {
struct Item {
  std::string name{};
  int count = 0;
  PROCESSHUB_FIELDS(name, count)
};
struct State {
  Item best{};
  std::vector<Item> items{};
  std::map<std::string, Item> by_shelf{};
  std::unordered_set<int> seen{};
  PROCESSHUB_FIELDS(best, items, by_shelf, seen)
};
}  // namespace v1
namespace v2 {
struct Item {
  std::string name{};
  int count = 0;
  std::string gift_for{};
  PROCESSHUB_FIELDS(name, count, gift_for)
  friend bool operator==(const Item&, const Item&) = default;
};
struct State {
  Item best{};
  std::vector<Item> items{};
  std::map<std::string, Item> by_shelf{};
  std::unordered_set<int> seen{};
  std::vector<int> visits{};
  PROCESSHUB_FIELDS(best, items, by_shelf, seen, visits)
  friend bool operator==(const State&, const State&) = default;
};
}  // namespace v2

/// What the new class finds when the old one had it for a while.
v2::State back_from_old(const v2::State& state, const std::function<void(v1::State&)>& work) {
  test::Kept<v1::State> old(encode_named(state));
  work(old.state());
  const auto back = decode<v2::State>(old.handed_over());
  REQUIRE(back);
  return *back;
}

const v2::Item tea{"tea", 1, "Ada"};
const v2::Item milk{"milk", 2, "Bob"};
const v2::Item rice{"rice", 3, "Eve"};
const v2::State full{tea, {tea, milk, rice}, {{"a", milk}, {"b", rice}}, {5, 0, 17, 3, 99, 4}, {7, 8}};

}  // namespace

TEST_CASE("what an old class does not know of a state comes back to the new one") {
  CHECK(back_from_old(full, [](v1::State&) {}) == full);
}

TEST_CASE("what an old class changes stands beside what it does not know") {
  auto expected = full;
  const auto back = back_from_old(full, [](v1::State& s) {
    s.best.count = 10;
    s.items[1].count = 20;
    s.by_shelf["b"].count = 30;
    s.by_shelf["c"] = {"salt", 1};
    s.seen.insert(6);
    s.seen.erase(5);
  });
  expected.best.count = 10;
  expected.items[1].count = 20;
  expected.by_shelf["b"].count = 30;
  expected.by_shelf["c"] = {"salt", 1, ""};
  expected.seen = {0, 17, 3, 99, 4, 6};
  CHECK(back == expected);
}

TEST_CASE("elements of a list keep what is theirs when others come and go") {
  using Items = std::vector<v2::Item>;
  const auto items = [](const std::function<void(std::vector<v1::Item>&)>& work) {
    return back_from_old(full, [&](v1::State& s) { work(s.items); }).items;
  };
  const v1::Item salt{"salt", 4};
  const v2::Item new_salt{"salt", 4, ""};
  CHECK(items([&](auto& l) { l.push_back(salt); }) == Items{tea, milk, rice, new_salt});
  CHECK(items([&](auto& l) { l.erase(l.begin()); }) == Items{milk, rice});
  CHECK(items([&](auto& l) { l.insert(l.begin(), salt); }) == Items{new_salt, tea, milk, rice});
  CHECK(items([&](auto& l) { std::swap(l[0], l[2]); }) == Items{rice, milk, tea});
  CHECK(items([&](auto& l) {
          l.erase(l.begin());
          l.push_back(salt);
        }) == Items{milk, rice, new_salt});
  // Some are gone and one is another: whose gift it was nobody can say, and none is made up.
  CHECK(items([&](auto& l) { l = {{"milk", 9}}; }) == Items{{"milk", 9, ""}});
  CHECK(items([&](auto& l) { l[1] = salt; }) == Items{tea, new_salt, rice});
  const v2::Item new_tea{"tea", 1, ""};
  CHECK(items([](auto& l) { l.push_back(l[0]); }) == Items{new_tea, milk, rice, new_tea});
  CHECK(items([](auto& l) { l.clear(); }).empty());
}

TEST_CASE("a state with names is read, too, whatever else it names") {
  test::Kept<v1::State> old(encode_named(full));
  old.state().best.count = 10;
  const auto back = decode<v2::State>(old.handed_over());
  REQUIRE(back);
  CHECK(back->best.count == 10);
}

TEST_CASE("a state that does not fit is an error that says where") {
  CHECK_THROWS_WITH(test::Kept<v1::State>(encode_named(std::map<std::string, int>{{"best", 1}})),
                    "payload does not fit State: best: expected an array or a map of fields");
}

}  // namespace newer_state_test
