#include "core/protocol/links/link_session.hpp"

#include "core/protocol/wire/frame.hpp"

#include <algorithm>
#include <utility>

#include "core/base/check.hpp"
#include "core/base/mutation.hpp"

namespace processhub::protocol {

namespace {

constexpr std::uint32_t kAckEvery = 32;  // frames received before an acknowledgement does not wait
constexpr std::size_t kAckBytes = 2 * kFrameTarget;  // the same in bytes: what a sender has room for at first
constexpr std::uint64_t kBytesOfAFlush = 1U << 20;   // to copy a whole window at once would stall the loop
constexpr std::uint64_t kNoFrame = ~std::uint64_t{0};
constexpr Duration kRepeatPause = std::chrono::milliseconds(20);
constexpr Duration kRefusedFirst = std::chrono::milliseconds(5);
constexpr Duration kRefusedMax = std::chrono::milliseconds(320);

std::uint64_t mix(std::uint64_t a, std::uint64_t b) {
  std::uint64_t x = a * 0x9E3779B97F4A7C15ULL ^ (b + 0xD6E8FEB86659FD93ULL + (a << 6) + (a >> 2));
  x ^= x >> 32;
  x *= 0xD6E8FEB86659FD93ULL;
  return x ^ (x >> 29);
}

}  // namespace

std::uint64_t session_id(std::uint64_t nonce_a, std::uint64_t nonce_b, std::uint64_t node_a,
                         std::uint64_t node_b) {
  if (node_b < node_a || (node_a == node_b && nonce_b < nonce_a)) {
    std::swap(node_a, node_b);
    std::swap(nonce_a, nonce_b);
  }
  return mix(mix(mix(nonce_a, nonce_b), node_a), node_b) | 1;
}

bool LinkSession::takes(Lane lane, std::string_view body, Sending how) const {
  const auto& out = lanes_[static_cast<int>(lane)];
  const auto room = limits_.ring_bytes + how.spare;
  if (body.size() > limits_.max_message) return false;
  return LaneQueue::is_long(body) ? out.long_bytes < room : out.bytes + body.size() <= room;
}

bool LinkSession::send_raw(Lane lane, std::uint16_t kind, std::string_view body, Sending how) {
  if (!takes(lane, body, how)) return false;
  auto& out = lanes_[static_cast<int>(lane)];
  (LaneQueue::is_long(body) ? out.long_bytes : out.bytes) += body.size() + kPartHeaderSize;
  out.queue.push(how.flow, kind, body);
  return true;
}

bool LinkSession::give(Lane lane, AdminReply& reply) {
  if (!LaneQueue::is_long(reply.body)) return send(lane, reply);
  Bytes head;
  Writer w(head);
  w.array(3);  // without the optional clock, so that the body comes last
  w.uint(reply.request);
  w.uint(reply.code);
  w.text_head(reply.body.size());
  return send_long(lane, message_kind<AdminReply>(), head, reply.body, {});
}

/// Takes `tail` if it is sent.
bool LinkSession::send_long(Lane lane, std::uint16_t kind, std::string_view head, Bytes& tail, Sending how) {
  const auto size = head.size() + tail.size();
  if (size > limits_.max_message || !takes(lane, tail, how)) return false;
  auto& out = lanes_[static_cast<int>(lane)];
  out.long_bytes += size + kPartHeaderSize;
  out.queue.push_long(how.flow, kind, head, std::make_shared<const Bytes>(std::exchange(tail, {})));
  return true;
}

/// Of the data lane, as far as the next flush() can use it.
std::uint64_t LinkSession::free_window() const {
  const auto& out = lanes_[static_cast<int>(Lane::data)];
  const auto window = std::min(out.window, limits_.window_bytes);
  return std::min(window - std::min(window, out.under_way), kBytesOfAFlush);
}

/// A message that waits for the end of all flows gets its turn first.
bool LinkSession::wants_feed() const {
  const auto& out = lanes_[static_cast<int>(Lane::data)];
  if (out.queue.last_waits() || fed_ - out.feed_acknowledged >= limits_.ring_bytes / 4) return false;
  return fed_ - out.queue.feed_taken() < free_window() + kFrameTarget;
}

std::uint64_t LinkSession::backlog_room() const {
  const auto& queue = lanes_[static_cast<int>(Lane::data)].queue;
  return queue.has_backlogs() || queue.last_waits() ? 0 : free_window() + kFrameTarget;
}

void LinkSession::mark() {
  lanes_[static_cast<int>(Lane::data)].queue.mark();
  marked_upto_.reset();
}

bool LinkSession::poll_mark(Time now) {
  const auto& out = lanes_[static_cast<int>(Lane::data)];
  if (out.queue.has_marked()) return false;
  if (!marked_upto_) {
    marked_upto_ = out.next_seq - 1;
    if (!out.unacked.empty() && !asks_) ask_due_ = now;
  }
  return out.unacked.empty() || out.unacked.front().seq > *marked_upto_;
}

std::uint64_t LinkSession::feed(std::uint16_t kind, const FeedPart& part) {
  auto& out = lanes_[static_cast<int>(Lane::data)];
  const auto size = part.size() + kPartHeaderSize;
  (size > kFrameTarget ? out.long_bytes : out.bytes) += size;
  if (part.owner)
    out.queue.push_long(LaneQueue::kFeed, kind, part.head, part.owner, part.end);
  else if (part.body.empty())
    out.queue.push(LaneQueue::kFeed, kind, part.head);
  else
    out.queue.push_short(LaneQueue::kFeed, kind, {part.head, part.body, part.end});
  return fed_ += size;
}

SessionHeader LinkSession::header_for(Lane lane, std::uint64_t seq, std::uint8_t flags) const {
  SessionHeader h{id_, lane, flags, seq, {in_[0].received, in_[1].received}};
  if (in_[0].gap || in_[1].gap) h.flags |= kFlagGap;
  return h;
}

void LinkSession::emit_frame(Lane lane, Sent& sent, const Emit& emit) {
  auto flags = static_cast<std::uint8_t>(sent.frame[kSessionFlagsAt] & ~kFlagGap);
  write_session_header(sent.frame.data(), header_for(lane, sent.seq, flags));
  emit(sent.frame);
}

/// One frame may always be under way, however long it takes.
bool LinkSession::has_room(const Out& out) const {
  if (out.unacked.empty()) return true;
  return out.unacked.size() < limits_.window_frames &&
         out.under_way + kFrameTarget + kSessionHeaderSize <= std::min(out.window, limits_.window_bytes);
}

Duration LinkSession::patience() const {
  return std::clamp(round_trip_ * 2, limits_.ask_after, std::max(limits_.ask_after, limits_.ask_again_max));
}

bool LinkSession::all_confirmed() const { return lanes_[0].unacked.empty() && lanes_[1].unacked.empty(); }

void LinkSession::flush_lane(Time now, Lane lane, const Emit& emit, bool& sent) {
  auto& out = lanes_[static_cast<int>(lane)];
  if (mutated(Mutation::no_resend)) out.lost_upto = 0;
  for (auto& s : out.unacked) {
    if (s.seq > out.lost_upto) break;
    s.again = true;
    emit_frame(lane, s, emit);
    last_repeated_ = now;
    ++resends_;
    sent = true;
  }
  out.lost_upto = 0;
  const auto enough = out.under_way + kBytesOfAFlush;
  while (!out.queue.empty() && has_room(out) && out.under_way < enough) {
    if (out.unacked.empty()) out.waits_since = out.progressed = now;
    out.unacked.push_back({out.next_seq++, out.queue.take(), now, out.queue.feed_taken()});
    out.under_way += out.unacked.back().frame.size();
    emit_frame(lane, out.unacked.back(), emit);
    sent = true;
  }
  out.window_full = out.window_full || (!out.queue.empty() && !has_room(out));
  if (out.unacked.empty()) return;
  if (waiting_since_ == kNever) waiting_since_ = now;
  if (ask_due_ == kNever) ask_due_ = now + patience();
}

void LinkSession::emit_numbered(std::uint8_t flag, std::uint64_t number, const Emit& emit) const {
  Bytes frame;
  append_session_header(frame, header_for(Lane::control, 0, flag));
  put_u64(frame, number);
  emit(std::move(frame));
}

/// One question at a time. It may be lost itself: then it is put again.
void LinkSession::ask(Time now, const Emit& emit) {
  if (!std::exchange(asks_, true)) {
    ++question_;
    ask_wait_ = patience();
    for (auto& out : lanes_) out.asked_upto = out.next_seq - 1;
  } else {
    ask_wait_ = std::min(ask_wait_ * 2, std::max(limits_.ask_again_max, patience()));
  }
  emit_numbered(kFlagQuestion, question_, emit);
  ask_due_ = now + ask_wait_;
}

/// What was sent before the question, and is not confirmed by the answer, is lost. Where the peer misses a
/// frame it may have what came behind it.
void LinkSession::on_answer(Time now, std::uint64_t number, bool gap) {
  if (number != question_ || !std::exchange(asks_, false)) return;
  for (auto& out : lanes_) {
    const auto first = out.unacked.empty() ? kNoFrame : out.unacked.front().seq;
    if (first <= out.asked_upto) out.lost_upto = gap ? first : out.asked_upto;
    out.waits_since = now;
  }
  if (waiting_since_ != kNever) waiting_since_ = now;  // the way is open
  wait_for_progress(now);
}

/// Each lane waits for itself: one may go on for ever while the other lacks what was lost. So a question that
/// has no answer is put again when it is due, too, whatever else is confirmed meanwhile.
void LinkSession::wait_for_progress(Time now) {
  if (all_confirmed()) asks_ = false;
  if (asks_) return;
  ask_due_ = kNever;
  for (const auto& out : lanes_)
    if (!out.unacked.empty()) ask_due_ = std::min(ask_due_, out.waits_since + patience());
  if (!all_confirmed() && now < refused_until_) ask_due_ = refused_until_;
}

Bytes LinkSession::bare_ack() const {
  Bytes frame;
  append_session_header(frame, header_for(Lane::control, 0, 0));
  return frame;
}

void LinkSession::flush(Time now, const Emit& emit) {
  bool sent = false;
  for (const auto lane : {Lane::control, Lane::data})
    if (const auto& out = lanes_[static_cast<int>(lane)]; !out.idle() || out.lost_upto != 0)
      flush_lane(now, lane, emit, sent);
  if (now >= ask_due_) {
    ask(now, emit);
    sent = true;
  }
  if (to_answer_ != 0) {
    emit_numbered(kFlagAnswer, std::exchange(to_answer_, 0), emit);
    sent = true;
  }
  bool due = now >= ack_due_ || unacked_in_ >= kAckEvery || bytes_in_ >= kAckBytes || has_gap();
  if (!sent && unacked_in_ > 0 && due) {
    emit(bare_ack());
    sent = true;
  }
  if (sent) {
    unacked_in_ = 0;
    bytes_in_ = 0;
    ack_due_ = kNever;
  }
}

/// The window grows while it is what limits the sender, and shrinks when frames wait for each other on the
/// way. Of what was sent twice nobody knows which of the two was confirmed.
void LinkSession::learn(Time now, Out& out, const Sent& last, std::uint64_t bytes, bool behind_loss) {
  if (last.again) return;
  const auto took = now - last.when;
  // It has waited for a repetition. As a round trip that would make each next repetition later.
  if (!behind_loss) round_trip_ = round_trip_ == Duration::zero() ? took : (round_trip_ * 7 + took) / 8;
  quickest_ = std::min(quickest_, took);
  if (took > quickest_ + limits_.window_delay) {
    if (now - out.shrunk >= took) {
      out.window = std::max(out.window / 2, kFirstWindow);
      out.shrunk = now;
    }
  } else if (out.window_full) {
    out.window = std::min(limits_.window_bytes, out.window + bytes);
  }
  out.window_full = false;
}

namespace {

bool is_last_fragment(const Bytes& frame) { return (frame[kSessionFlagsAt] & kFlagLastFragment) != 0; }

/// `begun` is the start of the long part's first frame, until its last frame has passed.
void follow_long_part(Bytes& begun, const Bytes& fragment) {
  constexpr std::size_t kEnoughForHeaders = 2048;
  if (is_last_fragment(fragment))
    begun.clear();
  else if (begun.empty())
    begun = fragment.substr(0, kEnoughForHeaders);
}

}  // namespace

void LinkSession::drain(Lane lane, const Deliver& take) {
  auto& out = lanes_[static_cast<int>(lane)];
  const auto see = [&](const Bytes& frame) {
    if (!LaneQueue::is_fragment(frame)) {
      auto parts = std::string_view(frame).substr(kSessionHeaderSize);
      while (const auto part = take_part(parts)) take(*part);
      return;
    }
    if (is_last_fragment(frame)) {
      const auto head = std::string_view(out.begun.empty() ? frame : out.begun).substr(kSessionHeaderSize);
      take({load_le<std::uint16_t>(head.data()), head.substr(kPartHeaderSize)});
    }
    follow_long_part(out.begun, frame);
  };
  for (; !out.unacked.empty(); out.unacked.pop_front()) see(out.unacked.front().frame);
  while (!out.queue.empty()) see(out.queue.take());
}

void LinkSession::on_ack(Time now, Lane lane, std::uint64_t ack) {
  auto& out = lanes_[static_cast<int>(lane)];
  if (out.unacked.empty() || out.unacked.front().seq > ack) return;
  Sent last;
  bool behind_loss = false;
  std::uint64_t bytes = 0;
  while (!out.unacked.empty() && out.unacked.front().seq <= ack) {
    behind_loss = behind_loss || last.again;
    last = std::move(out.unacked.front());
    out.unacked.pop_front();
    bytes += last.frame.size();
    if (LaneQueue::is_fragment(last.frame)) follow_long_part(out.begun, last.frame);
    auto& queued = LaneQueue::is_fragment(last.frame) ? out.long_bytes : out.bytes;
    queued -= std::min<std::uint64_t>(queued, last.frame.size() - kSessionHeaderSize);
  }
  out.feed_acknowledged = last.feed_taken;
  out.under_way -= bytes;
  out.waits_since = out.progressed = now;
  learn(now, out, last, bytes, behind_loss);
  refused_wait_ = Duration::zero();
  waiting_since_ = all_confirmed() ? kNever : now;
  wait_for_progress(now);
}

/// A frame that only acknowledges, or a question, or its answer.
void LinkSession::on_bare_frame(Time now, const SessionHeader& h, std::string_view rest) {
  const auto number = take_u64(rest);
  const bool gap = (h.flags & kFlagGap) != 0;
  if (number && (h.flags & kFlagAnswer) != 0) return on_answer(now, *number, gap);
  if (number && (h.flags & kFlagQuestion) != 0) to_answer_ = *number;
}

bool LinkSession::on_frame(Time now, const SessionHeader& h, std::string_view rest, const Deliver& deliver,
                           const Skim& skim) {
  on_ack(now, Lane::control, h.ack[0]);
  on_ack(now, Lane::data, h.ack[1]);
  if ((h.flags & kFlagGap) != 0 && !asks_ && !all_confirmed())
    ask_due_ = std::min(ask_due_, std::max(now, last_repeated_ + kRepeatPause));
  if (h.seq == 0) {
    on_bare_frame(now, h, rest);
    return true;
  }
  auto& in = in_[static_cast<int>(h.lane)];
  if (++unacked_in_ == 1) ack_due_ = now + limits_.ack_delay;
  bytes_in_ += rest.size();
  if (h.seq <= in.received && mutated(Mutation::delivers_twice) && h.lane == Lane::data)
    return take_body(in, h.flags, rest, deliver, skim);
  if (h.seq <= in.received) return true;
  // What is delivered may bring another frame of this session along, through a relay: it takes its turn.
  const bool next = h.seq == in.received + 1;
  if (!next || in.delivering || is_paused_) {
    in.gap = in.gap || (!next && !is_paused_);
    if (in.early.size() < limits_.window_frames) in.early.try_emplace(h.seq, h.flags, Bytes(rest));
    return true;
  }
  in.received = h.seq;
  in.delivering = true;
  const bool good =
      take_body(in, h.flags, rest, deliver, skim) && (in.early.empty() || take_early(in, deliver, skim));
  in.delivering = false;
  in.gap = !in.early.empty() && !is_paused_;
  return good;
}

bool LinkSession::take_early(In& in, const Deliver& deliver, const Skim& skim) {
  while (!is_paused_ && !in.early.empty() && in.early.begin()->first <= in.received + 1) {
    const auto early = in.early.extract(in.early.begin());
    if (early.key() <= in.received) continue;
    in.received = early.key();
    if (!take_body(in, early.mapped().first, early.mapped().second, deliver, skim)) return false;
  }
  return true;
}

bool LinkSession::resume(Time now, const Deliver& deliver, const Skim& skim) {
  is_paused_ = false;
  for (auto& in : in_) {
    const auto before = in.received;
    if (!take_early(in, deliver, skim)) return false;
    in.gap = !in.early.empty() && !is_paused_;
    if (in.received == before && !in.gap) continue;
    ++unacked_in_;
    ack_due_ = now;
  }
  return true;
}

bool LinkSession::take_body(In& in, std::uint8_t flags, std::string_view body, const Deliver& deliver,
                            const Skim& skim) {
  const bool one_piece = (flags & kFlagLastFragment) != 0 && in.partial.empty();
  if ((flags & kFlagFragment) != 0 && !one_piece) {
    const auto most = limits_.max_message + kPartHeaderSize;
    if (in.partial.size() + body.size() > most) return false;
    if (in.partial.empty()) in.partial.reserve(std::min<std::uint64_t>(part_size(body), most));
    in.partial.append(body);
    if ((flags & kFlagLastFragment) == 0) return true;
    Bytes whole = std::move(in.partial);
    in.partial.clear();
    std::string_view rest = whole;
    auto part = take_part(rest);
    if (!part || !rest.empty()) return false;
    part->owner = &whole;
    deliver(*part);
    return true;
  }
  while (!(body = skim ? skim(body) : body).empty()) {
    auto part = take_part(body);
    if (!part) return false;
    deliver(*part);
    if (!is_paused_ || body.empty()) continue;
    in.early.insert_or_assign(in.received--, std::pair(flags, Bytes(body)));  // the rest counts as the frame
    break;
  }
  return true;
}

void LinkSession::reconnected() {
  quickest_ = kNever;  // it may be another line
  for (auto& out : lanes_)
    if (!out.unacked.empty()) out.lost_upto = out.unacked.back().seq;
  asks_ = false;
  ask_due_ = kNever;
}

void LinkSession::refused(Time now) {
  if (now >= refused_until_) {  // several frames of one turn are refused as one
    refused_wait_ = std::clamp(refused_wait_ * 2, kRefusedFirst, kRefusedMax);
    refused_until_ = now + refused_wait_;
  }
  if (!all_confirmed()) ask_due_ = refused_until_;
}

Time LinkSession::next_deadline() const {
  for (const auto& out : lanes_) {
    if (out.lost_upto != 0 || (!out.queue.empty() && has_room(out))) return Time::zero();
  }
  return to_answer_ != 0 ? Time::zero() : std::min(ask_due_, ack_due_);
}

bool LinkSession::idle() const { return lanes_[0].idle() && lanes_[1].idle(); }

}  // namespace processhub::protocol
