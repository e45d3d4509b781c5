// The effects that give messages to workers: one message, or the batch that the data path has routed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "core/protocol/event.hpp"

namespace processhub::protocol::effect {

/// Comes back as event::Undelivered if the worker is frozen or has ended by then.
struct Post {
  std::uint64_t serial = 0;
  PostedMessage message{};
  Uid child{};
};

/// Messages of one origin, in their wire form. The driver takes them as one Post after the other, each
/// decoded into the memory of the one before. A mailbox gets a copy, so no worker pins a frame.
class PostMessages {
 public:
  /// Timeouts count from `now`.
  PostMessages(NodeId origin, Time now) : origin_(origin), now_(now) {}

  bool is_of(NodeId origin, Time now) const { return origin_ == origin && now_ == now; }
  /// `part` holds a call that CallView::read() accepts. Returns its copy.
  char* add(std::uint64_t serial, const Uid& child, std::string_view part) {
    if (runs_.empty() || runs_.back().serial != serial) runs_.push_back({serial, child});
    char* const copy = parts_.add(part);
    runs_.back().end = parts_.size();
    return copy;
  }

  bool empty() const { return run_ == runs_.size(); }
  /// Of the first message.
  std::uint64_t serial() const { return runs_[run_].serial; }
  /// It may be moved from, and stays valid after pop() until the next call.
  Post& front() {
    if (next_ == at_) decode();
    return front_;
  }
  /// After front().
  void pop() {
    at_ = next_;
    if (at_ == runs_[run_].end) ++run_;
  }
  /// A copy of what has not been popped. It does not touch front(), which a handler may be reading.
  PostMessages rest() const;

 private:
  /// Consecutive messages to one worker.
  struct Run {
    std::uint64_t serial = 0;
    Uid child{};
    std::size_t end = 0;
  };
  void decode();

  NodeId origin_;
  Time now_;
  PartBuffer parts_{};
  SmallVector<Run, 1> runs_{};
  std::size_t run_ = 0;
  std::size_t at_ = 0;    ///< of the first message, in `parts_`
  std::size_t next_ = 0;  ///< of the second one, once the first is decoded
  Post front_{};
  Bytes extension_{};  ///< of the last message. The next one mostly has the same, and shares its caller
  CallerPtr caller_{};
};

}  // namespace processhub::protocol::effect
