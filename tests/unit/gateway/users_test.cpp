// Tokens of a proxy, which names the user of each request.
#include "core/config/rights_text.hpp"
#include "tests/unit/gateway/gateway_fixture.hpp"
#include "transport/gateway/tokens.hpp"
#include "transport/gateway/user_topics.hpp"

namespace processhub::hub_test::users_test {

using namespace gateway_fixture;

struct Cart : Worker {
  static void handlers(Handlers<Cart>& h) { h.on<&Cart::add>().on<&Cart::get>().view<&Cart::view>(); }
  std::vector<std::string>& state() { return buyers; }
  void add(const Add& /*message*/) { buyers.push_back(ctx().caller().name + ':' + ctx().caller().user); }
  std::vector<std::string> get(const Get& /*message*/) const { return buyers; }
  Total view() const { return {std::ssize(buyers)}; }
  std::vector<std::string> buyers{};
};

constexpr const char* kWeb = "[web]\ntoken = web-0123456789abcdef\nuser_header = X-User\n";

struct Site : Port {
  /// `topic`: of a durable subscription that sends `add` to cart/{key}.
  explicit Site(const std::string& rights, const std::string& topic = {})
      : Port(
            [&](HubConfig& c) {
              if (!topic.empty()) c.subscriptions = {{.topic = topic, .message = "add", .to = "cart/{key}"}};
            },
            kWeb + rights, WorkerTypes().entity<Cart>("cart", {.durable = true})) {}
  std::string as(const std::string& user, const std::string& line, Headers headers = {}) const {
    headers.emplace_back("Authorization: Bearer web-0123456789abcdef");
    if (!user.empty()) headers.push_back("x-user: " + user);
    return ask(line, "", std::move(headers));
  }
};

TEST_CASE("users: each reaches only its own entities, messages, topics and rows") {
  const Site site(
      "rights = call, query\nids = cart/{user}, cart/{user}/*\nmessages = add, get\ntopics = "
      "carts.{user}.>\n");
  for (const auto& [user, line, status] : std::vector<std::tuple<std::string, std::string, int>>{
           {"ada", "POST /v1/call/cart/ada/add", 200},
           {"ada", "POST /v1/call/cart/ada/saved/add", 200},
           {"adam", "POST /v1/call/cart/adam/add", 200},
           {"Zo\xc3\xab *", "POST /v1/call/cart/Zo%C3%AB%20*/get", 403},
           {"Zo\xc3\xab", "POST /v1/call/cart/Zo%C3%AB/get", 200},
           {"ada", "POST /v1/call/cart/adam/get", 403},
           {"ada", "POST /v1/cast/cart/adam/add", 403},
           {"ada", "POST /v1/send/cart/adam/add", 403},
           {"ada", "POST /v1/call/cart/ada/crash", 403},
           {"ada", "POST /v1/send/cart/ada/crash", 403},
           {"ada/saved", "POST /v1/call/cart/ada/saved/get", 403},
           {"*", "GET /v1/topics/carts.*.x", 403},
           {"ada.x", "GET /v1/topics/carts.ada.x.y", 403},
           {"ada", "GET /v1/topics/carts.adam.x", 403},
           {"ada", "GET /v1/topics/carts.*.x", 403},
           {"ada", "GET /v1/topics/%3E", 403},
           {"", "POST /v1/call/cart/ada/get", 401},
           {"ada\r\nX-User: adam", "POST /v1/call/cart/ada/get", 400},
           {"\xff", "POST /v1/call/cart/%ff/get", 400},
           {std::string(256, 'a'), "GET /v1/views/cart", 400}}) {
    const auto answer = site.as(user, line);
    const auto request = (user + ": ").append(line);
    INFO(request, "\n", answer);
    CHECK(status_of(answer) == status);
  }
  const auto rows = Json::parse(body_of(site.as("ada", "GET /v1/views/cart"))).at("rows");
  REQUIRE(rows.size() == 2);
  CHECK((rows[0].at("id") == "cart/ada" && rows[1].at("id") == "cart/ada/saved"));
  Exchange own(site.number, "GET /v1/topics/carts.ada.*?access_token=web-0123456789abcdef", {"X-User: ada"});
  REQUIRE(site.reaches("processhub_gateway_streams", 1));
}

TEST_CASE("users: a durable subscription leads none to the entity or topic of another") {
  const Site site("rights = call\ntopics = carts.{user}.>\npublish = carts.{user}, carts.{user}.>\n",
                  "carts.{key}");
  for (const auto* line : {"POST /v1/publish/carts.ada.lee/add", "GET /v1/topics/carts.ada.%3E"}) {
    const auto answer = site.as("ada", line);
    CHECK(status_of(answer) == 403);
    CHECK_MESSAGE(
        has(answer,
            "grant carts.{user} instead of carts.{user}.>, or give that section topic = carts.{key}.>"),
        answer);
  }
  CHECK(status_of(site.as("ada", "POST /v1/publish/carts.ada.lee/get")) == 202);  // no section takes it
  CHECK(status_of(site.as("ada", "POST /v1/publish/carts.ada/add")) == 202);
  const auto buyers = [&](const std::string& key) {
    return Json::parse(body_of(site.as("ada", "POST /v1/call/cart/" + key + "/get"))).size();
  };
  CHECK(eventually([&] { return buyers("ada") == 1; }));
  CHECK(buyers("ada.lee") == 0);
}

TEST_CASE("users: the key of a durable subscription is their name, or lies outside it") {
  struct Row {
    std::string entries, user, wanted, topic;
    bool is_allowed = false;
    std::string to = "cart/{key}";
  };
  for (const auto& row : std::vector<Row>{{"c.{user}", "ada", "c.ada", "c.{key}", true},
                                          {"c.{user}", "a.b", "c.a%2Eb", "c.{key}", true},
                                          {"c.{user}", "a.b", "c.a.b", "c.{key}", true},
                                          {"c.of-{user}", "ada", "c.of-ada", "c.{key}", true},
                                          {"c.{user}.>", "ada", "c.ada.>", "c.{key}.>", true},
                                          {"c.{user}.*", "ada", "c.ada.tea", "c.*.{key}", true},
                                          {"c.{user}.>", "ada", "c.ada.>", "d.{key}", true},
                                          {"c.{user}.>", "ada", "c.ada.b", "c.{key}", true, "audit/all"},
                                          {"c.{user}.>, c.*.b", "ada", "c.ada.b", "c.{key}", true},
                                          {"c.{user}.>, c.*.*", "ada", "c.ada.>", "c.{key}", false},
                                          {"c.{user}.*", "ada", "c.ada.*", "c.{key}", false},
                                          {"c.{user}.new", "ada", "c.ada.new", "*.{key}", false},
                                          {"c.eu.{user}", "ada", "c.eu.ada", "c.{key}", false},
                                          {"c.{user}", "a.b", "c.a.b", "c.{key}.>", false},
                                          {"c.{user}", "a.b", "c.a.b", "c.*.{key}", false}}) {
    INFO(row.entries, ": ", row.user, " wants ", row.wanted, " beside ", row.topic);
    const auto written =
        processhub::config::read_rights({.rights = "call", .topics = row.entries, .has_user = true});
    const auto granted = written.value().for_user(row.user);
    REQUIRE_FALSE(topic_refusal({"web", {}, granted.value()}, Right::subscribe, "it", row.wanted));
    const Subscriptions::Rule rule({.topic = row.topic, .message = "add", .to = row.to});
    CHECK(gateway::foreign_key_refusal({row.user, written->topics, granted->topics}, row.wanted,
                                       std::array{&rule})
              .has_value() != row.is_allowed);
  }
}

TEST_CASE("users: each gets half of the connections that the others leave") {
  const Port site([](HubConfig& c) { c.gateway_connections = 16; }, kWeb + std::string("rights = call\n"));
  std::deque<Exchange> streams;
  for (const auto& [user, share] : {std::pair("X-User: ada", 8), {"X-User: bob", 4}}) {
    const Headers headers{"Authorization: Bearer web-0123456789abcdef", user};
    for (int i = 0; i < share; ++i) streams.emplace_back(site.number, "GET /v1/topics/news", headers);
    REQUIRE(site.reaches("processhub_gateway_streams", static_cast<double>(streams.size())));
    CHECK(status_of(site.ask("POST /v1/call/c/get", {}, headers)) == 429);
  }
  const Headers of_eve{"Authorization: Bearer web-0123456789abcdef", "X-User: eve"};
  CHECK(status_of(site.ask("POST /v1/call/c/get", {}, of_eve)) == 200);
}

TEST_CASE("users: a handler sees them, and their idempotency keys are their own") {
  const Site site("rights = call\n");
  for (const auto* user : {"ada", "bob", "ada"})
    CHECK(status_of(site.as(user, "POST /v1/call/cart/1/add", {"Idempotency-Key: k"})) == 200);
  CHECK(status_of(site.as("eve", "POST /v1/cast/cart/1/add")) == 202);
  CHECK(status_of(site.as("joe", "POST /v1/send/cart/1/add")) == 202);
  CHECK(eventually([&] {
    return Json::parse(body_of(site.as("ada", "POST /v1/call/cart/1/get"))) ==
           Json{"web:ada", "web:bob", "web:eve", "web:joe"};
  }));
}

TEST_CASE("users: the right to subscribe allows no call") {
  const Site site("rights = subscribe\n");
  CHECK(status_of(site.as("ada", "POST /v1/call/c/get")) == 403);
  Exchange stream(site.number, "GET /v1/topics/%3E?access_token=web-0123456789abcdef", {"X-User: ada"});
  CHECK(site.reaches("processhub_gateway_streams", 1));
}

TEST_CASE("users: rights that would not separate them are refused with their line") {
  const Port port;
  for (const auto& [text, expected] : std::map<std::string, std::string>{
           {"ids = cart/{user}*", "tokens:5: `ids`: {user}* would reach"},
           {"ids = {user}/*", "tokens:5: `ids`: {user} needs a fixed text"},
           {"ids = cart/{User}", "tokens:5: `ids`: write {user} in lower case"},
           {"topics = a.{user}.{user}", "tokens:5: `topics`: an entry can have {user} only once"},
           {"topics = a..b", "tokens:5: `topics`"},
           {"messages = a*", "tokens:5: `messages` lists whole names"}}) {
    const auto why =
        gateway::read_tokens(port.write_tokens(kWeb + ("rights = call\n" + text))).error().message;
    CHECK_MESSAGE(has(why, expected), why);
  }
  CHECK(has(gateway::read_tokens(
                port.write_tokens("[a]\ntoken = a-0123456789abcdef\nrights = call\nids = c/{user}"))
                .error()
                .message,
            "{user} needs a token with `user_header`"));
}

}  // namespace processhub::hub_test::users_test
