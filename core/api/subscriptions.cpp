#include "core/api/subscriptions.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/api/entity_declarations.hpp"
#include "core/api/sending.hpp"
#include "core/base/hash.hpp"
#include "core/base/text/strings.hpp"

namespace processhub {

namespace {

constexpr std::string_view kKey = "{key}";

bool has_key(std::string_view text) { return text.find(kKey) != std::string_view::npos; }

std::string with_key(std::string text, std::string_view key) {
  if (const auto at = text.find(kKey); at != std::string::npos) text.replace(at, kKey.size(), key);
  return text;
}

std::string pattern_of(const std::string& topic) {
  return with_key(topic, topic.ends_with(kKey) ? ">" : "*");
}

/// What {key} stands for in a topic that matches.
std::string_view key_part_of(std::string_view written, std::string_view topic) {
  for (auto before = std::ranges::count(written.substr(0, written.find(kKey)), '.'); before > 0; --before)
    topic.remove_prefix(topic.find('.') + 1);
  return written.ends_with(kKey) ? topic : topic.substr(0, topic.find('.'));
}

std::string placeholder_problem(std::string_view text) {
  if (with_key(std::string(text), "").find_first_of("{}") == std::string::npos) return {};
  return "the only placeholder is {key}, in lower case and once, not as in '" + shortened(text) + "'";
}

/// A receiver that this node's code or file describes.
struct KnownReceiver {
  std::string type{};
  bool is_durable = false;
};

std::optional<KnownReceiver> find_receiver(const std::string& to, const EntityDeclarations& entities,
                                           const HubConfig& config) {
  const auto child = std::ranges::find(config.static_children, to, &ChildSpec::id);
  if (child != config.static_children.end()) return KnownReceiver{child->type, child->durable};
  const auto entity = entities.find(entity_type_in(to));
  return entity == entities.end() ? std::nullopt
                                  : std::optional(KnownReceiver{entity->first, entity->second.durable});
}

std::string receiver_problem(const DurableSubscription& one, const KnownReceiver& receiver,
                             const WorkerTypes& types) {
  if (!receiver.is_durable) return "to: '" + one.to + "' is not durable";
  const auto type = types.find(receiver.type);
  if (!type || type->needs_host || type->raw != nullptr || type->find(one.message) != nullptr) return {};
  std::vector<std::string> names;
  for (const auto& handler : type->handlers)
    if (!has_system_prefix(handler.name)) names.push_back(handler.name);
  return "message: the type '" + receiver.type + "' has no handler for '" + one.message +
         "'; it has: " + listed(names, std::identity());
}

}  // namespace

Subscriptions::Rule::Rule(DurableSubscription written)
    : written_(std::move(written)),
      pattern_(pattern_of(written_.topic)),
      hash_(hash64(written_.topic + ' ' + written_.to + ' ' + written_.message)) {}

std::string Subscriptions::Rule::receiver_of(std::string_view topic) const {
  if (!has_key(written_.to)) return written_.to;
  return with_key(written_.to, escape_key(unescape_topic_part(key_part_of(written_.topic, topic))));
}

bool Subscriptions::Rule::may_reach(std::string_view id) const {
  const std::string_view to = written_.to;
  const auto at = to.find(kKey);
  if (at == std::string_view::npos) return id == to;
  return id.size() > to.size() - kKey.size() && id.starts_with(to.substr(0, at)) &&
         id.ends_with(to.substr(at + kKey.size()));
}

std::vector<std::string> Subscriptions::messages() const {
  std::vector<std::string> names;
  for (const auto& rule : rules_)
    if (std::ranges::count(names, rule.written().message) == 0) names.push_back(rule.written().message);
  return names;
}

Subscriptions::Subscriptions(std::span<const DurableSubscription> all) : rules_(all.begin(), all.end()) {
  for (std::size_t i = 0; i < rules_.size(); ++i) {
    const auto& pattern = rules_[i].pattern();
    const auto wildcard = pattern.find_first_of("*>");
    by_prefix_.emplace(
        wildcard == std::string::npos ? pattern : pattern.substr(0, pattern.rfind('.', wildcard) + 1), i);
  }
}

template <class Accepts>
std::vector<const Subscriptions::Rule*> Subscriptions::find(std::string_view topic, Accepts accepts) const {
  std::vector<const Rule*> found;
  for (std::size_t length = 0; length <= topic.size() && !rules_.empty(); ++length) {
    if (length != 0 && length != topic.size() && topic[length - 1] != '.') continue;
    for (auto [next, end] = by_prefix_.equal_range(topic.substr(0, length)); next != end; ++next)
      if (const auto& rule = rules_[next->second]; accepts(rule)) found.push_back(&rule);
  }
  std::ranges::sort(found);
  return found;
}

std::vector<const Subscriptions::Rule*> Subscriptions::matching(std::string_view topic,
                                                                std::string_view message) const {
  return find(topic, [&](const Rule& rule) { return rule.matches(topic, message); });
}

std::vector<const Subscriptions::Rule*> Subscriptions::skipping(std::string_view topic,
                                                                std::string_view message) const {
  auto others = find(topic, [&](const Rule& rule) {
    return rule.written().message != message && topic_matches(rule.pattern(), topic);
  });
  if (others.empty()) return others;
  for (const auto* taker : matching(topic, message))
    std::erase_if(others, [taker](const Rule* rule) { return rule->written().to == taker->written().to; });
  return others;
}

Result<CopiesPtr> Subscriptions::copies_of(std::string_view topic, std::string_view message,
                                           std::string_view body, detail::LabelledBody labelled) const {
  std::vector<std::string> receivers;
  const auto refusal = [topic](const std::string& why) {
    return Error{ErrorCode::invalid, "topic '" + shortened(topic) + "': " + why};
  };
  for (const auto* rule : matching(topic, message)) {
    auto receiver = rule->receiver_of(topic);
    if (const auto good = check_stored_name("the receiver's id", receiver); !good)
      return refusal(describe_subscription(rule->written()) + ": " + good.error().message);
    if (std::ranges::count(receivers, receiver) == 0) receivers.push_back(std::move(receiver));
  }
  if (receivers.empty()) return CopiesPtr();
  auto stored = labelled.encode();
  if (stored.empty()) stored = body;
  if (stored.size() > kMaxSentBody)
    return refusal("with the names of its fields the message has more than 1 MiB, so it cannot be stored");
  return std::make_shared<const DurableCopies>(
      DurableCopies{std::move(receivers), std::string(message), std::move(stored)});
}

std::string describe_subscription(const DurableSubscription& subscription) {
  return "subscription '" + (subscription.name.empty() ? subscription.topic : subscription.name) + "'";
}

std::string subscription_topic_problem(std::string_view topic) {
  if (auto text = placeholder_problem(topic); !text.empty()) return text;
  const auto padded = "." + std::string(topic) + ".";
  if (has_key(topic) && padded.find(".{key}.") == std::string::npos)
    return "{key} must be a whole token between dots, as in sales.{key}";
  const auto good = check_topic_pattern(topic);
  return good ? std::string() : good.error().message;
}

std::string subscription_message_problem(std::string_view message) {
  if (has_system_prefix(message)) return "messages that begin with ph. are reserved";
  if (message.empty() || storable_text(message) != message ||
      message.find_first_of("*>{") != std::string_view::npos)
    return "expected the whole name of a message, not '" + storable_text(shortened(message)) + "'";
  return {};
}

std::string subscription_receiver_problem(std::string_view to) {
  if (auto text = placeholder_problem(to); !text.empty()) return text;
  if (to.find_first_of("*>") != std::string_view::npos)
    return "an id has no wildcard; write {key}, as in stock/{key}";
  const auto good = check_stored_name("the receiver's id", to);
  return good ? std::string() : good.error().message;
}

std::string subscription_problem(const DurableSubscription& subscription) {
  const auto& [name, topic, message, to] = subscription;
  if (topic.empty()) return "topic is missing: name a pattern, such as sales.{key}";
  if (message.empty()) return "message is missing: name each message that the receiver handles";
  if (to.empty()) return "to is missing: name a durable entity or child, such as stock/{key}";
  if (auto text = subscription_topic_problem(topic); !text.empty()) return "topic: " + text;
  if (auto text = subscription_message_problem(message); !text.empty()) return "message: " + text;
  if (auto text = subscription_receiver_problem(to); !text.empty()) return "to: " + text;
  if (has_key(to) && !has_key(topic)) return "to: {key} must also be a token of the topic, as in sales.{key}";
  return {};
}

Result<void> check_subscription_receivers(const WorkerTypes& types, const HubConfig& config) {
  const auto entities = declared_entities(types, config);
  if (!entities) return entities.error();
  for (const auto& one : config.subscriptions)
    if (const auto receiver = find_receiver(one.to, *entities, config))
      if (const auto text = receiver_problem(one, *receiver, types); !text.empty())
        return {ErrorCode::invalid, describe_subscription(one) + ": " + text};
  return {};
}

std::vector<std::string> doubts_about_subscriptions(const WorkerTypes& types, const HubConfig& config) {
  std::vector<std::string> doubts;
  const auto entities = declared_entities(types, config);
  for (const auto& one : config.subscriptions) {
    if (!entities || find_receiver(one.to, *entities, config)) continue;
    auto doubt =
        describe_subscription(one) + ": '" + one.to +
        "' is no entity and no static child of this node; messages wait in the store until it exists";
    if (std::ranges::count(doubts, doubt) == 0) doubts.push_back(std::move(doubt));
  }
  return doubts;
}

}  // namespace processhub
