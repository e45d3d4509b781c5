// Removal: why a node removes a child from the registry. For a durable child that erases its record, so each
// cause says whether it may. docs/concepts/guarantees.md lists those that do.
#pragma once

#include <cstdint>
#include <string>

namespace processhub::protocol {

enum class Removal : std::uint8_t {
  // These never concern stored data.
  activation_ended,
  start_abandoned,
  node_lost,
  outdated_in_file,
  config_files,
  lost_conflict,
  // The store has no row of this uid to erase any more.
  settled_by_store,
  // These erase.
  stopped,
  finished,
  with_parent,
  rolled_back,
  first_start_failed,
  removed_elsewhere,
  entity_stopped,
  entity_ended,
  keep_passed,
};

constexpr bool may_concern_durable(Removal cause) { return cause >= Removal::settled_by_store; }

/// For the log.
inline std::string erasure_text(Removal cause) {
  const auto text = [](const char* why) { return std::string("erased from the store, because ") + why; };
  switch (cause) {
    case Removal::stopped:
      return text("it or an ancestor was erased");
    case Removal::finished:
      return text("it or an ancestor has called erase_self");
    case Removal::with_parent:
      return text("its start has crossed the erasure of its parent");
    case Removal::rolled_back:
      return text("its start was rolled back");
    case Removal::first_start_failed:
      return text("its first start has failed");
    case Removal::entity_stopped:
      return text("it was erased or reset");
    case Removal::entity_ended:
      return text("it has called erase_self");
    case Removal::keep_passed:
      return text("its keep has passed");
    default:
      return text("another node has removed it");
  }
}

}  // namespace processhub::protocol
