// CrashHandoff: passes a ZeroMQ socket from the loop thread to the thread that reports a crash. Each side
// sets its own flag and then reads the other's, so at most one of them uses the socket.
#pragma once

#include <poll.h>

#include <atomic>

#include "core/base/dying.hpp"

namespace processhub::zmq_detail {

class CrashHandoff {
 public:
  /// The loop thread holds this while it uses the socket. In a dying process the thread halts instead.
  class Use {
   public:
    explicit Use(CrashHandoff& handoff) : in_use_(handoff.in_use_) {
      in_use_ = true;
      if (!process_is_dying) return;
      in_use_ = false;
      wait_for_process_end();
    }
    Use(const Use&) = delete;
    Use& operator=(const Use&) = delete;
    ~Use() { in_use_.store(false, std::memory_order_release); }

   private:
    std::atomic<bool>& in_use_;
  };

  /// For the thread that has set `process_is_dying`, which owns the socket afterwards. Async-signal-safe.
  void take() const {
    while (in_use_) ::poll(nullptr, 0, 1);
  }

 private:
  std::atomic<bool> in_use_{false};
};

}  // namespace processhub::zmq_detail
