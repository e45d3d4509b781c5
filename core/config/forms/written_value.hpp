// What people write behind the = of a line: a value, perhaps in quotes, perhaps with variables of the
// environment, perhaps with a comment behind it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "processhub/result.hpp"

namespace processhub::config {

enum class Reading : std::uint8_t {
  plain,         ///< for an option that is known here: without quotes, ${NAME} is filled in
  foreign,       ///< for a plugin's or strategy's: the same, but unusual blanks and a lone quote are text
  unexpanded,    ///< for key files, whose keys can contain ${: as `foreign`, but ${NAME} is text
  to_the_letter  ///< quotes belong to the value: JSON, and what is passed on
};

/// Without the comment, which begins at a # or ; behind a blank. In quotes and in strings of JSON these are
/// text. The error does not repeat the value, which may be a secret.
Result<std::string> read_value(std::string_view text, Reading reading);

bool is_quoted(std::string_view text);

/// `value` so that it reads as itself.
std::string written(const std::string& value, Reading reading);

/// A list in one line: a, b or a b or ["a", "b"].
Result<std::vector<std::string>> words_of(const std::string& text);

}  // namespace processhub::config
