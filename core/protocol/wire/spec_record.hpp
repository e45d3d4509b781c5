// SpecRecord: the part of a spec that never changes. Registry, supervisor, view and worker share one.
#pragma once

#include <cstdint>

#include "core/base/containers.hpp"
#include "core/base/counted.hpp"
#include "core/protocol/wire/shared_spec.hpp"
#include "processhub/ids.hpp"
#include "processhub/message.hpp"

namespace processhub::protocol {

struct SpecRecord {
  Uid uid{};
  SharedSpec spec{};
  SmallVector<NodeId, 2> first{};  ///< may start it unseen, with epoch 1
  std::uint64_t epoch_floor = 0;   ///< reserved so far, as the sender knows
  PROCESSHUB_FIELDS(uid, spec, first, epoch_floor)
};

using SpecPtr = CountedPtr<SpecRecord>;

}  // namespace processhub::protocol
