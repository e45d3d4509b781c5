// WorkerObject: one instance of a user's class, and the WorkerContext that it sees: its timers,
// the calls it waits for, the children it monitors. The same for a worker on a thread (WorkerCell) and for
// one in the simulator, which bring the clock, the mailbox and the way to the hub. Turns of the worker only.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/protocol/effect.hpp"
#include "core/protocol/event.hpp"
#include "core/runtime/crash/running_code.hpp"
#include "core/runtime/durable/durable_life.hpp"
#include "core/runtime/workers/mailbox.hpp"
#include "core/runtime/workers/own_timers.hpp"
#include "processhub/worker.hpp"

namespace processhub::runtime {

class WorkerObject : public WorkerContext {
 public:
  using SteadyTime = std::chrono::steady_clock::time_point;

  explicit WorkerObject(const protocol::effect::StartWorker& start);
  ~WorkerObject() override;

  const std::string& id() const override { return spec_->spec.id; }
  const Metadata& metadata() const override { return spec().metadata; }
  const TopicMessage* topic() const override { return own_ ? own_->topic.get() : nullptr; }
  HubAccess& hub() override;
  void cast_raw(std::string_view to, std::string_view message, Bytes body) override;
  void broadcast_raw(std::string_view tag, std::string_view message, Bytes body) override;
  void call_raw(std::string_view to, std::string_view message, Bytes body, const CallOptions& options,
                std::function<void(Result<Bytes>)> then) override;
  TimerId after(std::chrono::milliseconds delay, std::function<void()> action) override;
  TimerId every(std::chrono::milliseconds period, std::function<void()> action) override;
  void cancel(TimerId timer) override;
  MonitorId monitor(std::string_view id, std::function<void(const ChildNews&)> then) override;
  MonitorId monitor_children(std::function<void(const ChildNews&)> then) override;
  void unmonitor(MonitorId monitor) override;
  void publish_raw(std::string_view topic, std::string_view message, Bytes body,
                   PublishOptions options) override;
  void subscribe(std::string_view pattern) override;
  void unsubscribe(std::string_view pattern) override;
  bool recovered() const override { return durable_ && durable_->recovered(); }
  std::string call_id() const override { return durable_ ? durable_->call_id() : std::string(); }
  void remind_raw(std::string_view name, std::chrono::system_clock::time_point when, std::string_view message,
                  Bytes body) override;
  void forget_reminder(std::string_view name) override;

  std::uint64_t serial() const { return serial_; }
  const protocol::SpecRecord& spec_record() const { return *spec_; }
  virtual const WorkerClass* worker_class() const = 0;  ///< null: unknown type
  std::string describe() const;                         ///< for reports
  bool constructed() const { return worker_ != nullptr; }
  Worker& worker() { return *worker_; }

  // -- the user's code: each may throw whatever the user throws
  /// Builds the object and loads `state`; if that is null, what the store gave. `state_refused`: its class
  /// could not read it.
  void construct(std::shared_ptr<const Bytes> state, bool& state_refused);
  void run_timer(TimerId timer);
  void run_continuation(CallAnswered& answered);
  void run_monitor(const MonitorNews& news);
  void merge(const Bytes& state, std::uint64_t revision);
  /// The object for a call: that of a passive durable one is made anew if a record has come.
  Worker& up_to_date() {
    if (durable_ && durable_->behind()) catch_up();
    return *worker_;
  }
  void destroy();  ///< the object, its timers and continuations

  /// Null: it is not durable.
  DurableLife* durable() const { return durable_.get(); }
  void make_durable(std::shared_ptr<store::Store> store, const protocol::effect::StartWorker& start,
                    std::function<void()> wake, const DurableLife::Limits& limits);
  /// What of it the store keeps.
  Bytes record();
  /// Runs its class's code without a message: on_start, on_stop.
  void run(const std::function<void()>& code);
  /// The last code of a durable life, which ends so; `reason`: none if on_stop is left out.
  void run_last(protocol::WorkerExit exit, std::optional<StopReason> reason);
  /// The end of a turn of a durable one: what it is now goes to the store.
  void save_record();
  /// Of a durable one whose code has thrown; see DurableLife::on_crash().
  void note_crash(const std::string& why) { durable_->on_crash(wall_clock(), why); }
  /// Its on_start. Coroutines that are spawned there are taken for endless, like timers.
  void start(StartReason reason);
  /// A move has waited in vain: the next one does not wait for the coroutines that are spawned by now.
  void stop_awaiting_spawned();
  /// While it waits to be moved it takes no messages but those that its own open calls have caused. Each of
  /// those calls carries a trace for that.
  bool is_caused_by_own_call(const protocol::PostedMessage& message) const;
  bool has_open_calls() const { return own_ && !own_->calls.empty(); }
  /// When kStoreTimer has fired. False: a handler has thrown.
  bool run_reminders(const DurableLife::Handle& handle);

  /// Of the message that is being handled.
  void set_topic(std::shared_ptr<const TopicMessage> topic) { own().topic = std::move(topic); }

 protected:
  /// The object goes, until the next construct().
  void put_away();
  std::unique_ptr<Worker> release_object() { return std::move(worker_); }
  /// Of this life; without the id.
  virtual const ChildSpec& spec() const { return *spec_->spec.kind; }
  /// False: its thread was given up, and nobody hears it any more.
  virtual bool is_heard() const { return true; }
  /// A passive instance of a durable child: nothing runs in it but reads.
  bool follows() const { return durable_ && durable_->passive(); }
  /// By finish() or stop_self(). In on_stop it is decided how a life ends.
  bool may_end() const { return !follows() && !(durable_ && durable_->closed()); }
  virtual SteadyTime clock() const = 0;
  /// The clock of the calls' deadlines.
  virtual Time hub_time() const = 0;
  virtual bool is_asked_to_freeze() const = 0;
  virtual void dead_letter(std::string_view message, const std::string& why) = 0;
  /// A turn of this worker for the timer when it is due.
  virtual void arm(TimerId timer, SteadyTime due) = 0;
  virtual void disarm(TimerId timer, SteadyTime due) = 0;
  virtual void watch(MonitorId monitor, std::string_view id) = 0;
  virtual void watch_family(MonitorId monitor) = 0;
  virtual void unwatch(MonitorId monitor) = 0;  ///< 0: all of them
  virtual void tell_core(protocol::Event event) = 0;
  virtual std::unique_ptr<HubAccess> make_hub() = 0;
  virtual void send_cast(std::string_view to, std::string_view message, Bytes&& body) = 0;
  virtual void send_broadcast(std::string_view tag, std::string_view message, Bytes body) = 0;
  /// `call`: the CallAnswered that the answer is to be.
  virtual void send_call(std::uint64_t call, std::string_view to, std::string_view message, Bytes body,
                         const CallOptions& options) = 0;

  /// A number for what this worker asks for; a CallAnswered with it runs `then`.
  std::uint64_t expect_answer(std::function<void(Result<Bytes>)> then);
  bool expects_answers() const {
    return has_open_calls() || (tasks() != nullptr && !tasks()->only_background());
  }
  bool has_timers_or_monitors() const {
    return (own_ && !(own_->timers.empty() && own_->monitors.empty())) ||
           (tasks() != nullptr && tasks()->size() != 0);
  }

 private:
  struct Timer {
    std::function<void()> action{};
    std::chrono::steady_clock::duration period{};  ///< zero: once
    SteadyTime due{};
    const std::string* message = running_code.place.message;  ///< whose handler has set it, for crash reports
  };
  /// Goes on with the trace of the handler that made the call.
  struct Continuation {
    std::function<void(Result<Bytes>)> then{};
    Trace trace{};
    const std::string* message = running_code.place.message;  ///< as in Timer
  };
  /// What few workers have.
  struct Own {
    std::map<TimerId, Timer> timers{};
    std::map<std::uint64_t, Continuation> calls{};
    std::map<MonitorId, std::function<void(const ChildNews&)>> monitors{};
    std::uint64_t last_id = 0;
    std::shared_ptr<const TopicMessage> topic{};
    std::unique_ptr<HubAccess> hub{};
  };
  struct Durable final : DurableLife {
    using DurableLife::DurableLife;
    SteadyTime timer = SteadyTime::max();  ///< when kStoreTimer is due, if it is armed
  };
  processhub::detail::TaskSet* tasks() const { return worker_ ? tasks_of(*worker_) : nullptr; }
  std::uint64_t wall_clock() const;
  void catch_up();
  void wake_by(SteadyTime due);
  void disarm_store_timer();
  void drop_object();
  Own& own();
  TimerId add_timer(std::chrono::milliseconds delay, std::chrono::milliseconds period,
                    std::function<void()> action);
  MonitorId add_monitor(std::function<void(const ChildNews&)> then);

  std::unique_ptr<Worker> worker_{};
  std::unique_ptr<Own> own_{};
  const std::uint64_t serial_;
  const protocol::SpecPtr spec_;
  std::unique_ptr<Durable> durable_{};
};

}  // namespace processhub::runtime
