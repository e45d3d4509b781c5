// A real node whose PostgreSQL server gets far more work than it can do.
#include <doctest/doctest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "processhub/client.hpp"
#include "processhub/message.hpp"
#include "tests/live/store/postgresql_server.hpp"

namespace postgresql_overload_test {

using namespace postgresql_test;

namespace {

struct Add {
  std::int64_t by = 0;
  PROCESSHUB_FIELDS(by)
};

}  // namespace

TEST_CASE("postgresql: under overload, answered calls are stored, refused ones are not, and doctor says why" *
          doctest::skip(!is_here())) {
  const Server server;
  live::ProcessCluster cluster("probe");
  const auto file = cluster.directory().write("node.ini", "[entity.counter]\ndurable = true\n");
  cluster.set_flags({"--config", file, "--store", server.where()}, {});
  cluster.start("a");
  auto client = processhub::Client::connect({.nodes = {cluster.endpoint("a")}}).value();
  std::vector<processhub::Future<processhub::Bytes>> calls;
  const auto call = [&](std::chrono::milliseconds timeout) {
    const auto id = "counter/" + std::to_string(calls.size());
    return calls.emplace_back(client.call_raw(id, "add", processhub::encode(Add{1}), timeout));
  };
  REQUIRE(call(60s).get());
  server.sql(
      "CREATE FUNCTION slowly() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(0.001); RETURN "
      "NULL; END';"
      "CREATE TRIGGER slowly AFTER INSERT OR UPDATE ON processhub_entities FOR EACH ROW EXECUTE FUNCTION "
      "slowly()");
  REQUIRE(eventually(
      [&] {
        for (int i = 0; i < 1'000; ++i) static_cast<void>(call(8s));
        const auto result = call(200ms).get();
        return !result && result.error().code == processhub::ErrorCode::overloaded && calls.size() > 6'000;
      },
      60s));
  CHECK(eventually([&] {
    return live::run_program({live::program_path("zmq-monitor"), cluster.endpoint("a"), "doctor"})
               .out.find("store_overloaded") != std::string::npos;
  }));

  for (auto& one : calls) static_cast<void>(one.get());
  REQUIRE(call(60s).get());
  const auto stored = '\n' + server.sql("SELECT id FROM processhub_entities WHERE revision > 0");
  int wrong = 0;
  for (std::size_t number = 0; number < calls.size(); ++number) {
    const auto result = calls[number].get();
    const bool is_stored = stored.find("\ncounter/" + std::to_string(number) + '\n') != std::string::npos;
    if (result ? !is_stored : is_stored && result.error().code == processhub::ErrorCode::overloaded) ++wrong;
  }
  CHECK(wrong == 0);
  CHECK(server.sql("SELECT number FROM processhub_leases") == "1\n");
}

}  // namespace postgresql_overload_test
