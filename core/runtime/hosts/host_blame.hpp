// Decides whose fault the death of a host is.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/runtime/hosts/host_frames.hpp"

namespace processhub::runtime {

struct DeathFacts {
  host::Progress progress{};
  std::uint64_t step = 0;         ///< that the node was waiting for; 0: none
  std::uint64_t object = 0;       ///< of that step
  std::uint64_t only_object = 0;  ///< 0: the host had several, or none
  bool is_shared = false;         ///< it is the host of a type, not of one child
  bool from_outside = false;      ///< an operator or the OOM killer has ended it
  bool broke_protocol = false;
};

struct Blame {
  std::uint64_t object = 0;  ///< whose child gets a host of its own; 0: nobody's
  bool is_proven = false;    ///< it has crashed; otherwise it only happened to be running
  bool is_certain = false;   ///< no neighbour can have caused it
};

inline Blame blame_for(const DeathFacts& death) {
  const bool in_step = death.step != 0 && (death.progress.step >= death.step || death.broke_protocol);
  auto object = in_step ? death.object : 0;
  // The OOM killer meets the same handler again in the child's own host.
  if (death.from_outside) return {object, object != 0 && !death.is_shared, !death.is_shared};
  if (death.only_object != 0) return {death.only_object, true, true};
  if (death.progress.blamed != 0)
    object = death.progress.blamed == host::Progress::kNobody ? 0 : death.progress.blamed;
  return {object, object != 0, false};
}

}  // namespace processhub::runtime
