// The last publication of a node that a worker has crashed: a SpecDelta with the node's crash mark. The
// crash handler encodes it, so it cannot be built from a CrashMark, whose strings allocate.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "processhub/ids.hpp"
#include "processhub/payload.hpp"

namespace processhub::protocol {

/// The fields of an active CrashMark, without its stack.
struct CrashFacts {
  NodeId node{};
  std::string_view child{};
  std::uint64_t spec = 0;
  std::string_view cause{};
  std::string_view place{};
  std::uint64_t time_us = 0;
  std::string_view isolated_type{};
  Uid uid{};
};

/// Enough for the longest names, ids and texts of a crash.
inline constexpr std::size_t kCrashPublicationCapacity = 4096;

/// Replaces the content of `frame`. Async-signal-safe if `frame` has reserved kCrashPublicationCapacity.
void write_crash_publication(Bytes& frame, std::string_view hub_id, const CrashFacts& crash);

}  // namespace processhub::protocol
