#include "core/base/hash.hpp"

#define XXH_INLINE_ALL  // short keys cost half of a call into the shared library
#include <xxhash.h>

namespace processhub {

// Inlined into a caller, it gets a false -Wmaybe-uninitialized from g++ 12.
[[gnu::noinline]] std::uint64_t hash64(std::string_view bytes) {
  return XXH3_64bits(bytes.data(), bytes.size());
}

}  // namespace processhub
