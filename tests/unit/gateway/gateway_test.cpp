// The HTTP gateway of a hub in this process.
#include <doctest/doctest.h>

#include <deque>
#include <filesystem>
#include <random>

#include "core/api/schemas.hpp"
#include "core/worker/figures/sampler.hpp"
#include "processhub/metrics.hpp"
#include "tests/unit/gateway/gateway_fixture.hpp"
#include "transport/gateway/tokens.hpp"
#include "transport/http/request_target.hpp"

namespace processhub::hub_test::gateway_test {

using namespace gateway_fixture;

TEST_CASE("gateway: call, cast and send take JSON, with enums by name") {
  const Port port;
  CHECK(port.json("POST /v1/call/c/add", R"({"by": 2})") == Json{{"total", 2}});
  CHECK(status_of(port.ask("POST /v1/cast/c/add", R"({"by": 3})")) == 202);
  CHECK(port.json("POST /v1/call/c/get") == Json{{"total", 5}});
  const auto item =
      Json::parse(R"({"name": "“<b>\n", "size": "large", "extras": [], "pair": [1, {"total": 2}]})");
  CHECK(port.json("POST /v1/call/shop/a%2Fb/item", item.dump()) == item);
  CHECK(status_of(port.ask("POST /v1/send/shop/a/b/item?after=1ms", R"({"name": "x", "size": 5})")) == 202);
  CHECK(eventually([&] { return port.json("POST /v1/call/shop/a/b/get").at("total") == 2; }));
}

TEST_CASE("gateway: each failure has its status and a problem document") {
  const Port port([](HubConfig& c) { c.gateway_max_body = 1'024; });
  struct Case {
    std::string line, body;
    int status;
    std::string detail;
  };
  for (const auto& one :
       std::vector<Case>{{"POST /v1/call/c/add", R"({"by": "two"})", 400, "by: expected a whole number"},
                         {"POST /v1/cast/c/add", R"({"bye": 2})", 400, "bye"},
                         {"POST /v1/send/shop/a/item", R"({"extras": [{"size": "huge"}]})", 400,
                          "size: expected a number or one of small, large"},
                         {"POST /v1/cast/c/nothing", "", 400, "it has: add"},
                         {"POST /v1/call/c/add", "{", 400, "expected JSON"},
                         {"POST /v1/call/c/add", std::string(500, '['), 400, "64 levels"},
                         {"POST /v1/call/c/get?timeout=5", "", 400, "unit"},
                         {"POST /v1/call/c/get?timeut=5s", "", 400, "timeut"},
                         {"POST /v1/call/shop/a/ph.stop", "", 400, "reserved"},
                         {"POST /v1/call/c", "", 400, "/ID/MESSAGE"},
                         {"GET /v1/topics/a..b", "", 400, "a..b"},
                         {"POST /v1/call/nobody/get", "", 404, "nobody"},
                         {"POST /v1/cast/nobody/get", "", 404, "nobody"},
                         {"GET /", "", 404, "/v1/openapi.json"},
                         {"GET /v1/call/c/get", "", 405, "POST"},
                         {"POST /v1/call/c/get", std::string(1'025, ' '), 413, "gateway_max_body"},
                         {"POST /v1/call/shop/a/item", "{}", 422, "needs a name"},
                         {"POST /v1/call/c/never?timeout=20ms", "", 504, ""},
                         {"POST /v1/call/c/crash", "", 500, "asked to"}}) {
    const auto answer = port.ask(one.line, one.body);
    INFO(one.line, "\n", answer);
    CHECK(status_of(answer) == one.status);
    CHECK(has(answer, "application/problem+json"));
    CHECK(has(Json::parse(body_of(answer)).at("detail"), one.detail));
  }
  const auto refused = port.json("POST /v1/call/shop/a/item");
  CHECK((refused.at("reason") == "no_name" && refused.at("delivered") == "yes"));
  Exchange chunked(port.number, "POST /v1/call/c/get", {"Transfer-Encoding: chunked", "Connection: close"});
  chunked.send("401\r\n" + std::string(1'025, ' ') + "\r\n0\r\n\r\n");
  CHECK(status_of(chunked.all()) == 413);
}

TEST_CASE("gateway: calls to a local worker count in the metrics") {
  const Port port;
  for (int i = 0; i < 100; ++i) REQUIRE(status_of(port.ask("POST /v1/call/c/get")) == 200);
  REQUIRE(status_of(port.ask("POST /v1/call/c/nothing")) == 400);
  const auto metrics = port.hub->metrics();
  CHECK(metrics.value("processhub_calls_total", {{"result", "ok"}}) == 100);
  CHECK(metrics.value("processhub_calls_total", {{"result", "no_such_message"}}) == 1);
}

TEST_CASE("gateway: no text in a key, message or parameter changes another part of the request") {
  const Port port;
  for (const auto& zero : {std::string("%00"), std::string(1, '\0')})
    for (const auto& line :
         {"POST /v1/call/c%2Fadd" + zero + "/get", "POST /v1/call/c/add" + zero + "/get",
          "POST /v1/call/c/add?timeout=1s" + zero + "x", "POST /v1/call/c/add?timeout" + zero + "x=1s",
          "GET /v1/topics/a" + zero + ".b"}) {
      const auto answer = port.ask(line, R"({"by": 1})");
      if (zero == "%00" || http::passes_raw_zero_bytes())
        CHECK_MESSAGE((status_of(answer) == 400 && has(answer, "zero byte")), line);
      else
        CHECK_MESSAGE(answer.empty(), line);
    }
  CHECK(port.json("POST /v1/call/c/get") == Json{{"total", 0}});
  CHECK(status_of(port.ask("POST /v1/call/shop/a/b%2Fitem", R"({"name": "x"})")) == 400);
  CHECK(port.json("POST /v1/call/shop/a/b/get") == Json{{"total", 0}});
  CHECK(status_of(port.ask("POST /v1/call/shop/%2500+%3F/get")) == 200);
  CHECK(eventually([&] { return port.hub->lookup("shop/%00+?").has_value(); }));
}

TEST_CASE("gateway: waiting requests hold no thread, and get a response when the hub ends") {
  Port port;
  const auto threads = [] {
    return std::distance(std::filesystem::directory_iterator("/proc/self/task"), {});
  };
  const auto before = threads();
  std::deque<Exchange> waiting;
  for (int i = 0; i < 200; ++i) waiting.emplace_back(port.number, "POST /v1/call/c/never?timeout=1m");
  REQUIRE(port.reaches("processhub_handled_total", 200));
  CHECK(threads() <= before);
  CHECK(status_of(port.ask("POST /v1/call/c/get")) == 200);
  port.hub.reset();
  CHECK(status_of(waiting.front().all()) == 502);
}

TEST_CASE("gateway: topics arrive with the names of fields, and a slow reader delays nobody") {
  Port port;
  Exchange slow(port.number, "GET /v1/topics/sales.%3E");
  Exchange quick(port.number, "GET /v1/topics/sales.%3E");
  REQUIRE(port.reaches("processhub_gateway_streams", 2));
  REQUIRE(port.hub->call<Item>("shop/a", Item{"tea\n\ndata: x", Size::large}).get());
  CHECK(Json::parse(quick.next("").value()) == Json::parse(R"({"topic": "sales.today", "message": "sold",
      "body": {"item": {"name": "tea\n\ndata: x", "size": "large", "extras": [], "pair": null}}})"));
  for (int i = 0; i < 60; ++i) {  // more than the socket buffers and the gateway hold
    REQUIRE(port.hub->publish("sales.bulk", Sold{{std::string(200'000, 'x')}}));
    REQUIRE(quick.next(""));
  }
  CHECK(std::stoi(slow.next("missed").value()) > 0);
  REQUIRE(port.hub->stop());
  quick.all();
  CHECK(quick.ended());
}

TEST_CASE("gateway: a foreign web page cannot call it") {
  const Port port(
      [](HubConfig& c) { c.gateway_origins = {"https://Shop.example/"}, c.gateway_json = "plain"; });
  for (const auto* header :
       {"Origin: https://evil.example", "Origin: null", "Sec-Fetch-Site: cross-site", "Host: evil.example"}) {
    const auto answer = port.ask("POST /v1/call/c/add", R"({"by": 1})", {header});
    CHECK((status_of(answer) == 403 || status_of(answer) == 421));
    CHECK_FALSE(has(answer, "Access-Control"));
  }
  CHECK(status_of(port.ask("OPTIONS /v1/call/c/get", "", {"Origin: https://shop.example"})) == 204);
  const auto allowed = port.ask("POST /v1/call/c/get", "", {"Origin: https://shop.example"});
  CHECK(has(allowed, "Access-Control-Allow-Origin: https://shop.example\r\n"));
  CHECK(body_of(allowed) == "{\"total\":0}\n");

  auto open = config();
  open.gateway = "0.0.0.0:0";
  CHECK(has(open.validate().error().message, "set gateway_tokens"));
}

TEST_CASE("gateway: tokens have rights and prefixes, and can be revoked") {
  const Port port({},
                  "[all]\ntoken = all-0123456789abcdef\nrights = call, operate\n"
                  "[reader]\nToken = reader-0123456789abcdef\nRIGHTS = read\n"
                  "[shops]\ntoken = shops-0123456789abcdef\nrights = call\nids = shop/*\n");
  const auto status = [&](const std::string& name, const std::string& line) {
    return status_of(port.ask(line, "", {"Authorization: Bearer " + name + "-0123456789abcdef"}));
  };
  CHECK(status_of(port.ask("GET /v1/openapi.json")) == 401);
  CHECK(status_of(port.ask("GET /v1/topics/a?access_token=all-0123456789abcdef%00x")) == 401);
  CHECK(status("wrong", "POST /v1/call/c/get") == 401);
  CHECK(status("reader", "GET /v1/openapi.json") == 200);
  CHECK(status("reader", "POST /v1/call/c/get") == 403);
  CHECK(has(port.ask("POST /v1/call/c/get", "", {"Authorization: Bearer reader-0123456789abcdef"}),
            "the token 'reader' may not"));
  CHECK(status("shops", "POST /v1/call/shop/a/get") == 200);
  CHECK(status("shops", "POST /v1/send/c/get") == 403);
  CHECK(status("shops", "GET /v1/topics/%3E") == 403);
  CHECK(status("all", "POST /v1/call/c/get") == 200);
  Exchange stream(port.number, "GET /v1/topics/%3E?access_token=all-0123456789abcdef", {"Connection: close"});
  REQUIRE(port.reaches("processhub_gateway_streams", 1));
  // The head of this request is admitted before its token is revoked, and its body comes afterwards.
  Exchange late(port.number);
  late.send(
      "GET /v1/topics/a?access_token=all-0123456789abcdef HTTP/1.1\r\nHost: 127.0.0.1\r\n"
      "Connection: close\r\nContent-Length: 1\r\nExpect: 100-continue\r\n\r\n");
  REQUIRE(late.may_continue());
  CHECK(status("all", "POST /v1/call/c/get") == 200);
  port.write_tokens("[new]\ntoken = new-0123456789abcdef\nrights = call\n");
  CHECK(status_of(stream.all()) == 200);
  CHECK(stream.ended());
  late.send("x");
  CHECK(status_of(late.all()) == 401);
  CHECK(status("all", "POST /v1/call/c/get") == 401);
  CHECK(status("new", "POST /v1/call/c/get") == 200);

  for (const auto* text :
       {"secret-0123456789abcdef\n", "[a]\nsecret-0123456789abcdef\n", "[a]\ntoken = secret\n"}) {
    auto c = config();
    c.gateway = "127.0.0.1:0";
    c.gateway_tokens = port.write_tokens(text);
    const auto why = Hub::start(c, {}).error().message;
    CHECK_MESSAGE((why.starts_with("gateway_tokens: " + c.gateway_tokens) && !has(why, "secret")), why);
  }
  for (const auto& [text, expected] : std::map<std::string, std::string>{
           {"[a]\ntoken = a-0123456789abcdef\nrights =\n", "tokens:3: rights: the value is empty"},
           {"[a]\ntoken = a-0123456789abcdef\nrights = ${PH_UNSET:-}\n", "tokens:3: rights: is empty"},
           {"[a]\ntoken = a-0123456789abcdef\nrights = ,\n", "tokens:3: `rights`"},
           {"[a]\ntoken = a-0123456789abcdef\nrights = call\nids = ${PH_UNSET:-}\n",
            "tokens:4: ids: is empty"},
           {"\n[a]\ntoken = a-0123456789abcdef\n",
            "tokens:2: [a]: a token needs the line `rights`; write `rights = call`"},
           {"[a]\ntoken = a-0123456789abcdef\npublish = a.>\n", "a token needs the line `rights`"},
           {"[a]\n\ntoken = short\n", "tokens:3: `token` needs"},
           {"[a]\ntoken = a-0123456789abcdef\nrights = fly\n", "tokens:3: `rights`: 'fly'"},
           {"[a]\nrights = call\ntoken = a-0123456789abcdef\nids = a*b\n", "tokens:4: `ids` lists"}}) {
    const auto why = gateway::read_tokens(port.write_tokens(text)).error().message;
    CHECK_MESSAGE(has(why, expected), why);
  }
}

TEST_CASE("gateway: connections and rates are limited, and silent connections make room") {
  const Port port([](HubConfig& c) { c.gateway_connections = 4; });
  const auto silent = http_client::half_requests(port.number, 4);
  REQUIRE(port.reaches("processhub_gateway_connections", 4));
  std::deque<Exchange> streams;
  for (int i = 1; i <= 4; ++i) {
    streams.emplace_back(port.number, "GET /v1/topics/a");
    REQUIRE(port.reaches("processhub_gateway_streams", i));
    REQUIRE(port.reaches("processhub_gateway_connections", 4));
  }
  CHECK(has(Exchange(port.number).all(), "gateway_connections"));

  const Port limited([](HubConfig& c) { c.gateway_rate = 1; });
  CHECK(status_of(limited.ask("POST /v1/call/c/get")) == 200);
  CHECK(eventually([&] { return has(limited.ask("POST /v1/call/c/get"), "429 Too Many"); }));
}

TEST_CASE("gateway: random requests get a response, and harm nobody") {
  const Port port([](HubConfig& c) { c.gateway_rate = 0; });
  const std::vector<std::string> paths{"/",   "c",   "shop/",       "item",    "add", "%00",
                                       "%ff", "%2F", "?timeout=1s", "&after=", "ph."};
  const std::vector<std::string> bodies{
      "{", "}", "[", "]", "\"name\":", "\"extras\":", "\"by\":", "1e999", "-1", "\"\xff\"", "null", ","};
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    std::mt19937_64 random(seed);
    std::string line = std::array{"POST /v1/call/", "POST /v1/cast/", "POST /v1/send/"}.at(seed % 3);
    std::string body;
    if (seed % 2 == 0) line += "shop/a/item";
    for (auto count = seed % 2 * (random() % 6); count > 0; --count) line += paths[random() % paths.size()];
    for (auto count = random() % 6; count > 0; --count) body += bodies[random() % bodies.size()];
    const auto status = status_of(port.ask(line, body));
    CHECK_MESSAGE((status >= 200 && status < 500), line, " ", body);
  }
  CHECK(status_of(port.ask("POST /v1/call/c/get")) == 200);
}

TEST_CASE("gateway: openapi.json has the fields of each message and answer") {
  const auto paths = Port().json("GET /v1/openapi.json").at("paths");
  CHECK(paths.contains("/v1/send/{id}/add"));
  const auto& post = paths.at("/v1/call/shop/{key}/item").at("post");
  const auto schema = post.at("/requestBody/content/application~1json/schema"_json_pointer);
  CHECK(schema == post.at("/responses/200/content/application~1json/schema"_json_pointer));
  CHECK(schema.at("properties") == Json::parse(R"({
      "name": {"type": "string"},
      "size": {"anyOf": [{"enum": ["small", "large"]}, {"type": "integer"}]},
      "extras": {"type": "array", "items": {"title": "Item"}},
      "pair": {"anyOf": [{"type": "array", "minItems": 2, "maxItems": 2, "prefixItems": [{"type": "integer"},
          {"type": "object", "title": "Total", "properties": {"total": {"type": "integer"}}}]}, {"type": "null"}]}})"));
}

TEST_CASE(
    "figures: every message and error is counted by type and name, and a slow stream is timed in full") {
  Port port;
  for (const auto* name : {"a", "", "b"}) port.hub->call<Item>("shop/a", Item{name}).get().ignore();
  for (int i = 0; i < 5'000; ++i) REQUIRE(port.hub->cast("c", Add{1}));
  REQUIRE(port.hub->cast_raw("c", "add", "\xa1x"));
  REQUIRE(port.hub->call<Total>("c", Get{}).get());
  const auto metrics = port.hub->metrics();
  const MetricSeries::Labels item{{"type", "shop"}, {"message", "item"}};
  const MetricSeries::Labels add{{"type", "counter"}, {"message", "add"}};
  CHECK(metrics.value("processhub_message_handled_total", item) == 3);
  CHECK(metrics.value("processhub_message_errors_total", item) == 1);
  CHECK(metrics.value("processhub_message_store_seconds", item) > 0);
  CHECK(metrics.value("processhub_message_handled_total", add) == 5'001);
  CHECK(metrics.value("processhub_message_errors_total", add) == 1);

  runtime::Sampler sampler;
  auto timed = [&, now = Time()](Duration gap) mutable {
    int count = 0;
    for (int i = 0; i < 10'000; ++i)
      if (now += gap; sampler.is_due()) sampler.note(now), ++count;
    return count;
  };
  CHECK(timed(2ms) == 10'000);
  CHECK(timed(1us) < 100);
  CHECK(timed(1s) > 9'800);
}

}  // namespace processhub::hub_test::gateway_test
