// TopicPosition: how far a reader has had the publications of all nodes, and the call with which it reads on
// from there at any node. The gateway uses it as the id of an event. Plain values; any thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/system_messages.hpp"
#include "processhub/ids.hpp"
#include "processhub/payload.hpp"
#include "processhub/topic.hpp"

namespace processhub {

struct TopicPosition {
  /// As TopicMessage::order.
  struct Orders {
    std::uint64_t reliable = 0;
    std::uint64_t lossy = 0;
    PROCESSHUB_FIELDS(reliable, lossy)

    std::uint64_t& of(bool is_reliable) { return is_reliable ? reliable : lossy; }
    friend bool operator==(const Orders&, const Orders&) = default;
  };
  /// By key_of(). It also lists the members that have published nothing: they were there to receive the rest.
  std::map<std::uint64_t, Orders> nodes{};
  PROCESSHUB_FIELDS(nodes)

  /// Short, because each event carries a position.
  static std::uint64_t key_of(NodeId node) { return node.hash() >> 24U; }
  bool has(const TopicMessage& message) const;
  void advance(const TopicMessage& message);
  void merge(const TopicPosition& other);
  friend bool operator==(const TopicPosition&, const TopicPosition&) = default;
};

/// A position, and when it was complete: in ms since 1970, by the wall clock of the node that has issued it.
struct EventId {
  static constexpr std::size_t kMostNodes = 200;  ///< nginx takes a header of up to 8 KiB

  std::uint64_t issued = 0;
  TopicPosition position{};

  /// Letters, digits, dots and underscores. With more than kMostNodes it is a text that parse() refuses.
  std::string str() const;
  static std::optional<EventId> parse(std::string_view text);
};

struct ReplayRequest {
  std::string pattern{};
  TopicPosition after{};
  std::int64_t age_ms = 0;  ///< of that position
  bool may_forward = true;  ///< to the oldest member, if this node lacks a part
  PROCESSHUB_FIELDS(pattern, after, age_ms, may_forward)
};

struct ReplayPage {
  struct Publication {
    std::uint64_t node = 0;  ///< TopicPosition::key_of()
    std::uint64_t order = 0;
    std::string topic{};
    std::string message{};
    Bytes body{};
    PROCESSHUB_FIELDS(node, order, topic, message, body)
  };
  std::vector<Publication> publications{};  ///< the reliable ones, in the order in which they came
  std::uint64_t missed = 0;                 ///< the lossy ones; at least 1 if any others may be lost
  TopicPosition end{};
  bool more = false;
  bool is_forwarded = false;
  PROCESSHUB_FIELDS(publications, missed, end, more, is_forwarded)
};

}  // namespace processhub
