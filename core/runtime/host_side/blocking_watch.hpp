// BlockingWatch: counts the blocking functions of a host, and reports to the node while they wait for a
// thread, so that `doctor` can name the child that uses the threads. Any thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "core/base/mutex.hpp"
#include "core/runtime/host_side/node_connection.hpp"

namespace processhub::runtime {

class BlockingWatch {
 public:
  /// `threads`: of the pool; 0: the node takes no reports.
  BlockingWatch(NodeConnection& node, std::uint32_t threads) : node_(node), threads_(threads) {}

  void on_queued() {
    const LockGuard lock(mutex_);
    ++waiting_;
    report();
  }
  void on_dropped() {
    const LockGuard lock(mutex_);
    --waiting_;
    report();
  }
  void on_begun(const std::string& child) {
    const LockGuard lock(mutex_);
    --waiting_;
    ++running_;
    ++by_child_[child];
    report();
  }
  void on_ended(const std::string& child) {
    const LockGuard lock(mutex_);
    --running_;
    if (--by_child_[child] == 0) by_child_.erase(child);
    report();
  }

 private:
  void report() PH_REQUIRES(mutex_) {
    const bool is_blocked = threads_ != 0 && waiting_ != 0 && running_ >= threads_;
    if (is_blocked == std::exchange(is_reported_, is_blocked)) return;
    if (!is_blocked) return node_.send_now("blocked");
    const auto most = std::ranges::max_element(by_child_, {}, [](const auto& one) { return one.second; });
    node_.send_now("blocked", most->first, most->second);
  }

  NodeConnection& node_;
  const std::uint32_t threads_;
  Mutex mutex_{};
  std::uint32_t waiting_ PH_GUARDED_BY(mutex_) = 0;
  std::uint32_t running_ PH_GUARDED_BY(mutex_) = 0;
  std::map<std::string, std::uint32_t> by_child_ PH_GUARDED_BY(mutex_){};
  bool is_reported_ PH_GUARDED_BY(mutex_) = false;
};

}  // namespace processhub::runtime
