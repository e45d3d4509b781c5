// HookQueue: events that wait for their handlers, in order. Any thread pushes, the thread of the HookRunner
// works them off. Bounded: slow handlers must not take all memory.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "core/base/mutex.hpp"
#include "processhub/hooks.hpp"
#include "processhub/hub.hpp"
#include "processhub/time.hpp"

namespace processhub::runtime {

class HookQueue {
 public:
  /// An event for functions made with processhub::on().
  struct Typed {
    std::string_view event{};
    std::shared_ptr<const void> what{};
  };
  struct UserEvent {
    std::string name{};
    NodeId from{};
    Bytes body{};
  };
  struct Published {
    SubscriptionId id = 0;
    std::uint64_t dropped = 0;  ///< before it, because too many waited
    std::shared_ptr<const TopicMessage> message{};
  };
  using Item = std::variant<HookEvent, Typed, UserEvent, Published>;

  /// `report` gets a line when the first event is dropped, and when hub_shutdown takes too long; under the
  /// lock.
  explicit HookQueue(const std::function<void(std::string)>& report) : report_(report) {}

  /// Any thread. False: too many wait.
  bool push(Item item);
  /// Runs every item without the lock until stop(), and then what is left. One thread.
  void work(const std::function<void(const Item&)>& run);
  /// Any thread: work() returns once the queue is empty; what comes later is ignored.
  void stop();
  /// Any thread: waits until the handlers of hub_shutdown have run, no later than `until`.
  void await_shutdown(Time until);
  /// Any thread: events refused because too many waited.
  std::uint64_t dropped() const { return dropped_.load(); }

 private:
  static std::size_t body_of(const Item& item);  ///< its size
  static bool is_shutdown(const Item& item);

  const std::function<void(std::string)>& report_;
  Mutex mutex_{};
  std::condition_variable more_{};
  std::deque<Item> items_ PH_GUARDED_BY(mutex_){};
  std::size_t bytes_ PH_GUARDED_BY(mutex_) = 0;  ///< of bodies
  bool stopping_ PH_GUARDED_BY(mutex_) = false;
  std::size_t shutdowns_ PH_GUARDED_BY(mutex_) = 0;  ///< hub_shutdown events whose handlers have not run
  std::condition_variable shut_down_{};
  std::atomic<std::uint64_t> dropped_{0};
};

}  // namespace processhub::runtime
