#include "core/worker/cell_context.hpp"

#include <algorithm>
#include <stdexcept>

#include "core/api/trace_mark.hpp"
#include "core/base/mutation.hpp"
#include "core/worker/cell_link.hpp"
#include "core/worker/exclusive_handlers.hpp"
#include "core/worker/worker_hub.hpp"

namespace processhub::runtime {

namespace {

/// The span lasts from now until the continuation runs.
std::function<void(Result<Bytes>)> ending_span(WorkerServices& services, Span span,
                                               std::function<void(Result<Bytes>)> then) {
  span.begin = services.executor().now();
  return [&services, span = std::move(span), then = std::move(then)](Result<Bytes> answer) mutable {
    span.end = services.executor().now();
    services.options().spans->record(std::move(span));
    then(std::move(answer));
  };
}

}  // namespace

CellContext::CellContext(SetupPtr setup, const protocol::effect::StartWorker& start)
    : setup_(std::move(setup)),
      serial_(start.serial),
      spec_(start.spec),
      epoch_(start.generation.epoch),
      restarts_(start.generation.restarts),
      role_(start.role) {}

CellContext::~CellContext() = default;

HubAccess& CellContext::hub() {
  if (!own().hub) own().hub = std::make_unique<WorkerHub>(*this);
  return *own().hub;
}

void CellContext::unheard(const Error& error) {
  services().report(protocol::LogLevel::warn,
                    describe() + ": a request failed, and its result was never checked: " + error.message);
}

void CellContext::cast_raw(std::string_view to, std::string_view message, Bytes body) {
  note_flow(*this, FlowSampler::Way::to_child, to);
  note_message();
  send([](WorkerEvents& node, std::string_view id, std::string_view name,
          Bytes&& bytes) { node.cast_from_worker(id, name, std::move(bytes), {}); },
       to, message, std::move(body));
}

void CellContext::broadcast_raw(std::string_view tag, std::string_view message, Bytes body) {
  note_flow(*this, FlowSampler::Way::to_tag, tag);
  note_message();
  send(std::mem_fn(&WorkerEvents::broadcast_from_worker), tag, message, std::move(body), false);
}

void CellContext::call(std::string_view to, std::string_view message, Bytes body, const CallOptions& options,
                       bool named, std::function<void(Result<Bytes>)> then) {
  if (given_up()) return;
  if (!has_system_prefix(message)) note_flow(*this, FlowSampler::Way::to_child, to);
  note_message();
  const auto& given = options.trace ? options.trace : present_trace();
  auto* exclusive = existing_exclusive_handlers();
  // The mark identifies the call in a cycle.
  const bool marked = exclusive != nullptr && exclusive->in_handler() &&
                      options.to.which() == To::Which::active && message != kFindMessage;
  const bool needs_trace = !given && is_asked_to_freeze();
  const auto trace = marked ? with_new_mark(given) : needs_trace ? internal_trace() : given;
  // The mark replaces the handler's span as the parent of the call, so it has to be a span too.
  if (marked && services().options().spans && is_sampled(trace))
    then = ending_span(
        services(), {trace, given.span, Span::Kind::internal, "await " + std::string(message), {}, {}, id()},
        std::move(then));
  const TraceScope scope(trace);
  const auto number = expect_answer(std::move(then));
  const auto ask = [this, number, named](WorkerEvents& node, std::string_view id, std::string_view name,
                                         Bytes&& bytes, const CallOptions& how) {
    const auto start = named ? &WorkerEvents::call_for_named_answer : &WorkerEvents::call_from_worker;
    if (auto done = answer_to(number)) (node.*start)(id, name, std::move(bytes), how, std::move(done));
  };
  send<true>(ask, to, message, std::move(body), options);
  if (marked) exclusive->note_call(number, to, message, trace);
}

void raise_concern(const CellContext& of, WorkerConcerns::Kind kind, protocol::Concern concern) {
  concern.text = of.describe() + ": " + concern.text;
  if (!of.given_up() && of.services().concerns().raise(kind, of.serial(), concern))
    of.services().warn(concern.text + "; " + concern.advice);
}

void tap_queued(const CellContext& of, protocol::Tapped what) {
  auto& services = of.services();
  auto* tap = services.options().tap;
  if (tap == nullptr || services.closing() || !tap->open()) return;
  what.hop = protocol::Hop::queued;
  what.sender = of.id();
  what.is_extra = true;
  tap->note(what);
}

void CellContext::publish_typed(std::string_view topic, std::string_view message, Bytes body,
                                PublishOptions options, processhub::detail::LabelledBody labelled) {
  if (given_up()) return;
  if (const auto good = check_publication(topic, message, body); !good)
    throw std::invalid_argument(good.error().message);
  auto found = services().subscriptions().copies_of(topic, message, body, labelled);
  if (!found) throw std::invalid_argument(found.error().message);
  note_flow(*this, FlowSampler::Way::to_topic, topic);
  tap_queued(*this, {.kind = "topic", .message = message, .topic = topic, .body = body});
  auto copies = std::move(*found);
  if (copies && durable_ && !mutated(Mutation::copy_misses_save)) {
    for (const auto& receiver : copies->receivers) send_raw(receiver, message, copies->body, {});
    copies = nullptr;
  }
  send(std::mem_fn(&WorkerEvents::on_event),
       protocol::event::PublishTopic{std::string(topic), std::string(message), std::move(body),
                                     options.reliable, std::move(copies), serial_});
}

std::string CellContext::describe() const {
  return "child '" + spec_->spec.id + "' (type " + spec_->spec.kind->type + ", serial " +
         std::to_string(serial_) + ")";
}

CellContext::Own& CellContext::own() {
  if (!own_) own_ = std::make_unique<Own>();
  return *own_;
}

CellContext::Rare::~Rare() {
  if (link) link->end();  // one that a destructor has made
}

CellContext::Rare& CellContext::rare() {
  if (!own().rare) own().rare = std::make_unique<Rare>();
  return *own().rare;
}

std::shared_ptr<processhub::detail::WorkerLink> CellContext::link() {
  if (!rare().link) rare().link = std::make_shared<CellLink>(static_cast<WorkerCell&>(*this));
  return rare().link;
}

ExclusiveHandlers& CellContext::exclusive_handlers() {
  if (!rare().exclusive)
    rare().exclusive = std::make_unique<ExclusiveHandlers>(static_cast<WorkerCell&>(*this));
  return *rare().exclusive;
}

bool CellContext::handler_awaits_timer() const {
  static constexpr std::chrono::seconds kSoon{5};  // a later timer is likely no part of the answer
  return own_ && durable_ && durable_->has_suspended_run() && !follows() &&
         std::ranges::any_of(own_->timers, [this](const auto& timer) {
           const auto* run = durable_->find_run(run_of(timer.second.handler));
           return run != nullptr && !run->reply &&
                  timer.second.due < services().executor().steady_now() + kSoon &&
                  timer.second.period == SteadyTime::duration::zero();
         });
}

/// Each handle, operation and posted function shares the link.
bool CellContext::has_callbacks() const {
  return own_ && (!own_->timers.empty() || !own_->monitors.empty() ||
                  (own_->rare && own_->rare->link.use_count() > 1));
}

TimerId CellContext::add_timer(std::chrono::milliseconds delay, std::chrono::milliseconds period,
                               std::function<void()> action) {
  const TimerId id = ++last_callback_;
  const auto due = services().executor().steady_now() + delay;
  own().timers.emplace(id, Timer{std::move(action), period, due});
  if (!follows()) arm(id, due);
  return id;
}

TimerId CellContext::after(std::chrono::milliseconds delay, std::function<void()> action) {
  return add_timer(std::max(in_range(delay), std::chrono::milliseconds(0)), std::chrono::milliseconds(0),
                   std::move(action));
}

TimerId CellContext::every(std::chrono::milliseconds period, std::function<void()> action) {
  period = std::max(in_range(period), std::chrono::milliseconds(1));
  return add_timer(period, period, std::move(action));
}

void CellContext::cancel(TimerId timer) {
  if (!own_) return;
  const auto it = own_->timers.find(timer);
  if (it == own_->timers.end()) return;
  disarm(timer, it->second.due);
  own_->timers.erase(it);
}

MonitorId CellContext::add_monitor(std::function<void(const ChildNews&)> then) {
  const MonitorId monitor = ++last_callback_;
  own().monitors.emplace(monitor, Monitor{std::move(then)});
  return monitor;
}

MonitorId CellContext::monitor(std::string_view id, std::function<void(const ChildNews&)> then) {
  const auto monitor = add_monitor(std::move(then));
  if (!follows()) with_node([&](WorkerEvents& node) { node.watch().add(serial_, monitor, id); });
  return monitor;
}

MonitorId CellContext::monitor_children(std::function<void(const ChildNews&)> then) {
  const auto monitor = add_monitor(std::move(then));
  if (!follows()) with_node([&](WorkerEvents& node) { node.watch().add_family(serial_, monitor, id()); });
  return monitor;
}

void CellContext::unmonitor(MonitorId monitor) {
  if (own_ && own_->monitors.erase(monitor) != 0)
    with_node([&](WorkerEvents& node) { node.watch().remove(serial_, monitor); });
}

void CellContext::subscribe(std::string_view pattern) {
  if (given_up() || follows()) return;
  if (const auto good = check_topic_pattern(pattern); !good)
    throw std::invalid_argument(good.error().message);
  const bool wants_reports = setup().worker_class->find(Missed::ph_name) != nullptr;
  const bool is_first = durable_ && !std::exchange(durable_->has_subscribed, true);
  if (is_first && wants_reports && setup().entity && recovered())
    durable_->dormancy_report = DurableTurn::Report::owed;
  with_node([&](WorkerEvents& node) {
    node.on_event(protocol::event::SubscribeTopic{protocol::SubscriberKind::worker, serial_,
                                                  std::string(pattern), wants_reports});
  });
}

void CellContext::unsubscribe(std::string_view pattern) {
  if (given_up() || pattern.empty()) return;
  with_node([&](WorkerEvents& node) {
    node.on_event(
        protocol::event::UnsubscribeTopic{protocol::SubscriberKind::worker, serial_, std::string(pattern)});
  });
}

std::uint64_t CellContext::expect_answer(std::function<void(Result<Bytes>)> then) {
  const std::uint64_t call = ++last_callback_;
  own().calls.emplace(call, Continuation{std::move(then), present_trace()});
  return call;
}

bool CellContext::is_caused_by_own_call(const protocol::PostedMessage& message) const {
  if (!own_ || !message.trace || !message.reply) return false;
  return std::ranges::any_of(own_->calls,
                             [&](const auto& call) { return call.second.trace.id == message.trace->id; });
}

void CellContext::run_timer(TimerId timer) {
  if (!own_) return;
  auto it = own_->timers.find(timer);
  if (it == own_->timers.end()) return;        // cancelled after it came due
  auto action = std::move(it->second.action);  // it may cancel its own timer
  const bool once = it->second.period == SteadyTime::duration::zero();
  const InPlace firing({"a timer", it->second.message});
  if (once) own_->timers.erase(it);
  action();
  if (once) return;
  it = own_->timers.find(timer);
  if (it == own_->timers.end()) return;
  auto& again = it->second;
  again.action = std::move(action);
  // Missed periods are skipped; the rhythm stays.
  again.due += again.period *
               std::max<std::int64_t>(1, (services().executor().steady_now() - again.due) / again.period + 1);
  arm(timer, again.due);
}

void CellContext::run_continuation(CallAnswered& answered) {
  if (!own_) return;
  auto found = own_->calls.extract(answered.call);
  if (!found) return;
  const TraceScope scope(found.mapped().trace);
  const InPlace continuing({"a continuation", found.mapped().message});
  found.mapped().then(std::move(answered.answer));
}

void CellContext::run_monitor(const MonitorNews& news) {
  if (!own_) return;
  const auto found = own_->monitors.find(news.monitor);
  if (found == own_->monitors.end()) return;  // ended after this was on its way
  const auto then = found->second.then;       // it may end its own monitor
  then(*news.news);
}

std::optional<std::uint64_t> CellContext::handler_of(const MailItem& item) const {
  const auto in = [](const auto& callbacks, std::uint64_t number) {
    const auto found = callbacks.find(number);
    return found != callbacks.end() ? found->second.handler : 0;
  };
  if (const auto* posted = std::get_if<Posted>(&item.work)) return posted->handler;
  if (!own_) return 0;
  if (const auto* fired = std::get_if<TimerFired>(&item.work)) return in(own_->timers, fired->id);
  if (const auto* answered = std::get_if<CallAnswered>(&item.work)) return in(own_->calls, answered->call);
  const auto* news = std::get_if<MonitorNews>(&item.work);
  return news != nullptr ? in(own_->monitors, news->monitor) : 0;
}

bool CellContext::drop_callbacks_of(std::uint64_t handler) {
  if (!own_) return false;
  std::vector<std::uint64_t> numbers;  // all three kinds share one series
  const auto collect = [&](const auto& callbacks) {
    for (const auto& [number, callback] : callbacks)
      if (run_of(callback.handler) == handler) numbers.push_back(number);
  };
  collect(own_->timers);
  collect(own_->calls);
  collect(own_->monitors);
  for (const auto number : numbers) {
    cancel(number);
    unmonitor(number);
    own_->calls.erase(number);
  }
  return !numbers.empty();
}

void CellContext::drop_callbacks() {
  if (!own_) return;
  if (!own_->monitors.empty())
    services().port().call([&](WorkerEvents& node) { node.watch().remove(serial_, 0); });
  for (const auto& [id, timer] : own_->timers) disarm(id, timer.due);
  own_.reset();
  if (mutated(Mutation::reuses_callback_numbers)) last_callback_ = 0;
}

}  // namespace processhub::runtime
