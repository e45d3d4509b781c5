// HookRunner: runs the handlers of hooks, events and topics, one at a time, on a thread of its own. Any
// thread registers and emits. A handler that throws, or takes longer than a second, is reported by its id and
// counted; the others run all the same.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <type_traits>
#include <utility>
#include <vector>

#include "core/base/clock.hpp"
#include "core/base/mutex.hpp"
#include "core/runtime/calls/dead_letters.hpp"
#include "core/runtime/hooks/hook_queue.hpp"
#include "core/runtime/hooks/hook_table.hpp"
#include "core/runtime/hooks/spec_alterer.hpp"
#include "processhub/hooks.hpp"
#include "processhub/hub.hpp"
#include "processhub/result.hpp"
#include "processhub/time.hpp"

namespace processhub::runtime {

/// Which handler runs now, and whether it has been running for too long. The thread that runs
/// handlers says so, any thread looks.
class HandlerWatch {
 public:
  static constexpr Duration kSlow = std::chrono::seconds(1);

  /// An empty id: nothing runs.
  void runs(const std::string& id) {
    const LockGuard lock(mutex_);
    running_ = {id, boot_now(), false};
  }
  /// The id of a handler that has been running for more than kSlow; each is reported once.
  std::optional<std::string> take_slow(Time now) {
    const LockGuard lock(mutex_);
    if (running_.id.empty() || running_.reported || now - running_.since <= kSlow) return std::nullopt;
    running_.reported = true;
    return running_.id;
  }

 private:
  struct Running {
    std::string id{};
    Time since{};
    bool reported = false;
  };

  Mutex mutex_{};
  Running running_ PH_GUARDED_BY(mutex_){};
};

class HookRunner {
 public:
  /// `report` gets one line per misbehaviour, on any thread. `deadline`: of the child_data handlers of a
  /// start.
  explicit HookRunner(std::function<void(std::string)> report, Duration deadline = std::chrono::seconds(1));
  ~HookRunner();  ///< stop()
  HookRunner(const HookRunner&) = delete;
  HookRunner& operator=(const HookRunner&) = delete;

  /// All or none. The error names the hook and what is wrong with it.
  Result<void> add(std::vector<Hook> hooks) { return hooks_.add(std::move(hooks)); }
  std::size_t cancel(const std::vector<std::string>& ids) { return hooks_.cancel(ids); }
  /// In the order in which they run, by event.
  std::vector<HookInfo> list() const { return hooks_.list(); }

  /// Queues the event for its handlers; free if there are none.
  void emit(HookEvent event);
  void emit(hook::ChildRunning event) { emit_typed(std::move(event)); }
  void emit(hook::ChildrenArrived event) { emit_typed(std::move(event)); }
  /// Whether anybody wants to know where children run.
  bool wants_running() const { return hooks_.wanted(HookTable::kRunning); }
  /// A message that no worker will get: passed to its hooks and logged, a flood by samples. Any thread.
  void dead_letter(std::string_view id, std::string_view message, std::string_view why);
  /// Whether there are child_data handlers.
  bool alters() const { return hooks_.alters(); }
  /// Runs them over the specs of a start; see SpecAlterer.
  void alter(std::vector<ChildSpec> specs, SpecAlterer::Done done);
  /// The same for child_starting handlers, over the spec of one activation.
  bool alters_starts() const { return hooks_.alters_starts(); }
  void alter_start(ChildSpec spec, std::function<void(Result<ChildSpec>)> begin);

  void on_event(std::string name, Hub::EventHandler handler);
  void user_event(std::string name, NodeId from, Bytes body);
  /// How many more bytes of events the loop may pass to user_event().
  std::size_t event_room() const { return queue_.event_room(); }

  // -- topics
  SubscriptionId subscribe(TopicSubscriber subscriber) { return queue_.subscribe(std::move(subscriber)); }
  void unsubscribe(SubscriptionId id) { queue_.unsubscribe(id); }
  std::vector<std::pair<SubscriptionId, std::string>> subscriptions() const { return queue_.subscriptions(); }
  void published(SubscriptionId id, std::shared_ptr<const TopicMessage> message) {
    queue_.push_publication(id, std::move(message));
  }
  /// A loss on a link. The loop has counted it, and repeats it in `missed` of the next publication.
  void missed(SubscriptionId id, const Missed& loss) { queue_.push_loss(id, loss); }
  /// The publications that were dropped here since the last call.
  std::vector<TopicHandlers::Dropped> take_dropped() { return queue_.take_dropped(); }
  std::uint64_t waiting_bytes(SubscriptionId id) const { return queue_.waiting_bytes(id); }
  HookQueue::TopicLoad topic_load() const { return queue_.topic_load(); }

  /// Reports a handler that has been running for more than a second, and ends starts whose child_data
  /// handlers are over their deadline; called now and then by the loop.
  void report_slow(Time now);
  /// Waits until all that is queued now has been handled. At `until` it discards the remaining events and
  /// publications, and waits a little longer for the hooks and the reports.
  void drain(Time until);
  /// Runs what is queued, then ends the thread. Events and publications that have not begun after `patience`
  /// are discarded. Not from a handler.
  void stop(Duration patience = std::chrono::minutes(1));
  /// True on the thread of any HookRunner.
  static bool on_hook_thread();
  /// Includes the threads of the hooks that alter a spec.
  bool on_own_thread() const {
    return thread_.get_id() == std::this_thread::get_id() || alterer_.on_own_thread() ||
           starter_.on_own_thread();
  }

  struct Counters {
    std::uint64_t threw = 0;
    std::uint64_t slow = 0;
    std::uint64_t dropped = 0;  ///< hook events, because too many waited
    std::uint64_t discarded_events = 0;
  };
  Counters counters() const;

 private:
  template <class E>
  void emit_typed(E event) {
    const bool running = std::is_same_v<E, hook::ChildRunning>;
    if (!hooks_.wanted(running ? HookTable::kRunning : HookTable::kArrived)) return;
    push_hook(HookQueue::Typed{E::name, std::make_shared<const E>(std::move(event))});
  }
  void push_hook(HookQueue::Item item);
  void discard_backlog();
  void tell_dead_letters(Time now);
  void pass_on(std::optional<hook::DeadLetter> told, const std::optional<std::string>& line);
  void work();
  void run(const HookEvent& event);
  void run(const HookQueue::Typed& event);
  void run(const HookQueue::UserEvent& event);
  void run(const HookQueue::Published& published);
  void run(const HookQueue::Report& report);
  void guarded(const std::string& id, const std::function<void()>& handler);
  void threw(const std::string& id, const std::string& what);

  const std::function<void(std::string)> report_;
  HookTable hooks_{};
  Mutex user_mutex_{};
  std::map<std::string, Hub::EventHandler, std::less<>> user_handlers_
      PH_GUARDED_BY(user_mutex_){};  // by event name
  HookQueue queue_{};
  Mutex dead_mutex_{};
  DeadLetters dead_letters_ PH_GUARDED_BY(dead_mutex_){};
  HandlerWatch watch_{};
  std::atomic<std::uint64_t> threw_{0};
  std::atomic<std::uint64_t> slow_{0};
  std::atomic<std::uint64_t> dropped_{0};
  std::atomic<std::uint64_t> discarded_events_{0};
  std::atomic<Time> discard_at_{kNever};
  std::thread thread_;
  SpecAlterer alterer_;
  SpecAlterer starter_;
};

}  // namespace processhub::runtime
