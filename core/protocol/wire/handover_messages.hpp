// The messages of a child that moves with its state (handover.hpp). `attempt` names one try of its source.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/protocol/wire/codec.hpp"
#include "processhub/ids.hpp"

namespace processhub::protocol {

/// A piece of the state. With the last one the target has all of it.
struct HandoverState {
  static constexpr std::string_view name = "handover_state";
  Uid uid{};
  std::uint64_t attempt = 0;
  bool has_state = false;
  std::uint64_t total = 0;
  std::uint64_t offset = 0;
  Bytes piece{};
  bool merge = false;  ///< of an instance that lost against the receiver's, and was of this generation
  std::uint64_t epoch = 0;
  std::uint32_t restarts = 0;
  bool is_unused = false;  ///< no worker has worked with it
  Uid into{};              ///< of a merge into another start of the same id; else none
  PROCESSHUB_FIELDS(uid, attempt, has_state, total, offset, piece, merge, epoch, restarts, is_unused, into)
};

/// The worker is built and has the state; it waits for the order to run, under this epoch. Or it has merged
/// it.
struct HandoverReady {
  static constexpr std::string_view name = "handover_ready";
  Uid uid{};
  std::uint64_t attempt = 0;
  std::uint64_t epoch = 0;
  PROCESSHUB_FIELDS(uid, attempt, epoch)
};

/// Run. Whatever waited for the child at its source was sent before, in the same flow.
struct HandoverCommit {
  static constexpr std::string_view name = "handover_commit";
  Uid uid{};
  std::uint64_t attempt = 0;
  PROCESSHUB_FIELDS(uid, attempt)
};

/// From the source: the child goes on there. From the target: it cannot take it, or, without a reason, will
/// not and has not run it.
struct HandoverAbort {
  static constexpr std::string_view name = "handover_abort";
  Uid uid{};
  std::uint64_t attempt = 0;
  std::string why{};
  PROCESSHUB_FIELDS(uid, attempt, why)
};

// Between two copies of a child (see Conflicts).

struct CopyClaim {
  Uid uid{};    ///< of the sender's copy, which has worked
  Uid rival{};  ///< of the receiver's; the same for two generations of one start
  PROCESSHUB_FIELDS(uid, rival)
};
struct CopyClaims {
  static constexpr std::string_view name = "copy_claims";
  std::vector<CopyClaim> claims{};
  std::uint32_t side = 1;  ///< as Member::own_side, at the sender
  PROCESSHUB_FIELDS(claims, side)
};

struct CopyVerdict {
  Uid uid{};  ///< both as in the claim
  Uid rival{};
  bool stays = false;       ///< the claimant's copy
  std::uint64_t epoch = 0;  ///< under which it goes on, if both are of one start
  PROCESSHUB_FIELDS(uid, rival, stays, epoch)
};
struct CopyVerdicts {
  static constexpr std::string_view name = "copy_verdicts";
  std::vector<CopyVerdict> verdicts{};
  PROCESSHUB_FIELDS(verdicts)
};

// From the active instance of a durable child to its passive ones (see Followers).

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
