#include "core/api/msgpack_json.hpp"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/hex.hpp"
#include "core/base/text/strings.hpp"
#include "processhub/message.hpp"

namespace processhub {

namespace {

using detail::text_in;

bool is_json_text(const msgpack::object& value) {
  return value.type == msgpack::type::STR && is_utf8(text_in(value));
}

bool is_json_object(const msgpack::object_map& map) {
  std::set<std::string_view> keys;
  for (const auto& pair : map)
    if (!is_json_text(pair.key) || !keys.insert(text_in(pair.key)).second) return false;
  return !keys.contains(kMapTag) && !keys.contains(kHexTag);
}

bool needs_hex(const msgpack::object& value) {
  if (value.type == msgpack::type::FLOAT32 || value.type == msgpack::type::FLOAT64)
    return !std::isfinite(value.via.f64);
  if (value.type == msgpack::type::STR) return !is_json_text(value);
  return value.type == msgpack::type::BIN || value.type == msgpack::type::EXT;
}

Json with_tags(const msgpack::object& value, int depth, bool& has_tags) {
  constexpr int kDeepest = 48;  // a message may have 64 levels, and the reply adds some
  if (depth > kDeepest) throw std::invalid_argument("nested too deep");
  if (needs_hex(value)) {
    has_tags = true;
    std::string hex;
    append_hex(hex, encode(value));
    return {{kHexTag, std::move(hex)}};
  }
  auto list = Json::array();
  if (value.type == msgpack::type::ARRAY) {
    for (const auto& element : value.via.array) list.push_back(with_tags(element, depth + 1, has_tags));
    return list;
  }
  if (value.type != msgpack::type::MAP) return detail::plain_json(value, JsonUse::exact);
  if (is_json_object(value.via.map)) {
    auto map = Json::object();
    for (const auto& [key, element] : value.via.map)
      map[std::string(text_in(key))] = with_tags(element, depth + 1, has_tags);
    return map;
  }
  has_tags = true;
  for (const auto& [key, element] : value.via.map)
    list.push_back(
        Json::array({with_tags(key, depth + 3, has_tags), with_tags(element, depth + 3, has_tags)}));
  return {{kMapTag, std::move(list)}};
}

/// A stream for msgpack's packer.
struct Appender {
  Bytes& out;
  void write(const char* data, std::size_t size) { out.append(data, size); }
};

void append_tagged(Bytes& out, const Json& json) {
  Appender stream{out};
  msgpack::packer<Appender> packer(stream);
  const auto size_of = [](const Json& container) { return static_cast<std::uint32_t>(container.size()); };
  if (json.is_array()) {
    packer.pack_array(size_of(json));
    for (const auto& element : json) append_tagged(out, element);
  } else if (!json.is_object()) {
    out += bytes_of(json);
  } else if (json.contains(kHexTag)) {
    if (json.size() != 1 || !json.front().is_string())
      throw BadRequest("ph.hex takes one string of hex digits");
    out += bytes_in_hex(json.front().get<std::string>());
  } else if (json.contains(kMapTag)) {
    const auto& pairs = json.at(kMapTag);
    const auto is_pair = [](const Json& pair) { return pair.is_array() && pair.size() == 2; };
    if (json.size() != 1 || !pairs.is_array() || !std::all_of(pairs.begin(), pairs.end(), is_pair))
      throw BadRequest("ph.map takes one list of [key, value]");
    packer.pack_map(size_of(pairs));
    for (const auto& pair : pairs)
      for (const auto& half : pair) append_tagged(out, half);
  } else {
    packer.pack_map(size_of(json));
    for (const auto& [key, element] : json.items()) {
      packer.pack(key);
      append_tagged(out, element);
    }
  }
}

}  // namespace

Bytes detail::msgpack_of_json(std::string_view json) { return bytes_of(Json::parse(json)); }

std::string detail::json_of_msgpack(const msgpack::object& value) {
  return json_line(plain_json(value, JsonUse::display));
}

std::optional<TaggedJson> tagged_json_of(const Bytes& msgpack) try {
  TaggedJson out;
  out.json = with_tags(detail::unpack_checked(msgpack).get(), 0, out.has_tags);
  return out;
} catch (const std::exception&) {
  return std::nullopt;
}

Bytes bytes_of_tagged(const Json& json) {
  Bytes out;
  append_tagged(out, json);
  try {
    const detail::Unpacked checked(out);
  } catch (const std::exception& e) {
    throw BadRequest(std::string("a ph.hex is not the msgpack of one value: ") + e.what());
  }
  return out;
}

}  // namespace processhub
