// The options and limits of send(): a message that the store keeps until its receiver has handled it.
#pragma once

#include <chrono>
#include <cstddef>
#include <string_view>

namespace processhub {

inline constexpr std::size_t kMaxSentBody = 1U << 20;

struct SendOptions {
  std::chrono::milliseconds after{0};        ///< it is handled no earlier
  std::chrono::milliseconds timeout{5'000};  ///< for the store to take it; not used by workers
  /// Up to 255 bytes. The receiver gets one message for each key, for key_retention. Empty: no key.
  std::string_view idempotency_key{};
};

}  // namespace processhub
