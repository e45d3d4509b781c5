// WorkerTurn: one stretch of one worker's user code on the calling thread: its start, a batch of its mail,
// its freeze, its passivation or its end. Executors create one for each cell that they were asked to
// schedule.
#pragma once

#include <chrono>
#include <cstdint>
#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/base/dying.hpp"
#include "core/worker/exclusive_handlers.hpp"
#include "core/worker/proxied_reply.hpp"
#include "core/worker/worker_cell.hpp"
#include "core/worker/worker_engine.hpp"

namespace processhub::runtime {

enum class TurnEnd : std::uint8_t {
  again,     ///< the worker lives on (or it was not its turn)
  over,      ///< its activation ended in this turn
  given_up,  ///< the thread was replaced while it was in the user's code: it must end
};

/// How deep this thread is in turns: an inline handler may run inside another worker's turn.
int turn_depth();

class WorkerTurn {
 public:
  /// `runner`: null on a thread that merely delivers.
  WorkerTurn(WorkerEngine& engine, CellPtr cell, const Runner* runner)
      : engine_(engine), cell_(std::move(cell)), runner_(runner) {}

  /// A turn of a scheduled worker: its start, up to a batch of what waits, or its end.
  TurnEnd run() { return claim() ? run_claimed() : TurnEnd::again; }
  /// The two halves of run(). False: the worker is not due.
  bool claim();
  TurnEnd run_claimed();
  /// Between the halves, for an executor without threads: the turn spends time in user code, during which
  /// the worker can be given up. resume() replaces run_claimed().
  void suspend() { cell_->turn().enter_user(); }
  TurnEnd resume();
  /// Ends a worker that cannot be started, without running its code.
  TurnEnd fail_start(const std::string& why);
  /// A message in the inline handler of a worker that the caller has claimed, and those for the same handler
  /// that follow it. False: this thread has lost the loop meanwhile.
  bool run_inline(protocol::PostedMessage& first, const HandlerEntry& handler, Time now, EffectsLeft& left);

 private:
  enum class Step : std::uint8_t { done, crashed, given_up };

  template <class F>
  Step user_code(const char* place, F&& code);
  template <class F>
  bool guarded(CodePlace place, F&& code);

  TurnEnd run_steps();
  Step start_worker();
  std::optional<bool> may_move();
  TurnEnd freeze();
  TurnEnd passivate();
  Step activate();
  Step run_batch();
  bool may_go_on(std::uint32_t items);
  bool may_go_on_inline(Time now);
  bool took_long(Time now);
  void begin_share();
  void note_length();
  void await_more();
  bool run_item(MailItem& item);
  bool run_inner_work(MailItem& item);
  bool may_share_batch(const MailItem& item) const;
  MailQueue send_ahead(const MailItem& first);
  bool run_hosted(MailItem& first);
  bool has_had_its_share(std::uint32_t items);
  bool give_back(protocol::PostedMessage& message, CallerReply* answer);
  std::optional<TurnEnd> begin_durable_turn(DurableTurn& durable);
  TurnEnd answer_retries();
  Step run_sources(DurableTurn& durable);
  Step run_deferred();
  Step report_dormancy(DurableTurn& durable);
  Step run_inbox(DurableTurn& durable);
  Step run_reminders(DurableTurn& durable);
  Step run_stored(HandlerRun& run);
  bool run_handler(HandlerRun& run);
  Step settle_transaction(DurableTurn& durable);

  [[gnu::always_inline]] Measured measure(const protocol::PostedMessage& message,
                                          const HandlerEntry* handler) {
    auto& figures = cell_->setup().figures->of(*cell_->worker_class(), handler);
    auto& sampler = figures.count(thread_stripe());
    if (!sampler.is_due() && !queued_.is_sampled && !message.trace) [[likely]]
      return {figures, std::nullopt, {queued_.time(), engine_.executor().rough_now()}};
    return {figures, begin_timing(sampler, message)};
  }
  [[gnu::cold]] MessageTiming begin_timing(Sampler& sampler, const protocol::PostedMessage& message);
  void end_cast(const Measured& cast, const HandlerEntry* handler, bool returned,
                const std::optional<Error>& refused);
  Step inspect();
  bool handle(protocol::PostedMessage& message, const HandlerEntry* known);
  bool handle_call(protocol::PostedMessage& message, Delivery& delivery, const HandlerEntry* handler,
                   const Measured& measured);
  /// In user code. `handler`: null for the raw one. `prepare` runs first. False: something has thrown.
  template <class Prepare>
  [[gnu::always_inline]] bool invoke(const char* place, const protocol::PostedMessage& message,
                                     const HandlerEntry* handler, Delivery& delivery, bool runs_alone,
                                     Prepare prepare) {
    running_code.raw_message = &message.message;
    const bool is_watched = message.caller || (handler != nullptr && handler->answers_later);
    if (is_watched) watch_handler(message, handler, delivery);
    const bool fine = guarded({place, handler != nullptr ? &handler->name : nullptr}, [&] {
      prepare();
      if (const auto& before = engine_.options().before_handler) [[unlikely]]
        before(*cell_, message);
      if (handler == nullptr) return cell_->worker_class()->raw(cell_->worker(), delivery);
      if (handler->answers_later) {
        if (runs_alone || cell_->is_exclusive(*handler))
          return cell_->exclusive_handlers().run(*handler, message, delivery);
        ProxiedReply::wrap(delivery, *cell_, *handler);
      }
      handler->invoke(cell_->worker(), delivery);
    });
    running_code.raw_message = nullptr;
    if (is_watched) on_handler_returned();
    return fine;
  }
  void watch_handler(const protocol::PostedMessage& message, const HandlerEntry* handler, Delivery& delivery);
  void on_handler_returned();
  bool is_for_raw_handler(protocol::PostedMessage& message);
  void note_handled(const protocol::PostedMessage& message, bool is_sent = false);
  void judge_inline(Duration took, const HandlerEntry& handler);
  StopReason stop_reason() const;
  void save_durable(DurableTurn& durable, bool is_last);
  std::optional<TurnEnd> end_durable_turn(DurableTurn& durable, bool stopping);
  TurnEnd finish_turn();
  TurnEnd end_activation(Ending ending, bool call_on_stop);
  Step save_for_next_activation(Ending& ending);
  TurnEnd come_back_late();
  void mark_begin() const {
    if (runner_ != nullptr && runner_->slot != nullptr) runner_->slot->begin(cell_->serial());
  }
  void mark_end() const {
    if (runner_ != nullptr && runner_->slot != nullptr) runner_->slot->end();
  }

  WorkerEngine& engine_;
  const CellPtr cell_;
  const Runner* runner_;
  std::uint32_t items_ = 0;     ///< of the mailbox, that it has run
  bool began_ = false;          ///< the worker, which may have taken long
  bool was_exclusive_ = false;  ///< a durable worker, at some time in this turn
  std::int64_t deadline_ = 0;   ///< of the gate, before it was last looked at
  std::uint32_t handled_ = 0;   ///< messages among them
  bool is_long_ = false;        ///< a share of it has run out
  Time claimed_at_{};
  Time share_began_at_{};  ///< each source of messages has a share of kLongTurn
  Time first_item_at_{};   ///< of a durable worker
  QueuedAt queued_{};      ///< of the next message
  std::string why_{};      ///< what the user's code threw
  MailQueue used_{};
  std::unique_ptr<protocol::PostedMessage> unhandled_{};  ///< by a host that had died before
  std::shared_ptr<CallerReply> spare_reply_{};            ///< of an earlier call in this turn
};

/// Every entry into the worker's code. Keeps what the code throws in why_; false if it threw.
template <class F>
bool WorkerTurn::guarded(CodePlace place, F&& code) {
  halt_if_dying();
  const InPlace here(place);
  auto& turn = cell_->turn();
  turn.show(place, engine_.observation().recent_time.load(std::memory_order_relaxed));
  try {
    code();
    turn.show_nothing();
    return true;
  } catch (const std::exception& e) {
    why_ = e.what();
  } catch (...) {
    why_ = "an exception that is not a std::exception";
  }
  turn.show_nothing();
  return false;
}

template <class F>
WorkerTurn::Step WorkerTurn::user_code(const char* place, F&& code) {
  cell_->turn().enter_user();
  mark_begin();
  const bool returned = guarded({place}, std::forward<F>(code));
  if (!cell_->leave_user()) return Step::given_up;
  mark_end();
  return returned ? Step::done : Step::crashed;
}

}  // namespace processhub::runtime
