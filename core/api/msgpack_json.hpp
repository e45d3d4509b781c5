// The one bridge between msgpack and JSON, for config files, admin messages, exports and tools. The plain
// conversions are inline because hubd cannot link the hidden symbols of the library. Any thread.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>

#include "processhub/message.hpp"
#include "processhub/payload.hpp"

namespace processhub {

using Json = nlohmann::json;

/// A request that does not fit; the text names the argument. Caught by handle_admin.
struct BadRequest : std::runtime_error {
  using std::runtime_error::runtime_error;
};

enum class JsonUse : std::uint8_t {
  exact,    ///< input of a node: the limits of a message apply, and a key that is no text is an error
  display,  ///< output of a tool: such a key is shown as its JSON text
};

/// One line, always valid UTF-8: bytes that are no text are replaced.
inline std::string json_line(const Json& value) {
  return value.dump(-1, ' ', false, Json::error_handler_t::replace);
}

namespace detail {

/// The objects point into `bytes`. Unlike Unpacked, this keeps 1.0 apart from 1.
inline msgpack::object_handle unpack_checked(std::string_view bytes) {
  const Unpacked checked(bytes);  // msgpack trusts the sizes that a text claims
  return msgpack::unpack(bytes.data(), bytes.size(),
                         [](msgpack::type::object_type, std::size_t, void*) { return true; });
}

inline std::string_view text_in(const msgpack::object& value) {
  return {value.via.str.ptr, value.via.str.size};
}

/// Json::from_msgpack would do, but copies a text byte by byte.
inline Json plain_json(const msgpack::object& value, JsonUse use) {
  switch (value.type) {
    case msgpack::type::NIL:
      return {};
    case msgpack::type::BOOLEAN:
      return value.via.boolean;
    case msgpack::type::POSITIVE_INTEGER:
      return value.via.u64;
    case msgpack::type::NEGATIVE_INTEGER:
      return value.via.i64;
    case msgpack::type::FLOAT32:
    case msgpack::type::FLOAT64:
      return value.via.f64;
    case msgpack::type::STR:
      return std::string(text_in(value));
    case msgpack::type::BIN:
      return Json::binary({value.via.bin.ptr, value.via.bin.ptr + value.via.bin.size});
    case msgpack::type::EXT:
      return Json::binary({value.via.ext.data(), value.via.ext.data() + value.via.ext.size},
                          static_cast<std::uint8_t>(value.via.ext.type()));
    case msgpack::type::ARRAY: {
      auto list = Json::array();
      for (const auto& element : value.via.array) list.push_back(plain_json(element, use));
      return list;
    }
    case msgpack::type::MAP:
      break;
  }
  auto map = Json::object();
  for (const auto& [key, element] : value.via.map) {
    const bool is_text = key.type == msgpack::type::STR;
    if (!is_text && use == JsonUse::exact) throw std::invalid_argument("a map key is not a string");
    map[is_text ? std::string(text_in(key)) : json_line(plain_json(key, use))] = plain_json(element, use);
  }
  return map;
}

/// A reply may nest deeper than a message may.
inline msgpack::object_handle unpack_reply(std::string_view bytes) {
  constexpr std::size_t kDeepest = 128;
  const auto most = bytes.size();
  std::size_t used = 0;
  auto value = msgpack::unpack(bytes.data(), bytes.size(), used, nullptr, nullptr,
                               msgpack::unpack_limit(most, most, most, most, most, kDeepest));
  if (used != bytes.size()) throw std::invalid_argument("bytes follow the value");
  return value;
}

}  // namespace detail

/// Bounded in depth and size. Throws BadRequest if the bytes are no msgpack.
inline Json json_of(std::string_view msgpack, JsonUse use = JsonUse::exact) try {
  const auto value = use == JsonUse::exact ? detail::unpack_checked(msgpack) : detail::unpack_reply(msgpack);
  return detail::plain_json(value.get(), use);
} catch (const std::exception& e) {
  throw BadRequest(std::string("not valid msgpack: ") + e.what());
}

/// For tools. No bytes at all read as null, which is how an answer without a value travels.
inline Result<Json> json_to_show(std::string_view answer) try {
  return answer.empty() ? Json() : json_of(answer, JsonUse::display);
} catch (const BadRequest& e) {
  return {ErrorCode::invalid, std::string("the answer is ") + e.what()};
}

inline Bytes bytes_of(const Json& json) {
  Bytes out;
  Json::to_msgpack(json, out);
  return out;
}

/// JSON text cannot hold every msgpack value, so two tags stand in:
///   {"ph.map": [[key, value], ...]}   a map whose keys are not distinct texts
///   {"ph.hex": "c40201ff"}            the msgpack of bytes, NaN, infinity, or a text that is not UTF-8
struct TaggedJson {
  Json json{};
  bool has_tags = false;
};
inline constexpr const char* kMapTag = "ph.map";
inline constexpr const char* kHexTag = "ph.hex";
/// Nothing: the bytes are no msgpack, or are nested too deep for an admin reply.
std::optional<TaggedJson> tagged_json_of(const Bytes& msgpack);
/// Throws for a malformed tag.
Bytes bytes_of_tagged(const Json& json);

}  // namespace processhub
