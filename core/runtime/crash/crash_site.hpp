// CrashSite: everything that the crash handler needs of one node, prepared in advance because the handler may
// neither allocate nor lock. The loop thread updates it; the handler reads it on any thread.
#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

#include "core/runtime/crash/crash_contacts.hpp"
#include "processhub/config.hpp"
#include "processhub/hub.hpp"

namespace processhub::runtime {

class CrashSite {
 public:
  /// `keeps_notes`: `crash_file` or else `store` can take a crash mark.
  CrashSite(const HubConfig& config, NodeId node, bool keeps_notes);
  ~CrashSite();
  CrashSite(const CrashSite&) = delete;
  CrashSite& operator=(const CrashSite&) = delete;

  void set_members(const std::vector<NodeInfo>& nodes);
  /// Why a crash could not be reported; empty: it can.
  const std::string& problem() const { return problem_; }

  // Async-signal-safe.
  pid_t process() const { return process_; }
  const std::string& node() const { return node_; }
  const std::string& reporter() const { return reporter_; }
  /// An in-memory file with the CrashContacts.
  int contacts_fd() const { return fd_; }

 private:
  const pid_t process_;
  const std::string node_;
  std::string reporter_{};
  std::string problem_{};
  CrashContacts contacts_;
  int fd_ = -1;
};

}  // namespace processhub::runtime
