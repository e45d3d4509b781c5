#include "core/runtime/loop/proxy_threads.hpp"

#include <exception>
#include <utility>

#include "core/base/clock.hpp"
#include "core/base/thread_name.hpp"
#include "core/worker/effects_left.hpp"
#include "processhub/future.hpp"
#include "processhub/trace.hpp"

namespace processhub::runtime {

namespace {

constinit thread_local bool is_in_proxy_job = false;

/// On the stack of the waiting caller.
struct ProxyJob {
  const std::function<void()>& work;
  Trace trace = present_trace();
  bool has_run = false;
  std::exception_ptr thrown{};

  void run() {
    const TraceScope scope(trace);
    is_in_proxy_job = true;
    try {
      work();
    } catch (...) {
      thrown = std::current_exception();
    }
    is_in_proxy_job = false;
    has_run = true;
  }
};

}  // namespace

/// A turn must stay on its thread. The hub's own threads seem to have a low priority for a moment after the
/// whole process was reniced.
bool ProxyThreads::is_needed() const {
  return caller_has_low_priority() && !is_in_proxy_job && !processhub::detail::inside_worker() &&
         LoopTenure::current == nullptr && !home_.left();
}

void ProxyThreads::run(const std::function<void()>& work) {
  ProxyJob job{work};
  const auto released = std::make_shared<processhub::detail::FutureState<void>>();
  // The deleter also wakes the caller if the job is dropped: after close(), or if the system has no thread.
  std::shared_ptr<ProxyJob> lent(&job, [released](ProxyJob*) { released->complete({}); });
  std::function<void()> queued = [lent = std::move(lent)] { lent->run(); };
  if (jobs_.add(queued)) wake_dispatcher();
  queued = nullptr;
  released->wait_until(SteadyTime::max());
  if (!job.has_run) job.run();
  if (job.thrown) std::rethrow_exception(job.thrown);
}

void ProxyThreads::wake_dispatcher() {
  ++wakeups_;
  processhub::detail::wake_sleepers(wakeups_);
}

void ProxyThreads::dispatch() {
  name_this_thread("ph-proxy");
  for (auto seen = wakeups_.load(); !is_closed_.load(); seen = wakeups_.load()) {
    jobs_.take([this](std::function<void()>& job) { pool_->post(std::move(job), pool_); });
    processhub::detail::sleep_while(wakeups_, seen, SteadyTime::max());
  }
  jobs_.close([](const std::function<void()>&) {});
}

void ProxyThreads::close() {
  if (is_closed_.exchange(true)) return;
  wake_dispatcher();
  dispatcher_.join();
  pool_->close(std::chrono::steady_clock::now() + patience_);
}

}  // namespace processhub::runtime
