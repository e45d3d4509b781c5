// LentLink: while the loop sleeps, it lends the data lane of one idle session to the threads of the program.
// A thread then sends a call and reads its answer itself, which saves two wake-ups of the loop. The frames
// are ordinary frames of the session, so the session orders them and resends a lost one, and the peer sees no
// difference.
//
// One call is open at a time. The borrower only reads the core, and the loop adopts an unanswered call when
// it takes the link back. The driver must keep the borrower and the loop from running at once.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/protocol/context.hpp"
#include "core/protocol/links/links.hpp"
#include "core/protocol/messaging/call_router.hpp"

namespace processhub::protocol {

class LentLink {
 public:
  /// The loop must take the link back within this time, to resend, acknowledge and publish counters.
  static constexpr Duration kLongest = Housekeeping::kLongestDelay;

  LentLink(Context& context, Links& links, CallRouter& router)
      : ctx_(context), links_(links), router_(router), calls_(router.open_calls()) {}

  // -- loop thread
  /// An answer came alone in its frame, so its caller probably makes one call at a time.
  void on_single_answer(NodeId peer) { candidate_ = peer; }
  /// After a flush, before the loop sleeps. False: no link is worth lending.
  bool lend(Time now);
  /// Before the core gets any event.
  void take_back();

  // -- borrower
  LinkId link() const { return loan_->link; }
  /// Opens the call, moves from `answer`, and returns the frame to send. Empty: it must go through the loop.
  /// No earlier command may be waiting for the loop.
  std::string_view send(Time now, CallView call, CallAnswer& answer);
  struct Answered {
    CallAnswer caller{};
    std::string_view body{};  ///< part of the frame
  };
  /// Ends the open call if the frame has nothing but its answer. Otherwise the loop must get the frame.
  std::optional<Answered> receive(Time now, std::string_view frame);

 private:
  struct Loan {
    NodeId peer{};
    LinkId link = 0;
    SessionHeader next{};  ///< of the next frame
    Time until{};
    std::optional<CallToken> open{};
    Time sent_at{};
    std::uint64_t answers = 0;
    Histogram call_time{};
  };

  Context& ctx_;
  Links& links_;
  CallRouter& router_;
  OpenCalls& calls_;
  NodeId candidate_{};
  Time paused_until_{};
  std::optional<Loan> loan_{};
  PartBuffer frame_{};  ///< of the last call
};

}  // namespace processhub::protocol
