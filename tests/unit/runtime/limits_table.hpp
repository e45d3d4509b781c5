// The tables of docs/reference/limits.md.
#pragma once

#include <cstddef>
#include <fstream>
#include <map>
#include <sstream>
#include <string>
#include <vector>

#include "tests/support/folders.hpp"

namespace processhub::hub_test {

/// Of the table with so many columns: the other cells of each row by its first one.
inline std::map<std::string, std::vector<std::string>> limits_table(std::size_t columns) {
  std::ifstream file(folders::source() + "/docs/reference/limits.md");
  std::map<std::string, std::vector<std::string>> out;
  for (std::string line; std::getline(file, line);) {
    if (!line.starts_with("| ") || line.starts_with("| What ")) continue;
    std::vector<std::string> cells;
    for (std::istringstream in(line.substr(1)); std::getline(in, line, '|');)
      cells.push_back(line.size() < 2 ? "" : line.substr(1, line.size() - 2));
    if (cells.size() == columns) out[cells.front()].assign(cells.begin() + 1, cells.end());
  }
  return out;
}

}  // namespace processhub::hub_test
