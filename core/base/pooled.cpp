#include "core/base/pooled.hpp"

#include <pthread.h>

#include <memory>

#include "core/base/mutex.hpp"
#include "core/base/pooled_memory.hpp"

namespace processhub {
namespace {

constinit Mutex pooled_mutex;
// A forked process may start a hub of its own.
[[maybe_unused]] const int kHeldAtFork = ::pthread_atfork(
    [] { pooled_mutex.lock(); }, [] { pooled_mutex.unlock(); }, [] { pooled_mutex.unlock(); });

PooledMemory& memory_of_process() {
  static auto& memory = *std::make_unique<PooledMemory>().release();  // threads may outlive static objects
  return memory;
}

}  // namespace

void* allocate_pooled(std::size_t size, std::size_t alignment) {
  const LockGuard lock(pooled_mutex);
  return memory_of_process().allocate(size, alignment);
}

void free_pooled(void* memory, std::size_t size, std::size_t alignment) {
  const LockGuard lock(pooled_mutex);
  memory_of_process().deallocate(memory, size, alignment);
}

}  // namespace processhub
