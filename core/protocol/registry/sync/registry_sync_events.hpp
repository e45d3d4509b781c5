// What the rest of the core does, and is asked for, when specs and tables come and go between the nodes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "core/protocol/registry/registry.hpp"
#include "core/protocol/registry/removal.hpp"
#include "core/protocol/wire/messages.hpp"

namespace processhub::protocol {

class RegistrySyncEvents {
 public:
  virtual ~RegistrySyncEvents() = default;
  virtual void on_spec_added(Child& child) = 0;
  virtual void on_removing(const Child& child, Removal cause) = 0;  ///< this node does, for all
  virtual void on_acknowledged(NodeId peer, std::uint64_t publication) = 0;
  virtual void on_static(const StaticValue& value) = 0;
  /// In order of their ids.
  virtual std::vector<StaticValue> statics_after(const std::string& id, std::size_t most) = 0;
  virtual std::uint64_t static_digest() = 0;
  virtual std::uint64_t spec_digest() = 0;         ///< of everything that should run
  virtual void on_peer_complete(NodeId peer) = 0;  ///< its snapshot is here
};

}  // namespace processhub::protocol
