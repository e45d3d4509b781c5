#include "core/store/sqlite/file_modes.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <stdexcept>
#include <system_error>
#include <vector>

#include "core/base/private_file.hpp"
#include "core/base/text/shown_text.hpp"
#include "core/base/unique_fd.hpp"

namespace processhub::store {

namespace {

struct ExposedFile {
  std::string path{};
  struct stat about {};
};

std::string resolved_path_of(Sqlite& db) { return sqlite3_db_filename(db.get(), "main"); }

std::vector<ExposedFile> exposed_files(Sqlite& db) {
  std::vector<ExposedFile> found;
  for (const auto* suffix : {"", "-wal", "-shm"})
    if (ExposedFile file{resolved_path_of(db) + suffix};
        ::stat(file.path.c_str(), &file.about) == 0 && is_open_to_all(file.about))
      found.push_back(file);
  return found;
}

std::runtime_error stays_exposed(Sqlite& db, int error) {
  return std::runtime_error("is open to all users, and this node cannot change that (" +
                            std::generic_category().message(error) +
                            "); run chmod o= " + shell_word(resolved_path_of(db)) + "*");
}

}  // namespace

/// Without O_EXCL, so that it also creates the target of a symbolic link.
std::string create_private_file(const std::string& path) {
  if (::access(path.c_str(), F_OK) == 0) return path;
  if (!UniqueFd(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, kOwnerOnly)))
    throw std::system_error(errno, std::generic_category(), "cannot be created");
  return path;
}

/// An empty log gets the mode of its file too, or readers in the group could not open it.
void make_files_private(Sqlite& db) {
  struct stat about {};
  if (::stat(resolved_path_of(db).c_str(), &about) != 0)
    throw std::system_error(errno, std::generic_category());
  const mode_t mode = is_open_to_all(about) ? private_mode_of(about) : about.st_mode & ACCESSPERMS;
  for (const auto& file : exposed_files(db))
    if (::chmod(file.path.c_str(), mode) != 0) throw stays_exposed(db, errno);
}

void check_files_can_be_private(Sqlite& db) {
  for (const auto& file : exposed_files(db))
    if (const auto user = ::geteuid(); user != 0 && user != file.about.st_uid) throw stays_exposed(db, EPERM);
}

}  // namespace processhub::store
