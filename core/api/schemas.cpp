#include "core/api/schemas.hpp"

#include <algorithm>
#include <map>
#include <vector>

#include "core/api/system_messages.hpp"
#include "core/base/mutex.hpp"
#include "core/base/text/strings.hpp"

namespace processhub {

namespace {

using detail::Shape;
using detail::ShapeOf;
using ShapeKind = Shape::Kind;

std::vector<std::string_view> names_in(std::span<const std::string_view> by_value) {
  std::vector<std::string_view> names;
  std::ranges::copy_if(by_value, std::back_inserter(names), [](auto name) { return !name.empty(); });
  return names;
}

Json tuple_schema(Json parts) {
  const auto size = parts.size();
  return {{"type", "array"}, {"prefixItems", std::move(parts)}, {"minItems", size}, {"maxItems", size}};
}

Json record_schema(const Shape& shape, const Json& parts) {
  auto fields = Json::object();
  for (std::size_t i = 0; i < parts.size(); ++i)
    if (shape.parts[i]().kind != ShapeKind::removed) fields[detail::field_name(shape.fields, i)] = parts[i];
  return {{"type", "object"}, {"title", shape.name}, {"properties", std::move(fields)}};
}

Json any_of(Json choices) { return {{"anyOf", std::move(choices)}}; }

/// `outer`: the types around it.
Json schema_within(ShapeOf of, std::vector<ShapeOf>& outer) {
  const auto shape = of();
  if (shape.kind == ShapeKind::record && std::ranges::count(outer, of) != 0) return {{"title", shape.name}};
  auto parts = Json::array();
  outer.push_back(of);
  for (const auto part : shape.parts) parts.push_back(schema_within(part, outer));
  outer.pop_back();
  switch (shape.kind) {
    case ShapeKind::nothing:
      return {{"type", "null"}};
    case ShapeKind::boolean:
      return {{"type", "boolean"}};
    case ShapeKind::integer:
      return {{"type", "integer"}};
    case ShapeKind::natural:
      return {{"type", "integer"}, {"minimum", 0}};
    case ShapeKind::number:
      return {{"type", "number"}};
    case ShapeKind::text:
      return {{"type", "string"}};
    case ShapeKind::enumeration:
      if (const auto names = names_in(shape.names); !names.empty())
        return any_of(Json::array({{{"enum", names}}, {{"type", "integer"}}}));
      return {{"type", "integer"}};
    case ShapeKind::list:
      return {{"type", "array"}, {"items", parts[0]}};
    case ShapeKind::optional:
      return any_of(Json::array({parts[0], {{"type", "null"}}}));
    case ShapeKind::map:
      return {{"type", "object"}, {"additionalProperties", parts[1]}};
    case ShapeKind::tuple:
      return tuple_schema(std::move(parts));
    case ShapeKind::variant:
      for (std::size_t i = 0; i < parts.size(); ++i)
        parts[i] = tuple_schema(Json::array({{{"const", i}}, parts[i]}));
      return any_of(std::move(parts));
    case ShapeKind::record:
      return record_schema(shape, parts);
    case ShapeKind::any:
    case ShapeKind::removed:
      break;
  }
  return Json::object();
}

Json describe_handler(const HandlerEntry& handler) {
  Json out{{"name", handler.name},
           {"reads", handler.reads},
           {"schema", Json::object()},
           {"answer", Json::object()}};
  if (handler.message_shape != nullptr) out["schema"] = schema_of(handler.message_shape);
  if (handler.answer_shape != nullptr) out["answer"] = schema_of(handler.answer_shape);
  const auto sent = json_to_show(handler.schemas);
  for (const char* key : {"schema", "answer"})
    if (sent && sent->contains(key) && sent->at(key).is_object()) out[key] = sent->at(key);
  return out;
}

/// Elements that a newer program has added have no name, and are dropped.
void name_record(Json& value, const Shape& shape) {
  if (value.is_array()) {
    auto named = Json::object();
    for (std::size_t i = 0; i < std::min(value.size(), shape.parts.size()); ++i)
      if (shape.parts[i]().kind != ShapeKind::removed)
        named[detail::field_name(shape.fields, i)] = std::move(value[i]);
    value = std::move(named);
  }
  if (!value.is_object()) return;
  for (std::size_t i = 0; i < shape.parts.size(); ++i)
    if (const auto field = value.find(detail::field_name(shape.fields, i)); field != value.end())
      add_names(*field, shape.parts[i]);
}

struct PublishedTypes {
  Mutex mutex{};
  std::map<const detail::PublishedType*, std::pair<std::string_view, ShapeOf>> all PH_GUARDED_BY(mutex){};
};

/// Never destroyed: its users are static objects.
PublishedTypes& published_types() {
  static auto& types = *new PublishedTypes;
  return types;
}

}  // namespace

std::size_t detail::enum_value_named(std::string_view name, std::span<const std::string_view> names) {
  const auto found = std::ranges::find(names, name);
  if (found != names.end() && !name.empty()) return static_cast<std::size_t>(found - names.begin());
  throw std::invalid_argument("expected a number or one of " + listed(names_in(names), std::identity()) +
                              ", not '" + shortened(name) + "'");
}

detail::PublishedType::PublishedType(std::string_view message, ShapeOf shape) {
  auto& types = published_types();
  const LockGuard lock(types.mutex);
  types.all[this] = {message, shape};
}

detail::PublishedType::~PublishedType() {
  auto& types = published_types();
  const LockGuard lock(types.mutex);
  types.all.erase(this);
}

Json schema_of(ShapeOf shape) {
  std::vector<ShapeOf> outer;
  return schema_within(shape, outer);
}

const Json& schema_part(const Json& schema, std::string_view name) {
  static const Json kNone;
  const auto found = schema.find(name);
  return found != schema.end() ? *found : kNone;
}

Json describe_type(const WorkerClass& type) {
  auto messages = Json::array();
  for (const auto& handler : type.handlers)
    if (!has_system_prefix(handler.name)) messages.push_back(describe_handler(handler));
  Json out{
      {"type", type.type}, {"takes_any_message", type.raw != nullptr}, {"messages", std::move(messages)}};
  if (type.workflow_version != 0) out["workflow_version"] = type.workflow_version;
  return out;
}

void add_names(Json& value, ShapeOf of) {
  const auto shape = of();
  const auto index = [](const Json& number, std::size_t end) {
    return number.is_number_unsigned() ? std::min(number.get<std::size_t>(), end) : end;
  };
  const auto is_list_of_pairs = [](const Json& list) {
    return list.is_array() &&
           std::ranges::all_of(list, [](const Json& one) { return one.is_array() && one.size() == 2; });
  };
  if (shape.kind == ShapeKind::record) return name_record(value, shape);
  if (shape.kind == ShapeKind::optional && !value.is_null()) return add_names(value, shape.parts[0]);
  if (const auto at = index(value, shape.names.size()); at < shape.names.size() && !shape.names[at].empty())
    value = shape.names[at];
  if (!value.is_structured()) return;
  if (shape.kind == ShapeKind::map && value.size() == 1 && value.contains(kMapTag) &&
      is_list_of_pairs(value.front())) {
    for (auto& pair : value.front()) add_names(pair[1], shape.parts.back());
    return;
  }
  if (shape.kind == (value.is_array() ? ShapeKind::list : ShapeKind::map))
    for (auto& element : value) add_names(element, shape.parts.back());
  if (!value.is_array()) return;
  if (shape.kind == ShapeKind::tuple)
    for (std::size_t i = 0; i < std::min(value.size(), shape.parts.size()); ++i)
      add_names(value[i], shape.parts[i]);
  if (shape.kind == ShapeKind::variant && value.size() == 2)
    if (const auto at = index(value[0], shape.parts.size()); at < shape.parts.size())
      add_names(value[1], shape.parts[at]);
}

ShapeOf shape_of_publication(std::string_view message, const WorkerTypes& types) {
  std::vector<ShapeOf> found;
  {
    auto& published = published_types();
    const LockGuard lock(published.mutex);
    for (const auto& [owner, type] : published.all)
      if (type.first == message) found.push_back(type.second);
  }
  if (found.empty())
    for (const auto& name : types.names())
      if (const auto* handler = types.find(name)->find(message);
          handler != nullptr && handler->message_shape != nullptr)
        found.push_back(handler->message_shape);
  const auto differs = [&](ShapeOf other) { return other().fields != found.front()().fields; };
  return found.empty() || std::ranges::any_of(found, differs) ? nullptr : found.front();
}

}  // namespace processhub
