#include "core/store/sqlite/file_lock.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <condition_variable>
#include <fstream>
#include <optional>
#include <sstream>
#include <system_error>
#include <thread>
#include <utility>

#include "core/base/mutex.hpp"

namespace processhub::store {

namespace {

/// From a line of /proc/locks such as "1: FLOCK ADVISORY WRITE 4711 08:01:1234 0 EOF".
std::string holder_of(int fd) {
  struct stat about {};
  std::ifstream locks("/proc/locks");
  for (std::string line; ::fstat(fd, &about) == 0 && std::getline(locks, line);) {
    std::string skipped;
    std::string kind;
    std::string pid;
    std::string file;
    std::istringstream(line) >> skipped >> kind >> skipped >> skipped >> pid >> file;
    if (kind == "FLOCK" && pid != "0" && file.ends_with(":" + std::to_string(about.st_ino)))
      return "process " + pid;
  }
  return "another process";
}

}  // namespace

/// The helper thread may outlive the FileLock.
struct FileLock::Shared {
  explicit Shared(const std::string& path) : fd(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600)) {
    if (fd < 0) throw std::system_error(errno, std::generic_category(), "cannot open " + path);
  }
  Shared(const Shared&) = delete;
  Shared& operator=(const Shared&) = delete;
  ~Shared() { ::close(fd); }

  void wait_for_lock() {
    int error = EINTR;
    while (error == EINTR) error = ::flock(fd, LOCK_EX) == 0 ? 0 : errno;
    const LockGuard guard(mutex);
    helper_waits = false;
    if (!wanted) return static_cast<void>(::flock(fd, LOCK_UN));
    result = error;
    changed.notify_all();
  }

  const int fd;
  Mutex mutex{};
  std::condition_variable changed{};
  bool helper_waits PH_GUARDED_BY(mutex) = false;
  bool wanted PH_GUARDED_BY(mutex) = false;
  bool interrupted PH_GUARDED_BY(mutex) = false;
  std::optional<int> result PH_GUARDED_BY(mutex){};  ///< of the helper: errno, or 0
};

FileLock::FileLock(const std::string& path) : shared_(std::make_shared<Shared>(path)) {}

void FileLock::lock(std::chrono::milliseconds patience) {
  auto& shared = *shared_;
  UniqueLock guard(shared.mutex);
  if (!shared.helper_waits) {
    if (::flock(shared.fd, LOCK_EX | LOCK_NB) == 0) return;
    std::thread([shared = shared_] { shared->wait_for_lock(); }).detach();
    shared.helper_waits = true;
  }
  shared.wanted = true;
  shared.changed.wait_for(guard, patience,
                          [&]() PH_REQUIRES(shared.mutex) { return shared.result || shared.interrupted; });
  shared.wanted = false;
  const auto result = std::exchange(shared.result, std::nullopt);
  if (result == 0) return;
  if (result) throw std::system_error(*result, std::generic_category(), "cannot lock the store");
  throw std::system_error(
      EBUSY, std::generic_category(),
      holder_of(shared.fd) + " keeps the lock of the file; continue or end it if it is stopped");
}

void FileLock::unlock() { ::flock(shared_->fd, LOCK_UN); }

void FileLock::interrupt() {
  const LockGuard guard(shared_->mutex);
  shared_->interrupted = true;
  shared_->changed.notify_all();
}

}  // namespace processhub::store
