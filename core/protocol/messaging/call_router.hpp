// CallRouter: the control path of calls and casts, which takes whatever DataPath does not. A message goes to
// the running instance with the highest generation; while there is none it waits here, in order and with its
// deadline. Loop thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/api/sending.hpp"
#include "core/protocol/children/supervisor.hpp"
#include "core/protocol/context.hpp"
#include "core/protocol/durable/change_feed.hpp"
#include "core/protocol/entities/activations.hpp"
#include "core/protocol/links/links.hpp"
#include "core/protocol/membership/membership.hpp"
#include "core/protocol/messaging/broadcasts.hpp"
#include "core/protocol/messaging/call_ends.hpp"
#include "core/protocol/messaging/held_messages.hpp"
#include "core/protocol/messaging/open_calls.hpp"
#include "core/protocol/messaging/queries.hpp"
#include "core/protocol/messaging/ready_children.hpp"
#include "core/protocol/messaging/recipients.hpp"
#include "core/protocol/messaging/route_drains.hpp"
#include "core/protocol/messaging/sends.hpp"
#include "core/protocol/placement/placement.hpp"
#include "core/protocol/registry/registry.hpp"

namespace processhub::protocol {

/// The timeout of a client's call is only a wish.
inline constexpr Duration kLongestCall = std::chrono::hours(24);

/// Where a message can go at once.
struct Route {
  NodeId node{};                      ///< none: it cannot
  const LocalChild* local = nullptr;  ///< if the node is this one
  bool durable = false;
};

/// Of the call ph.replay: its answer, or the node that is to give it.
using ReplayOutcome = std::variant<Result<Bytes>, NodeId>;

class CallRouter {
 public:
  CallRouter(Context& context, Registry& registry, Links& links, Membership& membership,
             Supervisor& supervisor, const Placement& placement, ChangeFeed& feed, Activations& activations);

  /// Every instance answers: take the one on this node, if there is one.
  void prefer_local(bool prefer) { recipients_.prefer_local(prefer); }
  void set_replay(std::function<ReplayOutcome(const CallRequest&)> replay) { replay_ = std::move(replay); }
  /// It gets each call ph.publish, and ends it with end_call().
  void set_confirm(std::function<void(CallRequest&&, Time until)> confirm) { confirm_ = std::move(confirm); }
  void end_call(const ReplyRef& to, Result<Bytes>&& result) { ends_.end(to, std::move(result)); }
  const Sends& sends() const { return sends_; }
  OpenCalls& open_calls() { return calls_; }
  Queries& queries() { return queries_; }
  Broadcasts& broadcasts() { return broadcasts_; }
  /// For the data path: none, unless the child runs and no earlier message waits for it. The caller must then
  /// send a message on this route, or pass it to this class.
  Route open_route(std::string_view id, std::uint32_t hops);
  /// False for a node of release 0.2, which passes on whatever a client claims about itself.
  bool identifies_callers(NodeId node) const;
  void on(event::SendMessage&& call);
  void on(event::WorkerAnswer&& answer) { ends_.end(answer.to, std::move(answer.answer)); }
  void on(NodeId from, CallRequest&& request);
  void on(NodeId from, CallReply&& reply);
  /// A call or cast of a client: this node answers for it, whichever node the child is on.
  void on_client(std::uint64_t client, CallRequest&& request);
  /// Tells a durable child or entity that its inbox has messages.
  void ring(const std::string& id) { route_doorbell({{std::string(kDoorbell)}, ctx_.self(), 0, id}); }
  void on_stored(const store::Send& send, const store::Send::Answer& answer);
  /// `then` is called once, perhaps at once.
  void call_entity(std::string_view message, const std::string& id, Time deadline,
                   std::function<void(Result<Bytes>)> then) {
    call_own({{std::string(message)}, ctx_.self(), 0, id}, deadline, std::move(then));
  }
  /// The same for any call of the core itself. It keeps its number if it has one.
  void call_own(CallRequest&& request, Time deadline, std::function<void(Result<Bytes>)> then);
  /// Messages a worker here did not get to: they are before all that wait. `removed`: the child will not run
  /// again.
  void reroute(std::vector<PostedMessage> messages, const std::string& id, bool removed);
  /// The view is agreed again, and it is known what runs: what waits for a child that nobody will run ends.
  void look_again() { held_.look_again(); }
  /// More is known of this id.
  void look_again(const std::string& id) {
    if (held_.contains(id)) ready_.add(id);
  }
  /// Something about this child changed: what waits for it may go now.
  void on_child_changed(const Child& child);
  /// What waits for a child that goes to `to`: sent there at once, as far as the session takes it.
  void forward(const std::string& id, NodeId to);
  /// A worker goes on at that node, which must not overtake the messages that wait here.
  void announce_held(NodeId to) {
    held_.each_unannounced(to, [&](const std::string& id) { drains_.announce(id, to); });
  }
  void on_session_up(NodeId peer) { ends_.on_session_up(peer); }
  void on_session_end(NodeId peer);
  /// It leaves and runs nothing any more, whatever the tables say: it gets no messages from here on.
  void avoid(NodeId peer) { recipients_.avoid(peer); }
  /// A slice; true if more is to do at once.
  bool work();
  void tick();
  /// Without those of open_calls().
  Time next_deadline() const;
  void fail_all(const Error& error);
  /// Only those that wait for a child to run.
  void fail_held(const Error& error);
  /// Messages that wait for a child in transit.
  std::size_t held() const { return held_.size(); }

 private:
  static constexpr const char* kOnlyOnce = "an earlier attempt may have been handled";

  void cast_on(CallRequest&& request);
  void broadcast_to(const event::Broadcast& broadcast, const Broadcasts::Body& body, const Child& child);
  void tell_every_instance(const Child& child, const CallRequest& request, Time until);
  bool route_to_instance(CallRequest& request, Time until);
  void route(CallRequest&& request, Time until);
  bool try_route(CallRequest& request, Time until);
  Route route_to_child(const Child& child, std::uint32_t hops);
  bool route_own_message(CallRequest& request, Time until);
  void route_doorbell(CallRequest&& doorbell);
  Result<void> check_key(const CallRequest& request);
  void route_find(CallRequest& request, Time until);
  void route_replay(CallRequest& request, Time until);
  Result<void> check_knows_keys_and_views(NodeId node, const CallRequest& request) const;
  EntityHop route_of_entity(const std::string& id, std::uint32_t hops);
  Route route_to_activation(const std::string& id, std::uint32_t hops);
  bool try_route_to_entity(CallRequest& request, Time until);
  void send(CallRequest& request, NodeId to, Time until);
  void deliver(CallRequest& request, const LocalChild& local, Time until);
  bool has_room(const std::string& id);
  bool is_handled_once(const CallRequest& request, bool retry);
  bool number_call(CallRequest& request);
  bool keeps_order(const Child& child, NodeId to);
  void close_direct_way(const Child& child);
  void open_direct_way(const std::string& id);

  Context& ctx_;
  Registry& registry_;
  Links& links_;
  Membership& membership_;
  Supervisor& supervisor_;
  ChangeFeed& feed_;
  Activations& activations_;
  Recipients recipients_;
  ReadyChildren ready_;
  RouteDrains drains_;
  OpenCalls calls_;
  CallEnds ends_;
  HeldMessages held_;
  Sends sends_{ctx_, ends_};
  Queries queries_;
  Broadcasts broadcasts_{ctx_, registry_, links_.clients(), std::bind_front(&CallRouter::broadcast_to, this)};
  std::function<ReplayOutcome(const CallRequest&)> replay_{};
  std::function<void(CallRequest&&, Time)> confirm_{};
  std::set<std::string> closed_{};  ///< ids whose direct way is closed
};

}  // namespace processhub::protocol
