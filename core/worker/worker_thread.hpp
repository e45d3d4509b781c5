// WorkerThread: what one thread is running of workers' code, for whoever watches for handlers that do not
// return. The thread writes it with plain stores; any thread reads it.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

namespace processhub::runtime {

class WorkerEngine;

class WorkerThread {
 public:
  /// One call into a worker's code.
  struct Call {
    const WorkerEngine* engine = nullptr;
    std::uint64_t serial = 0;  ///< of the worker; 0: there is no call
    std::uint64_t number = 0;  ///< differs from that of the call before
    friend bool operator==(const Call&, const Call&) = default;
  };
  class Slot {
   public:
    void set(const Call& call) {
      engine_.store(call.engine, std::memory_order_relaxed);
      begin(call.serial, call.number);
    }
    /// The next call for the same engine.
    void begin(std::uint64_t serial) { begin(serial, number_.load(std::memory_order_relaxed) + 1); }
    void end() { serial_.store(0, std::memory_order_relaxed); }
    /// On another thread the fields may be of two calls; equal reads some time apart are of one.
    Call get() const {
      return {engine_.load(std::memory_order_relaxed), serial_.load(std::memory_order_relaxed),
              number_.load(std::memory_order_relaxed)};
    }

   private:
    void begin(std::uint64_t serial, std::uint64_t number) {
      number_.store(number, std::memory_order_relaxed);
      serial_.store(serial, std::memory_order_relaxed);
    }
    std::atomic<const WorkerEngine*> engine_{nullptr};
    std::atomic<std::uint64_t> serial_{0};
    std::atomic<std::uint64_t> number_{0};
  };

  /// It is among all() for as long as it lives.
  static std::shared_ptr<WorkerThread> make();
  /// Makes it the current() one of the calling thread, until that ends.
  static void adopt(std::shared_ptr<WorkerThread> thread);
  static WorkerThread& current() {
    if (current_ == nullptr) [[unlikely]]
      adopt(make());
    return *current_;
  }
  /// Of all hubs of the process.
  static std::vector<std::shared_ptr<const WorkerThread>> all();

  alignas(64) Slot pooled{};  ///< the turn of a pooled worker
  Slot inlined{};             ///< the innermost inline handler, which may run inside that turn
  /// Of a pool thread: another one has taken over its run queue.
  std::atomic<bool> replaced{false};

 private:
  static inline constinit thread_local WorkerThread* current_ = nullptr;
};

// The limit on threads that are replaced because a handler does not return. hubd and the doctor know it, too.

inline constexpr std::uint32_t kMostReplacedThreads = 64;

}  // namespace processhub::runtime
