#include "transport/sim/hosts/sim_thread.hpp"

#include <utility>

#include "core/api/trace_mark.hpp"
#include "core/base/check.hpp"
#include "transport/sim/machine/sim_rng.hpp"

namespace processhub::sim {

namespace {
constinit thread_local SimThread* current_sim_thread = nullptr;
}  // namespace

SimThread::SimThread(ProcessTasks& tasks, Duration delay, std::function<void()> body) : tasks_(tasks) {
  const auto seed = Rng(trace_generator += 2).next() | 1U;  // each thread has a generator of its own
  thread_ = std::thread([this, seed, body = std::move(body)] {
    trace_generator = seed;
    await_running(true);
    current_sim_thread = this;
    body();
    has_returned_ = true;
    set_running(false);
  });
  resume_if(delay, [this] { return !has_returned_; });
}

SimThread& SimThread::current() {
  PH_CHECK(current_sim_thread != nullptr);
  return *current_sim_thread;
}

void SimThread::notify(Duration delay) {
  resume_if(delay, [this] { return is_ready_ != nullptr && (*is_ready_)(); });
}

void SimThread::finish() {
  is_finishing_ = true;
  if (!has_returned_) resume();
}

bool SimThread::wait(Duration timeout, const std::function<bool()>& is_ready) {
  PH_CHECK(current_sim_thread == this);
  if (is_finishing_ || timeout <= Duration(0) || is_ready()) return is_ready();
  if (timeout != kNever) resume_if(timeout, [this, before = ended_waits_] { return ended_waits_ == before; });
  is_ready_ = &is_ready;
  set_running(false);
  await_running(true);
  is_ready_ = nullptr;
  ++ended_waits_;
  return is_ready();
}

void SimThread::resume_if(Duration delay, std::function<bool()> is_due) {
  tasks_.after(delay, [this, exists = std::weak_ptr(exists_), is_due = std::move(is_due)] {
    if (!exists.expired() && is_due()) resume();
  });
}

/// The join keeps the destructors of the body and of thread-local variables from running concurrently.
void SimThread::resume() {
  set_running(true);
  await_running(false);
  if (has_returned_) thread_.join();
}

void SimThread::set_running(bool running) {
  {
    const LockGuard lock(mutex_);
    PH_CHECK(is_running_ != running);
    is_running_ = running;
  }
  changed_.notify_all();
}

void SimThread::await_running(bool running) {
  UniqueLock lock(mutex_);
  while (is_running_ != running) changed_.wait(lock);
}

}  // namespace processhub::sim
