// LoopThread: the one thread that runs a hub's loop. If an inline handler holds it for too long, the handler
// keeps that thread and the loop continues on a new one.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <thread>
#include <utility>
#include <vector>

#include "core/base/mutex.hpp"
#include "core/worker/effects_left.hpp"

namespace processhub::runtime {

class LoopThread {
 public:
  using Clock = std::chrono::steady_clock;
  /// Well below the default stall_limit, and the silence after which other nodes suspect this one.
  static constexpr std::chrono::milliseconds kHeldTooLong{200};

  /// Runs the loop to its end. `interrupted`: the tenure that was revoked; null on the first thread.
  using Body = std::function<void(std::shared_ptr<LoopTenure> interrupted)>;

  explicit LoopThread(Body body) : body_(std::move(body)) {}
  void start();
  /// Waits for the end of the loop, not for replaced threads.
  void join();
  /// Call it regularly, from another thread. True: it has replaced the thread.
  bool replace_if_held(Clock::time_point now);

 private:
  void run(LoopTenure& tenure, std::shared_ptr<LoopTenure> interrupted);

  const Body body_;
  Mutex mutex_{};
  std::condition_variable ended_{};
  std::thread thread_ PH_GUARDED_BY(mutex_){};
  std::shared_ptr<LoopTenure> tenure_ PH_GUARDED_BY(mutex_){};  ///< null: the loop does not run
  std::vector<std::weak_ptr<LoopTenure>> replaced_ PH_GUARDED_BY(mutex_){};
  LoopTenure::Call seen_ PH_GUARDED_BY(mutex_) = LoopTenure::kNone;
  Clock::time_point seen_since_ PH_GUARDED_BY(mutex_){};
};

}  // namespace processhub::runtime
