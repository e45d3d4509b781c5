// The files whose code this process has mapped. A file that is replaced on disk gets another inode, while the
// mapping keeps the old one.
#pragma once

#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "core/runtime/hosts/host_frames.hpp"

namespace processhub::runtime {

/// Named without their folder, so that a changed symbolic link to a folder is noticed too.
inline std::vector<host::CodeFile> mapped_code_files() {
  constexpr std::string_view kDeleted = " (deleted)";
  std::vector<host::CodeFile> files;
  std::ifstream maps("/proc/self/maps");
  for (std::string line; std::getline(maps, line);) {
    std::string range, rights, offset, device, inode;
    std::istringstream(line) >> range >> rights >> offset >> device >> inode;
    if (rights.find('x') == std::string::npos || inode == "0" || line.find("/memfd:") != std::string::npos)
      continue;
    if (line.ends_with(kDeleted)) line.resize(line.size() - kDeleted.size());
    files.push_back({line.substr(line.rfind('/') + 1), inode});
  }
  return files;
}

}  // namespace processhub::runtime
