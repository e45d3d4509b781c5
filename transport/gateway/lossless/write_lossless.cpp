#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "core/base/text/strings.hpp"
#include "transport/gateway/lossless/lossless_json.hpp"
#include "transport/gateway/lossless/scalar_texts.hpp"

namespace processhub::gateway {

namespace {

using Packed = msgpack::object;

void tag_large_integers(Json& json) {
  if (json.is_number_integer() && std::abs(json.get<double>()) > static_cast<double>(kLargestExactInteger)) {
    json = {{kIntegerTag, json.dump()}};
  } else if (json.is_structured()) {
    for (auto& part : json) tag_large_integers(part);
    if (!json.contains(kIntegerTag)) return;
    auto pairs = Json::array();
    for (auto& [key, value] : json.items()) pairs.push_back(Json::array({key, std::move(value)}));
    json = {{kMapTag, std::move(pairs)}};
  }
}

Json untyped(const Packed& value) {
  auto tagged = tagged_json_of(encode(value));
  if (!tagged) throw std::invalid_argument("nested too deep");
  tag_large_integers(tagged->json);
  return std::move(tagged->json);
}

bool is_integer(const Packed& value) {
  return value.type == msgpack::type::POSITIVE_INTEGER || value.type == msgpack::type::NEGATIVE_INTEGER;
}

bool is_text(const Packed& value) {
  return value.type == msgpack::type::STR && is_utf8(detail::text_in(value));
}

/// A float gets its own shortest digits: 0.1, not 0.10000000149011612.
Json of_real(double number, bool is_float) {
  if (std::isnan(number)) return "NaN";
  if (std::isinf(number)) return number > 0 ? "Infinity" : "-Infinity";
  if (!is_float || std::abs(number) > std::numeric_limits<float>::max()) return number;
  const auto shortest = Json::parse(fmt::format("{}", static_cast<float>(number))).get<double>();
  const bool is_in_range = std::abs(shortest) <= std::numeric_limits<float>::max();
  return is_in_range && static_cast<float>(shortest) == static_cast<float>(number) ? shortest : number;
}

std::optional<Json> of_integer(const Packed& value, const JsonType& type) {
  using enum JsonType::Kind;
  const Nanoseconds count =
      value.type == msgpack::type::POSITIVE_INTEGER ? Nanoseconds{value.via.u64} : Nanoseconds{value.via.i64};
  const auto digits = fmt::format("{}", count);
  if (type.kind == float32 || type.kind == float64)
    return of_real(static_cast<double>(count), type.kind == float32);
  if (type.kind == int64) return digits;
  if (type.kind == duration) return duration_text(count * type.nanoseconds);
  if (type.kind == time) return time_text(count * type.nanoseconds).value_or(digits);
  if (type.kind != enumeration) return std::nullopt;
  if (count >= 0 && value.via.u64 < type.names.size() && !type.names[value.via.u64].empty())
    return type.names[value.via.u64];
  return count > kLargestExactInteger || count < -kLargestExactInteger ? std::optional<Json>(digits)
                                                                       : std::nullopt;
}

Json written(const Packed& value, const JsonType& type);

/// An object if all keys have a text, else a list of pairs.
Json of_map(const msgpack::object_map& map, const JsonType& type) {
  auto pairs = Json::array();
  for (const auto& [key, value] : map)
    pairs.push_back(Json::array({written(key, *type.parts[0]), written(value, *type.parts[1])}));
  const auto has_text = [](const Json& pair) { return pair[0].is_primitive(); };
  if (type.kind == JsonType::Kind::pairs || !std::all_of(pairs.begin(), pairs.end(), has_text)) return pairs;
  auto object = Json::object();
  for (auto& pair : pairs)
    object[pair[0].is_string() ? pair[0].get<std::string>() : pair[0].dump()] = std::move(pair[1]);
  return object;
}

/// Elements of a list that a newer program has added have no name, and are dropped.
std::optional<Json> of_record(const Packed& value, const JsonType& type) {
  auto object = Json::object();
  if (value.type == msgpack::type::ARRAY) {
    for (std::size_t i = 0; i < std::min<std::size_t>(value.via.array.size, type.fields.size()); ++i)
      if (const auto& field = type.fields[i]; field.type != nullptr)
        object[field.name] = written(value.via.array.ptr[i], *field.type);
    return object;
  }
  for (const auto& [key, element] : value.via.map) {
    if (!is_text(key)) return std::nullopt;
    const auto* field = type.field(detail::text_in(key));
    object[std::string(detail::text_in(key))] =
        written(element, field != nullptr ? *field->type : JsonType::any());
  }
  return object;
}

std::optional<Json> of_array(const msgpack::object_array& array, const JsonType& type) {
  using enum JsonType::Kind;
  if (type.kind == variant) {
    const auto* pair = array.ptr;
    if (array.size != 2 || pair[0].type != msgpack::type::POSITIVE_INTEGER ||
        pair[0].via.u64 >= type.parts.size())
      return std::nullopt;
    return Json::array({pair[0].via.u64, written(pair[1], *type.parts[pair[0].via.u64])});
  }
  if (type.kind != list && (type.kind != tuple || array.size != type.parts.size())) return std::nullopt;
  auto out = Json::array();
  for (std::uint32_t i = 0; i < array.size; ++i)
    out.push_back(written(array.ptr[i], *type.parts[type.kind == list ? 0 : i]));
  return out;
}

/// Nothing: it is written as a value of unknown type.
std::optional<Json> by_type(const Packed& value, const JsonType& type) {
  using enum JsonType::Kind;
  using namespace msgpack::type;
  if (type.kind == optional && value.type != NIL) return written(value, *type.parts[0]);
  if (is_integer(value)) return of_integer(value, type);
  if ((value.type == FLOAT32 || value.type == FLOAT64) && (type.kind == float32 || type.kind == float64))
    return of_real(value.via.f64, type.kind == float32);
  if (value.type == BIN && type.kind == bytes) return base64_text({value.via.bin.ptr, value.via.bin.size});
  if (type.kind == record && (value.type == ARRAY || value.type == MAP)) return of_record(value, type);
  if (value.type == MAP && (type.kind == map || type.kind == pairs)) return of_map(value.via.map, type);
  return value.type == ARRAY ? of_array(value.via.array, type) : std::nullopt;
}

Json written(const Packed& value, const JsonType& type) {
  if (auto typed = by_type(value, type)) return std::move(*typed);
  if (is_text(value)) return std::string(detail::text_in(value));
  return untyped(value);
}

}  // namespace

Result<Json> write_lossless(std::string_view msgpack, const JsonType& type) try {
  if (msgpack.empty()) return Json();
  return written(detail::unpack_reply(msgpack).get(), type);
} catch (const std::exception& e) {
  return {ErrorCode::invalid, std::string("the answer is not valid msgpack: ") + e.what()};
}

}  // namespace processhub::gateway
