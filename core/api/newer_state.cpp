// What an older worker class does not know of a state, and how it stays in what that class saves.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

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

/// Writes `stored`, but a struct that is an array there as it is in `named`. Release 0.1 stored structs as
/// arrays in most containers. An array with fields that the class does not know stays. True: one was
/// replaced.
bool pack_with_names(msgpack::packer<Sink>& out, const Object& stored, const Object& named) {
  bool added = false;
  if (stored.type == msgpack::type::ARRAY && named.type == msgpack::type::MAP) {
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

  /// False for what is not in the same place: an unordered set has another order each time.
  static bool is_part(const Object& understood, const Object& came) {
    if (understood == came) return true;
    if (understood.type != came.type) return false;
    if (came.type == msgpack::type::MAP) {
      const auto all = keys_of(came);
      return std::all_of(begin(understood.via.map), end(understood.via.map), [&](const auto& pair) {
        const auto was = all.find(text_of(pair.key));
        return was != all.end() && is_part(pair.val, *was->second);
      });
    }
    if (came.type != msgpack::type::ARRAY || understood.via.array.size > came.via.array.size) return false;
    return std::equal(begin(understood.via.array), end(understood.via.array), begin(came.via.array),
                      is_part) ||
           (understood.via.array.size == came.via.array.size &&
            texts_of(understood.via.array) == texts_of(came.via.array));
  }
  static std::multiset<Bytes> texts_of(const msgpack::object_array& list) {
    std::multiset<Bytes> out;
    for (const auto& element : list) out.insert(text_of(element));
    return out;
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
    const auto all = keys_of(came);
    const auto known = keys_of(understood);
    std::vector<const msgpack::object_kv*> unknown;
    for (std::uint32_t i = 0; i < came.via.map.size; ++i)
      if (!known.contains(text_of(came.via.map.ptr[i].key))) unknown.push_back(&came.via.map.ptr[i]);
    out_.pack_map(now.via.map.size + static_cast<std::uint32_t>(unknown.size()));
    for (std::uint32_t i = 0; i < now.via.map.size; ++i) {
      const auto& pair = now.via.map.ptr[i];
      add(pair.key);
      const auto key = text_of(pair.key);
      const auto was = all.find(key);
      const auto as = known.find(key);
      if (was == all.end() || as == known.end())
        add(pair.val);
      else
        value(*was->second, *as->second, pair.val);
    }
    for (const auto* pair : unknown) {
      add(pair->key);
      add(pair->val);
    }
  }

  Sink sink_{};
  msgpack::packer<Sink> out_{sink_};
};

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
  const auto& all = worker.newer_->all;
  const auto& understood = worker.newer_->understood;
  if (saved == understood) return all;
  if (all == understood) return saved;
  const Unpacked came(all);
  const Unpacked known(understood);
  const Unpacked now(saved);
  Completion completion;
  completion.value(came.get(), known.get(), now.get());
  return completion.take();
}

}  // namespace processhub
