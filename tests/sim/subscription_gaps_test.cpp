// When a node that lacks a durable subscription confirms publications again.
#include "core/api/publishing.hpp"
#include "tests/sim/promises/probe_cluster.hpp"

namespace subscription_gaps_test {

using namespace probe_cluster;

TEST_CASE(
    "durable subscriptions: a refusal ends when the member is forgotten, or returns without the section") {
  ProbeCluster lab({.nodes = {"a", "b"}});
  const auto confirm = [&] {
    const auto request = publish_request("sales", "append", encode(Append{"x"}), false, {}).value();
    return lab.outcome(
        lab.cluster.call("a", std::string(kPublishId), std::string(kPublishMessage), request, 5s));
  };
  lab.cluster.add_node("c", {"a"}, {}, [](HubConfig& config) {
    config.subscriptions.push_back({"sales", "sales", "append", "entity/all"});
  });
  lab.cluster.run_for(5s);
  CHECK(confirm() == "refused");
  lab.cluster.crash("c");
  lab.cluster.run_for(30s);
  CHECK(confirm() == "refused");
  SUBCASE("forgotten") { REQUIRE(lab.outcome(lab.cluster.forget("a", "c")) == "ok"); }
  SUBCASE("restarted") { lab.cluster.add_node("c", {"a"}); }
  lab.cluster.run_for(5s);
  CHECK(confirm() == "ok");
}

}  // namespace subscription_gaps_test
