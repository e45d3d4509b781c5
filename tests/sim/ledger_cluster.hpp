// Three simulated nodes with a store, which run ledgers under all invariants.
#pragma once

#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "transport/sim/checks/quiet_checks.hpp"
#include "transport/sim/checks/safety_checks.hpp"
#include "transport/sim/engine/sim_cluster.hpp"
#include "transport/sim/machine/sim_store.hpp"

namespace processhub::sim {

class LedgerCluster {
 public:
  static inline const std::vector<std::string> kNodes{"a", "b", "c"};

  explicit LedgerCluster(std::uint64_t seed, std::vector<ChildSpec> declared = {})
      : cluster(options_for(seed, std::move(declared))) {
    for (const auto& name : kNodes) cluster.add_node(name, kNodes);
    comes_to_rest();
  }
  void comes_to_rest() {
    REQUIRE(quiet_.settle(std::chrono::seconds(120)));
    for (const auto& violation : cluster.violations()) FAIL_CHECK(violation.what);
  }
  /// A ledger answers at which place the booking stands.
  const Operation& begin_booking(const std::string& caller, const std::string& id, Duration timeout) {
    return cluster.call(caller, id, "book", "@" + std::to_string(++bookings_), timeout);
  }
  /// Waits for a booking. Returns the number of the ledger's entries, or the error code.
  std::string book(const std::string& caller, const std::string& id) {
    const auto& call = begin_booking(caller, id, std::chrono::seconds(20));
    REQUIRE(cluster.run_until([&] { return call.done(); }, std::chrono::seconds(30)));
    return call.ok() ? std::string(call.answer) : std::string(to_string(call.error->code));
  }

  SimCluster cluster;

 private:
  static ClusterOptions options_for(std::uint64_t seed, std::vector<ChildSpec> declared) {
    ClusterOptions options{.seed = seed, .store = true};
    options.config.static_children = std::move(declared);
    return options;
  }

  SafetyChecks safety_{cluster};
  QuietChecks quiet_{cluster, safety_};
  std::uint64_t bookings_ = 0;
};

}  // namespace processhub::sim
