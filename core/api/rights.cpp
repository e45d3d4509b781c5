#include "core/api/rights.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "core/api/topic_patterns.hpp"
#include "core/base/text/strings.hpp"
#include "processhub/entity.hpp"
#include "processhub/topic.hpp"

namespace processhub {
namespace {

constexpr std::array kNames{std::pair(Right::read, "read"),       std::pair(Right::call, "call"),
                            std::pair(Right::operate, "operate"), std::pair(Right::node, "node"),
                            std::pair(Right::query, "query"),     std::pair(Right::subscribe, "subscribe")};

std::string reached_ids(const Rights& rights) {
  auto all = rights.whole_ids;
  for (const auto& begin : rights.ids) all.push_back(begin + "*");
  return listed(all, std::identity());
}

/// An entry with {user}, of ids or of topics.
struct UserEntry {
  std::string_view text{};
  bool is_prefix = false;

  std::string_view before() const { return text.substr(0, text.find(kUserPlaceholder)); }
  std::string_view after() const { return text.substr(before().size() + kUserPlaceholder.size()); }
};

std::vector<UserEntry> user_entries(const std::vector<std::string>& whole,
                                    const std::vector<std::string>& prefixes) {
  std::vector<UserEntry> all;
  for (const auto* entries : {&whole, &prefixes})
    for (const auto& text : *entries)
      if (text.find(kUserPlaceholder) != std::string::npos) all.push_back({text, entries == &prefixes});
  return all;
}

/// Whether `entry` with this name reaches into `other`, which has a longer text before {user}.
bool leads_into(const UserEntry& entry, std::string_view user, const UserEntry& other) {
  const auto wildcard = entry.after().find_first_of("*>");
  const auto own = std::string(entry.before()).append(user).append(entry.after().substr(0, wildcard));
  const bool is_open = entry.is_prefix || wildcard != std::string_view::npos;
  return other.before().size() > entry.before().size() &&
         (own.starts_with(other.before()) || (is_open && other.before().starts_with(own)));
}

/// `barred`: characters that a name must not have. Nor may it have the one that ends it in an entry: with
/// `order/{user}-*`, ada would reach the orders of ada-b. Nor may it lead into a longer entry: with
/// `cart/{user}, cart/saved-{user}`, saved-ada would reach a cart of ada.
Result<void> check_user(const std::vector<UserEntry>& entries, std::string_view user,
                        std::string_view barred) {
  const auto refuse = [&](const std::string& why, const UserEntry& entry) {
    return Error{ErrorCode::refused, "the user name '" + shortened(user) + "' " + why +
                                         ", so it cannot stand for {user} in " + std::string(entry.text)};
  };
  for (const auto& entry : entries) {
    const auto found = user.find_first_of(std::string(barred).append(entry.after().substr(0, 1)));
    if (found != std::string_view::npos) return refuse(std::string("contains '") + user[found] + "'", entry);
    for (const auto& other : entries)
      if (leads_into(entry, user, other)) return refuse("would reach into " + std::string(other.text), entry);
  }
  return {};
}

/// Whether this entry of `topics`, with this name, has topics on which another user may publish. With
/// `carts.{user}` and `publish = carts.{user}.>`, ada.lee would read what ada publishes on carts.ada.lee.
bool meets_other_users(const std::string& topic, std::string_view user,
                       const std::vector<std::string>& publishes) {
  if (!topic.contains(kUserPlaceholder)) return false;
  const UserEntry entry{topic};
  return std::ranges::any_of(user_entries(publishes, {}), [&](const UserEntry& other) {
    return other.before() == entry.before() ? user.find_first_of(other.after().substr(0, 1)) != user.npos
                                            : leads_into(entry, user, other);
  });
}

/// It can leave `topics` empty.
Result<Rights> with_user(Rights rights, std::string_view user) {
  for (const auto& good : {check_user(user_entries(rights.whole_ids, rights.ids), user, "/ "),
                           check_user(user_entries(rights.topics, {}), user, "*>")})
    if (!good) return good.error();
  std::erase_if(rights.topics,
                [&](const auto& topic) { return meets_other_users(topic, user, rights.publishes); });
  for (auto* entries : {&rights.ids, &rights.whole_ids, &rights.topics})
    for (auto& entry : *entries)
      if (const auto at = entry.find(kUserPlaceholder); at != std::string::npos)
        entry.replace(at, kUserPlaceholder.size(), user);
  // With `carts.{user}`, the name "ada." would cover the topic of ada.
  for (const auto& pattern : rights.topics)
    if (const auto good = check_topic_pattern(pattern); !good)
      return {ErrorCode::refused,
              "the user name '" + shortened(user) + "' cannot stand for {user}: " + good.error().message};
  return rights;
}

void add_missing(std::vector<std::string>& to, const std::vector<std::string>& entries) {
  for (const auto& entry : entries)
    if (std::ranges::count(to, entry) == 0) to.push_back(entry);
}

Result<Rights> with_key_and_name(const Rights& rights, std::string_view user) {
  auto out = with_user(rights, escape_key(user));
  // The name itself counts too, unless it is the key of a user.
  if (escape_key(unescape_key(user)) == user) return out;
  auto plain = with_user(rights, user);
  // Nor does it count in topics if it is the topic part of a user.
  if (plain && escape_topic_part(unescape_topic_part(user)) == user) {
    if (!out) return out;
    plain->topics = out->topics;
  }
  if (!out || !plain) return out ? out : plain;
  for (const auto list : {&Rights::ids, &Rights::whole_ids, &Rights::topics})
    add_missing(*out.*list, *plain.*list);
  return out;
}

/// The patterns with the name as one token. An error: they would reach the topics of other users.
/// `opposite`: `publishes` for `topics`, and the reverse.
Result<std::vector<std::string>> with_topic_part(const std::vector<std::string>& patterns,
                                                 const std::vector<std::string>& opposite,
                                                 std::string_view user) {
  auto replaced = with_user({.topics = patterns, .publishes = opposite}, escape_topic_part(user));
  if (!replaced) return replaced.error();
  return std::move(replaced->topics);
}

std::string credential_of(const Principal& who) {
  return "the " + std::string(to_string(who.credential)) + " '" + who.key + "'";
}

}  // namespace

std::string_view to_string(Right right) {
  return std::find_if(kNames.begin(), kNames.end(), [&](const auto& one) { return one.first == right; })
      ->second;
}

std::string_view to_string(CallerInfo::Kind kind) {
  return kind == CallerInfo::Kind::key ? "key" : kind == CallerInfo::Kind::token ? "token" : "";
}

bool Rights::has(Right right) const {
  return listed.empty() || right == Right::read ||
         std::any_of(listed.begin(), listed.end(), [&](Right given) {
           return given == right || given == Right::node ||
                  (given == Right::operate && right == Right::query) ||
                  (given == Right::call && right == Right::subscribe);
         });
}

bool Rights::reaches(std::string_view id) const {
  return reaches_all() || std::ranges::count(whole_ids, id) != 0 ||
         std::any_of(ids.begin(), ids.end(), [&](const auto& begin) { return id.starts_with(begin); });
}

bool Rights::may_send(std::string_view message) const {
  return messages.empty() || std::ranges::count(messages, message) != 0;
}

Result<Rights> Rights::for_user(std::string_view user) const {
  auto out = with_key_and_name(*this, user);
  if (!out) return out;
  if (const auto escaped = with_topic_part(topics, publishes, user)) add_missing(out->topics, *escaped);
  auto own = with_topic_part(publishes, topics, user);
  if (!own) return own.error();
  out->publishes = std::move(*own);
  if (out->topics.empty() != topics.empty() || out->publishes.empty() != publishes.empty())
    return {ErrorCode::refused, "the user name '" + shortened(user) +
                                    "' would reach the topics of another user; give the entries of `topics` "
                                    "and `publish` separate prefixes"};
  return out;
}

std::string Principal::key_scope() const {
  if (!user.empty()) return "user:" + key + ':' + user;
  return key.empty() ? key : std::string(to_string(credential)) + ':' + key;
}

std::string Principal::str() const {
  const auto name = key.empty() ? std::string("a client") : key;
  return from.empty() ? name : name + " (" + from + ")";
}

const PrincipalPtr& anonymous_principal() {
  static const auto& anonymous = *new PrincipalPtr(std::make_shared<const Principal>());  // outlives all hubs
  return anonymous;
}

std::optional<Error> node_refusal(const Principal& who, std::string_view node) {
  if (auto no = refusal(who, Right::node, "to be a node")) return no;
  if (who.rights.listed.empty() || who.key == node) return std::nullopt;
  return Error{ErrorCode::refused,
               credential_of(who) + " is for the node of that name, not for '" + shortened(node) + "'"};
}

std::optional<Error> refusal(const Principal& who, Right needed, std::string_view what) {
  if (who.rights.has(needed)) return std::nullopt;
  return Error{ErrorCode::refused, credential_of(who) + " may not do this: " + std::string(what) +
                                       " needs the right '" + std::string(to_string(needed)) + "'"};
}

std::optional<Error> refusal(const Principal& who, Right needed, std::string_view what,
                             std::span<const std::string_view> ids) {
  if (auto no = refusal(who, needed, what)) return no;
  if (who.rights.reaches_all()) return std::nullopt;
  const auto reach = credential_of(who) + " reaches " + reached_ids(who.rights) + " only";
  if (ids.empty())
    return Error{ErrorCode::refused, reach + ", and " + std::string(what) + " also affects other ids"};
  const auto other = std::find_if(ids.begin(), ids.end(), [&](auto id) { return !who.rights.reaches(id); });
  if (other == ids.end()) return std::nullopt;
  return Error{ErrorCode::refused, reach + ", not '" + shortened(*other) + "'"};
}

std::optional<Error> message_refusal(const Principal& who, std::string_view message) {
  if (who.rights.may_send(message)) return std::nullopt;
  return Error{ErrorCode::refused, credential_of(who) + " may send " +
                                       listed(who.rights.messages, std::identity()) + " only, not '" +
                                       shortened(message) + "'"};
}

std::optional<Error> topic_refusal(const Principal& who, Right needed, std::string_view what,
                                   std::string_view pattern) {
  const auto& allowed = who.rights.topics;
  if (allowed.empty()) return refusal(who, needed, what, {});
  if (auto no = refusal(who, needed, what)) return no;
  if (std::ranges::any_of(allowed, [&](const auto& one) { return covers_pattern(one, pattern); }))
    return std::nullopt;
  return Error{ErrorCode::refused, credential_of(who) + " reaches the topics " +
                                       listed(allowed, std::identity()) + " only, not '" +
                                       shortened(pattern) + "'"};
}

std::optional<Error> publish_refusal(const Principal& who, std::string_view topic) {
  if (who.credential != CallerInfo::Kind::token) return topic_refusal(who, Right::call, "publish", topic);
  const auto& allowed = who.rights.publishes;
  if (std::ranges::any_of(allowed, [&](const auto& one) { return covers_pattern(one, topic); }))
    return std::nullopt;
  if (allowed.empty())
    return Error{ErrorCode::refused,
                 credential_of(who) + " may not publish: that needs a line such as publish = orders.>"};
  return Error{ErrorCode::refused, credential_of(who) + " may publish on " +
                                       listed(allowed, std::identity()) + " only, not '" + shortened(topic) +
                                       "'"};
}

}  // namespace processhub
