#include "core/worker/worker_thread.hpp"

#include <pthread.h>

#include <utility>

#include "core/base/mutex.hpp"

namespace processhub::runtime {

namespace {

struct KnownThreads {
  Mutex mutex{};
  std::vector<std::weak_ptr<const WorkerThread>> all PH_GUARDED_BY(mutex){};
  WorkerThread unlisted{};  ///< for threads that run handlers from their thread-local or static destructors
};

/// Never destroyed: threads that were left behind outlive main().
KnownThreads& known_threads() {
  static KnownThreads& known = *std::make_unique<KnownThreads>().release();
  // A forked process may start a hub of its own, and must not inherit a held lock.
  [[maybe_unused]] static const int watched = ::pthread_atfork(
      [] { known.mutex.lock(); }, [] { known.mutex.unlock(); }, [] { known.mutex.unlock(); });
  return known;
}

}  // namespace

std::shared_ptr<WorkerThread> WorkerThread::make() {
  auto thread = std::make_shared<WorkerThread>();
  auto& known = known_threads();
  const LockGuard lock(known.mutex);
  known.all.push_back(thread);
  return thread;
}

void WorkerThread::adopt(std::shared_ptr<WorkerThread> thread) {
  struct Owner {
    ~Owner() { current_ = &known_threads().unlisted; }
    std::shared_ptr<WorkerThread> thread{};
  };
  thread_local Owner owner;
  owner.thread = std::move(thread);
  current_ = owner.thread.get();
}

std::vector<std::shared_ptr<const WorkerThread>> WorkerThread::all() {
  std::vector<std::shared_ptr<const WorkerThread>> out;
  auto& known = known_threads();
  const LockGuard lock(known.mutex);
  std::erase_if(known.all, [&](const auto& one) {
    auto thread = one.lock();
    if (thread) out.push_back(thread);
    return !thread;
  });
  return out;
}

}  // namespace processhub::runtime
