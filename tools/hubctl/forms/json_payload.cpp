#include "tools/hubctl/forms/json_payload.hpp"

#include <processhub/message.hpp>

namespace processhub::hubctl {

Result<Json> parse_json(std::string_view text, std::string_view what, int levels) {
  bool too_deep = false;
  // Parsing keeps its own stack, but everything after it recurses.
  const auto limit_depth = [&](int depth, Json::parse_event_t event, Json&) {
    const bool opens =
        event == Json::parse_event_t::array_start || event == Json::parse_event_t::object_start;
    too_deep = too_deep || (opens && depth >= levels);
    return !too_deep;
  };
  try {
    auto value = Json::parse(text, limit_depth);
    if (too_deep)
      return {ErrorCode::invalid,
              std::string(what) + ": expected JSON of at most " + std::to_string(levels) + " levels"};
    return value;
  } catch (const Json::parse_error& e) {
    return {ErrorCode::invalid, std::string(what) +
                                    ": expected JSON; what is written breaks off or goes wrong at byte " +
                                    std::to_string(e.byte)};
  }
}

Json call_failure(const Error& error) {
  const auto said = delivered(error);
  const auto* word = said == Delivered::no ? "no" : said == Delivered::yes ? "yes" : "unknown";
  return {{"code", to_string(error.code)}, {"error", error.message}, {"delivered", word}};
}

std::string to_line(const Json& value) { return json_line(value); }

std::string to_text(const Json& value) { return value.dump(2, ' ', false, Json::error_handler_t::replace); }

}  // namespace processhub::hubctl
