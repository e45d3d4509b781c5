#include "core/runtime/operate/thread_times.hpp"

#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <optional>

namespace processhub::runtime {

namespace {

/// Linux derives the clock from the id, as pthread_getcpuclockid() does; libzmq gives out no pthread_t.
std::optional<Duration> cpu_time_of(int thread) {
  const auto clock = static_cast<clockid_t>((~static_cast<unsigned>(thread) << 3U) | 6U);
  timespec time{};
  if (::clock_gettime(clock, &time) != 0) return std::nullopt;
  return std::chrono::seconds(time.tv_sec) + Duration(time.tv_nsec / 1'000);
}

/// Empty: it is a thread of the program.
std::string name_in(const std::filesystem::path& task) {
  std::string name;
  std::getline(std::ifstream(task / "comm"), name);
  return name.starts_with("ph-") || name.starts_with("ZMQbg/IO") ? name : std::string();
}

}  // namespace

/// Only a thread that has run can have a new name, so thousands of idle ones cost no open().
ThreadUses ThreadTimes::read() {
  const LockGuard lock(mutex_);
  auto before = std::exchange(by_id_, {});
  for (auto& [name, use] : uses_) use.threads = 0;
  std::error_code error;
  for (std::filesystem::directory_iterator task("/proc/self/task", error), end; !error && task != end;
       task.increment(error)) {
    const auto id = static_cast<int>(std::strtol(task->path().filename().c_str(), nullptr, 10));
    const auto cpu = cpu_time_of(id);
    if (!cpu) continue;
    const auto& last = before[id];
    const auto& seen = by_id_[id] = {*cpu != last.cpu ? name_in(task->path()) : last.name, *cpu};
    if (seen.name.empty()) continue;
    auto& use = uses_[seen.name];
    ++use.threads;
    use.cpu += *cpu - (last.cpu <= *cpu ? last.cpu : Duration(0));  // an id can be used again
  }
  return uses_;
}

}  // namespace processhub::runtime
