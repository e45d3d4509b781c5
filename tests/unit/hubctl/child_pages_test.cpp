#include "tools/hubctl/ask/large_requests.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <sstream>

#include <fmt/format.h>

#include "tools/hubctl/forms/printers.hpp"

namespace child_pages_test {

using namespace processhub;
using namespace processhub::hubctl;

namespace {

/// A node with so many children, whose answers may have so many of them.
struct Node {
  std::size_t count = 0;
  std::size_t longest = 1'000'000;
  std::size_t asked = 0;
  bool knows_pages = true;  ///< older ones only know how many are wanted

  static std::string id(std::size_t i) { return fmt::format("c-{:06}", i); }
  Result<PartsAnswer> answer(const Question& question) {
    ++asked;
    const auto limit = question.args.value("limit", count);
    if (!knows_pages && question.args.contains("after"))
      return PartsAnswer{ErrorCode::invalid, {{"error", "unknown argument"}}};
    const auto after = question.args.value("after", "");
    PartsAnswer out{{}, Json::array()};
    for (std::size_t i = 0; i < count && out.body.size() < limit; ++i)
      if (id(i) > after) out.body.push_back({{"id", id(i)}});
    if (out.body.size() > longest) return PartsAnswer{ErrorCode::overloaded, {{"error", "too long"}}};
    return out;
  }
  ChildPages pages() {
    return {[this](const Question& question) { return answer(question); }, Question{"list"}};
  }
};

std::size_t count_all(ChildPages pages) {
  std::size_t out = 0;
  while (!pages.done()) {
    const auto page = pages.next();
    REQUIRE(page);
    REQUIRE(page->code == ErrorCode{});
    for (const auto& child : page->body) CHECK(child.at("id") == Node::id(out++));
  }
  return out;
}

}  // namespace

TEST_CASE("child pages: each child comes once, in order, in few pages") {
  for (const std::size_t count : {0, 1, 999, 1'000, 1'001, 60'000}) {
    CAPTURE(count);
    Node node{count};
    CHECK(count_all(node.pages()) == count);
    CHECK(node.asked <= 2 + count / 10'000);
  }
}

TEST_CASE("child pages: where children are so large that an answer is too long, fewer are asked for") {
  Node node{2'000, 20};
  CHECK(count_all(node.pages()) == 2'000);
  CHECK(node.asked <= 2'000 / 10);
  Node hopeless{10, 0};
  auto pages = hopeless.pages();
  CHECK(pages.next().value().code == ErrorCode::overloaded);
  CHECK(pages.done());
}

TEST_CASE("child pages: an older node is asked for all at once, and each child comes once") {
  Node node{2'500};
  node.knows_pages = false;
  CHECK(count_all(node.pages()) == 2'500);
  CHECK(node.asked == 3);
}

TEST_CASE("child pages: what is printed page by page reads as if it had come as a whole") {
  const auto printed = [](bool json, std::size_t count) {
    Command command;
    command.json = json;
    std::ostringstream out;
    ListPrinter printer(out, command);
    Node node{count};
    for (auto pages = node.pages(); !pages.done();) printer.add(pages.next().value().body);
    printer.end();
    return out.str();
  };
  const auto all = Json::parse(printed(true, 1'500));
  REQUIRE(all.size() == 1'500);
  CHECK(all.back().at("id") == Node::id(1'499));
  CHECK(printed(true, 0) == "[]\n");
  CHECK(printed(false, 0) == "ID  TYPE  TAG  NODE  ROLE  STATE\n");
  const auto table = printed(false, 1'500);
  CHECK(std::count(table.begin(), table.end(), '\n') == 1'501);
  CHECK(table.rfind("TYPE") < 20);
}

}  // namespace child_pages_test
