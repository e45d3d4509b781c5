// IdFilter: a counting Bloom filter with one hash, small enough to stay in the processor's cache. One thread
// writes, and any thread reads.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/base/check.hpp"

namespace processhub::runtime {

class IdFilter {
 public:
  void add(std::uint64_t hash) {
    if (counts_[hash % kBits]++ == 0) words_[word_of(hash)].fetch_or(bit_of(hash));
  }
  void remove(std::uint64_t hash) {
    PH_CHECK(counts_[hash % kBits] > 0);
    if (--counts_[hash % kBits] == 0) words_[word_of(hash)].fetch_and(~bit_of(hash));
  }
  bool may_contain(std::uint64_t hash) const { return (words_[word_of(hash)].load() & bit_of(hash)) != 0; }

 private:
  static constexpr std::size_t kBits = 1U << 15;
  static std::size_t word_of(std::uint64_t hash) { return hash % kBits / 64; }
  static std::uint64_t bit_of(std::uint64_t hash) { return std::uint64_t{1} << hash % 64; }

  std::array<std::atomic<std::uint64_t>, kBits / 64> words_{};
  std::vector<std::uint32_t> counts_ = std::vector<std::uint32_t>(kBits);
};

}  // namespace processhub::runtime
