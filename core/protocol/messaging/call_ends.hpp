// CallEnds: the control path's way back to a caller, for answers and errors alike: to a call of this node or
// of its clients, or to the node that it came from. Loop thread.
#pragma once

#include <cstdint>
#include <deque>
#include <string>

#include "core/protocol/context.hpp"
#include "core/protocol/links/links.hpp"
#include "core/protocol/membership/membership.hpp"
#include "core/protocol/messaging/open_calls.hpp"
#include "core/protocol/messaging/route_drains.hpp"
#include "core/protocol/wire/messages.hpp"

namespace processhub::protocol {

class CallEnds {
 public:
  CallEnds(Context& context, Links& links, const Membership& membership, OpenCalls& calls,
           RouteDrains& route_drains)
      : ctx_(context), links_(links), membership_(membership), calls_(calls), drains_(route_drains) {}

  void end(const ReplyRef& to, Result<Bytes>&& result);
  /// It has come back to this node.
  void end_here(CallToken token, Result<Bytes>&& result);
  /// No worker gets it. Only this node learns that of a cast.
  void fail(const CallRequest& request, Error error);
  void fail(const CallRequest& request, ErrorCode code, std::string text) {
    fail(request, {code, std::move(text)});
  }

  void on_session_up(NodeId peer);
  void tick();
  Time next_deadline() const { return unsent_.empty() ? kNever : unsent_.front().until; }

 private:
  /// The answer to a forwarded call, whose origin has no session with this node yet.
  struct Unsent {
    NodeId origin{};
    CallReply reply{};
    Time until{};
  };

  void send(NodeId origin, CallReply& reply);
  bool keep(NodeId origin, CallReply& reply);

  Context& ctx_;
  Links& links_;
  const Membership& membership_;
  OpenCalls& calls_;
  RouteDrains& drains_;
  std::deque<Unsent> unsent_{};
  std::uint64_t unsent_bytes_ = 0;
};

}  // namespace processhub::protocol
