#include "core/base/pooled.hpp"

#include <doctest/doctest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <span>
#include <thread>
#include <vector>

#include "core/base/pooled_memory.hpp"
#include "tests/support/sanitized.hpp"

namespace pooled_test {

TEST_CASE("pooled memory: pieces of every size are aligned, and none touches another") {
  constexpr std::size_t kSizes = 600;  // beyond the largest pool
  processhub::PooledMemory memory;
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

struct Numbered : processhub::Pooled<Numbered> {
  explicit Numbered(std::size_t value) : number(value) {}
  std::size_t number;
};

TEST_CASE("pooled objects: one thread frees them while another makes more") {
  constexpr std::size_t kCount = 50'000;
  const auto make = [] {
    std::vector<std::unique_ptr<Numbered>> all(kCount);
    for (std::size_t n = 0; n < kCount; ++n) all[n] = std::make_unique<Numbered>(n);
    return all;
  };
  std::jthread freeing([old = make()]() mutable { old.clear(); });
  const auto fresh = make();
  freeing.join();
  for (std::size_t n = 0; n < kCount; ++n) REQUIRE(fresh[n]->number == n);
}

// With AddressSanitizer they come from its heap, which may be locked after a fork
TEST_CASE("pooled objects: a forked process makes them, whatever other threads did just then" *
          doctest::skip(processhub::kAddressSanitized)) {
  const auto first = std::make_unique<Numbered>(0);
  const std::jthread busy([](const std::stop_token& stop) {
    while (!stop.stop_requested()) processhub::free_pooled(processhub::allocate_pooled(8, 8), 8, 8);
  });
  for (int round = 0; round < 20; ++round) {
    const auto child = ::fork();
    if (child == 0) {
      ::alarm(30);
      processhub::allocate_pooled(8, 8);
      ::execlp("true", "true", nullptr);
      ::_exit(1);
    }
    int status = -1;
    REQUIRE(::waitpid(child, &status, 0) == child);
    REQUIRE(status == 0);
  }
}

}  // namespace pooled_test
