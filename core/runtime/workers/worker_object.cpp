#include "core/runtime/workers/worker_object.hpp"

#include <algorithm>
#include <stdexcept>

#include "core/api/make_worker.hpp"
#include "core/base/text/strings.hpp"
#include "core/runtime/durable/held_hub.hpp"

namespace processhub::runtime {

WorkerObject::WorkerObject(const protocol::effect::StartWorker& start)
    : serial_(start.serial), spec_(start.spec) {}

WorkerObject::~WorkerObject() = default;

std::string WorkerObject::describe() const {
  return "child '" + spec_->spec.id + "' (type " + spec_->spec.kind->type + ", serial " +
         std::to_string(serial_) + ")";
}

WorkerObject::Own& WorkerObject::own() {
  if (!own_) own_ = std::make_unique<Own>();
  return *own_;
}

HubAccess& WorkerObject::hub() {
  if (!own().hub) {
    auto hub = make_hub();
    if (durable_) hub = std::make_unique<HeldHub>(std::move(hub), *durable_);
    own().hub = std::move(hub);
  }
  return *own().hub;
}

// -- what the user's code asks for

void WorkerObject::cast_raw(std::string_view to, std::string_view message, Bytes body) {
  if (!durable_) return send_cast(to, message, std::move(body));
  durable_->say([this, to = std::string(to), message = std::string(message), body = std::move(body)] {
    send_cast(to, message, Bytes(body));
  });
}

void WorkerObject::broadcast_raw(std::string_view tag, std::string_view message, Bytes body) {
  if (!durable_) return send_broadcast(tag, message, std::move(body));
  durable_->say([this, tag = std::string(tag), message = std::string(message), body = std::move(body)] {
    send_broadcast(tag, message, body);
  });
}

void WorkerObject::call_raw(std::string_view to, std::string_view message, Bytes body,
                            const CallOptions& options, std::function<void(Result<Bytes>)> then) {
  if (!is_heard()) return;
  const auto& given = options.trace ? options.trace : present_trace();
  const TraceScope scope(given || !is_asked_to_freeze() ? given : Trace::start());
  const auto call = expect_answer(std::move(then));
  if (!durable_) return send_call(call, to, message, std::move(body), options);
  durable_->say([this, call, to = std::string(to), message = std::string(message), body = std::move(body),
                 options, node = std::string(options.to.name())] {
    auto kept = options;
    if (kept.to.which() == To::Which::node) kept.to = To::node(node);
    send_call(call, to, message, body, kept);
  });
}

TimerId WorkerObject::add_timer(std::chrono::milliseconds delay, std::chrono::milliseconds period,
                                std::function<void()> action) {
  const TimerId id = ++own().last_id;
  const auto due = clock() + delay;
  own().timers.emplace(id, Timer{std::move(action), period, due});
  if (!follows()) arm(id, due);
  return id;
}

TimerId WorkerObject::after(std::chrono::milliseconds delay, std::function<void()> action) {
  return add_timer(std::max(in_range(delay), std::chrono::milliseconds(0)), std::chrono::milliseconds(0),
                   std::move(action));
}

TimerId WorkerObject::every(std::chrono::milliseconds period, std::function<void()> action) {
  period = std::max(in_range(period), std::chrono::milliseconds(1));
  return add_timer(period, period, std::move(action));
}

void WorkerObject::cancel(TimerId timer) {
  if (!own_) return;
  const auto it = own_->timers.find(timer);
  if (it == own_->timers.end()) return;
  disarm(timer, it->second.due);
  own_->timers.erase(it);
}

MonitorId WorkerObject::add_monitor(std::function<void(const ChildNews&)> then) {
  const MonitorId monitor = ++own().last_id;
  own().monitors.emplace(monitor, std::move(then));
  return monitor;
}

MonitorId WorkerObject::monitor(std::string_view id, std::function<void(const ChildNews&)> then) {
  const auto monitor = add_monitor(std::move(then));
  if (is_heard() && !follows()) watch(monitor, id);
  return monitor;
}

MonitorId WorkerObject::monitor_children(std::function<void(const ChildNews&)> then) {
  const auto monitor = add_monitor(std::move(then));
  if (is_heard() && !follows()) watch_family(monitor);
  return monitor;
}

void WorkerObject::unmonitor(MonitorId monitor) {
  if (own_ && own_->monitors.erase(monitor) != 0) unwatch(monitor);
}

void WorkerObject::publish_raw(std::string_view topic, std::string_view message, Bytes body,
                               PublishOptions options) {
  if (!is_heard()) return;
  if (const auto good = check_publication(topic, message, body); !good)
    throw std::invalid_argument(good.error().message);
  protocol::event::PublishTopic event{std::string(topic), std::string(message), std::move(body),
                                      options.reliable};
  if (!durable_) return tell_core(std::move(event));
  durable_->say([this, event = std::move(event)] { tell_core(event); });
}

void WorkerObject::subscribe(std::string_view pattern) {
  if (!is_heard() || follows()) return;
  if (const auto good = check_topic_pattern(pattern); !good)
    throw std::invalid_argument(good.error().message);
  tell_core(protocol::event::SubscribeTopic{protocol::SubscriberKind::worker, serial_, std::string(pattern)});
}

void WorkerObject::unsubscribe(std::string_view pattern) {
  if (!is_heard() || pattern.empty()) return;
  tell_core(
      protocol::event::UnsubscribeTopic{protocol::SubscriberKind::worker, serial_, std::string(pattern)});
}

std::uint64_t WorkerObject::expect_answer(std::function<void(Result<Bytes>)> then) {
  const std::uint64_t call = ++own().last_id;
  own().calls.emplace(call, Continuation{std::move(then), present_trace()});
  return call;
}

// -- the user's code

void WorkerObject::construct(std::shared_ptr<const Bytes> state, bool& state_refused) {
  const InPlace constructing("the constructor");
  {
    // Stored args may have fields that the class has dropped since.
    using processhub::detail::UnknownName;
    const processhub::detail::ReadsState args(recovered() ? UnknownName::is_skipped
                                                          : UnknownName::is_refused);
    worker_ = make_worker(spec(), worker_class(), node());
  }
  attach(*worker_, this);
  state_refused = durable_ != nullptr;
  if (!state && durable_) state = durable_->take_state();
  state_refused = false;
  if (!state || !worker_class()->load) return;
  state_refused = true;
  const InPlace loading("load_state");
  worker_class()->load(*worker_, *state);
  state_refused = false;
  // Saved at once, while the class still has the fields that the arrays in the record stand for.
  if (durable_ && worker_class()->check_state &&
      processhub::detail::StateAccess::gains_names(*state, record()))
    durable_->change();
}

void WorkerObject::start(StartReason reason) {
  run([&] { worker_->on_start(reason); });
  stop_awaiting_spawned();
}

void WorkerObject::stop_awaiting_spawned() {
  if (auto* all = tasks()) all->move_spawned_to_background();
}

bool WorkerObject::is_caused_by_own_call(const protocol::PostedMessage& message) const {
  if (!own_ || !message.trace || !(message.reply || message.sink)) return false;
  return std::ranges::any_of(own_->calls,
                             [&](const auto& call) { return call.second.trace.id == message.trace->id; });
}

std::uint64_t WorkerObject::wall_clock() const {
  const auto today = std::chrono::duration_cast<std::chrono::microseconds>(now().time_since_epoch());
  return static_cast<std::uint64_t>(std::max<std::int64_t>(today.count(), 0));
}

void WorkerObject::run_timer(TimerId timer) {
  if (!own_) return;
  auto it = own_->timers.find(timer);
  if (it == own_->timers.end()) return;        // cancelled after it came due
  auto action = std::move(it->second.action);  // it may cancel its own timer
  const bool once = it->second.period == std::chrono::steady_clock::duration::zero();
  const InPlace firing({"a timer", it->second.message});
  if (once) own_->timers.erase(it);
  action();
  if (once) return;
  it = own_->timers.find(timer);
  if (it == own_->timers.end()) return;
  auto& again = it->second;
  again.action = std::move(action);
  // Missed periods are skipped; the rhythm stays.
  again.due += again.period * std::max<std::int64_t>(1, (clock() - again.due) / again.period + 1);
  arm(timer, again.due);
}

void WorkerObject::run_continuation(CallAnswered& answered) {
  if (!own_) return;
  auto found = own_->calls.extract(answered.call);
  if (!found) return;
  const TraceScope scope(found.mapped().trace);
  const InPlace continuing({"a continuation", found.mapped().message});
  found.mapped().then(std::move(answered.answer));
}

void WorkerObject::run_monitor(const MonitorNews& news) {
  if (!own_) return;
  const auto found = own_->monitors.find(news.monitor);
  if (found == own_->monitors.end()) return;  // ended after this was on its way
  const auto then = found->second;            // it may end its own monitor
  then(*news.news);
}

void WorkerObject::merge(const Bytes& state, std::uint64_t revision) {
  if (follows()) return durable_->follow(revision, state);
  if (worker_class()->merge) worker_class()->merge(*worker_, state);
}

// -- of a durable one

void WorkerObject::make_durable(std::shared_ptr<store::Store> store,
                                const protocol::effect::StartWorker& start, std::function<void()> wake,
                                const DurableLife::Limits& limits) {
  const auto lose = [this](const Reminder& reminder, const std::string& why) {
    dead_letter(reminder.message, "the reminder '" + shortened(reminder.name) + "' is dropped: " + why);
  };
  durable_ = std::make_unique<Durable>(start, std::move(store), std::move(wake), limits, lose);
  if (start.tells_saves)
    durable_->tell_saves([this](store::Save save) {
      tell_core(protocol::event::StoreAnswered{std::move(save), {}});
    });
}

/// As after a passivation: a class need not load a state twice, and on_start may derive something from it.
void WorkerObject::catch_up() {
  worker_->on_stop(StopReason::passivation);
  destroy();
  bool state_refused = false;
  construct(nullptr, state_refused);
  worker_->on_start(StartReason::activation);
}

Bytes WorkerObject::record() {
  const InPlace saving("state()");
  return worker_class()->record ? worker_class()->record(*worker_) : worker_class()->save(*worker_);
}

void WorkerObject::run(const std::function<void()>& code) {
  if (!durable_) return code();
  durable_->run(code, [this] { return record(); });
}

/// What throws is undone by a crash. An end for good is not: the handler that asked for it would run again.
void WorkerObject::run_last(protocol::WorkerExit exit, std::optional<StopReason> reason) {
  const bool for_good = protocol::ends_child(exit, spec_->spec.kind->restart);
  if (for_good) durable_->end_child();
  if (!reason) return;
  try {
    const InPlace stopping("on_stop");
    run([&] { worker_->on_stop(*reason); });
  } catch (...) {
    if (!for_good) throw;
  }
}

void WorkerObject::save_record() {
  durable_->end_turn([this] { return record(); }, clock(), hub_time());
  if (const auto save = durable_->next_save()) wake_by(*save);
  const auto reminder = durable_->next_reminder();
  if (!reminder) return;
  using std::chrono::microseconds;
  constexpr microseconds kLongest = std::chrono::hours(24);  // the two clocks drift apart
  wake_by(clock() +
          std::clamp(microseconds(*reminder) - microseconds(wall_clock()), microseconds(0), kLongest));
}

void WorkerObject::remind_raw(std::string_view name, std::chrono::system_clock::time_point when,
                              std::string_view message, Bytes body) {
  if (!durable_) return WorkerContext::remind_raw(name, when, message, std::move(body));
  const auto due = std::chrono::duration_cast<std::chrono::microseconds>(when.time_since_epoch()).count();
  durable_->remind({std::string(name), static_cast<std::uint64_t>(std::max<std::int64_t>(due, 0)),
                    std::string(message), std::move(body)});
}

void WorkerObject::forget_reminder(std::string_view name) {
  if (durable_) durable_->forget_reminder(std::string(name));
}

/// The timer is never put off, though each call may put off a reminder: the turn of one that comes too early
/// finds nothing due, and arms it again.
void WorkerObject::wake_by(SteadyTime due) {
  constexpr std::chrono::milliseconds kAsGood{1};  // two clocks are not read at once
  if (due + kAsGood >= durable_->timer) return;
  disarm_store_timer();
  durable_->timer = due;
  arm(kStoreTimer, due);
}

void WorkerObject::disarm_store_timer() {
  if (durable_ && durable_->timer != SteadyTime::max())
    disarm(kStoreTimer, std::exchange(durable_->timer, SteadyTime::max()));
}

bool WorkerObject::run_reminders(const DurableLife::Handle& handle) {
  disarm_store_timer();
  return durable_->run_reminders(wall_clock(), handle);
}

void WorkerObject::put_away() {
  drop_object();
  if (durable_) durable_->put_away();
}

void WorkerObject::destroy() {
  if (durable_) durable_->resume();
  disarm_store_timer();
  drop_object();
}

void WorkerObject::drop_object() {
  const InPlace destroying({protocol::kInDestructor, nullptr});
  if (worker_) end_tasks(*worker_);
  worker_.reset();
  if (!own_) return;
  if (!own_->monitors.empty()) unwatch(0);
  for (const auto& [id, timer] : own_->timers) disarm(id, timer.due);
  own_.reset();
}

}  // namespace processhub::runtime
