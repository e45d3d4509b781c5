// Concerns: the problems that the gateway finds while it serves requests, for the log and `doctor`. Any
// thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/base/mutex.hpp"
#include "core/protocol/report.hpp"
#include "core/runtime/operate/logging.hpp"
#include "processhub/time.hpp"

namespace processhub::gateway {

class Concerns {
 public:
  static constexpr std::chrono::minutes kLogPeriod{1};  ///< at most one line for each check
  static constexpr std::chrono::minutes kLifetime{10};  ///< after the last occurrence

  explicit Concerns(runtime::Logger log) : log_(std::move(log)) {}

  /// Replaces an earlier concern with the same check, which must be a constant.
  void raise(protocol::Concern concern, Time now) {
    const LockGuard lock(mutex_);
    auto& raised = by_check_[concern.check];
    raised.count = now < raised.expires ? raised.count + 1 : 1;
    if (raised.count > 1) concern.text += " (" + std::to_string(raised.count) + " such requests)";
    raised.latest = std::move(concern);
    raised.expires = now + kLifetime;
    if (now < raised.next_log) return;
    raised.next_log = now + kLogPeriod;
    log_.warn(LogPart::clients, raised.latest.text + "; " + raised.latest.advice);
  }

  std::vector<protocol::Concern> list(Time now) const {
    std::vector<protocol::Concern> out;
    const LockGuard lock(mutex_);
    for (const auto& [check, raised] : by_check_)
      if (now < raised.expires) out.push_back(raised.latest);
    return out;
  }

 private:
  struct Raised {
    protocol::Concern latest{};
    std::uint64_t count = 0;
    Time expires{};
    Time next_log{};
  };

  const runtime::Logger log_;
  mutable Mutex mutex_{};
  std::map<std::string, Raised> by_check_ PH_GUARDED_BY(mutex_){};
};

}  // namespace processhub::gateway
