// What an operator does with entities, sent messages and the store's format, with each store.
#include <doctest/doctest.h>

#include <functional>
#include <string>
#include <vector>

#include "core/store/sqlite/sqlite_store.hpp"
#include "tests/live/store/postgresql_server.hpp"

namespace entities_test {

using namespace postgresql_test;
using live::Json;
using Words = std::vector<std::string>;

namespace {

struct Node {
  explicit Node(const std::string& store, const std::string& more = {}) : cluster("probe") {
    const auto file =
        cluster.directory().write("node.ini", "send_attempts = 2\nsend_backoff = 10ms\n" + more +
                                                  "[entity.counter]\ndurable = true\nidle = 100ms\n");
    cluster.set_flags({"--config", file, "--store", store, "--plugin", live::program_path("libshelf.so")},
                      {});
    cluster.start("a");
  }
  Json operator()(Words words) const {
    const auto answer = cluster.ask("a", std::move(words));
    REQUIRE_MESSAGE(answer.exit == 0, answer.err);
    return answer.json();
  }
  std::string refusal(Words words) const {
    const auto answer = cluster.ask("a", std::move(words));
    CHECK(answer.exit != 0);
    return answer.err;
  }
  std::string doctor() const {
    return live::run_program({live::program_path("zmq-monitor"), cluster.endpoint("a"), "doctor"}).out;
  }
  live::ProcessCluster cluster;
};

bool has(const std::string& text, const std::string& part) { return text.find(part) != std::string::npos; }

/// Makes the address of a new store in a format.
using NewStore = std::function<std::string(const std::string& name, std::uint32_t format)>;

void with_each_store(const std::function<void(const NewStore&)>& test) {
  const live::TempDir folder;
  test([&](const std::string& name, std::uint32_t format) {
    REQUIRE(processhub::store::open_sqlite(folder.path() / name, "probe", format));
    return "sqlite:" + (folder.path() / name).string();
  });
  if (!is_here()) return;
  const Server server;
  test([&](const std::string& name, std::uint32_t format) {
    server.add_database(name);
    REQUIRE(processhub::store::open_postgresql(server.where(name), "probe", format));
    return server.where(name);
  });
}

/// Without what an import changes.
Json contents_of(const Node& node) {
  auto lines = node({"export"});
  for (auto& line : lines)
    for (const auto* name : {"revision", "saved_us"}) line.erase(name);
  std::sort(lines.begin(), lines.end());
  return lines;
}

}  // namespace

TEST_CASE("entities: hubctl lists them with their state, and activates none") {
  with_each_store([](const NewStore& store) {
    const Node node(store("shop", 3), "masked = password\n");
    for (const auto* key : {"ada", "al", "bob"})
      node({"send", std::string("counter/") + key, "add", R"({"by": 2})"});
    node({"cast", "counter/al", "add", R"({"by": 1})"});
    REQUIRE(eventually([&] { return node({"messages"}).empty() && node({"list"}).empty(); }));
    const auto listed = node({"entities", "counter", "--prefix", "a", "--state"});
    REQUIRE(listed.size() == 2);
    CHECK(listed[1]["id"] == "counter/al");
    CHECK(listed[1]["state"]["total"] == 3);
    CHECK(node({"list"}).empty());
    CHECK(has(node.refusal({"lookup", "counter/al"}), "is not active"));
    CHECK(has(node.refusal({"entities", "countr"}), "no node declares the entity type 'countr'"));

    node({"erase", "counter/ada"});
    node({"reset", "counter/al", "--yes"});
    CHECK(node({"entities", "counter"}).size() == 1);
    CHECK(node({"call", "counter/al", "get"})["total"] == 0);
    node({"call", "shelf/1", "put", R"({"key": "k"})"});
    CHECK(node({"entities", "shelf", "--state"})[0]["state"]["password"] == "***");
    CHECK(eventually([&] { return has(node.doctor(), "entities: 1 active, 2 stored"); }));
    CHECK(node({"lookup", "shelf/1"})["stored"]["bytes"] > 0);
  });
}

TEST_CASE("entities: doctor names waiting messages and dead letters, which hubctl retries and drops") {
  with_each_store([](const NewStore& store) {
    const Node node(store("shop", 3));
    node({"send", "nobody", "add"});
    node({"send", "shelf/1", "put", R"({"value": 7})"});
    REQUIRE(eventually([&] { return has(node.doctor(), "[messages_dead]"); }));
    CHECK(eventually([&] { return has(node.doctor(), "wait for 'nobody', which does not exist"); }));
    const auto dead = node({"messages", "--dead", "--body"}).at(0);
    CHECK(dead["error"] == "the key is empty");
    CHECK(dead["body"]["value"] == 7);

    node({"messages", "retry", dead["tag"]});
    CHECK(eventually([&] { return node({"messages", "--dead"}).size() == 1; }));
    CHECK(has(node.refusal({"messages", "drop", dead["tag"], "--to", "shelf/2"}), "no message has the tag"));
    node({"messages", "drop", dead["tag"]});
    node({"messages", "drop", node({"messages"}).at(0)["tag"]});
    CHECK(eventually([&] { return !has(node.doctor(), "[messages_"); }));
  });
}

TEST_CASE("entities: hubctl retries and drops messages by receiver or type or name") {
  with_each_store([](const NewStore& store) {
    const Node node(store("shop", 3));
    for (const auto* id : {"shelf/1", "shelf/2", "shelf/1", "shelf/1", "shelfish"})
      node({"send", id, "put", R"({"value": 7})"});
    node({"send", "shelfish", "add"});
    const auto dead_tags = [&] {
      REQUIRE(eventually([&] { return node({"messages", "--dead", "--type", "shelf"}).size() == 4; }));
      Words tags;
      for (const auto& letter : node({"messages", "--dead", "--to", "shelf/1"}))
        tags.push_back(letter["tag"]);
      return tags;
    };
    const auto before = dead_tags();
    CHECK(before.size() == 3);
    CHECK(node({"messages", "retry", "--type", "shelf"})["retried"] == 4);
    CHECK(dead_tags() == before);

    CHECK(has(node.refusal({"messages", "drop", "--dead", "--yes"}), "needs a TAG"));
    CHECK(has(node.refusal({"messages", "drop", "--to", "", "--yes"}), "--to"));
    CHECK(has(node.refusal({"messages", "drop", "--to", "shelf/1"}), "needs --yes"));
    CHECK(node({"messages", "drop", "--to", "shelfish", "--dead", "--yes"})["dropped"] == 0);
    CHECK(node({"messages", "drop", "--to", "shelf/1", "--yes"})["dropped"] == 3);
    CHECK(node({"messages", "drop", "--message", "put", "--yes"})["dropped"] == 2);
    CHECK(node({"messages"}).at(0)["message"] == "add");
  });
}

TEST_CASE("entities: a store that has only an entity or a message is not called new") {
  with_each_store([](const NewStore& store) {
    for (const auto& words :
         {Words{"call", "counter/1", "add", R"({"by": 1})"}, Words{"send", "nobody", "add"}}) {
      const auto address = store(words[0], 3);
      for (const auto* line : {"the store is new", "the store is loaded"}) {
        const Node node(address);
        CHECK(eventually([&] { return has(node.cluster.log("a"), line); }));
        if (has(line, "new")) node(words);
      }
    }
  });
}

TEST_CASE("entities: hubd --check accepts a section for a type of a plugin, and names an unknown type") {
  const live::TempDir folder;
  const auto check = [&](const std::string& type) {
    const auto text = "listen = tcp://127.0.0.1:0\nplugin = " + live::program_path("libcounter.so") +
                      "\n[entity." + type + "]\ndurable = false\nidle = 1m\n";
    return live::run_program({live::program_path("hubd"), "--check", folder.write("node.ini", text)});
  };
  CHECK(check("counter").exit == 0);
  CHECK(has(check("countr").err, "node.ini:3: entity 'countr': no such worker type"));
}

TEST_CASE("entities: an export is imported as a whole or not at all") {
  with_each_store([](const NewStore& store) {
    const Node from(store("from", 2));
    from({"start", "cupboard", "--type", "shelf", "--durable"});
    from({"call", "cupboard", "put", R"({"key": "cup", "value": 3, "also": "shelf/1"})"});
    from({"call", "shelf/1", "put", R"({"key": "jug", "value": 4, "also": "nobody"})"});
    from({"send", "counter/1", "add", R"({"by": 1})", "--after", "7d"});
    from({"send", "shelf/2", "put"});
    REQUIRE(eventually([&] {
      return from({"messages"}).size() == 1 && from({"messages", "--dead"}).size() == 1;
    }));
    const auto text = live::run_hubctl({"--connect", from.cluster.endpoint("a"), "export"}).out;
    const auto& folder = from.cluster.directory();

    const Node to(store("to", 3));
    const auto bad = text + R"({"entry_of_entity": "shelf/1", "table": 1, "key": "pot", "value": "many"})";
    CHECK(has(to.refusal({"import", folder.write("bad.jsonl", bad)}), "an entry of 'shelf/1' does not fit"));
    CHECK(has(to.refusal({"import", folder.write("bad.jsonl", text + R"({"entity": "shelf/9"})")}),
              "bad.jsonl:9"));
    const auto last_line = text.substr(text.rfind('\n', text.size() - 2) + 1);
    CHECK(has(to.refusal({"import", folder.write("bad.jsonl", text + last_line)}),
              "an earlier message has the tag"));
    const auto stray = text + R"({"entry_of_entity": "shelf/1", "table": 2, "key": "pot", "value": 1})";
    CHECK(has(to.refusal({"import", folder.write("bad.jsonl", stray)}), "is for table 2"));
    CHECK(to({"export"}).empty());
    CHECK(to({"import", folder.write("all.jsonl", text)})["entries"] == 3);
    CHECK(contents_of(to) == contents_of(from));
    CHECK(to({"call", "cupboard", "sum"}) == 3);
    CHECK(to({"call", "shelf/1", "sum"}) == 7);
    CHECK(has(to.refusal({"import", folder.write("all.jsonl", text)}), "nothing was imported"));
  });
}

TEST_CASE("entities: hubctl lists, exports and drops delayed messages, and an erase or reset discards them") {
  with_each_store([](const NewStore& store) {
    const Node from(store("from", 3), "inbox_limit = 1\n");
    for (const auto* id : {"counter/1", "counter/2", "counter/3"}) from({"send", id, "add", "--after", "1h"});
    CHECK(has(from.refusal({"send", "counter/1", "add", "--after", "1h"}), "inbox_limit"));
    const auto listed = from({"messages"});
    REQUIRE(listed.size() == 3);
    CHECK(listed[0]["due_us"] == listed[0]["sent_us"].get<std::uint64_t>() + 3'600'000'000);
    CHECK(from({"messages", "retry", "--type", "counter"})["retried"] == 0);
    CHECK(eventually([&] { return from({"store"})["delayed"] == 3; }));
    const auto text = live::run_hubctl({"--connect", from.cluster.endpoint("a"), "export"}).out;
    from({"send", "counter/1", "add"});

    const Node to(store("to", 3));
    to({"import", to.cluster.directory().write("all.jsonl", text)});
    CHECK(to({"messages"}) == listed);
    to({"erase", "counter/1"});
    to({"reset", "counter/2", "--yes"});
    CHECK(to({"messages", "drop", "--type", "counter", "--yes"})["dropped"] == 1);
    CHECK(to({"export"}).empty());
  });
}

TEST_CASE("entities: hubctl upgrades a store of format 2 under running nodes") {
  with_each_store([](const NewStore& store) {
    Node node(store("shop", 2));
    node.cluster.start("b");
    for (const auto* id : {"shelf/1", "shelf/2", "shelf/3", "shelf/4"})
      node({"call", id, "put", R"({"key": "jug", "value": 4, "also": "cupboard"})"});
    node({"send", "counter/1", "add", "--after", "7d"});
    node({"send", "shelf/5", "put"});
    REQUIRE(eventually([&] {
      return node({"messages"}).size() == 4 && node({"messages", "--dead"}).size() == 1;
    }));
    const auto before = contents_of(node);

    CHECK(node({"store", "upgrade"})["format"] == 3);
    CHECK(contents_of(node) == before);
    for (const auto* id : {"shelf/1", "shelf/2", "shelf/3", "shelf/4"}) {
      node({"call", id, "put", R"({"key": "cup", "value": 3})"});
      CHECK(node({"call", id, "sum"}) == 7);
    }
    node({"start", "cupboard", "--type", "shelf", "--durable"});
    CHECK(eventually([&] { return node({"store"})["messages"] == 0; }));
    CHECK(node({"store"})["dead_letters"] == 1);
    CHECK(node({"call", "cupboard", "sum"}) == 4);
  });
}

TEST_CASE("entities: a store of format 1 refuses them until hubctl upgrades it under running nodes") {
  with_each_store([](const NewStore& store) {
    Node node(store("shop", 1));
    node.cluster.start("b");
    node({"start", "till", "--count", "4", "--type", "counter", "--durable"});
    node({"call", "till-1", "add", R"({"by": 5})"});
    node({"erase", "till-2", "till-3"});
    for (const auto& words :
         {Words{"call", "counter/1", "get"}, Words{"send", "till-1", "add"}, Words{"messages"}})
      CHECK(has(node.refusal(words), "hubctl store upgrade"));
    CHECK(node({"store"})["format"] == 1);
    CHECK(node({"export"}).size() == 2);

    for (int again = 0; again < 2; ++again) CHECK(node({"store", "upgrade"})["format"] == 3);
    node({"send", "till-1", "add", R"({"by": 2})"});
    CHECK(node({"call", "counter/1", "get"})["total"] == 0);
    CHECK(node({"store", "purge", "--older-than", "0s"})["tombstones"] == 1);  // the latest change stays
    for (const auto* name : {"a", "b"}) node.cluster.kill(name);
    node.cluster.start("a");
    CHECK(eventually([&] {
      return node.cluster.query("a", {"call", "till-1", "get"}) == Json{{"total", 7}};
    }));
    CHECK(has(node.refusal({"lookup", "till-3"}), "no child"));
  });
}

// The cases that need the server are not listed without it, so this one reports that they are missing.
TEST_CASE("entities: PostgreSQL is installed for the tests") {
  if (is_here()) CHECK_FALSE(program("initdb").empty());
  if (!is_here() || !std::filesystem::exists(kPgbouncer))
    MESSAGE("skipped: there is no postgres, or no pgbouncer");
}

}  // namespace entities_test
