// Whether a child matches the config files, as pure functions. A section is the part of a file that declares
// a child.
#pragma once

#include <cstdint>
#include <vector>

#include "core/protocol/membership/membership.hpp"

namespace processhub::protocol {

/// Two hashes in a StaticValue that are of no spec. An apply is stopping the child, which is then started
/// again.
inline constexpr std::uint64_t kApplied = 0;
/// The nodes whose files had the section are back without it.
inline constexpr std::uint64_t kSectionRemoved = 1;

std::uint64_t spec_hash(const SharedSpec& spec);
inline std::uint64_t spec_hash(const ChildSpec& spec) { return spec_hash(SharedSpec(spec)); }

/// A user has started the child after a stop by hand, so the files have no say. `value` may be null.
inline bool is_started_by_hand(const SpecRecord& child, const StaticValue* value) {
  return value != nullptr && value->stopped && !child.is_static;
}
/// A node that did not know of a stop by hand has started the same section, such as a seed that boots alone.
inline bool is_revived(const SpecRecord& child, const StaticValue& value) {
  return child.is_static && value.stopped && value.spec_hash == spec_hash(child.spec);
}
/// The child is durable, and could not continue from its state with this section.
inline bool loses_state(const SpecRecord& child, const ChildSpec& section) {
  return child.spec.kind->durable && (!section.durable || child.spec.kind->type != section.type);
}
/// The child's own spec decides. A value may be that of a rival which has lost against this child.
bool differs(const SpecRecord& child, const ChildSpec& section, std::uint64_t section_hash,
             const StaticValue* value);

/// The members with sections that are not up. Valid until the members change.
class FormerDeclarers {
 public:
  explicit FormerDeclarers(const Membership& membership);

  bool empty() const { return absent_.empty() && replaced_.empty(); }
  /// Of those that had the section and may return with it. None: there is none.
  NodeId longest_absent(std::uint64_t id_hash) const;
  /// One of them had the section, and will not return with it.
  bool is_replaced(std::uint64_t id_hash) const;
  /// A node with its name is up, or it is gone.
  bool is_back(NodeId node) const;
  /// What StaticValue::awaits should be changed to; none: nothing. A node that has seen the longest absent
  /// member go has seen all later ones go, so only such a node may call the section removed.
  NodeId to_await(const StaticValue& value) const;

 private:
  const Membership& membership_;
  std::vector<const Member*> absent_{};  ///< in the order in which they went
  std::vector<const Member*> replaced_{};
};

}  // namespace processhub::protocol
