// Activity: what a worker has only while it has something to do: its mail, its turn and its waiting callers.
// Most workers of a node are idle, so a few of these serve all and stay in the CPU's cache. For the locks see
// worker_cell.hpp.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/base/check.hpp"
#include "core/base/prefetch.hpp"
#include "core/base/spin.hpp"
#include "core/worker/caller_reply.hpp"
#include "core/worker/executor.hpp"
#include "core/worker/mailbox.hpp"
#include "core/worker/running_code.hpp"
#include "core/worker/waiting_handlers.hpp"

namespace processhub::runtime {

/// How an activation is about to end, and why.
struct Ending {
  protocol::WorkerExit exit = protocol::WorkerExit::stopped;
  std::string why{};
  std::shared_ptr<const Bytes> state{};  ///< for Teardown::with_state
  bool is_routine = false;  ///< the library ends it between two messages, for no fault of its code
  bool has_thrown = false;  ///< in a handler or callback
};

/// The part that is written for each handled message. Its lock is shared by the thread in the turn and by
/// whoever drops old mail or gives up on that thread.
class alignas(128) TurnState {
 public:
  using Replies = std::vector<std::shared_ptr<CallerReply>>;

  // User code runs between enter_user() and leave_user(). `given_up` is the cell's flag.
  void enter_user() {
    const LockGuard guard(lock_);
    in_user_code_ = true;
  }
  /// False: this thread was given up meanwhile.
  bool leave_user(const std::atomic<bool>& given_up) {
    const LockGuard guard(lock_);
    in_user_code_ = false;
    return !given_up.load(std::memory_order_relaxed);
  }
  /// Sets the flag if the thread is in user code now. From then on that thread owns nothing but the object.
  bool give_up(std::atomic<bool>& given_up) {
    const LockGuard guard(lock_);
    if (in_user_code_) given_up.store(true, std::memory_order_relaxed);
    return in_user_code_;
  }
  /// Leaves user code, takes the item that `pop(batch)` chooses, and enters user code again for it.
  template <class Pop>
  std::unique_ptr<MailItem> next_item(const std::atomic<bool>& given_up, Pop pop) {
    const LockGuard guard(lock_);
    auto item = given_up.load(std::memory_order_relaxed) ? nullptr : pop(batch_);
    publish_size();
    in_user_code_ = item != nullptr;
    return item;
  }

  /// The next item, if `wanted(item)`. The thread stays in user code.
  template <class Wanted>
  std::unique_ptr<MailItem> next_item_if(Wanted wanted) {
    const LockGuard guard(lock_);
    auto item = !batch_.empty() && wanted(batch_.front()) ? batch_.pop_front() : nullptr;
    publish_size();
    return item;
  }
  /// Adds the idempotency keys among the next `most` messages.
  void collect_keys(std::size_t most, std::vector<KeyPtr>& keys) {
    const LockGuard guard(lock_);
    batch_.has_message([&](const protocol::PostedMessage& message) {
      if (message.key) keys.push_back(message.key);
      return --most == 0;
    });
  }
  void put_back(MailQueue&& items) {
    const LockGuard guard(lock_);
    batch_.prepend(std::move(items));
    publish_size();
  }

  // -- the batch: what the turn took from the mailbox
  void load_batch(MailQueue&& batch) {
    const LockGuard guard(lock_);
    PH_CHECK(batch_.empty());
    batch_ = std::move(batch);
    publish_size();
  }
  MailQueue unload_batch() {
    const LockGuard guard(lock_);
    auto batch = std::exchange(batch_, {});
    publish_size();
    return batch;
  }
  std::unique_ptr<MailItem> drop_oldest_message() {
    return pop_message_if([](const protocol::PostedMessage&) { return true; });
  }
  template <class Wanted>
  std::unique_ptr<MailItem> pop_message_if(Wanted wanted) {
    const LockGuard guard(lock_);
    auto item = batch_.pop_message_if(wanted);
    publish_size();
    return item;
  }
  bool has_items() {
    const LockGuard guard(lock_);
    return !batch_.empty();
  }
  // Hints, read without the lock.
  std::uint32_t messages() const { return messages_.load(std::memory_order_relaxed); }
  std::uint32_t weight() const { return weight_.load(std::memory_order_relaxed); }

  // -- callers
  /// A handler is about to get this call. False: the thread was given up.
  bool begin_call(const std::shared_ptr<CallerReply>& reply, const std::atomic<bool>& given_up) {
    const LockGuard guard(lock_);
    if (given_up.load(std::memory_order_relaxed)) return false;
    answering_ = reply;
    return true;
  }
  /// Its handler has returned. The reply is remembered if it is still open.
  void end_call() {
    const LockGuard guard(lock_);
    auto reply = std::exchange(answering_, nullptr);
    if (!reply || reply->done()) return;
    if (owed_.size() == owed_.capacity()) forget_answered();
    owed_.push_back(std::move(reply));
  }
  bool owes_answers() {
    const LockGuard guard(lock_);
    forget_answered();
    return !owed_.empty();
  }
  Replies take_open_replies() {
    const LockGuard guard(lock_);
    auto open = std::exchange(owed_, {});
    if (answering_) open.push_back(std::exchange(answering_, nullptr));
    return open;
  }
  /// Like !owes_answers(), but it checks only the newest replies: there may be thousands. Between two turns,
  /// when nobody else uses this object, so it takes no lock.
  bool has_answered_all() PH_UNCHECKED_LOCKING {
    while (!owed_.empty() && owed_.back()->done()) owed_.pop_back();
    return owed_.empty();
  }

  // -- which of the worker's code runs. Another thread may read the fields of two consecutive entries.
  struct Running {
    CodePlace place{};  ///< without a name: none
    Time since{};
  };
  void show(CodePlace place, Time now) {
    since_.store(now, std::memory_order_relaxed);
    message_.store(place.message, std::memory_order_relaxed);
    place_.store(place.name, std::memory_order_release);
  }
  void show_nothing() { place_.store(nullptr, std::memory_order_relaxed); }
  Running running() const { return {{place_.load(), message_.load()}, since_.load()}; }

  std::unique_ptr<Ending> ending{};  ///< turn
  /// Turn: the handler that has not returned yet, if its message has a caller.
  struct Called {
    std::uint64_t run = 0;
    CallerPtr caller{};
  } called{};
  WaitingHandlers waiting{};
  std::atomic<bool> is_inspected{false};  ///< the activity has inspectors

 private:
  void publish_size() PH_REQUIRES(lock_) {
    messages_.store(batch_.messages(), std::memory_order_relaxed);
    weight_.store(batch_.weight(), std::memory_order_relaxed);
  }
  void forget_answered() PH_REQUIRES(lock_) {
    std::erase_if(owed_, [](const auto& reply) { return reply->done(); });
  }

  SpinLock lock_{};
  bool in_user_code_ PH_GUARDED_BY(lock_) = false;
  MailQueue batch_ PH_GUARDED_BY(lock_){};
  std::atomic<std::uint32_t> messages_{0};
  std::atomic<std::uint32_t> weight_{0};
  std::shared_ptr<CallerReply> answering_ PH_GUARDED_BY(lock_){};  ///< the call in its handler
  Replies owed_ PH_GUARDED_BY(lock_){};                            ///< of handlers that kept their Reply
  std::atomic<const char*> place_{nullptr};
  std::atomic<const std::string*> message_{nullptr};
  std::atomic<Time> since_{};
};

/// Reads a worker on its turn, ahead of its mail, and must not throw. Null: the worker has ended first.
using Inspector = std::function<void(WorkerCell*)>;

struct Activity {
  // Shard lock. Written for each message that is sent, so kept far from `turn`: caches fetch lines in pairs.
  MailQueue inbox{};
  const Runner* runner = nullptr;  ///< while running; null: a thread that delivered to an inline handler
  SteadyTime stop_deadline{};
  std::shared_ptr<const Bytes> first_state{};  ///< what it is started with, until its turn loads it
  bool large_batch = false;                    ///< its turn took half a mailbox or more
  bool saving = false;                         ///< in save_state, to be frozen
  bool is_stopped_twice = false;               ///< a stop has followed its restart
  /// Set before the worker is stopping; its turn reads it.
  std::atomic<protocol::effect::Teardown> teardown{};
  std::atomic<bool> exclusive{false};       ///< an exclusive handler has not answered yet; its turns read it
  MailQueue overtaking{};                   ///< meanwhile: what runs although the inbox is held back
  Time exclusive_since{};                   ///< only for an entity
  std::unique_ptr<MailItem> urgent_stop{};  ///< see check_waiting_stop()
  std::atomic<bool> is_interrupted{false};  ///< there is one; its turns read this
  std::vector<Inspector> inspectors{};

  // The last turn sets these before on_stop and the destructor, in which its thread may be given up.
  std::vector<protocol::PostedMessage> undone{};  ///< to be handled again, before the rest of the mail
  protocol::WorkerExit exit_if_given_up = protocol::WorkerExit::stopped;

  TurnState turn{};

  bool is_exclusive() const { return exclusive.load(std::memory_order_relaxed); }
  /// What the next turn takes.
  MailQueue& due() { return is_exclusive() ? overtaking : inbox; }
  /// Between two turns: nothing is lost if another worker gets this activity.
  bool is_over() {
    return turn.has_answered_all() && turn.waiting.have_all_answered() && inbox.empty() &&
           inspectors.empty() && !is_exclusive() && !first_state && !urgent_stop && !turn.ending &&
           stop_deadline == SteadyTime{} && !is_stopped_twice &&
           teardown.load(std::memory_order_relaxed) == protocol::effect::Teardown::full;
  }
};

/// Finished activities, for reuse.
class ActivityStock {
 public:
  std::unique_ptr<Activity> take() {
    if (spare_.empty()) return std::make_unique<Activity>();
    auto last = std::move(spare_.back());
    spare_.pop_back();
    if (!spare_.empty()) prefetch(&spare_.back()->inbox);
    return last;
  }
  void put(std::unique_ptr<Activity> over) {
    if (spare_.size() < kKept) spare_.push_back(std::move(over));
  }

 private:
  static constexpr std::size_t kKept = 64;
  std::vector<std::unique_ptr<Activity>> spare_{};
};

}  // namespace processhub::runtime
