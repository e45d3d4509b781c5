// The file of an SQLite store: where it may lie, and whose it is.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>

#include "core/store/sqlite/sqlite.hpp"
#include "processhub/result.hpp"

namespace processhub::store {

/// The lock by which the processes of one SQLite store take turns. Unlike SQLite's own it wakes a
/// waiter at once. flock() has no time limit and a stopped process keeps its lock, so the waiting is left to
/// a helper thread.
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

/// Throws if this version does not know it.
void refuse_later_format(std::int64_t format);
/// Refuses a network folder, what this user cannot write, and a log that has lost its file.
Result<void> check_place(const std::string& path);
/// Makes the tables if there are none, and returns the store's id. Throws, before it writes, for a file of
/// another hub, of a later version or of another program.
std::string prepare_file(Sqlite& db, const std::string& hub_id, std::uint32_t format);
/// As check_store().
Result<std::string> check_sqlite(const std::string& path, const std::string& hub_id);

}  // namespace processhub::store
