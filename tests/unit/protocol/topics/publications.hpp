// Publications for the unit tests of topics.
#pragma once

#include <string>

#include "core/protocol/topics/topic_log.hpp"

namespace processhub::protocol::test {

inline NodeId publisher() { return NodeId::of("p", 1); }

/// It has come at as many microseconds as its order says.
inline TopicLog::Item publication(std::string topic, std::uint64_t order, bool reliable) {
  return NumberedTopic::of({std::move(topic), "m", "body", order, order, reliable}, publisher(), Time(order));
}

}  // namespace processhub::protocol::test
