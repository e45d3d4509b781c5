// CellContext: the WorkerContext that a user's class sees. It owns the worker's timers, continuations and
// monitors, and passes all that the worker sends to its node. It is the first of the three layers of a
// WorkerCell. Turns of the worker only, unless marked.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "core/worker/cell_setup.hpp"
#include "core/worker/durable/durable_turn.hpp"
#include "core/worker/event_port.hpp"
#include "core/worker/mailbox.hpp"
#include "core/worker/running_code.hpp"
#include "processhub/trace.hpp"
#include "processhub/worker_context.hpp"

namespace processhub::runtime {

class ExclusiveHandlers;

class CellContext : public WorkerContext {
 public:
  CellContext(SetupPtr setup, const protocol::effect::StartWorker& start);
  ~CellContext() override;

  // -- WorkerContext
  const std::string& id() const override { return spec_->spec.id; }
  NodeId node() const override { return services().self(); }
  Generation generation() const override { return {epoch_, restarts_, node()}; }
  Role role() const override { return role_; }
  const std::string& hub_id() const override { return services().hub_id(); }
  const Metadata& metadata() const override { return spec().metadata; }
  std::chrono::system_clock::time_point now() const override { return services().executor().wall_now(); }
  const TopicMessage* topic() const override {
    return own_ && own_->topic_handler == running_code.handler ? own_->topic.get() : nullptr;
  }
  HubAccess& hub() override;
  void cast_raw(std::string_view to, std::string_view message, Bytes body) override;
  void broadcast_raw(std::string_view tag, std::string_view message, Bytes body) override;
  void call_raw(std::string_view to, std::string_view message, Bytes body, const CallOptions& options,
                std::function<void(Result<Bytes>)> then) override {
    call(to, message, std::move(body), options, false, std::move(then));
  }
  TimerId after(std::chrono::milliseconds delay, std::function<void()> action) override;
  TimerId every(std::chrono::milliseconds period, std::function<void()> action) override;
  void cancel(TimerId timer) override;
  MonitorId monitor(std::string_view id, std::function<void(const ChildNews&)> then) override;
  MonitorId monitor_children(std::function<void(const ChildNews&)> then) override;
  void unmonitor(MonitorId monitor) override;
  void publish_raw(std::string_view topic, std::string_view message, Bytes body,
                   PublishOptions options) override {
    publish_typed(topic, message, std::move(body), options, {});
  }
  void publish_typed(std::string_view topic, std::string_view message, Bytes body, PublishOptions options,
                     processhub::detail::LabelledBody labelled) override;
  void subscribe(std::string_view pattern) override;
  void unsubscribe(std::string_view pattern) override;
  std::shared_ptr<processhub::detail::WorkerLink> link() override;

  // -- any thread
  WorkerServices& services() const { return setup_->services; }
  CellSetup& setup() const { return *setup_; }
  std::uint64_t serial() const { return serial_; }
  const protocol::SpecRecord& spec_record() const { return *spec_; }
  std::string describe() const;  ///< for logs and errors
  /// Null: it is not durable.
  DurableTurn* durable() const { return durable_.get(); }
  /// Its thread did not return in time. Nothing that it does reaches the node any more.
  bool given_up() const { return given_up_.load(std::memory_order_relaxed); }
  /// A passive instance of a durable child: it runs nothing but reads.
  bool follows() const { return durable_ && durable_->is_passive(); }

  // -- the way to the node
  /// Calls use(WorkerEvents&), unless the worker was given up or the hub is gone.
  template <class Use>
  void with_node(Use&& use) const {
    if (!given_up()) services().port().call(use);
  }
  /// Everything that the worker sends passes here. Calls deliver(WorkerEvents&, args...) now or, for a
  /// durable worker, when its state has been saved. `kIsRequest`: see DurableLife::hold_request().
  template <bool kIsRequest = false, class Deliver, class... Args>
  void send(Deliver deliver, Args&&... args) {
    const auto pass_on = [this, deliver = std::move(deliver)](auto&&... given) {
      this->with_node([&](WorkerEvents& node) { deliver(node, std::forward<decltype(given)>(given)...); });
    };
    if (!durable_) return pass_on(std::forward<Args>(args)...);
    if constexpr (kIsRequest) return durable_->hold_request(pass_on, std::forward<Args>(args)...);
    durable_->hold(pass_on, std::forward<Args>(args)...);
  }
  /// For a call, cast or broadcast.
  void note_message() { has_sent_ = true; }
  bool has_sent() const { return has_sent_; }
  /// `named`: the answer has the names of its fields.
  void call(std::string_view to, std::string_view message, Bytes body, const CallOptions& options, bool named,
            std::function<void(Result<Bytes>)> then);
  /// Keeps a continuation, which must run or be destroyed in this worker's turns. Returns its number.
  std::uint64_t expect_answer(std::function<void(Result<Bytes>)> then);
  /// A function that any thread may call, once, to run that continuation. Null: the worker has ended.
  std::function<void(Result<Bytes>)> answer_to(std::uint64_t continuation) const {
    return services().answer_to(serial_, continuation);
  }

  // -- user code: each may throw whatever the user throws
  void run_timer(TimerId timer);
  void run_continuation(CallAnswered& answered);
  void run_monitor(const MonitorNews& news);

  bool has_open_call() const { return own_ && !own_->calls.empty(); }
  bool has_open_call(std::uint64_t continuation) const { return own_ && own_->calls.contains(continuation); }
  /// RunningCode::handler of the code that has asked for this item. None: it may concern any handler.
  std::optional<std::uint64_t> handler_of(const MailItem& item) const;
  /// Ends the timers, continuations and monitors of that run. False: it had none.
  bool drop_callbacks_of(std::uint64_t handler);
  ExclusiveHandlers& exclusive_handlers();
  ExclusiveHandlers* existing_exclusive_handlers() const {
    return own_ && own_->rare ? own_->rare->exclusive.get() : nullptr;
  }
  /// Null: the object has never used other threads.
  CellLink* existing_link() const { return own_ && own_->rare ? own_->rare->link.get() : nullptr; }
  /// While it waits to be moved, a worker takes only the messages that its own open calls have caused. Each
  /// of those calls carries a trace for that.
  bool is_caused_by_own_call(const protocol::PostedMessage& message) const;
  // Around the handler of a publication.
  void begin_publication(std::shared_ptr<const TopicMessage> publication) {
    own().topic = std::move(publication);
    own_->topic_handler = running_code.handler;
  }
  void end_publication() {
    if (std::exchange(own().topic, nullptr)) services().counters().publication();
  }
  /// Between the two: the handler cannot read it, so it is not delivered. Null: the message is no
  /// publication.
  std::shared_ptr<const TopicMessage> take_back_publication() {
    return own_ ? std::exchange(own_->topic, nullptr) : nullptr;
  }

 protected:
  /// Of this activation, as hooks may have altered it; without the id.
  const ChildSpec& spec() const {
    return setup_->altered && *setup_->altered ? **setup_->altered : *spec_->spec.kind;
  }
  virtual bool is_asked_to_freeze() const = 0;
  /// A durable handler without a caller has kept its Reply, and a timer of that handler is still to fire.
  bool handler_awaits_timer() const;
  /// Timers, monitors, handles or operations.
  bool has_callbacks() const;
  /// Timers, continuations and monitors end with the object.
  void drop_callbacks();
  void arm(TimerId timer, SteadyTime due) const { services().executor().arm({due, serial_, timer}); }
  void disarm(TimerId timer, SteadyTime due) const { services().executor().disarm({due, serial_, timer}); }

 private:
  struct Timer {
    std::function<void()> action{};
    SteadyTime::duration period{};  ///< zero: once
    SteadyTime due{};
    const std::string* message = running_code.place.message;  ///< whose handler has set it, for crash reports
    std::uint64_t handler = running_code.handler;
  };
  struct Continuation {
    std::function<void(Result<Bytes>)> then{};
    Trace trace{};                                            ///< of the handler that made the call
    const std::string* message = running_code.place.message;  ///< as in Timer
    std::uint64_t handler = running_code.handler;
  };
  struct Monitor {
    std::function<void(const ChildNews&)> then{};
    std::uint64_t handler = running_code.handler;
  };
  /// What even fewer have than Own.
  struct Rare {
    ~Rare();
    std::shared_ptr<CellLink> link{};
    std::unique_ptr<ExclusiveHandlers> exclusive;
  };
  /// What few workers have.
  struct Own {
    std::map<TimerId, Timer> timers{};
    std::map<std::uint64_t, Continuation> calls{};
    std::map<MonitorId, Monitor> monitors{};
    std::shared_ptr<const TopicMessage> topic{};
    std::uint64_t topic_handler = 0;
    std::unique_ptr<HubAccess> hub{};
    std::unique_ptr<Rare> rare{};
  };

  void unheard(const Error& error) override;
  Own& own();
  Rare& rare();
  TimerId add_timer(std::chrono::milliseconds delay, std::chrono::milliseconds period,
                    std::function<void()> action);
  MonitorId add_monitor(std::function<void(const ChildNews&)> then);

  // A node may run a million cells: small members stand together, so that none is padded.
  const SetupPtr setup_;
  const std::uint64_t serial_;
  const protocol::SpecPtr spec_;
  std::unique_ptr<Own> own_{};
  /// Numbers timers, continuations and monitors. It outlives the object, whose answers can reach the next
  /// one.
  std::uint64_t last_callback_ = 0;

 protected:
  std::unique_ptr<DurableTurn> durable_{};
  std::uint64_t epoch_;  // turn, and while frozen; so is the next one
  std::uint32_t restarts_;
  Role role_;
  std::atomic<bool> given_up_{false};  // written under the lock of TurnState
  bool has_sent_ = false;
};

/// Logs the concern once, and keeps it for `doctor`.
void raise_concern(const CellContext& of, WorkerConcerns::Kind kind, protocol::Concern concern);
/// Shows a message that does not pass NodeIngress to whoever watches.
void tap_queued(const CellContext& of, protocol::Tapped what);
inline void note_flow(const CellContext& of, FlowSampler::Way way, std::string_view other) {
  if (auto& flows = of.services().flows(); flows.is_open()) [[unlikely]]
    flows.note(way, of.spec_record().spec.kind->type, other);
}

/// For the library's own casts, which wait for no save.
inline void cast_at_once(const CellContext& from, std::string_view to, std::string_view name, Bytes&& body) {
  const DurableLife::Turn not_held(nullptr);
  from.with_node([&](WorkerEvents& node) { node.cast_from_worker(to, name, std::move(body), {}); });
}

}  // namespace processhub::runtime
