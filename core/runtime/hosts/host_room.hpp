// Decides whether max_hosts leaves room for another host.
#pragma once

#include <cstdint>

namespace processhub::runtime {

enum class HostPurpose : std::uint8_t {
  needed,   ///< the first of its type, or one that is kept
  further,  ///< of a type that has one
  one_child,
};

struct HostCensus {
  std::uint32_t all = 0;
  std::uint32_t of_children = 0;
};

/// The last eighth of the places is for types that have no host yet, and single children take at most half.
/// So a bug that many children share leaves room for the other types.
inline bool has_room(HostPurpose purpose, HostCensus hosts, std::uint32_t max_hosts) {
  if (purpose == HostPurpose::needed) return hosts.all < max_hosts;
  if (purpose == HostPurpose::one_child && hosts.of_children >= max_hosts / 2) return false;
  return hosts.all < max_hosts - max_hosts / 8;
}

}  // namespace processhub::runtime
