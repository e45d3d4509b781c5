#include "core/protocol/cluster_options.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

namespace cluster_options_test {

using namespace processhub;
using namespace processhub::protocol;

namespace {

HubConfig replicated(const std::string& factor) {
  HubConfig config;
  config.redundancy = {"replication", {{"factor", factor}}};
  return config;
}

std::string difference(const HubConfig& a, const HubConfig& b) {
  return options_difference(NodeId::of("a", 1), cluster_wide_options(a), NodeId::of("b", 2),
                            cluster_wide_options(b));
}

}  // namespace

TEST_CASE("cluster options: the names of ProcessHub for Elixir mean the same") {
  const auto ours = replicated("3");
  auto theirs = ours;
  theirs.distribution.name = "consistent_hashing";
  theirs.redundancy = {"replication", {{"replication_factor", "3"}}};
  CHECK(cluster_wide_options(theirs) == cluster_wide_options(ours));
}

TEST_CASE("cluster options: the text names every strategy and its options, and not what may differ") {
  auto config = replicated("3");
  config.weight = 7;
  config.zone = "z";
  CHECK(cluster_wide_options(config) ==
        "distribution=rendezvous\nredundancy=replication\nredundancy.factor=3\nmigration=cold_swap\n"
        "synchronization=pubsub\npartition_tolerance=divergence\n");
}

TEST_CASE("cluster options: a configuration takes those of another, and keeps the rest") {
  auto theirs = replicated("3");
  theirs.distribution = {"guided", {{"mapping", "a=b,c=d"}}};
  theirs.partition_tolerance = {"majority_quorum", {{"lease", "2s"}}};
  auto ours = replicated("2");
  ours.name = "n";
  auto taken = ours;
  set_cluster_options(taken, cluster_wide_options(theirs));
  CHECK(taken.name == "n");
  CHECK(taken.redundancy == theirs.redundancy);
  CHECK(taken.distribution == theirs.distribution);
  CHECK(taken.partition_tolerance == theirs.partition_tolerance);
  CHECK(cluster_wide_options(taken) == cluster_wide_options(theirs));
  CHECK(options_change(cluster_wide_options(ours), cluster_wide_options(replicated("3"))) ==
        "redundancy.factor from '2' to '3'");
}

TEST_CASE("cluster options: who takes those of the other") {
  const auto a = NodeId::of("a", 1);
  const auto b = NodeId::of("b", 1);
  struct Case {
    std::string what;
    OptionHold own;
    OptionHold other;
    bool gives_way;
  };
  const std::vector<Case> cases = {
      {"a newcomer with a wish, a cluster", {kWishes, false, b}, {kHolds, true, a}, true},
      {"a cluster, a newcomer with a wish", {kHolds, true, a}, {kWishes, false, b}, false},
      {"a newcomer with other options, a cluster", {kHolds, false, b}, {kHolds, true, a}, false},
      {"the same after a change there", {kHolds, false, b}, {kHolds + 1, true, a}, false},
      {"a newcomer with a wish, an earlier version", {kWishes, false, b}, {0, true, a}, true},
      {"two newcomers with wishes", {kWishes, false, b}, {kWishes, false, a}, true},
      {"the same, seen by the other", {kWishes, false, a}, {kWishes, false, b}, false},
      {"a member that was away during a change", {kHolds, true, a}, {kHolds + 1, true, b}, true},
      {"two clusters", {kHolds, true, a}, {kHolds, true, b}, false},
  };
  for (const auto& c : cases) {
    CAPTURE(c.what);
    CHECK(gives_way(c.own, c.other) == c.gives_way);
  }
}

TEST_CASE("cluster options: a difference is named by its key, with both values and both nodes") {
  CHECK(difference(replicated("3"), replicated("2")) ==
        "cluster-wide options differ: redundancy.factor is '3' on a/1, '2' on b/2");
  auto none = replicated("3");
  none.redundancy.options.clear();
  CHECK(difference(none, replicated("2")) ==
        "cluster-wide options differ: redundancy.factor is not given on a/1, '2' on b/2");
  CHECK(difference(replicated("3"), none) ==
        "cluster-wide options differ: redundancy.factor is '3' on a/1, not given on b/2");
}

TEST_CASE("cluster options: of two different strategies only the names are told") {
  auto gossips = replicated("2");
  gossips.synchronization = {"gossip", {{"recipients", "5"}}};
  CHECK(difference(HubConfig{}, gossips) ==
        "cluster-wide options differ: redundancy is 'singularity' on a/1, 'replication' on b/2; "
        "synchronization is 'pubsub' on a/1, 'gossip' on b/2");
}

TEST_CASE("cluster options: a value may contain what separates options elsewhere") {
  HubConfig one;
  HubConfig other;
  one.distribution = {"together", {{"separator", ", ="}}};
  other.distribution = {"together", {{"separator", "="}}};
  CHECK(difference(one, other) ==
        "cluster-wide options differ: distribution.separator is ', =' on a/1, '=' on b/2");
}

TEST_CASE("cluster options: whatever a stranger sends, the text stays short and printable") {
  const auto text = [](std::string_view theirs) {
    return options_difference(NodeId::of("a", 1), "x=1\n", NodeId::of("b", 2), theirs);
  };
  CHECK(text("") == "cluster-wide options differ: x is '1' on a/1, not given on b/2");
  CHECK(text("x=1") == "cluster-wide options differ, but this node cannot tell which");
  CHECK(text("garbage\n\n=\nx=1\n") == "cluster-wide options differ:  is not given on a/1, '' on b/2");
  CHECK(text("x=\x1b[2J\r\x7f") ==
        "cluster-wide options differ: x is '1' on a/1, '?[2J?"
        "?' on b/2");
  std::string many;
  for (int i = 0; i < 10'000; ++i) many += std::string(5'000, 'k') + std::to_string(i) + "=v\n";
  const auto told = text(many);
  CHECK(told.size() < 2'000);
  CHECK(told.find("; and 9993 more") != std::string::npos);
}

}  // namespace cluster_options_test
