// The permissions of files that hold users' data. Pure.
#pragma once

#include <sys/stat.h>

namespace processhub {

inline constexpr mode_t kOwnerOnly = S_IRUSR | S_IWUSR;

/// Whether it is a regular file that every user of the machine may read or change.
inline bool is_open_to_all(const struct stat& file) {
  return S_ISREG(file.st_mode) && (file.st_mode & S_IRWXO) != 0;
}

/// For a file that is open to all. If it has data, its group may have readers, who keep their access.
inline mode_t private_mode_of(const struct stat& file) {
  return file.st_size == 0 ? kOwnerOnly : file.st_mode & (S_IRWXU | S_IRWXG);
}

}  // namespace processhub
