// WorkerContext, a worker's window to its hub.
#pragma once

#include <chrono>
#include <coroutine>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "processhub/asked.hpp"
#include "processhub/caller_info.hpp"
#include "processhub/child.hpp"
#include "processhub/detail/answer.hpp"
#include "processhub/detail/found.hpp"
#include "processhub/detail/shape.hpp"
#include "processhub/hub_access.hpp"
#include "processhub/ids.hpp"
#include "processhub/operation.hpp"
#include "processhub/payload.hpp"
#include "processhub/reply.hpp"
#include "processhub/result.hpp"
#include "processhub/send.hpp"
#include "processhub/task.hpp"
#include "processhub/time.hpp"
#include "processhub/topic.hpp"
#include "processhub/trace.hpp"
#include "processhub/view.hpp"
#include "processhub/when_all.hpp"
#include "processhub/worker_base.hpp"

namespace processhub {

using TimerId = std::uint64_t;
using MonitorId = std::uint64_t;

namespace detail {
class SleepAwait;
class SavedAwait;
}  // namespace detail

/// A worker's window to its hub. Implemented by the runtime (and by the simulator). Worker's turns only.
class PROCESSHUB_API WorkerContext {
 public:
  virtual ~WorkerContext() = default;

  virtual const std::string& id() const = 0;
  /// Of an entity: "17" for "cart/17". For an id without a slash, the whole id.
  std::string key() const { return id().substr(id().find('/') + 1); }
  virtual NodeId node() const = 0;
  virtual Generation generation() const = 0;
  virtual Role role() const = 0;
  virtual const std::string& hub_id() const = 0;

  /// Sends without waiting and without an answer. What cannot be delivered is a dead letter, counted.
  template <class M>
  void cast(std::string_view to, const M& message) {
    cast_raw(to, message_name<M>(), processhub::encode(message));
  }
  /// To another instance than the active one, or to all of them.
  template <class M>
  void cast(std::string_view id, const M& message, To to) {
    hub().cast_to(id, message_name<M>(), processhub::encode(message), to);
  }
  template <class M>
  void cast_all(std::string_view id, const M& message) {
    cast(id, message, To::all);
  }
  /// To every instance of the children with the tag.
  template <class M>
  void broadcast_all(std::string_view tag, const M& message) {
    hub().broadcast_all(tag, message_name<M>(), processhub::encode(message));
  }
  /// The same to every child with the tag, each once; also to this worker, if it has it.
  template <class M>
  void broadcast(std::string_view tag, const M& message) {
    broadcast_raw(tag, message_name<M>(), processhub::encode(message));
  }
  /// Stores the message for a durable child or entity, which handles it exactly once, in order. A durable
  /// worker's message is saved together with its state. Throws if there is no store of format 2, and
  /// std::invalid_argument for a bad id or a body over kMaxSentBody.
  template <class M, std::convertible_to<SendOptions> Options = detail::BracedSendOptions>
  void send(std::string_view to, const M& message, const Options& options = {}) {
    send_raw(to, message_name<M>(), detail::encode_labelled(message), options);
  }
  /// Like send(), and the receiver's answer or error comes back exactly once, as a SendAnswer with this label
  /// of 1 to 255 bytes without spaces. Throws std::logic_error unless this worker is durable and handles
  /// SendAnswer. It needs store format 3.
  template <class M>
  void send_for_answer(std::string_view to, const M& message, std::string_view label) {
    send_for_answer_raw(to, message_name<M>(), detail::encode_labelled(message), label);
  }
  /// Asks another child; `then` runs as a turn of this worker, exactly once, unless the worker stops first.
  template <class R = detail::DeducedAnswer, class M, class F>
  void call(std::string_view to, const M& message, std::chrono::milliseconds timeout, F then) {
    call<R>(to, message, CallOptions{timeout}, std::move(then));
  }
  template <class R = detail::DeducedAnswer, class M, class F>
  void call(std::string_view to, const M& message, const CallOptions& options, F then) {
    using Answer = detail::AnswerTo<R, M>;
    call_raw(to, message_name<M>(), processhub::encode(message), options,
             [then = std::move(then)](Result<Bytes> answer) mutable {
               if constexpr (detail::ReturnsTask<F, Result<Answer>>)
                 detail::spawn_in_turn(
                     detail::task_of_call(std::move(then), detail::decode_answer<Answer>(answer)));
               else
                 then(detail::decode_answer<Answer>(answer));
             });
  }
  /// The same to be awaited, `Result<Total> total = co_await ctx().call<Total>("c2", Get{});`, or to be kept:
  /// many are asked at once by a vector of Asked<Total>.
  template <class R = detail::DeducedAnswer, class M>
  Asked<detail::AnswerTo<R, M>> call(std::string_view to, M&& message,
                                     std::chrono::milliseconds timeout = std::chrono::seconds(5)) {
    return call<R>(to, std::forward<M>(message), CallOptions{timeout});
  }
  template <class R = detail::DeducedAnswer, class M>
  Asked<detail::AnswerTo<R, M>> call(std::string_view to, M&& message, const CallOptions& options) {
    using Answer = detail::AnswerTo<R, M>;
    using Message = std::remove_cvref_t<M>;
    const auto state = std::make_shared<detail::AskedState<Answer>>(*this);
    call_raw(to, message_name<Message>(), processhub::encode<Message>(message), options,
             [state](Result<Bytes> answer) {
               state->template finish<&detail::decode_answer<Answer>>(std::move(answer));
             });
    return Asked<Answer>(state);
  }
  /// Asks every instance that runs. An error: none does.
  template <class R = detail::DeducedAnswer, class M>
  Asked<InstanceAnswers<detail::AnswerTo<R, M>>> call_all(std::string_view to, M&& message,
                                                          CallOptions options = {}) {
    using Answer = detail::AnswerTo<R, M>;
    using State = detail::AskedState<InstanceAnswers<Answer>>;
    const auto state = std::make_shared<State>(*this);
    const auto answers = std::make_shared<InstanceAnswers<Answer>>();
    const auto open = std::make_shared<std::size_t>(0);
    const auto child = lookup(to);
    for (const auto& instance : child ? child->instances : std::vector<Instance>())
      if (instance.state == InstanceState::running)
        answers->push_back(
            {instance.ref.node, Error{ErrorCode::unknown, "the request has not been made yet"}});
    *open = answers->size();
    if (answers->empty()) state->finish(no_instance(to));
    for (std::size_t i = 0; i < answers->size(); ++i) {
      options.to = To::node((*answers)[i].node.name());
      call<R>(to, message, options).then([=](const Result<Answer>& answer) {
        (*answers)[i].answer = answer;
        if (--*open == 0) state->finish(std::move(*answers));
      });
    }
    return Asked<InstanceAnswers<Answer>>(state);
  }
  /// As Hub::find. It sees this worker's earlier changes, except those of an open transaction.
  template <class V = NoView>
  Asked<ViewPage<V>> find(std::string_view type, const FindOptions& options = {}) {
    auto [id, message, body] = detail::find_call_for<V>(type, options);
    const auto state = std::make_shared<detail::AskedState<ViewPage<V>>>(*this);
    call_raw(id, message, std::move(body), {.timeout = options.timeout}, [state](Result<Bytes> page) {
      state->template finish<&detail::decode_page<V>>(std::move(page));
    });
    return Asked<ViewPage<V>>(state);
  }

  /// `co_await ctx().sleep(20ms);`
  detail::SleepAwait sleep(std::chrono::milliseconds delay);
  template <class Rep, class Period>
  detail::SleepAwait sleep(std::chrono::duration<Rep, Period> delay);

  /// Runs `work()` on the hub's pool for blocking work. Awaiting yields a Result of what it returns, or
  /// `overloaded` if the pool is full, and throws what it throws. A stop destroys neither the worker nor its
  /// coroutines before `work` returns; but a coroutine must await `work` that uses its variables. In a
  /// durable worker `work` starts when all earlier changes are stored, but in a transactional handler at
  /// once.
  template <class Work>
  auto blocking(Work&& work) {
    detail::reject_task<std::decay_t<Work>>();
    constexpr bool only_fails = std::is_same_v<detail::WorkValue<Work>, Error>;
    static_assert(
        !only_fails,
        "a blocking function returns only an Error: give it a return type, `[&]() -> ph::Result<T> {...}`");
    if constexpr (only_fails)
      return detail::start_blocking(*link(), [] {});
    else if constexpr (detail::kCapturesReferences<std::decay_t<Work>>)
      return detail::BorrowingOperation(detail::start_blocking(*link(), std::forward<Work>(work)));
    else
      return detail::start_blocking(*link(), std::forward<Work>(work));
  }
  /// Calls `start(WorkerCompletion<T> done)` at once. Awaiting yields what any thread passes to `done`;
  /// `no_reply` if `done` is dropped, `timeout`, or `overloaded` if mailbox_limit operations are open.
  template <class T = void, class Start>
  WorkerOperation<T> completion(Start&& start,
                                std::optional<std::chrono::milliseconds> timeout = std::nullopt) {
    detail::reject_task<Start, WorkerCompletion<T>>();
    return detail::start_completion<T>(*link(), std::forward<Start>(start), timeout);
  }
  /// For other threads, to run functions as turns of this worker.
  WorkerHandle handle() { return WorkerHandle(link()); }

  /// Runs `action` as a turn of this worker, once after `delay` or every `period`; ends with the worker.
  virtual TimerId after(std::chrono::milliseconds delay, std::function<void()> action) = 0;
  virtual TimerId every(std::chrono::milliseconds period, std::function<void()> action) = 0;
  template <class Rep, class Period>
  TimerId after(std::chrono::duration<Rep, Period> delay, std::function<void()> action) {
    return after(processhub::in_range(delay), std::move(action));
  }
  template <class Rep, class Period>
  TimerId every(std::chrono::duration<Rep, Period> period, std::function<void()> action) {
    return every(processhub::in_range(period), std::move(action));
  }
  /// A callback that returns a Task spawns it. `every` does not wait for the Task of the previous period.
  template <detail::ReturnsTask F, class Rep = std::int64_t, class Period = std::milli>
  TimerId after(std::chrono::duration<Rep, Period> delay, F action) {
    return after(delay, detail::spawning(std::move(action)));
  }
  template <detail::ReturnsTask F, class Rep = std::int64_t, class Period = std::milli>
  TimerId every(std::chrono::duration<Rep, Period> period, F action) {
    return every(period, detail::spawning(std::move(action)));
  }
  virtual void cancel(TimerId timer) = 0;
  /// A normal end after this turn: a permanent child starts again, an entity becomes dormant, and any other
  /// child ends as by stop_self().
  virtual void finish() = 0;
  /// Removes an ordinary child after this turn, whatever its restart kind; its durable children live on. It
  /// erases nothing: a durable child becomes `failed`, and the turn of a durable entity fails.
  virtual void stop_self() = 0;
  /// Removes the child with all its descendants, or the entity, after this turn, and erases their stored
  /// state.
  virtual void erase_self() = 0;

  /// To all subscribers of a matching pattern, on all nodes. For each durable subscription that matches, it
  /// is also a send(). A name that is no topic, a body that is too large, or a receiver's id that is too long
  /// throws std::invalid_argument.
  template <class M>
  void publish(std::string_view topic, const M& message, PublishOptions options = {}) {
    publish_typed(topic, detail::published_name<M>(), processhub::encode(message), options,
                  detail::LabelledBody::of(message));
  }
  virtual void publish_raw(std::string_view topic, std::string_view message, Bytes body,
                           PublishOptions options) = 0;
  /// From now on what is published under a matching topic comes to this worker's handlers like a cast, once,
  /// however many of its patterns match. Ends with the worker: subscribe in on_start, which is also called
  /// where the child moves to. Throws std::invalid_argument for what is no pattern.
  virtual void subscribe(std::string_view pattern) = 0;
  virtual void unsubscribe(std::string_view pattern) = 0;
  /// In a handler: what came with the message that was published; null for any other message, for one that
  /// waited when the child moved, and after the handler's first suspension.
  virtual const TopicMessage* topic() const = 0;

  virtual void cast_raw(std::string_view to, std::string_view message, Bytes body) = 0;
  virtual void broadcast_raw(std::string_view tag, std::string_view message, Bytes body) = 0;
  virtual void call_raw(std::string_view to, std::string_view message, Bytes body, const CallOptions& options,
                        std::function<void(Result<Bytes>)> then) = 0;
  template <detail::ReturnsTask<const Result<Bytes>&> F>
  void call_raw(std::string_view to, std::string_view message, Bytes body, const CallOptions& options,
                F then) {
    call_raw(to, message, std::move(body), options, detail::spawning<Result<Bytes>>(std::move(then)));
  }

  /// Tells this worker, as turns of it, how another child is: now, and whenever that changes, until
  /// unmonitor() or until the worker ends (where the child moves to it monitors anew, in on_start). What
  /// comes to nothing between two turns of the hub may be left out, the last state never is: a restart or a
  /// move that nobody saw shows as `running` with another generation. A child that does not exist (yet) is
  /// `gone`.
  virtual MonitorId monitor(std::string_view id, std::function<void(const ChildNews&)> then) = 0;
  virtual void unmonitor(MonitorId monitor) = 0;
  /// The same of every child that belongs to this one: those there are, and those to come.
  virtual MonitorId monitor_children(std::function<void(const ChildNews&)> then);
  template <detail::ReturnsTask<const ChildNews&> F>
  MonitorId monitor(std::string_view id, F then) {
    return monitor(id, detail::spawning<ChildNews>(std::move(then)));
  }
  template <detail::ReturnsTask<const ChildNews&> F>
  MonitorId monitor_children(F then) {
    return monitor_children(detail::spawning<ChildNews>(std::move(then)));
  }

  // -- what a Hub offers. Nothing here blocks, and all of it works from on_start on. Requests about one child
  // keep their order, except that a start waits for child_data hooks: an ensure after a stop starts it again.
  /// Starts the child, or waits until it runs if it lives already; one that had failed is tried again.
  Asked<StartResult> ensure_child(ChildSpec spec) { return ensure_children({std::move(spec)}); }
  Asked<StartResult> ensure_children(std::vector<ChildSpec> specs) {
    return start_children(std::move(specs), {.ensure = true});
  }
  /// A child that lives already is an error.
  Asked<StartResult> start_child(ChildSpec spec) { return start_children({std::move(spec)}); }
  Asked<StartResult> start_children(std::vector<ChildSpec> specs, StartOptions options = {});
  Asked<StopResult> stop_child(std::string_view id) { return stop_by(StopBy::ids, {std::string(id)}); }
  Asked<StopResult> stop_children(std::vector<std::string> ids) {
    return stop_by(StopBy::ids, std::move(ids));
  }
  Asked<StopResult> stop_by_prefix(std::string_view prefix) {
    return stop_by(StopBy::prefix, {std::string(prefix)});
  }
  Asked<StopResult> stop_by_tag(std::string_view tag) { return stop_by(StopBy::tag, {std::string(tag)}); }
  /// All that belong to this child, which stays.
  Asked<StopResult> stop_children_of(std::string_view parent) {
    return stop_by(StopBy::parent, {std::string(parent)});
  }
  /// As Hub::erase_children.
  Asked<StopResult> erase_children(std::vector<std::string> ids) {
    return erase_by(StopBy::ids, std::move(ids));
  }
  Asked<StopResult> erase_child(std::string_view id) { return erase_by(StopBy::ids, {std::string(id)}); }
  Asked<StopResult> erase_children_of(std::string_view parent) {
    return erase_by(StopBy::parent, {std::string(parent)});
  }
  Asked<void> migrate(std::string_view id, std::string_view node,
                      std::chrono::milliseconds timeout = std::chrono::seconds(10));
  Asked<void> update_metadata(std::string_view id, Metadata metadata);
  Asked<void> restart_child(std::string_view id);
  Asked<void> join(std::string_view endpoint, std::chrono::milliseconds timeout = std::chrono::seconds(10));
  Asked<void> forget(std::string_view node);
  Asked<void> reset_cluster_size();
  Asked<std::uint64_t> lock(std::string_view reason, int level = 10, WhileLocked below = WhileLocked::wait);
  Asked<void> unlock(std::uint64_t token);
  void dispatch(std::string_view name, Bytes body, Scope scope = Scope::local, int priority = 0) {
    hub().dispatch(std::string(name), std::move(body), scope, priority);
  }

  detail::Found<ChildInfo> lookup(std::string_view id) { return hub().lookup(id); }
  std::vector<ChildInfo> list(Scope scope = Scope::global) { return hub().list(scope); }  ///< sorted by id
  std::vector<ChildInfo> by_tag(std::string_view tag) { return hub().by_tag(tag); }
  std::vector<ChildInfo> by_metadata(const Metadata& wanted) { return hub().by_metadata(wanted); }
  /// Those that belong to this child, sorted by id; costs what they are, however many others there are.
  std::vector<ChildInfo> children() { return hub().children_of(id()); }
  std::vector<ChildInfo> children_of(std::string_view parent) { return hub().children_of(parent); }
  std::vector<NodeInfo> nodes(bool include_local = true, bool include_down = false) {
    return hub().nodes(include_local, include_down);
  }
  HubStatus status() { return hub().status(); }

  /// That of its spec, with what child_starting hooks of this node added. lookup() shows later updates.
  virtual const Metadata& metadata() const;
  /// The clock of this node; in the test kit the simulated one.
  virtual std::chrono::system_clock::time_point now() const;
  /// Who has sent the message of this handler; the same after each co_await, until the handler has answered.
  /// It is not passed on to the workers that the handler calls. Grant nothing because it is empty.
  virtual CallerInfo caller() const { return {}; }
  // -- of durable children
  /// This object began with the state that an earlier one left: in the store, or when it was passivated.
  virtual bool recovered() const { return false; }
  /// `co_await ctx().saved();` continues when all earlier changes are stored. Await it before an external
  /// effect that does not use blocking(). In a transactional handler, or that of a sent message, it throws
  /// std::logic_error.
  detail::SavedAwait saved();
  /// An idempotency key: the same in each attempt to handle this call, sent message or reminder, until its
  /// handler has answered. Empty otherwise, and in children that are not durable. If the call has an
  /// idempotency key, it is derived from that key.
  virtual std::string call_id() const { return {}; }
  /// A message to itself, kept with the state: it comes once, also after all nodes were gone meanwhile. The
  /// same name takes the place of an earlier one. Throws std::logic_error if the child is not durable, and
  /// std::invalid_argument if the name begins with `ph.running/`.
  template <class M>
  void remind(std::string_view name, std::chrono::system_clock::time_point when, const M& message) {
    remind_raw(name, when, message_name<M>(), detail::encode_labelled(message));
  }
  template <class M>
  void remind(std::string_view name, std::chrono::milliseconds delay, const M& message) {
    remind(name, now() + in_range(delay), message);
  }
  template <class M, class Unit>
  void remind(std::string_view name, std::chrono::sys_time<Unit> when, const M& message) {
    remind(name, processhub::in_range(when), message);
  }
  template <class M, class Rep, class Period>
  void remind(std::string_view name, std::chrono::duration<Rep, Period> delay, const M& message) {
    remind(name, processhub::in_range(delay), message);
  }
  virtual void remind_raw(std::string_view name, std::chrono::system_clock::time_point when,
                          std::string_view message, Bytes body);
  virtual void forget_reminder(std::string_view name);
  virtual void send_raw(std::string_view to, std::string_view message, Bytes body, SendOptions options);
  virtual void send_for_answer_raw(std::string_view to, std::string_view message, Bytes body,
                                   std::string_view label);

  /// What the members above ask. Throws std::logic_error where there is no hub.
  virtual HubAccess& hub();

 protected:
  virtual void publish_typed(std::string_view topic, std::string_view message, Bytes body,
                             PublishOptions options, detail::LabelledBody labelled);
  friend void detail::report_unheard(WorkerContext& context, const Error& error);
  friend class detail::SavedAwait;
  /// True: `then` runs as a turn when all changes so far are stored. False: there is nothing to wait for.
  virtual bool when_saved(const std::function<void()>& /*then*/) { return false; }
  /// A request failed, and nobody looked at its answer.
  virtual void unheard(const Error&) {}
  /// Throws std::logic_error where there is no hub.
  virtual std::shared_ptr<detail::WorkerLink> link();
  static void attach(Worker& worker, WorkerContext* context) { worker.context_ = context; }
  /// The coroutines of the worker that wait for something; null: it never had one.
  static detail::TaskSet* tasks_of(const Worker& worker) { return worker.tasks_.get(); }
  /// Before a worker is destroyed: ends the coroutines that still wait, while what they refer to is there.
  static void end_tasks(Worker& worker) { worker.tasks_.reset(); }

 private:
  static Error no_instance(std::string_view id) {
    return {ErrorCode::no_such_child, "no instance of '" + std::string(id) + "' runs"};
  }
  Asked<StopResult> stop_by(StopBy by, std::vector<std::string> values);
  Asked<StopResult> erase_by(StopBy by, std::vector<std::string> values);
};

namespace detail {
struct TaskAccess {
  static TaskSet& tasks_of(Worker& worker) { return worker.tasks(); }
  static WorkerContext& context_of(const Worker& worker) { return worker.ctx(); }
  static void spawn(Worker& worker, Task<> task) { worker.spawn(std::move(task)); }
};

class [[nodiscard]] SleepAwait {
 public:
  using ph_resumes_in_turn = detail::KeepsHandler;

  SleepAwait(WorkerContext& context, std::chrono::milliseconds delay) : context_(context), delay_(delay) {}
  bool await_ready() const noexcept { return false; }
  void await_suspend(std::coroutine_handle<> waiting) {
    if (!present_trace()) return static_cast<void>(context_.after(delay_, [waiting] { waiting.resume(); }));
    context_.after(delay_, [waiting, trace = present_trace()] {
      const TraceScope scope(trace);
      waiting.resume();
    });
  }
  void await_resume() const noexcept {}

 private:
  WorkerContext& context_;
  std::chrono::milliseconds delay_;
};

class [[nodiscard]] SavedAwait {
 public:
  using ph_resumes_in_turn = detail::KeepsHandler;
  explicit SavedAwait(WorkerContext& context) : context_(context) {}
  bool await_ready() const noexcept { return false; }
  bool await_suspend(std::coroutine_handle<> waiting) {
    return context_.when_saved([waiting] { waiting.resume(); });
  }
  void await_resume() const noexcept {}

 private:
  WorkerContext& context_;
};
}  // namespace detail

inline detail::SleepAwait WorkerContext::sleep(std::chrono::milliseconds delay) { return {*this, delay}; }
template <class Rep, class Period>
detail::SleepAwait WorkerContext::sleep(std::chrono::duration<Rep, Period> delay) {
  return sleep(processhub::in_range(delay));
}
inline detail::SavedAwait WorkerContext::saved() { return detail::SavedAwait(*this); }

}  // namespace processhub
