// What the core publishes to its driver after a turn: the changes of the registry, and the state of the
// cluster.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/containers.hpp"
#include "core/protocol/wire/spec_record.hpp"
#include "processhub/hooks.hpp"
#include "processhub/status.hpp"

namespace processhub::protocol {

/// How many children a part of the core examines in one turn, unless the driver asks for fewer.
inline constexpr std::size_t kSlice = 1000;

/// What of a child is no longer as its spec says; few have any.
struct ChildChanges {
  std::optional<Metadata> metadata{};  ///< none: that of the spec
  std::string failure{};               ///< why it is failed
  NodeId placement{};                  ///< where it shall run by somebody's wish
  std::vector<NodeId> placed{};        ///< with a distribution by load: where it was placed
};

/// `changes` may be null.
inline const Metadata& metadata_of(const SpecRecord& spec, const ChildChanges* changes) {
  return changes != nullptr && changes->metadata ? *changes->metadata : spec.spec.kind->metadata;
}

/// The registry's answer about one id. What it points to is immutable, and may be read by other threads.
struct ChildRecord {
  SpecPtr spec{};
  CountedPtr<ChildChanges> changes{};    ///< null: none
  SmallVector<Instance, 1> instances{};  ///< the highest generation first
  RunReason reason = RunReason::start;   ///< why the active one runs where it does
};

struct RegistryChange {
  std::string id{};
  std::optional<ChildRecord> record{};  ///< none: the id is gone
};

/// Published when anything in it changed (counters alone do not publish).
struct ClusterSnapshot {
  std::vector<NodeInfo> nodes{};
  bool locked = false;
  bool partitioned = false;
  bool joined = false;
  std::uint64_t children_local = 0;
  std::uint64_t children_total = 0;
  std::uint64_t digest = 0;
};

}  // namespace processhub::protocol
