// From the active instance of a durable child to its passive ones (see Followers).
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "core/protocol/wire/codec.hpp"
#include "processhub/ids.hpp"

namespace processhub::protocol {

/// The store has this record now.
struct RecordSaved {
  static constexpr std::string_view name = "record_saved";
  Uid uid{};
  std::uint64_t revision = 0;
  std::shared_ptr<const Bytes> record = std::make_shared<const Bytes>();
  PROCESSHUB_FIELDS(uid, revision, record)
};

/// The store may have records of these children that the receiver was not sent.
struct RecordsMissed {
  static constexpr std::string_view name = "records_missed";
  std::vector<Uid> uids{};
  PROCESSHUB_FIELDS(uids)
};

}  // namespace processhub::protocol
