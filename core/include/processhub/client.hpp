// Client: talks to a cluster from a program that is no node: it starts no worker and owns no child. It keeps
// a connection to one of the configured nodes, goes to another when that one dies or leaves, and asks the
// node that runs a child directly once an answer has told where that is; any node passes on what is not its
// own.
//
// Threads: all members may be called from any thread, but call_all() and subscribe() not in a worker. One
// thread of the client carries everything, a second one runs callbacks of futures; neither ever runs in the
// caller. Movable, with the same rules as a Hub; the destructor does as close().
//
// Errors: every request ends once, at most half a second after its deadline. `delivered(error)` tells what is
// known of the message. A request that no node could be found for in time ends `refused` and was not sent;
// one that was under way when its connection ended ends `node_down` or `unknown`. The client retries a call
// only if its receiver deduplicates it, or with CallOptions::retry.
//
// Order: what one thread sends to one child arrives in that order, unless a connection breaks. A node that
// leaves waits until its clients have gone to another one: no call fails, nothing is lost.
//
// Forks: in a process that is forked from this one every request ends `stopped` at once; connect again there.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "processhub/child.hpp"
#include "processhub/config.hpp"
#include "processhub/export.hpp"
#include "processhub/future.hpp"
#include "processhub/hub.hpp"
#include "processhub/payload.hpp"
#include "processhub/result.hpp"
#include "processhub/topic.hpp"
#include "processhub/trace.hpp"

namespace processhub {

struct ClientConfig {
  std::vector<std::string> nodes{};  ///< tcp://host:port of some; the others are learnt from them
  /// secret_key_file: this client's pair; server_key_file: the public key that nodes present.
  SecurityConfig security{};
  std::chrono::milliseconds connect_timeout{5'000};  ///< how long connect() looks for the first node
  std::size_t max_waiting = 100'000;  ///< requests without an answer; more are refused with `overloaded`
  /// Stays with the node that answers first and ends with it, where what that one sees is asked for.
  /// Otherwise it learns of the others, and goes where the children are.
  bool one_node = false;
};

struct AdminAnswer {
  ErrorCode code{};  ///< what the cluster has against the request; none: it is done
  Bytes body{};      ///< the value, or a map with "error"; a start or stop done in part has both
};

class PROCESSHUB_API Client {
 public:
  using ms = std::chrono::milliseconds;
  static constexpr ms kPatience{5'000};

  /// Returns when a node has answered. Errors: invalid (an address, a key file), node_down (nobody listens),
  /// timeout (somebody does, and has not answered yet), refused (nobody lets us in: at once).
  static Result<Client> connect(ClientConfig config);

  Client(Client&&) noexcept;
  Client& operator=(Client&&) noexcept;
  ~Client();

  template <class R = detail::DeducedAnswer, class M>
  Future<detail::AnswerTo<R, M>> call(std::string_view id, const M& message, ms timeout = kPatience) {
    return call<R>(id, message, CallOptions{timeout});
  }
  template <class R = detail::DeducedAnswer, class M>
  Future<detail::AnswerTo<R, M>> call(std::string_view id, const M& message, const CallOptions& options) {
    using Answer = detail::AnswerTo<R, M>;
    auto answered = std::make_shared<detail::TypedCall<Answer>>();
    call_then(id, message_name<M>(), processhub::encode(message), options, false, answered);
    return Future<Answer>(std::move(answered));
  }
  /// Asks every instance that runs, as the asked node knows them.
  template <class R = detail::DeducedAnswer, class M>
  Future<InstanceAnswers<detail::AnswerTo<R, M>>> call_all(std::string_view id, const M& message,
                                                           const CallOptions& options = {}) {
    using Answer = detail::AnswerTo<R, M>;
    const auto child = lookup(id, options.timeout).get();
    if (!child) return Future<InstanceAnswers<Answer>>(child.error());
    return detail::call_each<Answer>(id, child->instances, [&](To to, auto answered) {
      auto one = options;
      one.to = to;
      call_then(id, message_name<M>(), processhub::encode(message), one, false, std::move(answered));
    });
  }
  template <class M>
  Result<void> cast(std::string_view id, const M& message) {
    return cast_raw(id, message_name<M>(), processhub::encode(message));
  }
  /// To another instance than the active one, or to all of them.
  template <class M>
  Result<void> cast(std::string_view id, const M& message, To to) {
    return cast_to(id, message_name<M>(), processhub::encode(message), to);
  }
  template <class M>
  Result<void> cast_all(std::string_view id, const M& message) {
    return cast(id, message, To::all);
  }
  /// Stores the message for a durable child or entity, which handles it exactly once. Complete when the store
  /// has it. Errors: invalid, overloaded (the inbox is full), refused (no store of format 2); after timeout
  /// and unknown it may have been stored.
  template <class M, std::convertible_to<SendOptions> Options = detail::BracedSendOptions>
  Future<void> send(std::string_view id, const M& message, const Options& options = {}) {
    return send_raw(id, message_name<M>(), detail::encode_labelled(message), options);
  }
  Future<void> send_raw(std::string_view id, std::string_view message, Bytes body, SendOptions options = {});
  /// As Hub::find. It needs the right `query`, and returns only the ids that this client's key reaches. A
  /// masked field is "***" if it is a text, and otherwise has its default value.
  template <class V = NoView>
  Future<ViewPage<V>> find(std::string_view type, const FindOptions& options = {}) {
    auto [id, message, body] = detail::find_call_for<V>(type, options);
    auto found = std::make_shared<detail::TypedCall<ViewPage<V>, &detail::decode_page<V>>>();
    call_then(id, message, std::move(body), {.timeout = options.timeout}, false, found);
    return Future<ViewPage<V>>(std::move(found));
  }
  /// To every child with the tag, each once; in no order with other messages. Errors: overloaded, stopped.
  template <class M>
  Result<void> broadcast(std::string_view tag, const M& message) {
    return broadcast_raw(tag, message_name<M>(), processhub::encode(message));
  }
  /// To every instance of these children.
  template <class M>
  Result<void> broadcast_all(std::string_view tag, const M& message) {
    return broadcast_to(tag, message_name<M>(), processhub::encode(message), To::all);
  }
  /// To all subscribers of a matching pattern; see topic.hpp. It is on its way to a node when this returns,
  /// and may be lost with the connection. Errors: invalid (the name, a body over kMaxTopicBody), overloaded,
  /// stopped.
  template <class M>
  Result<void> publish(std::string_view topic, const M& message, PublishOptions options = {}) {
    return publish_typed(topic, message_name<M>(), processhub::encode(message), options,
                         detail::LabelledBody::of(message));
  }
  Result<void> publish_raw(std::string_view topic, std::string_view message, Bytes body,
                           PublishOptions options = {});
  /// The same, and complete when the store has a copy for each durable subscription that matches. Other
  /// subscribers get it after that. Errors: invalid, overloaded, refused (the node lacks a subscription that
  /// another node has). After timeout and unknown some copies may be stored: retry with an idempotency key.
  template <class M>
  Future<void> publish_confirmed(std::string_view topic, const M& message,
                                 const ConfirmOptions& options = {}) {
    return confirm_typed(topic, message_name<M>(), processhub::encode(message), options,
                         detail::LabelledBody::of(message));
  }
  Future<void> publish_confirmed_raw(std::string_view topic, std::string_view message, Bytes body,
                                     const ConfirmOptions& options = {}) {
    return confirm_typed(topic, message, std::move(body), options, {});
  }
  /// Returns when a node has confirmed it: what is published from then on is delivered. The handler runs on
  /// the callback thread, in order. The subscription goes along to another node, which goes on with the
  /// reliable messages where the last one stopped. What comes while 100,000 or 64 MiB wait for handlers is
  /// dropped, and shows as `missed`. Errors: invalid (the pattern), refused, timeout, stopped; then there is
  /// no subscription.
  using TopicHandler = std::function<void(const TopicMessage&)>;
  Result<SubscriptionId> subscribe(std::string_view pattern, TopicHandler handler, ms timeout = kPatience);
  template <detail::RejectedTask<const TopicMessage&> F>
  void subscribe(std::string_view, F, ms = {}) {
    detail::reject_task<F, const TopicMessage&>();
  }
  /// `on_missed` gets a report of the publications that `handler` will never get, on the same thread.
  using MissedHandler = std::function<void(const Missed&)>;
  Result<SubscriptionId> subscribe(std::string_view pattern, TopicHandler handler, MissedHandler on_missed,
                                   ms timeout = kPatience);
  template <class F, std::invocable<const Missed&> G>
  requires detail::RejectedTask<F, const TopicMessage&> || detail::RejectedTask<G, const Missed&>
  void subscribe(std::string_view, F, G, ms = {}) {
    detail::reject_task<F, const TopicMessage&>();
    detail::reject_task<G, const Missed&>();
  }
  void unsubscribe(SubscriptionId subscription);

  /// `named`: the answer carries field names (a msgpack map).
  Future<Bytes> call_raw(std::string_view id, std::string_view message, Bytes body, ms timeout = kPatience,
                         bool named = false);
  Future<Bytes> call_raw(std::string_view id, std::string_view message, Bytes body,
                         const CallOptions& options, bool named);
  /// Errors: overloaded (nothing was sent), stopped. A message that finds no child is the cluster's dead
  /// letter.
  Result<void> cast_raw(std::string_view id, std::string_view message, Bytes body);
  Result<void> broadcast_raw(std::string_view tag, std::string_view message, Bytes body);

  Future<StartResult> start_children(std::vector<ChildSpec> specs, StartOptions options = {});
  Future<StartResult> start_child(ChildSpec spec, StartOptions options = {});
  Future<StopResult> stop_children(std::vector<std::string> ids, StopOptions options = {});
  Future<StopResult> stop_child(std::string id, StopOptions options = {});
  Future<StopResult> stop_by_prefix(std::string prefix, StopOptions options = {});
  Future<StopResult> stop_by_tag(std::string tag, StopOptions options = {});
  Future<StopResult> stop_children_of(std::string parent, StopOptions options = {});
  /// As Hub::erase_children.
  Future<StopResult> erase_children(std::vector<std::string> ids, StopOptions options = {});
  Future<StopResult> erase_child(std::string id, StopOptions options = {});
  Future<StopResult> erase_children_of(std::string parent, StopOptions options = {});
  /// As Hub::ensure_children.
  Future<StartResult> ensure_children(std::vector<ChildSpec> specs, StartOptions options = {});
  Future<StartResult> ensure_child(ChildSpec spec, StartOptions options = {});
  Future<void> migrate(std::string id, std::string node, ms timeout = ms(10'000));
  Future<void> update_metadata(std::string id, const Metadata& metadata, ms timeout = kPatience);
  /// The asked node's cluster and the one behind this address become one, as with Hub::join.
  Future<void> join(std::string endpoint, ms timeout = ms(10'000));

  /// With spec and metadata; no_such_child if there is none.
  Future<ChildInfo> lookup(std::string_view id, ms timeout = kPatience);
  /// Sorted by id; without arguments and metadata of the children.
  Future<std::vector<ChildInfo>> list(ms timeout = kPatience);
  Future<std::vector<ChildInfo>> by_tag(std::string_view tag, ms timeout = kPatience);
  /// The children that have all these pairs. A key that the node masks is `refused`.
  Future<std::vector<ChildInfo>> by_metadata(const Metadata& wanted, ms timeout = kPatience);
  Future<std::vector<ChildInfo>> children_of(std::string_view parent, ms timeout = kPatience);
  Future<std::vector<NodeInfo>> nodes(bool include_down = false, ms timeout = kPatience);
  /// Any request of hubctl: a verb, its arguments as a msgpack map, the msgpack answer
  /// (docs/reference/wire.md). An error means that no node answered.
  Future<AdminAnswer> ask(std::string_view verb, Bytes arguments, ms timeout = kPatience);

  /// The node that is asked when nothing better is known; none while there is no connection.
  NodeId node() const;
  /// Ends the client: what is open ends `unknown`, later requests `stopped`. Waits up to kPatience for nodes
  /// to confirm casts, broadcasts and publications; then for callbacks, but for the one that calls it.
  void close();

  class Impl;
  explicit Client(std::unique_ptr<Impl> impl);

 private:
  void call_then(std::string_view id, std::string_view message, Bytes body, const CallOptions& options,
                 bool named, std::shared_ptr<detail::CallSink> answered);
  Result<void> cast_to(std::string_view id, std::string_view message, Bytes body, To to);
  Result<void> broadcast_to(std::string_view tag, std::string_view message, Bytes body, To to);
  Result<void> publish_typed(std::string_view topic, std::string_view message, Bytes body,
                             PublishOptions options, detail::LabelledBody labelled);
  Future<void> confirm_typed(std::string_view topic, std::string_view message, Bytes body,
                             const ConfirmOptions& options, detail::LabelledBody labelled);
  std::unique_ptr<Impl> impl_;
};

}  // namespace processhub
