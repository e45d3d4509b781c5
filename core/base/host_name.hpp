// What this machine calls itself.
#pragma once

#include <unistd.h>

#include <array>
#include <optional>
#include <string>

namespace processhub {

inline std::optional<std::string> host_name() {
  std::array<char, 256> name{};
  if (::gethostname(name.data(), name.size() - 1) != 0) return std::nullopt;
  return name.data();
}

}  // namespace processhub
