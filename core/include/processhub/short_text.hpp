// ShortText: a std::string_view that can own its text, for the idempotency key in options. A plain value; any
// thread.
#pragma once

#include <array>
#include <cstddef>
#include <string_view>
#include <type_traits>

namespace processhub {

/// It copies its text, up to 255 bytes: a longer text is cut to 256, so it is still refused as too long. The
/// buffer is inline, so that options stay constants and need no allocation.
class ShortText : public std::string_view {
 public:
  constexpr ShortText() noexcept : unused_() {}
  template <class Text>
  requires(std::is_convertible_v<Text, std::string_view> &&
           !std::is_same_v<std::remove_cvref_t<Text>, ShortText>)
      // NOLINTNEXTLINE(google-explicit-constructor,bugprone-forwarding-reference-overload)
      constexpr ShortText(Text&& text)
      : ShortText() {
    set(static_cast<Text&&>(text));
  }
  /// From a pointer and a size, or from two iterators.
  template <class First, class Second>
  requires std::is_constructible_v<std::string_view, First, Second>
  constexpr ShortText(First first, Second second) : ShortText() { set(std::string_view(first, second)); }
  // NOLINTNEXTLINE(bugprone-copy-constructor-init): the base must not point into `other`
  constexpr ShortText(const ShortText& other) noexcept : std::string_view(), unused_() { *this = other; }
  constexpr ShortText& operator=(const ShortText& other) noexcept {
    if (this != &other) set(other);
    return *this;
  }

 private:
  static constexpr std::size_t kCapacity = 256;

  /// A constant cannot point into itself, and its text is static anyway.
  constexpr void set(std::string_view text) noexcept {
    if (!text.empty() && !std::is_constant_evaluated())
      text = {buffer_.data(), text.copy(buffer_.data(), kCapacity)};
    std::string_view::operator=(text);
  }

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
