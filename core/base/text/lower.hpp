// A text without capitals, for comparisons in which they do not count.
#pragma once

#include <cctype>
#include <string>
#include <string_view>

namespace processhub {

inline std::string lower(std::string_view text) {
  std::string out(text);
  for (auto& c : out) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return out;
}

}  // namespace processhub
