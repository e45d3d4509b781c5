// PooledMemory: for what a node has millions of. On the common heap they leave holes all over it, which glibc
// hands out in turn: every later allocation of the loop would wait for memory. The standard library's pool
// searches for its holes, the longer the more there are. One thread.
#pragma once

#include <boost/pool/pool.hpp>
#include <cstddef>
#include <deque>
#include <memory_resource>
#include <new>

namespace processhub {

class PooledMemory final : public std::pmr::memory_resource {
 public:
  PooledMemory() {
    for (auto size = kStep; size <= kLargest; size += kStep) pools_.emplace_back(size, kFirst, kMostAtOnce);
  }

 private:
  static constexpr std::size_t kStep = 8;  ///< of sizes, and their alignment
  static constexpr std::size_t kLargest = 512;
  static constexpr std::size_t kFirst = 32;  ///< pieces that a pool makes room for
  static constexpr std::size_t kMostAtOnce = 1'024;

#if defined(__SANITIZE_ADDRESS__) || defined(PROCESSHUB_WITHOUT_POOLS)
  static constexpr bool kPools = false;  // so that it sees a reader who comes too late
#else
  static constexpr bool kPools = true;
#endif

  static bool is_pooled(std::size_t size, std::size_t alignment) {
    return kPools && size > 0 && size <= kLargest && alignment <= kStep;
  }
  boost::pool<>& pool_for(std::size_t size) { return pools_[(size - 1) / kStep]; }

  void* do_allocate(std::size_t size, std::size_t alignment) override {
    if (!is_pooled(size, alignment)) return std::pmr::new_delete_resource()->allocate(size, alignment);
    void* memory = pool_for(size).malloc();
    if (memory == nullptr) throw std::bad_alloc();
    return memory;
  }
  void do_deallocate(void* memory, std::size_t size, std::size_t alignment) override {
    if (is_pooled(size, alignment)) return pool_for(size).free(memory);
    std::pmr::new_delete_resource()->deallocate(memory, size, alignment);
  }
  bool do_is_equal(const memory_resource& other) const noexcept override { return this == &other; }

  std::deque<boost::pool<>> pools_{};
};

}  // namespace processhub
