// Hub: one node of one cluster, in this program. Movable, owns its threads; the destructor calls
// stop(). All members may be called from any thread, also from workers (but those that wait, such
// as stop() and Future::get, fail there with `would_block`). A process that is forked from this one has no
// hub: there every member answers at once, with `stopped` or with nothing, and the process may start a hub or
// connect a client of its own. After a Hub was moved from, its members report `stopped`, or throw
// std::logic_error if they return no Result or Future; unsubscribe() does nothing.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "processhub/child.hpp"
#include "processhub/config.hpp"
#include "processhub/detail/answer.hpp"
#include "processhub/detail/found.hpp"
#include "processhub/detail/shape.hpp"
#include "processhub/export.hpp"
#include "processhub/future.hpp"
#include "processhub/hooks.hpp"
#include "processhub/ids.hpp"
#include "processhub/payload.hpp"
#include "processhub/result.hpp"
#include "processhub/same_build.hpp"
#include "processhub/status.hpp"
#include "processhub/topic.hpp"
#include "processhub/trace.hpp"
#include "processhub/view.hpp"
#include "processhub/worker.hpp"

namespace processhub {

class StrategyCatalog;
struct Metrics;

namespace detail {
/// A call's future and the way its answer gets there, in one piece of memory.
template <class R, Result<R> (*kDecode)(const Result<Bytes>&) = &decode_answer<R>>
class TypedCall final : public FutureState<R>, public CallSink {
 public:
  bool finish(Result<Bytes>& answer, bool may_run_callbacks) override {
    auto result = kDecode(answer);
    if (!may_run_callbacks) return this->complete_quietly(result);
    this->complete(std::move(result));
    return true;
  }
};

/// The future of call_all. It uses no callback, which would wait for the callback thread.
template <class R>
struct GatheredAnswers : FutureState<InstanceAnswers<R>> {
  InstanceAnswers<R> answers{};
  std::atomic<std::size_t> open{0};
};

/// Stores the answer of one instance. The last answer completes the future.
template <class R>
class InstanceCall final : public CallSink {
 public:
  InstanceCall(std::shared_ptr<GatheredAnswers<R>> gathered, std::size_t index)
      : gathered_(std::move(gathered)), index_(index) {}
  bool finish(Result<Bytes>& answer, bool may_run_callbacks) override {
    if (!all_) {
      gathered_->answers[index_].answer = detail::decode_answer<R>(answer);
      if (--gathered_->open > 0) return true;
      all_.emplace(std::move(gathered_->answers));
    }
    if (!may_run_callbacks) return gathered_->complete_quietly(*all_);
    gathered_->complete(std::move(*all_));
    return true;
  }

 private:
  std::shared_ptr<GatheredAnswers<R>> gathered_;
  std::size_t index_;
  std::optional<Result<InstanceAnswers<R>>> all_{};
};

/// Runs `call(To, sink)` for each instance that runs, and gathers the answers.
template <class R, class Call>
Future<InstanceAnswers<R>> call_each(std::string_view id, const std::vector<Instance>& instances, Call call) {
  const auto gathered = std::make_shared<GatheredAnswers<R>>();
  for (const auto& instance : instances)
    if (instance.state == InstanceState::running)
      gathered->answers.push_back(
          {instance.ref.node, Error{ErrorCode::unknown, "the request has not been made yet"}});
  const auto count = gathered->open = gathered->answers.size();
  if (count == 0)
    gathered->complete({ErrorCode::no_such_child, "no instance of '" + std::string(id) + "' runs"});
  for (std::size_t i = 0; i < count; ++i)
    call(To::node(gathered->answers[i].node.name()), std::make_shared<InstanceCall<R>>(gathered, i));
  return Future<InstanceAnswers<R>>(gathered);
}
}  // namespace detail

class PROCESSHUB_API Hub {
 public:
  /// Starts a node with the built-in strategies and, if `config.listen` is set, ZeroMQ. Returns once it is
  /// bound; it joins in the background (wait_joined). docs/reference/hub.md has the errors of
  /// this and every other member.
  static Result<Hub> start(HubConfig config, WorkerTypes types);
  /// The same with strategies of the user's own beside the built-in ones, and with functions for
  /// `config.hooks`.
  static Result<Hub> start(HubConfig config, WorkerTypes types, StrategyCatalog strategies,
                           HookFunctions hooks = {});

  Hub(Hub&&) noexcept;
  Hub& operator=(Hub&&) noexcept;
  ~Hub();

  NodeId node() const;
  const std::string& hub_id() const;
  /// The bound address ("" without a network).
  std::string endpoint() const;
  /// Where the HTTP gateway listens, such as "http://127.0.0.1:8080"; empty without the option `gateway`.
  std::string gateway_url() const;
  /// True once this node has exchanged snapshots with its seeds, or found itself alone.
  [[nodiscard]] bool wait_joined(std::chrono::milliseconds timeout) const;

  Future<StartResult> start_children(std::vector<ChildSpec> specs, StartOptions options = {});
  Future<StartResult> start_child(ChildSpec spec, StartOptions options = {});
  /// Stops and removes ordinary children with their descendants. A stop never erases stored state: a durable
  /// child, entity or workflow, and each ancestor of one, gets `refused` and keeps running with its family.
  Future<StopResult> stop_children(std::vector<std::string> ids, StopOptions options = {});
  Future<StopResult> stop_child(std::string id, StopOptions options = {});
  Future<StopResult> stop_by_prefix(std::string prefix, StopOptions options = {});
  Future<StopResult> stop_by_tag(std::string tag, StopOptions options = {});
  /// All that belong to this child, which stays.
  Future<StopResult> stop_children_of(std::string parent, StopOptions options = {});
  /// Stops these children with their descendants, or these entities, and erases what the store has of them.
  ///
  /// Errors, for each child: `no_such_child`, `timeout` (retry by id until it is `no_such_child`), `moved`.
  Future<StopResult> erase_children(std::vector<std::string> ids, StopOptions options = {});
  Future<StopResult> erase_child(std::string id, StopOptions options = {});
  Future<StopResult> erase_children_of(std::string parent, StopOptions options = {});
  /// "They run", whoever started them: starts what does not live, and waits for what does. An error, which
  /// names the child, unless all of them run.
  Future<StartResult> ensure_children(std::vector<ChildSpec> specs, StartOptions options = {});
  Future<StartResult> ensure_child(ChildSpec spec, StartOptions options = {});
  /// Moves a child to the node of this name; done when it runs there. The wish stays with the child as long
  /// as that node may own it; after that the distribution decides again.
  Future<void> migrate(std::string id, std::string node,
                       std::chrono::milliseconds timeout = std::chrono::seconds(10));
  /// Replaces the metadata of a child on every node.
  Future<void> update_metadata(std::string id, Metadata metadata);
  /// Clears `failed`, so that the child runs again. One that runs on this node restarts in place, with its
  /// mailbox, and with its state only if it is durable; complete when it runs. Error `moved`: it runs
  /// elsewhere, and the text says where. Error `timeout`, after 10 s: it is durable, and waits for its store.
  Future<void> restart_child(std::string id);

  /// A seed at run time: this node and all it knows become one cluster with the nodes behind this address,
  /// and their children. Done when all of them agree; an id that ran in both then runs once, as after a cut.
  /// Errors: refused (another hub, other cluster-wide options, a name that both have), node_down (nothing
  /// listens there), timeout (the clusters may still merge).
  Future<void> join(std::string endpoint, std::chrono::milliseconds timeout = std::chrono::seconds(10));

  /// Under a quorum that counts the cluster's size: the nodes that are up here are the whole cluster from now
  /// on, and every one of them is told. For when others are gone for good; who may still run elsewhere then
  /// runs twice. `invalid` under another partition tolerance.
  Future<void> reset_cluster_size();
  /// The node of this name is down and does not come back: all nodes show it as `left` from now on. No quorum
  /// changes by this, and should it come back all the same, it joins. `invalid`: none is down.
  Future<void> forget(std::string node);

  // Registry: never waits for the loop.
  detail::Found<ChildInfo> lookup(std::string_view id) const { return find_child(id); }
  std::optional<WorkerRef> active_of(std::string_view id) const;
  std::vector<Instance> instances(std::string_view id) const;
  std::vector<ChildInfo> list(Scope scope = Scope::global) const;  ///< sorted by id
  std::vector<ChildInfo> by_tag(std::string_view tag) const;
  std::vector<ChildInfo> by_metadata(const Metadata& wanted) const;   ///< that have all these pairs
  std::vector<ChildInfo> children_of(std::string_view parent) const;  ///< that belong to it, sorted by id
  std::string dump() const;                                           ///< one line per instance, for people
  HubStatus status() const;
  bool is_locked() const;
  bool is_partitioned() const;
  std::vector<NodeInfo> nodes(bool include_local = true, bool include_down = false) const;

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
  template <class R = detail::DeducedAnswer, class M>
  Future<detail::AnswerTo<R, M>> call(std::string_view id, const M& message,
                                      std::chrono::milliseconds timeout = std::chrono::seconds(5)) {
    return call<R>(id, message, CallOptions{timeout});
  }
  /// Asks every instance that runs. An error: there is no such child, or none runs.
  template <class R = detail::DeducedAnswer, class M>
  Future<InstanceAnswers<detail::AnswerTo<R, M>>> call_all(std::string_view id, const M& message,
                                                           const CallOptions& options = {}) {
    using Answer = detail::AnswerTo<R, M>;
    if (!impl_) return Future<InstanceAnswers<Answer>>(cast_raw(id, {}, {}).error());  // it was moved from
    return detail::call_each<Answer>(id, instances(id), [&](To to, auto answered) {
      auto one = options;
      one.to = to;
      call_then(id, message_name<M>(), processhub::encode(message), one, std::move(answered));
    });
  }
  template <class R = detail::DeducedAnswer, class M>
  Future<detail::AnswerTo<R, M>> call(std::string_view id, const M& message, const CallOptions& options) {
    using Answer = detail::AnswerTo<R, M>;
    auto answered = std::make_shared<detail::TypedCall<Answer>>();
    call_then(id, message_name<M>(), processhub::encode(message), options, answered);
    return Future<Answer>(std::move(answered));
  }
  /// Stores the message for a durable child or entity, which handles it exactly once. Complete when the store
  /// has it. Errors: invalid, overloaded (the inbox is full), refused (no store of format 2); after timeout
  /// and unknown it may have been stored.
  template <class M, std::convertible_to<SendOptions> Options = detail::BracedSendOptions>
  Future<void> send(std::string_view id, const M& message, const Options& options = {}) {
    return send_raw(id, message_name<M>(), detail::encode_labelled(message), options);
  }
  Future<void> send_raw(std::string_view id, std::string_view message, Bytes body, SendOptions options = {});
  /// One page of the views of a worker type, from the store; it activates nobody. Without V it reads only
  /// ids, and then needs no view unless there is a filter. Errors: invalid (the type, a field, a value),
  /// refused (no store of format 3), overloaded, timeout, system (the store is unavailable).
  template <class V = NoView>
  Future<ViewPage<V>> find(std::string_view type, const FindOptions& options = {}) {
    auto [id, message, body] = detail::find_call_for<V>(type, options);
    auto found = std::make_shared<detail::TypedCall<ViewPage<V>, &detail::decode_page<V>>>();
    call_then(id, message, std::move(body), {.timeout = options.timeout}, found);
    return Future<ViewPage<V>>(std::move(found));
  }
  /// To every child with the tag, each once. Errors only if the command queue is full.
  template <class M>
  Result<void> broadcast(std::string_view tag, const M& message) {
    return broadcast_raw(tag, message_name<M>(), processhub::encode(message));
  }
  /// To every instance of these children.
  template <class M>
  Result<void> broadcast_all(std::string_view tag, const M& message) {
    return broadcast_to(tag, message_name<M>(), processhub::encode(message), To::all);
  }
  /// `named`: the answer carries field names (a msgpack map).
  Future<Bytes> call_raw(std::string_view id, std::string_view message, Bytes body,
                         std::chrono::milliseconds timeout, bool named);
  Future<Bytes> call_raw(std::string_view id, std::string_view message, Bytes body,
                         const CallOptions& options);
  Result<void> cast_raw(std::string_view id, std::string_view message, Bytes body);
  Result<void> broadcast_raw(std::string_view tag, std::string_view message, Bytes body);

  /// To all subscribers of a matching pattern, on all nodes; see topic.hpp. Errors: invalid (the name, a body
  /// over kMaxTopicBody), overloaded (the command queue is full; nothing was published), stopped.
  template <class M>
  Result<void> publish(std::string_view topic, const M& message, PublishOptions options = {}) {
    return publish_typed(topic, detail::published_name<M>(), processhub::encode(message), options,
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
    return confirm_typed(topic, detail::published_name<M>(), processhub::encode(message), options,
                         detail::LabelledBody::of(message));
  }
  Future<void> publish_confirmed_raw(std::string_view topic, std::string_view message, Bytes body,
                                     const ConfirmOptions& options = {}) {
    return confirm_typed(topic, message, std::move(body), options, {});
  }
  /// The handler runs on the hook thread, in order, for what is published from now on. While 100,000
  /// publications or 64 MiB wait for it, further ones are dropped. Errors: invalid (the pattern), overloaded,
  /// stopped.
  using TopicHandler = std::function<void(const TopicMessage&)>;
  Result<SubscriptionId> subscribe(std::string_view pattern, TopicHandler handler);
  template <detail::RejectedTask<const TopicMessage&> F>
  void subscribe(std::string_view, F) {
    detail::reject_task<F, const TopicMessage&>();
  }
  /// `on_missed` gets each loss on the same thread, after the publications that came before the loss.
  using MissedHandler = std::function<void(const Missed&)>;
  Result<SubscriptionId> subscribe(std::string_view pattern, TopicHandler handler, MissedHandler on_missed);
  template <class F, class G>
  requires detail::RejectedTask<F, const TopicMessage&> || detail::RejectedTask<G, const Missed&>
  void subscribe(std::string_view, F, G) {
    detail::reject_task<F, const TopicMessage&>();
    detail::reject_task<G, const Missed&>();
  }
  /// What is queued for it is not delivered any more; a call under way is not waited for.
  void unsubscribe(SubscriptionId subscription);

  Result<void> register_hooks(std::vector<Hook> hooks);
  std::size_t cancel_hooks(const std::vector<std::string>& ids);  ///< how many there were
  std::vector<HookInfo> hooks() const;

  /// Events of the user's own. A handler runs on the hook thread; priorities below the queue's level wait
  /// while it is locked, on every node. A global one reaches each node of the view once.
  using EventHandler = std::function<void(NodeId from, const Bytes& body)>;
  void on_event(std::string name, EventHandler handler);
  template <detail::RejectedTask<NodeId, const Bytes&> F>
  void on_event(std::string_view, F) {
    detail::reject_task<F, NodeId, const Bytes&>();
  }
  /// `priority` is 0 to kMaxPriority. Errors: invalid, overloaded (64 MiB of events wait), stopped.
  Result<void> dispatch(std::string name, Bytes body, Scope scope = Scope::local, int priority = 0);

  /// Holds back events below `level` (default: everything a user starts): they wait, or are refused with
  /// `discarded`. Freed by unlock, or after deadlock_recovery_timeout.
  Future<std::uint64_t> lock(std::string reason, int level = 10, WhileLocked below = WhileLocked::wait);
  Future<void> unlock(std::uint64_t token);

  /// What this hub measures of itself: <processhub/metrics.hpp>.
  Metrics metrics() const;

  /// Gives a network to a hub that was started without one: it becomes node `name`, listening on `endpoint`.
  /// Its children go on with their state, as in a hot swap; what is sent to them meanwhile may fail
  /// `stopped`.
  Result<void> promote(std::string name, std::string endpoint);
  /// Leaves the cluster: drains, says LEAVE, stops the workers. Returns when done, and when the waiting
  /// hooks, events and publications have been handled, or a few seconds after drain_timeout.
  Result<void> stop();
  /// Ends this node at once, as a crash would: no child is handed over, and the other nodes take them over
  /// without their states. Afterwards the Hub is like one that was moved from, so no other thread may use it.
  void abandon();
  /// Blocks until SIGTERM or SIGINT, whichever thread gets it, then stop(). Not beside a handler of the
  /// program's own for them: on another thread that one may get the signal instead.
  void wait_for_signal();
  /// Why the cluster ended this node (its name is taken, say); then everything answers `stopped`. Empty
  /// otherwise.
  std::string termination_reason() const;

  class Impl;
  explicit Hub(std::unique_ptr<Impl> impl);

 private:
  std::optional<ChildInfo> find_child(std::string_view id) const;
  void call_then(std::string_view id, std::string_view message, Bytes body, const CallOptions& options,
                 std::shared_ptr<detail::CallSink> answered);
  Result<void> cast_to(std::string_view id, std::string_view message, Bytes body, To to);
  Result<void> broadcast_to(std::string_view tag, std::string_view message, Bytes body, To to);
  Result<void> publish_typed(std::string_view topic, std::string_view message, Bytes body,
                             PublishOptions options, detail::LabelledBody labelled);
  Future<void> confirm_typed(std::string_view topic, std::string_view message, Bytes body,
                             const ConfirmOptions& options, detail::LabelledBody labelled);
  std::unique_ptr<Impl> impl_;
};

}  // namespace processhub
