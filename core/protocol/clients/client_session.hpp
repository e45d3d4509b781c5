// One conversation with a node as a client: hello, then requests and replies on a session's control lane,
// calls and casts on its data lane. Sans-IO: frames in, frames out, time handed in. One thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/one_of.hpp"
#include "core/protocol/links/link_session.hpp"
#include "core/protocol/wire/messages.hpp"
#include "processhub/time.hpp"

namespace processhub::protocol {

/// A client's estimate of a node's clock, so that the node can tell that a request has come too
/// late. Each reading has been on its way, so the estimate is never ahead, and a deadline never later than
/// the client's own.
class NodeClock {
 public:
  /// `theirs`: zero from a node that does not say it.
  void note(Time ours, Time theirs) {
    constexpr int kDrift = 5'000;  // at most one part in so many
    if (theirs == Time{}) return;
    lead_ = std::max(theirs - ours, lead_ ? *lead_ - (ours - noted_) / kDrift : Duration::min());
    noted_ = ours;
  }
  /// Zero: not known.
  Time convert(Time ours) const { return lead_ ? ours + *lead_ : Time{}; }

 private:
  std::optional<Duration> lead_{};
  Time noted_{};
};

class ClientSession {
 public:
  enum class State : std::uint8_t {
    greeting,  ///< the hello is sent, not yet answered
    open,
    ended,  ///< refused, or the node forgot the session: why() says so
  };

  /// `nonce` must be fresh for every session.
  ClientSession(NodeId self, std::uint64_t nonce, bool one_node = false)
      : self_(self), nonce_(nonce), one_node_(one_node) {}

  State state() const { return state_; }
  const std::string& why() const { return why_; }
  NodeId node() const { return node_; }
  const std::string& hub_id() const { return hub_id_; }
  /// Bytes of a message that the node takes.
  std::uint64_t longest() const { return longest_; }
  /// Some of its cluster's children may be durable.
  bool has_store() const { return has_store_; }
  bool takes_keys_and_queries() const { return takes_keys_and_queries_; }
  bool confirms_publications() const { return confirms_publications_; }
  /// Durable ones.
  bool has_subscriptions() const { return has_subscriptions_; }
  /// The node sends a TopicGap for each loss, and takes the verb `missed`.
  bool reports_losses() const { return reports_losses_; }

  const NodeClock& clock() const { return clock_; }

  /// Goes out when the session is open. False: it is larger than a session takes.
  bool request(AdminRequest request);
  /// A call (or a cast: token 0) of an open session. False: it is too large, or too much waits.
  bool call(const CallRequest& request);
  /// The same for one that is written already. Returns its copy in the session; null: too much waits.
  char* send_part(LaneQueue::Flow flow, std::string_view part) {
    return session_ ? session_->send_parts(flow, part) : nullptr;
  }
  void on_frame(Time now, std::string_view frame);
  /// Adds what is to be sent now.
  void flush(Time now, std::vector<Bytes>& frames);
  Time next_deadline() const;
  std::optional<AdminReply> take_reply();
  std::optional<CallReply> take_call_reply();
  using News = OneOf<TopicNews, TopicGap>;
  std::optional<News> take_news();
  /// The node has announced that it is leaving: it still answers, but wants its clients gone.
  bool leaving() const { return leaving_; }
  /// Everything that was sent has been acknowledged.
  bool idle() const { return !session_ || session_->idle(); }
  /// Ends the session: the returned frame, if any, notifies the node.
  std::optional<Bytes> goodbye();

 private:
  void on_hello(Time now, std::string_view body);
  void on_refusal(std::string_view body);
  void on_session_frame(Time now, std::string_view rest);
  void end(std::string why);
  Bytes hello() const;

  NodeId self_;
  std::uint64_t nonce_;
  bool one_node_;
  State state_ = State::greeting;
  std::string why_{};
  NodeId node_{};
  std::string hub_id_{};
  std::uint64_t longest_ = ~std::uint64_t{0};
  bool has_store_ = false;
  bool takes_keys_and_queries_ = false;
  bool confirms_publications_ = false;
  bool has_subscriptions_ = false;
  bool reports_losses_ = false;
  bool leaving_ = false;
  Time hello_due_{};
  NodeClock clock_{};
  std::optional<LinkSession> session_{};
  std::vector<AdminRequest> waiting_{};
  std::deque<AdminReply> replies_{};
  std::deque<CallReply> call_replies_{};
  std::deque<News> news_{};
};

}  // namespace processhub::protocol
