// SimThread: runs blocking code in virtual time. It is a real thread, so that it has its own stack and
// thread-local variables, but it runs only while the thread that has resumed it waits. One thread of a
// simulation runs at any time, and the scheduler alone decides the order.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <thread>

#include "core/base/mutex.hpp"
#include "transport/sim/machine/sim_scheduler.hpp"

namespace processhub::sim {

class SimThread {
 public:
  /// `body` starts in a task, after `delay`.
  SimThread(ProcessTasks& tasks, Duration delay, std::function<void()> body);
  ~SimThread() { finish(); }
  SimThread(const SimThread&) = delete;
  SimThread& operator=(const SimThread&) = delete;

  /// The calling thread, which must be a SimThread.
  static SimThread& current();

  /// Makes the thread check the condition of its wait() after `delay`.
  void notify(Duration delay);
  /// Runs the body to its end without passing virtual time: each wait() returns at once.
  void finish();
  bool is_finishing() const { return is_finishing_; }
  bool has_returned() const { return has_returned_; }

  /// Lets virtual time pass until `is_ready` or the timeout, which may be kNever, and returns `is_ready()`.
  /// Only the thread itself calls this, and it must hold no lock.
  bool wait(Duration timeout, const std::function<bool()>& is_ready);

 private:
  void resume_if(Duration delay, std::function<bool()> is_due);
  void resume();
  void set_running(bool running);
  void await_running(bool running);

  ProcessTasks& tasks_;
  const std::shared_ptr<bool> exists_ = std::make_shared<bool>();  ///< tasks may outlive this object
  const std::function<bool()>* is_ready_ = nullptr;                ///< null: the thread is not in wait()
  std::uint64_t ended_waits_ = 0;
  bool is_finishing_ = false;
  bool has_returned_ = false;
  Mutex mutex_{};
  std::condition_variable changed_{};
  bool is_running_ PH_GUARDED_BY(mutex_) = false;
  std::thread thread_{};
};

}  // namespace processhub::sim
