// LaneQueue: what waits in one lane of a session, as frames. Messages of one flow keep their order; flows
// take turns, frame by frame, so that a flood to one child, or a message of 64 MiB, does not stand before
// those to others. The frames of a long message have others between them, but none of another long message.
// Mostly all that waits fits into one frame, and is written straight into that.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "core/base/containers.hpp"
#include "core/protocol/wire/frame.hpp"

namespace processhub::protocol {

class LaneQueue {
 public:
  using Flow = std::uint8_t;
  static constexpr Flow kFlows = 63;
  /// In order with everything: goes when no flow has anything left.
  static constexpr Flow kLast = kFlows;
  /// Filled from an outbox, as the window allows. It always has frames of its own, so that they can be
  /// counted.
  static constexpr Flow kFeed = kFlows - 1;
  /// The backlogs of moving workers. They share publications, so they need one order.
  static constexpr Flow kBacklogs = kFlows - 2;
  /// Short answers need no order, and wait behind no flood and no long message.
  static constexpr Flow kShortAnswers = kFlows - 3;
  static Flow flow_of(std::uint64_t hash) { return static_cast<Flow>(hash % kShortAnswers); }

  /// `body` may be of any length.
  void push(Flow flow, std::uint16_t kind, std::string_view body);
  /// One part of these pieces, which fit into a frame together.
  void push_short(Flow flow, std::uint16_t kind, const std::array<std::string_view, 3>& pieces);
  /// Whole parts that fit into a frame together. Returns their copy, which is valid until the next call.
  char* push_parts(Flow flow, std::string_view parts);
  /// A long part of these three. `head` is shorter than half a frame, and `end` has a few bytes. `body` is
  /// not copied until its frames are taken.
  void push_long(Flow flow, std::uint16_t kind, std::string_view head, std::shared_ptr<const Bytes> body,
                 std::string_view end = {});
  bool empty() const { return waiting_ == 0 && first_.empty(); }
  bool last_waits() const { return !last_.empty(); }
  bool has_backlogs() const { return (waiting_ & (std::uint64_t{1} << kBacklogs)) != 0; }
  /// Marks all that waits now, except in kLast and kBacklogs. It replaces an earlier mark.
  void mark();
  /// take() has not returned all that was marked.
  bool has_marked() const { return marked_ != 0; }
  /// The bytes of all parts that take() has returned of kFeed.
  std::uint64_t feed_taken() const { return feed_taken_; }
  /// The next frame: room for a session header whose flags are set, then parts or a piece of one. Not if
  /// empty.
  Bytes take();

  static bool is_fragment(const Bytes& frame);
  /// Longer parts are cut.
  static bool is_long(std::string_view body) { return body.size() + kPartHeaderSize > kFrameTarget; }

 private:
  /// What is left of a long part.
  struct Uncut {
    std::shared_ptr<const Bytes> body{};
    Bytes end{};
    std::size_t at = 0;
  };
  struct Frame {
    Bytes bytes{};
    std::unique_ptr<Uncut> uncut{};  ///< if there is one, `bytes` is only what goes before its next piece
    std::uint64_t ends_mark = 0;     ///< it was the last of its flow at the mark with this number
  };
  using Frames = Fifo<Frame>;
  static constexpr Flow kNone = 0xFF;

  Frames& frames(Flow flow) { return flow == kLast ? last_ : flows_[flow]; }
  bool flows_wait() const;
  Frames& open(Flow flow);
  Bytes& frame_for(Flow flow, std::size_t size);
  static Bytes cut(Frame& frame);
  bool may_go(Flow flow);
  Flow next();
  Bytes take_from(Flow flow);
  void fill_up(Bytes& frame);

  Bytes first_{};  ///< of any flows, from before one had frames of its own
  Frames last_{};
  std::vector<Frames> flows_{};  ///< none until a flow is used
  std::uint64_t waiting_ = 0;    ///< a bit for each flow that has frames
  std::uint64_t marked_ = 0;  ///< a bit for each flow that has marked frames; that of kLast is for `first_`
  std::uint64_t last_mark_ = 0;
  std::uint64_t feed_taken_ = 0;
  std::size_t last_feed_frame_ = 0;  ///< its size; a frame that grows is copied several times
  Flow turn_ = 0;                    ///< the flow to be looked at first
  Flow long_ = kNone;                ///< whose long message has begun
};

}  // namespace processhub::protocol
