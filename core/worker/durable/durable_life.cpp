#include "core/worker/durable/durable_life.hpp"

#include <algorithm>
#include <stdexcept>

#include "core/api/sending.hpp"
#include "core/base/check.hpp"
#include "core/base/hash.hpp"
#include "core/base/mutation.hpp"
#include "core/protocol/messaging/call_numbers.hpp"
#include "core/worker/durable/durable_crash.hpp"
#include "core/worker/durable/save_request.hpp"

namespace processhub::runtime {

namespace {

std::uint64_t new_name() {
  static std::atomic<std::uint64_t> last{0};
  return ++last;
}

}  // namespace

DurableLife::Turn::Turn(DurableLife* life) : outer_(std::exchange(current_, life)) {
  if (life != nullptr) life->resume();
}
DurableLife::Turn::~Turn() { current_ = outer_; }

void DurableLife::Held::release() {
  if (auto* answer = std::get_if<Answer>(&what)) return answer->to->finish(std::move(answer->result));
  const auto& action = std::get<Action>(what);
  const TraceScope scope(action.trace);
  const Turn released(nullptr);  // what it sends through the program's Hub is not held again
  action.out();
}

/// A handler may keep its Reply, and answer on any thread and after any time.
class DurableLife::HeldReply final : public ReplySink {
 public:
  HeldReply(DurableLife& life, protocol::CallNumberPtr number, std::shared_ptr<OpenReply> reply)
      : life_(life), number_(std::move(number)), reply_(std::move(reply)) {
    ++life.calls_.unanswered;
  }
  void finish(Result<Bytes> answer) override {
    if (auto* life = life_.in_turn()) return life->answer(number_, reply_, std::move(answer));
    life_.post([number = number_, reply = reply_, answer = std::move(answer)](DurableLife& life) mutable {
      life.answer(number, reply, std::move(answer));
    });
  }

 private:
  const Handle life_;
  const protocol::CallNumberPtr number_;
  const std::shared_ptr<OpenReply> reply_;
};

DurableLife::DurableLife(const protocol::effect::StartWorker& start, std::shared_ptr<store::Store> store,
                         std::function<void()> wake, const Limits& limits,
                         DurableReminders::Lose lose_reminder)
    : name_(new_name()),
      claim_{start.uid, start.spec->spec.id, start.stored_spec, start.generation},
      store_(std::move(store)),
      limits_(limits),
      tasks_(std::make_shared<TurnTasks>(std::move(wake))),
      passive_(start.role == Role::passive),
      follows_lost_node_(start.reason == StartReason::takeover),
      calls_{CallMemory(limits.calls)},
      seen_(hash64(start.uid.str() + ' ' + start.generation.str())),
      reminders_(*this, std::move(lose_reminder)) {
  if (start.spec->spec.kind->entity)
    transactions_ = std::make_unique<DurableTransactions>(*this, start.lease);
}

DurableLife::~DurableLife() { resume(); }

DurableTransactions& DurableLife::transactions() {
  if (!transactions_) transactions_ = std::make_unique<DurableTransactions>(*this, 0);
  return *transactions_;
}

/// The first answer may give the worker a turn on another thread, so nothing is changed after it is asked
/// for.
void DurableLife::claim() {
  if (passive_)
    return ask(store::Read{claim_.id, 1}, [this](const store::Answer& answer) {
      for (const auto& row : answer.rows)
        if (row.uid == claim_.uid && row.record) follow(row.revision, *row.record);
    });
  const auto then = [this](const store::Answer& answer) { on_claimed(answer); };
  if (!is_entity()) return ask(claim_, then);
  auto& inbox = transactions_->inbox;
  inbox.ring();
  inbox.begin_read();
  ask(store::Activate{transactions_->writer()}, then);
  inbox.read_page();
}

void DurableLife::follow(std::uint64_t revision, const Bytes& record) {
  if (revision <= saves_.done) return;
  saves_.revision = saves_.done = revision;
  auto decoded = decode_record(record);
  left_ = {decoded.has_value(), true,
           decoded ? std::make_shared<const Bytes>(std::move(decoded->state)) : nullptr};
}

void DurableLife::on_claimed(const store::Answer& answer) {
  if (answer.outcome != store::Outcome::done) return refuse(answer);
  saves_.revision = saves_.done = answer.revision;
  saves_.bookmark = answer.bookmark;
  if (is_entity() && answer.more) transactions_->inbox.suspect_first();
  if (is_entity() && !answer.record) calls_.memory.load({.forgotten = answer.number});
  if (!answer.record || mutated(Mutation::forgets_records)) return;
  auto record = decode_record(*answer.record);
  left_.readable = record.has_value();
  if (!record) return;
  saves_.stored = true;
  ended_child_ = record->ended && !is_entity();
  left_.recovered = !record->ended || !is_entity();
  if (record->last_table) transactions().load(*record->last_table);
  calls_.memory.load(*record);
  seen_.load(*record);
  reminders_.book().load(std::move(record->reminders));
  if (left_.recovered) left_.state = std::make_shared<const Bytes>(std::move(record->state));
}

std::shared_ptr<const Bytes> DurableLife::take_state() {
  if (!left_.readable) throw std::runtime_error("its record in the store cannot be read");
  return std::exchange(left_.state, nullptr);
}

// -- what it sends

void DurableLife::hold_action(Out out) {
  if (passive_) return;
  if (starting_) change();
  if ((due() <= saves_.done && outbox_.empty()) || mutated(Mutation::speaks_before_it_is_safe)) {
    const Turn released(nullptr);
    return out();
  }
  outbox_.push_back({due(), Action{std::move(out), present_trace()}});
}

void DurableLife::hold_answer(std::shared_ptr<OpenReply> to, Result<Bytes>&& answer) {
  if (starting_) change();
  if ((due() <= saves_.done && outbox_.empty()) || mutated(Mutation::speaks_before_it_is_safe))
    return to->finish(std::move(answer));
  to->on_held();
  outbox_.push_back({due(), Answer{std::move(to), std::move(answer)}});
}

bool DurableLife::rest() {
  const auto is_answer = [](const Held& held) { return std::holds_alternative<Answer>(held.what); };
  if (!saves_.under_way || saves_.changed || closed_ || report_save_ || full()) return false;
  if (transactions_ && !transactions_->inbox.is_idle()) return false;
  return std::ranges::all_of(outbox_, is_answer) && tasks_->rest();
}

void DurableLife::run(const std::function<void()>& code, const State& state) {
  if (passive_) return code();
  const auto before = state();
  starting_ = true;
  code();
  starting_ = false;
  const bool must_save = (!saves_.stored && !is_entity()) || state() != before;
  if ((transactions_ && transactions_->tables.take_change()) || must_save) change();
}

/// A read changes nothing. Any other message is deduplicated, and marks the state as changed.
bool DurableLife::admit(protocol::PostedMessage& message, bool reads) {
  if (reads || passive_) return reads;
  if (!seen_.is_new_publication(message)) return false;
  change();
  return seen_.number(message);
}

Error DurableLife::not_admitted() const {
  if (!passive_) return {ErrorCode::unknown, "it was handled, and its answer is lost"};
  return {ErrorCode::refused, "this instance of '" + claim_.id +
                                  "' is passive and runs const handlers only; call the active one"};
}

std::shared_ptr<ReplySink> DurableLife::deduplicate(const protocol::PostedMessage& message,
                                                    std::shared_ptr<OpenReply> reply, bool reads) {
  if (passive_) return reply;
  if (reads || message.number->of_a_life)
    return std::make_shared<HeldReply>(*this, nullptr, std::move(reply));
  const auto& number = *message.number;
  switch (calls_.memory.deduplicate(number, message.until)) {
    case CallMemory::Seen::never:
      calls_.present = message.number;
      return std::make_shared<HeldReply>(*this, message.number, std::move(reply));
    case CallMemory::Seen::open:
      calls_.waiting[{number.caller, number.number}].push_back(std::move(reply));
      break;
    case CallMemory::Seen::answered:
      hold_answer(std::move(reply), calls_.memory.answer_to(number));
      break;
    case CallMemory::Seen::lost:
      reply->finish(Error{ErrorCode::unknown,
                          "the call was begun, and its worker moved or ended before it answered", true});
      break;
    case CallMemory::Seen::too_old:
      reply->finish(
          Error{ErrorCode::unknown,
                "the call may have been handled: the child has forgotten callers that called later. "
                "If this repeats, check the caller's clock",
                true});
      break;
  }
  return nullptr;
}

void DurableLife::answer(const protocol::CallNumberPtr& number, const std::shared_ptr<OpenReply>& reply,
                         Result<Bytes>&& answer) {
  PH_CHECK(calls_.unanswered > 0);
  --calls_.unanswered;
  if (number) {
    change();
    calls_.memory.answer(*number, answer);
    if (auto waiting = calls_.waiting.extract({number->caller, number->number})) {
      for (auto& again : waiting.mapped()) hold_answer(std::move(again), Result<Bytes>(answer));
    }
  }
  hold_answer(reply, std::move(answer));
}

void DurableLife::keep(protocol::PostedMessage&& message, std::shared_ptr<OpenReply> reply) {
  const bool handled = std::exchange(calls_.present, nullptr) != nullptr;
  const bool changed = handled || (message.number && message.number->of_a_life);
  if (reminders_.in_handler())
    return;  // until it is saved the record has it, and the next activation finds it there
  if (due() > saves_.done) kept_.push_back({due(), std::move(message), std::move(reply), changed});
}

std::string DurableLife::call_id() const {
  if (calls_.present) return protocol::call_id_of(*calls_.present);
  return transactions_ ? tag_without_trace(transactions_->inbox.tag()) : std::string();
}

// -- saves

std::optional<SteadyTime> DurableLife::next_save() const {
  if (!saves_.changed || saves_.under_way || refusal_) return std::nullopt;
  if (transactions_ && transactions_->inbox.is_open()) return std::nullopt;
  return saves_.rests_until;
}

/// Throws if there is none that can be saved.
Bytes DurableLife::to_save(const State& state) {
  auto code = ErrorCode::worker_crashed;
  const auto note = [&](const std::string& why) {
    saves_.impossible = std::make_unique<const Error>(Error{code, "nothing was done: " + why});
  };
  try {
    auto present = state();
    if (present.size() <= limits_.max_state) return present;
    code = ErrorCode::invalid;
    throw std::runtime_error("its state would have " + std::to_string(present.size()) +
                             " bytes, and max_state is " + std::to_string(limits_.max_state));
  } catch (const std::exception& e) {
    note(e.what());
    throw;
  } catch (...) {
    note("its state cannot be written down");
    throw;
  }
}

void DurableLife::end_turn(const State& state, SteadyTime now, Time hub_time) {
  if (!next_save() || (now < saves_.rests_until && !closed_)) return;
  PH_CHECK(!passive_);
  calls_.memory.expire(hub_time);
  const bool clears = ended_child_ && is_entity();
  if (clears) reminders_.book() = {};
  if (is_entity() && transactions_->now > store::kRetention)
    calls_.memory.forget_callers_before(transactions_->now - store::kRetention);
  if (transactions_) transactions_->begin_save();
  const auto present = clears ? Bytes() : to_save(state);
  const auto last_table = transactions_ ? transactions_->end_save(clears) : std::nullopt;
  auto changes = last_table ? transactions_->take_changes() : store::Changes();
  changes.record = std::make_shared<const Bytes>(encode_record(present, calls_.memory,
                                                               reminders_.book().all(), seen_.lives(),
                                                               seen_.publishers(), ended_child_, last_table));
  if (is_entity()) changes.next_reminder = reminders_.book().earliest();
  if ((changes.empty = clears)) changes.newest_call = calls_.memory.newest();
  saves_.changed = false;
  saves_.under_way = saves_.stored = true;
  ++saves_.revision;
  if (const auto size = changes.record->size(); size > kSmall)
    saves_.rests_until = now + std::chrono::duration_cast<SteadyTime::duration>(kRestOfAByte * size);
  saves_.last = report_save_ ? changes.record : nullptr;
  reminders_.on_save();
  store_->ask(save_request(claim_, saves_.bookmark, saves_.revision, std::move(changes),
                           last_table ? transactions_.get() : nullptr),
              [this, tasks = tasks_](store::Answer answer) {
                if (answer.outcome == store::Outcome::done) return tasks->run_or_post([this] { on_saved(); });
                tasks->post([this, answer = std::move(answer)] { on_refused(answer); });
              });
}

/// A server that lagged may lack the row. A claim makes it again, unless it finds a tombstone. Then the
/// record is saved again, but not a transaction: it would restore one half of a transfer.
void DurableLife::on_refused(const store::Answer& answer) {
  if (mutated(Mutation::ignores_the_referee)) return on_saved();
  if (answer.outcome != store::Outcome::erased) {
    saves_.under_way = false;
    return refuse(answer);
  }
  ask(claim_, [this](const store::Answer& claimed) {
    saves_.under_way = false;
    saves_.bookmark = claimed.bookmark;
    if (crash_) crash_->write();
    if (claimed.outcome != store::Outcome::done) return refuse(claimed);
    transactions_ && transactions_->is_used() ? refuse({.outcome = store::Outcome::conflict}) : change();
  });
}

void DurableLife::on_saved() {
  PH_CHECK(saves_.under_way && saves_.done < saves_.revision);
  PH_CHECK_COSTLY(std::ranges::is_sorted(outbox_, {}, &Held::revision) &&
                  std::ranges::is_sorted(kept_, {}, &Kept::revision));
  saves_.under_way = false;
  saves_.done = saves_.revision;  // one save is under way at a time
  if (report_save_) report_save_({claim_.uid, claim_.generation, saves_.done, std::move(saves_.last)});
  const auto is_safe = [this](const auto& one) { return one.revision <= saves_.done; };
  kept_.erase(kept_.begin(), std::partition_point(kept_.begin(), kept_.end(), is_safe));
  const auto safe = std::partition_point(outbox_.begin(), outbox_.end(), is_safe) - outbox_.begin();
  for (std::ptrdiff_t i = 0; i < safe; ++i) {
    auto held = std::move(outbox_[static_cast<std::size_t>(i)]);  // more may come in behind meanwhile
    held.release();
  }
  outbox_.erase(outbox_.begin(), outbox_.begin() + safe);
  if (crash_) crash_->write();
}

void DurableLife::end_child() {
  ended_child_ = true;
  change();
}

bool DurableLife::is_last(protocol::WorkerExit exit, StopReason reason) const {
  if (is_entity()) return false;  // its memory of calls outlives a stop
  if (refusal_) return refusal_->outcome == store::Outcome::erased;
  if (exit == protocol::WorkerExit::stopped) return reason == StopReason::user;
  return exit == protocol::WorkerExit::stop_self || (exit == protocol::WorkerExit::finished && ended_child_);
}

}  // namespace processhub::runtime
