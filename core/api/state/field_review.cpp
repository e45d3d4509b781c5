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

std::string quoted_name(std::string_view name) { return "'" + storable_text(shortened(name)) + "'"; }

/// Whether a map must have the fields of a struct to be taken for it.
enum class Names : bool { ignored, compared };

bool may_be(const Object& value, ShapeOf of, Names names = Names::ignored);

/// A struct may have lost one field and gained another. So a field looks renamed only if its value fits.
void refuse_if_renamed(const Object& stored, const Shape& record, const msgpack::object_kv& unknown) {
  auto rest = record.fields;
  for (const auto part : record.parts)
    if (const auto name = detail::take_field_name(rest); part().kind != Shape::Kind::removed &&
                                                         field_in(stored, record, name) == nullptr &&
                                                         may_be(unknown.val, part))
      throw std::invalid_argument(fmt::format(
          "a stored {} has the unknown field {} and lacks '{}'; the state is kept. If the field was renamed, "
          "declare that in ph_renamed; if it was deleted, name it in ph_dropped",
          record.name, quoted_name(name_in(unknown.key)), name));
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
  for (const auto& pair : map)
    if (shape.kind == Shape::Kind::record && is_unknown(pair) && is_kept(pair))
      refuse_if_renamed(stored, shape, pair);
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

bool scalar_may_be(const Object& value, Shape::Kind kind) {
  using Kind = Shape::Kind;
  using namespace msgpack::type;
  if (value.type == STR || value.type == BIN) return kind == Kind::text || kind == Kind::enumeration;
  if (value.type == BOOLEAN) return kind == Kind::boolean;
  const bool is_whole = value.type == POSITIVE_INTEGER || value.type == NEGATIVE_INTEGER;
  return kind == Kind::number ||
         (is_whole && (kind == Kind::integer || kind == Kind::natural || kind == Kind::enumeration));
}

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
  if (value.type != msgpack::type::ARRAY) return scalar_may_be(value, shape.kind);
  const auto& array = value.via.array;
  if (shape.kind == Kind::map) return array.size == 2 && name_in(array.ptr[0]) == detail::kTableLabel;
  if (shape.kind < Kind::list || (shape.kind == Kind::record && array.size == 0)) return false;
  for (std::uint32_t at = 0; at < array.size; ++at)
    if (!may_be(array.ptr[at], shape_of_element(shape, array, at), names)) return false;
  return true;
}

/// Of a map that has the name of the bare value as a key. If both readings fit, it is the struct, unless it
/// has other keys.
bool is_bare_despite_key(const Object& stored, ShapeOf of, ShapeOf field) {
  const auto record = value_shape(of);
  const auto& map = stored.via.map;
  const auto is_mark = [](const auto& pair) { return name_in(pair.key) == kMark; };
  if (std::any_of(begin(map), end(map), is_mark) || !may_be(stored, field, Names::compared)) return false;
  if (!may_be(stored, of, Names::compared)) return true;
  const auto is_stray = [&](const auto& pair) {
    return shape_at_key(record, pair.key) == nullptr && !detail::has_field(record.dropped, name_in(pair.key));
  };
  if (const auto* stray = std::find_if(begin(map), end(map), is_stray); stray != end(map))
    throw std::invalid_argument(fmt::format(
        "a stored map has the keys '{0}' and {1}, so it may be a {2} or its bare value; the state is kept. "
        "If it "
        "is a {2}, name {1} in ph_dropped; otherwise give the field in ph_bare_value another name",
        record.bare_value, quoted_name(name_in(stray->key)), record.name));
  return false;
}

/// Every struct of a class with ph_bare_value has that field, so a map without it is the bare value if it
/// fits.
bool is_bare_value(const Object& stored, ShapeOf of) {
  const auto record = value_shape(of);
  const auto field = record.parts[field_index(record, record.bare_value)];
  if (stored.type != msgpack::type::MAP) return may_be(stored, field) || !may_be(stored, of);
  if (field_in(stored, record, record.bare_value) != nullptr) return is_bare_despite_key(stored, of, field);
  const auto* known = std::find_if(begin(stored.via.map), end(stored.via.map), [&](const auto& pair) {
    return shape_at_key(record, pair.key) != nullptr;
  });
  return known == end(stored.via.map) || may_be(stored, field);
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

/// A list is a bare value, or a struct without names, as release 0.1 has stored and 0.5 has moved it. Only
/// one element for each field shows which. Nothing: the class can read the list as it is.
std::optional<Bytes> fit_list(const Object& list, ShapeOf of) {
  const auto record = value_shape(of);
  const auto size = list.via.array.size;
  const bool is_struct = size == record.parts.size() || (size < record.parts.size() && record.is_by_position);
  if (is_struct && may_be(list, of)) return std::nullopt;
  if (record.dropped == kDropsAll) return Bytes("\x80");
  if (size == 0) return std::nullopt;
  if (size >= record.parts.size()) refuse_state(fmt::format("a list of {} values", size), record);
  throw std::invalid_argument(
      fmt::format("the stored state is a list of {} values, and {} has {} fields ({}); it is kept. If the "
                  "list belongs in one "
                  "field, declare ph_bare_value; if its elements are the first fields, ph_by_position",
                  size, record.name, record.parts.size(), record.fields));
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

std::set<std::uint32_t> dropped_tables(std::string_view stored, ShapeOf shape) {
  std::set<std::uint32_t> all;
  std::set<std::uint32_t> kept;
  collect_tables(detail::Unpacked(stored).get(), all);
  const auto understood = reviewed(detail::StateAccess::fit(shape, stored).value_or(Bytes(stored)), shape);
  collect_tables(detail::Unpacked(understood).get(), kept);
  std::erase_if(all, [&](std::uint32_t table) { return kept.contains(table); });
  return all;
}

}  // namespace state

void detail::StateAccess::review(ShapeOf shape, std::string_view fitted) { state::reviewed(fitted, shape); }

std::optional<Bytes> detail::StateAccess::fit(ShapeOf shape, std::string_view stored) {
  using namespace state;
  const auto record = value_shape(shape);
  if (record.kind != Shape::Kind::record || record.parts.empty()) return std::nullopt;
  if (record.bare_value.empty() && begins_with_first_field(stored, record)) return std::nullopt;
  const Unpacked unpacked(stored);
  const auto& root = unpacked.get();
  if (root.is_nil() && shape().kind == Shape::Kind::optional) return std::nullopt;
  if (!record.bare_value.empty() && is_bare_value(root, shape))
    return '\x81' + encode(record.bare_value) + Bytes(stored);
  if (root.type == msgpack::type::ARRAY) return fit_list(root, shape);
  if (!record.bare_value.empty()) return std::nullopt;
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
