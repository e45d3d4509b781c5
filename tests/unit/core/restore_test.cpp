// Restoring a state in place gives the earlier value, and keeps references to what both values have.
#include <doctest/doctest.h>

#include <array>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <random>
#include <set>

#include "processhub/processhub.hpp"

namespace restore_test {

namespace ph = processhub;

struct Tree {
  int number = 0;
  std::string text{};
  std::vector<Tree> children{};
  std::vector<bool> flags{};
  std::map<int, std::list<int>> lists{};
  std::multimap<int, int> several{};
  std::set<int> set{};
  std::optional<std::deque<int>> maybe{};
  std::variant<int, std::string> either{};
  std::pair<int, std::array<int, 2>> pair{};
  std::unique_ptr<int> owned{};
  PROCESSHUB_FIELDS(number, text, children, flags, lists, several, set, maybe, either, pair, owned)
};

Tree draw(std::mt19937& random, int depth) {
  const auto few = [&] { return static_cast<int>(random() % 3); };
  Tree tree{few(), std::string(random() % 40, 'x')};
  for (int left = few(); left > 0; --left) {
    if (depth > 0) tree.children.push_back(draw(random, depth - 1));
    tree.flags.push_back(few() == 0);
    tree.lists[few()].push_back(few());
    tree.several.emplace(few(), few());
    tree.set.insert(few());
  }
  if (few() != 0) tree.maybe.emplace(few(), few());
  if (few() != 0) tree.either = tree.text;
  if (few() != 0) tree.owned = std::make_unique<int>(few());
  tree.pair = {few(), {few(), few()}};
  return tree;
}

TEST_CASE("restore: any state becomes the earlier one, and its common parts stay in place") {
  for (unsigned seed = 1; seed <= 300; ++seed) {
    std::mt19937 random(seed);
    auto live = draw(random, 2);
    auto earlier = draw(random, 2);
    const auto* kept = &live.lists[9].emplace_back(1);
    earlier.lists[9] = {2, 3};
    const auto expected = ph::encode(earlier);
    ph::detail::restore(live, earlier);
    REQUIRE(ph::encode(live) == expected);
    REQUIRE(kept == &live.lists[9].front());
  }
}

struct Guarded {
  int number = 0;
  std::mutex mutex{};
  PROCESSHUB_FIELDS(number)
};

TEST_CASE("restore: elements need not be movable") {
  std::list<Guarded> live;
  std::list<Guarded> earlier;
  earlier.emplace_back().number = 7;
  ph::detail::restore(live, earlier);
  CHECK(live.back().number == 7);
}

}  // namespace restore_test
