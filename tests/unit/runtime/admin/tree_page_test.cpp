// The order of a tree, whatever the pages' size and whatever ends between them.
#include <doctest/doctest.h>

#include <map>
#include <string>
#include <vector>

#include "core/runtime/admin/tree_page.hpp"

namespace tree_page_test {

using namespace processhub;
using namespace processhub::runtime;
using Ids = std::vector<std::string>;

namespace {

struct Family {
  std::map<std::string, std::string> parents{{"a", "z"}, {"b", ""}, {"c", "a"},   {"d", "z"},
                                             {"e", "a"}, {"z", ""}, {"o", "gone"}};

  TreeSource source() const {
    return {[this](const ListFilter& filter) {
              std::vector<ChildInfo> some;
              for (const auto& [id, parent] : parents) {
                const bool fits = id > filter.after && filter.wants(id) &&
                                  (filter.parent.empty() || filter.parent == parent);
                if (!fits || (filter.limit != 0 && some.size() == filter.limit)) continue;
                auto& spec = some.emplace_back().spec;
                spec.id = id;
                spec.parent = parent;
              }
              return some;
            },
            [this](const std::string& id) { return parents.contains(id); }};
  }

  /// As a client does it.
  Ids walk(const ListFilter& top, Ids path = {}) const {
    Ids all;
    for (auto page = tree_page(source(), top, path); !page.empty(); page = tree_page(source(), top, path)) {
      CHECK((top.limit == 0 || page.size() <= top.limit));
      for (const auto& child : page) {
        while (!path.empty() && path.back() != child.spec.parent) path.pop_back();
        path.push_back(all.emplace_back(child.spec.id));
      }
    }
    return all;
  }
};

}  // namespace

TEST_CASE("tree: each child follows its parent, in pages of any size") {
  const Family family;
  for (std::size_t limit = 0; limit < 9; ++limit) {
    CAPTURE(limit);
    CHECK(family.walk({.limit = limit}) == Ids{"b", "o", "z", "a", "c", "e", "d"});
    CHECK(family.walk({.parent = "z", .limit = limit}) == Ids{"a", "c", "e", "d"});
  }
}

TEST_CASE("tree: it goes on behind a child that has ended") {
  Family family;
  for (const auto* id : {"a", "c", "e"}) family.parents.erase(id);
  CHECK(family.walk({.limit = 1}, {"z", "a", "c"}) == Ids{"d"});
}

TEST_CASE("tree: a parent out of reach hides none that is within") {
  ListFilter top{.limit = 1};
  top.reach.ids = {"a", "c"};
  CHECK(Family().walk(top) == Ids{"a", "c"});
}

TEST_CASE("tree: a family that belongs to itself has an end") {
  Family family;
  family.parents["z"] = "c";
  CHECK(family.walk({.parent = "z", .limit = 1}) == Ids{"a", "c", "e", "d"});
}

}  // namespace tree_page_test
