// Whether two copies of a child have met, and Conflicts has yet to decide between them.
#pragma once

#include <algorithm>

#include "core/protocol/membership/membership.hpp"
#include "core/protocol/registry/registry.hpp"

namespace processhub::protocol {

inline std::ptrdiff_t running_copies(const Child& child, const Membership& membership) {
  return std::ranges::count_if(child.entries(), [&](const Entry& e) {
    return e.runs() && e.role == Role::active && membership.is_up(e.node);
  });
}

/// Of the highest start of an id: a lower one runs too.
inline bool has_running_rival(const Child& child, Registry& registry, const Membership& membership) {
  for (auto slot = child.loser; slot != kNoSlot; slot = registry.at(slot)->loser)
    if (!registry.at(slot)->is_entity() && running_copies(*registry.at(slot), membership) != 0) return true;
  return false;
}

}  // namespace processhub::protocol
