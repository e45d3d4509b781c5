// Wire messages of topics; rows of Message in messages.hpp.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/publishing.hpp"
#include "core/protocol/wire/codec.hpp"
#include "processhub/ids.hpp"
#include "processhub/time.hpp"
#include "processhub/topic.hpp"

namespace processhub::protocol {

/// Something was published. Nodes and clients get it over their session; nodes up to 0.4 send it over PUB.
struct TopicNews {
  static constexpr std::string_view name = "topic_news";
  std::string topic{};
  std::string message{};
  Bytes body{};
  std::uint64_t number = 0;  ///< among those of this publisher under this topic; 1: begins anew
  std::uint64_t order = 0;   ///< among all of this publisher; reliable ones are counted for themselves
  bool reliable = false;
  NodeId publisher{};        ///< none: the sender
  std::uint64_t missed = 0;  ///< of this topic, right before this one; told to clients
  PROCESSHUB_FIELDS(topic, message, body, number, order, reliable, publisher, missed)
};

/// How many publications the sender has made. It comes with a farewell, while the receiver is far behind, and
/// from older nodes at intervals.
struct TopicMark {
  static constexpr std::string_view name = "topic_mark";
  std::uint64_t order = 0;  ///< reliable ones
  std::uint64_t lossy = 0;
  PROCESSHUB_FIELDS(order, lossy)
};

/// Requests the reliable publications from this order on.
struct TopicAsk {
  static constexpr std::string_view name = "topic_ask";
  std::uint64_t from = 0;
  PROCESSHUB_FIELDS(from)
};

/// The sender has a backlog of the receiver's publications for its subscribers, and is working on it.
struct TopicHold {
  static constexpr std::string_view name = "topic_hold";
  Duration time{};  ///< it wants no further ones for so long; zero ends an earlier hold
  PROCESSHUB_FIELDS(time)
};

/// The publications of one node and kind that the receiver wanted and will never get, among the orders after
/// `after` and up to `upto`. Both are 0 if the orders are unknown.
struct TopicGap {
  struct Count {
    std::string topic{};  ///< empty: any; then `count` is an upper bound, or 0 for unknown
    std::uint64_t count = 0;
    PROCESSHUB_FIELDS(topic, count)
  };
  NodeId publisher{};  ///< none: any
  bool reliable = false;
  std::uint64_t after = 0;
  std::uint64_t upto = 0;
  std::vector<Count> counts{};
  PROCESSHUB_FIELDS(publisher, reliable, after, upto, counts)

  static TopicGap of(const Missed& loss) {
    return {loss.publisher, loss.reliable, 0, 0, {{loss.exact ? loss.topic : std::string(), loss.count}}};
  }
  /// The topics of these orders are unknown.
  static TopicGap inexact(NodeId publisher, bool reliable, std::uint64_t after, std::uint64_t upto) {
    return {publisher, reliable, after, upto, {{{}, upto - after}}};
  }
  /// For a reader that has had all orders up to `had`. It is inexact if that is within the gap.
  std::vector<Missed> losses_after(std::uint64_t had) const {
    if (upto != 0 && had >= upto) return {};
    if (upto != 0 && had > after) return {{{}, publisher, upto - had, reliable, false}};
    std::vector<Missed> losses;
    losses.reserve(counts.size());
    for (const auto& [topic, count] : counts)
      losses.push_back({topic, publisher, count, reliable, !topic.empty()});
    return losses;
  }
};

/// The reliable publications before `first` will not come: they are lost, or were before the receiver's time.
/// It begins the publications of a session, reports drops, and is an older node's answer to TopicAsk.
struct TopicReplay {
  static constexpr std::string_view name = "topic_replay";
  std::uint64_t first = 0;
  bool before_your_time = false;
  std::vector<TopicNews> news{};
  std::vector<TopicGap> lost{};
  /// Only at the beginning. From then on, every publication comes in order or is in `lost`.
  std::uint64_t first_lossy = 0;
  PROCESSHUB_FIELDS(first, before_your_time, news, lost, first_lossy)
};

struct TopicHad {
  NodeId publisher{};
  std::uint64_t order = 0;
  PROCESSHUB_FIELDS(publisher, order)
};

/// Consecutive entries in the table of publications that the parts from one node have brought.
struct TopicRun {
  std::uint64_t first = 0;
  std::uint64_t count = 0;
  PROCESSHUB_FIELDS(first, count)
};

/// The subscription of a child that moves to the receiver. Its publications come first, in parts without a
/// `uid`. A part without any announces the cursor.
struct TopicPlace {
  static constexpr std::string_view name = "topic_place";
  Uid uid{};
  /// It is owed no reliable publication up to these, except those of its parts. Of a publisher that is not
  /// named it has had none, or that one is long gone.
  std::vector<TopicHad> had{};
  std::optional<Duration> age{};  ///< for so long it has listened, at least; older versions do not say
  /// Of a part. Between nodes up to 0.4 and others they have no owner, are all reliable, and follow `had`.
  std::vector<TopicNews> earlier{};
  Uid owner{};                             ///< of a part
  std::optional<std::uint64_t> waiting{};  ///< the publications in all earlier parts
  std::uint64_t returned = 0;              ///< so many of them were in its mailbox
  std::vector<TopicHad> had_lossy{};
  std::vector<std::string> patterns{};
  std::vector<TopicGap> unreported{};
  std::vector<TopicGap> unrepeated{};
  std::vector<TopicGap> unclaimed{};  ///< of patterns that its last worker has not subscribed to again
  /// A part with runs consists of those. Its `earlier` are appended to the table, which had `table_size`
  /// entries.
  std::vector<TopicRun> runs{};
  std::uint64_t table_size = 0;
  PROCESSHUB_FIELDS(uid, had, age, earlier, owner, waiting, returned, had_lossy, patterns, unreported,
                    unrepeated, unclaimed, runs, table_size)
};

// What clients say with the admin verbs subscribe, publish and broadcast, as a msgpack array or map.

/// The last reliable message that a client has had of a node.
struct ClientHad {
  std::string name{};
  std::uint64_t incarnation = 0;
  std::uint64_t order = 0;
  PROCESSHUB_FIELDS(name, incarnation, order)
};
/// Everything the client wants from now on; or what has changed, to a node that takes that.
struct SubscribeArgs {
  std::vector<std::string> patterns{};
  bool change = false;
  std::vector<std::string> gone{};
  /// Of one that comes from another node: for how many µs it had wanted each pattern when this node's hello
  /// came. The two share no clock, and a request may be long on its way.
  std::vector<std::int64_t> ages{};
  std::vector<ClientHad> had{};
  PROCESSHUB_FIELDS(patterns, change, gone, ages, had)
};
/// The answer to it.
struct Subscribed {
  bool changes = false;  ///< from now on they are enough
  PROCESSHUB_FIELDS(changes)
};
/// The publications that a client has dropped itself.
struct MissedArgs {
  std::uint64_t count = 0;
  PROCESSHUB_FIELDS(count)
};
/// At most so many publications of a client may have reached no node. The topic and message are those of one
/// of them, and prove the right to publish.
struct LostArgs {
  std::string topic{};
  std::string message{};
  bool reliable = false;
  std::uint64_t count = 0;
  PROCESSHUB_FIELDS(topic, message, reliable, count)
};
/// To all children with the tag.
struct BroadcastArgs {
  std::string tag{};
  std::string message{};
  Bytes body{};
  PROCESSHUB_FIELDS(tag, message, body)
};

}  // namespace processhub::protocol
