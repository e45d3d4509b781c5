// Finds call cycles among exclusive handlers by edge chasing (Chandy, Misra and Haas). A worker whose
// exclusive handler has waited long for a call sends a probe to the callee. A callee that waits in the same
// way passes it on. If the probe comes back, there is a cycle. These are the message and the pure decisions.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "processhub/payload.hpp"

namespace processhub::runtime {

struct CycleHop {
  std::string child{};
  std::string handler{};    ///< the exclusive one that waits
  bool holds_call = false;  ///< the call of the previous hop is in its mailbox, not in that handler
  PROCESSHUB_FIELDS(child, handler, holds_call)
};

struct CycleProbe {
  std::vector<CycleHop> path{};  ///< begins with the worker that started the probe
  std::uint64_t round = 0;       ///< of that worker
  std::string message{};         ///< of the call that the last hop waits for
  std::string mark{};            ///< of that call's trace, which identifies it
  PROCESSHUB_FIELDS(path, round, message, mark)
};

enum class ProbeStep : std::uint8_t {
  drop,
  pass_on,
  refuse_call,  ///< the call that the probe names, which breaks the cycle
};

/// What a waiting worker does with a probe. Every member of a cycle probes, but only one refuses a call: the
/// smallest id among those that hold one.
ProbeStep next_step(const CycleProbe& probe, const CycleHop& self);

/// "a (transfer) -> b (transfer) -> a"
std::string describe_cycle(const std::vector<CycleHop>& path);

}  // namespace processhub::runtime
