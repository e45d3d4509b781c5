#include "core/runtime/hooks/hook_runner.hpp"

#include <exception>
#include <utility>

#include "core/base/clock.hpp"
#include "core/base/thread_name.hpp"
#include "core/runtime/calls/let_go.hpp"

namespace processhub::runtime {

namespace {

thread_local bool this_is_a_hook_thread = false;

}  // namespace

HookRunner::HookRunner(std::function<void(std::string)> report, Duration deadline)
    : report_(std::move(report)),
      thread_([this] { work(); }),
      alterer_({std::string(kAlterHook)}, deadline,
               [this](const std::string& id, const std::string& what) { threw(id, what); }),
      starter_({std::string(kStartingHook), true, false}, deadline,
               [this](const std::string& id, const std::string& what) { threw(id, what); }) {}

HookRunner::~HookRunner() { stop(); }

void HookRunner::emit(HookEvent event) {
  if (const auto* dead = std::get_if<hook::DeadLetter>(&event))
    return dead_letter(dead->id, dead->message, dead->why);
  if (hooks_.wanted(event.index())) push_hook(std::move(event));
}

void HookRunner::push_hook(HookQueue::Item item) {
  if (!queue_.push_hook(std::move(item)) && dropped_++ == 0)
    report_("hook events are dropped: 100,000 of them wait for slow hooks");
}

void HookRunner::dead_letter(std::string_view id, std::string_view message, std::string_view why) {
  const auto now = boot_now();
  UniqueLock lock(dead_mutex_);
  auto told = dead_letters_.note(now, id, message, why);
  const auto line = dead_letters_.line(now);
  lock.unlock();
  pass_on(std::move(told), line);
}

/// The end of a flood, which no later letter tells of.
void HookRunner::tell_dead_letters(Time now) {
  UniqueLock lock(dead_mutex_);
  auto told = dead_letters_.due(now);
  const auto line = dead_letters_.line(now);
  lock.unlock();
  pass_on(std::move(told), line);
}

void HookRunner::pass_on(std::optional<hook::DeadLetter> told, const std::optional<std::string>& line) {
  if (line) report_(*line);
  if (!told) return;
  HookEvent event(std::move(*told));
  if (hooks_.wanted(event.index())) push_hook(std::move(event));
}

void HookRunner::alter(std::vector<ChildSpec> specs, SpecAlterer::Done done) {
  alterer_.alter(hooks_.handlers_of(kAlterHook), std::move(specs), std::move(done));
}

void HookRunner::alter_start(ChildSpec spec, std::function<void(Result<ChildSpec>)> begin) {
  starter_.alter(hooks_.handlers_of(kStartingHook), {spec},
                 [spec, begin = std::move(begin)](Result<std::vector<ChildSpec>> altered) mutable {
                   if (!altered) return begin(altered.error());
                   spec.args = std::move(altered->front().args);
                   spec.metadata = std::move(altered->front().metadata);
                   begin(std::move(spec));
                 });
}

void HookRunner::on_event(std::string name, Hub::EventHandler handler) {
  const LockGuard lock(user_mutex_);
  if (handler) {
    user_handlers_[std::move(name)] = std::move(handler);
  } else {
    user_handlers_.erase(name);
  }
}

void HookRunner::user_event(std::string name, NodeId from, Bytes body) {
  queue_.push_event({std::move(name), from, std::move(body)});
}

void HookRunner::report_slow(Time now) {
  tell_dead_letters(now);
  slow_ += alterer_.expire(now) + starter_.expire(now);
  const auto id = watch_.take_slow(now);
  if (!id) return;
  ++slow_;
  report_("hook '" + *id + "' has been running for more than a second; other hooks wait for it");
}

void HookRunner::drain(Time until) {
  constexpr Duration kForReports = std::chrono::seconds(1);
  if (queue_.await_handled(until)) return;
  discard_backlog();
  if (!queue_.await_handled(boot_now() + kForReports))
    report_("a hook or handler was not done within drain_timeout; the hub stops without waiting for it");
}

void HookRunner::discard_backlog() {
  const auto [events, publications] = queue_.discard();
  if (events.empty() && publications == 0) return;
  discarded_events_ += events.size();
  report_(std::to_string(events.size()) + " events and " + std::to_string(publications) +
          " publications were discarded: the hub stops, and their handlers are too slow");
  for (const auto& name : events) dead_letter({}, name, "the hub stopped before the event was handled");
  tell_dead_letters(boot_now() + DeadLetters::kInterval);
}

void HookRunner::stop(Duration patience) {
  if (!thread_.joinable()) return;
  discard_at_ = boot_now() + patience;
  alterer_.stop();
  starter_.stop();
  tell_dead_letters(boot_now() + DeadLetters::kInterval);
  queue_.stop();
  thread_.join();
}

bool HookRunner::on_hook_thread() { return this_is_a_hook_thread; }

HookRunner::Counters HookRunner::counters() const {
  return {threw_.load(), slow_.load(), dropped_.load(), discarded_events_.load()};
}

void HookRunner::work() {
  name_this_thread("ph-hooks");
  watch_for_exit();
  this_is_a_hook_thread = true;
  queue_.work([this](const HookQueue::Item& item) {
    std::visit([&](const auto& event) { run(event); }, item);
    if (const auto due = discard_at_.load(); due != kNever && boot_now() >= due) {
      discard_at_ = kNever;
      discard_backlog();
    }
  });
}

void HookRunner::run(const HookEvent& event) {
  const auto table = hooks_.of(hook_name(event));
  if (!table) return;
  for (const auto& registered : *table)
    guarded(registered->hook.id, [&] { registered->hook.handler(event); });
}

void HookRunner::run(const HookQueue::Typed& event) {
  const auto table = hooks_.of(event.event);
  if (!table) return;
  for (const auto& registered : *table)
    guarded(registered->hook.id, [&] { registered->hook.typed(event.what.get()); });
}

void HookRunner::run(const HookQueue::UserEvent& event) {
  Hub::EventHandler handler;
  {
    const LockGuard lock(user_mutex_);
    if (auto found = user_handlers_.find(event.name); found != user_handlers_.end()) handler = found->second;
  }
  if (handler) guarded("event " + event.name, [&] { handler(event.from, event.body); });
}

void HookRunner::run(const HookQueue::Published& published) {
  const auto subscriber = queue_.subscriber(published.id);
  if (!subscriber) return;
  const auto call = [&](const TopicMessage& m) {
    guarded("topic " + m.topic, [&] { subscriber->on_publication(m); });
  };
  if (published.repeats == 0) return call(*published.message);
  auto with_gap = *published.message;
  with_gap.missed += published.repeats;
  call(with_gap);
}

void HookRunner::run(const HookQueue::Report& report) {
  if (const auto subscriber = queue_.subscriber(report.id))
    guarded("on_missed " + subscriber->pattern, [&] { subscriber->on_missed(report.missed); });
}

void HookRunner::guarded(const std::string& id, const std::function<void()>& handler) {
  watch_.runs(id);
  try {
    handler();
  } catch (const std::exception& e) {
    threw(id, e.what());
  } catch (...) {
    threw(id, "something that is not a std::exception");
  }
  report_slow(boot_now());  // the loop may not have looked while it ran
  watch_.runs({});
}

void HookRunner::threw(const std::string& id, const std::string& what) {
  ++threw_;
  report_("hook '" + id + "' threw: " + what);
}

}  // namespace processhub::runtime
