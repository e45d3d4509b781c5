// Small functions on text: UTF-8 checks, shortening for messages, lists, lower case. Any thread.
#pragma once

#include <cctype>
#include <cstddef>
#include <string>
#include <string_view>

namespace processhub {

// UTF-8: whether bytes are text. Names that are not would break whatever shows them: JSON, metrics,
// terminals.

/// The bytes of the character at the begin of `text`; 0 if there is none.
constexpr std::size_t utf8_length(std::string_view text) {
  const auto byte = [&](std::size_t i) { return i < text.size() ? static_cast<unsigned char>(text[i]) : 0U; };
  const auto first = byte(0);
  const std::size_t size = first < 0x80 ? 1 : first < 0xC2 ? 0 : first < 0xE0 ? 2 : first < 0xF0 ? 3 : 4;
  if (text.empty() || first > 0xF4) return 0;
  for (std::size_t i = 1; i < size; ++i) {
    if ((byte(i) & 0xC0U) != 0x80) return 0;
  }
  const bool too_long = (first == 0xE0 && byte(1) < 0xA0) || (first == 0xF0 && byte(1) < 0x90);
  const bool no_character = (first == 0xED && byte(1) >= 0xA0) || (first == 0xF4 && byte(1) >= 0x90);
  return too_long || no_character ? 0 : size;
}

constexpr bool is_utf8(std::string_view text) {
  while (!text.empty()) {
    const auto size = utf8_length(text);
    if (size == 0) return false;
    text.remove_prefix(size);
  }
  return true;
}

// A text that is repeated in an error, as far as it is of use there.

/// What a program prints of an error at most, whatever that repeats.
inline constexpr std::size_t kLongestError = 16U << 10;

inline std::string shortened(std::string_view text, std::size_t most = 200) {
  if (text.size() <= most) return std::string(text);
  auto end = most;
  while (end > most - 4 && utf8_length(text.substr(end)) == 0) --end;  // never within a character
  return std::string(text.substr(0, end)) + "… (" + std::to_string(text.size()) + " bytes)";
}

// What there is, for an error text.

/// "a, b, c", or `none`.
template <class Range, class Name>
std::string listed(const Range& range, Name name, const char* none = "none") {
  std::string text;
  for (const auto& item : range) text += (text.empty() ? "" : ", ") + std::string(name(item));
  return text.empty() ? none : text;
}

// A text without capitals, for comparisons in which they do not count.

inline std::string lower(std::string_view text) {
  std::string out(text);
  for (auto& c : out) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return out;
}

}  // namespace processhub
