// HandlerWatch: which handler runs now, and whether it has been running for too long. The thread that runs
// handlers says so, any thread looks.
#pragma once

#include <mutex>
#include <optional>
#include <string>

#include "core/base/clock.hpp"
#include "processhub/time.hpp"

namespace processhub::runtime {

class HandlerWatch {
 public:
  static constexpr Duration kSlow = std::chrono::seconds(1);

  /// An empty id: nothing runs.
  void runs(const std::string& id) {
    std::lock_guard lock(mutex_);
    running_ = {id, boot_now(), false};
  }
  /// The id of a handler that has been running for more than kSlow; each is told once.
  std::optional<std::string> take_slow(Time now) {
    std::lock_guard lock(mutex_);
    if (running_.id.empty() || running_.reported || now - running_.since <= kSlow) return std::nullopt;
    running_.reported = true;
    return running_.id;
  }

 private:
  struct Running {
    std::string id{};
    Time since{};
    bool reported = false;
  };

  std::mutex mutex_{};
  Running running_{};
};

}  // namespace processhub::runtime
