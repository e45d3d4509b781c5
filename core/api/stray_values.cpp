#include "core/api/stray_values.hpp"

#include <map>
#include <string>
#include <vector>

#include "core/api/msgpack_reader.hpp"
#include "core/api/rights.hpp"
#include "core/base/text/strings.hpp"
#include "processhub/handlers.hpp"

namespace processhub {

namespace {

/// Walks a msgpack text beside the shape of its type, and throws once there are too many stray values.
class StrayCounter {
 public:
  using Shape = detail::Shape;
  using Kind = Shape::Kind;

  explicit StrayCounter(std::string_view bytes) : reader_(bytes) {}

  /// `shape`: null if every value is a stray one.
  void walk_all(detail::ShapeOf shape) {
    walk(shape != nullptr ? shape() : kNoPlace, 0);
    reader_.expect_end();
  }

 private:
  static constexpr Shape kNoPlace{Kind::nothing};
  static constexpr Shape kAny{Kind::any};
  static constexpr Shape kText{Kind::text};

  static bool fits(const msgpack::object& value, Kind kind) {
    if (kind == Kind::any || kind == Kind::removed) return true;
    switch (value.type) {
      case msgpack::type::NIL:
        return kind == Kind::optional;
      case msgpack::type::BOOLEAN:
        return kind == Kind::boolean;
      case msgpack::type::STR:
      case msgpack::type::BIN:
        return kind == Kind::text || kind == Kind::enumeration;
      case msgpack::type::ARRAY:
        return kind == Kind::list || kind == Kind::tuple || kind == Kind::variant || kind == Kind::record;
      case msgpack::type::MAP:
        return kind == Kind::map || kind == Kind::record;
      default:  // a number, or the extension for a time
        return kind == Kind::integer || kind == Kind::natural || kind == Kind::number ||
               kind == Kind::enumeration;
    }
  }

  static Shape part_of(const Shape& shape, std::uint64_t index) {
    return index < shape.parts.size() ? shape.parts[index]() : kNoPlace;
  }

  static Shape field_of(const Shape& record, const msgpack::object& key) {
    if (key.type != msgpack::type::STR) return kNoPlace;
    std::string_view name(key.via.str.ptr, key.via.str.size);
    for (std::size_t was = 0; was + 1 < record.names.size(); was += 2)
      if (record.names[was] == name) name = record.names[was + 1];
    for (std::size_t i = 0; i < record.parts.size(); ++i)
      if (detail::field_name(record.fields, i) == name) return record.parts[i]();
    return kNoPlace;
  }

  /// Returns the value without its elements.
  msgpack::object walk(const Shape& shape, std::size_t depth) {
    msgpack::object value;
    reader_.next(value);
    walk_into(value, shape, depth);
    return value;
  }

  void walk_into(const msgpack::object& value, const Shape& shape, std::size_t depth) {
    constexpr std::size_t kForEachFitting = 4;
    if (shape.kind == Kind::optional && value.type != msgpack::type::NIL)
      return walk_into(value, part_of(shape, 0), depth);
    const bool has_place = fits(value, shape.kind);
    if (has_place)
      allowed_ += kForEachFitting;
    else if (allowed_-- == 0)
      throw std::invalid_argument("more than " + std::to_string(kMostStrayValues) + " values fit no field");
    const auto& container = !has_place ? kNoPlace : shape.kind == Kind::removed ? kAny : shape;
    if (value.type == msgpack::type::ARRAY) walk_array(value.via.array.size, container, depth);
    if (value.type == msgpack::type::MAP) walk_map(value.via.map.size, container, depth);
  }

  void walk_array(std::uint32_t size, const Shape& shape, std::size_t depth) {
    MsgpackReader::check_depth(depth);
    auto element = shape.kind == Kind::list ? part_of(shape, 0) : shape.kind == Kind::any ? kAny : kNoPlace;
    for (std::uint32_t i = 0; i < size; ++i) {
      if (shape.kind == Kind::record || shape.kind == Kind::tuple) element = part_of(shape, i);
      const auto value = walk(element, depth + 1);
      if (shape.kind == Kind::variant)  // [number of the alternative, its value]
        element = i == 0 && value.type == msgpack::type::POSITIVE_INTEGER ? part_of(shape, value.via.u64)
                                                                          : kNoPlace;
    }
  }

  void walk_map(std::uint32_t size, const Shape& shape, std::size_t depth) {
    MsgpackReader::check_depth(depth);
    const bool is_record = shape.kind == Kind::record;
    const auto keys = shape.kind == Kind::map ? part_of(shape, 0) : shape.kind == Kind::any ? kAny : kNoPlace;
    const auto values = shape.kind == Kind::map ? part_of(shape, 1) : keys;
    for (std::uint32_t i = 0; i < size; ++i) {
      // A record that repeats a name has no place for more entries than it has names.
      const bool may_be_field = is_record && i < shape.parts.size() + shape.names.size();
      const auto key = walk(may_be_field ? kText : keys, depth + 1);
      walk(may_be_field ? field_of(shape, key) : values, depth + 1);
    }
  }

  MsgpackReader reader_;
  std::uint64_t allowed_ = kMostStrayValues;  ///< further stray values
};

/// Empty if there is none.
std::string stray_values_problem(std::string_view bytes, detail::ShapeOf shape) try {
  if (bytes.size() > kMostStrayValues) StrayCounter(bytes).walk_all(shape);
  return {};
} catch (const std::invalid_argument& problem) {
  return problem.what();
}

Result<void> check_request(std::string_view name, std::string_view bytes, detail::ShapeOf shape) {
  const auto problem = stray_values_problem(bytes, shape);
  if (problem.empty()) return {};
  return {ErrorCode::invalid, shortened(name) + ": the request is malformed: " + problem};
}

/// The arguments of admin requests that grow with the number of children, or with their args and states.
struct LongArguments {
  struct Anything {};
  using Objects = std::vector<std::map<std::string, Anything>>;

  Objects specs{};
  Objects children{};
  Objects lines{};
  std::vector<std::string> ids{};
  std::vector<std::string> stop{};
  PROCESSHUB_FIELDS(specs, children, lines, ids, stop)
};

}  // namespace

Result<void> check_message_body(const HandlerEntry& handler, std::string_view body) {
  if (handler.message_shape == nullptr) return {};
  const auto problem = stray_values_problem(body, handler.message_shape);
  if (problem.empty()) return {};
  return {ErrorCode::no_such_message, "payload does not fit the message '" + handler.name + "': " + problem};
}

Result<void> check_library_body(std::string_view message, std::string_view body) {
  return check_request(message, body, nullptr);
}

Result<void> check_request_arguments(const Principal& who, std::string_view verb,
                                     std::string_view arguments) {
  if (arguments.size() <= kMostStrayValues) return {};
  return check_request(verb, arguments,
                       who.rights.has(Right::operate) ? &detail::shape_of<LongArguments> : nullptr);
}

}  // namespace processhub
