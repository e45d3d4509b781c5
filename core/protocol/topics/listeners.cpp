#include "core/protocol/topics/listeners.hpp"

#include <algorithm>

#include "processhub/message.hpp"

namespace processhub::protocol {

namespace {

constexpr std::uint32_t kMostPatterns = 10'000;

struct TopicsArgs {
  std::string pattern = ">";
  std::uint32_t most = 100;
  PROCESSHUB_FIELDS(pattern, most)
};

/// Whether some topic matches both patterns.
bool share_a_topic(const std::string& pattern, std::string_view other) {
  TopicTree one;
  one.add({}, pattern);
  return !one.list(other, 1).empty();
}

}  // namespace

TopicReport Listeners::of_node(std::string_view args) const {
  const auto asked = args.empty() ? Result<TopicsArgs>(TopicsArgs()) : decode<TopicsArgs>(args);
  if (!asked || !check_topic_pattern(asked->pattern)) return {};
  const std::size_t most = std::clamp(asked->most, 1U, kMostPatterns);
  auto listed = tree.list(asked->pattern, most + 1);
  TopicReport out{.has_more = listed.size() > most};
  if (out.has_more) listed.pop_back();
  for (const auto& [pattern, counts, subscribers] : listed) {
    auto& row = out.patterns.emplace_back(PatternReport{pattern, 0, 0, counts.delivered, counts.missed});
    for (const auto& [kind, key] : subscribers) {
      if (kind == SubscriberKind::worker) workers.add_to_report(key, row);
      if (kind == SubscriberKind::program) row.programs.push_back(key);
      if (kind != SubscriberKind::client) continue;
      ++row.clients;
      row.waiting_bytes += clients.waiting_bytes(key);
    }
  }
  for (const auto& rule : durable.rules())
    if (share_a_topic(rule.pattern(), asked->pattern)) out.durable.push_back(rule.written());
  return out;
}

TopicReport Listeners::of_child(const Uid& uid, std::string_view id) const {
  TopicReport out;
  for (auto& pattern : workers.patterns_of(uid)) out.patterns.push_back({std::move(pattern)});
  for (const auto& rule : durable.rules())
    if (rule.may_reach(id)) out.durable.push_back(rule.written());
  return out;
}

}  // namespace processhub::protocol
