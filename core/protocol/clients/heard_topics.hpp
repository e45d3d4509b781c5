// HeardTopics: since when a client wants each pattern, and how far it has had each publisher. With that its
// next node goes on where the last one stopped, and what two nodes tell comes once.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <utility>

#include "core/protocol/wire/topic_messages.hpp"
#include "processhub/time.hpp"

namespace processhub::protocol {

class HeardTopics {
 public:
  /// What a node is about to be told.
  void want(const SubscribeArgs& args, Time now);
  /// For a node whose hello came at `greeted`: all patterns, and what is still owed of them.
  SubscribeArgs resume(Time greeted) const;
  /// False: it came before. Else its `missed` is what this client has missed.
  bool take(TopicNews& news, Time now);

 private:
  struct Last {
    std::uint64_t number = 0;
    Time came{};
  };
  bool is_wanted_since(const std::string& topic, Time then) const;

  std::map<std::string, Time> since_{};
  // The newest of each publisher, and under each topic; reliable ones for themselves.
  std::map<std::pair<NodeId, bool>, std::uint64_t> orders_{};
  std::map<std::tuple<NodeId, bool, std::string>, Last> numbers_{};
};

}  // namespace processhub::protocol
