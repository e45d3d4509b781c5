#include <doctest/doctest.h>

#include <processhub/message.hpp>

#include "tools/hubctl/forms/json_input.hpp"

namespace json_payload_test {

using namespace processhub;
using namespace processhub::hubctl;

namespace {

struct Order {
  std::int64_t amount = 0;
  std::string item{};
  std::vector<double> prices{};
  PROCESSHUB_FIELDS(amount, item, prices)
};

}  // namespace

TEST_CASE("a JSON object becomes a payload that a typed message decodes") {
  auto json = parse_json(R"({"item": "tea", "amount": -3, "prices": [1.5, 2]})", "body");
  REQUIRE(json.ok());
  auto order = decode<Order>(processhub::bytes_of(*json));
  REQUIRE_MESSAGE(order.ok(), order.error().message);
  CHECK(order->amount == -3);
  CHECK(order->item == "tea");
  CHECK(order->prices == std::vector<double>{1.5, 2.0});
}

TEST_CASE("a named answer becomes a JSON object") {
  auto json = processhub::json_to_show(encode_named(Order{7, "tea", {0.5}}));
  REQUIRE(json.ok());
  CHECK(*json == Json::parse(R"({"amount":7,"item":"tea","prices":[0.5]})"));
}

TEST_CASE("an answer with other keys than texts becomes a JSON object, too") {
  const std::map<int, std::vector<std::string>> shelves = {{-1, {}}, {7, {"tea", "milk"}}};
  const auto json = processhub::json_to_show(encode(shelves));
  REQUIRE_MESSAGE(json.ok(), json.error().message);
  CHECK(*json == Json::parse(R"({"-1":[],"7":["tea","milk"]})"));
}

TEST_CASE("an answer without a value is null and bytes that are no msgpack are an error") {
  CHECK(processhub::json_to_show("")->is_null());
  CHECK(processhub::json_to_show("\xc0")->is_null());
  CHECK_FALSE(processhub::json_to_show("\xc1").ok());
  CHECK_FALSE(processhub::json_to_show("\x92\x01").ok());
}

TEST_CASE("text that is no JSON is named in the error") {
  auto json = parse_json("{", "--args");
  REQUIRE_FALSE(json.ok());
  CHECK(json.error().message == "--args: expected JSON; the text is truncated or invalid at byte 2");
}

TEST_CASE("JSON that is nested too deep is refused") {
  CHECK(parse_json(std::string(64, '[') + std::string(64, ']'), "x").ok());
  for (const std::size_t depth : {65, 100'000}) {
    auto deep = parse_json(std::string(depth, '[') + std::string(depth, ']'), "x");
    REQUIRE_FALSE(deep.ok());
    CHECK(deep.error().message.find("64 levels") != std::string::npos);
  }
}

TEST_CASE("bytes that are no text print as replacement characters") {
  CHECK(to_line(Json("a\xff")) == "\"a\xef\xbf\xbd\"");
}

}  // namespace json_payload_test
