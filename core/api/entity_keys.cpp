// Any text as the key of an entity. tools/python/processhub/entity_keys.py must give the same keys.
#include <charconv>

#include "core/base/text/strings.hpp"
#include "processhub/entity.hpp"

namespace processhub {

namespace {
constexpr std::string_view kKeyOfEmptyText = "%";
}  // namespace

std::string escape_key(std::string_view text) {
  constexpr std::string_view kKept = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.~@+";
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  if (text.empty()) return std::string(kKeyOfEmptyText);
  const bool keeps_non_ascii = is_utf8(text);
  std::string key;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte >= 0x80 ? keeps_non_ascii : kKept.find(c) != std::string_view::npos)
      key += c;
    else
      key += {'%', kDigits[byte >> 4U], kDigits[byte & 0xFU]};
  }
  return key;
}

std::string unescape_key(std::string_view key) {
  if (key == kKeyOfEmptyText) return {};
  std::string text;
  for (std::size_t at = 0; at < key.size(); ++at) {
    unsigned char byte = 0;
    const auto* digits = key.data() + at + 1;
    const bool is_escape = key[at] == '%' && at + 2 < key.size() &&
                           std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2;
    text += is_escape ? static_cast<char>(byte) : key[at];
    at += is_escape ? 2 : 0;
  }
  return text;
}

}  // namespace processhub
