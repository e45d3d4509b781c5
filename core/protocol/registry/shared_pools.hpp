// SharedPools: one copy of each spec, and of how children stand, for all hubs that one thread drives. A
// simulated cluster of a thousand nodes would keep a thousand equal ones of every child otherwise.
#pragma once

#include <utility>

#include "core/base/containers.hpp"
#include "core/protocol/registry/standing.hpp"
#include "core/protocol/wire/messages.hpp"

namespace processhub::protocol {

class SpecPool {
 public:
  /// The copy that another hub holds already, if there is an equal one. A uid has one spec for ever; only
  /// what was reserved in the meantime differs.
  SpecPtr share(SpecPtr spec) {
    auto& known = specs_[spec->uid];
    if (!known || known->epoch_floor != spec->epoch_floor) known = std::move(spec);
    return known;
  }

 private:
  HashMap<Uid, SpecPtr> specs_{};
};

struct SharedPools {
  SpecPool specs{};
  StandingPool standings{};
};

}  // namespace processhub::protocol
