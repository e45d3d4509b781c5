// DurableLife: one activation of a durable child, between its worker and the store. Nothing that the worker
// sends is released before the store has the state that caused it: answers, messages and requests wait here,
// in order. One save is under way at a time. The worker goes on meanwhile, and the next save covers all it
// did.
//
// The messages handled since the last save are kept too. If the worker throws, the next activation handles
// them again, in order. A passive activation claims and saves nothing: it follows the records of the active
// one, and sends only the answers of reads. Turns of the worker only, unless marked.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/clock.hpp"
#include "core/protocol/effect.hpp"
#include "core/protocol/event.hpp"
#include "core/store/store.hpp"
#include "core/worker/durable/call_memory.hpp"
#include "core/worker/durable/durable_reminders.hpp"
#include "core/worker/durable/durable_transactions.hpp"
#include "core/worker/durable/open_reply.hpp"
#include "core/worker/durable/record.hpp"
#include "core/worker/durable/reminder_book.hpp"
#include "core/worker/durable/seen_messages.hpp"
#include "core/worker/durable/turn_tasks.hpp"
#include "processhub/to.hpp"
#include "processhub/trace.hpp"

namespace processhub::runtime {

/// An argument of a held send, with copies of what it points to.
template <class T>
struct Owned {
  explicit Owned(T given) : value(std::move(given)) {}
  T&& take() { return std::move(value); }
  T value;
};
template <>
struct Owned<std::string_view> {
  explicit Owned(std::string_view given) : text(given) {}
  std::string_view take() const { return text; }
  std::string text;
};
template <>
struct Owned<To> {
  explicit Owned(To given) : to(given), node(given.name()) {}
  To take() const { return to.which() == To::Which::node ? To::node(node) : to; }
  To to;
  std::string node;
};
template <>
struct Owned<CallOptions> {
  explicit Owned(const CallOptions& given) : options(given), to(given.to) {}
  const CallOptions& take() {
    options.to = to.take();
    return options;
  }
  CallOptions options;
  Owned<To> to;
};

class DurableLife {
 public:
  /// Sends something that was held.
  using Out = std::function<void()>;
  /// What it is now. May throw what the user throws.
  using State = std::function<Bytes()>;

  struct Limits {
    std::uint64_t max_state = 0;  ///< bytes
    CallMemory::Limits calls{};
    Inbox::Rules inbox{};
  };

  /// `wake` gives the worker a turn; any thread calls it, also when the worker is gone. `limits` outlives
  /// this.
  DurableLife(const protocol::effect::StartWorker& start, std::shared_ptr<store::Store> store,
              std::function<void()> wake, const Limits& limits, DurableReminders::Lose lose_reminder);
  DurableLife(const DurableLife&) = delete;
  DurableLife& operator=(const DurableLife&) = delete;
  ~DurableLife();

  /// Claims the child in the store, or asks for the record that a passive one begins with; the worker is
  /// woken by the answer.
  void claim();
  /// Told of each save that is done, on a turn.
  void report_saves(std::function<void(store::Save)> tell) { report_save_ = std::move(tell); }

  // -- of a passive one
  bool passive() const { return passive_; }
  /// Records come in any order.
  void follow(std::uint64_t revision, const Bytes& record);
  /// A record has come since take_state().
  bool behind() const { return passive_ && (left_.state || !left_.readable); }

  /// Around everything that runs on the worker's turn. It ends a rest.
  class Turn {
   public:
    /// `life` may be null.
    explicit Turn(DurableLife* life);
    Turn(const Turn&) = delete;
    Turn& operator=(const Turn&) = delete;
    ~Turn();

   private:
    DurableLife* const outer_;
  };

  /// The activation whose turn this thread is in; mostly null.
  static DurableLife* current() { return current_; }

  /// Reaches an activation from any thread, also after its end.
  class Handle {
   public:
    explicit Handle(DurableLife& life) : life_(&life), name_(life.name_), tasks_(life.tasks_) {}
    /// Null outside its turns.
    DurableLife* in_turn() const { return current_ != nullptr && current_->name_ == name_ ? life_ : nullptr; }
    /// Calls task(DurableLife&) in its next turn, if there is one.
    template <class Task>
    void post(Task task) const {
      tasks_->post([life = life_, task = std::move(task)]() mutable { task(*life); });
    }

   private:
    DurableLife* life_;
    std::uint64_t name_;
    std::shared_ptr<TurnTasks> tasks_;
  };

  /// The beginning of a turn: takes what the store has answered, and lets go of what is safe.
  void begin_turn() { tasks_->run(); }
  /// The store's refusal that ends this activation; null: there is none.
  const store::Answer* refusal() const { return refusal_.get(); }
  /// The state that the last activation left; null: none. Throws if its record cannot be read.
  std::shared_ptr<const Bytes> take_state();
  /// Of the last record that is known to be in the store.
  std::uint64_t revision() const { return saves_.done; }
  bool recovered() const { return left_.recovered; }
  /// Its next object begins from the state of this one.
  void on_passivated() { left_.recovered = true; }

  // -- while the worker's code runs
  /// What it does from here on has to be saved.
  void change() { saves_.changed = !passive_; }
  /// Code of its class that no message has caused: it is saved if it changes or sends something.
  void run(const std::function<void()>& code, const State& state);
  /// Calls send(args...) when all that the worker has done so far is saved, which may be at once, or never.
  /// Everything that a durable worker sends passes here, whether through its context or through a Hub.
  template <class Send, class... Args>
  void hold(Send send, Args&&... args) {
    hold_action([send = std::move(send), ... kept = Owned<std::decay_t<Args>>(
                                             std::forward<Args>(args))]() mutable { send(kept.take()...); });
  }
  /// The same for what expects an answer. The handler of a sent message cannot wait for a save, which comes
  /// only after its end: its requests leave at once, and at least once.
  template <class Send, class... Args>
  void hold_request(Send send, Args&&... args) {
    if (!transactions_ || !transactions_->inbox.in_handler())
      return hold(std::move(send), std::forward<Args>(args)...);
    const Turn released(nullptr);
    send(std::forward<Args>(args)...);
  }
  /// A message leaves the mailbox, and its handler `reads` or changes something. False: it is not handled …
  bool admit(protocol::PostedMessage& message, bool reads);
  /// … and its caller gets this error.
  Error not_admitted() const;
  /// What the handler of such a call answers to; null: there is nothing to be handled, `reply` gets what
  /// there is.
  std::shared_ptr<ReplySink> deduplicate(const protocol::PostedMessage& message,
                                         std::shared_ptr<OpenReply> reply, bool reads);
  /// Its handler has returned, or deduplicate() has found nothing to be handled; `reply`: null for what
  /// nobody waits for.
  void keep(protocol::PostedMessage&& message, std::shared_ptr<OpenReply> reply);
  /// The host has died through no fault of this message. The next activation handles it.
  void keep_unhandled(protocol::PostedMessage&& message);
  /// The handler of a message has thrown.
  void note_thrown();
  /// The same of a call. True: this activation keeps the call, and answers the caller when the store
  /// remembers the failure; otherwise a delayed copy of the call could succeed later.
  bool keep_failed(protocol::PostedMessage& message, std::shared_ptr<OpenReply> reply, Error error);
  /// Some call has been begun and has no answer yet, not even one that waits for the store.
  bool has_unanswered_calls() const { return calls_.unanswered != 0; }
  /// Of the call that is being handled; empty: there is none.
  std::string call_id() const;

  DurableReminders& reminders() { return reminders_; }
  DurableTransactions& transactions();
  /// Null: it has had no use for them.
  DurableTransactions* existing_transactions() const { return transactions_.get(); }

  /// The end of a turn: saves what has changed, unless a save is under way, or the last one was so large that
  /// its worker would do little else.
  void end_turn(const State& state, SteadyTime now, Time hub_time);
  /// There may be no later turn that could save.
  void hurry() { saves_.rests_until = {}; }
  /// When that is over; nothing: nothing waits for it.
  std::optional<SteadyTime> next_save() const;
  /// All is saved and sent.
  bool safe() const { return is_saved() && outbox_.empty(); }
  /// Too much waits for the store: the worker takes no messages until that has answered.
  /// Nor does a child before its first save has begun, because a failure is remembered in the last record.
  bool full() const {
    if (transactions_ && (transactions_->inbox.is_open() || transactions_->holds_back()))
      return !transactions_->inbox.is_open();
    return outbox_.size() >= kMostHeld || kept_.size() >= kMostHeld ||
           (!saves_.stored && !passive_ && !is_entity());
  }
  /// Something came for it that needs a turn. Any thread.
  bool has_tasks() const { return tasks_->any(); }
  /// The last thing in a turn. True: only answers wait for the save, and they need no other turn. The store's
  /// thread gives them, as an answer never waits for a mailbox.
  bool rest();
  /// For who touches it without a Turn.
  void resume() { tasks_->resume(); }

  // -- its end
  /// It handles nothing more. False: it was before.
  bool close() { return !std::exchange(closed_, true); }
  bool closed() const { return closed_; }
  /// Its worker ends the child. The next save says so: its node may die before the child is erased.
  void end_child();
  /// This activation has, or the one whose record it has found.
  bool has_ended_child() const { return ended_child_; }
  /// The store takes too long: it ends as if it had crashed. Any thread.
  void give_up() { given_up_.store(true); }
  bool given_up() const { return given_up_.load(); }
  /// Its worker has thrown. The calls and reminders that have failed by that are written into the last
  /// record. `now`: the wall clock, in µs.
  void on_crash(std::uint64_t now, const std::string& why);
  /// It has to end, but waits for the store: for that record, or because it has sent something that the save
  /// under way makes safe, and that no other activation would send again.
  bool awaits_store() const;
  /// Says whether it has crashed in a sent message or the retry of a reminder, which have limits of their
  /// own.
  void describe_crash(protocol::event::WorkerDown& down) const;
  /// No activation follows one that ends so. A call that it has begun must not be repeated: the next child of
  /// its id would handle it again.
  bool is_last(protocol::WorkerExit exit, StopReason reason) const;
  /// What is not safe has not happened. The messages that did it, to be handled again.
  std::vector<protocol::PostedMessage> undo();

 private:
  friend class DurableTransactions;
  friend class Inbox;
  class HeldReply;
  class Crash;
  static constexpr std::size_t kMostHeld = 10'000;
  /// Between two saves, for each byte: ten times what it takes to write it down.
  static constexpr std::chrono::nanoseconds kRestOfAByte{50};
  static constexpr std::size_t kSmall = 64 * 1024;  ///< needs no rest

  struct Action {
    Out out{};
    Trace trace{};
  };
  struct Answer {
    std::shared_ptr<OpenReply> to{};
    Result<Bytes> result;
  };
  struct Held {
    std::uint64_t revision = 0;
    std::variant<Action, Answer> what;

    void release();
  };
  struct Kept {
    std::uint64_t revision = 0;
    protocol::PostedMessage message{};
    std::shared_ptr<OpenReply> reply{};
    bool changed = true;  ///< false: a read, or a call that had been handled
  };
  /// How far what it does has been saved.
  struct Saves {
    bool stored = false;   ///< the store has a record of it, or will have one
    bool changed = false;  ///< since the last one
    bool under_way = false;
    std::uint64_t revision = 0;           ///< of the last one that was asked for
    std::uint64_t done = 0;               ///< that the store has
    std::shared_ptr<const Bytes> last{};  ///< the record, until it has been reported
    store::Bookmark bookmark{};
    SteadyTime rests_until{};
    std::unique_ptr<const Error> impossible{};  ///< why what it did last cannot be saved
  };
  /// What the previous activation left in the store.
  struct Left {
    bool readable = true;
    bool recovered = false;  ///< there was something
    std::shared_ptr<const Bytes> state{};
  };
  struct Calls {
    CallMemory memory{};
    /// Repetitions of calls that are open, by caller and number.
    std::map<std::pair<std::uint64_t, std::uint64_t>, std::vector<std::shared_ptr<OpenReply>>> waiting{};
    protocol::CallNumberPtr present{};  ///< in its handler
    std::uint32_t unanswered = 0;
  };
  void hold_action(Out out);
  void hold_answer(std::shared_ptr<OpenReply> to, Result<Bytes>&& answer);
  /// The save that makes safe what is done now.
  std::uint64_t due() const { return saves_.revision + (saves_.changed ? 1 : 0); }
  bool is_saved() const { return !saves_.changed && !saves_.under_way; }
  bool is_entity() const { return transactions_ && transactions_->is_entity(); }
  Crash& crash();
  void refuse(const store::Answer& answer) { refusal_ = std::make_unique<const store::Answer>(answer); }
  Bytes to_save(const State& state);
  void on_claimed(const store::Answer& answer);
  void on_saved();
  void on_refused(const store::Answer& answer);
  /// `then` runs on a turn.
  template <class Request, class Then>
  void ask(Request&& request, Then then) {
    store_->ask(std::forward<Request>(request), [then, tasks = tasks_](store::Answer answer) {
      tasks->post([then, answer = std::move(answer)] { then(answer); });
    });
  }
  void answer(const protocol::CallNumberPtr& number, const std::shared_ptr<OpenReply>& reply,
              Result<Bytes>&& answer);

  static inline constinit thread_local DurableLife* current_ = nullptr;

  const std::uint64_t name_;  ///< of this activation, in this program
  const store::Claim claim_;
  const std::shared_ptr<store::Store> store_;
  const Limits& limits_;
  const std::shared_ptr<TurnTasks> tasks_;
  std::function<void(store::Save)> report_save_{};
  const bool passive_;
  std::atomic<bool> given_up_{false};

  const bool follows_lost_node_;
  bool closed_ = false;
  bool ended_child_ = false;
  bool starting_ = false;  ///< its code runs without a message
  Saves saves_{};
  Left left_{};
  std::unique_ptr<const store::Answer> refusal_{};
  std::vector<Held> outbox_{};  ///< in order, as the next one
  std::vector<Kept> kept_{};
  Calls calls_{};
  SeenMessages seen_;
  DurableReminders reminders_;
  std::unique_ptr<Crash> crash_;
  std::unique_ptr<DurableTransactions> transactions_{};
};

}  // namespace processhub::runtime
