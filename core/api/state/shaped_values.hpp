// Walks a decoded state together with the Shape of its type, which tells a struct from a list or a map. A
// null ShapeOf stands for a type that is not known. Any thread.
#pragma once

#include <cstdint>
#include <string_view>

#include "processhub/message.hpp"

namespace processhub::state {

using detail::Shape;
using detail::ShapeOf;
using Object = msgpack::object;

struct Sink {
  Bytes out{};
  void write(const char* data, std::size_t size) { out.append(data, size); }
};

inline Bytes text_of(const Object& object) {
  Sink sink;
  msgpack::pack(sink, object);
  return std::move(sink.out);
}

/// Empty unless it is a string.
inline std::string_view name_in(const Object& key) {
  return key.type == msgpack::type::STR ? key.as<std::string_view>() : std::string_view();
}

/// Without the optionals around it, which have no form of their own.
inline Shape value_shape(ShapeOf of) {
  auto shape = of != nullptr ? of() : Shape();
  while (shape.kind == Shape::Kind::optional) shape = shape.parts[0]();
  return shape;
}

/// Also by an earlier name. The number of fields if the record has none of that name.
inline std::size_t field_index(const Shape& record, std::string_view name) {
  for (std::size_t at = 0; at < record.names.size(); at += 2)
    if (record.names[at] == name) name = record.names[at + 1];
  std::size_t index = 0;
  for (auto rest = record.fields; index < record.parts.size() && detail::take_field_name(rest) != name;)
    ++index;
  return index;
}

inline ShapeOf shape_of_element(const Shape& shape, const msgpack::object_array& array, std::size_t index) {
  using enum Shape::Kind;
  if (shape.kind == list) return shape.parts[0];
  if (shape.kind == variant)
    index =
        index == 1 && array.ptr[0].type == msgpack::type::POSITIVE_INTEGER ? array.ptr[0].via.u64 : SIZE_MAX;
  return shape.kind != map && index < shape.parts.size() ? shape.parts[index] : nullptr;
}

inline ShapeOf shape_at_key(const Shape& shape, const Object& key) {
  if (shape.kind == Shape::Kind::map) return shape.parts[1];
  if (shape.kind != Shape::Kind::record) return nullptr;
  const auto index = field_index(shape, name_in(key));
  return index < shape.parts.size() ? shape.parts[index] : nullptr;
}

/// In either form of a record. Null: it has no such field.
inline const Object* field_in(const Object& value, const Shape& record, std::string_view name) {
  const auto index = record.kind == Shape::Kind::record ? field_index(record, name) : SIZE_MAX;
  if (index >= record.parts.size()) return nullptr;
  if (value.type == msgpack::type::ARRAY)
    return index < value.via.array.size ? &value.via.array.ptr[index] : nullptr;
  if (value.type != msgpack::type::MAP) return nullptr;
  for (const auto& pair : value.via.map)
    if (field_index(record, name_in(pair.key)) == index) return &pair.val;
  return nullptr;
}

}  // namespace processhub::state
