#include "core/protocol/topics/topic_tree.hpp"

#include <algorithm>

namespace processhub::protocol {

namespace {

struct Split {
  std::string_view token{};
  std::string_view rest{};
  bool any_left = false;
};

Split split(std::string_view name) {
  const auto dot = name.find('.');
  if (dot == std::string_view::npos) return {name, {}, false};
  return {name.substr(0, dot), name.substr(dot + 1), true};
}

void drop_from(PatternCounts& counts, std::uint64_t count) {
  counts.delivered -= std::min(counts.delivered, count);
  counts.missed += count;
}

}  // namespace

void TopicTree::add(const Subscriber& subscriber, const std::string& pattern) {
  if (!patterns_[subscriber].insert(pattern).second) return;
  auto* node = &root_;
  for (Split s{{}, pattern, true}; s.any_left;) {
    s = split(s.rest);
    auto& next = node->next[std::string(s.token)];
    if (!next) next = std::make_unique<Node>();
    node = next.get();
  }
  node->here.insert(subscriber);
}

/// True: nothing is left below.
bool TopicTree::erase(Node& node, std::string_view rest, bool any_left, const Subscriber& subscriber) {
  if (!any_left) {
    node.here.erase(subscriber);
    if (node.here.empty()) node.counts = {};
  } else {
    const auto s = split(rest);
    const auto next = node.next.find(s.token);
    if (next != node.next.end() && erase(*next->second, s.rest, s.any_left, subscriber))
      node.next.erase(next);
  }
  return node.here.empty() && node.next.empty();
}

void TopicTree::remove(const Subscriber& subscriber, const std::string& pattern) {
  const auto known = patterns_.find(subscriber);
  if (known == patterns_.end() || known->second.erase(pattern) == 0) return;
  if (known->second.empty()) patterns_.erase(known);
  erase(root_, pattern, true, subscriber);
}

void TopicTree::remove_all(const Subscriber& subscriber) {
  const auto known = patterns_.find(subscriber);
  if (known == patterns_.end()) return;
  for (const auto& pattern : known->second) erase(root_, pattern, true, subscriber);
  patterns_.erase(known);
}

std::vector<Subscriber> TopicTree::subscribers() const {
  std::vector<Subscriber> all;
  all.reserve(patterns_.size());
  for (const auto& [subscriber, patterns] : patterns_) all.push_back(subscriber);
  return all;
}

const std::set<std::string>& TopicTree::patterns_of(const Subscriber& subscriber) const {
  static const std::set<std::string> none;
  const auto known = patterns_.find(subscriber);
  return known == patterns_.end() ? none : known->second;
}

template <class AnyNode, class Visit>
void TopicTree::walk(AnyNode& node, std::string_view rest, bool any_left, const Visit& visit) {
  if (!any_left) return visit(node);
  const auto s = split(rest);
  if (const auto all = node.next.find(">"); all != node.next.end()) visit(*all->second);
  for (const auto token : {std::string_view("*"), s.token}) {
    const auto next = node.next.find(token);
    if (next != node.next.end()) walk<AnyNode>(*next->second, s.rest, s.any_left, visit);
  }
}

std::set<Subscriber> TopicTree::match(std::string_view topic) const {
  std::set<Subscriber> out;
  if (!patterns_.empty())
    walk(root_, topic, true, [&](const Node& node) { out.insert(node.here.begin(), node.here.end()); });
  return out;
}

std::set<Subscriber> TopicTree::match_delivery(std::string_view topic) {
  std::set<Subscriber> out;
  if (patterns_.empty()) return out;
  walk(root_, topic, true, [&](Node& node) {
    node.counts.delivered += node.here.size();
    out.insert(node.here.begin(), node.here.end());
  });
  return out;
}

void TopicTree::count_lost(std::string_view topic, std::uint64_t count) {
  walk(root_, topic, true, [count](Node& node) { node.counts.missed += count * node.here.size(); });
}

void TopicTree::count_dropped(const Subscriber& subscriber, std::string_view topic) {
  walk(root_, topic, true, [&](Node& node) {
    if (node.here.contains(subscriber)) drop_from(node.counts, 1);
  });
}

void TopicTree::count_dropped_on(std::string_view pattern, std::uint64_t count) {
  auto* node = &root_;
  for (Split s{{}, pattern, true}; s.any_left;) {
    s = split(s.rest);
    const auto next = node->next.find(s.token);
    if (next == node->next.end()) return;
    node = next->second.get();
  }
  if (!node->here.empty()) drop_from(node->counts, count);
}

void TopicTree::list_below(const Node& node, const std::string& prefix, std::string_view filter,
                           std::size_t most, std::vector<Listed>& out) {
  const auto wanted = split(filter);
  const bool takes_rest = wanted.token == ">";
  const auto visit = [&](const std::string& token, const Node& next) {
    const auto pattern = prefix + token;
    if (!next.here.empty() && (takes_rest || token == ">" || !wanted.any_left) && out.size() < most)
      out.push_back({pattern, next.counts, {next.here.begin(), next.here.end()}});
    if (takes_rest || wanted.any_left)
      list_below(next, pattern + '.', takes_rest ? filter : wanted.rest, most, out);
  };
  if (takes_rest || wanted.token == "*") {
    for (auto next = node.next.begin(); next != node.next.end() && out.size() < most; ++next)
      visit(next->first, *next->second);
    return;
  }
  for (const auto token : std::set<std::string_view>{"*", ">", wanted.token})
    if (const auto next = node.next.find(token); next != node.next.end()) visit(next->first, *next->second);
}

std::vector<TopicTree::Listed> TopicTree::list(std::string_view filter, std::size_t most) const {
  std::vector<Listed> out;
  list_below(root_, {}, filter, most, out);
  return out;
}

}  // namespace processhub::protocol
