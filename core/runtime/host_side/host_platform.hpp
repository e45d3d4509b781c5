// HostPlatform: what a C++ host needs from its process, apart from the socket. The folder `os` implements it
// for Linux, and transport/sim/hosts in virtual time. Any thread, unless marked.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <vector>

#include "core/base/clock.hpp"
#include "core/runtime/hosts/host_frames.hpp"

namespace processhub::runtime {

class HostPlatform {
 public:
  virtual ~HostPlatform() = default;
  virtual SteadyTime steady_now() const = 0;
  virtual std::chrono::system_clock::time_point wall_now() const = 0;
  virtual std::vector<host::CodeFile> code_files() const { return {}; }
  /// Records the step where the node can read it after the host's death. Main thread.
  virtual void begin_step(std::uint64_t step) = 0;
  /// Sets the object that a crash of the calling thread is blamed on, and returns the previous one. 0: none.
  virtual std::uint64_t exchange_blamed(std::uint64_t object) = 0;
  /// Once, before the first run_blocking().
  virtual void open_blocking_pool(std::uint32_t threads) = 0;
  /// Runs `work` later on another thread. False: there is no thread for it.
  virtual bool run_blocking(std::function<void()> work) = 0;
};

/// While it lives, a crash of the calling thread is blamed on this object.
class BlamedObject {
 public:
  BlamedObject(HostPlatform& platform, std::uint64_t object)
      : platform_(platform), outer_(platform.exchange_blamed(object)) {}
  ~BlamedObject() { platform_.exchange_blamed(outer_); }
  BlamedObject(const BlamedObject&) = delete;
  BlamedObject& operator=(const BlamedObject&) = delete;

 private:
  HostPlatform& platform_;
  const std::uint64_t outer_;
};

}  // namespace processhub::runtime
