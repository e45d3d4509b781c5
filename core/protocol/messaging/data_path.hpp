// DataPath: moves the usual calls, casts and answers in their wire form, between the threads of this process,
// links and mailboxes. It looks a child up once for each run of messages to it, and allocates nothing for a
// message. Any other message takes CallRouter, in its place in the order. Loop thread.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/protocol/context.hpp"
#include "core/protocol/links/links.hpp"
#include "core/protocol/messaging/call_router.hpp"

namespace processhub::protocol {

class DataPath {
 public:
  DataPath(Context& context, Links& links, CallRouter& router)
      : ctx_(context), links_(links), router_(router), calls_(router.open_calls()) {}

  void on(event::SendMessages& messages);
  void on(const event::SendAnswers& answers);
  // Each takes what it can from the front of the parts of a frame, and returns the rest.
  std::string_view on_peer_parts(NodeId peer, std::string_view parts);
  std::string_view on_client_parts(std::uint64_t client, const Principal& who, std::string_view parts);

  /// Grows whenever this path has handled a message.
  std::uint64_t handled() const { return handled_; }

 private:
  /// The route of the last message. It is valid until CallRouter runs, and within one event.
  struct LastRoute {
    std::string_view id{};
    Route route{};
    LinkSession* session = nullptr;  ///< to the route's node, if that is another one
    LaneQueue::Flow flow = 0;
  };

  bool find_route(const CallView& message, LastRoute& last, bool with_key = false);
  char* pass_on(std::string_view part, NodeId origin, const LastRoute& to);
  char* enter(const CallView& message, std::string_view part, LastRoute& last);
  char* enter_as(CallView message, std::string_view extension, LastRoute& last);
  bool knows_extension(NodeId node);
  bool take_reply(const ReplyView& reply);
  NodeId remote_node(const LastRoute& last) const {
    return last.session != nullptr ? last.route.node : NodeId();
  }

  Context& ctx_;
  Links& links_;
  CallRouter& router_;
  OpenCalls& calls_;
  std::uint64_t handled_ = 0;
  PartBuffer extended_{};         ///< the last message of a client, with its caller
  NodeId last_with_extension_{};  ///< the last node that was found to know it
};

}  // namespace processhub::protocol
