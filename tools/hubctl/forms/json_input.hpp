// JSON as people write it: payloads on the command line, and the items of a file.
#pragma once

#include <cstddef>
#include <nlohmann/json.hpp>
#include <optional>
#include <processhub/payload.hpp>
#include <processhub/result.hpp>
#include <string>
#include <string_view>

#include "core/api/msgpack_json.hpp"

namespace processhub::hubctl {

// JSON as people write and read it. Any thread.

using Json = nlohmann::json;

/// Lists and maps inside each other, as in a node's file.
inline constexpr int kMostLevels = 64;
/// The same of args: they travel in a list of specs.
inline constexpr int kMostLevelsOfArgs = kMostLevels - 4;

/// `what` names the text in the error ("--args", "specs.jsonl:3").
Result<Json> parse_json(std::string_view text, std::string_view what, int levels = kMostLevels);

/// {"code", "error", "delivered"}; the last is "no", "yes" or "unknown", as in the Python client. Also
/// "reason", if the handler gave one.
Json call_failure(const Error& error);

/// One line, always valid UTF-8: bytes that are no text are replaced.
std::string to_line(const Json& value);
/// Indented, for people.
std::string to_text(const Json& value);

struct JsonItem {
  Json value{};
  std::string where{};  ///< "specs.jsonl:3", where it begins
};

/// The JSON objects of a text as people save it: one a line, one below the other over many lines, or in a
/// list.
class JsonItems {
 public:
  /// `name` stands for the text in errors. The text must outlive this.
  JsonItems(std::string name, std::string_view text) : name_(std::move(name)), text_(text) {}

  /// The next one; nothing behind the last. Errors name the line.
  Result<std::optional<JsonItem>> next();

 private:
  enum class List : std::uint8_t { none, open, closed };

  Error fail(std::size_t line, const std::string& what) const;
  void skip(std::size_t size);
  Result<void> skip_to_item();
  Result<void> take_bracket();
  Result<Json> parse(std::string_view item) const;

  std::string name_;
  std::string_view text_;  ///< what is left
  std::size_t line_ = 1;   ///< where that begins
  List list_ = List::none;
  std::size_t list_line_ = 0;
};

/// All of a file; "-" is standard input.
Result<std::string> read_all(const std::string& path);

}  // namespace processhub::hubctl
