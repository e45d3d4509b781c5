// Mutexes and locks with clang's thread-safety annotations, which libstdc++'s types lack. `tools/dev clang`
// fails if a member marked PH_GUARDED_BY is used without its mutex. Other compilers ignore the annotations.
#pragma once

#include <cstdint>
#include <mutex>
#include <shared_mutex>

#if defined(__clang__)
#define PH_THREAD_ANNOTATION(annotation) __attribute__((annotation))
#else
#define PH_THREAD_ANNOTATION(annotation)
#endif

#define PH_CAPABILITY PH_THREAD_ANNOTATION(capability("mutex"))
#define PH_SCOPED_CAPABILITY PH_THREAD_ANNOTATION(scoped_lockable)
#define PH_GUARDED_BY(mutex) PH_THREAD_ANNOTATION(guarded_by(mutex))
/// On a function or a lambda: its caller holds the mutex.
#define PH_REQUIRES(...) PH_THREAD_ANNOTATION(requires_capability(__VA_ARGS__))
#define PH_ACQUIRE(...) PH_THREAD_ANNOTATION(acquire_capability(__VA_ARGS__))
#define PH_ACQUIRE_SHARED(...) PH_THREAD_ANNOTATION(acquire_shared_capability(__VA_ARGS__))
#define PH_TRY_ACQUIRE(...) PH_THREAD_ANNOTATION(try_acquire_capability(__VA_ARGS__))
#define PH_RELEASE(...) PH_THREAD_ANNOTATION(release_capability(__VA_ARGS__))
/// For a function whose locking the analysis cannot follow. Say why.
#define PH_UNCHECKED_LOCKING PH_THREAD_ANNOTATION(no_thread_safety_analysis)

namespace processhub {

/// How often the calling thread has locked. Tests use it to show that a thread with a low priority never
/// does.
inline constinit thread_local std::uint64_t locks_taken = 0;

class PH_CAPABILITY Mutex : public std::mutex {
 public:
  bool try_lock() PH_TRY_ACQUIRE(true) { return std::mutex::try_lock(); }
};

class PH_CAPABILITY SharedMutex : public std::shared_mutex {
 public:
  bool try_lock() PH_TRY_ACQUIRE(true) { return std::shared_mutex::try_lock(); }
};

/// Like std::lock_guard.
template <class M>
class PH_SCOPED_CAPABILITY LockGuard {
 public:
  explicit LockGuard(M& mutex) PH_ACQUIRE(mutex) : guard_(mutex) { ++locks_taken; }
  LockGuard(M& mutex, std::adopt_lock_t held) PH_REQUIRES(mutex) : guard_(mutex, held) { ++locks_taken; }
  ~LockGuard() PH_RELEASE() {}  // NOLINT(modernize-use-equals-default): it carries the annotation

 private:
  const std::lock_guard<M> guard_;
};

/// Like std::unique_lock; a std::condition_variable accepts it.
class PH_SCOPED_CAPABILITY UniqueLock : public std::unique_lock<std::mutex> {
 public:
  explicit UniqueLock(Mutex& mutex) PH_ACQUIRE(mutex) : unique_lock(mutex) { ++locks_taken; }
  ~UniqueLock() PH_RELEASE() {}  // NOLINT(modernize-use-equals-default): it carries the annotation
  void lock() PH_ACQUIRE() { unique_lock::lock(); }
  void unlock() PH_RELEASE() { unique_lock::unlock(); }
};

/// Locks two mutexes without the risk of a deadlock.
class PH_SCOPED_CAPABILITY PairLock {
 public:
  PairLock(Mutex& first, Mutex& second) PH_ACQUIRE(first, second) : lock_(first, second) { ++locks_taken; }
  ~PairLock() PH_RELEASE() {}  // NOLINT(modernize-use-equals-default): it carries the annotation

 private:
  const std::scoped_lock<std::mutex, std::mutex> lock_;
};

class PH_SCOPED_CAPABILITY SharedLock {
 public:
  explicit SharedLock(SharedMutex& mutex) PH_ACQUIRE_SHARED(mutex) : lock_(mutex) { ++locks_taken; }
  ~SharedLock() PH_RELEASE() {}  // NOLINT(modernize-use-equals-default): it carries the annotation

 private:
  const std::shared_lock<std::shared_mutex> lock_;
};

}  // namespace processhub
