// The options and limits of send(): a message that the store keeps until its receiver has handled it.
#pragma once

#include <chrono>
#include <concepts>
#include <cstddef>
#include <optional>
#include <string_view>

#include "processhub/short_text.hpp"
#include "processhub/time.hpp"

namespace processhub {

inline constexpr std::size_t kMaxSentBody = 1U << 20;

struct SendOptions {
  std::chrono::milliseconds after{0};        ///< it is handled no earlier
  std::chrono::milliseconds timeout{5'000};  ///< for the store to take it; not used by workers
  /// Up to 255 bytes. The receiver gets one message for each key, for key_retention. Empty: no key.
  ShortText idempotency_key{};
};

namespace detail {

/// SendOptions that are written in braces in a call of send(). Its times take any coarser unit without
/// overflow, such as hours::max().
// NOLINTBEGIN(google-explicit-constructor)
struct BracedSendOptions {
  struct Span {
    constexpr Span() = default;
    constexpr explicit Span(std::chrono::milliseconds::rep count) : time(count) {}
    template <std::convertible_to<std::chrono::milliseconds> T>
    constexpr Span(const T& given) : time(processhub::in_range(given)) {}
    /// For `{options}`, which initializes the first member.
    constexpr Span(const SendOptions& options) : whole(options) {}

    std::chrono::milliseconds time{0};
    std::optional<SendOptions> whole{};
  };
  constexpr operator SendOptions() const {
    return after.whole.value_or(SendOptions{after.time, timeout.time, idempotency_key});
  }

  Span after{};
  Span timeout{SendOptions().timeout};
  ShortText idempotency_key{};
};
// NOLINTEND(google-explicit-constructor)

}  // namespace detail

}  // namespace processhub
