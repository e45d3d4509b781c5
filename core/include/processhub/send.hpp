// The options and limits of send(): a message that the store keeps until its receiver has handled it.
#pragma once

#include <chrono>
#include <cstddef>
#include <string_view>

#include "processhub/time.hpp"

namespace processhub {

inline constexpr std::size_t kMaxSentBody = 1U << 20;

namespace detail {
/// Milliseconds that take any coarser unit without overflow, such as hours::max().
struct SendDelay : std::chrono::milliseconds {
  constexpr SendDelay() : SendDelay(0) {}
  constexpr explicit SendDelay(rep count) : std::chrono::milliseconds(count) {}
  template <class Rep, class Period>
  requires WholeMilliseconds<Rep, Period>  // NOLINTNEXTLINE(google-explicit-constructor)
  constexpr SendDelay(std::chrono::duration<Rep, Period> time) : std::chrono::milliseconds(in_range(time)) {}
};

}  // namespace detail

struct SendOptions {
  detail::SendDelay after{};                 ///< it is handled no earlier
  std::chrono::milliseconds timeout{5'000};  ///< for the store to take it; not used by workers
  /// Up to 255 bytes. The receiver gets one message for each key, for key_retention. Empty: no key.
  std::string_view idempotency_key{};
};

}  // namespace processhub
