#include "core/protocol/links/lane_queue.hpp"

#include <algorithm>
#include <utility>

#include "core/base/check.hpp"

namespace processhub::protocol {

namespace {
constexpr std::size_t kFirstRoom = 1024;  // of a frame: it grows, but not by a few bytes at a time
constexpr std::size_t kLongestFrame = kSessionHeaderSize + kFrameTarget;
// What is in no flow may name thousands of children, and the receiver takes a frame in one turn.
constexpr std::size_t kLongestOutsideFlows = 8 * 1024;
// Bodies of just 64 KiB are common: their names and headers are not worth a frame of their own.
constexpr std::size_t kLongestPiece = kFrameTarget + 512;

std::uint64_t bit(LaneQueue::Flow flow) { return std::uint64_t{1} << flow; }

Bytes new_frame(std::size_t expected_size = 0) {
  Bytes frame;
  frame.reserve(std::max(kFirstRoom, expected_size));
  frame.resize(kSessionHeaderSize, '\0');
  return frame;
}
}  // namespace

bool LaneQueue::is_fragment(const Bytes& frame) { return (frame[kSessionFlagsAt] & kFlagFragment) != 0; }

bool LaneQueue::flows_wait() const { return (waiting_ & ~bit(kLast)) != 0; }

/// Something is put into it.
LaneQueue::Frames& LaneQueue::open(Flow flow) {
  if (flow != kLast && flows_.empty()) flows_.resize(kFlows);
  waiting_ |= bit(flow);
  return frames(flow);
}

/// One with room for so many bytes more, behind all else of the flow.
Bytes& LaneQueue::frame_for(Flow flow, std::size_t size) {
  if (flow < kBacklogs && !flows_wait() && first_.size() + size <= kLongestFrame) {
    if (first_.empty()) first_ = new_frame();
    return first_;
  }
  auto& queue = open(flow);
  const auto longest = flow == kLast ? kLongestOutsideFlows : kLongestFrame;
  if (queue.empty() || queue.back().uncut || queue.back().bytes.size() + size > longest)
    queue.push_back({new_frame(flow == kFeed ? last_feed_frame_ : 0), nullptr});
  return queue.back().bytes;
}

void LaneQueue::push(Flow flow, std::uint16_t kind, std::string_view body) {
  if (is_long(body)) return push_long(flow, kind, {}, std::make_shared<const Bytes>(body));
  auto& frame = frame_for(flow, kPartHeaderSize + body.size());
  put_part_header(frame, kind, static_cast<std::uint32_t>(body.size()));
  frame.append(body);
}

void LaneQueue::push_short(Flow flow, std::uint16_t kind, const std::array<std::string_view, 3>& pieces) {
  const auto size = pieces[0].size() + pieces[1].size() + pieces[2].size();
  PH_CHECK(kPartHeaderSize + size <= kFrameTarget);
  auto& frame = frame_for(flow, kPartHeaderSize + size);
  put_part_header(frame, kind, static_cast<std::uint32_t>(size));
  for (const auto piece : pieces) frame.append(piece);
}

char* LaneQueue::push_parts(Flow flow, std::string_view parts) {
  auto& frame = frame_for(flow, parts.size());
  const auto at = frame.size();
  return frame.append(parts).data() + at;
}

void LaneQueue::push_long(Flow flow, std::uint16_t kind, std::string_view head,
                          std::shared_ptr<const Bytes> body, std::string_view end) {
  Bytes start;
  put_part_header(start, kind, static_cast<std::uint32_t>(head.size() + body->size() + end.size()));
  start.append(head);
  open(flow).push_back({std::move(start), std::make_unique<Uncut>(Uncut{std::move(body), Bytes(end), 0})});
}

void LaneQueue::mark() {
  ++last_mark_;
  marked_ = waiting_ & ~bit(kLast) & ~bit(kBacklogs);
  for (Flow flow = 0; flow < kFlows; ++flow)
    if ((marked_ & bit(flow)) != 0) flows_[flow].back().ends_mark = last_mark_;
  if (!first_.empty()) marked_ |= bit(kLast);
}

/// The next frame of a long part. After the last one nothing is uncut.
Bytes LaneQueue::cut(Frame& frame) {
  const auto start = std::exchange(frame.bytes, {});
  const auto rest = std::string_view(*frame.uncut->body).substr(frame.uncut->at);
  const auto& end = frame.uncut->end;
  const bool last = start.size() + rest.size() + end.size() <= kLongestPiece;
  const auto piece = last ? rest : rest.substr(0, kFrameTarget - start.size());
  Bytes out;
  out.reserve(kSessionHeaderSize + start.size() + piece.size() + end.size());
  out.resize(kSessionHeaderSize, '\0');
  out[kSessionFlagsAt] = static_cast<char>(kFlagFragment | (last ? kFlagLastFragment : 0));
  out.append(start).append(piece);
  if (last) out.append(end);
  PH_CHECK(last || !piece.empty());
  frame.uncut->at += piece.size();
  if (last) frame.uncut.reset();
  return out;
}

/// The receiver puts one long message together at a time.
bool LaneQueue::may_go(Flow flow) {
  if (long_ == flow) return true;
  if (flow == kLast && flows_wait()) return false;
  return long_ == kNone || !frames(flow).front().uncut;
}

LaneQueue::Flow LaneQueue::next() {
  for (Flow i = 0; i < kFlows; ++i) {
    const auto flow = static_cast<Flow>((turn_ + i) % kFlows);
    if ((waiting_ & bit(flow)) != 0 && may_go(flow)) return flow;
  }
  return kLast;
}

Bytes LaneQueue::take_from(Flow flow) {
  auto& queue = frames(flow);
  PH_CHECK(!queue.empty());
  auto& first = queue.front();
  auto frame = first.uncut ? cut(first) : std::move(first.bytes);
  if (!first.uncut && first.ends_mark == last_mark_) marked_ &= ~bit(flow);
  if (!first.uncut) queue.pop_front();
  if (queue.empty()) waiting_ &= ~bit(flow);
  if (flow == kFeed) {
    feed_taken_ += frame.size() - kSessionHeaderSize;
    last_feed_frame_ = frame.size();
  }
  return frame;
}

Bytes LaneQueue::take() {
  if (!first_.empty()) {
    auto frame = std::exchange(first_, {});
    marked_ &= ~bit(kLast);
    fill_up(frame);
    return frame;
  }
  const auto flow = waiting_ == bit(kLast) ? kLast : next();
  auto frame = take_from(flow);
  if (flow != kLast) turn_ = static_cast<Flow>((flow + 1) % kFlows);
  if (is_fragment(frame)) {
    PH_CHECK(long_ == kNone || long_ == flow);  // fragments of two messages must not interleave
    long_ = (frame[kSessionFlagsAt] & kFlagLastFragment) != 0 ? kNone : flow;
  } else if (flow != kLast) {
    fill_up(frame);
  }
  return frame;
}

/// Small messages to one peer travel together, whichever flow they are of.
void LaneQueue::fill_up(Bytes& frame) {
  const auto first = turn_;
  for (Flow i = 0; i < kFlows && flows_wait(); ++i) {
    const auto flow = static_cast<Flow>((first + i) % kFlows);
    if ((waiting_ & bit(flow)) == 0 || frames(flow).front().uncut) continue;
    if (frame.size() + frames(flow).front().bytes.size() - kSessionHeaderSize > kLongestFrame) continue;
    const auto more = take_from(flow);
    frame.append(more, kSessionHeaderSize);
    turn_ = static_cast<Flow>((flow + 1) % kFlows);
  }
}

}  // namespace processhub::protocol
