// Pooled: a base for what each child has one of, and what any thread may free. Its objects lie in a
// PooledMemory of the process, which keeps their room for the next ones.
#pragma once

#include <cstddef>

namespace processhub {

void* allocate_pooled(std::size_t size, std::size_t alignment);
void free_pooled(void* memory, std::size_t size, std::size_t alignment);

template <class T>
struct Pooled {
  static void* operator new(std::size_t size) { return allocate_pooled(size, alignof(T)); }
  static void operator delete(void* memory, std::size_t size) { free_pooled(memory, size, alignof(T)); }
};

}  // namespace processhub
