// JSON as people write and read it. Any thread.
#pragma once

#include <nlohmann/json.hpp>
#include <processhub/payload.hpp>
#include <processhub/result.hpp>
#include <string>
#include <string_view>

#include "core/api/msgpack_json.hpp"

namespace processhub::hubctl {

using Json = nlohmann::json;

/// Lists and maps inside each other, as in a node's file.
inline constexpr int kMostLevels = 64;
/// The same of args: they travel in a list of specs.
inline constexpr int kMostLevelsOfArgs = kMostLevels - 4;

/// `what` names the text in the error ("--args", "specs.jsonl:3").
Result<Json> parse_json(std::string_view text, std::string_view what, int levels = kMostLevels);

/// {"code", "error", "delivered"}; the last is "no", "yes" or "unknown", as in the Python client.
Json call_failure(const Error& error);

/// One line, always valid UTF-8: bytes that are no text are replaced.
std::string to_line(const Json& value);
/// Indented, for people.
std::string to_text(const Json& value);

}  // namespace processhub::hubctl
