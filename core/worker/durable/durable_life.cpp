#include "core/worker/durable/durable_life.hpp"

#include <stdexcept>

#include "core/api/error_text.hpp"
#include "core/base/hash.hpp"
#include "core/base/mutation.hpp"

namespace processhub::runtime {

namespace {

std::uint64_t new_name() {
  static std::atomic<std::uint64_t> last{0};
  return ++last;
}

}  // namespace

DurableLife::Turn::Turn(DurableLife* life) : outer_(std::exchange(current_, life)) {
  if (life != nullptr) life->saves.tasks->resume();
}

DurableLife::Turn::~Turn() { current_ = outer_; }

DurableLife::DurableLife(const protocol::effect::StartWorker& start, std::shared_ptr<store::Store> store,
                         std::function<void()> wake, const Limits& limits)
    : saves(start, std::move(store), std::move(wake), [this] { on_save_ended(); }),
      messages(saves, output, limits.calls, hash64(start.uid.str() + ' ' + start.generation.str())),
      reminders(saves, messages.seen.lives().back().life),
      name_(new_name()),
      limits_(limits),
      start_reason_(start.reason) {
  if (saves.is_entity()) transactions();
}

IdempotencyKeys& DurableLife::keys() {
  if (!messages.keys) messages.keys = std::make_unique<IdempotencyKeys>(saves, limits_.key_retention);
  return *messages.keys;
}

DurableTransactions& DurableLife::transactions() {
  if (transactions_) return *transactions_;
  transactions_ = std::make_unique<DurableTransactions>(saves, limits_.inbox, limits_.max_state, name_,
                                                        messages.seen.lives().back().life);
  if (start_reason_ == StartReason::takeover) transactions_->inbox.suspect_first();
  return *transactions_;
}

void DurableLife::follow(std::uint64_t revision, const Bytes& record) {
  if (!saves.follow(revision)) return;
  auto decoded = decode_record(record);
  left_ = {decoded.has_value(), true,
           decoded ? std::make_shared<const Bytes>(std::move(decoded->state)) : nullptr};
}

void DurableLife::on_claimed(const store::Activate::Answer& answer) {
  if (answer.was_holder_lost) transactions_->inbox.suspect_first();
  if (!answer.record) messages.memory.load({.forgotten = answer.forgotten});
  on_claimed(store::Claim::Answer{answer.outcome, answer.holder, answer.revision, answer.record});
}

void DurableLife::on_claimed(const store::Claim::Answer& answer) {
  if (answer.outcome != store::Outcome::done) return saves.refuse({answer.outcome, answer.latest});
  if (!closed()) enter(DurablePhase::serving);
  saves.on_claimed(answer);
  if (!answer.record || mutated(Mutation::forgets_records)) return;
  auto record = decode_record(*answer.record);
  left_.readable = record.has_value();
  if (!record) return;
  ended_child_ = record->ended && !saves.is_entity();
  left_.recovered = !record->ended || !saves.is_entity();
  if (record->last_table) transactions().load(*record->last_table);
  if (record->view_shape != 0) transactions().view().shape = record->view_shape;
  messages.memory.load(*record);
  messages.seen.load(*record);
  reminders.book().load(std::move(record->reminders));
  reminders.has_timer_fired = reminders.book().next().value_or(UINT64_MAX) <= saves.now;
  saved_state_ = hash64(record->state);
  if (left_.recovered) left_.state = std::make_shared<const Bytes>(std::move(record->state));
}

std::shared_ptr<const Bytes> DurableLife::take_state() {
  if (!left_.readable) throw std::runtime_error("its record in the store cannot be read");
  return std::exchange(left_.state, nullptr);
}

// -- what it sends

void DurableLife::hold_action(std::function<void()> send) {
  if (saves.is_passive() || (phase_ >= DurablePhase::failed && output.must_wait())) return;
  if (starting_) saves.change();
  handlers.note_other_work(limits_.running_handler());
  if (output.must_wait()) return output.hold(std::move(send));
  const Turn released(nullptr);  // what it sends through the program's Hub is not held again
  send();
}

void DurableLife::send_with_save(store::Message message, std::optional<ReplyAddress> reply_to) {
  auto to = message.receiver;
  if (transactions().send(std::move(message), std::move(reply_to)))
    hold_action([this, to = std::move(to)] { ring(to); });
}

bool DurableLife::has_unsaved_changes(const State& state) {
  if (starting_) saves.suspect_change();
  if (!state || !saves.is_only_suspected()) return output.must_wait();
  const bool differs = hash64(state()) != saved_state_;
  return (transactions_ && transactions_->tables.take_change()) || differs;
}

void DurableLife::run(const std::function<void()>& code, const State& state) {
  if (saves.is_passive()) return code();
  const auto before = state();
  starting_ = true;
  code();
  starting_ = false;
  const bool must_save = (!saves.has_record() && !saves.is_entity()) || state() != before;
  if ((transactions_ && transactions_->tables.take_change()) || must_save) saves.change();
}

// -- saves

/// A child also waits for the beginning of its first save, because a failure is written into the last record.
bool DurableLife::full() const {
  constexpr std::size_t kMostHeld = 10'000;
  if (const auto* open = handlers.transaction()) return open->failure != nullptr;
  return phase_ == DurablePhase::awaiting_save || (transactions_ && transactions_->holds_back()) ||
         output.size() >= kMostHeld || messages.unsaved() >= kMostHeld ||
         (messages.keys && messages.keys->is_reading()) || saves.begun() < save_of_suspect_ ||
         (!saves.has_record() && !saves.is_passive() && !saves.is_entity());
}

bool DurableLife::rest() {
  if (!saves.is_under_way() || saves.has_changes() || closed() || saves.reports_records ||
      saves.has_short_delays() || full())
    return false;
  if (handlers.any_undone() || (transactions_ && !transactions_->inbox.is_idle())) return false;
  return output.has_only_answers() && saves.tasks->rest();
}

/// Returns the state, and adds its view to the save. Throws if either cannot be saved.
Bytes DurableLife::to_save(const State& state) {
  auto code = ErrorCode::worker_crashed;
  const auto note = [&](const std::string& why) {
    unsavable_ = std::make_unique<const Error>(Error{code, "nothing was done: " + why});
  };
  try {
    auto present = state();
    const auto* view = transactions_ ? transactions_->existing_view() : nullptr;
    const auto row = view != nullptr && !ended_child_ ? view->encode() : std::nullopt;
    code = ErrorCode::invalid;
    if (present.size() > limits_.max_state)
      throw std::runtime_error("its state would have " + std::to_string(present.size()) +
                               " bytes, and max_state is " + std::to_string(limits_.max_state));
    if (view != nullptr) transactions_->save_view(row);
    return present;
  } catch (const std::exception& e) {
    note(code == ErrorCode::invalid ? e.what() : exception_text("state() or the view", e.what()));
    throw;
  } catch (...) {
    note("its state cannot be serialized");
    throw;
  }
}

void DurableLife::end_turn(const State& state, SteadyTime now, Time hub_time) {
  if (const auto due = next_save(); !due || (now < *due && !closed())) return;
  auto& memory = messages.memory;
  memory.expire(hub_time);
  const bool clears = ended_child_ && saves.is_entity();
  if (clears) reminders.book() = {};
  if (saves.is_entity() && saves.now > store::kRetention)
    memory.forget_callers_before(saves.now - store::kRetention);
  if (messages.keys) transactions().save_keys(messages.keys->unsaved());
  if (transactions_) transactions_->begin_save();
  const auto present = clears ? Bytes() : to_save(state);
  const auto last_table = transactions_ ? transactions_->end_save(clears) : std::nullopt;
  auto changes = last_table ? transactions_->take_changes() : store::Changes();
  changes.record = std::make_shared<const Bytes>(
      encode_record(present, memory, reminders.book(), messages.seen.lives(), messages.seen.publishers(),
                    ended_child_, last_table, last_table ? transactions_->view_shape() : 0));
  if (saves.is_entity()) {
    changes.next_reminder = reminders.book().earliest();
    changes.empty = clears;
    changes.releases = releases_at_end_ && closed();
    changes.has_effects = records_effects_ && saves.done() != 0;
    changes.newest_call = memory.newest();
  }
  saved_state_ = hash64(present);
  reminders.on_save();
  saves.begin(std::move(changes), last_table.has_value(), now);
}

void DurableLife::on_save_ended() {
  if (phase_ == DurablePhase::awaiting_save && saves.is_saved()) enter(DurablePhase::serving);
  messages.forget_saved();
  {
    const Turn released(nullptr);
    output.release();
  }
  if (failures_) failures_->write();
}

}  // namespace processhub::runtime
