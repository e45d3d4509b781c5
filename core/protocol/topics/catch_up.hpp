// CatchUp: the reliable messages that a client is owed when it comes from another node. They are in the logs,
// behind those that it had, and came while it wanted them.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "core/protocol/topics/topic_log.hpp"
#include "core/protocol/topics/topic_tree.hpp"
#include "core/protocol/wire/topic_messages.hpp"

namespace processhub::protocol {

class CatchUp {
 public:
  /// `args` has an age for each pattern. `greeted`: when this node answered the client's hello.
  CatchUp(const SubscribeArgs& args, Time greeted) {
    for (const auto& one : args.had) had_[{one.name, one.incarnation}] = one.order;
    for (std::size_t i = 0; i < args.patterns.size(); ++i)
      add(args.patterns[i], greeted - std::clamp(Duration(args.ages[i]), Duration::zero(), greeted));
  }

  /// The client has changed its patterns meanwhile.
  void want(const std::set<std::string>& patterns, Time now) {
    for (const auto& [pattern, since] : since_)
      if (!patterns.contains(pattern)) tree_.remove(key_of(since), pattern);
    std::erase_if(since_, [&](const auto& wanted) { return !patterns.contains(wanted.first); });
    for (const auto& pattern : patterns) add(pattern, now);
  }

  /// What this node has of one publisher.
  struct Source {
    NodeId publisher{};
    const TopicLog& log;
    std::uint64_t head = 0;  ///< the order of the newest that has come
    Time last_came{};        ///< what was before this node's time counts as having come at its start
    Time complete_since{};   ///< what the log lacks at its beginning came before this time
  };
  /// Looks at the next publications of the source, and takes their number from `budget`. If some of that is
  /// left, send(item) or send(gap) has been called for all that are owed.
  template <class Send>
  void read(const Source& source, std::size_t& budget, Send send) {
    if (budget == 0) return;
    auto& had = had_[{std::string(source.publisher.name()), source.publisher.incarnation()}];
    const auto skip = [&](std::uint64_t upto, Time until) {
      if (upto <= had) return;
      if (was_wanted_at(had == 0 ? std::min(until, source.complete_since) : until))
        send(TopicGap::inexact(source.publisher, true, had, upto));
      had = upto;
    };
    source.log.after(source.publisher, had, [&](const TopicLog::Item& item) {
      skip(item->order - 1, item->came);
      had = item->order;
      const auto matches = tree_.match(item->topic);
      if (!matches.empty() && *matches.begin() <= key_of(item->came)) send(item);
      return --budget > 0;
    });
    if (budget > 0) skip(source.head, source.last_came);
  }

 private:
  /// In place of who wants a pattern the tree has since when, so the first match is the oldest.
  static Subscriber key_of(Time time) { return {SubscriberKind::client, time.count()}; }
  bool was_wanted_at(Time time) const {
    return std::ranges::any_of(since_, [time](const auto& wanted) { return wanted.second <= time; });
  }
  void add(const std::string& pattern, Time since) {
    if (since_.try_emplace(pattern, since).second) tree_.add(key_of(since), pattern);
  }

  // By name and incarnation: a NodeId made of a client's words would be kept for ever.
  std::map<std::pair<std::string, std::uint64_t>, std::uint64_t> had_{};
  std::map<std::string, Time> since_{};
  TopicTree tree_{};
};

}  // namespace processhub::protocol
