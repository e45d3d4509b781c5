#include "transport/gateway/lossless/named_schemas.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>

#include "transport/gateway/lossless/lossless_json.hpp"

namespace processhub::gateway {

namespace {

Json component_reference(const std::string& name) { return {{"$ref", "#/components/schemas/" + name}}; }

Json fixed_array(Json parts) {
  const auto size = parts.size();
  return {{"type", "array"}, {"prefixItems", std::move(parts)}, {"minItems", size}, {"maxItems", size}};
}

Json enumerators_of(const JsonType& type) {
  auto names = Json::array();
  for (const auto& name : type.names)
    if (!name.empty()) names.push_back(name);
  return names;
}

/// Equal for types that have the same schema. `seen`: it writes each type once, because one may contain
/// itself.
void append_signature(std::string& out, const JsonType& type, std::vector<const JsonType*>& seen) {
  const bool is_record = type.kind == JsonType::Kind::record;
  if (is_record && std::ranges::count(seen, &type) != 0) return static_cast<void>(out += '^' + type.name);
  if (is_record) seen.push_back(&type);
  out += fmt::format("({} {} {} {} {}", static_cast<int>(type.kind), type.is_unsigned, type.name,
                     fmt::join(type.names, ","), json_line(type.schema));
  for (const auto* part : type.parts) append_signature(out, *part, seen);
  for (const auto& field : type.fields)
    if (field.type != nullptr)
      append_signature(out += ' ' + field.name + '=' + field.default_value, *field.type, seen);
  out += ')';
}

/// Null: it is a container, or has a name.
Json scalar_schema(const JsonType& type) {
  using enum JsonType::Kind;
  const auto with_format = [](const char* of, const char* format) {
    return Json{{"type", of}, {"format", format}};
  };
  switch (type.kind) {
    case any:
      return type.schema;
    case nothing:
      return {{"type", "null"}};
    case boolean:
      return {{"type", "boolean"}};
    case int32:  // OpenAPI's int32 is signed
      return type.is_unsigned
                 ? Json{{"type", "integer"}, {"format", "int64"}, {"minimum", 0}, {"maximum", UINT32_MAX}}
                 : with_format("integer", "int32");
    case int64:
      return with_format("string", type.is_unsigned ? "uint64" : "int64");
    case float32:
      return with_format("number", "float");
    case float64:
      return with_format("number", "double");
    case text:
      return {{"type", "string"}};
    case bytes:
      return {{"type", "string"}, {"format", "byte"}, {"contentEncoding", "base64"}};
    case duration:  // the format "duration" is ISO 8601
      return {{"type", "string"}, {"format", "google-duration"}, {"pattern", R"(^-?\d+(\.\d+)?s$)"}};
    case time:
      return with_format("string", "date-time");
    default:
      return type.kind == enumeration && enumerators_of(type).empty() ? Json{{"type", "integer"}} : Json();
  }
}

}  // namespace

std::string camel_case(std::string_view text) {
  std::string out;
  bool begins_word = true;
  for (const char c : text) {
    const auto letter = static_cast<unsigned char>(c);
    if (std::isalnum(letter) != 0) out += begins_word ? static_cast<char>(std::toupper(letter)) : c;
    begins_word = std::isalnum(letter) == 0;
  }
  return out;
}

std::string UniqueNames::take(const std::string& wish) {
  auto name = wish;
  for (int number = 2; !taken_.insert(name).second; ++number) name = wish + std::to_string(number);
  return name;
}

Json NamedSchemas::schema_of(const JsonType& type, std::string_view name) {
  if (auto scalar = scalar_schema(type); !scalar.is_null()) return scalar;
  if (type.kind != JsonType::Kind::record && type.kind != JsonType::Kind::enumeration)
    return of_container(type);
  if (!type.name.empty()) name = type.name;
  return name.empty() ? of_record(type) : reference_to(type, name);
}

Json NamedSchemas::add(std::string_view name, Json schema) {
  const auto unique = names_.take(camel_case(name));
  components_[unique] = std::move(schema);
  return component_reference(unique);
}

Json NamedSchemas::reference_to(const JsonType& type, std::string_view name) {
  std::string signature(name);
  std::vector<const JsonType*> seen;
  append_signature(signature, type, seen);
  const auto [known, is_new] = by_signature_.try_emplace(std::move(signature));
  if (is_new) {
    const auto wish = camel_case(name);
    known->second = names_.take(wish.empty() ? "Record" : wish);
    auto schema = type.kind == JsonType::Kind::record
                      ? of_record(type)
                      : Json{{"type", "string"}, {"enum", enumerators_of(type)}};
    components_[known->second] = std::move(schema);
  }
  return component_reference(known->second);
}

Json NamedSchemas::of_record(const JsonType& type) {
  auto fields = Json::object();
  for (const auto& field : type.fields) {
    if (field.type == nullptr) continue;
    auto schema = schema_of(*field.type);
    if (const auto value =
            field.default_value.empty() ? Error{} : write_lossless(field.default_value, *field.type))
      schema["default"] = *value;
    fields[field.name] = std::move(schema);
  }
  return {{"type", "object"}, {"properties", std::move(fields)}};
}

Json NamedSchemas::of_container(const JsonType& type) {
  using enum JsonType::Kind;
  auto parts = Json::array();
  for (const auto* part : type.parts) parts.push_back(schema_of(*part));
  if (type.kind == list) return {{"type", "array"}, {"items", parts[0]}};
  if (type.kind == optional) return {{"anyOf", Json::array({parts[0], {{"type", "null"}}})}};
  if (type.kind == map) return {{"type", "object"}, {"additionalProperties", parts[1]}};
  if (type.kind == pairs) return {{"type", "array"}, {"items", fixed_array(std::move(parts))}};
  if (type.kind == tuple) return fixed_array(std::move(parts));
  for (std::size_t i = 0; i < parts.size(); ++i)
    parts[i] = fixed_array(Json::array({{{"const", i}}, parts[i]}));
  return {{"oneOf", std::move(parts)}};
}

}  // namespace processhub::gateway
