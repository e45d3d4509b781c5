// EventBudget: the bytes of the users' events that a node has accepted, and has not yet passed to their
// handlers. Hub::dispatch reserves them, so it can refuse an event at once. Any thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <string_view>

#include "core/api/requests.hpp"
#include "processhub/result.hpp"

namespace processhub::protocol {

class EventBudget {
 public:
  static constexpr std::size_t kMostBytes = 64 << 20;  ///< which the last event may exceed
  /// Events with this priority pass the usual locks. They get an eighth more, so that a locked queue which is
  /// full does not keep them out.
  static constexpr int kUrgent = 10;

  static std::size_t size_of(std::string_view name, std::string_view body) {
    constexpr std::size_t kOverhead = 256;
    return kOverhead + name.size() + body.size();
  }
  static std::size_t size_of(const request::Dispatch& event) { return size_of(event.name, event.body); }
  static Error refusal() {
    return {ErrorCode::overloaded,
            "the event queue is full: 64 MiB of events wait for a lock or for slow handlers"};
  }

  [[nodiscard]] bool reserve(const request::Dispatch& event) {
    const auto limit = kMostBytes + (event.priority >= kUrgent ? kMostBytes / 8 : 0);
    for (auto used = used_.load(); used < limit;)
      if (used_.compare_exchange_weak(used, used + size_of(event))) return true;
    return false;
  }
  void release(std::size_t bytes) { used_ -= bytes; }

 private:
  std::atomic<std::size_t> used_{0};
};

}  // namespace processhub::protocol
