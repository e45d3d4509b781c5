#include "core/runtime/operate/process_use.hpp"

#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string_view>

namespace processhub::runtime {

namespace {

/// The number after `key` in a file of "key number" lines, or the first word of the file if `key` is empty.
std::optional<std::uint64_t> number_in(const std::filesystem::path& file, std::string_view key = {}) {
  std::ifstream in(file);
  for (std::string word; !key.empty() && word != key;)
    if (!(in >> word)) return std::nullopt;
  std::uint64_t number = 0;
  return in >> number ? std::optional(number) : std::nullopt;
}

/// The kernel reclaims the page cache before it kills a process, so that counts as available.
std::uint64_t available_in_cgroups(std::uint64_t available) {
  std::ifstream groups("/proc/self/cgroup");
  for (std::string line; std::getline(groups, line);) {
    const bool is_unified = line.starts_with("0::");
    if (!is_unified && line.find(":memory:") == std::string::npos) continue;
    const std::filesystem::path mount = is_unified ? "/sys/fs/cgroup" : "/sys/fs/cgroup/memory";
    for (std::filesystem::path group = line.substr(line.find(':', line.find(':') + 1) + 1);;
         group = group.parent_path()) {
      const auto folder = mount / group.relative_path();
      if (const auto limit = number_in(folder / (is_unified ? "memory.max" : "memory.limit_in_bytes"))) {
        const auto used =
            number_in(folder / (is_unified ? "memory.current" : "memory.usage_in_bytes")).value_or(0);
        const auto cached =
            number_in(folder / "memory.stat", is_unified ? "inactive_file" : "total_inactive_file")
                .value_or(0) +
            number_in(folder / "memory.stat", is_unified ? "active_file" : "total_active_file").value_or(0);
        available = std::min(available, *limit - std::min(*limit, used - std::min(used, cached)));
      }
      if (!group.has_relative_path()) break;
    }
  }
  return available;
}

/// Linux 6.2 and later have the count as the folder's size. To list the folder needs a descriptor itself.
std::uint64_t count_open_files(std::uint64_t limit) {
  struct stat folder {};
  if (::stat("/proc/self/fd", &folder) == 0 && folder.st_size > 0)
    return static_cast<std::uint64_t>(folder.st_size);
  std::error_code error;
  std::uint64_t count = 0;
  for (std::filesystem::directory_iterator file("/proc/self/fd", error), end; !error && file != end;
       file.increment(error))
    ++count;
  return error == std::errc::too_many_files_open ? limit : count;
}

}  // namespace

ProcessUse read_process_use(const std::string& store) {
  constexpr std::uint64_t kKiB = 1024;
  ProcessUse use;
  if (rusage own{}; ::getrusage(RUSAGE_SELF, &own) == 0)
    use.cpu = std::chrono::seconds(own.ru_utime.tv_sec + own.ru_stime.tv_sec) +
              Duration(own.ru_utime.tv_usec + own.ru_stime.tv_usec);
  if (rlimit files{}; ::getrlimit(RLIMIT_NOFILE, &files) == 0) use.open_files_limit = files.rlim_cur;
  use.open_files = count_open_files(use.open_files_limit);
  use.memory = number_in("/proc/self/status", "VmRSS:").value_or(0) * kKiB;
  if (const auto machine = number_in("/proc/meminfo", "MemAvailable:"))
    use.memory_available = std::max<std::uint64_t>(available_in_cgroups(*machine * kKiB), 1);
  constexpr std::string_view kSqlite = "sqlite:";
  if (struct statvfs disk{};
      store.starts_with(kSqlite) && ::statvfs(store.c_str() + kSqlite.size(), &disk) == 0) {
    use.disk_used = std::uint64_t{disk.f_blocks - disk.f_bfree} * disk.f_frsize;
    use.disk_available = std::max<std::uint64_t>(std::uint64_t{disk.f_bavail} * disk.f_frsize, 1);
  }
  return use;
}

}  // namespace processhub::runtime
