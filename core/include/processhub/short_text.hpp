// ShortText: a std::string_view that owns its text, for the keys and names in options. A plain value; any
// thread.
#pragma once

#include <array>
#include <cstddef>
#include <string_view>
#include <type_traits>

namespace processhub {

/// Holds a copy of up to 255 bytes. A longer text is cut to 256 bytes, so it is still refused as too long.
/// The buffer is inline, because g++ 12 would destroy a std::string twice in `co_await f({.key = key})`.
class ShortText : public std::string_view {
 public:
  constexpr ShortText() noexcept : unused_() {}
  template <class Text>
  requires std::is_convertible_v<const Text&, std::string_view>
  constexpr ShortText(const Text& text) : ShortText() { own(text); }  // NOLINT(google-explicit-constructor)
  /// From a pointer and a size, or from two iterators.
  template <class First, class Second>
  requires std::is_constructible_v<std::string_view, First, Second>
  constexpr ShortText(First first, Second second) : ShortText(std::string_view(first, second)) {}
  // NOLINTNEXTLINE(bugprone-copy-constructor-init): the base must not point into `other`
  constexpr ShortText(const ShortText& other) noexcept : std::string_view(), unused_() { own(other); }
  constexpr ShortText& operator=(const ShortText& other) noexcept {
    if (this != &other) own(other);
    return *this;
  }

 private:
  static constexpr std::size_t kCapacity = 256;

  /// A constant cannot point into itself, and its text is static anyway.
  constexpr void own(std::string_view text) noexcept {
    if (text.empty())
      text = {};
    else if (!std::is_constant_evaluated())
      text = {buffer_.data(), text.copy(buffer_.data(), kCapacity)};
    std::string_view::operator=(text);
  }

  union {  // so that options without a text do not pay for filling the buffer
    char unused_;
    std::array<char, kCapacity> buffer_;
  };
};

}  // namespace processhub
