// PriorityProxy: runs a function in place of a thread that has a lower priority than the hub's threads. Such
// a thread can be paused for seconds, so it must hold no lock that the loop needs. Any thread.
#pragma once

#include <functional>
#include <optional>
#include <type_traits>
#include <utility>

namespace processhub::runtime {

class PriorityProxy {
 public:
  virtual ~PriorityProxy() = default;
  /// The calling thread has to use run() for whatever takes a lock. False within run().
  virtual bool is_needed() const = 0;
  /// Returns when `work` has run, and passes on its exception. Of the caller's thread-local state, `work`
  /// sees only the trace.
  virtual void run(const std::function<void()>& work) = 0;
};

/// Returns work(), which may take locks and may block. `proxy` is null in the simulator and in hosts.
template <class Work>
auto at_hub_priority(PriorityProxy* proxy, Work work) {
  if (proxy == nullptr || !proxy->is_needed()) return work();
  if constexpr (std::is_void_v<decltype(work())>) {
    proxy->run(std::ref(work));
  } else {
    std::optional<decltype(work())> result;
    proxy->run([&] { result.emplace(work()); });
    return std::move(*result);
  }
}

}  // namespace processhub::runtime
