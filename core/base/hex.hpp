// Bytes as text, two digits each.
#pragma once

#include <stdexcept>
#include <string>
#include <string_view>

namespace processhub {

template <class BytesLike>
void append_hex(std::string& out, const BytesLike& bytes) {
  static constexpr std::string_view kDigits = "0123456789abcdef";
  for (const auto one : bytes) {
    const auto byte = static_cast<unsigned char>(one);
    out += kDigits[byte >> 4U];
    out += kDigits[byte & 15U];
  }
}

inline bool is_hex(std::string_view text) {
  return text.size() % 2 == 0 && text.find_first_not_of("0123456789abcdefABCDEF") == std::string_view::npos;
}

/// Throws std::invalid_argument for anything but pairs of digits.
inline std::string bytes_in_hex(const std::string& hex) {
  if (!is_hex(hex)) throw std::invalid_argument("expected pairs of hex digits");
  std::string out;
  for (std::size_t i = 0; i < hex.size(); i += 2)
    out.push_back(static_cast<char>(std::stoi(hex.substr(i, 2), nullptr, 16)));
  return out;
}

}  // namespace processhub
