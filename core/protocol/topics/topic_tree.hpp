// Who subscribed to what: patterns as a tree of their tokens, so that a message costs what its topic has
// tokens, however many patterns there are.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/protocol/event.hpp"

namespace processhub::protocol {

using Subscriber = std::pair<SubscriberKind, std::uint64_t>;

/// Of one pattern, for the operator. A publication counts once for each subscriber.
struct PatternCounts {
  std::uint64_t delivered = 0;  ///< with those that still wait for their subscriber
  std::uint64_t missed = 0;
};

class TopicTree {
 public:
  void add(const Subscriber& subscriber, const std::string& pattern);
  void remove(const Subscriber& subscriber, const std::string& pattern);
  void remove_all(const Subscriber& subscriber);
  bool empty() const { return patterns_.empty(); }
  bool knows(const Subscriber& subscriber) const { return patterns_.contains(subscriber); }
  /// Each once, in order.
  std::set<Subscriber> match(std::string_view topic) const;
  std::vector<Subscriber> subscribers() const;
  const std::set<std::string>& patterns_of(const Subscriber& subscriber) const;

  // -- for the operator
  /// As match(), and counts a delivery to each of them.
  std::set<Subscriber> match_delivery(std::string_view topic);
  /// Publications that never came to this node.
  void count_lost(std::string_view topic, std::uint64_t count);
  /// One publication that was counted as delivered to this subscriber.
  void count_dropped(const Subscriber& subscriber, std::string_view topic);
  /// The same for several whose topics are unknown.
  void count_dropped_on(std::string_view pattern, std::uint64_t count);
  struct Listed {
    std::string pattern{};
    PatternCounts counts{};
    std::vector<Subscriber> subscribers{};
  };
  /// The first patterns that share a topic with `filter`, sorted by their tokens.
  std::vector<Listed> list(std::string_view filter, std::size_t most) const;

 private:
  struct Node {
    std::map<std::string, std::unique_ptr<Node>, std::less<>> next{};
    std::set<Subscriber> here{};
    PatternCounts counts{};
  };
  /// Calls visit(node) for each pattern that matches the rest of a topic.
  template <class AnyNode, class Visit>
  static void walk(AnyNode& node, std::string_view rest, bool any_left, const Visit& visit);
  static void list_below(const Node& node, const std::string& prefix, std::string_view filter,
                         std::size_t most, std::vector<Listed>& out);
  static bool erase(Node& node, std::string_view rest, bool any_left, const Subscriber& subscriber);

  Node root_{};
  std::map<Subscriber, std::set<std::string>> patterns_{};
};

}  // namespace processhub::protocol
