#include "core/base/freed_buffers.hpp"

#include <atomic>
#include <new>

namespace processhub {

/// When a mapped block of up to 32 MiB is freed, glibc raises its mmap threshold to that size, and its trim
/// threshold to twice as much; see mallopt(3). mallopt() itself would override the program's settings. The
/// block is never touched, so it takes no memory.
void keep_freed_bytes(std::size_t bytes) {
  static std::atomic<std::size_t> kept{0};
  auto before = kept.load(std::memory_order_relaxed);
  if (bytes <= before || !kept.compare_exchange_strong(before, bytes)) return;
  constexpr std::size_t kRoomForHeader = 128 << 10;  // glibc rounds up to pages, which may have 64 KiB
  void* volatile block = ::operator new(bytes / 2 - kRoomForHeader, std::nothrow);  // volatile: not elided
  ::operator delete(block);
}

}  // namespace processhub
