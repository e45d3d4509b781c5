// What a caller hears of a durable child whose store is away.
#include <doctest/doctest.h>

#include <memory>
#include <string>
#include <utility>

#include "transport/sim/checks/quiet_checks.hpp"
#include "transport/sim/checks/safety_checks.hpp"
#include "transport/sim/engine/sim_cluster.hpp"
#include "transport/sim/machine/sim_store.hpp"

namespace durable_client_test {

using namespace processhub;
using namespace processhub::sim;
using namespace std::chrono_literals;

TEST_CASE("durable: a caller hears within its timeout that the store is away, wherever it is") {
  ClusterOptions options;
  options.store = true;
  SimCluster cluster(options);
  SafetyChecks safety(cluster);
  QuietChecks quiet(cluster, safety);
  for (const auto* name : {"a", "b"}) cluster.add_node(name, {"a"});
  REQUIRE(quiet.settle(20s));
  cluster.start("a", {{.id = "till", .type = "ledger", .durable = true}});
  REQUIRE(quiet.settle(20s));
  cluster.add_client("at-a", {"a"});
  cluster.add_client("at-b", {"b"});
  cluster.faults().delay_min = cluster.faults().delay_max = 5ms;
  cluster.store()->away = true;
  int entries = 0;
  for (const auto timeout : {5s, 1s}) {  // the first begins before any node has noticed
    for (const std::string caller : {"at-a", "at-b", "a", "b"}) {
      const auto& call = cluster.call(caller, "till", "book", "@" + std::to_string(++entries), timeout);
      REQUIRE(cluster.run_until([&] { return call.done(); }, 10s));
      const auto error = call.error.value_or(Error{});
      CAPTURE(error.message);
      CHECK(error.code == ErrorCode::timeout);
      CHECK(error.message.find("the store has not answered for") != std::string::npos);
      // A node ends its own calls in its next turn.
      CHECK(call.completed - call.issued <= timeout + (caller.size() == 1 ? 5ms : 0ms));
      CHECK(call.completed - call.issued >= timeout - 50ms);
    }
  }
  const auto& start = cluster.start("a", {{.id = "late", .type = "ledger", .durable = true}});
  REQUIRE(cluster.run_until([&] { return start.done(); }, 60s));
  CHECK(start.started.error().message.find("the store has not answered for") != std::string::npos);
}

}  // namespace durable_client_test
