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
      queue_(report_),
      thread_([this] { work(); }),
      alterer_({std::string(kAlterHook)}, deadline,
               [this](const std::string& id, const std::string& what) { threw(id, what); }),
      starter_({std::string(kStartingHook), true, false}, deadline,
               [this](const std::string& id, const std::string& what) { threw(id, what); }) {}

HookRunner::~HookRunner() { stop(); }

void HookRunner::emit(HookEvent event) {
  if (const auto* dead = std::get_if<hook::DeadLetter>(&event))
    return dead_letter(dead->id, dead->message, dead->why);
  if (hooks_.wanted(event.index())) queue_.push(std::move(event));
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
  if (hooks_.wanted(event.index())) queue_.push(std::move(event));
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
  queue_.push(HookQueue::UserEvent{std::move(name), from, std::move(body)});
}

void HookRunner::published(SubscriptionId id, std::shared_ptr<const TopicMessage> message) {
  topics_.pass(id, [&](std::uint64_t dropped) {
    return queue_.push(HookQueue::Published{id, dropped, std::move(message)});
  });
}

void HookRunner::report_slow(Time now) {
  tell_dead_letters(now);
  slow_ += alterer_.expire(now) + starter_.expire(now);
  const auto id = watch_.take_slow(now);
  if (!id) return;
  ++slow_;
  report_("hook '" + *id + "' has been running for more than a second; other hooks wait for it");
}

void HookRunner::stop() {
  alterer_.stop();
  starter_.stop();
  queue_.stop();
  if (thread_.joinable()) thread_.join();
}

bool HookRunner::on_hook_thread() { return this_is_a_hook_thread; }

HookRunner::Counters HookRunner::counters() const { return {threw_.load(), slow_.load(), queue_.dropped()}; }

void HookRunner::work() {
  name_this_thread("ph-hooks");
  watch_for_exit();
  this_is_a_hook_thread = true;
  queue_.work(
      [this](const HookQueue::Item& item) { std::visit([&](const auto& event) { run(event); }, item); });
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
  const auto handler = topics_.find(published.id);
  if (!handler) return;
  const auto call = [&](const TopicMessage& m) { guarded("topic " + m.topic, [&] { (*handler)(m); }); };
  if (published.dropped == 0) return call(*published.message);
  auto with_gap = *published.message;
  with_gap.missed += published.dropped;
  call(with_gap);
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
