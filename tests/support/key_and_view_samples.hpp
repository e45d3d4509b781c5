// Random idempotency keys, views and queries for the histories of a store, and their answers as text.
#pragma once

#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <ostream>
#include <random>
#include <string>
#include <vector>

#include "tests/support/answer_text.hpp"
#include "tests/support/store_histories.hpp"

namespace processhub::store {

class KeyAndViewSamples {
 public:
  static constexpr std::uint64_t kShape = (std::uint64_t{1} << 62U) + 0x5c00;

  explicit KeyAndViewSamples(std::uint32_t seed) : random_(seed) {}

  /// Each name once, and not in the order of the store.
  std::vector<KeyName> names() {
    std::vector<KeyName> some;
    for (const auto& name : kNames)
      if (below(3) == 0) some.push_back(name);
    return some;
  }

  std::vector<Key> keys_of_calls() {
    std::vector<Key> keys;
    for (const auto& name : names()) {
      auto& key = keys.emplace_back(key_named(name));
      key.outcome = below(3) == 0 ? ErrorCode::unknown : ErrorCode{};
      key.answer = Bytes("\0\xff\\", below(4));
    }
    return keys;
  }
  std::shared_ptr<const Key> key_of_send() { return std::make_shared<const Key>(key_named(one_of(kNames))); }

  /// Children have the type of some entities.
  View view(const std::string& id) {
    auto fields = nlohmann::json::object({{"nested", {{"text", "open"}}}});
    for (const auto& [field, values] : kValues)
      if (below(8) != 0) fields[field] = one_of(values);
    return {id, id[1] == '/' ? id.substr(0, 1) : one_of(kTypes), shape(), fields.dump()};
  }
  std::uint64_t shape() { return kShape + below(2); }

  FindViews find(const std::string& after) {
    static const std::vector<std::string> kPrefixes{"e/", "e/ü", "e/a", "child", "e/%", "g/1", "g/_"};
    FindViews find{one_of(kTypes), {}, below(3) == 0 ? one_of(kPrefixes) : "", after, 1 + below(6)};
    for (const auto& [field, values] : kValues)
      if (below(4) == 0) find.equal.push_back({field, one_of(values).dump()});
    return find;
  }

  /// Entities of the type `g`, enough for each value of a field to occur.
  Import import() {
    Contents contents{.name = 7};
    for (int n = 0; n < 60; ++n) {
      const auto id = "g/" + std::to_string(n);
      contents.owners.push_back({.id = id, .record = bytes("imported")});
      if (below(8) != 0) contents.views.push_back(view(id));
      if (n >= 5) continue;
      for (const auto& key : keys_of_calls())
        contents.keys.push_back({id, false, key, 1 + below(2) * kFarExpiry});
    }
    contents.keys.push_back({"e/a", true, *key_of_send(), kFarExpiry});
    return {std::make_shared<const Contents>(std::move(contents))};
  }

  /// PostgreSQL writes JSON in its own way, and an expiry that was not imported depends on the store's clock.
 private:
  static inline const std::vector<std::string> kTypes{"e", "f", "g", "g"};
  static inline const std::vector<KeyName> kNames{{"token:ü'", "a"},
                                                  {"", "a"},
                                                  {"", Bytes("a\0", 2)},
                                                  {"", Bytes(kMaxIdempotencyKey, '\xff')},
                                                  {"Z", "\\x"}};
  static inline const std::map<std::string, std::vector<nlohmann::json>> kValues{
      {"text", {"open", "Open", "", "null", "7", "it's \"so\" \\ %", "ü\n\x01\x7f😀", nullptr}},
      {"count", {0, 1, -1, INT64_MIN, INT64_MAX, INT64_MAX - 1, UINT64_MAX, UINT64_MAX - 1, nullptr}},
      {"größe", {5, 0.1, 0.1 + 0.2, 0.3, -2.5e-7, 5e-324, 1.5e300, nullptr}},
      {"is_paid", {true, false, nullptr}}};

  std::uint32_t below(std::size_t n) { return static_cast<std::uint32_t>(random_() % n); }
  template <class T>
  const T& one_of(const std::vector<T>& all) {
    return all.at(below(all.size()));
  }
  /// Most keys expire at once, so that a purge makes their names free again.
  Key key_named(const KeyName& name) {
    return {name, kLastNumber - below(2), below(8) == 0 ? kRetention : 0};
  }

  std::mt19937 random_;
};

}  // namespace processhub::store
