// LogLimit: keeps SQLite's write-ahead log short beside queries. SQLite resets the log only while nobody
// reads from it, so overlapping queries would let it grow without end. New queries wait for the reset, and no
// save waits. The file's size is the signal, because all processes of the store see it. The thread of one
// reader.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>

#include "core/store/sqlite/sqlite.hpp"
#include "processhub/time.hpp"

namespace processhub::store {

class LogLimit {
 public:
  /// A query waits above this size in bytes.
  static constexpr std::uint64_t kLimit = 32'000'000;

  explicit LogLimit(const std::string& store_path) : path_(store_path + "-wal") {}
  static void set_for_writer(Sqlite& db);
  /// Before a read. It takes at most a quarter of the time until `deadline`.
  void await_reset(Time deadline, const std::atomic<bool>& is_interrupted);

 private:
  std::uint64_t size() const;

  const std::string path_;
  std::uint64_t waits_above_ = kLimit;
};

}  // namespace processhub::store
