#include "transport/gateway/user_topics.hpp"

#include <algorithm>
#include <cstddef>

#include "core/api/topic_patterns.hpp"
#include "core/base/text/strings.hpp"
#include "processhub/entity.hpp"

namespace processhub::gateway {

namespace {

constexpr std::string_view kKeyPlaceholder = "{key}";

/// Positions of tokens in a topic, counted from 0. Both ends are included.
struct TokenRange {
  std::ptrdiff_t first = 0;
  std::ptrdiff_t last = 0;
  friend bool operator==(const TokenRange&, const TokenRange&) = default;
};

std::ptrdiff_t dots_in(std::string_view text) { return std::ranges::count(text, '.'); }

std::ptrdiff_t position_of(std::string_view placeholder, std::string_view text) {
  return dots_in(text.substr(0, text.find(placeholder)));
}

std::string with_placeholder_as(std::string text, std::string_view placeholder, std::string_view value) {
  return text.replace(text.find(placeholder), placeholder.size(), value);
}

/// "carts.of-{user}.>" -> "carts.{key}.>"
std::string section_topic_for(std::string entry) {
  const auto at = entry.find(kUserPlaceholder);
  const auto begin = entry.rfind('.', at) + 1;
  return entry.replace(begin, std::min(entry.find('.', at), entry.size()) - begin, kKeyPlaceholder);
}

/// `name`: the form of the user's name with which `entry` covers `wanted`.
std::optional<Error> key_mismatch(const std::string& entry, std::string_view name, std::string_view wanted,
                                  const Subscriptions::Rule& rule) {
  const auto& section = rule.written();
  if (!section.to.contains(kKeyPlaceholder) || !patterns_overlap(rule.pattern(), wanted)) return std::nullopt;
  const auto user_at = position_of(kUserPlaceholder, entry);
  const auto key_at = position_of(kKeyPlaceholder, section.topic);
  const TokenRange user{user_at, user_at + dots_in(name)};
  const TokenRange key{key_at, section.topic.ends_with(kKeyPlaceholder) ? dots_in(wanted) : key_at};
  if (key == user || key.last < user.first || user.last < key.first) return std::nullopt;
  const bool splits_name = key.first > user.first || key.last < user.last;
  return Error{ErrorCode::refused,
               "'" + shortened(wanted) + "' can belong to another user, because {key} in the " +
                   describe_subscription(section) +
                   (splits_name ? " takes only a part of the user's name; write the dots of the name as %2E"
                                : " takes more than the user's name; grant " +
                                      with_placeholder_as(section.topic, kKeyPlaceholder, kUserPlaceholder) +
                                      " instead of " + entry +
                                      ", or give that section topic = " + section_topic_for(entry))};
}

std::optional<Error> first_key_mismatch(const std::string& entry, std::string_view name,
                                        std::string_view wanted,
                                        std::span<const Subscriptions::Rule* const> rules) {
  for (const auto* rule : rules)
    if (auto no = key_mismatch(entry, name, wanted, *rule)) return no;
  return std::nullopt;
}

}  // namespace

/// One entry that covers `wanted` without a mismatch is enough.
std::optional<Error> foreign_key_refusal(const UserTopics& topics, std::string_view wanted,
                                         std::span<const Subscriptions::Rule* const> rules) {
  if (topics.user.empty() || rules.empty()) return std::nullopt;
  std::optional<Error> refused;
  for (const auto& entry : topics.written) {
    if (!entry.contains(kUserPlaceholder)) {
      if (covers_pattern(entry, wanted)) return std::nullopt;
      continue;
    }
    for (const auto& name :
         {escape_topic_part(topics.user), escape_key(topics.user), std::string(topics.user)}) {
      const auto pattern = with_placeholder_as(entry, kUserPlaceholder, name);
      if (!std::ranges::contains(topics.granted, pattern) || !covers_pattern(pattern, wanted)) continue;
      refused = first_key_mismatch(entry, name, wanted, rules);
      if (!refused) return std::nullopt;
    }
  }
  return refused;
}

}  // namespace processhub::gateway
