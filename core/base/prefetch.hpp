// What another thread has just written lies in its cache. To ask for it early hides the wait.
#pragma once

#include <cstddef>

namespace processhub {

/// To be written to. `object` may be null, or gone.
template <class T>
void prefetch(const T* object) {
  constexpr std::size_t kLine = 64;
  if (object == nullptr) return;
  const auto* bytes = reinterpret_cast<const char*>(object);
  for (std::size_t at = 0; at < sizeof(T); at += kLine) __builtin_prefetch(bytes + at, 1);
  __builtin_prefetch(bytes + sizeof(T) - 1, 1);
  asm volatile("");  // else g++ finds no effect in this function, and drops its calls
}

}  // namespace processhub
