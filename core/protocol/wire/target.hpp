// Which instance of a child a message is for, as the core carries it.
#pragma once

#include <memory>
#include <string>

#include "processhub/to.hpp"

namespace processhub::protocol {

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
