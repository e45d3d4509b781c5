#include "tools/hubctl/forms/json_payload.hpp"

#include <processhub/message.hpp>

namespace processhub::hubctl {

namespace {

Json json_of(const msgpack::object& from);

/// JSON has only texts as keys.
Json map_of(const msgpack::object_map& map) {
  auto out = Json::object();
  for (std::uint32_t i = 0; i < map.size; ++i) {
    const auto key = json_of(map.ptr[i].key);
    out[key.is_string() ? key.get<std::string>() : to_line(key)] = json_of(map.ptr[i].val);
  }
  return out;
}

Json bytes_of(const char* data, std::uint32_t size) {
  return Json::binary(std::vector<std::uint8_t>(data, data + size));
}

Json json_of(const msgpack::object& from) {
  switch (from.type) {
    case msgpack::type::BOOLEAN:
      return from.via.boolean;
    case msgpack::type::POSITIVE_INTEGER:
      return from.via.u64;
    case msgpack::type::NEGATIVE_INTEGER:
      return from.via.i64;
    case msgpack::type::FLOAT32:
    case msgpack::type::FLOAT64:
      return from.via.f64;
    case msgpack::type::STR:
      return std::string(from.via.str.ptr, from.via.str.size);
    case msgpack::type::BIN:
      return bytes_of(from.via.bin.ptr, from.via.bin.size);
    case msgpack::type::EXT:
      return bytes_of(from.via.ext.data(), from.via.ext.size);
    case msgpack::type::MAP:
      return map_of(from.via.map);
    case msgpack::type::ARRAY: {
      auto out = Json::array();
      for (std::uint32_t i = 0; i < from.via.array.size; ++i) out.push_back(json_of(from.via.array.ptr[i]));
      return out;
    }
    default:
      return nullptr;
  }
}

/// What the JSON library does not take: maps with other keys than texts.
Result<Json> from_any_msgpack(std::string_view bytes) {
  try {
    return json_of(processhub::detail::Unpacked(bytes).get());
  } catch (const std::exception& e) {
    return {ErrorCode::invalid, std::string("the answer is no msgpack: ") + e.what()};
  }
}

}  // namespace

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

Bytes to_msgpack(const Json& value) {
  Bytes out;
  Json::to_msgpack(value, out);
  return out;
}

Result<Json> from_msgpack(std::string_view bytes) {
  if (bytes.empty()) return Json();
  auto value = Json::from_msgpack(bytes, true, false);
  if (value.is_discarded()) return from_any_msgpack(bytes);
  return value;
}

Json call_failure(const Error& error) {
  const auto said = delivered(error);
  const auto* word = said == Delivered::no ? "no" : said == Delivered::yes ? "yes" : "unknown";
  return {{"code", to_string(error.code)}, {"error", error.message}, {"delivered", word}};
}

std::string to_line(const Json& value) { return value.dump(-1, ' ', false, Json::error_handler_t::replace); }

std::string to_text(const Json& value) { return value.dump(2, ' ', false, Json::error_handler_t::replace); }

}  // namespace processhub::hubctl
