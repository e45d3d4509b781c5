// The order of a tree, whatever the pages' size and whatever ends between them.
#include "core/runtime/views/list_pages.hpp"

#include <doctest/doctest.h>

#include <memory>
#include <string>
#include <vector>

namespace tree_page_test {

using namespace processhub;
using namespace processhub::runtime;
using Ids = std::vector<std::string>;

namespace {

class Family {
 public:
  Family() {
    for (const auto* id : {"b", "z"}) put(id, "");
    for (const auto* id : {"a", "d"}) put(id, "z");
    for (const auto* id : {"c", "e"}) put(id, "a");
    put("o", "gone");
  }

  void put(const std::string& id, const std::string& parent) {
    ChildSpec spec{.id = id, .type = "counter"};
    spec.parent = parent;
    protocol::ChildRecord record;
    record.spec = processhub::counted(protocol::SpecRecord{{}, protocol::SharedSpec(std::move(spec))});
    view_.apply({{id, record}});
  }
  void remove(const std::string& id) { view_.apply({{id, {}}}); }

  /// As a client does it.
  Ids walk(const ListFilter& top, Ids path = {}) const {
    const ListPages pages(view_);
    const auto source = [&](const ListFilter& filter) { return pages.next(filter); };
    Ids all;
    for (auto page = tree_page(source, top, path); !page.empty(); page = tree_page(source, top, path)) {
      CHECK((top.limit == 0 || page.size() <= top.limit));
      for (const auto& child : page) {
        while (!path.empty() && path.back() != child.spec.parent) path.pop_back();
        path.push_back(all.emplace_back(child.spec.id));
      }
    }
    return all;
  }

 private:
  RegistryView view_{};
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
  for (const auto* id : {"a", "c", "e"}) family.remove(id);
  CHECK(family.walk({.limit = 1}, {"z", "a", "c"}) == Ids{"d"});
}

TEST_CASE("tree: a parent out of reach hides none that is within") {
  ListFilter top{.limit = 1};
  top.reach.ids = {"a", "c"};
  CHECK(Family().walk(top) == Ids{"a", "c"});
}

TEST_CASE("tree: a family that belongs to itself has an end") {
  Family family;
  family.put("z", "c");
  CHECK(family.walk({.parent = "z", .limit = 1}) == Ids{"a", "c", "e", "d"});
}

}  // namespace tree_page_test
