// TopicTree: the counts of its patterns, and their listing.
#include "core/protocol/topics/topic_tree.hpp"

#include <doctest/doctest.h>

#include <algorithm>

#include "processhub/topic.hpp"

namespace topic_tree_test {

using namespace processhub;
using namespace processhub::protocol;
using Texts = std::vector<std::string>;

/// With up to three tokens. `>` is only a last one.
Texts all_names(const Texts& tokens) {
  auto names = tokens;
  for (std::size_t at = 0; at < names.size(); ++at)
    if (std::ranges::count(names[at], '.') < 2 && !names[at].ends_with('>'))
      for (const auto& token : tokens) names.push_back(names[at] + '.' + token);
  return names;
}

TEST_CASE("topic tree: it lists the patterns that share a topic with the filter") {
  const auto patterns = all_names({"a", "b", "*", ">"});
  const auto topics = all_names({"a", "b"});
  TopicTree tree;
  for (const auto& pattern : patterns) tree.add({}, pattern);
  for (const auto& filter : patterns) {
    std::set<std::string> expected;
    for (const auto& pattern : patterns)
      for (const auto& topic : topics)
        if (topic_matches(pattern, topic) && topic_matches(filter, topic)) expected.insert(pattern);
    std::set<std::string> listed;
    for (const auto& one : tree.list(filter, 1'000)) listed.insert(one.pattern);
    CHECK_MESSAGE(listed == expected, filter);
  }
  CHECK(tree.list(">", 3).size() == 3);
}

TEST_CASE("topic tree: a publication counts for each subscriber, as delivered or as missed") {
  const Subscriber first{SubscriberKind::worker, 1};
  const Subscriber second{SubscriberKind::client, 2};
  TopicTree tree;
  tree.add(first, "a.*");
  tree.add(second, "a.*");
  tree.add(second, "a.*.c");
  for (int i = 0; i < 5; ++i) tree.match_delivery("a.b");
  tree.count_dropped(first, "a.b");
  tree.count_lost("a.b", 3);
  const auto counts = tree.list("a.b", 9).at(0).counts;
  CHECK((counts.delivered == 9 && counts.missed == 7));
  tree.remove_all(first);
  tree.remove(second, "a.*");
  tree.add(first, "a.*");
  CHECK(tree.list("a.b", 9).at(0).counts.missed == 0);
}

}  // namespace topic_tree_test
