// Lets the allocator reuse the buffers of large messages. By default, glibc returns them to the system at
// once, and the page faults of the next message double its cost. A pool of our own would miss the buffers of
// libzmq, and the decoded messages of the program. Any thread.
#pragma once

#include <cstddef>

namespace processhub {

inline constexpr std::size_t kLargeMessage = 32 << 10;
/// In each heap of the process.
inline constexpr std::size_t kMostFreedBytesKept = 64 << 20;

/// How much freed memory a heap should keep for messages of this size.
constexpr std::size_t freed_bytes_for(std::size_t message_size) {
  return message_size <= (1 << 20) + kLargeMessage ? kMostFreedBytesKept / 4 : kMostFreedBytesKept;
}

void keep_freed_bytes(std::size_t bytes);

/// For each message that may be large. It has no effect on other allocators, or on a program that sets
/// glibc's thresholds itself.
inline void keep_freed_buffers(std::size_t message_size) {
  if (message_size >= kLargeMessage) keep_freed_bytes(freed_bytes_for(message_size));
}

}  // namespace processhub
