// What a process measures of itself.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

namespace processhub::hub_bench {

/// CLOCK_MONOTONIC in ns: the same for all processes of a machine.
std::int64_t now_ns();

/// Of this process or a child, with all its threads.
double cpu_seconds_of(pid_t process);

/// Bytes of memory that no file and no other process stands behind.
std::uint64_t anonymous_memory();

/// Where this program lies, and those beside it.
std::filesystem::path own_folder();

/// As execv takes them; refers to the words.
std::vector<char*> exec_arguments(std::vector<std::string>& words);

}  // namespace processhub::hub_bench
