#include "core/api/state/field_review.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <stdexcept>
#include <vector>

#include "core/api/sending.hpp"
#include "core/base/text/strings.hpp"
#include "processhub/detail/state_access.hpp"

namespace processhub {

namespace state {

namespace {

constexpr std::string_view kDropsAll = "*";
constexpr std::string_view kMark = "ph.bare_value";  // see with_mark()

thread_local const detail::StateDoubts* doubts = nullptr;

std::string quoted_name(std::string_view name) { return "'" + storable_text(shortened(name)) + "'"; }

/// Empty: it has a value for each field.
std::string_view missing_field(const Object& stored, const Shape& record) {
  auto rest = record.fields;
  for (const auto part : record.parts)
    if (const auto name = detail::take_field_name(rest);
        part().kind != Shape::Kind::removed && field_in(stored, record, name) == nullptr)
      return name;
  return {};
}

void pack_reviewed(msgpack::packer<Sink>& out, const Object& stored, ShapeOf of) {
  const auto shape = value_shape(of);
  if (stored.type == msgpack::type::ARRAY && !shape.parts.empty()) {
    const auto& array = stored.via.array;
    out.pack_array(array.size);
    for (std::uint32_t at = 0; at < array.size; ++at)
      pack_reviewed(out, array.ptr[at], shape_of_element(shape, array, at));
    return;
  }
  if (stored.type != msgpack::type::MAP || shape.parts.empty()) return static_cast<void>(out.pack(stored));
  const auto is_unknown = [&](const msgpack::object_kv& pair) {
    return shape_at_key(shape, pair.key) == nullptr;
  };
  const auto is_kept = [&](const msgpack::object_kv& pair) {
    const auto name = name_in(pair.key);
    return !is_unknown(pair) || (name != kMark && !detail::has_field(shape.dropped, name));
  };
  const auto& map = stored.via.map;
  const auto* stray =
      std::find_if(begin(map), end(map), [&](const auto& one) { return is_unknown(one) && is_kept(one); });
  if (stray != end(map) && doubts != nullptr)
    if (const auto missing = missing_field(stored, shape); !missing.empty())
      doubts->report(
          shape.name,
          fmt::format("a stored {} has the unknown field {} and lacks '{}', which starts from its "
                      "default; if the field was renamed, add ph_renamed, or else name it in ph_dropped",
                      shape.name, quoted_name(name_in(stray->key)), missing));
  out.pack_map(static_cast<std::uint32_t>(std::count_if(begin(map), end(map), is_kept)));
  for (const auto& pair : map)
    if (is_kept(pair)) pack_reviewed(out.pack(pair.key), pair.val, shape_at_key(shape, pair.key));
}

/// The usual case, which needs no decoding.
bool begins_with_first_field(std::string_view stored, const Shape& record) {
  constexpr unsigned char kShortText = 0xa0;
  const auto name = detail::field_name(record.fields, 0);
  return stored.size() > 1 && (static_cast<unsigned char>(stored[0]) & 0xf0U) == 0x80U &&
         static_cast<unsigned char>(stored[1]) == kShortText + name.size() &&
         stored.substr(2).starts_with(name);
}

/// Whether a map must have the fields of a struct to be taken for it.
enum class Names : bool { ignored, compared };

bool may_be(const Object& value, ShapeOf of, Names names = Names::ignored);

bool map_may_be(const msgpack::object_map& map, const Shape& shape, Names names) {
  if (shape.kind != Shape::Kind::map && shape.kind != Shape::Kind::record) return false;
  if (shape.kind == Shape::Kind::record && names == Names::ignored) return true;
  const auto is_known = [&](const auto& pair) { return shape_at_key(shape, pair.key) != nullptr; };
  const auto fits = [&](const auto& pair) { return may_be(pair.val, shape_at_key(shape, pair.key), names); };
  return map.size == 0 ||
         (std::any_of(begin(map), end(map), is_known) && std::all_of(begin(map), end(map), fits));
}

/// By its structure alone.
bool may_be(const Object& value, ShapeOf of, Names names) {
  using Kind = Shape::Kind;
  const auto shape = value_shape(of);
  if (shape.kind == Kind::any || shape.kind == Kind::removed) return true;
  if (value.is_nil()) return of().kind == Kind::optional;
  if (value.type == msgpack::type::MAP) return map_may_be(value.via.map, shape, names);
  const bool is_text = value.type == msgpack::type::STR || value.type == msgpack::type::BIN;
  if (value.type != msgpack::type::ARRAY)
    return shape.kind < Kind::list &&
           (shape.kind == Kind::enumeration || is_text == (shape.kind == Kind::text));
  const auto& array = value.via.array;
  if (shape.kind == Kind::map) return array.size == 2 && name_in(array.ptr[0]) == detail::kTableLabel;
  if (shape.kind < Kind::list || (shape.kind == Kind::record && array.size == 0)) return false;
  for (std::uint32_t at = 0; at < array.size; ++at)
    if (!may_be(array.ptr[at], shape_of_element(shape, array, at), names)) return false;
  return true;
}

/// Of a map that has the name of the bare value as a key. If both readings fit, it is the struct.
bool is_bare_despite_key(const Object& stored, ShapeOf of, ShapeOf field) {
  const auto record = value_shape(of);
  const auto& map = stored.via.map;
  const auto is_mark = [](const auto& pair) { return name_in(pair.key) == kMark; };
  if (std::any_of(begin(map), end(map), is_mark) || !may_be(stored, field, Names::compared)) return false;
  if (!may_be(stored, of, Names::compared)) return true;
  const auto is_stray = [&](const auto& pair) {
    return shape_at_key(record, pair.key) == nullptr && !detail::has_field(record.dropped, name_in(pair.key));
  };
  if (doubts != nullptr && std::any_of(begin(map), end(map), is_stray))
    doubts->report(
        record.name,
        fmt::format(
            "a stored map is loaded as {}, because it has the key '{}', though it may be a bare value",
            record.name, record.bare_value));
  return false;
}

/// A struct that moved before its class declared the bare value has no names.
bool is_bare_value(const Object& stored, ShapeOf of) {
  const auto record = value_shape(of);
  const auto field = record.parts[field_index(record, record.bare_value)];
  if (stored.type != msgpack::type::MAP) return may_be(stored, field) || !may_be(stored, of);
  if (field_in(stored, record, record.bare_value) != nullptr) return is_bare_despite_key(stored, of, field);
  const auto* known = std::find_if(begin(stored.via.map), end(stored.via.map), [&](const auto& pair) {
    return shape_at_key(record, pair.key) != nullptr;
  });
  if (known == end(stored.via.map)) return true;
  const bool fits_field = may_be(stored, field);
  if (fits_field && doubts != nullptr)
    doubts->report(record.name,
                   fmt::format("a stored map is loaded into '{}' as a bare value, though {} is a field of {}",
                               record.bare_value, quoted_name(name_in(known->key)), record.name));
  return fits_field;
}

/// Only a map of maps or of structs could read a struct that has such a map as a field.
bool needs_mark(const Shape& record) {
  if (record.bare_value.empty()) return false;
  const auto field = value_shape(record.parts[field_index(record, record.bare_value)]);
  if (field.kind != Shape::Kind::map) return false;
  const auto value = value_shape(field.parts[1]).kind;
  return value == Shape::Kind::map || value == Shape::Kind::record;
}

void collect_tables(const Object& value, std::set<std::uint32_t>& tables) {
  if (value.type == msgpack::type::MAP)
    for (const auto& pair : value.via.map) collect_tables(pair.val, tables);
  if (value.type != msgpack::type::ARRAY) return;
  const auto& array = value.via.array;
  if (array.size == 2 && name_in(array.ptr[0]) == detail::kTableLabel &&
      array.ptr[1].type == msgpack::type::POSITIVE_INTEGER)
    tables.insert(static_cast<std::uint32_t>(array.ptr[1].via.u64));
  for (const auto& element : array) collect_tables(element, tables);
}

[[noreturn]] void refuse_state(std::string_view found, const Shape& record) {
  throw std::invalid_argument(
      fmt::format("the stored state has {}, and none of the fields of {} ({}); it is kept. To load it into a "
                  "field, declare ph_bare_value or ph_renamed; to discard it, ph_dropped",
                  found, record.name, record.fields));
}

bool is_array(std::string_view encoded) {
  const auto tag = encoded.empty() ? 0U : static_cast<unsigned char>(encoded[0]);
  return (tag & 0xf0U) == 0x90U || tag == 0xdcU || tag == 0xddU;
}

}  // namespace

Bytes reviewed(std::string_view stored, ShapeOf shape) {
  Sink sink;
  msgpack::packer<Sink> out(sink);
  pack_reviewed(out, detail::Unpacked(stored).get(), shape);
  return std::move(sink.out);
}

Bytes with_mark(Bytes saved, ShapeOf shape) {
  const auto record = value_shape(shape);
  if (!needs_mark(record)) return saved;
  const auto byte = [&](std::size_t at) -> std::uint32_t { return static_cast<unsigned char>(saved[at]); };
  const bool is_long = byte(0) == 0xdeU;
  if (!is_long && (byte(0) & 0xf0U) != 0x80U) return saved;  // an empty optional
  Sink header;
  msgpack::packer<Sink>(header).pack_map((is_long ? byte(1) << 8U | byte(2) : byte(0) & 0x0fU) + 1);
  saved.replace(0, is_long ? 3 : 1, header.out);
  Sink out{std::move(saved)};
  msgpack::packer<Sink>(out).pack(kMark).pack(record.bare_value);
  return std::move(out.out);
}

std::optional<Bytes> fit_stored_list(std::string_view stored, ShapeOf shape) {
  const auto record = value_shape(shape);
  if (record.kind != Shape::Kind::record || !record.bare_value.empty() || !is_array(stored))
    return std::nullopt;
  const auto size = detail::Unpacked(stored).get().via.array.size;
  if (size > record.parts.size() && record.dropped == kDropsAll) return Bytes("\x80");
  if (size > record.parts.size()) refuse_state(fmt::format("a list of {} values", size), record);
  if (size != 0 && doubts != nullptr && !detail::StateAccess::fit(shape, stored))
    doubts->report(
        {},
        "its stored state is a list, whose elements are loaded into the fields in their order; if the "
        "whole list belongs in one field, declare ph_bare_value");
  return std::nullopt;
}

std::set<std::uint32_t> dropped_tables(std::string_view stored, std::string_view loaded, ShapeOf shape) {
  std::set<std::uint32_t> all;
  std::set<std::uint32_t> kept;
  collect_tables(detail::Unpacked(stored).get(), all);
  const auto understood = reviewed(detail::StateAccess::fit(shape, loaded).value_or(Bytes(loaded)), shape);
  collect_tables(detail::Unpacked(understood).get(), kept);
  std::erase_if(all, [&](std::uint32_t table) { return kept.contains(table); });
  return all;
}

}  // namespace state

detail::StateDoubts::StateDoubts(Report to)
    : report(std::move(to)), outer_(std::exchange(state::doubts, this)) {}
detail::StateDoubts::~StateDoubts() { state::doubts = outer_; }

std::optional<Bytes> detail::StateAccess::fit(ShapeOf shape, std::string_view stored) {
  using namespace state;
  const auto record = value_shape(shape);
  if (record.kind != Shape::Kind::record || record.parts.empty()) return std::nullopt;
  if (record.bare_value.empty() && begins_with_first_field(stored, record)) return std::nullopt;
  if (is_array(stored) && !declares_former_state(record)) return std::nullopt;
  const Unpacked unpacked(stored);
  const auto& root = unpacked.get();
  if (root.is_nil() && shape().kind == Shape::Kind::optional) return std::nullopt;
  if (!record.bare_value.empty())
    return is_bare_value(root, shape) ? std::optional('\x81' + encode(record.bare_value) + Bytes(stored))
                                      : std::nullopt;
  if (root.type == msgpack::type::ARRAY && may_be(root, shape)) return std::nullopt;
  std::string found = "a bare value";
  if (root.type == msgpack::type::MAP) {
    const auto& map = root.via.map;
    const auto is_known = [&](const auto& pair) { return shape_at_key(record, pair.key) != nullptr; };
    const auto is_dropped = [&](const auto& pair) { return has_field(record.dropped, name_in(pair.key)); };
    const auto* stray = std::find_if_not(begin(map), end(map), is_dropped);
    if (stray == end(map) || std::any_of(begin(map), end(map), is_known)) return std::nullopt;
    found = stray->key.type == msgpack::type::STR ? quoted_name(name_in(stray->key)) : "a map";
  }
  if (record.dropped == kDropsAll) return Bytes("\x80");
  refuse_state(found, record);
}

}  // namespace processhub
