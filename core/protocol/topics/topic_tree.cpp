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

TopicTree::Node* TopicTree::child_of(const Node& parent, std::string_view token) const {
  const auto child = children_.find(Edge{&parent, token});
  return child != children_.end() ? child->second : nullptr;
}

TopicTree::Node& TopicTree::add_child(Node& parent, std::string_view pattern) {
  auto made = std::make_unique<Node>(Node{.pattern = std::string(pattern), .parent = &parent});
  auto& child = *made;
  const auto token = child.token();
  parent.next.emplace(token, std::move(made));
  children_.emplace(Edge{&parent, token}, &child);
  if (token == "*") parent.any_token = &child;
  if (token == ">") parent.any_rest = &child;
  return child;
}

TopicTree::Node* TopicTree::find(std::string_view pattern) const {
  auto* node = root_.get();
  for (Split s{{}, pattern, true}; s.any_left && node != nullptr;) {
    s = split(s.rest);
    node = child_of(*node, s.token);
  }
  return node;
}

void TopicTree::add(const Subscriber& subscriber, const std::string& pattern) {
  if (!patterns_[subscriber].insert(pattern).second) return;
  auto* node = root_.get();
  for (Split s{{}, pattern, true}; s.any_left;) {
    s = split(s.rest);
    auto* child = child_of(*node, s.token);
    const auto length = s.any_left ? pattern.size() - s.rest.size() - 1 : pattern.size();
    node = child != nullptr ? child : &add_child(*node, std::string_view(pattern).substr(0, length));
  }
  node->here.insert(subscriber);
}

void TopicTree::erase(std::string_view pattern, const Subscriber& subscriber) {
  auto* node = find(pattern);
  PH_CHECK(node != nullptr);
  node->here.erase(subscriber);
  if (node->here.empty()) node->counts = {};
  while (node->parent != nullptr && node->here.empty() && node->next.empty()) {
    auto& parent = *node->parent;
    if (parent.any_token == node) parent.any_token = nullptr;
    if (parent.any_rest == node) parent.any_rest = nullptr;
    children_.erase(Edge{&parent, node->token()});
    parent.next.erase(parent.next.find(node->token()));
    node = &parent;
  }
}

void TopicTree::remove(const Subscriber& subscriber, const std::string& pattern) {
  const auto known = patterns_.find(subscriber);
  if (known == patterns_.end() || known->second.erase(pattern) == 0) return;
  if (known->second.empty()) patterns_.erase(known);
  erase(pattern, subscriber);
}

void TopicTree::remove_all(const Subscriber& subscriber) {
  const auto known = patterns_.find(subscriber);
  if (known == patterns_.end()) return;
  for (const auto& pattern : known->second) erase(pattern, subscriber);
  patterns_.erase(known);
}

Subscribers TopicTree::subscribers() const {
  Subscribers all;
  all.reserve(patterns_.size());
  for (const auto& [subscriber, patterns] : patterns_) all.push_back(subscriber);
  return all;
}

const std::set<std::string>& TopicTree::patterns_of(const Subscriber& subscriber) const {
  static const std::set<std::string> none;
  const auto known = patterns_.find(subscriber);
  return known == patterns_.end() ? none : known->second;
}

template <class Visit>
void TopicTree::walk(Node& node, std::string_view rest, bool any_left, const Visit& visit) const {
  if (!any_left) return visit(node);
  if (node.next.empty()) return;
  if (node.any_rest != nullptr) visit(*node.any_rest);
  const auto s = split(rest);
  if (node.any_token != nullptr) walk(*node.any_token, s.rest, s.any_left, visit);
  if (auto* next = child_of(node, s.token)) walk(*next, s.rest, s.any_left, visit);
}

template <class Visit>
Subscribers TopicTree::collect(std::string_view topic, const Visit& visit) const {
  Subscribers out;
  walk(*root_, topic, true, [&](Node& node) {
    visit(node);
    const auto before = std::ssize(out);
    out.reserve(out.size() + node.here.size());
    for (const auto& subscriber : node.here) out.push_back(subscriber);
    if (before == 0) return;
    std::inplace_merge(out.begin(), out.begin() + before, out.end());
    out.erase(std::unique(out.begin(), out.end()), out.end());
  });
  return out;
}

Subscribers TopicTree::match(std::string_view topic) const {
  return collect(topic, [](const Node&) {});
}

Subscribers TopicTree::match_delivery(std::string_view topic) {
  return collect(topic, [](Node& node) { node.counts.delivered += node.here.size(); });
}

bool TopicTree::matches(const Subscriber& subscriber, std::string_view topic,
                        const std::function<bool(const std::string&)>& counts) const {
  bool found = false;
  walk(*root_, topic, true, [&](const Node& node) {
    found = found || (node.here.contains(subscriber) && (!counts || counts(node.pattern)));
  });
  return found;
}

void TopicTree::count_lost(std::string_view topic, std::uint64_t count) {
  walk(*root_, topic, true, [count](Node& node) { node.counts.missed += count * node.here.size(); });
}

void TopicTree::count_dropped(const Subscriber& subscriber, std::string_view topic) {
  walk(*root_, topic, true, [&](Node& node) {
    if (node.here.contains(subscriber)) drop_from(node.counts, 1);
  });
}

void TopicTree::count_dropped_on(std::string_view pattern, std::uint64_t count) {
  if (auto* node = find(pattern); node != nullptr && !node->here.empty()) drop_from(node->counts, count);
}

void TopicTree::list_below(const Node& node, std::string_view filter, std::size_t most,
                           std::vector<Listed>& out) {
  const auto wanted = split(filter);
  const bool takes_rest = wanted.token == ">";
  const auto visit = [&](std::string_view token, const Node& next) {
    if (!next.here.empty() && (takes_rest || token == ">" || !wanted.any_left) && out.size() < most)
      out.push_back({next.pattern, next.counts, {next.here.begin(), next.here.end()}});
    if (takes_rest || wanted.any_left) list_below(next, takes_rest ? filter : wanted.rest, most, out);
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
  list_below(*root_, filter, most, out);
  return out;
}

}  // namespace processhub::protocol
