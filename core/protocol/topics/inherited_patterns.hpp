// InheritedPatterns: the patterns of a child's previous worker that its present one has not subscribed to
// yet. They stay subscribed for a while, so that nothing passes unnoticed until it does. Loop thread.
#pragma once

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/api/losses.hpp"

namespace processhub::protocol {

class InheritedPatterns {
 public:
  void inherit(std::set<std::string> patterns) { patterns_ = std::move(patterns); }
  void add(const std::string& pattern) { patterns_.insert(pattern); }
  bool empty() const { return patterns_.empty(); }
  std::size_t size() const { return patterns_.size(); }
  bool contains(const std::string& pattern) const { return patterns_.contains(pattern); }

  /// A loss that only these patterns match. It counts if the worker subscribes to its topic.
  void add_loss(const Missed& loss) { unclaimed_.add(loss); }
  std::vector<Missed> losses() const { return unclaimed_.list(); }
  /// The worker subscribes. Returns what it has missed by doing that so late.
  std::vector<Missed> renew(const std::string& pattern) {
    patterns_.erase(pattern);
    std::vector<Missed> losses;
    for (auto& loss : unclaimed_.take()) {
      if (!loss.exact || topic_matches(pattern, loss.topic))
        losses.push_back(std::move(loss));
      else
        unclaimed_.add(loss);
    }
    return losses;
  }
  void remove(const std::string& pattern) { patterns_.erase(pattern); }
  /// Returns the patterns, which end. Their losses become unknown; so do later ones if `may_subscribe_later`.
  std::set<std::string> end(bool may_subscribe_later) {
    if (!unclaimed_.take().empty() || may_subscribe_later) unclaimed_.add({.reliable = true});
    return std::exchange(patterns_, {});
  }

 private:
  std::set<std::string> patterns_{};
  LossCounts unclaimed_{};
};

}  // namespace processhub::protocol
