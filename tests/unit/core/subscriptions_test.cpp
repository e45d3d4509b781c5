// Durable subscriptions: which receivers a publication has, and how the sections are read.
#include "core/api/subscriptions.hpp"

#include <doctest/doctest.h>

#include <random>

#include "core/api/system_messages.hpp"
#include "core/config/describe.hpp"
#include "core/config/rights_text.hpp"
#include "processhub/message.hpp"

namespace subscriptions_test {

using namespace processhub;
using Texts = std::vector<std::string>;

Texts receivers(const std::vector<DurableSubscription>& all, const std::string& topic,
                const char* message = "m") {
  const auto copies = Subscriptions(all).copies_of(topic, message, "", {}).value();
  return copies ? copies->receivers : Texts();
}

std::string error_of(const std::string& section) {
  return HubConfig::from_text("store = sqlite:x.db\n[subscription.s]\n" + section).error().message;
}

TEST_CASE("subscriptions: {key} is one token, or as the last one the rest of the topic") {
  const std::vector<DurableSubscription> all{{"", "sales.{key}", "m", "stock/{key}"},
                                             {"", "*.{key}.new", "m", "region/{key}/total"},
                                             {"", "sales.>", "m", "audit"},
                                             {"", "*.eu.*", "m", "audit"}};
  CHECK(receivers(all, "sales.tea") == Texts{"stock/tea", "audit"});
  CHECK(receivers(all, "sales.eu.new") == Texts{"stock/eu.new", "region/eu/total", "audit"});
  CHECK(receivers(all, "sales.a/b|c") == Texts{"stock/a%2Fb%7Cc", "audit"});
  CHECK(receivers(all, "sales").empty());
  CHECK(receivers(all, "sales.tea", "other").empty());
  CHECK(Subscriptions(all).copies_of("sales." + std::string(100, '|'), "m", "", {}).error().code ==
        ErrorCode::invalid);
}

TEST_CASE("subscriptions: any text is one token, and reaches the entity of escape_key") {
  const std::vector<DurableSubscription> all{{"", "a.{key}", "m", "last/{key}"},
                                             {"", "b.{key}.c", "m", "inner/{key}"}};
  const Texts pieces{".", " ", "*", ">",     "%",  "%2E",      "2",    "E",
                     "a", "@", "/", "{key}", "\n", "\xc3\xa9", "\xff", std::string(1, '\0')};
  std::minstd_rand random(107);  // NOLINT(cert-msc51-cpp): the same cases in each run
  for (int round = 0; round < 5'000; ++round) {
    std::string text;
    for (auto left = random() % 6; left > 0; --left) text += pieces[random() % pieces.size()];
    CAPTURE(text);
    const auto part = escape_topic_part(text);
    REQUIRE((check_topic("a." + part) && topic_matches("a.*", "a." + part)));
    REQUIRE(unescape_topic_part(part) == text);
    REQUIRE(receivers(all, "a." + part) == Texts{"last/" + escape_key(text)});
    REQUIRE(receivers(all, "b." + part + ".c") == Texts{"inner/" + escape_key(text)});
  }
  CHECK(escape_key("\xc3\xa9 \xe9") == "%C3%A9%20%E9");  // as in tests/python/bad_bytes_test.py
  CHECK(escape_key("\xed\xa0\x80") == "%ED%A0%80");
  CHECK(escape_topic_part("J. R. R.") == "J%2E%20R%2E%20R%2E");
  CHECK(receivers(all, "a.ada@example.org") == Texts{"last/ada@example.org"});
}

TEST_CASE("subscriptions: a section has several messages, and is listed as it was read") {
  const std::string text =
      "store = sqlite:x.db\n[Subscription.Stock]\nTOPIC = sales.{key}\nmessage = sale, refund\nmessage = "
      "gift\nto = stock/{key}\n";
  const auto config = HubConfig::from_text(text).value();
  REQUIRE(config.subscriptions.size() == 3);
  CHECK(config.subscriptions[2] == DurableSubscription{"Stock", "sales.{key}", "gift", "stock/{key}"});
  CHECK(HubConfig::from_text(config::describe({.hubs = {config}})).value().subscriptions ==
        config.subscriptions);
}

TEST_CASE("subscriptions: a wrong section is refused with its line") {
  const std::vector<std::pair<std::string, std::string>> cases{
      {"topic = a..b\nmessage = m\nto = x", "text:3: topic: topic 'a..b' has an empty token"},
      {"topic = a.x,b.x\nmessage = m\nto = x", "text:3: topic: expected one pattern, not 'a.x,b.x'"},
      {"topic = a.x, b.x\nmessage = m\nto = x", "text:3: topic: expected one pattern"},
      {"topic = sales.#\nmessage = m\nto = x", "text:3: topic: expected * for one token or > for the rest"},
      {"topic = sales/+/eu\nmessage = m\nto = x", "text:3: topic: expected * for one token"},
      {"topic = a.x{key}\nmessage = m\nto = x", "text:3: topic: {key} must be a whole token"},
      {"topic = {key}.{key}\nmessage = m\nto = x", "text:3: topic: the only placeholder is {key}"},
      {"topic = a\nmessage = ph.stop\nto = x", "text:4: message: messages that begin with ph. are reserved"},
      {"topic = a\nmessage = *\nto = x", "text:4: message: expected the whole name"},
      {"topic = a.*\nmessage = m\nto = x/{id}", "text:5: to: the only placeholder is {key}"},
      {"topic = a.*\nmessage = m\nto = x/*", "text:5: to: an id has no wildcard"},
      {"topic = a.*\nmessage = m\nto = x/{key}", "text:2: [subscription.s]: to: {key} must also be a token"},
      {"topic = a\nto = x", "text:2: [subscription.s]: message is missing"},
      {"message = m\nto = x", "text:2: [subscription.s]: topic is missing"},
      {"topic = a\nmessage = m", "text:2: [subscription.s]: to is missing"}};
  for (const auto& [section, expected] : cases)
    CHECK(error_of(section).substr(0, expected.size()) == expected);
  CHECK(HubConfig::from_text("[subscription.s]\ntopic = a\nmessage = m\nto = x")
            .error()
            .message.find("needs a store") != std::string::npos);
}

TEST_CASE("subscriptions: only its line `publish` lets a token publish, and a key needs `call`") {
  const auto may = [](CallerInfo::Kind kind, const config::WrittenRights& written, const char* topic,
                      const char* user = "ada") {
    const Principal who{"name", "", config::read_rights(written).value().for_user(user).value(), kind};
    const auto body = encode(std::array<std::string, 2>{topic, "m"});
    return !authorize(who, MessageVerb::call, "any", kPublishMessage, body);
  };
  using enum CallerInfo::Kind;
  CHECK(may(key, {.rights = "call"}, "a.b"));
  CHECK_FALSE(may(key, {.rights = "subscribe"}, "a.b"));
  CHECK_FALSE(may(key, {.rights = "call", .topics = "c.>"}, "a.b"));
  CHECK_FALSE(may(token, {}, "a.b"));
  CHECK_FALSE(may(token, {.rights = "call", .topics = "a.>"}, "a.b"));
  CHECK(may(token, {.publish = "a.>"}, "a.b"));
  CHECK_FALSE(may(token, {.publish = "a.>"}, "c.b"));
  CHECK_FALSE(may(token, {.rights = "call", .messages = "other", .publish = "a.>"}, "a.b"));
  const config::WrittenRights own{.rights = "read", .has_user = true, .publish = "a.{user}"};
  CHECK(may(token, own, "a.ada%2Elee", "ada.lee"));
  CHECK_FALSE(may(token, own, "a.ada%2Elee", "ada%2Elee"));
}

TEST_CASE("subscriptions: a user reaches the escaped topic of the own name, and no other user does") {
  const auto rights =
      config::read_rights({.rights = "subscribe", .topics = "a.{user}", .has_user = true}).value();
  CHECK(rights.for_user("ada.lee").value().topics == Texts{"a.ada.lee", "a.ada%2Elee"});
  CHECK(rights.for_user("ada%2Elee").value().topics == Texts{"a.ada%252Elee"});
}

}  // namespace subscriptions_test
