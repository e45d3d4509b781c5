#include "core/api/views.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <cmath>
#include <limits>

#include "core/api/schemas.hpp"
#include "core/base/hash.hpp"
#include "core/base/hex.hpp"
#include "core/base/text/strings.hpp"

namespace processhub {

namespace {

/// PostgreSQL refuses NUL and invalid UTF-8.
std::string view_text(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    const auto size = text.front() == '\0' ? 0 : utf8_length(text);
    out += size == 0 ? "\uFFFD" : text.substr(0, size);
    text.remove_prefix(std::max<std::size_t>(size, 1));
  }
  return out;
}

/// PostgreSQL compares the text of a field, so 5.0 is always written as 5.
Json view_number(double number) {
  if (!std::isfinite(number)) return nullptr;
  if (number != std::trunc(number) || std::abs(number) >= 0x1p63) return number;
  return static_cast<std::int64_t>(number);
}

/// The double with the same shortest text: 19.99, not 19.989999771118164.
double widened(float number) {
  if (!std::isfinite(number) || number == std::trunc(number)) return number;
  return Json::parse(fmt::format("{}", number)).get<double>();
}

Json view_value(const msgpack::object& value, int depth);

Json view_map(const msgpack::object_map& map, int depth) {
  const bool is_object = std::all_of(begin(map), end(map), [](const msgpack::object_kv& pair) {
    return pair.key.type == msgpack::type::STR && detail::text_in(pair.key) != kMapTag &&
           detail::text_in(pair.key) != kHexTag;
  });
  auto out = is_object ? Json::object() : Json::array();
  for (const auto& [key, element] : map) {
    if (is_object)
      out[view_text(detail::text_in(key))] = view_value(element, depth + 1);
    else
      out.push_back(Json::array({view_value(key, depth + 3), view_value(element, depth + 3)}));
  }
  if (is_object) return out;
  return {{kMapTag, std::move(out)}};
}

Json view_value(const msgpack::object& value, int depth) {
  constexpr int kDeepest = 48;  // an answer may have 64 levels, and the page adds some
  if (depth > kDeepest) throw std::length_error("its view is nested more than 48 levels deep");
  using namespace msgpack::type;
  if (value.type == STR) return view_text(detail::text_in(value));
  if (value.type == FLOAT32) return view_number(widened(static_cast<float>(value.via.f64)));
  if (value.type == FLOAT64) return view_number(value.via.f64);
  if (value.type == MAP) return view_map(value.via.map, depth);
  if (value.type == BIN || value.type == EXT) {
    std::string hex;
    append_hex(hex, encode(value));
    return {{kHexTag, std::move(hex)}};
  }
  if (value.type != ARRAY) return detail::plain_json(value, JsonUse::exact);
  auto list = Json::array();
  for (const auto& element : value.via.array) list.push_back(view_value(element, depth + 1));
  return list;
}

Json schema_of_view(const ViewEntry& view) {
  if (view.shape != nullptr) return schema_of(view.shape);
  const auto sent = json_to_show(view.schema);
  return sent ? *sent : Json::object();
}

/// The name of a struct is no part of its shape.
Json without_titles(Json schema) {
  if (schema_part(schema, "title").is_string()) schema.erase("title");
  if (schema.is_structured())
    for (auto& part : schema) part = without_titles(std::move(part));
  return schema;
}

bool schema_takes(const Json& schema, const Json& scalar) {
  if (const auto& choices = schema_part(schema, "anyOf"); choices.is_array())
    return std::any_of(choices.begin(), choices.end(),
                       [&](const Json& one) { return schema_takes(one, scalar); });
  if (const auto& names = schema_part(schema, "enum"); names.is_array())
    return std::find(names.begin(), names.end(), scalar) != names.end();
  const auto& type = schema_part(schema, "type");
  return type.is_null() || type == scalar.type_name() || (type == "integer" && scalar.is_number_integer());
}

/// Undoes what JSON and masks have done to the types of a view's fields.
void fit_to_schema(Json& value, const Json& schema) {
  if (value.is_null() && schema_part(schema, "type") == "number")
    value = std::numeric_limits<double>::quiet_NaN();
  if (!value.is_structured()) return;
  if (const auto& choices = schema_part(schema, "anyOf"); choices.is_array()) {
    const bool is_variant = choices.size() > 1 && choices.back().contains("prefixItems") &&
                            value.is_array() && !value.empty() && value[0].is_number_unsigned() &&
                            value[0] < choices.size();
    if (!choices.empty()) fit_to_schema(value, choices[is_variant ? value[0].get<std::size_t>() : 0]);
    return;
  }
  const auto& others = schema_part(schema, value.is_array() ? "items" : "additionalProperties");
  if (value.is_array()) {
    const auto& first = schema_part(schema, "prefixItems");
    for (std::size_t i = 0; i < value.size(); ++i)
      fit_to_schema(value[i], i < first.size() ? first[i] : others);
  } else if (value.contains(kMapTag)) {
    for (auto& pair : value.front()) fit_to_schema(pair.at(1), others);
  } else {
    for (auto field = value.begin(); field != value.end();) {
      const auto& own = schema_part(schema_part(schema, "properties"), field.key());
      const auto& of = own.is_null() ? others : own;
      fit_to_schema(*field, of);
      const bool is_lost = *field == runtime::kMasked && !schema_takes(of, *field);
      field = is_lost ? value.erase(field) : std::next(field);
    }
  }
}

std::string present_field_name(detail::ShapeOf of, const std::string& name) {
  const auto renames = of != nullptr ? of().names : std::span<const std::string_view>();
  for (std::size_t i = 0; i < renames.size(); i += 2)
    if (renames[i] == name) return std::string(renames[i + 1]);
  return name;
}

}  // namespace

std::string FieldEquals::text_of(double number) { return Json(number).dump(); }
std::string FieldEquals::text_of(float number) { return text_of(widened(number)); }

detail::FindCall detail::find_call(std::string_view type, const FindOptions& options, bool with_views) {
  const FindRequest request{std::string(type), options.equal, options.after, options.limit,
                            with_views ? FindRequest::Form::typed : FindRequest::Form::ids};
  return {find_id(type), kFindMessage, encode(request)};
}

ViewType::ViewType(const ViewEntry& view)
    : shape_of_(view.shape),
      schema_(schema_of_view(view)),
      shape_((hash64(json_line(
                  without_titles(view.stored_shape != nullptr ? schema_of(view.stored_shape) : schema_))) >>
              2U) |
             (std::uint64_t{1} << 62U)) {}

std::string ViewType::to_json(std::string_view msgpack) const {
  auto value = view_value(detail::Unpacked(msgpack).get(), 0);
  if (!value.is_object()) throw std::invalid_argument("its view has no named fields");
  if (shape_of_ != nullptr) {
    add_names(value, shape_of_);
    const auto renames =
        shape_of_().names;  // a filter on a former name must find the name of an enum value too
    for (std::size_t i = 0; i < renames.size(); i += 2) value[renames[i]] = value[renames[i + 1]];
  }
  auto json = value.dump();
  if (json.size() <= kMaxViewBytes) return json;
  throw std::length_error("its view would have " + std::to_string(json.size()) +
                          " bytes, and the limit is 16 KiB");
}

Result<Json> ViewType::wanted_value(const FieldEquals& condition, const runtime::Masks& masked) const {
  const auto name = present_field_name(shape_of_, condition.field);
  const auto& fields = schema_part(schema_, "properties");
  const auto field = "the field '" + shortened(condition.field) + "'";
  if (!fields.contains(name))
    return {ErrorCode::invalid, "the view lacks " + field + "; it has: " +
                                    listed(fields.items(), [](const auto& one) { return one.key(); })};
  Json row{{name, nullptr}};
  runtime::mask_view(row, masked, shape_of_);
  if (!row[name].is_null())
    return {ErrorCode::refused, field + " is masked, and a filter would reveal its value"};
  if (!condition.value) return Json();
  const auto& schema = fields.at(name);
  const Json text = view_text(*condition.value);
  auto parsed = Json::parse(*condition.value, nullptr, false);
  if (parsed.is_number_float()) parsed = view_number(parsed.get<double>());
  const bool is_scalar = parsed.is_primitive() && schema_takes(schema, parsed);
  // A field that takes texts and other values too is given as JSON, if the text is JSON.
  const bool takes_others = schema_takes(schema, 0) || schema_takes(schema, true);
  if (schema_takes(schema, text) && !(takes_others && is_scalar)) return text;
  if (!is_scalar)
    return {ErrorCode::invalid, field + " cannot equal '" + shortened(*condition.value) +
                                    "'; its schema is " + shortened(json_line(schema))};
  row[name] = std::move(parsed);
  if (shape_of_ != nullptr) add_names(row, shape_of_);
  return row[name];
}

Json ViewType::from_json(std::string_view stored, const runtime::Masks& masked, bool is_typed) const {
  auto value = Json::parse(stored);
  if (!masked.empty()) runtime::mask_view(value, masked, shape_of_);
  if (is_typed) fit_to_schema(value, schema_);
  return value;
}

ViewTypes view_types_of(const WorkerTypes& types) {
  ViewTypes all;
  for (const auto& name : types.names())
    if (const auto& view = types.find(name)->view; view.encode != nullptr)
      all[name] = std::make_shared<const ViewType>(view);
  return all;
}

}  // namespace processhub
