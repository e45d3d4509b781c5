// What this process uses of its machine, and what is left. Any thread.
#pragma once

#include <cstdint>
#include <string>

#include "processhub/time.hpp"

namespace processhub::runtime {

/// 0: not known.
struct ProcessUse {
  Duration cpu{};
  std::uint64_t open_files = 0;
  std::uint64_t open_files_limit = 0;
  std::uint64_t memory = 0;            ///< resident
  std::uint64_t memory_available = 0;  ///< on the machine, and within the limits of the control groups
  std::uint64_t disk_used = 0;         ///< on the file system of an SQLite store
  std::uint64_t disk_available = 0;
};

/// `store`: HubConfig::store.
ProcessUse read_process_use(const std::string& store);

}  // namespace processhub::runtime
