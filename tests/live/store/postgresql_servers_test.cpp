// PostgreSQL as it is run: with standbys, proxies, poolers, other settings, and other sessions beside ours.
#include <doctest/doctest.h>

#include <filesystem>
#include <future>
#include <string>
#include <vector>

#include "tests/live/store/postgresql_node.hpp"
#include "tests/support/transaction_histories.hpp"

namespace postgresql_servers_test {

using namespace postgresql_test;

namespace {

template <class T>
bool is_ready(const std::future<T>& future) {
  return future.wait_for(0s) == std::future_status::ready;
}

/// Each of them is `done`, and changes nothing when it is repeated.
Batch every_write(StoreUser& node, std::uint32_t format) {
  const auto spec = store::bytes("spec");
  Batch all{store::claim(1, "ada", store::gen(1)),
            store::Save{store::uid(1), store::gen(1), 1, spec},
            store::Edit{store::uid(1), spec},
            store::Edit{store::uid(1), store::bytes(store::with_spec_version("spec", 1))},
            store::Renew{store::uid(1), store::uid(2), spec},
            store::Erase{store::uid(2), "ada", spec},
            store::PutNote{"a/note", "text"},
            store::PutNote{"no/note", ""}};
  if (format >= 2)
    all.insert(
        all.end(),
        {store::Import{std::make_shared<const store::Contents>(store::Contents{7})},
         store::KeepTombstone{store::uid(2)}, store::Activate{node.entity("e/1")}, node.commit("e/1", 1),
         node.send("e/1"), store::Postpone{"e/1", {1, "tag"}, 1, 0, "why", true}, store::Resolve{"tag"},
         store::Release{node.entity("e/1")}, store::Purge{}, store::KeepLease{{}, 0, {node.lease}}});
  all.emplace_back(store::Upgrade{});
  return all;
}

}  // namespace

TEST_CASE("postgresql: a retry that finds its work done waits for the synchronous standby" *
          doctest::skip(!is_here())) {
  const Server server;
  server.set("autovacuum", "off");
  server.set("synchronous_commit", "local");
  server.set("synchronous_standby_names", "nobody");
  for (std::uint32_t format = 1; format <= store::kLatestFormat; ++format) {
    const auto where = add_store(server, format);
    StoreUser first(where);
    const auto other =
        store::open_postgresql(where + kAsNode + "&options=-csynchronous_commit%3Don", "probe");
    for (auto request : every_write(first, format)) {
      INFO("format " << format << ", kind " << request.index());
      REQUIRE(outcome_of(first.ask_any(request)) == Outcome::done);
      store::stamp(request, first.batches);
      REQUIRE(other.value()->carry_out({store::ReadNotes{}}).ok());  // connecting waits for no standby
      auto retry = std::async(std::launch::async, [&] { return other.value()->carry_out({request}); });
      CHECK(eventually([&] {
        server.sql("SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'");
        return is_ready(retry);
      }));
      const auto answer = retry.get();
      REQUIRE_FALSE(answer.ok());
      CHECK(answer.error().message.find("synchronous replication") != std::string::npos);
    }
  }
}

TEST_CASE("postgresql: a node leaves a server that hangs when the same address leads to another" *
          doctest::skip(!is_here())) {
  Server first;
  const Server second;
  const live::TempDir folder;
  const auto address = folder.path() / "primary";
  std::filesystem::create_symlink(first.folder(), address);
  StoreUser node("postgresql://hub@/postgres?host=" + address.string());
  second.sql("UPDATE processhub_about SET value = '" + node.backend->id() + "' WHERE name = 'store'");
  first.pause();
  std::filesystem::remove(address);
  std::filesystem::create_symlink(second.folder(), address);
  CHECK(node.attempt({store::Look{0, node.id}}).error().message.starts_with("the server hangs"));
  node.poll();
  CHECK(second.sql("SELECT count(*) FROM processhub_nodes") == "1\n");
}

TEST_CASE("postgresql: it writes at READ COMMITTED whatever the default is" * doctest::skip(!is_here())) {
  const Server server;
  server.set("default_transaction_isolation", "serializable");
  REQUIRE(server
              .sql(R"sql(
CREATE FUNCTION check_level() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN ASSERT current_setting('transaction_isolation') = 'read committed'; RETURN NULL; END $$;
DO $$ DECLARE t text; BEGIN FOR t IN SELECT relname FROM pg_stat_user_tables LOOP
  EXECUTE format('CREATE TRIGGER level AFTER INSERT OR UPDATE OR DELETE ON %I EXECUTE FUNCTION check_level()', t);
END LOOP; END $$)sql")
              .ends_with("DO\n"));
  StoreUser node(server.where());
  node.poll();
  for (const auto& request : every_write(node, store::kLatestFormat))
    CHECK(outcome_of(node.ask_any(request)) == Outcome::done);
}

TEST_CASE("postgresql: a role without privileges tells a reset of the statistics from a crash" *
          doctest::skip(!is_here())) {
  const Server server;
  StoreUser node(add_store(server, store::kLatestFormat) + kAsNode);
  const auto before = node.poll().server;
  server.sql("SELECT pg_stat_reset(), pg_stat_reset_shared('bgwriter')");
  CHECK(node.poll().server == before);
  REQUIRE(::kill(std::stoi(server.sql("SELECT pid FROM pg_stat_activity WHERE usename = 'node'")), SIGKILL) ==
          0);
  REQUIRE_FALSE(node.attempt({store::ReadNotes{}}).ok());
  REQUIRE(eventually([&] { return node.attempt({store::ReadNotes{}}).ok(); }, 60s));
  CHECK(node.poll().server != before);
}

TEST_CASE("postgresql: a start refuses sequences that are behind, and prints their repair" *
          doctest::skip(!is_here())) {
  const Server server;
  for (const std::uint32_t format : {2U, 3U}) {
    const auto where = add_store(server, format);
    StoreUser node(where);
    node.ask_all({store::Activate{node.entity("e/1")}, node.commit("e/1", 1, {.entries = {{1, "k", "v"}}}),
                  node.send("e/1")});
    node.ask(store::KeepLease{{}, 0, {node.lease}});  // only the entity's row has its number now
    for (const std::string table : {"messages", "leases", "entry_sets"}) {
      INFO("format " << format << ", " << table);
      server.sql("ALTER TABLE processhub_" + table + " ALTER number RESTART", where);
      const auto checked = store::check_postgresql(where, "probe");
      REQUIRE_FALSE(checked.ok());
      CHECK_FALSE(store::open_postgresql(where + kAsNode, "probe").ok());
      server.sql("ALTER TABLE processhub_" + table + " ALTER number RESTART", where);
      server.sql(checked.error().message.substr(checked.error().message.find("SELECT")), where);
      CHECK(store::open_postgresql(where, "probe").ok());
      CHECK(store::open_postgresql(where + kAsNode, "probe").ok());
    }
  }
}

TEST_CASE("postgresql: each locked row gets a verdict, and the rest of the batch is done" *
          doctest::skip(!is_here())) {
  const Server server;
  for (std::uint32_t format = 1; format <= store::kLatestFormat; ++format) {
    CAPTURE(format);
    const auto where = add_store(server, format);
    StoreUser node(where + kAsNode);
    node.ask_all({store::claim(1, "locked", store::gen(1)), store::claim(2, "free", store::gen(1))});
    const auto record = store::bytes("r");
    Batch batch{store::Save{store::uid(1), store::gen(1), 1, record},
                store::Erase{store::uid(1), "locked", record}, store::claim(3, "locked", store::gen(1)),
                store::Save{store::uid(3), store::gen(1), 1, record}};
    Batch free{store::Save{store::uid(2), store::gen(1), 1, record}};
    std::string locks = "SELECT FROM processhub_children WHERE id = 'locked' FOR UPDATE";
    if (format >= 2) {
      const store::Changes entry{.entries = {{1, "k", "v"}}};
      for (const auto* id : {"e/row", "e/message", "e/entry", "e/free"})
        node.ask(store::Activate{node.entity(id)});
      node.ask_all({node.send("e/message"), node.commit("e/entry", 1, entry)});
      batch.insert(batch.end(),
                   {node.commit("e/row", 1), node.commit("e/message", 1, {.taken = {{1, "tag"}}}),
                    node.commit("e/entry", 2, entry), store::Release{node.entity("e/entry")}});
      free.insert(free.end(), {node.commit("e/free", 1), node.send("e/row")});
      locks +=
          "; SELECT FROM processhub_entities, processhub_messages, processhub_entries WHERE id = 'e/row' FOR "
          "SHARE";
    }
    const auto locked = batch.size();
    batch.insert(batch.end(), free.begin(), free.end());
    const auto holder = server.hold(locks, where);
    for (int attempt = 0; attempt < 3; ++attempt)
      for (std::size_t i = 0; const auto& answer : node.ask_all(batch))
        CHECK(outcome_of(answer) == (i++ < locked ? Outcome::locked : Outcome::done));
    server.end_sessions("PgSleep");
    for (const auto& answer : node.ask_all(batch)) CHECK(outcome_of(answer) == Outcome::done);
    std::ifstream log(server.folder() / "log");
    std::uint32_t waits = 0;
    for (std::string line; std::getline(log, line);) waits += line.ends_with("due to lock timeout") ? 1 : 0;
    CHECK(waits == format);  // one for each store
  }
}

TEST_CASE("postgresql: a lease is renewed beside a running batch, or in format 2 after it" *
          doctest::skip(!is_here())) {
  const Server server;
  for (const std::uint32_t format : {2U, 3U}) {
    const auto where = add_store(server, format);
    const StoreUser node(where + kAsNode);
    const auto leases = node.backend->open_for_leases();
    const Batch renewal{store::KeepLease{node.id, node.lease}};
    const auto batch =
        server.hold("SELECT processhub_fence(" + std::to_string(node.lease) + ", 9, 'a', 1)", where);
    auto renewed = std::async(std::launch::async, [&] { return leases->carry_out(renewal); });
    const auto* waiting = "SELECT pid FROM pg_locks WHERE waitstart < now() - interval '300 ms'";
    CHECK(eventually([&] { return format == 2 ? !server.sql(waiting).empty() : is_ready(renewed); }));
    server.end_sessions("PgSleep");
    CHECK(store::answer_to<store::KeepLease>(renewed.get().value().at(0)).lease == node.lease);

    server.sql(
        "UPDATE processhub_about SET value = 'other' WHERE name = 'store'; DELETE FROM processhub_leases",
        where);
    CHECK_FALSE(node.backend->open_for_leases()->carry_out(renewal).ok());
    CHECK(server.sql("SELECT count(*) FROM processhub_leases", where) == "0\n");
  }
}

TEST_CASE("postgresql: a node that stalls in the middle of a batch loses its locks" *
          doctest::skip(!is_here())) {
  const Server server;
  StoreUser stalled(server.where(), "b");
  stalled.ask_all({store::Activate{stalled.entity("e/1")},
                   stalled.commit("e/1", 1, {.entries = {{1, "k", processhub::Bytes(3U << 20, 'v')}}})});
  Batch unread{stalled.commit("e/1", 2), store::ReadEntries{stalled.entity("e/1")}};
  store::stamp(unread[0], 9);
  REQUIRE(stalled.backend->send_ahead(unread));
  REQUIRE(eventually([&] { return server.has_session("ClientWrite"); }));
  StoreUser node(server.where());
  node.ask(store::KeepLease{node.id, node.lease, {stalled.lease}});
  CHECK(eventually([&] { return node.poll(), !server.has_session("ClientWrite"); }, 60s));
  CHECK(node.ask(store::Activate{node.entity("e/1")}).revision == 1);
}

TEST_CASE("postgresql: a poll names an old snapshot once it keeps many handled messages" *
          doctest::skip(!is_here())) {
  const Server server;
  const auto where = add_store(server, store::kLatestFormat);
  StoreUser node(where + kAsNode);
  const auto report = server.hold("BEGIN ISOLATION LEVEL REPEATABLE READ", where);
  for (int polls = 0; polls < 5; ++polls) CHECK(node.poll().findings.empty());
  node.ask_all({store::Activate{node.entity("e/1")},
                node.commit("e/1", 1, {.sent = std::vector(5'000, message_to("e/2"))})});
  server.sql("DELETE FROM processhub_messages", where);
  REQUIRE(eventually([&] { return !node.poll().findings.empty(); }));
  CHECK(node.poll().findings.at(0).text.find("(psql)") != std::string::npos);
  server.end_sessions("PgSleep");
  CHECK(node.poll().findings.empty());
}

TEST_CASE("postgresql: the size of a large inbox stays exact while several sessions change it" *
          doctest::skip(!is_here())) {
  const Server server;
  StoreUser sender(server.where(), "b");
  const auto check_size = [&](std::uint64_t size, std::uint64_t delay = 0) {  // and adds one
    CHECK(sender.ask(sender.send("e/1", size, delay)).outcome == Outcome::full);
    CHECK(sender.ask(sender.send("e/1", size + 1, delay)).outcome == Outcome::done);
  };
  {
    StoreUser node(server.where());
    node.ask_all({store::Activate{node.entity("e/1")},
                  node.commit("e/1", 1, {.sent = std::vector(100, message_to("e/1"))})});
    check_size(100);
    node.ask(node.commit("e/1", 2,
                         {.sent = std::vector(50, message_to("e/1", 1)), .taken = {{1, "tag"}, {2, "tag"}}}));
    check_size(99);
    check_size(150, 1);
    node.ask_all(
        {store::Postpone{"e/1", {3, "tag"}, 1, 0, "", true}, store::DeliverDue{all_partitions(), 20}});
    check_size(119);
    node.ask(node.commit("e/1", 3, {.drops_delayed_below = store::kLastNumber}));
    check_size(120, 1);
  }
  server.sql("DELETE FROM processhub_messages WHERE number = 50");
  check_size(119);
  sender.ask_all({store::Purge{0, 0}, store::Purge{0, 0}});
  CHECK(server.sql("SELECT count(*) FROM processhub_inbox_sizes") == "0\n");
  check_size(120);
  CHECK(sender.poll().totals.value_or(store::Totals{}).messages == 121);
}

TEST_CASE("postgresql: a locked delayed message holds up the later ones of its receiver alone" *
          doctest::skip(!is_here())) {
  const Server server;
  StoreUser node(server.where());
  node.ask_all({node.send("e/1", 9, 1), node.send("e/1", 9, 1), node.send("e/2", 9, 1)});
  const auto holder = server.hold("SELECT FROM processhub_delayed_messages WHERE number = 1 FOR UPDATE");
  const store::DeliverDue deliver{all_partitions(), 2};  // the messages for e/1 fill a page
  CHECK(node.ask(deliver).ids == std::vector<std::string>{"e/2"});
  CHECK_FALSE(node.ask(deliver).more);
  REQUIRE(eventually([&] { return !node.poll().findings.empty(); }));
  CHECK(node.poll().findings.at(0).text.ends_with("(psql)"));
  server.end_sessions("PgSleep");
  CHECK(node.poll().findings.empty());
  node.ask(deliver);
  CHECK(node.ask(store::ReadInbox{"e/1"}).messages.size() == 2);
}

TEST_CASE("postgresql: a sent stop discards the earlier delayed messages that wait behind it" *
          doctest::skip(!is_here())) {
  const Server server;
  StoreUser node(server.where());
  store::check_late_stops({[&](const store::Request& request) { return node.ask_any(request); }});
}

TEST_CASE("postgresql: a stop whose delayed messages are locked gets a verdict of its own" *
          doctest::skip(!is_here())) {
  const Server server;
  StoreUser node(server.where());
  node.ask_all({node.send("e/due", 9, 1), node.send("e/due"), node.send("e/1", 9, store::kRetention),
                node.send("child", 9, store::kRetention)});
  node.ask_all({store::Activate{node.entity("e/due")}, store::Activate{node.entity("e/1")},
                store::Activate{node.entity("e/free")}, store::claim(1, "child", store::gen(1)),
                store::DeliverDue{all_partitions(), 9}});
  const auto holder = server.hold(
      "SELECT FROM processhub_delayed_messages, processhub_messages WHERE delayed_as = 1 FOR UPDATE");
  const store::Changes stop{.drops_delayed_below = store::kLastNumber};
  const auto answers = node.ask_all({node.commit("e/free", 1, stop), node.commit("e/1", 1, stop),
                                     node.commit("e/due", 1, {.drops_delayed_below = 2}),
                                     store::Erase{store::uid(1), "child", store::bytes("spec")}});
  for (std::size_t at = 0; at < answers.size(); ++at)
    CHECK(outcome_of(answers[at]) == (at == 0 ? Outcome::done : Outcome::locked));
}

TEST_CASE("postgresql: the counts of messages are exact after TRUNCATE" * doctest::skip(!is_here())) {
  const Server server;
  StoreUser node(server.where());
  for (int round = 0; round < 2; ++round) {
    for (int n = 0; n < 40; ++n) CHECK(node.ask(node.send("e/1", 40)).outcome == Outcome::done);
    node.ask(node.send("e/2", 9, store::kRetention));
    const auto totals = node.poll().totals.value_or(store::Totals{});
    CHECK(totals.messages == 40);
    CHECK(totals.delayed == 1);
    server.sql("TRUNCATE processhub_messages, processhub_delayed_messages");
  }
}

TEST_CASE("postgresql: tables that are read together get smaller pages, and lose no entry" *
          doctest::skip(!is_here())) {
  const Server server;
  StoreUser node(server.where());
  store::Changes changes;
  for (int n = 0; n < 1'000; ++n)
    changes.entries.push_back({1, std::to_string(n), processhub::Bytes(n < 3 ? 400'000 : 1, 'v')});
  node.ask_all({store::Activate{node.entity("e/all")}, node.commit("e/all", 1, changes)});
  Batch reads{store::ReadEntries{node.entity("e/all")}};
  for (int n = 0; n < 300; ++n) reads.emplace_back(store::ReadEntries{node.entity("e/" + std::to_string(n))});
  std::vector<std::size_t> pages;
  for (bool more = true; more;) {
    const auto page = store::answer_to<store::ReadEntries>(node.ask_all(reads).at(0));
    pages.push_back(page.entries.size());
    reads[0] = store::ReadEntries{node.entity("e/all"), 1, page.entries.at(pages.back() - 1).key};
    more = page.more;
  }
  CHECK(pages == std::vector<std::size_t>{1, 1, 111, 526, 361});
}

TEST_CASE("postgresql: formats 2 and 3 answer as the rules do behind pgbouncer in statement mode" *
          doctest::skip(!is_here() || !std::filesystem::exists(kPgbouncer))) {
  const Server server;
  const auto pooler = server.add_pooler();
  REQUIRE(eventually([&] { return store::open_postgresql(server.where() + kPooled, "probe").ok(); }));
  for (const std::uint32_t format : {2U, 3U}) {
    const auto where = add_store(server, format);
    constexpr bool kImports = false;  // an import is a transaction block, which this mode refuses
    check_transaction_histories(*store::open_postgresql(where + kPooled, "probe").value(), 1'000, 1,
                                kImports);
    StoreUser node(where + kPooled, "c");
    node.ask(store::Activate{node.entity("locked/1")});
    const auto holder = server.hold("SELECT FROM processhub_entities FOR UPDATE", where);
    CHECK(outcome_of(node.ask_any(node.commit("locked/1", 1))) == Outcome::locked);
    server.end_sessions("PgSleep");
  }
}

TEST_CASE("postgresql: a role that owns nothing gets the same answers, also from published tables" *
          doctest::skip(!is_here())) {
  const Server server;
  const auto where = add_store(server, store::kLatestFormat);
  server.sql("CREATE PUBLICATION everything FOR ALL TABLES", where);
  check_transaction_histories(*store::open_postgresql(where + kAsNode, "probe").value(), 1'000, 2);
}

}  // namespace postgresql_servers_test
