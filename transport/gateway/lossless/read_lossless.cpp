// JSON becomes TaggedJson first, which has a form for every msgpack value. Mistakes are thrown as BadRequest,
// and each level adds its part of the path.
#include <charconv>
#include <cmath>

#include "core/base/text/strings.hpp"
#include "transport/gateway/lossless/lossless_json.hpp"
#include "transport/gateway/lossless/scalar_texts.hpp"

namespace processhub::gateway {

namespace {

[[noreturn]] void refuse_value(const char* expected, const Json& found) {
  throw BadRequest(std::string("expected ") + expected + ", not " + shortened(json_line(found)));
}

template <class Number>
std::optional<Json> number_in(const std::string& text) {
  Number number{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() ? std::optional<Json>(number)
                                                                  : std::nullopt;
}

std::optional<Json> integer_in(const Json& json) {
  if (!json.is_string()) return std::nullopt;
  const auto& text = json.get_ref<const std::string&>();
  return text.starts_with('-') ? number_in<std::int64_t>(text) : number_in<std::uint64_t>(text);
}

Json read_untyped(const Json& json) {
  if (json.size() == 1 && json.contains(kIntegerTag)) {
    const auto integer = integer_in(json.front());
    if (!integer) refuse_value("the digits of an integer in ph.int", json.front());
    return *integer;
  }
  auto out = json;
  if (out.is_structured())
    for (auto& part : out) part = read_untyped(part);
  return out;
}

Json read_integer(const Json& json) {
  if (const auto integer = integer_in(json)) return *integer;
  if (json.is_string()) refuse_value("a whole number of up to 64 bits", json);
  if (json.is_number_float() && std::abs(json.get<double>()) > static_cast<double>(kLargestExactInteger))
    refuse_value("a string of digits for a number this large", json);
  return read_untyped(json);
}

Json read_real(const Json& json, bool is_float) {
  auto number =
      json.is_string() ? number_in<double>(json.get<std::string>()) : std::optional(read_untyped(json));
  if (!number) refuse_value(R"(a number, "NaN", "Infinity" or "-Infinity")", json);
  if (is_float && number->is_number_float() && std::isfinite(number->get<double>()) &&
      std::abs(number->get<double>()) >= 0x1.ffffffp127)
    refuse_value("a number that fits a float", json);
  return *number;
}

/// A number is refused, because its unit would be a guess. Digits are the form of a time beyond the year
/// 9999.
Json read_time(const Json& json, const JsonType& type) {
  const bool is_time = type.kind == JsonType::Kind::time;
  if (json.is_null() || json.is_structured()) return read_untyped(json);
  if (const auto count = is_time ? integer_in(json) : std::nullopt) {
    const Nanoseconds units = count->is_number_unsigned() ? Nanoseconds{count->get<std::uint64_t>()}
                                                          : Nanoseconds{count->get<std::int64_t>()};
    if (!time_text(units * type.nanoseconds)) return *count;
  }
  const auto text = json.is_string() ? json.get<std::string>() : std::string();
  const auto value = is_time ? parse_time(text) : parse_seconds(text);
  if (!value)
    refuse_value(is_time ? R"(a time such as "2027-01-15T08:00:00Z")" : R"(a duration such as "1.5s")", json);
  if (*value % (type.nanoseconds * type.finest) != 0)
    throw BadRequest(json_line(json) + " is more precise than this field, whose unit is " +
                     duration_text(type.nanoseconds * type.finest));
  const auto count = *value / type.nanoseconds;
  if (count < INT64_MIN || count > (type.is_unsigned ? UINT64_MAX : INT64_MAX))
    throw BadRequest(json_line(json) + " is out of this field's range");
  return count < 0 ? Json(static_cast<std::int64_t>(count)) : Json(static_cast<std::uint64_t>(count));
}

Json read_bytes(const Json& json) {
  if (!json.is_string()) return read_untyped(json);
  const auto bytes = parse_base64(json.get_ref<const std::string&>());
  if (!bytes) refuse_value("bytes in base64", json);
  return Json::binary({bytes->begin(), bytes->end()});
}

Json read_value(const Json& json, const JsonType& type);

Json read_part(const std::string& name, const Json& json, const JsonType& type) try {
  return read_value(json, type);
} catch (const BadRequest& e) {
  throw BadRequest(shortened(name) + ": " + e.what());
}

Json read_key(const std::string& key, const JsonType& type) {
  const bool is_flag = type.kind == JsonType::Kind::boolean && (key == "true" || key == "false");
  return read_part(key, is_flag ? Json(key == "true") : Json(key), type);
}

Json read_map(const Json& json, const JsonType& type) {
  auto pairs = Json::array();
  for (const auto& [key, value] : json.items()) {
    if (json.is_array() && (!value.is_array() || value.size() != 2)) refuse_value("[key, value]", value);
    pairs.push_back(json.is_array() ? Json::array({read_part(key, value[0], *type.parts[0]),
                                                   read_part(key, value[1], *type.parts[1])})
                                    : Json::array({read_key(key, *type.parts[0]),
                                                   read_part(key, value, *type.parts[1])}));
  }
  return {{kMapTag, std::move(pairs)}};
}

/// An answer has a renamed field under both names, and a client may have changed only one of them.
Json read_record(const Json& json, const JsonType& type) {
  auto out = json.is_array() ? Json::array() : Json::object();
  if (json.is_array()) {
    for (const auto& value : json) {
      const auto* field = out.size() < type.fields.size() ? &type.fields[out.size()] : nullptr;
      out.push_back(field != nullptr && field->type != nullptr ? read_part(field->name, value, *field->type)
                                                               : read_untyped(value));
    }
    return out;
  }
  for (const auto& [name, value] : json.items()) {
    const auto* field = type.field(name);
    if (field != nullptr && json.contains(field->name) && field->name != name && json[field->name] != value)
      throw BadRequest(name + " is the former name of " + field->name + ", and has another value");
    out[name] = read_part(name, value, field != nullptr ? *field->type : JsonType::any());
  }
  return out;
}

Json read_array(const Json& json, const JsonType& type) {
  using enum JsonType::Kind;
  if (type.kind == variant && json.size() == 2 && json[0].is_number_unsigned() && json[0] < type.parts.size())
    return Json::array({json[0], read_value(json[1], *type.parts[json[0].get<std::size_t>()])});
  if (type.kind != list && (type.kind != tuple || json.size() != type.parts.size()))
    return read_untyped(json);
  auto out = Json::array();
  for (std::size_t i = 0; i < json.size(); ++i)
    out.push_back(read_part(std::to_string(i), json[i], *type.parts[type.kind == list ? 0 : i]));
  return out;
}

Json read_value(const Json& json, const JsonType& type) {
  using enum JsonType::Kind;
  if (type.kind == optional && !json.is_null()) return read_value(json, *type.parts[0]);
  if (type.kind == int32 || type.kind == int64) return read_integer(json);
  if (type.kind == float32 || type.kind == float64) return read_real(json, type.kind == float32);
  if (type.kind == duration || type.kind == time) return read_time(json, type);
  if (type.kind == bytes) return read_bytes(json);
  if (const auto number = type.kind == enumeration ? integer_in(json) : std::nullopt) return *number;
  if (json.is_structured() && (type.kind == map || type.kind == pairs)) return read_map(json, type);
  if (json.is_structured() && type.kind == record) return read_record(json, type);
  return json.is_array() ? read_array(json, type) : read_untyped(json);
}

}  // namespace

Result<Bytes> read_lossless(const Json& json, const JsonType& type) try {
  return bytes_of_tagged(read_value(json, type));
} catch (const std::exception& e) {
  return {ErrorCode::invalid, e.what()};
}

}  // namespace processhub::gateway
