#include "core/runtime/views/entry_memory.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>
#include <span>
#include <vector>

namespace entry_memory_test {

TEST_CASE("entry memory: pieces of every size are aligned, and none touches another") {
  constexpr std::size_t kSizes = 600;  // beyond the largest pool
  processhub::runtime::EntryMemory memory;
  std::vector<std::span<char>> pieces(40 * kSizes);
  const auto take = [&](std::size_t at) {
    const auto size = at % kSizes + 1;
    pieces[at] = {static_cast<char*>(memory.allocate(size, 8)), size};
    std::fill(pieces[at].begin(), pieces[at].end(), static_cast<char>(at));
  };
  for (std::size_t at = 0; at < pieces.size(); ++at) take(at);
  for (std::size_t at = 0; at < pieces.size(); at += 7)
    memory.deallocate(pieces[at].data(), pieces[at].size(), 8);
  for (std::size_t at = 0; at < pieces.size(); at += 7) take(at);

  std::size_t wrong = 0;
  for (std::size_t at = 0; at < pieces.size(); ++at) {
    const auto piece = pieces[at];
    const bool whole = std::count(piece.begin(), piece.end(), static_cast<char>(at)) == std::ssize(piece);
    if (!whole || reinterpret_cast<std::uintptr_t>(piece.data()) % 8 != 0) ++wrong;
    memory.deallocate(piece.data(), piece.size(), 8);
  }
  CHECK(wrong == 0);
}

}  // namespace entry_memory_test
