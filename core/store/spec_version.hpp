// The version of a child's stored spec, which orders the changes of its metadata. It stands at the end of the
// spec's bytes, where every release ignores it. So it needs no column.
#pragma once

#include <cstdint>
#include <string_view>

#include "processhub/payload.hpp"

namespace processhub::store {

/// Eight bytes follow, the highest first. A reader of tombstones takes the zero for "no stopped section".
inline constexpr std::string_view kBeforeSpecVersion{"\0phv", 4};

inline Bytes with_spec_version(Bytes spec, std::uint64_t version) {
  spec += kBeforeSpecVersion;
  for (int shift = 56; shift >= 0; shift -= 8) spec += static_cast<char>(version >> shift);
  return spec;
}

/// 0: it has none.
inline std::uint64_t spec_version(std::string_view spec) {
  if (spec.size() < 12 || !spec.substr(spec.size() - 12).starts_with(kBeforeSpecVersion)) return 0;
  std::uint64_t version = 0;
  for (const char byte : spec.substr(spec.size() - 8))
    version = version << 8 | static_cast<unsigned char>(byte);
  return version;
}

}  // namespace processhub::store
