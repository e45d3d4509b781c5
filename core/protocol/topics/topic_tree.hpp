// TopicTree: who has subscribed to what. The patterns form a tree of their tokens, so a match costs one hash
// lookup for each token of the topic, however many patterns there are. Its owner locks.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/containers.hpp"
#include "core/protocol/event.hpp"

namespace processhub::protocol {

using Subscriber = std::pair<SubscriberKind, std::uint64_t>;
using Subscribers = SmallVector<Subscriber, 4>;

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
  Subscribers match(std::string_view topic) const;
  /// Whether the subscriber has a pattern that matches the topic, and that `counts` accepts.
  bool matches(const Subscriber& subscriber, std::string_view topic,
               const std::function<bool(const std::string& pattern)>& counts = {}) const;
  Subscribers subscribers() const;
  const std::set<std::string>& patterns_of(const Subscriber& subscriber) const;

  // -- for the operator
  /// As match(), and counts a delivery to each of them.
  Subscribers match_delivery(std::string_view topic);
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
    std::string pattern{};  ///< the tokens from the root to this node
    CompactSet<Subscriber> here{};
    PatternCounts counts{};
    Node* any_token = nullptr;  ///< the child `*`
    Node* any_rest = nullptr;   ///< the child `>`
    Node* parent = nullptr;
    std::map<std::string_view, std::unique_ptr<Node>> next{};  ///< by token, for list()

    std::string_view token() const { return std::string_view(pattern).substr(pattern.rfind('.') + 1); }
  };
  struct Edge {
    const Node* parent = nullptr;
    std::string_view token{};

    bool operator==(const Edge&) const = default;
    template <class State>
    friend State AbslHashValue(State state, const Edge& edge) {
      return State::combine(std::move(state), edge.parent,
                            absl::string_view(edge.token.data(), edge.token.size()));
    }
  };

  Node* child_of(const Node& parent, std::string_view token) const;
  Node& add_child(Node& parent, std::string_view pattern);
  Node* find(std::string_view pattern) const;
  void erase(std::string_view pattern, const Subscriber& subscriber);
  /// Calls visit(node) for each pattern that matches the rest of a topic.
  template <class Visit>
  void walk(Node& node, std::string_view rest, bool any_left, const Visit& visit) const;
  template <class Visit>
  Subscribers collect(std::string_view topic, const Visit& visit) const;
  static void list_below(const Node& node, std::string_view filter, std::size_t most,
                         std::vector<Listed>& out);

  std::unique_ptr<Node> root_ = std::make_unique<Node>();
  HashMap<Edge, Node*> children_{};  ///< of all nodes
  std::map<Subscriber, std::set<std::string>> patterns_{};
};

}  // namespace processhub::protocol
