// What an older worker class does not know of a state, and how it stays in what that class saves.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "core/api/state/element_identity.hpp"
#include "core/api/state/field_review.hpp"
#include "processhub/detail/state_access.hpp"

namespace processhub {
namespace state {
namespace {

bool both_are(msgpack::type::object_type type, const Object& a, const Object& b) {
  return a.type == type && b.type == type;
}

const Object* find(const std::map<Bytes, const Object*>& keys, const Object& key) {
  const auto found = keys.find(text_of(key));
  return found == keys.end() ? nullptr : found->second;
}

std::map<Bytes, const Object*> keys_of(const Object& map) {
  std::map<Bytes, const Object*> out;
  for (const auto& pair : map.via.map) out.emplace(text_of(pair.key), &pair.val);
  return out;
}

/// How many fields the keys of a map have, at each depth. A struct in a key is always an array.
class KeyShape {
 public:
  void widen(const Object& key) {
    if (key.type != msgpack::type::ARRAY) return;
    fields_.resize(std::max<std::size_t>(fields_.size(), key.via.array.size));
    for (std::uint32_t i = 0; i < key.via.array.size; ++i) fields_[i].widen(key.via.array.ptr[i]);
  }
  /// The key without the fields that a newer class has added.
  Bytes known_part(const Object& key) const {
    Sink sink;
    msgpack::packer<Sink> out(sink);
    pack(out, key);
    return std::move(sink.out);
  }

 private:
  void pack(msgpack::packer<Sink>& out, const Object& key) const {
    if (key.type != msgpack::type::ARRAY) return static_cast<void>(out.pack(key));
    const auto size = std::min(key.via.array.size, static_cast<std::uint32_t>(fields_.size()));
    out.pack_array(size);
    for (std::uint32_t i = 0; i < size; ++i) fields_[i].pack(out, key.via.array.ptr[i]);
  }
  std::vector<KeyShape> fields_{};
};

bool has_newer_fields(std::string_view stored_key, std::string_view key) {
  if (stored_key.size() <= key.size()) return false;
  KeyShape shape;
  shape.widen(detail::Unpacked(key).get());
  return shape.known_part(detail::Unpacked(stored_key).get()) == key;
}

/// The pairs of a map as it came, by the key that the class has understood.
struct MatchedPairs {
  using Pairs = std::vector<const msgpack::object_kv*>;
  /// Of keys that differ only in newer fields, a map has understood the last, and a multimap all.
  struct OfKey {
    Pairs came{};
    Pairs understood{};
    bool is_older = false;      ///< the key came with fewer fields
    std::vector<Object> now{};  ///< the values
  };
  std::map<Bytes, OfKey> known{};
  Pairs unknown{};  ///< fields of a struct
};

/// `older`: pairs whose keys have equally many fields, and fewer than the class has.
void match_older_keys(const MatchedPairs::Pairs& older, MatchedPairs& matched) {
  KeyShape shape;
  std::map<Bytes, MatchedPairs::Pairs> by_key;
  for (const auto* pair : older) {
    shape.widen(pair->key);
    by_key[text_of(pair->key)].push_back(pair);
  }
  for (auto& [text, key] : matched.known) {
    if (!key.came.empty()) continue;
    key.came = std::exchange(by_key[shape.known_part(key.understood.front()->key)], {});
    key.is_older = true;
  }
}

MatchedPairs match_pairs(const Object& came, const Object& understood) {
  MatchedPairs out;
  KeyShape shape;
  for (const auto& pair : understood.via.map) {
    shape.widen(pair.key);
    out.known[text_of(pair.key)].understood.push_back(&pair);
  }
  std::map<std::uint32_t, MatchedPairs::Pairs, std::greater<>> older;  // by their number of fields
  for (const auto& pair : came.via.map) {
    if (const auto found = out.known.find(shape.known_part(pair.key)); found != out.known.end())
      found->second.came.push_back(&pair);
    else if (pair.key.type == msgpack::type::ARRAY)
      older[pair.key.via.array.size].push_back(&pair);
    else
      out.unknown.push_back(&pair);
  }
  for (const auto& [fields, pairs] : older) match_older_keys(pairs, out);
  return out;
}

bool is_table(const Object& object) {
  return object.type == msgpack::type::ARRAY && object.via.array.size == 2 &&
         object.via.array.ptr[0].type == msgpack::type::STR &&
         object.via.array.ptr[0].as<std::string_view>() == detail::kTableLabel;
}

/// Writes `stored`, but a struct that is an array there as it is in `named`. Release 0.1 stored structs as
/// arrays in most containers. An array with fields that the class does not know stays. A Table replaces
/// the map or table whose entries it has taken over, because they must not return when it is empty. True:
/// one was replaced.
bool pack_with_names(msgpack::packer<Sink>& out, const Object& stored, const Object& named) {
  bool added = false;
  if (is_table(named)) {
    added = stored.type == msgpack::type::MAP ? stored.via.map.size != 0 : stored != named;
    out.pack(added ? named : stored);
  } else if (stored.type == msgpack::type::ARRAY && named.type == msgpack::type::MAP) {
    added = stored.via.array.size <= named.via.map.size;
    out.pack(added ? named : stored);
  } else if (both_are(msgpack::type::ARRAY, stored, named) && stored.via.array.size == named.via.array.size) {
    out.pack_array(stored.via.array.size);
    for (std::uint32_t i = 0; i < stored.via.array.size; ++i)
      added |= pack_with_names(out, stored.via.array.ptr[i], named.via.array.ptr[i]);
  } else if (both_are(msgpack::type::MAP, stored, named)) {
    const auto keys = keys_of(named);
    out.pack_map(stored.via.map.size);
    for (const auto& pair : stored.via.map) {
      const auto* known = find(keys, pair.key);
      added |= pack_with_names(out.pack(pair.key), pair.val, known != nullptr ? *known : pair.val);
    }
  } else {
    out.pack(stored);
  }
  return added;
}

/// Nothing: no name is missing.
std::optional<Bytes> with_names(std::string_view stored, std::string_view named) {
  const detail::Unpacked before(stored);
  const detail::Unpacked after(named);
  Sink sink;
  msgpack::packer<Sink> out(sink);
  if (!pack_with_names(out, before.get(), after.get())) return std::nullopt;
  return std::move(sink.out);
}

std::multiset<Bytes> texts_of(const msgpack::object_array& list) {
  std::multiset<Bytes> out;
  for (const auto& element : list) out.insert(text_of(element));
  return out;
}

/// False for what is not in the same place: an unordered set has another order each time.
bool is_part(const Object& understood, const Object& came) {
  if (understood == came) return true;
  if (understood.type != came.type) return false;
  if (came.type == msgpack::type::MAP) {
    return std::ranges::all_of(match_pairs(came, understood).known, [](const auto& key) {
      const auto& pairs = key.second;
      return !pairs.came.empty() && !pairs.is_older &&
             is_part(pairs.understood.back()->val, pairs.came.back()->val);
    });
  }
  if (came.type != msgpack::type::ARRAY || understood.via.array.size > came.via.array.size) return false;
  return std::equal(begin(understood.via.array), end(understood.via.array), begin(came.via.array), is_part) ||
         (understood.via.array.size == came.via.array.size &&
          texts_of(understood.via.array) == texts_of(came.via.array));
}

/// Its two forms agree in all that both have. Either class may have fields that the other lacks.
bool is_same_element(const Object& understood, const Object& came) {
  if (understood.type != msgpack::type::MAP || came.type != msgpack::type::MAP)
    return is_part(understood, came);
  return std::ranges::all_of(match_pairs(came, understood).known, [](const auto& key) {
    const auto& pairs = key.second;
    return pairs.came.empty() || is_same_element(pairs.understood.back()->val, pairs.came.back()->val);
  });
}

/// Three versions of one value: as it `came`, what of that was `understood`, and what it is `now`. A struct
/// of which more came than was understood has fields that the class does not know; they are added to `now`.
class Completion {
 public:
  /// `is_same`: it is known to be the same value, whatever its `id` says.
  void value(const Object& came, const Object& understood, const Object& now, ShapeOf of,
             bool is_same = false) {
    if (now == understood) return add(came);
    if (came == understood || came.type != now.type || understood.type != now.type) return add(now);
    const auto shape = value_shape(of);
    if (is_replaced(understood, now, shape) && !(is_same && shape.kind == Shape::Kind::record))
      return add(now);
    if (now.type == msgpack::type::MAP) return map(came, understood, now, shape);
    if (now.type != msgpack::type::ARRAY) return add(now);
    // Without a shape, only further fields show that an array is a struct.
    const bool may_be_list =
        shape.kind == Shape::Kind::any && came.via.array.size == understood.via.array.size;
    if (shape.kind == Shape::Kind::list || may_be_list)
      return list(came.via.array, understood.via.array, now.via.array,
                  shape_of_element(shape, now.via.array, 0));
    fields(came.via.array, understood.via.array, now.via.array, shape);
  }
  Bytes take() { return std::move(sink_.out); }

 private:
  using Array = msgpack::object_array;
  /// Of a map. Without `understood`, it is written as it is.
  struct Pair {
    msgpack::object_kv written{};
    const Object* understood = nullptr;
    Object now{};
  };

  void add(const Object& object) { out_.pack(object); }

  void fields(const Array& came, const Array& understood, const Array& now, const Shape& shape) {
    const auto common = now.size == understood.size ? std::min(came.size, now.size) : 0;
    const auto size = now.size == understood.size ? std::max(came.size, now.size) : now.size;
    out_.pack_array(size);
    for (std::uint32_t i = 0; i < common; ++i)
      value(came.ptr[i], understood.ptr[i], now.ptr[i], shape_of_element(shape, now, i));
    for (auto i = common; i < size; ++i) add(i < now.size ? now.ptr[i] : came.ptr[i]);
  }

  /// A set may have merged elements, or have another order than it came in.
  void list(const Array& came, const Array& understood, const Array& now, ShapeOf element) {
    const auto from =
        came.size == understood.size
            ? origins({came.ptr, came.size}, {understood.ptr, understood.size}, {now.ptr, now.size}, element)
            : std::vector(now.size, kNewElement);
    out_.pack_array(now.size);
    for (std::uint32_t i = 0; i < now.size; ++i) {
      const auto at = from[i];
      if (at != kNewElement && is_same_element(understood.ptr[at], came.ptr[at]))
        value(came.ptr[at], understood.ptr[at], now.ptr[i], element);
      else
        add(now.ptr[i]);
    }
  }

  /// The values of one key of a multimap are like a list.
  static void add_pairs(const Object& key, const MatchedPairs::OfKey& of_key, ShapeOf shape,
                        std::vector<Pair>& pairs) {
    const auto hidden = of_key.came.size() - std::min(of_key.came.size(), of_key.understood.size());
    std::vector from(of_key.now.size(), kNewElement);
    if (!of_key.understood.empty() && of_key.came.size() >= of_key.understood.size()) {
      std::vector<Object> came;
      std::vector<Object> understood;
      for (std::size_t i = 0; i < hidden; ++i) pairs.push_back({*of_key.came[i]});
      for (auto i = hidden; i < of_key.came.size(); ++i) came.push_back(of_key.came[i]->val);
      for (const auto* pair : of_key.understood) understood.push_back(pair->val);
      from = understood.size() == 1 && from.size() == 1 ? std::vector{0U}
                                                        : origins(came, understood, of_key.now, shape);
    }
    for (std::size_t i = 0; i < from.size(); ++i) {
      const auto* was = from[i] != kNewElement ? of_key.came[hidden + from[i]] : nullptr;
      if (was == nullptr) pairs.push_back({{key, of_key.now[i]}});
      if (was != nullptr)
        pairs.push_back(
            {{of_key.is_older ? key : was->key, was->val}, &of_key.understood[from[i]]->val, of_key.now[i]});
    }
  }

  /// Of a map of the user's each key was understood; of a struct with names perhaps not.
  void map(const Object& came, const Object& understood, const Object& now, const Shape& shape) {
    auto matched = match_pairs(came, understood);
    std::vector<std::pair<const Object*, const MatchedPairs::OfKey*>> keys;
    for (const auto& pair : now.via.map) {
      auto& of_key = matched.known[text_of(pair.key)];
      if (of_key.now.empty()) keys.emplace_back(&pair.key, &of_key);
      of_key.now.push_back(pair.val);
    }
    std::vector<Pair> pairs;
    for (const auto& [key, of_key] : keys) add_pairs(*key, *of_key, shape_at_key(shape, *key), pairs);
    for (const auto* pair : matched.unknown) pairs.push_back({*pair});
    out_.pack_map(static_cast<std::uint32_t>(pairs.size()));
    for (const auto& [written, was, is] : pairs) {
      add(written.key);
      was != nullptr ? value(written.val, *was, is, shape_at_key(shape, written.key)) : add(written.val);
    }
  }

  Sink sink_{};
  msgpack::packer<Sink> out_{sink_};
};

Bytes completed(const Bytes& all, const Bytes& understood, const Bytes& saved, ShapeOf shape, bool is_root) {
  if (saved == understood) return all;
  if (all == understood) return saved;
  const detail::Unpacked came(all);
  const detail::Unpacked known(understood);
  const detail::Unpacked now(saved);
  Completion completion;
  completion.value(came.get(), known.get(), now.get(), shape, is_root);
  return completion.take();
}

Bytes with_all_fields(std::string_view stored, std::string_view understood, ShapeOf shape) {
  auto all = reviewed(stored, shape);
  return with_names(all, understood).value_or(std::move(all));
}

/// Of the first struct in it. Nothing: it has none.
std::optional<bool> is_named(const Object& value, ShapeOf of) {
  const auto shape = value_shape(of);
  if (value.is_nil() || shape.parts.empty()) return std::nullopt;
  if (shape.kind == Shape::Kind::record) return value.type == msgpack::type::MAP;
  for (std::uint32_t i = 0; value.type == msgpack::type::MAP && i < value.via.map.size; ++i)
    if (const auto named = is_named(value.via.map.ptr[i].val, shape_at_key(shape, {}))) return named;
  for (std::uint32_t i = 0; value.type == msgpack::type::ARRAY && i < value.via.array.size; ++i)
    if (const auto named = is_named(value.via.array.ptr[i], shape_of_element(shape, value.via.array, i)))
      return named;
  return std::nullopt;
}

}  // namespace
}  // namespace state

void detail::StateAccess::loaded(Worker& worker, ShapeOf shape, std::string_view came, Bytes understood,
                                 std::unique_ptr<const Bytes> borrowed) {
  worker.newer_ = nullptr;
  if (came == understood && !borrowed) return;
  auto all = state::with_all_fields(came, understood, shape);
  if (all == understood && !borrowed) return;
  worker.newer_ = std::make_unique<NewerState>(
      NewerState{std::move(all), std::move(understood), has_names(shape, came), std::move(borrowed)});
}

bool detail::StateAccess::gains_names(std::string_view stored, std::string_view now) {
  return stored != now && state::with_names(stored, now).has_value();
}

bool detail::StateAccess::has_names(ShapeOf shape, std::string_view stored) {
  const auto tag = stored.empty() ? 0U : static_cast<unsigned char>(stored.front());
  const bool is_map = (tag & 0xf0U) == 0x80U || tag == 0xdeU || tag == 0xdfU;
  const auto root = state::value_shape(shape);
  if (root.kind == Shape::Kind::record || root.parts.empty()) return is_map;
  return state::is_named(Unpacked(stored).get(), shape).value_or(is_map);
}

Bytes detail::StateAccess::complete(Worker& worker, ShapeOf shape, Bytes saved) {
  auto* newer = worker.newer_.get();
  if (newer == nullptr || !newer->is_named) return state::with_mark(std::move(saved), shape);
  newer->all = state::completed(newer->all, newer->understood, saved, shape, true);
  newer->understood = std::move(saved);
  return state::with_mark(newer->all, shape);
}

bool detail::NewerEntries::add(Row row) {
  const bool is_same_key = row.stored_key == row.key;
  if (is_same_key && row.stored_value == row.value) return true;
  const bool is_newer_key = state::has_newer_fields(row.stored_key, row.key);
  auto all = state::with_all_fields(row.stored_value, row.value, shape_);
  // An entry of an older class has nothing to keep, and would take three times its memory.
  if (is_newer_key || !state::is_part(Unpacked(all).get(), Unpacked(row.value).get()))
    entries_[row.key] = {{{is_newer_key ? Bytes(row.stored_key) : row.key, std::move(all)}},
                         std::move(row.value)};
  return is_same_key || is_newer_key;
}

bool detail::NewerEntries::add_equivalent(Row row, const Bytes& key, Bytes value) {
  if (!state::has_newer_fields(row.stored_key, row.key)) return false;
  auto& entry = entries_[key];
  if (entry.rows.empty()) entry.rows.push_back({key, std::move(value)});
  entry.rows.push_back({Bytes(row.stored_key), state::with_all_fields(row.stored_value, row.value, shape_)});
  entry.understood = std::move(row.value);
  return true;
}

std::vector<detail::NewerEntries::Stored> detail::NewerEntries::rows_of(Bytes key,
                                                                        std::optional<Bytes> value) const {
  const auto found = entries_.find(key);
  if (found == entries_.end()) return {{std::move(key), std::move(value)}};
  auto rows = found->second.rows;
  if (value)
    rows.back().value = state::completed(*rows.back().value, found->second.understood, *value, shape_, false);
  for (auto& row : rows)
    if (!value) row.value.reset();
  return rows;
}

void detail::NewerEntries::write(TableStorage& storage, std::uint32_t table, Bytes key,
                                 std::optional<Bytes> value) {
  const auto found = entries_.find(key);
  if (found == entries_.end()) return storage.write(table, std::move(key), std::move(value));
  auto rows = rows_of(std::move(key), value);
  for (const auto& row : rows) storage.write(table, row.key, row.value);
  if (value)
    found->second = {std::move(rows), std::move(*value)};
  else
    entries_.erase(found);
}

void detail::NewerEntries::keep_only(const std::set<Bytes>& keys) {
  std::erase_if(entries_, [&](const auto& entry) { return !keys.contains(entry.first); });
}

}  // namespace processhub
