// BlockingJobs: the blocking functions of a node's workers that run or wait, for their limit and for
// `doctor`. Any thread.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <list>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/mutex.hpp"
#include "core/protocol/report.hpp"

namespace processhub::runtime {

class BlockingJobs {
  struct Holder {
    std::string_view child;
    Time since;
  };

 public:
  /// Lists a function for as long as it has a thread. `child` must outlive it.
  class Running {
   public:
    Running(BlockingJobs& jobs, std::string_view child, Time now) : jobs_(jobs) {
      const LockGuard lock(jobs_.mutex_);
      place_ = jobs_.holders_.insert(jobs_.holders_.end(), {child, now});
    }
    ~Running() {
      const LockGuard lock(jobs_.mutex_);
      jobs_.holders_.erase(place_);
    }
    Running(const Running&) = delete;
    Running& operator=(const Running&) = delete;

   private:
    BlockingJobs& jobs_;
    std::list<Holder>::iterator place_{};
  };

  /// Set if functions wait, and no thread has become free for three seconds.
  std::optional<protocol::Concern> concern(std::uint32_t threads, Time now) const {
    using std::chrono::seconds;
    const LockGuard lock(mutex_);
    if (holders_.empty() || holders_.size() < threads || in_pool <= holders_.size() ||
        now - holders_.back().since < seconds(3))
      return std::nullopt;
    const auto& oldest = holders_.front();
    return protocol::Concern{"blocking_threads", true,
                             "blocking functions or steps of workflows wait because all " +
                                 std::to_string(threads) + " threads are in use; '" +
                                 std::string(oldest.child) + "' has held one for " +
                                 std::to_string((now - oldest.since) / seconds(1)) + " s",
                             "give the I/O of these functions a timeout, or raise blocking_threads"};
  }

  std::atomic<std::uint64_t> in_pool{0};
  std::atomic<std::uint64_t> held{0};  ///< until a save

 private:
  mutable Mutex mutex_{};
  std::list<Holder> holders_ PH_GUARDED_BY(mutex_){};  ///< the oldest first
};

}  // namespace processhub::runtime
