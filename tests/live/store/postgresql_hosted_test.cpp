// PostgreSQL as a provider runs it: a role with few rights, TLS, a pooler on each machine, and limits that
// end a session.
#include <doctest/doctest.h>

#include <filesystem>
#include <string>
#include <vector>

#include "tests/live/store/either_store.hpp"
#include "tests/live/support/tcp_relay.hpp"
#include "tests/support/transaction_histories.hpp"

namespace postgresql_hosted_test {

using namespace postgresql_test;

namespace {

/// Returns the file of a self-signed certificate for `host`. Its key is NAME.key.
std::string write_certificate(const std::filesystem::path& folder, const std::string& name,
                              const std::string& host) {
  const std::string file = folder / name;
  REQUIRE(live::run_program({find_on_path("openssl"), "req", "-x509", "-newkey", "ec", "-pkeyopt",
                             "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=" + host, "-keyout",
                             file + ".key", "-out", file + ".crt"})
              .exit == 0);
  return file + ".crt";
}

/// A function for triggers, which runs `action` in the first `count` of its calls.
std::string failing(const std::string& returns, int count, const std::string& action) {
  return "DROP SEQUENCE IF EXISTS calls; CREATE SEQUENCE calls; CREATE OR REPLACE FUNCTION fail() RETURNS " +
         returns + " LANGUAGE plpgsql AS $$ BEGIN IF nextval('calls') <= " + std::to_string(count) +
         " THEN " + action + "; END IF; " + (returns == "trigger" ? "RETURN NULL; " : "") + "END $$; ";
}
constexpr const char* kEndSession = "PERFORM pg_terminate_backend(pg_backend_pid()), pg_sleep(9)";

/// Retries as StoreThread does.
store::Answer insist(StoreUser& node, const store::Request& request) {
  for (int attempt = 0; attempt < 2; ++attempt) {
    auto answers = node.attempt({request});
    if (answers) return answers->at(0);
    CHECK(answers.error().code == processhub::ErrorCode::unknown);
  }
  return node.ask_any(request);
}

store::Import import_of_one_message(std::uint64_t name) {
  return {std::make_shared<const store::Contents>(
      store::Contents{.name = name, .messages = {message_to("e/1")}})};
}

}  // namespace

TEST_CASE("postgresql: a role that owns only a schema works with verify-full and a password file" *
          doctest::skip(!is_here() || find_on_path("openssl").empty())) {
  Server server;
  const auto endpoint = live::own_endpoint().substr(std::string_view("tcp://").size());
  const auto host = endpoint.substr(0, endpoint.find(':'));
  const live::TempDir own;
  const auto trusted = write_certificate(server.folder(), "server", host);
  server.add_database("shop");
  REQUIRE(server
              .sql("CREATE ROLE app LOGIN PASSWORD 's3cret'; REVOKE ALL ON DATABASE shop FROM PUBLIC; "
                   "GRANT CONNECT ON DATABASE shop TO app; REVOKE ALL ON SCHEMA public FROM PUBLIC; "
                   "CREATE SCHEMA hub AUTHORIZATION app",
                   server.where("shop"))
              .ends_with("CREATE SCHEMA\n"));
  server.restart_with_tls(host, endpoint.substr(host.size() + 1));
  const auto passfile = own.write("passwords", endpoint + ":shop:app:s3cret\n");
  std::filesystem::permissions(passfile, std::filesystem::perms::owner_read);
  const auto address = [&](const std::string& root, const std::string& passwords) {
    return "postgresql://app@" + endpoint +
           "/shop?options=-csearch_path%3Dhub&sslmode=verify-full&sslrootcert=" + root +
           "&passfile=" + passwords;
  };
  const auto refusal = [](const std::string& where) {
    return store::check_postgresql(where, "probe").error().message;
  };
  CHECK(refusal(address(write_certificate(own.path(), "other", host), passfile)).find("certificate") !=
        std::string::npos);
  CHECK(refusal(address(trusted, own.path() / "none")).find("password") != std::string::npos);

  const auto where = address(trusted, passfile);
  live::ProcessCluster cluster("probe");
  const auto config = own.write("node.ini", "[entity.counter]\ndurable = true\n");
  cluster.set_flags({"--config", config, "--store", where}, {});
  for (int total = 1; total <= 2; ++total) {
    cluster.start("a");
    REQUIRE(cluster.ask("a", {"ensure", "till", "--type", "counter", "--durable"}).exit == 0);
    for (const auto* id : {"till", "counter/1"})
      CHECK(cluster.query("a", {"--timeout", "60s", "call", id, "add", R"({"by": 1})"}).at("total") == total);
    CHECK(cluster.ask("a", {"export"}).out.find("counter/1") != std::string::npos);
    CHECK(cluster.terminate("a") == 0);
  }
  CHECK(server.sql("SELECT DISTINCT schemaname, tableowner FROM pg_tables WHERE tablename LIKE 'processhub%'",
                   server.where("shop")) == "hub|app\n");

  server.sql("DROP SCHEMA hub CASCADE; CREATE SCHEMA hub AUTHORIZATION app", server.where("shop"));
  check_transaction_histories(*store::open_postgresql(where, "probe").value(), 300, 3);
}

TEST_CASE("postgresql: a node finds the new primary behind the pooler of each machine" *
          doctest::skip(!has_pgbouncer())) {
  for (const std::string fate : {"dies", "hangs", "becomes a standby"}) {
    CAPTURE(fate);
    Server first;
    const Server second;
    const auto first_pooler = first.add_pooler();
    const auto second_pooler = second.add_pooler();
    second.sql("UPDATE processhub_about SET value = '" +
               store::check_postgresql(first.where(), "probe").value() + "' WHERE name = 'store'");
    second.set("default_transaction_read_only", "on");
    // A pooler repeats what the server has reported to its first connection.
    REQUIRE(eventually([&] { return first.sql("SELECT 1", first.where() + kPooled) == "1\n"; }));
    REQUIRE(eventually([&] { return second.sql("SELECT 1", second.where() + kPooled) == "1\n"; }));
    const auto where =
        first.where() + "," + second.folder().string() + kPooled + "&target_session_attrs=read-write";
    StoreUser node(where);

    if (fate == "dies") first.stop();
    if (fate == "hangs") first.pause();
    if (fate == "becomes a standby") first.set("default_transaction_read_only", "on");
    second.sql("ALTER SYSTEM RESET default_transaction_read_only");
    second.sql("SELECT pg_reload_conf()");
    REQUIRE(eventually(
        [&] {
          return node.attempt({store::Look{0, node.id}}).ok() &&
                 second.sql("SELECT count(*) FROM processhub_nodes") == "1\n";
        },
        90s));
    if (fate == "becomes a standby") CHECK(store::open_postgresql(where, "probe").ok());
  }
}

TEST_CASE("postgresql: an import survives one failure, and ends with the cause of the second" *
          doctest::skip(!is_here())) {
  const Server server;
  StoreUser node(server.where());
  server.sql(failing("trigger", 0, "NULL") +
             "CREATE CONSTRAINT TRIGGER at_commit AFTER INSERT ON processhub_messages INITIALLY DEFERRED FOR "
             "EACH ROW "
             "EXECUTE FUNCTION fail()");
  const std::vector<std::pair<std::string, std::string>> causes{
      {kEndSession, "terminating connection"},
      {"RAISE 'no room' USING ERRCODE = 'disk_full'", "no room"},
      {"RAISE 'a constraint' USING ERRCODE = 'check_violation'", "a constraint"}};
  for (const auto& [action, cause] : causes) {
    server.sql(failing("trigger", 99, action));
    const auto why = get<store::Rejected>(insist(node, import_of_one_message(1))).why;
    CHECK_MESSAGE(why.find(cause) != std::string::npos, why);
    CHECK(server.sql("SELECT count(*) FROM processhub_messages") == "0\n");
  }
  server.sql(failing("trigger", 1, kEndSession));
  CHECK(outcome_of(insist(node, import_of_one_message(2))) == Outcome::done);

  // Both attempts fail, and yet the import is stored.
  const auto holder = server.hold("LOCK processhub_messages IN ROW EXCLUSIVE MODE");
  CHECK(outcome_of(insist(node, import_of_one_message(2))) == Outcome::done);
}

TEST_CASE("postgresql: an import behind pgbouncer in statement mode ends with the cause" *
          doctest::skip(!has_pgbouncer())) {
  const EitherStore pooled(Database::pgbouncer);
  StoreUser node(pooled.open());
  const auto why = get<store::Rejected>(insist(node, import_of_one_message(1))).why;
  CHECK_MESSAGE(why.find("statement pooling") != std::string::npos, why);
}

TEST_CASE("postgresql: an upgrade whose session is always ended fails with the cause" *
          doctest::skip(!is_here())) {
  const Server server;
  const auto where = add_store(server, 2);
  StoreUser node(where);
  server.sql(failing("event_trigger", 2, kEndSession) +
                 "CREATE EVENT TRIGGER fail ON ddl_command_start EXECUTE FUNCTION fail()",
             where);
  const auto failure = store::answer_to<store::Upgrade>(insist(node, store::Upgrade{})).failure;
  CHECK_MESSAGE(failure.find("terminating connection") != std::string::npos, failure);
  CHECK(node.ask(store::Upgrade{}).outcome == Outcome::done);
}

TEST_CASE("postgresql: a batch that meets transaction_timeout is refused, so that it is halved" *
          doctest::skip(!is_here())) {
  const Server server;
  StoreUser node(server.where());
  server.sql(failing("trigger", 1, "RAISE 'too long' USING ERRCODE = '25P04'") +
             "CREATE TRIGGER fail AFTER INSERT ON processhub_messages EXECUTE FUNCTION fail()");
  CHECK(node.attempt({node.send("e/1")}).error().code == processhub::ErrorCode::refused);
}

}  // namespace postgresql_hosted_test
