// FileLock: the lock by which the processes of one SQLite store take turns. Unlike SQLite's own it wakes a
// waiter at once. flock() has no time limit and a stopped process keeps its lock, so the waiting is left to a
// helper thread.
#pragma once

#include <chrono>
#include <memory>
#include <string>

namespace processhub::store {

class FileLock {
 public:
  /// Creates the file. Throws std::system_error.
  explicit FileLock(const std::string& path);

  /// Throws std::system_error, which names the process that holds the lock, after `patience` or interrupt().
  void lock(std::chrono::milliseconds patience);
  void unlock();
  /// Any thread: lock() waits no more, now or later.
  void interrupt();

  class Held {
   public:
    Held(FileLock& lock, std::chrono::milliseconds patience) : lock_(lock) { lock.lock(patience); }
    Held(const Held&) = delete;
    Held& operator=(const Held&) = delete;
    ~Held() { lock_.unlock(); }

   private:
    FileLock& lock_;
  };

 private:
  struct Shared;
  const std::shared_ptr<Shared> shared_;
};

}  // namespace processhub::store
