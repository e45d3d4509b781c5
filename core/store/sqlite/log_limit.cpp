#include "core/store/sqlite/log_limit.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <thread>

#include "core/base/clock.hpp"

namespace processhub::store {

/// A checkpoint copies each page once, so rare ones write less. 7,000 pages are 29 MB.
void LogLimit::set_for_writer(Sqlite& db) {
  db.run("PRAGMA wal_autocheckpoint = 7000; PRAGMA journal_size_limit = 30000000");
}

std::uint64_t LogLimit::size() const {
  struct stat about {};
  return ::stat(path_.c_str(), &about) == 0 ? static_cast<std::uint64_t>(about.st_size) : 0;
}

/// A wait in vain means a long reader, such as an export. The next wait comes when the log has grown by half.
void LogLimit::await_reset(Time deadline, const std::atomic<bool>& is_interrupted) {
  using namespace std::chrono_literals;
  auto bytes = size();
  if (bytes > waits_above_) {
    const auto began = boot_now();
    const auto until = began + std::min<Duration>((deadline - began) / 4, 8s);
    for (; bytes > kLimit && boot_now() < until && !is_interrupted; bytes = size())
      std::this_thread::sleep_for(5ms);
    waits_above_ = bytes + bytes / 2;
  }
  if (bytes <= kLimit) waits_above_ = kLimit;
}

}  // namespace processhub::store
