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

  /// Looks at the next messages of the log, and takes their number from `budget`. If some of that is left,
  /// send(message) has been called for all that are owed.
  template <class Send>
  void read(const TopicLog& log, std::size_t& budget, Send send) {
    log.each_publisher([&](NodeId publisher) {
      if (budget == 0) return;
      auto& had = had_[{std::string(publisher.name()), publisher.incarnation()}];
      log.after(publisher, had, [&](const TopicLog::Item& item) {
        had = item->order;
        const auto matches = tree_.match(item->topic);
        if (!matches.empty() && *matches.begin() <= key_of(item->came)) send(*item);
        return --budget > 0;
      });
    });
  }

 private:
  /// In place of who wants a pattern the tree has since when, so the first match is the oldest.
  static Subscriber key_of(Time time) { return {SubscriberKind::client, time.count()}; }
  void add(const std::string& pattern, Time since) {
    if (since_.try_emplace(pattern, since).second) tree_.add(key_of(since), pattern);
  }

  // By name and incarnation: a NodeId made of a client's words would be kept for ever.
  std::map<std::pair<std::string, std::uint64_t>, std::uint64_t> had_{};
  std::map<std::string, Time> since_{};
  TopicTree tree_{};
};

}  // namespace processhub::protocol
