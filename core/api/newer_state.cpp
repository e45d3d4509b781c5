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

#include "processhub/detail/table_storage.hpp"
#include "processhub/message.hpp"
#include "processhub/worker.hpp"

namespace processhub {
namespace {

using Object = msgpack::object;
struct Sink {
  Bytes out{};
  void write(const char* data, std::size_t size) { out.append(data, size); }
};

Bytes text_of(const Object& object) {
  Sink sink;
  msgpack::pack(sink, object);
  return std::move(sink.out);
}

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
    bool is_older = false;  ///< the key came with fewer fields
    std::size_t used = 0;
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

/// Three versions of one value: as it `came`, what of that was `understood`, and what it is `now`. A struct
/// of which more came than was understood has fields that the class does not know; they are added to `now`.
class Completion {
 public:
  void value(const Object& came, const Object& understood, const Object& now) {
    if (now == understood) return add(came);
    if (came == understood) return add(now);
    if (are(msgpack::type::ARRAY, came, understood, now)) return array(came, understood, now);
    if (are(msgpack::type::MAP, came, understood, now)) return map(came, understood, now);
    add(now);
  }
  Bytes take() { return std::move(sink_.out); }

 private:
  static constexpr std::uint32_t kNone = UINT32_MAX;

  static bool are(msgpack::type::object_type type, const Object& a, const Object& b, const Object& c) {
    return a.type == type && b.type == type && c.type == type;
  }
  void add(const Object& object) { out_.pack(object); }

  void array(const Object& came, const Object& understood, const Object& now) {
    const auto all = came.via.array.size;
    const auto known = understood.via.array.size;
    const auto size = now.via.array.size;
    if (all < known || (all > known && size != known)) return add(now);
    out_.pack_array(size + (all - known));
    if (all == known) return elements(came, understood, now);
    for (std::uint32_t i = 0; i < size; ++i)
      value(came.via.array.ptr[i], understood.via.array.ptr[i], now.via.array.ptr[i]);
    for (auto i = known; i < all; ++i) add(came.via.array.ptr[i]);
  }

  /// A list, or a struct of which all is known.
  void elements(const Object& came, const Object& understood, const Object& now) {
    const auto from = origins(understood, now);
    for (std::uint32_t i = 0; i < now.via.array.size; ++i) {
      const auto at = from[i];
      const bool is_known = at != kNone && is_part(understood.via.array.ptr[at], came.via.array.ptr[at]);
      if (is_known)
        value(came.via.array.ptr[at], understood.via.array.ptr[at], now.via.array.ptr[i]);
      else
        add(now.via.array.ptr[i]);
    }
  }

  /// Which element each one was. One that is as it was is found wherever it is now. One that is not was the
  /// one in its place, unless some have gone: then nobody can say, and nothing is made up.
  static std::vector<std::uint32_t> origins(const Object& before, const Object& now) {
    const auto& old = before.via.array;
    const auto& list = now.via.array;
    std::vector<std::uint32_t> from(list.size, kNone);
    std::vector<bool> found(old.size, false);
    for (std::uint32_t i = 0; i < std::min(old.size, list.size); ++i) {
      if (!(list.ptr[i] == old.ptr[i])) continue;
      from[i] = i;
      found[i] = true;
    }
    std::multimap<Bytes, std::uint32_t> moved;
    for (std::uint32_t i = 0; i < old.size; ++i)
      if (!found[i]) moved.emplace(text_of(old.ptr[i]), i);
    std::uint32_t strange = 0;
    for (std::uint32_t i = 0; i < list.size; ++i) {
      if (from[i] != kNone) continue;
      const auto match = moved.empty() ? moved.end() : moved.find(text_of(list.ptr[i]));
      if (match == moved.end()) {
        ++strange;
        continue;
      }
      from[i] = match->second;
      found[match->second] = true;
      moved.erase(match);
    }
    if (moved.size() > strange) return from;
    for (std::uint32_t i = 0; i < std::min(old.size, list.size); ++i)
      if (from[i] == kNone && !found[i]) from[i] = i;
    return from;
  }

  /// Of a map of the user's each key was understood; of a struct with names perhaps not.
  void map(const Object& came, const Object& understood, const Object& now) {
    struct Pair {
      msgpack::object_kv written{};
      const Object* understood = nullptr;  ///< null: it is written as it is
      const Object* now = nullptr;
    };
    auto matched = match_pairs(came, understood);
    std::vector<Pair> pairs;
    for (const auto& pair : now.via.map) {
      auto& key = matched.known[text_of(pair.key)];
      if (key.used >= key.understood.size() || key.came.size() < key.understood.size()) {
        pairs.push_back({pair});
        continue;
      }
      const auto hidden = key.came.size() - key.understood.size();
      for (std::size_t i = 0; key.used == 0 && i < hidden; ++i) pairs.push_back({*key.came[i]});
      const auto& was = *key.came[hidden + key.used];
      pairs.push_back(
          {{key.is_older ? pair.key : was.key, was.val}, &key.understood[key.used]->val, &pair.val});
      ++key.used;
    }
    for (const auto* pair : matched.unknown) pairs.push_back({*pair});
    out_.pack_map(static_cast<std::uint32_t>(pairs.size()));
    for (const auto& pair : pairs) {
      add(pair.written.key);
      pair.understood != nullptr ? value(pair.written.val, *pair.understood, *pair.now)
                                 : add(pair.written.val);
    }
  }

  Sink sink_{};
  msgpack::packer<Sink> out_{sink_};
};

Bytes completed(const Bytes& all, const Bytes& understood, Bytes saved) {
  if (saved == understood) return all;
  if (all == understood) return saved;
  const detail::Unpacked came(all);
  const detail::Unpacked known(understood);
  const detail::Unpacked now(saved);
  Completion completion;
  completion.value(came.get(), known.get(), now.get());
  return completion.take();
}

}  // namespace

void detail::StateAccess::loaded(Worker& worker, std::string_view came, Bytes understood,
                                 std::unique_ptr<const Bytes> borrowed) {
  worker.newer_ = nullptr;
  if (came == understood && !borrowed) return;
  auto all = with_names(came, understood).value_or(Bytes(came));
  if (all == understood && !borrowed) return;
  worker.newer_ = std::make_unique<const NewerState>(
      NewerState{std::move(all), std::move(understood), std::move(borrowed)});
}

bool detail::StateAccess::gains_names(std::string_view stored, std::string_view now) {
  return stored != now && with_names(stored, now).has_value();
}

bool detail::StateAccess::has_names(std::string_view state) {
  if (state.empty()) return false;
  const auto tag = static_cast<unsigned char>(state.front());
  return (tag & 0xf0U) == 0x80U || tag == 0xdeU || tag == 0xdfU;
}

Bytes detail::StateAccess::complete(const Worker& worker, Bytes saved) {
  if (!worker.newer_) return saved;
  return completed(worker.newer_->all, worker.newer_->understood, std::move(saved));
}

bool detail::NewerEntries::add(Row row) {
  const bool is_same_key = row.stored_key == row.key;
  if (is_same_key && row.stored_value == row.value) return true;
  const bool is_newer_key = has_newer_fields(row.stored_key, row.key);
  auto all = with_names(row.stored_value, row.value).value_or(Bytes(row.stored_value));
  // An entry of an older class has nothing to keep, and would take three times its memory.
  if (is_newer_key || !is_part(Unpacked(all).get(), Unpacked(row.value).get()))
    entries_[row.key] = {{{is_newer_key ? Bytes(row.stored_key) : row.key, std::move(all)}},
                         std::move(row.value)};
  return is_same_key || is_newer_key;
}

bool detail::NewerEntries::add_equivalent(Row row, const Bytes& key, Bytes value) {
  if (!has_newer_fields(row.stored_key, row.key)) return false;
  auto& entry = entries_[key];
  if (entry.rows.empty()) entry.rows.push_back({key, std::move(value)});
  entry.rows.push_back(
      {Bytes(row.stored_key), with_names(row.stored_value, row.value).value_or(Bytes(row.stored_value))});
  entry.understood = std::move(row.value);
  return true;
}

void detail::NewerEntries::write(TableStorage& storage, std::uint32_t table, Bytes key,
                                 std::optional<Bytes> value) const {
  const auto found = entries_.find(key);
  if (found == entries_.end()) return storage.write(table, std::move(key), std::move(value));
  const auto& [rows, understood] = found->second;
  for (std::size_t i = 0; i + 1 < rows.size(); ++i)
    storage.write(table, rows[i].key, value ? std::optional(rows[i].value) : std::nullopt);
  if (value) value = completed(rows.back().value, understood, std::move(*value));
  storage.write(table, rows.back().key, std::move(value));
}

}  // namespace processhub
