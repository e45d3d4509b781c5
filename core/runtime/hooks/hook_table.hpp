// HookTable: the registered hooks, by event, in the order in which they run. Any thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/base/mutex.hpp"
#include "processhub/hooks.hpp"
#include "processhub/result.hpp"

namespace processhub::runtime {

class HookTable {
 public:
  struct Registered {
    Hook hook{};
    std::uint64_t order = 0;
  };
  using Table = std::vector<std::shared_ptr<const Registered>>;  // sorted by priority, then order

  // Numbers of events for wanted(): HookEvent's alternatives, then these, in the order of typed_hook_names().
  static constexpr std::size_t kRunning = std::variant_size_v<HookEvent>;
  static constexpr std::size_t kArrived = kRunning + 1;

  /// All or none. The error names the hook and what is wrong with it.
  Result<void> add(std::vector<Hook> hooks);
  std::size_t cancel(const std::vector<std::string>& ids);
  std::vector<HookInfo> list() const;

  /// A table never changes: whoever holds one may run its handlers without a lock. Nothing: no such hooks.
  std::shared_ptr<const Table> of(std::string_view event) const;
  std::vector<Hook> handlers_of(std::string_view event) const;

  // Without a lock: whether there are handlers.
  bool wanted(std::size_t event) const { return (wanted_.load() >> event & 1U) != 0; }
  bool alters() const { return alters_.load(); }
  bool alters_starts() const { return alters_starts_.load(); }

 private:
  void publish_wanted() PH_REQUIRES(mutex_);

  mutable Mutex mutex_{};
  std::map<std::string, std::shared_ptr<const Table>, std::less<>> tables_
      PH_GUARDED_BY(mutex_){};  // by event name
  std::uint64_t next_order_ PH_GUARDED_BY(mutex_) = 0;
  std::atomic<std::uint64_t> wanted_{0};  // bit i: event i has handlers
  std::atomic<bool> alters_{false};
  std::atomic<bool> alters_starts_{false};
};

}  // namespace processhub::runtime
