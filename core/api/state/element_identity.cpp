#include "core/api/state/element_identity.hpp"

#include <algorithm>
#include <map>

namespace processhub::state {

namespace {

constexpr std::size_t kFewAppended = 8;
constexpr char kById = 'i';
constexpr char kByLabel = 'l';

/// The indexes of the elements that have something in common.
struct Group {
  std::vector<std::uint32_t> before{};
  std::vector<std::uint32_t> now{};
};
using Groups = std::map<Bytes, Group>;

template <class KeyOf>
Groups group_by(std::span<const Object> before, std::span<const Object> now, KeyOf key_of) {
  Groups groups;
  for (std::uint32_t at = 0; at < before.size(); ++at) groups[key_of(before[at])].before.push_back(at);
  for (std::uint32_t at = 0; at < now.size(); ++at) groups[key_of(now[at])].now.push_back(at);
  return groups;
}

bool is_unset(const Object& value) {
  return value.is_nil() || (value.type == msgpack::type::STR && value.via.str.size == 0);
}

/// The `id` of an element, or else its first field if that is a text. Empty: it has neither.
Bytes identity_of(const Object& element, ShapeOf of) {
  const auto shape = value_shape(of);
  if (shape.kind == Shape::Kind::variant && element.type == msgpack::type::ARRAY) {
    const auto& pair = element.via.array;
    const auto inner = identity_of(pair.ptr[1], shape_of_element(shape, pair, 1));
    return inner.empty() ? inner : inner + text_of(pair.ptr[0]);
  }
  if (const auto* id = field_in(element, shape, "id")) return is_unset(*id) ? Bytes() : kById + text_of(*id);
  const auto* first = field_in(element, shape, detail::field_name(shape.fields, 0));
  return first == nullptr || name_in(*first).empty() ? Bytes() : kByLabel + text_of(*first);
}

/// The unchanged elements are in their earlier order.
bool keeps_order(const Groups& by_content, std::size_t size) {
  std::vector<const Group*> group_at(size);
  for (const auto& [content, group] : by_content)
    for (const auto at : group.now) group_at[at] = &group;
  std::uint32_t next = 0;
  for (const auto* group : group_at) {
    if (group->before.empty()) continue;
    const auto found = std::ranges::lower_bound(group->before, next);
    if (found == group->before.end()) return false;
    next = *found + 1;
  }
  return true;
}

}  // namespace

std::vector<std::uint32_t> origins(std::span<const Object> stored, std::span<const Object> before,
                                   std::span<const Object> now, ShapeOf element) {
  std::vector<std::uint32_t> from(now.size(), kNewElement);
  // The usual case. An equal element may as well have been inserted at the front.
  const auto is_new = [&](const Object& one) { return std::ranges::find(before, one) == before.end(); };
  if (now.size() >= before.size() && now.size() - before.size() <= kFewAppended &&
      std::ranges::equal(before, now.first(before.size())) &&
      std::ranges::all_of(now.subspan(before.size()), is_new)) {
    for (std::uint32_t at = 0; at < before.size(); ++at) from[at] = at;
    return from;
  }
  const auto by_content = group_by(before, now, text_of);
  const bool is_ordered = keeps_order(by_content, now.size());
  for (const auto& [content, group] : by_content) {
    // Elements that look alike may differ in their unknown fields.
    const auto is_like_first = [&, &all = group.before](std::uint32_t at) {
      return stored[at] == stored[all[0]];
    };
    if (group.now.size() > group.before.size()) continue;
    if ((is_ordered && group.now.size() == group.before.size()) ||
        std::ranges::all_of(group.before, is_like_first))
      for (std::size_t n = 0; n < group.now.size(); ++n) from[group.now[n]] = group.before[n];
  }
  if (std::ranges::count(from, kNewElement) == 0) return from;
  const auto by_identity =
      group_by(before, now, [&](const Object& one) { return identity_of(one, element); });
  for (const auto& [identity, group] : by_identity) {
    if (identity.empty() || group.before.size() != 1 || group.now.size() != 1) continue;
    // A text may only describe the element: a queue can lose an order of "ada", and gain another.
    if (identity[0] == kById || group.before == group.now) from[group.now[0]] = group.before[0];
  }
  return from;
}

bool is_replaced(const Object& before, const Object& now, const Shape& shape) {
  if (shape.kind == Shape::Kind::variant && before.type == msgpack::type::ARRAY && now.type == before.type)
    return before.via.array.ptr[0] != now.via.array.ptr[0];
  const auto* was = field_in(before, shape, "id");
  const auto* is = field_in(now, shape, "id");
  return was != nullptr && is != nullptr && *was != *is && !is_unset(*was) && *was != Object(0);
}

}  // namespace processhub::state
