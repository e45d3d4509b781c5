// TopicTree: the counts of its patterns, and their listing.
#include "core/protocol/topics/topic_tree.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <random>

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

TEST_CASE("topic tree: it matches as a list of patterns does, while they come and go") {
  const auto patterns = all_names({"a", "b", "*", ">"});
  const auto topics = all_names({"a", "b"});
  std::mt19937 random(1);  // NOLINT(cert-msc51-cpp): repeatable
  TopicTree tree;
  std::set<std::pair<Subscriber, std::string>> model;
  for (int step = 0; step < 3'000; ++step) {
    const Subscriber one{SubscriberKind::client, random() % 4};
    const auto& pattern = patterns.at(random() % patterns.size());
    if (const auto what = random() % 10; what == 0) {
      tree.remove_all(one);
      std::erase_if(model, [&](const auto& known) { return known.first == one; });
    } else if (what < 4) {
      tree.remove(one, pattern);
      model.erase({one, pattern});
    } else {
      tree.add(one, pattern);
      model.emplace(one, pattern);
    }
    const auto& topic = topics.at(random() % topics.size());
    std::set<Subscriber> expected;
    for (const auto& [subscriber, wanted] : model)
      if (topic_matches(wanted, topic)) expected.insert(subscriber);
    REQUIRE(std::ranges::equal(tree.match(topic), expected));
    REQUIRE(tree.matches(one, topic) == expected.contains(one));
    REQUIRE(tree.matches(one, topic, [&](const std::string& found) { return found == pattern; }) ==
            (model.contains({one, pattern}) && topic_matches(pattern, topic)));
  }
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
