// ShortText: a std::string_view that can own its text, for the idempotency key in options. A plain value; any
// thread.
#pragma once

#include <array>
#include <cstddef>
#include <string_view>
#include <type_traits>

#include "processhub/detail/api_level.hpp"

namespace processhub {

/// It copies a temporary string. With PROCESSHUB_API_LEVEL=5 it copies every text; otherwise it refers to
/// the others, as a std::string_view does. A copy has up to 255 bytes: a longer text is cut to 256, so it is
/// still refused as too long.
///
/// The buffer is inline, because g++ 12 would destroy a std::string twice in `co_await f({.key = key})`.
class ShortText : public std::string_view {
  template <class Text>
  static constexpr bool kDiesSoon = std::is_class_v<Text> && !std::is_trivially_destructible_v<Text>;

 public:
  constexpr ShortText() noexcept : unused_() {}
  template <class Text, bool kCopies = PROCESSHUB_DETAIL_LEVEL_5 || kDiesSoon<Text>>
  requires(std::is_convertible_v<Text, std::string_view> &&
           !std::is_same_v<std::remove_cvref_t<Text>, ShortText>)
      // NOLINTNEXTLINE(google-explicit-constructor,bugprone-forwarding-reference-overload)
      constexpr ShortText(Text&& text)
      : ShortText() {
    set(static_cast<Text&&>(text), kCopies);
  }
  /// From a pointer and a size, or from two iterators.
  template <class First, class Second, bool kCopies = PROCESSHUB_DETAIL_LEVEL_5>
  requires std::is_constructible_v<std::string_view, First, Second>
  constexpr ShortText(First first, Second second) : ShortText() {
    set(std::string_view(first, second), kCopies);
  }
  // NOLINTNEXTLINE(bugprone-copy-constructor-init): the base must not point into `other`
  constexpr ShortText(const ShortText& other) noexcept : std::string_view(), unused_() { *this = other; }
  constexpr ShortText& operator=(const ShortText& other) noexcept {
    if (this != &other) set(other, other.is_copy_);
    return *this;
  }

 private:
  static constexpr std::size_t kCapacity = 256;

  /// A constant cannot point into itself, and its text is static anyway.
  constexpr void set(std::string_view text, bool copies) noexcept {
    is_copy_ = copies && !text.empty() && !std::is_constant_evaluated();
    if (is_copy_) text = {buffer_.data(), text.copy(buffer_.data(), kCapacity)};
    std::string_view::operator=(text);
  }

  bool is_copy_ = false;
  union {  // so that options without a key do not pay for filling the buffer
    char unused_;
    std::array<char, kCapacity> buffer_;
  };
};

}  // namespace processhub

namespace std {
template <>
struct hash<processhub::ShortText> : hash<string_view> {};
}  // namespace std
