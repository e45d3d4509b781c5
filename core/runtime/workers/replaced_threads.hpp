// The limit on threads that are replaced because a handler does not return. hubd and the doctor know it, too.
#pragma once

#include <cstdint>

namespace processhub::runtime {

inline constexpr std::uint32_t kMostReplacedThreads = 64;

}  // namespace processhub::runtime
