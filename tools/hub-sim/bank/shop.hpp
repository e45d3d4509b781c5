// Shop: tills beside the simulated bank. Their callers repeat each payment with its idempotency key, through
// any node. Tills stop and expire, and only the newer version of their class has a view. It checks:
//
//   I29  one key, one effect
//   I30  a view equals its stored state
#pragma once

#include <string>
#include <vector>

#include "transport/sim/engine/sim_cluster.hpp"

namespace processhub::sim::bank {

class Shop {
 public:
  explicit Shop(std::uint64_t seed) : rng_(seed) {}

  WorkerTypes with_tills(WorkerTypes types, bool is_new, std::chrono::milliseconds idle);
  void work(SimCluster& cluster, const std::string& asker);
  bool is_idle() const;
  /// At rest, when no message waits.
  void check(SimCluster& cluster, bool store_went_back) const;

 private:
  struct Payment {
    std::string to{};
    std::string message{};
    Bytes body{};
    KeyPtr key{};
    std::vector<const Operation*> attempts{};
  };

  Payment draw_payment();

  Rng rng_;
  std::vector<Payment> payments_{};  ///< by number
};

}  // namespace processhub::sim::bank
