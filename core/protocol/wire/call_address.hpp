// What identifies a call and its recipient: its number for deduplication, and the instance that it is for.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "processhub/to.hpp"

namespace processhub::protocol {

/// Names a call to a durable child, however often and by whichever node it is repeated. The child
/// keeps it with the answer, so that it handles the call once. What comes without a number gets one of the
/// child's life.
struct CallNumber {
  std::uint64_t caller = 0;   ///< NodeId::hash() of the node or client that made it
  std::uint64_t number = 0;   ///< about its time in µs, and higher for each call of that caller
  std::uint64_t settled = 0;  ///< its calls below this one are over: nobody asks for their answers again
  bool again = false;         ///< an earlier attempt may have come
  bool of_a_life = false;     ///< the child itself gave it to a message without one, and is the caller
  bool strict = false;        ///< again, and only for a child that handles it once
  bool begun = false;         ///< a life has handled it and ended; its last save may have come through
  friend bool operator==(const CallNumber&, const CallNumber&) = default;
};

/// Null for all other messages.
using CallNumberPtr = std::shared_ptr<const CallNumber>;

/// Which instance of a child a message is for, as the core carries it.
struct Target {
  To::Which which = To::Which::active;
  std::string node{};  ///< its name, for To::Which::node
  friend bool operator==(const Target&, const Target&) = default;
};

/// Null, as for most messages: the active one.
using TargetPtr = std::shared_ptr<const Target>;

inline TargetPtr target_of(const To& to) {
  if (to.which() == To::Which::active) return nullptr;
  return std::make_shared<const Target>(Target{to.which(), std::string(to.name())});
}

}  // namespace processhub::protocol
