// SpecRecord: the part of a spec that never changes. Registry, supervisor, view and worker share one.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "core/base/containers.hpp"
#include "core/base/counted.hpp"
#include "processhub/child.hpp"
#include "processhub/ids.hpp"
#include "processhub/message.hpp"

namespace processhub::protocol {

/// A ChildSpec of which only the id is the child's own. A hundred thousand children of a few kinds
/// then keep a few specs in memory, and copying one costs no more than copying its id. Any thread.
struct SharedSpec {
  SharedSpec() : kind(no_kind()) {}
  /// Takes the kind that an equal spec uses already, if it is one of the few that this thread met last.
  explicit SharedSpec(ChildSpec&& spec);
  explicit SharedSpec(const ChildSpec& spec) : SharedSpec(ChildSpec(spec)) {}

  std::string id{};
  std::shared_ptr<const ChildSpec> kind;  ///< the rest, with an empty id; never null

  /// With the id in its place.
  ChildSpec whole() const;

 private:
  static std::shared_ptr<const ChildSpec> no_kind();
};

struct SpecRecord {
  Uid uid{};
  SharedSpec spec{};
  SmallVector<NodeId, 2> first{};  ///< may start it unseen, with epoch 1
  std::uint64_t epoch_floor = 0;   ///< reserved so far, as the sender knows
  PROCESSHUB_FIELDS(uid, spec, first, epoch_floor)
};

using SpecPtr = CountedPtr<SpecRecord>;

}  // namespace processhub::protocol
