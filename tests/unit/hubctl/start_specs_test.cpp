#include <doctest/doctest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "tools/hubctl/forms/start_specs.hpp"

namespace start_specs_test {

using namespace processhub;
using namespace processhub::hubctl;

namespace {

Command start(std::vector<std::string> words, std::map<std::string, std::string> options) {
  Command c;
  c.verb = "start";
  c.words = std::move(words);
  c.options = std::move(options);
  return c;
}

Result<Json> all_specs(const Command& command) {
  const auto specs = specs_of(command);
  if (!specs) return specs.error();
  auto all = Json::array();
  auto copy = specs->next;  // as for the report of progress
  while (const auto one = specs->next()) all.push_back(*one);
  CHECK(copy().value() == all.at(0));
  CHECK(all.size() == specs->count);
  return all;
}

/// The specs that a file with this text gives.
Result<Json> from_text(const std::string& text) {
  auto pattern = (std::filesystem::temp_directory_path() / "specs-XXXXXX").string();
  const int fd = ::mkstemp(pattern.data());
  REQUIRE(fd >= 0);
  std::ofstream(pattern) << text;
  auto specs = all_specs(start({}, {{"file", pattern}}));
  std::filesystem::remove(pattern);
  return specs;
}

}  // namespace

TEST_CASE("one child takes its fields from the options") {
  auto specs = all_specs(start({"c"}, {{"type", "counter"}, {"args", R"({"start":5})"}, {"tag", "t"}}));
  REQUIRE(specs.ok());
  CHECK(*specs == Json::parse(R"([{"id":"c","type":"counter","args":{"start":5},"tag":"t"}])"));
  specs = all_specs(start({"c"}, {{"type", "counter"}, {"passivate-after", "2s"}}));
  REQUIRE(specs.ok());
  CHECK(*specs == Json::parse(R"([{"id":"c","type":"counter","passivate_after":2000}])"));
}

TEST_CASE("a child that belongs to another one says so, and that it may be quiet") {
  const auto specs = all_specs(
      start({"c"}, {{"type", "counter"}, {"parent", "shop"}, {"crashes-with-parent", ""}, {"quiet", ""}}));
  REQUIRE(specs.ok());
  const auto wanted =
      R"([{"id":"c","type":"counter","parent":"shop","crashes_with_parent":true,"quiet":true}])";
  CHECK(*specs == Json::parse(wanted));
}

TEST_CASE("a count numbers the children from 0") {
  auto specs = all_specs(start({"p"}, {{"type", "counter"}, {"count", "2"}}));
  REQUIRE(specs.ok());
  CHECK(*specs == Json::parse(R"([{"id":"p-0","type":"counter"},{"id":"p-1","type":"counter"}])"));
}

TEST_CASE("a file gives one spec per line, blank lines aside, with times in milliseconds") {
  auto specs = from_text(
      "{\"id\":\"a\",\"type\":\"t\",\"shutdown_timeout\":\"2s\"}\n\n{\"id\":\"b\",\"type\":\"t\",\"args\":[1]"
      "}\n");
  REQUIRE(specs.ok());
  CHECK(*specs ==
        Json::parse(R"([{"id":"a","type":"t","shutdown_timeout":2000},{"id":"b","type":"t","args":[1]}])"));
}

TEST_CASE("a file of specs reads the same however people write and save it") {
  const std::string a = R"({"id":"a","type":"t","args":{"text":"} ] , # é"}})";
  const std::string b = R"({"id":"b","type":"t","max_seconds":"90s"})";
  const auto clean = from_text(a + "\n" + b + "\n");
  REQUIRE_MESSAGE(clean.ok(), clean.error().message);
  const auto pretty = Json::array({Json::parse(a), Json::parse(b)}).dump(2);
  const std::vector<std::string> forms = {
      "\xEF\xBB\xBF" + a + "\r\n\r\n" + b,
      a + "\r" + b,
      pretty,
      Json::parse(a).dump(4) + "\n" + Json::parse(b).dump(4),
      "[" + a + ",\n" + b + ",\n]\n",
      a + ",\n" + b + ",",
      "```json\n" + a + "\n" + b + "\n```\n",
      "// two children\n" + a + "\n# the second\n" + b,
      a + R"({"id":"b","type":"t","max_seconds":"1m30s",})",
      "\u00A0" + a + "\u00A0\n{\u00A0“id”:“b”, “type”:“t”, “max_seconds”:90000}",
  };
  for (const auto& form : forms) {
    const auto specs = from_text(form);
    REQUIRE_MESSAGE(specs.ok(), form, specs.error().message);
    CHECK_MESSAGE(*specs == *clean, form);
  }
  std::string wide = "\xFE\xFF";
  for (const char c : b) wide += {'\0', c};
  CHECK(from_text(wide)->at(0) == clean->at(1));
}

TEST_CASE("a mistake in a file is named by its line and key") {
  const std::vector<std::pair<std::string, std::string>> mistakes = {
      {"{\"id\":\"a\",\"type\":\"t\"}\n{", ":2"},
      {"[]", ":1"},
      {"\n[{\"id\":\"a\",\"type\":\"t\"},\n", ":2: the list that begins here is not closed"},
      {"{\"id\":\"a\",\"type\":\"t\"\n{\"id\":\"b\",\"type\":\"t\"}\n", ":1: the object that begins here"},
      {"{\"id\":\"a,\"type\":\"t\"}\n{\"id\":\"b\",\"type\":\"t\"}\n", ":1: the object that begins here"},
      {"{\"id\":\"a\",\"type\":\"t\"}\nid=b", ":2: expected a JSON object in braces, not 'id=b'"},
      {"{\"id\":\"a\",\"type\":\"t\"}]", ":1: unmatched bracket"},
      {"{\"id\":\"a\",\n\"type\":\"\xE9\"}", ":2: this is not UTF-8"},
      {"{\"id\":\"a\",\"type\":\"t\",\"requires_role\":\"db,web\"}", "one role only"},
      {"{\"id\":\"a\"}", "'type'"},
      {"{\"id\":1,\"type\":\"t\"}", "id must be"},
      {"{\"id\":\"a\",\"type\":\"t\",\"colour\":1}", "'colour'"},
      {"{\"id\":\"a\",\"type\":\"t\",\"metadata\":{\"k\":1}}", "metadata must be"},
      {"{\"id\":\"a\",\"type\":\"t\",\"max_seconds\":\"soon\"}", "max_seconds must be"},
      {"{\"id\":\"a b\",\"type\":\"t\"}", ":1: id 'a b'"},
      {"{\"id\":\"a\",\"type\":\"t\",\"restart\":\"often\"}", "permanent, transient or temporary"},
      {"{\"id\":\"a\",\"type\":\"t\",\"args\":1e999}", ":1: expected JSON; a number is out of range"},
      {"\n", "no specs"},
  };
  for (const auto& [text, named] : mistakes) {
    auto specs = from_text(text);
    REQUIRE_FALSE(specs.ok());
    CHECK(specs.error().code == ErrorCode::invalid);
    CHECK_MESSAGE(specs.error().message.find(named) != std::string::npos, specs.error().message);
  }
}

TEST_CASE("options that exclude each other are refused") {
  CHECK_FALSE(all_specs(start({}, {{"type", "t"}})).ok());
  CHECK_FALSE(all_specs(start({"c"}, {})).ok());
  CHECK_FALSE(all_specs(start({"c"}, {{"file", "f"}})).ok());
  CHECK_FALSE(all_specs(start({}, {{"file", "f"}, {"type", "t"}})).ok());
  CHECK_FALSE(all_specs(start({"c"}, {{"type", "t"}, {"args", "{"}})).ok());
  CHECK_FALSE(all_specs(start({"c"}, {{"type", "t"}, {"passivate-after", "soon"}})).ok());
}

TEST_CASE("what every node would refuse is refused before anything is sent") {
  const std::string long_id(255, 'x');
  CHECK(all_specs(start({long_id}, {{"type", "t"}})).ok());
  CHECK_FALSE(all_specs(start({long_id + "x"}, {{"type", "t"}})).ok());
  CHECK(all_specs(start({long_id.substr(2)}, {{"type", "t"}, {"count", "10"}})).ok());
  CHECK_FALSE(all_specs(start({long_id.substr(2)}, {{"type", "t"}, {"count", "11"}})).ok());
  CHECK_FALSE(all_specs(start({"a b"}, {{"type", "t"}})).ok());
  CHECK_FALSE(all_specs(start({"c"}, {{"type", "t"}, {"restart", "sometimes"}})).ok());
  CHECK_FALSE(all_specs(start({"c"}, {{"type", "t"}, {"executor", "foo"}})).ok());
  CHECK_FALSE(all_specs(start({"c"}, {{"type", "t"}, {"count", "0"}})).ok());
  const auto nested = [](std::size_t levels) { return std::string(levels, '[') + std::string(levels, ']'); };
  CHECK(all_specs(start({"c"}, {{"type", "t"}, {"args", nested(60)}})).ok());
  CHECK_FALSE(all_specs(start({"c"}, {{"type", "t"}, {"args", nested(61)}})).ok());
}

}  // namespace start_specs_test
