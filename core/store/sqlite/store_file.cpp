#include "core/store/sqlite/store_file.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <condition_variable>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>
#include <system_error>
#include <thread>
#include <utility>

#include "core/api/store_id.hpp"
#include "core/base/mutex.hpp"
#include "core/store/row_text.hpp"
#include "core/store/sqlite/file_modes.hpp"
#include "core/store/sqlite/schema.hpp"
#include "core/store/store.hpp"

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
      holder_of(shared.fd) + " holds the lock on the file; if that process is suspended, resume or kill it");
}

void FileLock::unlock() { ::flock(shared_->fd, LOCK_UN); }

void FileLock::interrupt() {
  const LockGuard guard(shared_->mutex);
  shared_->interrupted = true;
  shared_->changed.notify_all();
}

namespace {

constexpr std::int64_t kApplication = 0x50487562;  // "PHub"
constexpr std::int64_t kFormat = kLatestFormat;    // docs/durable-format.md has all of them

std::string folder_of(const std::string& path) { return std::filesystem::absolute(path).parent_path(); }

/// SQLite's own locks are not enough there.
bool is_network_folder(const std::string& path) {
  struct statfs about {};
  if (statfs(folder_of(path).c_str(), &about) != 0) return false;
  constexpr std::array<unsigned long, 6> kNetworks = {0x6969, 0xFF534D42, 0xFE534D42,
                                                      0x517B, 0x01021997, 0x5346414F};
  for (const auto network : kNetworks)
    if (static_cast<unsigned long>(about.f_type) == network) return true;
  return false;
}

bool may_write(const std::string& path) { return faccessat(AT_FDCWD, path.c_str(), W_OK, AT_EACCESS) == 0; }

/// SQLite would take the log for a stale one and delete it, with all that only the log has. A node that makes
/// the store writes the file first.
bool has_only_its_log(const std::string& path) {
  const auto has_bytes = [](const std::string& file) {
    struct stat about {};
    return stat(file.c_str(), &about) == 0 && about.st_size > 0;
  };
  return has_bytes(path + "-wal") && !has_bytes(path);
}

/// The same by any path and in any container of this machine, until it boots again.
std::string id_of(const std::string& name, Sqlite& db) {
  struct stat about {};
  if (name.empty() || stat(sqlite3_db_filename(db.get(), "main"), &about) != 0) return name;
  std::string boot;
  if (!(std::ifstream("/proc/sys/kernel/random/boot_id") >> boot)) return name;
  return name + kFileFollows + boot + ':' + std::to_string(about.st_dev) + ':' + std::to_string(about.st_ino);
}

/// Empty: the file has no tables yet.
std::string id_in(Sqlite& db, const std::string& hub_id) {
  const auto application = db.number("PRAGMA application_id");
  const auto format = db.number("PRAGMA user_version");
  if (application == 0 && format == 0 && db.number("SELECT count(*) FROM sqlite_master") == 0) return {};
  if (application != kApplication) throw std::runtime_error("is a database of another program");
  refuse_later_format(format);
  const auto about = [&](const std::string& name) {
    Statement row(db, "SELECT value FROM about WHERE name = ?");
    if (!row.with(name).step()) throw std::runtime_error("is damaged: the table `about` lacks " + name);
    return std::string(row.text(0));
  };
  if (const auto owner = about("hub_id"); owner != hub_id)
    throw std::runtime_error("belongs to the hub '" + owner + "'");
  db.run("SELECT * FROM children, nodes LIMIT 0");  // throws if one is missing
  return id_of(about("store"), db);
}

}  // namespace

void refuse_later_format(std::int64_t format) {
  if (format > kFormat)
    throw std::runtime_error("was written by a later version (format " + std::to_string(format) +
                             "); this version supports format " + std::to_string(kFormat));
}

Result<void> check_place(const std::string& path) {
  if (path.empty())
    return {ErrorCode::invalid, "store: sqlite: needs a file, as in sqlite:/var/lib/processhub/shop.db"};
  if (path == ":memory:" || path.starts_with("file:") || path.starts_with("sqlite:"))
    return {ErrorCode::invalid,
            "store: '" + path + "' is not the path of a file, such as /var/lib/processhub/shop.db"};
  if (std::filesystem::is_directory(path))
    return {ErrorCode::invalid, "store: " + path + " is a folder, not a file"};
  if (is_network_folder(path))
    return {ErrorCode::invalid, "store: " + path +
                                    " is in a network folder, where SQLite loses data; use a local disk, or "
                                    "for a store of several machines postgresql://"};
  const auto refusal = [](const std::string& what) {
    return Error{ErrorCode::invalid, "store: cannot write to " + what + ": " + std::strerror(errno)};
  };
  if (const auto folder = folder_of(path); !may_write(folder)) return refusal(folder);
  for (const auto& file : {path, path + ".lock", path + "-wal", path + "-shm"})
    if (!may_write(file) && errno != ENOENT) return refusal(file);
  if (has_only_its_log(path))
    return {ErrorCode::invalid,
            "store: " + path + " is empty or gone, but its log " + path +
                "-wal is not; restore the file, or remove the log to start with an empty file"};
  return {};
}

std::string prepare_file(Sqlite& db, const std::string& hub_id, std::uint32_t format) {
  auto id = id_in(db, hub_id);
  make_files_private(db);
  db.run("PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL");
  if (!id.empty()) return id;
  const auto name = fresh_name();
  db.run("BEGIN IMMEDIATE");
  raise_format(db, 0, format);
  Statement(db, "INSERT INTO about VALUES ('hub_id', ?), ('store', ?)").with(hub_id, name).run();
  db.run("PRAGMA application_id = 0x50487562");
  db.run("COMMIT");
  return id_of(name, db);
}

Result<std::string> check_sqlite(const std::string& path, const std::string& hub_id) try {
  if (auto fit = check_place(path); !fit) return fit.error();
  if (!std::filesystem::exists(path)) return std::string();
  // When it closes, a reader leaves behind the log that it made, and a writer copies one that it found.
  Sqlite db(path, std::filesystem::exists(path + "-wal") ? SQLITE_OPEN_READONLY : SQLITE_OPEN_READWRITE);
  db.run("BEGIN");  // a node may make the tables meanwhile
  auto id = id_in(db, hub_id);
  check_files_can_be_private(db);
  // A start does not read all of the file first, and meets such damage later.
  if (Statement pages(db, "PRAGMA integrity_check(1)"); pages.with().step() && pages.text(0) != "ok")
    throw std::runtime_error("is damaged: " +
                             std::string(pages.text(0).substr(pages.text(0).rfind('\n') + 1)));
  return id;
} catch (const std::exception& e) {
  return {ErrorCode::invalid, "store: " + path + ": " + e.what()};
}

}  // namespace processhub::store
