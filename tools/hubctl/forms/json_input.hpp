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
#include "core/config/forms/text.hpp"
#include "tools/hubctl/forms/input_file.hpp"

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

/// The JSON objects of a file as people save it: one a line, one below the other over many lines, or in a
/// list. It holds one object at a time, and reads no further than the first mistake. For one thread.
class JsonItems {
 public:
  /// Of an object with the blanks and remarks before it, in bytes.
  static constexpr std::size_t kLargestItem = 256U << 20;

  explicit JsonItems(InputFile file, std::size_t largest_item = kLargestItem)
      : file_(std::move(file)), largest_item_(largest_item) {}

  const std::string& name() const { return file_.name(); }
  /// The next one; nothing behind the last. Errors name the line.
  Result<std::optional<JsonItem>> next();
  /// After the last one: the next one is the first again, also in each copy of this object.
  void rewind();

 private:
  enum class List : std::uint8_t { none, open, closed };

  /// How far one pass over the file has come.
  struct Pass {
    config::TextDecoder decoder{};
    std::string buffer{};
    std::size_t at = 0;       ///< where text() begins in the buffer
    std::size_t skipped = 0;  ///< bytes since the last item
    std::size_t line = 1;     ///< where text() begins
    bool has_all = false;     ///< the buffer reaches the end of the file
    List list = List::none;
    std::size_t list_line = 0;
  };

  /// What has been read and not yet taken.
  std::string_view text() const { return std::string_view(pass_.buffer).substr(pass_.at); }
  Result<void> read_until(std::size_t size);
  Error fail(std::size_t line, const std::string& what) const;
  void skip(std::size_t size);
  Result<void> skip_line();
  Result<void> skip_to_item();
  Result<void> take_bracket();
  Result<std::size_t> read_object();
  Result<Json> parse(std::string_view item) const;

  InputFile file_;
  std::size_t largest_item_;
  Pass pass_{};
};

}  // namespace processhub::hubctl
