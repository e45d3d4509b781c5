// Upgrades of the PostgreSQL stores that the releases wrote, and of the server's functions.
#include <doctest/doctest.h>

#include <fstream>
#include <future>
#include <sstream>
#include <string>

#include "tests/live/store/postgresql_node.hpp"
#include "tests/support/folders.hpp"

namespace postgresql_upgrade_test {

using namespace postgresql_test;

namespace {

/// It has the child `till` and a tombstone. Format 2 also has `shelf/1` with one entry, a dead letter, and
/// two messages for `nobody`, one of them with a delay.
std::string restore_release(const Server& server, std::uint32_t format) {
  const auto name = "release" + std::to_string(format);
  std::ostringstream dump;
  dump << std::ifstream(folders::source() + "/tests/compat/postgresql-" + std::to_string(format) + ".sql")
              .rdbuf();
  server.add_database(name);
  server.sql("CREATE ROLE node LOGIN");
  dump << "GRANT ALL ON ALL TABLES IN SCHEMA public TO node; DELETE FROM public.processhub_nodes; "
          "ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC";
  REQUIRE(server.begin_sql(dump.str(), server.where(name)).wait_exit(60s) == 0);
  return server.where(name);
}

std::string stored_contents(StoreUser& node) {
  std::ostringstream out;
  for (const auto& read : Batch{store::Read{}, store::ListEntities{"", "", 9, true}, store::ListEntries{}})
    out << store::answer_text(read, node.ask_any(read)).substr(1);  // without the outcome
  for (const bool dead : {false, true}) {
    for (const auto& m : node.ask(store::ListMessages{dead, "", 0, 9}).messages)
      out << m.receiver << m.number << m.tag << m.body << m.delay << m.sent << m.error;
  }
  return out.str();
}

/// The server crashes when the upgrade has done nearly all of its work.
void interrupt_upgrade(const Server& server, const std::string& where) {
  StoreUser owner(where);
  server.sql(
      "CREATE FUNCTION stall() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(600); END'; "
      "CREATE EVENT TRIGGER stall ON ddl_command_end WHEN TAG IN ('CREATE TRIGGER') EXECUTE FUNCTION stall()",
      where);
  auto upgrade = std::async(std::launch::async, [&] { return owner.attempt({store::Upgrade{}}); });
  REQUIRE(eventually([&] { return server.has_session("PgSleep"); }));
  ::kill(std::stoi(server.sql("SELECT pid FROM pg_stat_activity WHERE wait_event = 'PgSleep'")), SIGKILL);
  CHECK_FALSE(upgrade.get().ok());
  REQUIRE(eventually(
      [&] {
        return server.sql("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'") == "0\n";
      },
      60s));
  server.sql("DROP EVENT TRIGGER stall", where);
}

}  // namespace

TEST_CASE("postgresql: the store of each release is upgraded as a whole or not at all" *
          doctest::skip(!is_here())) {
  const Server server;
  for (const std::uint32_t format : {1U, 2U}) {
    CAPTURE(format);
    const auto where = restore_release(server, format);
    StoreUser first(where + kAsNode);
    const auto before = stored_contents(first);
    REQUIRE(before.find(" till ") != std::string::npos);
    CHECK(first.ask(store::Upgrade{}).outcome == Outcome::unknown);  // its role owns nothing
    interrupt_upgrade(server, where);
    StoreUser node(where + kAsNode, "b");
    CHECK(node.poll().format == format);
    CHECK(stored_contents(node) == before);

    StoreUser owner(where);
    node.poll();
    CHECK(owner.ask(store::Upgrade{}).outcome == Outcome::taken);
    REQUIRE(owner.ask(store::Upgrade{{node.id}}).outcome == Outcome::done);
    CHECK(stored_contents(node) == before);
    const auto totals = node.poll().totals.value_or(store::Totals{});
    CHECK(totals.entities == format - 1);
    CHECK(totals.messages == 2 * (format - 1));
    CHECK(totals.dead_letters == format - 1);
    node.renew();
    const auto revision = node.ask(store::Activate{node.entity("shelf/1")}).revision;
    CHECK(node.ask(node.commit("shelf/1", revision + 1, {.sent = {message_to("nobody")}})).outcome ==
          Outcome::done);
    CHECK(node.ask(store::ReadInbox{"nobody"}).messages.at(totals.messages).tag == "tag");
    CHECK(node.ask(store::claim(1, "new", store::gen(1))).outcome == Outcome::done);
  }
}

TEST_CASE("postgresql: a running node follows an upgrade before its next poll, and one of 0.2 cannot write" *
          doctest::skip(!is_here())) {
  const Server server;
  const auto where = restore_release(server, 2);
  StoreUser node(where + kAsNode);
  StoreUser tool(where + kAsNode, "b");
  const auto* old_save = "SELECT count(*) FROM processhub_write('{}', '{}', '{}', '{}', '{}', 'a', 1, 2)";
  CHECK(server.sql(old_save, where) == "0\n");
  REQUIRE(StoreUser(where, "c").ask(store::Upgrade{}).outcome == Outcome::done);
  CHECK(server.sql(old_save, where).empty());
  CHECK(node.ask(node.send("e/1", 9, 1)).outcome == Outcome::done);
  CHECK(node.ask(store::ReadInbox{"e/1"}).messages.empty());
  CHECK(tool.ask(store::Resolve{"tag"}).outcome == Outcome::done);
}

TEST_CASE("postgresql: an upgrade beside an open reader names it, and waits for no lock" *
          doctest::skip(!is_here())) {
  const Server server;
  const auto where = add_store(server, 2);
  StoreUser owner(where);
  const auto reader = server.hold("SELECT FROM processhub_messages", where);
  const auto refused = owner.ask(store::Upgrade{});
  REQUIRE(refused.outcome == Outcome::unknown);
  CHECK(refused.failure.starts_with("its tables are locked by pid "));  // and not with a lock timeout
  CHECK(refused.failure.find("(psql)") != std::string::npos);
  server.end_sessions("PgSleep");
  CHECK(owner.ask(store::Upgrade{}).outcome == Outcome::done);
}

TEST_CASE("postgresql: the owner replaces the functions of format 3 if their revision is lower" *
          doctest::skip(!is_here())) {
  const Server server;
  const auto where = add_store(server, 3);
  const auto* revision = "SELECT obj_description('processhub_commit'::regproc, 'pg_proc')";
  const auto current = server.sql(revision, where);
  const auto after_start = [&](const std::string& stored, const std::string& address) {
    server.sql("COMMENT ON FUNCTION processhub_commit IS '" + stored + "'", where);
    REQUIRE(store::open_postgresql(address, "probe").ok());
    return server.sql(revision, where);
  };
  CHECK(after_start("rules 0", where + kAsNode) == "rules 0\n");
  CHECK(after_start("rules 0", where) == current);
  CHECK(after_start("rules 999", where) == "rules 999\n");
}

}  // namespace postgresql_upgrade_test
