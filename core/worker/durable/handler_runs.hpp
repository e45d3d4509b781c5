// HandlerRuns: the handlers of one durable activation that have begun and not ended, whichever way their
// messages came, and the transaction that one of them may be. Turns of the worker only.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "core/api/sending.hpp"
#include "core/base/check.hpp"
#include "core/protocol/event.hpp"
#include "core/worker/durable/open_reply.hpp"
#include "core/worker/durable/reminder_book.hpp"
#include "processhub/handlers.hpp"

namespace processhub::runtime {

/// One run of a handler. It ends with the handler's answer.
struct HandlerRun {
  enum class Way : std::uint8_t { call, cast, sent, reminder };

  Way way = Way::cast;
  const HandlerEntry* handler = nullptr;       ///< null: the raw one
  protocol::PostedMessage* message = nullptr;  ///< until the handler returns or is first suspended
  std::string id{};                            ///< its call_id(), unless it is a numbered call
  std::uint64_t number = 0;                    ///< within the activation, from 1
  bool reads = false;                          ///< the handler is const, and has had no stored effect
  bool has_ended = false;
  bool is_repeat = false;      ///< of a call that an earlier activation has begun
  bool has_successor = false;  ///< of a reminder: an earlier attempt has set the next one
  bool has_failed = false;     ///< of a reminder: an earlier attempt has failed, perhaps only with its save
  protocol::CallNumberPtr call{};  ///< set if the memory of calls has it
  std::shared_ptr<OpenReply> reply{};
  ReminderBook::Key reminder{};
  Time deadline{};    ///< of a call; zero: not known
  Duration waited{};  ///< of a sent message, in the store
  /// Of a const handler whose effects must be dropped: what its caller gets instead of its answer.
  std::optional<Result<Bytes>> known_answer{};
  std::optional<std::string> misfit{};  ///< why the handler could not read a sent message or a reminder
  CallKey key{};
  std::optional<KeyUse> key_use{};                 ///< none: it has no idempotency key, or that is ignored
  std::shared_ptr<const ReplyAddress> reply_to{};  ///< of a sent message; null: nobody gets its answer

  bool is_of_workflow() const { return handler != nullptr && handler->of_workflow; }
  /// An error that is sent back counts as the error of a call does.
  bool is_undone_by(const Error& error) const {
    return !is_of_workflow() && (is_marked() || !reply_to || !error.answered);
  }
  bool is_marked() const { return handler != nullptr && handler->transactional; }
  bool is_transaction() const { return way == Way::sent || is_marked(); }
  /// It gets a save of its own, so that it is not blamed for a neighbour again.
  bool is_suspect() const { return has_failed || (message != nullptr && message->is_suspect()); }
  bool answers_later() const { return handler != nullptr && handler->answers_later; }
  /// False: the run ends when its handler returns.
  bool ends_with_answer() const { return way == Way::call || is_transaction() || answers_later(); }
  bool may_fail() const { return handler == nullptr || !handler->never_fails; }
  bool is_from_store() const { return way == Way::sent || way == Way::reminder; }
};

/// Nothing is saved while a transaction is open, so ending the activation undoes it.
struct Transaction {
  /// For undoing it in the existing object, which has other work.
  struct Snapshot {
    Bytes state{};
    ReminderBook reminders{};
    std::size_t coroutines = 0;
    bool has_asked_for_tables = false;
  };

  std::uint64_t run = 0;
  bool is_marked = false;  ///< otherwise it is a sent message, during which timers go on
  bool answers_later = false;
  bool isolates = true;                    ///< the code of other handlers waits
  bool is_last_attempt = false;            ///< a failure is not retried
  std::unique_ptr<const Error> failure{};  ///< set: it stays open until it is undone
  std::unique_ptr<Snapshot> snapshot{};    ///< null: only recreating the worker undoes it
};

class HandlerRuns {
 public:
  /// `run` stays in place until on_returned().
  void begin(HandlerRun& run) {
    PH_CHECK(present_ == nullptr && !transaction_);
    run.number = ++last_number_;
    present_ = &run;
    if (run.is_transaction()) transaction_ = Transaction{run.number, run.is_marked(), run.answers_later()};
  }
  /// The handler has returned, thrown, or been suspended.
  void on_returned() {
    const auto& run = *std::exchange(present_, nullptr);
    if (!run.has_ended) suspended_.emplace(run.number, run).first->second.message = nullptr;
  }
  /// `run` may be destroyed by this.
  void end(HandlerRun& run) {
    note_other_work(run.number);
    if (is_transaction(run.number)) transaction_.reset();
    run.has_ended = true;
    if (&run != present_) suspended_.erase(std::uint64_t{run.number});
  }
  /// Ends a transaction that has been undone in place. What its handler has started must not run.
  void end_undone(HandlerRun& run) {
    constexpr std::size_t kRemembered = 4'096;
    undone_.insert(run.number);
    if (undone_.size() > kRemembered) undone_.erase(undone_.begin());
    end(run);
  }

  /// Null: it has ended.
  HandlerRun* find(std::uint64_t number) {
    if (present_ != nullptr && present_->number == number) return present_->has_ended ? nullptr : present_;
    const auto found = suspended_.find(number);
    return found != suspended_.end() ? &found->second : nullptr;
  }
  /// The run whose handler has been called and has not returned; mostly null.
  HandlerRun* present() const { return present_; }
  bool any_suspended() const { return !suspended_.empty(); }
  /// A kept Reply whose caller has timed out holds up no move.
  bool has_waiting_caller(Time now) const {
    return std::ranges::any_of(suspended_, [now](const auto& one) {
      return one.second.reply && (one.second.deadline == Time() || now < one.second.deadline);
    });
  }
  bool was_undone(std::uint64_t number) const { return undone_.contains(number); }
  bool any_undone() const { return !undone_.empty(); }

  Transaction* transaction() { return transaction_ ? &*transaction_ : nullptr; }
  const Transaction* transaction() const { return transaction_ ? &*transaction_ : nullptr; }
  bool is_transaction(std::uint64_t number) const { return transaction_ && transaction_->run == number; }
  /// Whether code that belongs to this run, or with 0 to none, has to wait for the open transaction.
  bool must_wait(std::uint64_t number) const {
    return transaction_ && transaction_->isolates && transaction_->run != number &&
           (transaction_->is_marked || suspended_.contains(number));
  }
  /// That run has made progress, which the snapshot of another run's transaction would silently lose.
  void note_other_work(std::uint64_t number) {
    if (transaction_ && transaction_->run != number) transaction_->snapshot = nullptr;
  }

 private:
  std::uint64_t last_number_ = 0;
  HandlerRun* present_ = nullptr;
  std::map<std::uint64_t, HandlerRun> suspended_{};
  std::set<std::uint64_t> undone_{};
  std::optional<Transaction> transaction_{};
};

}  // namespace processhub::runtime
