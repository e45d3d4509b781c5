// CrashSite: everything that the crash handler needs of one node, prepared in advance because the handler may
// neither allocate nor lock. The loop thread updates it; the handler reads it on any thread.
#pragma once

#include <sys/types.h>

#include <algorithm>
#include <atomic>
#include <string>
#include <vector>

#include "core/protocol/wire/codec.hpp"
#include "core/runtime/crash/crash_publisher.hpp"
#include "processhub/config.hpp"
#include "processhub/hub.hpp"
#include "processhub/ids.hpp"

namespace processhub::runtime {

struct CrashNote;

// What a crashing node hands to its reporter, the program `processhub-report`. The crash is described by the
// arguments; whom to notify is read from standard input.

/// Positions in the reporter's argv.
enum ReporterArgument : unsigned {
  kChildArgument = 1,
  kFingerprintArgument,  ///< spec_fingerprint(), in hexadecimal digits
  kCauseArgument,
  kPlaceArgument,
  kStackArgument,  ///< a line for each frame
  kTypeArgument,
  kUidArgument,   ///< as Uid::str() writes it
  kTimeArgument,  ///< CrashMark::time_us, in decimal digits
  kReporterArguments
};

/// In the wire encoding. Paths are absolute, because the program may change its directory.
struct CrashContacts {
  std::string hub_id{};
  NodeId node{};
  std::string notes{};  ///< where the mark is stored, in the form of the option `store`; empty: nowhere
  std::string secret_key_file{};
  std::string server_key_file{};
  std::string second_key_file{};
  std::vector<std::string> members{};         ///< addresses
  bool isolates = false;                      ///< on_native_crash
  std::vector<std::string> workflow_types{};  ///< no host can run them
  PROCESSHUB_FIELDS(hub_id, node, notes, secret_key_file, server_key_file, second_key_file, members, isolates,
                    workflow_types)

  /// Async-signal-safe.
  bool isolates_type(std::string_view type) const {
    return isolates && std::ranges::count(workflow_types, type) == 0;
  }
};

class CrashSite {
 public:
  /// `keeps_notes`: `crash_file` or else `store` can take a crash mark.
  CrashSite(const HubConfig& config, NodeId node, bool keeps_notes, std::vector<std::string> workflow_types);
  ~CrashSite();
  CrashSite(const CrashSite&) = delete;
  CrashSite& operator=(const CrashSite&) = delete;

  void set_members(const std::vector<NodeInfo>& nodes);
  /// Null: the node has no transport that can publish a crash, or no longer. Any thread.
  void set_publisher(CrashPublisher* publisher);
  /// Why the reporter could not be started; empty: it can.
  const std::string& problem() const { return problem_; }

  // Async-signal-safe.
  pid_t process() const { return process_; }
  const std::string& node() const { return node_; }
  const std::string& reporter() const { return reporter_; }
  /// An in-memory file with the CrashContacts.
  int contacts_fd() const { return fd_; }

  /// Publishes the crash mark to the members. On the faulting thread, where it may block or fault. False:
  /// nothing is sent.
  bool publish(const CrashNote& note) const;

 private:
  const pid_t process_;
  const std::string node_;
  std::string reporter_{};
  std::string problem_{};
  CrashContacts contacts_;
  int fd_ = -1;
  std::atomic<CrashPublisher*> publisher_{nullptr};
  mutable Bytes publication_{};  ///< reserved in advance; only the faulting thread writes it
};

}  // namespace processhub::runtime
