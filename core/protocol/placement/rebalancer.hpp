// Rebalancer: with a distribution that goes by load, what is written down of where children went, and the
// moves that nobody's death is the reason of. Without LoadRules it does nothing.
#pragma once

#include "core/protocol/context.hpp"
#include "core/protocol/membership/membership.hpp"
#include "core/protocol/placement/owners/balancer.hpp"
#include "core/protocol/placement/owners/owner_selector.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/registry/sync/registry_sync.hpp"

namespace processhub::protocol {

class Rebalancer {
 public:
  Rebalancer(Context& context, Registry& registry, const Membership& membership, RegistrySync& registry_sync,
             Balancer& balancer, const OwnerSelector& owners)
      : ctx_(context),
        registry_(registry),
        membership_(membership),
        registry_sync_(registry_sync),
        balancer_(balancer),
        owners_(owners) {}

  bool on() const { return balancer_.on(); }
  /// Its owners are, as children that they have.
  void count(Child& child, bool counted);
  /// Nothing counts that was counted so far.
  void recount(Child& child) {
    child.counted = false;
    count(child, true);
  }
  /// An owner that nobody has chosen, because those that were are gone, stays from now on: its first owner
  /// writes it down behind them, so that they have the child again if it was only a cut. False: it is too
  /// early for that.
  bool write_down(const Child& child, bool settled);
  /// As the leader: moves children though all nodes live, if that is wanted.
  void rebalance();

 private:
  void shift(const LoadShift& shift);
  bool may_shift(const Child& child, const LoadShift& shift) const;

  Context& ctx_;
  Registry& registry_;
  const Membership& membership_;
  RegistrySync& registry_sync_;
  Balancer& balancer_;
  const OwnerSelector& owners_;
};

}  // namespace processhub::protocol
