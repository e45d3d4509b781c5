// An older class edits nested lists at random. Each element has a serial, which no class can see as an
// identity, and the newer class marks each element with it.
#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <random>
#include <string>
#include <vector>

#include "tests/support/state_keeper.hpp"

namespace newer_elements_test {

using namespace processhub;

namespace {

// clang-format off
struct OldPart  { int count = 0; int serial = 0; PROCESSHUB_FIELDS(count, serial) };
struct NewPart  { int count = 0; int serial = 0; int mark = 0; PROCESSHUB_FIELDS(count, serial, mark) };
struct OldLine  { std::string sku{}; int count = 0; int serial = 0; std::vector<OldPart> parts{}; PROCESSHUB_FIELDS(sku, count, serial, parts) };
struct NewLine  { std::string sku{}; int count = 0; int serial = 0; std::vector<NewPart> parts{}; int mark = 0; PROCESSHUB_FIELDS(sku, count, serial, parts, mark) };
struct OldOrder { int count = 0; int id = 0; std::vector<OldLine> lines{}; PROCESSHUB_FIELDS(count, id, lines) };
struct NewOrder { int count = 0; int id = 0; std::vector<NewLine> lines{}; int mark = 0; PROCESSHUB_FIELDS(count, id, lines, mark) };
template <class Order>
struct Shop { std::vector<Order> orders{}; PROCESSHUB_FIELDS(orders) };
// clang-format on

class Editor {
 public:
  explicit Editor(std::uint32_t seed) : random_(seed) {}

  template <class Element>
  Element make() {
    Element made{.count = static_cast<int>(below(2))};
    const int serial = ++serials_;
    if constexpr (requires { made.mark; }) made.mark = serial;
    if constexpr (requires { made.serial; }) made.serial = serial;
    if constexpr (requires { made.sku; }) made.sku = std::to_string(serial), fill(made.parts);
    if constexpr (requires { made.id; }) made.id = serial, fill(made.lines);
    return made;
  }
  template <class Element>
  void fill(std::vector<Element>& list) {
    for (auto left = below(4); left > 0; --left) list.push_back(make<Element>());
  }
  template <class Element>
  void edit(std::vector<Element>& list) {
    const auto kind = below(9);
    if (kind == 0 || list.empty())
      return static_cast<void>(list.insert(list.begin() + below(list.size() + 1), make<Element>()));
    auto& one = list[below(list.size())];
    if (kind == 1) one = make<Element>();
    if (kind == 2) list.erase(list.begin() + below(list.size()));
    if (kind == 3) std::ranges::stable_sort(list, {}, &Element::count);
    if (kind == 4) std::ranges::reverse(list);
    if (kind == 5) ++one.count;
    if (kind < 6) return;
    if constexpr (requires { one.lines; }) edit(one.lines);
    if constexpr (requires { one.parts; }) edit(one.parts);
  }
  std::uint32_t below(std::size_t limit) { return static_cast<std::uint32_t>(random_() % limit); }
  int serials() const { return serials_; }

 private:
  std::mt19937 random_;
  int serials_ = 0;
};

}  // namespace

TEST_CASE(
    "newer elements: after random edits of nested lists, each new field has its own value or the default") {
  std::map<bool, int> inner;  // of the first elements in inner lists, by whether they have kept their mark
  for (std::uint32_t seed = 1; seed <= 2'000; ++seed) {
    CAPTURE(seed);
    Editor editor(seed);
    Shop<NewOrder> first;
    editor.fill(first.orders);
    const int marked = editor.serials();
    const bool is_stored = seed % 2 == 0;
    auto bytes = encode_named(first);
    for (auto visits = editor.below(2) + 1; visits > 0; --visits) {
      test::Kept<Shop<OldOrder>> old(bytes);
      for (auto saves = editor.below(3) + 1; saves > 0; --saves) {
        for (auto edits = editor.below(5); edits > 0; --edits) editor.edit(old.state().orders);
        bytes = is_stored ? old.record() : old.handed_over();
      }
      REQUIRE(encode(decode_state<Shop<OldOrder>>(bytes).value()) == encode(old.state()));
    }
    const auto check = [&](const auto& element) {
      REQUIRE((element.mark == 0 || element.mark == element.serial));
      if (element.serial <= marked) ++inner[element.mark != 0];
    };
    const auto last = decode_state<Shop<NewOrder>>(bytes).value();
    for (const auto& order : last.orders) {
      REQUIRE(order.mark == (order.id <= marked ? order.id : 0));
      for (const auto& line : order.lines) check(line), std::ranges::for_each(line.parts, check);
    }
  }
  CHECK(inner[true] > 10 * inner[false]);
}

}  // namespace newer_elements_test
