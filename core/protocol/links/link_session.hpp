// LinkSession: the numbered, acknowledged stream between two incarnations. Sans-IO: frames in, frames out,
// time handed in.
//
// How to use it (a node and a client do the same):
//   LinkSession s(session_id(own nonce, their nonce, own NodeId hash, their NodeId hash), limits);
//   s.send(Lane::control, AdminRequest{...});         // queued; false: the lane's ring is full
//   (back-pressure) s.flush(now, [&](Bytes frame) { out(frame); });   // once per turn: full frames,
//   repetitions, acknowledgements s.on_frame(now, header, rest, [&](Part part) {...});  // parts in order,
//   each once wake up for flush() again no later than s.next_deadline().
// A connection that ended has lost what was under way: after reconnected() all of it goes out again. One that
// lives is first asked, with a few bytes, if nothing is confirmed in time or the peer misses frames. The
// question travels behind all that was sent before it, so its answer says what is lost, and only that is
// repeated: what still waits for its turn on a narrow line never is. How much of a lane is under way follows
// from how long frames take to be confirmed, so that a large message, or a flood of small ones, never stands
// for long before the other lane's next frame on a narrow line.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "core/base/containers.hpp"
#include "core/protocol/links/lane_queue.hpp"
#include "core/protocol/wire/call_batches.hpp"
#include "core/protocol/wire/frame.hpp"
#include "core/protocol/wire/messages.hpp"
#include "processhub/time.hpp"

namespace processhub::protocol {

struct SessionLimits {
  /// Queued and unacknowledged, per lane: so much of long messages, which are cut, and as much of others. A
  /// long one always fits when there is no other.
  std::uint64_t ring_bytes = 64ULL << 20;
  std::uint64_t max_message = 64ULL << 20;   ///< a longer one is refused on both ends
  std::size_t window_frames = 512;           ///< in flight per lane
  std::uint64_t window_bytes = 16ULL << 20;  ///< the same, at most
  /// A frame that is confirmed so much later than the quickest has waited for others: the window shrinks.
  Duration window_delay = std::chrono::milliseconds(150);
  Duration ask_after = std::chrono::milliseconds(200);  ///< without a confirmation, at least
  Duration ask_again_max = std::chrono::seconds(2);     ///< between two questions, at most
  Duration ack_delay = std::chrono::milliseconds(10);
};

/// How a message is sent, if not as any other.
struct Sending {
  /// What is said to explain why something else was not said may exceed the ring by this much.
  static constexpr std::uint64_t kSpare = 1ULL << 20;
  LaneQueue::Flow flow = LaneQueue::kLast;
  std::uint64_t spare = 0;

  static Sending in_flow(std::uint64_t hash, std::uint64_t spare = 0) {
    return {LaneQueue::flow_of(hash), spare};
  }
  static Sending as_answer(const CallReply& reply, std::uint64_t spare = 0) {
    return reply.body.size() <= AnswerBatch::kLongest ? Sending{LaneQueue::kShortAnswers, spare}
                                                      : in_flow(reply.token, spare);
  }
};

/// A part for LinkSession::feed(), in three pieces.
struct FeedPart {
  std::string_view head{};
  std::string_view body{};
  std::string_view end{};
  std::shared_ptr<const Bytes> owner{};  ///< of `body`, if the part is long; other sessions share it

  std::size_t size() const { return head.size() + body.size() + end.size(); }
};

/// Equal on both sides.
std::uint64_t session_id(std::uint64_t nonce_a, std::uint64_t nonce_b, std::uint64_t node_a,
                         std::uint64_t node_b);

class LinkSession {
 public:
  using Emit = std::function<void(Bytes frame)>;
  using Deliver = std::function<void(const Part& part)>;
  /// Takes whole parts from the front of what is left of a frame, and returns the rest.
  using Skim = std::function<std::string_view(std::string_view parts)>;

  LinkSession(std::uint64_t id, const SessionLimits& limits) : id_(id), limits_(limits) {}

  std::uint64_t id() const { return id_; }

  /// Messages of one flow arrive in order. Those of different flows may overtake each other.
  template <class M>
  bool send(Lane lane, const M& message, Sending how = {}) {
    if constexpr (requires {
                    std::string_view(message.body);
                  })  // a flood that is refused is not copied first
      if (LaneQueue::is_long(message.body) && !takes(lane, message.body, how)) return false;
    scratch_.clear();
    Writer w(scratch_);
    put(w, message);
    if (!LaneQueue::is_long(scratch_)) return send_raw(lane, message_kind<M>(), scratch_, how);
    auto whole = std::exchange(scratch_, {});
    return send_long(lane, message_kind<M>(), {}, whole, how);
  }
  /// The same for a call or reply that gives a long body away if it is sent.
  template <class M>
  bool give(Lane lane, M& message, Sending how) {
    if (!LaneQueue::is_long(message.body)) return send(lane, message, how);
    auto body = std::exchange(message.body, {});  // on the wire it is last, and has no length
    Bytes head;
    Writer w(head);
    put(w, message);
    message.body = std::move(body);
    if (head.size() >= kFrameTarget / 2) return send(lane, message, how);
    return send_long(lane, message_kind<M>(), head, message.body, how);
  }
  bool give(Lane lane, AdminReply& reply);
  bool send_raw(Lane lane, std::uint16_t kind, std::string_view body, Sending how = {});
  /// For the data path: parts that are written already, on the data lane. Returns their copy, which may be
  /// changed until the next call. Null: there is no room, or they do not fit into one frame.
  char* send_parts(LaneQueue::Flow flow, std::string_view parts) {
    auto& out = lanes_[static_cast<int>(Lane::data)];
    if (parts.size() > kFrameTarget || out.bytes + parts.size() > limits_.ring_bytes) return nullptr;
    out.bytes += parts.size();
    return out.queue.push_parts(flow, parts);
  }
  // -- for an Outbox. Its backlog never enters the ring, so other messages neither wait nor fail behind it.
  /// True until the feed has what the next flush() can send, and one frame more.
  bool wants_feed() const;
  /// Returns the position behind the part.
  std::uint64_t feed(std::uint16_t kind, const FeedPart& part);
  /// The peer has all parts of the feed up to this position.
  std::uint64_t feed_acknowledged() const { return lanes_[static_cast<int>(Lane::data)].feed_acknowledged; }
  std::uint64_t feed_position() const { return fed_; }
  /// How many bytes of LaneQueue::kBacklogs it wants now: none while any wait, else as for the feed.
  std::uint64_t backlog_room() const;

  // -- for a node that waits until its data has arrived
  /// When the peer last confirmed data, or the first unconfirmed frame was sent.
  Time last_progress(Time now) const {
    const auto& out = lanes_[static_cast<int>(Lane::data)];
    return out.unacked.empty() ? now : out.progressed;
  }
  /// Marks all messages and publications that it has been given. It replaces an earlier mark.
  void mark();
  /// True if the peer has all that was marked. When that is sent, it asks the peer to confirm at once.
  bool poll_mark(Time now);

  // -- for a receiver that is behind
  /// From `deliver`: the following parts wait, and are not confirmed, so the peer's window fills.
  void pause() { is_paused_ = true; }
  /// Delivers them, until it is paused again. The result is that of on_frame().
  bool resume(Time now, const Deliver& deliver, const Skim& skim);

  /// There is room for it.
  bool takes(Lane lane, std::string_view body, Sending how = {}) const;
  void flush(Time now, const Emit& emit);
  /// False: the frame is malformed; the session should end. `deliver` gets each part that `skim` leaves.
  bool on_frame(Time now, const SessionHeader& header, std::string_view rest, const Deliver& deliver,
                const Skim& skim = {});
  /// The link came up again: everything unacknowledged goes out with the next flush.
  void reconnected();
  /// The link took no frame, its queue is full: asks soon what arrived, and less and less often until the
  /// peer confirms some.
  void refused(Time now);
  Time next_deadline() const;
  /// Since when frames are under way without any of them being acknowledged, or a question answered; kNever:
  /// none are.
  Time waiting_since() const { return waiting_since_; }
  /// A frame that only acknowledges.
  Bytes bare_ack() const;
  /// Nothing queued and nothing unacknowledged.
  bool idle() const;
  /// For the end of the session: hands over every part of the lane that is not acknowledged. Of a long part
  /// only the beginning is given.
  void drain(Lane lane, const Deliver& take);
  /// Frames of the peer wait here for one before them.
  bool has_gap() const { return in_[0].gap || in_[1].gap; }
  std::uint64_t queued_bytes(Lane lane) const {
    const auto& out = lanes_[static_cast<int>(lane)];
    return out.bytes + out.long_bytes;
  }
  /// Sent and not confirmed.
  std::uint64_t under_way(Lane lane) const { return lanes_[static_cast<int>(lane)].under_way; }
  std::uint64_t resends() const { return resends_; }
  /// The last sequence given to a frame, and the last one that came in order.
  std::uint64_t sent(Lane lane) const { return lanes_[static_cast<int>(lane)].next_seq - 1; }
  std::uint64_t received(Lane lane) const { return in_[static_cast<int>(lane)].received; }

 private:
  struct Sent {
    std::uint64_t seq = 0;
    Bytes frame{};
    Time when{};
    std::uint64_t feed_taken = 0;  ///< with this frame
    bool again = false;            ///< its confirmation says nothing about how long it took
  };
  static constexpr std::uint64_t kFirstWindow = 2 * (kFrameTarget + 1024);
  struct Out {
    LaneQueue queue{};  ///< not yet in the window
    Fifo<Sent> unacked{};
    std::uint64_t next_seq = 1;
    std::uint64_t bytes = 0;
    std::uint64_t long_bytes = 0;         ///< of fragments
    std::uint64_t asked_upto = 0;         ///< what was sent before the open question
    Time waits_since{};                   ///< the last confirmation; or the first frame after all were
    Time progressed{};                    ///< the same, but the answer to a question does not count
    std::uint64_t lost_upto = 0;          ///< what of `unacked` goes out again
    std::uint64_t under_way = 0;          ///< bytes of `unacked`
    std::uint64_t window = kFirstWindow;  ///< what they may be
    std::uint64_t feed_acknowledged = 0;
    Time shrunk{-1'000'000};
    Bytes begun{};  ///< the first frame of a long part of which only some frames are acknowledged
    bool window_full = false;

    bool idle() const { return queue.empty() && unacked.empty(); }
  };
  struct In {
    std::uint64_t received = 0;  ///< delivered in order up to here
    std::map<std::uint64_t, std::pair<std::uint8_t, Bytes>> early{};
    Bytes partial{};
    bool gap = false;
    bool delivering = false;
  };

  void on_ack(Time now, Lane lane, std::uint64_t ack);
  void on_bare_frame(Time now, const SessionHeader& header, std::string_view rest);
  void on_answer(Time now, std::uint64_t number, bool gap);
  void learn(Time now, Out& out, const Sent& last, std::uint64_t bytes, bool behind_loss);
  bool has_room(const Out& out) const;
  bool all_confirmed() const;
  void ask(Time now, const Emit& emit);
  void wait_for_progress(Time now);
  Duration patience() const;
  void flush_lane(Time now, Lane lane, const Emit& emit, bool& sent);
  void emit_numbered(std::uint8_t flag, std::uint64_t number, const Emit& emit) const;
  bool send_long(Lane lane, std::uint16_t kind, std::string_view head, Bytes& tail, Sending how);
  void emit_frame(Lane lane, Sent& sent, const Emit& emit);
  SessionHeader header_for(Lane lane, std::uint64_t seq, std::uint8_t flags) const;
  std::uint64_t free_window() const;
  bool take_early(In& in, const Deliver& deliver, const Skim& skim);
  bool take_body(In& in, std::uint8_t flags, std::string_view body, const Deliver& deliver, const Skim& skim);

  std::uint64_t id_;
  SessionLimits limits_;
  Out lanes_[kLanes];
  In in_[kLanes];
  Bytes scratch_{};
  std::uint64_t fed_ = 0;
  std::optional<std::uint64_t> marked_upto_{};  ///< the last frame, once all that was marked is sent
  bool is_paused_ = false;
  Time ask_due_ = kNever;
  Duration ask_wait_{};
  std::uint64_t question_ = 0;   ///< the last one
  bool asks_ = false;            ///< it has no answer yet
  std::uint64_t to_answer_ = 0;  ///< a question of the peer's; 0: none
  Duration round_trip_{};        ///< smoothed
  Duration quickest_ = kNever;   ///< of this connection
  Time ack_due_ = kNever;
  Time waiting_since_ = kNever;
  Time last_repeated_{-1'000'000};
  Time refused_until_{-1'000'000};
  Duration refused_wait_{};
  std::uint32_t unacked_in_ = 0;
  std::uint64_t bytes_in_ = 0;
  std::uint64_t resends_ = 0;
};

}  // namespace processhub::protocol
