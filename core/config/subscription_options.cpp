#include "core/config/subscription_options.hpp"

#include <algorithm>

#include "core/api/subscriptions.hpp"
#include "core/base/text/strings.hpp"
#include "core/config/forms/written_value.hpp"

namespace processhub::config {
namespace {

/// A list, or a wildcard of MQTT or AMQP, is a valid pattern, but matches only a topic with those very
/// characters. Returns what is wrong; empty: nothing.
std::string topic_problem(const std::string& topic) {
  const auto instead = ", not '" + shortened(topic) + "'";
  if (topic.contains(',')) return "expected one pattern" + instead + ": write a section for each pattern";
  auto tokens = "." + topic + ".";
  std::ranges::replace(tokens, '/', '.');
  if (tokens.contains(".#.") || tokens.contains(".+."))
    return "expected * for one token or > for the rest, after a dot as in sales.>" + instead;
  return subscription_topic_problem(topic);
}

/// Returns what is wrong; empty: nothing.
std::string add_messages(std::vector<std::string>& messages, const std::string& text) {
  const auto words = words_of(text);
  if (!words) return words.error().message;
  for (const auto& word : *words) {
    if (auto problem = subscription_message_problem(word); !problem.empty()) return problem;
    messages.push_back(word);
  }
  return {};
}

}  // namespace

AllowedKeys subscription_keys() { return {.single = {"topic", "to"}, .repeatable = {"message"}}; }

Result<std::vector<DurableSubscription>> make_subscriptions(const std::string& name,
                                                            const std::vector<Setting>& settings) {
  DurableSubscription common{name};
  std::vector<std::string> messages;
  for (const auto& [key, value, where] : settings) {
    const auto problem = key == "topic" ? topic_problem(common.topic = value)
                         : key == "to"  ? subscription_receiver_problem(common.to = value)
                                        : add_messages(messages, value);
    if (!problem.empty()) return {ErrorCode::invalid, std::string(where).append(": ").append(problem)};
  }
  if (messages.empty()) messages.emplace_back();
  std::vector<DurableSubscription> all(messages.size(), common);
  for (std::size_t i = 0; i < all.size(); ++i) all[i].message = messages[i];
  return all;
}

}  // namespace processhub::config
