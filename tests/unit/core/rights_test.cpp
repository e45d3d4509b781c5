// What keys allow: their lists as people write them, and who may do what.
#include "core/api/rights.hpp"

#include <doctest/doctest.h>

#include <array>
#include <map>
#include <ranges>
#include <string>
#include <string_view>

#include "core/api/topic_patterns.hpp"
#include "core/config/rights_text.hpp"
#include "processhub/entity.hpp"

namespace rights_test {

using namespace processhub;

Rights rights_of(const std::string& rights, const std::string& ids = {}) {
  const auto read = config::read_rights({rights, ids});
  REQUIRE_MESSAGE(read, read.error().message);
  return *read;
}

TEST_CASE("rights: each includes read, a node's all others, and none listed means all") {
  struct Row {
    std::string rights;
    bool read, call, operate, node;
  };
  for (const auto& row :
       {Row{"", true, true, true, true}, Row{"read", true, false, false, false},
        Row{"call", true, true, false, false}, Row{"operate", true, false, true, false},
        Row{"Call, operate", true, true, true, false}, Row{"node", true, true, true, true}}) {
    CAPTURE(row.rights);
    const auto rights = rights_of(row.rights);
    CHECK(rights.has(Right::read) == row.read);
    CHECK(rights.has(Right::call) == row.call);
    CHECK(rights.has(Right::operate) == row.operate);
    CHECK(rights.has(Right::node) == row.node);
  }
}

TEST_CASE("rights: ids are narrowed by how they begin, with or without a star") {
  const auto rights = rights_of("call", "shop-, cart-*");
  CHECK(rights.reaches("shop-1"));
  CHECK(rights.reaches("cart-"));
  CHECK_FALSE(rights.reaches("shop"));
  CHECK_FALSE(rights.reaches("my-shop-1"));
  CHECK(rights_of("call").reaches("anything"));
}

TEST_CASE("rights: what cannot be meant is refused with its name") {
  const auto error = [](const std::string& rights, const std::string& ids) {
    const auto read = config::read_rights({rights, ids});
    return read ? std::string() : read.error().message;
  };
  CHECK(error("write", "").find("'write' is not one of read, call, subscribe, query, operate, node") !=
        std::string::npos);
  CHECK(error("call", "*").find("`ids`") != std::string::npos);
  CHECK(error("call", "a*b").find("`ids`") != std::string::npos);
  for (const auto& written :
       {config::WrittenRights{.ids = "shop-"}, {.messages = "get"}, {.topics = "a.>"}}) {
    const auto read = config::read_rights(written);
    CHECK(read.error().message.ends_with("needs `rights`; add a line such as `rights = call`"));
  }
  CHECK(error("node", "shop-").find("a node reaches every child") != std::string::npos);
}

TEST_CASE("rights: a refusal names the key, what it wanted and what it lacks") {
  const Principal ops{"ops", "10.0.0.7", rights_of("read")};
  const Principal app{"app", "10.0.0.8", rights_of("call", "shop-")};
  const std::array<std::string_view, 1> own{"shop-1"};
  const std::array<std::string_view, 2> others{"shop-1", "cart-1"};
  CHECK_FALSE(refusal(*anonymous_principal(), Right::operate, "stop", others));
  CHECK_FALSE(refusal(ops, Right::read, "list", others));
  CHECK(refusal(ops, Right::operate, "stop", own)->message ==
        "the key 'ops' may not do this: stop needs the right 'operate'");
  CHECK_FALSE(refusal(app, Right::call, "call", own));
  CHECK(refusal(app, Right::call, "call", others)->message ==
        "the key 'app' reaches shop-* only, not 'cart-1'");
  CHECK(refusal(app, Right::call, "broadcast", {})->message ==
        "the key 'app' reaches shop-* only, and broadcast also affects other ids");
  CHECK(refusal(ops, Right::operate, "stop", own)->code == ErrorCode::refused);
}

TEST_CASE("rights: a subscription must stay within the listed topics") {
  const auto may = [](const config::WrittenRights& written, std::string_view pattern) {
    return !topic_refusal({"app", {}, config::read_rights(written).value()}, Right::subscribe, "it", pattern);
  };
  const config::WrittenRights listed{.rights = "subscribe", .topics = "news.>, stock.*.price"};
  for (const auto* pattern : {"news.a", "news.*.b", "news.>", "stock.x.price", "stock.*.price"})
    CHECK_MESSAGE(may(listed, pattern), pattern);
  for (const auto* pattern : {"news", ">", "*.a", "stock.>", "stock.x.*", "stock.x.price.old"})
    CHECK_FALSE_MESSAGE(may(listed, pattern), pattern);
  CHECK(may({"call"}, ">"));
  CHECK_FALSE(may({"read"}, "news"));
  CHECK_FALSE(may({"call", "shop-"}, "news"));
}

TEST_CASE("rights: no name lets a user reach what another user reaches") {
  const auto shared =
      config::read_rights({"call", "cart/{user}, cart/{user}/*, order/{user}-*", {}, "to.{user}.>", true});
  const std::array names{"a",  "ab",     "a/b", "a-b", "a.b",   "*",     ">",
                         "a*", "{user}", "A",   "a|b", "a%7Cb", "a%7cb", "%"};
  for (const std::string name : names) {
    const auto rights = shared.value().for_user(name);
    CHECK(rights.ok() == (name.find_first_of("-.") == std::string::npos));
    for (const std::string other : names) {
      if (!rights || !shared->for_user(other)) continue;
      const auto key = escape_key(other);
      for (const auto& id : {"cart/" + key, "cart/" + key + "/x", "order/" + key + "-1"})
        CHECK_MESSAGE(rights->reaches(id) == (name == other), name, " and ", id);
      CHECK(!topic_refusal({"web", {}, *rights}, Right::subscribe, "it", "to." + key + ".x") ==
            (name == other));
      CHECK((name == other || !rights->reaches("cart/" + other) || other == escape_key(name) ||
             other == "a/b"));
    }
  }
  CHECK(shared->for_user("a|b").value().reaches("cart/a|b"));
  CHECK_FALSE(shared->for_user("a/b").value().reaches("cart/a/b"));
}

TEST_CASE("rights: a name cannot lead from one entry into another") {
  const auto shared = config::read_rights({"call",
                                           "cart/{user}, cart/saved-{user}, a/{user}/*, a/old/{user}",
                                           {},
                                           "carts.{user}, carts.paid.{user}",
                                           true});
  for (const auto* name : {"saved-ada", "old", "paid.ada"})
    CHECK_FALSE_MESSAGE(shared.value().for_user(name), name);
  for (const auto* name : {"saved", "older", "paid", "ada@example.org"})
    CHECK_MESSAGE(shared->for_user(name), name);
  CHECK_FALSE(config::read_rights({"call", {}, {}, "carts.*.{user}", true}));
}

TEST_CASE("rights: no user can subscribe to a topic on which another user can publish") {
  std::vector<std::string> names{""};
  for (std::size_t i = 0; names[i].size() < 3; ++i)
    for (const char c : std::string_view("ax.-")) names.push_back(names[i] + c);
  names.erase(names.begin());
  const std::array entries{"to.{user}", "to.{user}.>", "to.{user}.x", "to.x-{user}", "to.x.{user}"};
  for (const auto& [topics, publish] : std::views::cartesian_product(entries, entries)) {
    const auto shared =
        config::read_rights({.rights = "call", .topics = topics, .has_user = true, .publish = publish});
    std::map<std::string, Rights> accepted;
    for (const auto& name : names)
      if (const auto rights = shared.value().for_user(name)) accepted[name] = *rights;
    CHECK(accepted.contains("a"));
    std::string shared_topics;
    for (const auto& [reader, own] : accepted) {
      if (own.topics.empty()) shared_topics += "all, for " + reader + '\n';
      for (const auto& [writer, other] : accepted)
        for (const auto& pattern : own.topics)
          if (reader != writer && patterns_overlap(pattern, other.publishes.at(0)))
            shared_topics += pattern + '\n';
    }
    CHECK_MESSAGE(shared_topics.empty(), std::string(topics), " and ", std::string(publish), ": ",
                  shared_topics);
  }
  const auto shared = config::read_rights(
      {.rights = "call", .topics = "to.{user}", .has_user = true, .publish = "to.{user}.>"});
  const auto dotted = shared.value().for_user("a.b");
  CHECK(dotted.value().topics == std::vector<std::string>{"to.a%2Eb"});
}

TEST_CASE("rights: no two accepted names share a topic or an id") {
  std::vector<std::string> names{""};
  for (std::size_t i = 0; names[i].size() < 3; ++i)
    for (const char c : std::string_view("ax./* >")) names.push_back(names[i] + c);
  names.erase(names.begin());
  for (const std::string end : {"", ".x"}) {
    const auto shared = config::read_rights({"call", "cart/{user}", {}, "to.{user}" + end, true});
    CHECK((shared.value().for_user("a") && !shared->for_user("a.")));
    auto accepted = names;
    std::erase_if(accepted, [&](const auto& name) { return !shared->for_user(name); });
    for (const auto& name : accepted) {
      const Principal who{"web", {}, *shared->for_user(name)};
      for (const auto& other : accepted) {
        const bool subscribes =
            !topic_refusal(who, Right::subscribe, "it", ("to." + escape_key(other)).append(end));
        CHECK_MESSAGE(subscribes == (name == other), name, " and ", other);
        CHECK_MESSAGE(who.rights.reaches("cart/" + escape_key(other)) == (name == other), name, " and ",
                      other);
      }
    }
  }
}

TEST_CASE("rights: a key that is for a node is for the one of its name") {
  const Principal n1{"n1", {}, rights_of("node")};
  const Principal old{"n1", {}, rights_of("")};
  const Principal ops{"ops", {}, rights_of("operate")};
  CHECK_FALSE(node_refusal(n1, "n1"));
  CHECK(node_refusal(n1, "n2")->message == "the key 'n1' is for the node of that name, not for 'n2'");
  CHECK_FALSE(node_refusal(old, "n2"));
  CHECK_FALSE(node_refusal(*anonymous_principal(), "n2"));
  CHECK(node_refusal(ops, "ops")->message.find("needs the right 'node'") != std::string::npos);
}

}  // namespace rights_test
