#include "transport/gateway/lossless/json_types.hpp"

#include <algorithm>

#include "core/api/schemas.hpp"

namespace processhub::gateway {

namespace {

using detail::Shape;
using JsonKind = JsonType::Kind;

bool can_be_key(const JsonType& type) {
  return type.kind >= JsonKind::boolean && type.kind <= JsonKind::time;
}

JsonKind kind_of_shape(const Shape& shape) {
  if (shape.meaning == Shape::Meaning::bytes) return JsonKind::bytes;
  if (shape.meaning == Shape::Meaning::duration) return JsonKind::duration;
  if (shape.meaning == Shape::Meaning::time) return JsonKind::time;
  using enum Shape::Kind;
  if (shape.kind == integer || shape.kind == natural)
    return shape.width > 4 ? JsonKind::int64 : JsonKind::int32;
  if (shape.kind == number) return shape.width > 4 ? JsonKind::float64 : JsonKind::float32;
  constexpr std::array kSame{
      std::pair(nothing, JsonKind::nothing), std::pair(boolean, JsonKind::boolean),
      std::pair(text, JsonKind::text),       std::pair(enumeration, JsonKind::enumeration),
      std::pair(list, JsonKind::list),       std::pair(optional, JsonKind::optional),
      std::pair(map, JsonKind::map),         std::pair(tuple, JsonKind::tuple),
      std::pair(variant, JsonKind::variant), std::pair(record, JsonKind::record)};
  const auto* found = std::ranges::find(kSame, shape.kind, [](const auto& pair) { return pair.first; });
  return found != kSame.end() ? found->second : JsonKind::any;
}

class EncodedDefaults final : public detail::DefaultValues {
 public:
  EncodedDefaults(const Shape& shape, const std::vector<JsonType::Field>& fields) : fields_(fields) {
    try {
      shape.defaults(*this);
    } catch (const std::exception&) {  // a constructor of the user's
      values.assign(fields.size(), {});
    }
  }
  void flag(std::size_t field, bool value) override { values[field] = encode(value); }
  void integer(std::size_t field, std::int64_t value) override { values[field] = encode(value); }
  void natural(std::size_t field, std::uint64_t value) override { values[field] = encode(value); }
  void number(std::size_t field, double value) override { values[field] = encode(value); }
  void text(std::size_t field, std::string_view value) override { values[field] = encode(value); }
  void empty(std::size_t field) override {
    const auto kind = fields_[field].type->kind;
    if (kind == JsonKind::optional) values[field] = bytes_of(nullptr);
    if (kind == JsonKind::bytes) values[field] = bytes_of(Json::binary({}));
    if (kind == JsonKind::list) values[field] = bytes_of(Json::array());
    if (kind == JsonKind::map || kind == JsonKind::pairs) values[field] = bytes_of(Json::object());
  }

 private:
  const std::vector<JsonType::Field>& fields_;

 public:
  std::vector<Bytes> values = std::vector<Bytes>(fields_.size());
};

/// A field that differs between two records, such as a random id, has no default to show. Nor has a time
/// after 1970, which is mostly the time of construction.
void add_defaults(const Shape& shape, std::vector<JsonType::Field>& fields) {
  const EncodedDefaults first(shape, fields);
  const EncodedDefaults second(shape, fields);
  for (std::size_t i = 0; i < fields.size(); ++i) {
    const bool is_clock =
        fields[i].type != nullptr && fields[i].type->kind == JsonKind::time && first.values[i] != encode(0);
    if (first.values[i] == second.values[i] && !is_clock) fields[i].default_value = first.values[i];
  }
}

JsonKind kind_of_scalar(const Json& schema) {
  const auto& type = schema_part(schema, "type");
  const auto& format = schema_part(schema, "format");
  if (type == "integer") return format == "unix-nanoseconds" ? JsonKind::time : JsonKind::int64;
  if (type == "string") return format == "byte" ? JsonKind::bytes : JsonKind::text;
  if (type == "number") return JsonKind::float64;
  return type == "boolean" ? JsonKind::boolean : type == "null" ? JsonKind::nothing : JsonKind::any;
}

/// Null: it is no optional.
const Json* value_of_optional(const Json& schema) {
  const auto& choices = schema_part(schema, "anyOf");
  if (!choices.is_array() || choices.size() != 2) return nullptr;
  const auto is_null = [&](std::size_t at) { return schema_part(choices[at], "type") == "null"; };
  return is_null(0) ? &choices[1] : is_null(1) ? &choices[0] : nullptr;
}

}  // namespace

const JsonType::Field* JsonType::field(std::string_view wanted) const {
  for (std::size_t i = 0; i + 1 < names.size(); i += 2)
    if (names[i] == wanted) wanted = names[i + 1];
  const auto found = std::ranges::find(fields, wanted, &Field::name);
  return found != fields.end() && found->type != nullptr ? &*found : nullptr;
}

const JsonType& JsonType::any() {
  static const auto& type = *new JsonType;  // a hub may outlive the other statics
  return type;
}

const JsonType& JsonTypes::of(detail::ShapeOf shape) {
  if (shape == nullptr) return JsonType::any();
  const LockGuard lock(mutex_);
  return from_shape(shape);
}

const JsonType& JsonTypes::of_message(const HandlerEntry* handler) {
  if (handler == nullptr) return JsonType::any();
  return handler->schemas.empty() ? of(handler->message_shape) : of_sent(handler->schemas, "schema");
}

const JsonType& JsonTypes::of_answer(const HandlerEntry* handler) {
  if (handler == nullptr) return JsonType::any();
  return handler->schemas.empty() ? of(handler->answer_shape) : of_sent(handler->schemas, "answer");
}

const JsonType& JsonTypes::of_view(const ViewEntry& view) {
  return view.shape != nullptr ? of(view.shape) : of_sent(view.schema, {});
}

const JsonType& JsonTypes::from_shape(detail::ShapeOf of) {
  auto& known = by_shape_[of];
  if (known != nullptr) return *known;
  const auto shape = of();
  auto& type = all_.emplace_back(
      JsonType{kind_of_shape(shape), shape.kind == Shape::Kind::natural, shape.nanoseconds});
  known = &type;
  type.name = shape.name;
  type.names.assign(shape.names.begin(), shape.names.end());
  for (std::size_t i = 0; i < shape.parts.size(); ++i) {
    const auto* part = shape.parts[i]().kind == Shape::Kind::removed ? nullptr : &from_shape(shape.parts[i]);
    if (type.kind == JsonKind::record)
      type.fields.push_back({std::string(detail::field_name(shape.fields, i)), part});
    else
      type.parts.push_back(part != nullptr ? part : &JsonType::any());
  }
  if (type.kind == JsonKind::map &&
      (shape.meaning == Shape::Meaning::multimap || !can_be_key(*type.parts[0])))
    type.kind = JsonKind::pairs;
  if (shape.defaults != nullptr) add_defaults(shape, type.fields);
  return type;
}

/// A host may add schemas under "exact" that say more than the others.
const JsonType& JsonTypes::of_sent(const Bytes& schemas, const std::string& part) {
  const LockGuard lock(mutex_);
  auto& known = by_schema_[{&schemas, part}];
  if (known != nullptr) return *known;
  const auto shown = json_to_show(schemas);
  const auto sent = shown ? *shown : Json();
  const auto& exact = schema_part(sent, "exact");
  known = &from_schema(part.empty() ? sent : schema_part(exact.is_object() ? exact : sent, part));
  return *known;
}

const JsonType& JsonTypes::from_schema(const Json& schema) {
  auto& type = all_.emplace_back(JsonType{kind_of_scalar(schema), false, 1});
  if (type.kind == JsonKind::time) type.finest = 1'000;  // a datetime has microseconds
  if (const auto* value = value_of_optional(schema)) {
    type.kind = JsonKind::optional;
    type.parts = {&from_schema(*value)};
  } else if (const auto& fields = schema_part(schema, "properties"); fields.is_object()) {
    type.kind = JsonKind::record;
    if (const auto& title = schema_part(schema, "title"); title.is_string())
      type.name = title.get<std::string>();
    for (const auto& [name, part] : fields.items())
      type.fields.push_back(
          {name, &from_schema(part), part.contains("default") ? bytes_of(part["default"]) : Bytes()});
  } else if (const auto& values = schema_part(schema, "additionalProperties"); values.is_object()) {
    const auto& keys = schema_part(schema, "keys");
    type.parts = {&from_schema(keys.is_object() ? keys : Json{{"type", "string"}}), &from_schema(values)};
    type.kind = can_be_key(*type.parts[0]) ? JsonKind::map : JsonKind::pairs;
  } else if (const auto& parts = schema_part(schema, "prefixItems"); parts.is_array()) {
    type.kind = JsonKind::tuple;
    for (const auto& part : parts) type.parts.push_back(&from_schema(part));
  } else if (schema_part(schema, "type") == "array") {
    type.kind = JsonKind::list;
    type.parts = {&from_schema(schema_part(schema, "items"))};
  } else if (const auto& names = schema_part(schema, "names"); names.is_array()) {
    type.kind = JsonKind::enumeration;
    for (const auto& name : names) type.names.push_back(name.is_string() ? name.get<std::string>() : "");
    if (const auto& title = schema_part(schema, "title"); title.is_string())
      type.name = title.get<std::string>();
  } else if (schema.contains("enum")) {
    type.schema = {{"enum", schema["enum"]}};
  }
  return type;
}

}  // namespace processhub::gateway
