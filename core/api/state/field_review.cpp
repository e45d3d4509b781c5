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
    return !is_unknown(pair) || !detail::has_field(shape.dropped, name_in(pair.key));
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

/// A struct that moved before its class declared the bare value has no names.
bool is_bare_value(const Object& stored, const Shape& record) {
  if (stored.type == msgpack::type::MAP) return field_in(stored, record, record.bare_value) == nullptr;
  if (stored.type != msgpack::type::ARRAY) return true;
  const auto field = value_shape(record.parts[field_index(record, record.bare_value)]);
  if (field.kind == Shape::Kind::map)
    return stored.via.array.size == 2 && name_in(stored.via.array.ptr[0]) == detail::kTableLabel;
  return field.kind == Shape::Kind::any || !field.parts.empty();
}

}  // namespace

Bytes reviewed(std::string_view stored, ShapeOf shape) {
  Sink sink;
  msgpack::packer<Sink> out(sink);
  pack_reviewed(out, detail::Unpacked(stored).get(), shape);
  return std::move(sink.out);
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
  const auto tag = stored.empty() ? 0U : static_cast<unsigned char>(stored[0]);
  const bool is_array = (tag & 0xf0U) == 0x90U || tag == 0xdcU || tag == 0xddU;
  if (is_array && !declares_former_state(record)) return std::nullopt;
  const Unpacked unpacked(stored);
  const auto& root = unpacked.get();
  if (root.is_nil() && shape().kind == Shape::Kind::optional) return std::nullopt;
  if (!record.bare_value.empty())
    return is_bare_value(root, record) ? std::optional('\x81' + encode(record.bare_value) + Bytes(stored))
                                       : std::nullopt;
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
  throw std::invalid_argument(
      fmt::format("the stored state has {}, and none of the fields of {} ({}); it is kept. To load it into a "
                  "field, declare ph_bare_value or ph_renamed; to discard it, ph_dropped",
                  found, record.name, record.fields));
}

}  // namespace processhub
