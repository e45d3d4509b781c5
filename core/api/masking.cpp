#include "core/api/masking.hpp"

#include <algorithm>
#include <optional>
#include <set>

namespace processhub::runtime {
namespace {

using processhub::detail::field_name;
using processhub::detail::Shape;
using processhub::detail::ShapeOf;

/// Shape::Kind::any if it is not known. An optional has no encoding of its own.
Shape shape_of_value(ShapeOf of) {
  const auto shape = of != nullptr ? of() : Shape();
  return shape.kind == Shape::Kind::optional ? shape_of_value(shape.parts[0]) : shape;
}

/// Typed args and sent messages are arrays that end in the names of their fields.
bool has_labels(const Json& json) {
  const auto label = processhub::detail::kFieldsLabel;
  return json.is_array() && !json.empty() && json.back().contains(label) && json.back()[label].is_array();
}

bool has_field_names(const Json& json) {
  if (json.is_array()) return has_labels(json) || std::all_of(json.begin(), json.end(), has_field_names);
  return json.is_null() || (json.is_object() && !json.contains(kHexTag));
}

Json take_labels(Json& json) {
  if (!has_labels(json)) return Json::array();
  auto labels = std::move(json.back()[processhub::detail::kFieldsLabel]);
  json.erase(json.size() - 1);
  return labels;
}

std::string_view text_or_empty(const Json& json) {
  return json.is_string() ? json.get_ref<const std::string&>() : std::string_view();
}

/// The index of the field that has or had this name.
std::optional<std::size_t> field_named(const Shape& record, std::string_view name) {
  if (record.kind != Shape::Kind::record) return std::nullopt;
  auto present = name;
  for (std::size_t i = 0; i < record.names.size(); i += 2)
    if (record.names[i] == name) present = record.names[i + 1];
  for (std::size_t i = 0; i < record.parts.size(); ++i)
    if (field_name(record.fields, i) == present) return i;
  return std::nullopt;
}

class Masker {
 public:
  /// A state has a renamed field under each of its names. `hides_copies`: where the class does not know a
  /// name, as an older class does not, an equal value counts as such a copy.
  explicit Masker(const Masks& names, bool hides_copies = false)
      : names_(names), hides_copies_(hides_copies) {}

  void apply(Json& json, ShapeOf of) const {
    if (!json.is_structured()) return;
    const auto shape = shape_of_value(of);
    if (json.is_array()) return apply_to_array(json, shape);
    std::vector<Part> parts;
    if (json.size() == 1 && json.contains(kMapTag) && is_list_of_pairs(json.front())) {
      for (auto& pair : json.front()) {
        apply(pair[0], shape.kind == Shape::Kind::map ? shape.parts[0] : nullptr);
        parts.push_back(part_of(shape, pair[1], text_or_empty(pair[0])));
      }
    } else {
      for (auto& [key, value] : json.get_ref<Json::object_t&>()) parts.push_back(part_of(shape, value, key));
    }
    if (hides_copies_ && shape.kind != Shape::Kind::map) mark_copies(parts);
    for (const auto& part : parts) apply_to_part(part);
  }

  /// For a whole state, body or args.
  void apply_or_hide(Json& json, ShapeOf of) const {
    if (names_.empty() || shape_of_value(of).kind != Shape::Kind::any || has_field_names(json))
      apply(json, of);
    else
      json = kMasked;
  }

 private:
  /// A field or an element.
  struct Part {
    Json* value = nullptr;
    ShapeOf shape = nullptr;  ///< null: the class does not know it
    bool is_secret = false;
  };

  static bool is_list_of_pairs(const Json& json) {
    const auto is_pair = [](const Json& one) { return one.is_array() && one.size() == 2; };
    return json.is_array() && std::all_of(json.begin(), json.end(), is_pair);
  }
  static void mark_copies(std::vector<Part>& parts) {
    const auto by_name = parts;
    for (const auto& secret : by_name) {
      if (!secret.is_secret) continue;
      for (auto& other : parts)
        if ((secret.shape == nullptr || other.shape == nullptr) && *other.value == *secret.value)
          other.is_secret = true;
    }
  }

  /// `position`: in an array, where an unknown name in a field's place is a former name of that field.
  Part part_of(const Shape& outer, Json& value, std::string_view name,
               std::size_t position = SIZE_MAX) const {
    Part part{&value, nullptr, !name.empty() && std::ranges::count(names_, name) != 0};
    const auto index = field_named(outer, name).value_or(position);
    if (outer.kind == Shape::Kind::list || outer.kind == Shape::Kind::map)
      part.shape = outer.parts.back();
    else if (index < outer.parts.size())
      part.shape = outer.parts[index];
    for (const auto& masked : names_) part.is_secret = part.is_secret || field_named(outer, masked) == index;
    return part;
  }

  void apply_to_array(Json& json, const Shape& shape) const {
    if (shape.kind == Shape::Kind::variant && json.size() == 2 && json[0].is_number_unsigned() &&
        !has_labels(json))
      return apply_to_part(part_of(shape, json[1], {}, json[0].get<std::size_t>()));
    const auto labels = take_labels(json);
    for (std::size_t at = 0; at < json.size(); ++at)
      apply_to_part(part_of(shape, json[at], at < labels.size() ? text_or_empty(labels[at]) : "", at));
  }

  void apply_to_part(const Part& part) const {
    if (part.is_secret)
      *part.value = kMasked;
    else
      apply(*part.value, part.shape);
  }

  const Masks& names_;
  const bool hides_copies_;
};

}  // namespace

void mask(Json& json, const Masks& names) { Masker(names).apply(json, nullptr); }

void mask_args(Json& args, const Masks& names, const WorkerClass* type) {
  const auto* check = type != nullptr ? type->check_args.target<processhub::detail::ArgsCheck>() : nullptr;
  if (args.is_binary() && !names.empty())  // args that JSON cannot hold
    args = kMasked;
  else if (args.is_structured())
    Masker(names).apply_or_hide(args, check != nullptr ? check->shape : nullptr);
}

void mask_state(Json& state, const Masks& names, const WorkerClass* type) {
  Masker(names, true).apply_or_hide(state, type != nullptr ? type->state_shape : nullptr);
}

void mask_view(Json& view, const Masks& names, ShapeOf shape) {
  Masker(names, shape != nullptr).apply(view, shape);
}

void mask_body(Json& body, const Masks& names, const WorkerClass& type, std::string_view message) {
  const auto* handler = type.find(message);
  Masker(names).apply_or_hide(body, handler != nullptr ? handler->message_shape : nullptr);
}

void mask_body_of_any_class(Json& body, const Masks& names, const WorkerTypes& types,
                            std::string_view message) {
  std::set<ShapeOf> shapes;
  for (const auto& name : types.names())
    if (const auto* handler = types.find(name)->find(message)) shapes.insert(handler->message_shape);
  shapes.erase(nullptr);
  if (!names.empty() && (shapes.size() > 1 || !has_field_names(body)))
    body = kMasked;
  else
    Masker(names).apply(body, shapes.empty() ? nullptr : *shapes.begin());
}

}  // namespace processhub::runtime
