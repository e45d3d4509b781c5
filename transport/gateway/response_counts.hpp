// ResponseCounts: the responses of the gateway by status, for the metrics and for `doctor`. Any thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/base/clock.hpp"
#include "core/base/mutex.hpp"
#include "core/worker/figures/failure_window.hpp"
#include "transport/gateway/exchange.hpp"

namespace processhub::gateway {

class ResponseCounts {
 public:
  void note(const Response& response) {
    const LockGuard lock(mutex_);
    ++by_status_[response.status];
    ++all_;
    if (response.status >= 400)
      failures_[response.status].note(boot_now(), response.cause, response.status >= 500,
                                      [all = all_] { return all; });
  }

  std::map<unsigned, std::uint64_t> by_status() const {
    const LockGuard lock(mutex_);
    return by_status_;
  }

  std::vector<runtime::RecentFailures> recent_failures() const {
    std::vector<runtime::RecentFailures> out;
    const LockGuard lock(mutex_);
    for (const auto& [status, window] : failures_) {
      auto recent = window.read(boot_now(), all_);
      if (!recent) continue;
      recent->of = "gateway";
      recent->name = std::to_string(status);
      out.push_back(std::move(*recent));
    }
    return out;
  }

 private:
  mutable Mutex mutex_{};
  std::uint64_t all_ PH_GUARDED_BY(mutex_) = 0;
  std::map<unsigned, std::uint64_t> by_status_ PH_GUARDED_BY(mutex_){{200, 0}};
  std::map<unsigned, runtime::FailureWindow> failures_ PH_GUARDED_BY(mutex_){};
};

}  // namespace processhub::gateway
