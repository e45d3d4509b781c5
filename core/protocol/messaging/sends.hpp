// Sends: the messages that programs and workers without a save of their own have given to this node, until
// the store has them. Each is a numbered call, so that the store deduplicates its retries. Loop thread.
#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "core/protocol/context.hpp"
#include "core/protocol/messaging/call_ends.hpp"

namespace processhub::protocol {

class Sends {
 public:
  Sends(Context& context, CallEnds& ends) : ctx_(context), ends_(ends) {}

  void store(const CallRequest& request, Time until);
  /// A client's question whether its earlier messages have arrived. True: it has to wait, and is taken.
  bool holds_flush(CallRequest& flush, Time until);
  /// Sends are numbered from 1.
  std::uint64_t last() const { return last_; }
  bool has_ended_up_to(std::uint64_t number) const { return open_.empty() || open_.begin()->first > number; }
  using Flushes = std::vector<std::pair<CallRequest, Time>>;
  /// Answers the caller, and returns the questions that have waited for that.
  Flushes on_stored(const store::Send& send, const store::Send::Answer& answer);

 private:
  struct Open {
    Token call = 0;
    CallNumberPtr number{};
    Flushes flushes{};
  };

  Context& ctx_;
  CallEnds& ends_;
  std::map<std::uint64_t, Open> open_{};  ///< in the order in which the store was asked
  std::uint64_t last_ = 0;
  std::uint64_t bytes_ = 0;
};

}  // namespace processhub::protocol
