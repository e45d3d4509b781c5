#include "core/worker/durable/durable_life.hpp"

#include <algorithm>
#include <stdexcept>

#include "core/base/check.hpp"
#include "core/base/hash.hpp"
#include "core/base/mutation.hpp"
#include "core/protocol/messaging/call_numbers.hpp"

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

/// What is action meanwhile, by the program's Hub, goes out as well.
void DurableLife::release(const Out& out) {
  const Turn silent(nullptr);
  out();
}

void DurableLife::release(Held& held) {
  if (auto* answer = std::get_if<Answer>(&held.what)) return answer->to->finish(std::move(answer->result));
  const auto& action = std::get<Action>(held.what);
  const TraceScope scope(action.trace);
  release(action.out);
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
      max_state_(limits.max_state),
      tasks_(std::make_shared<TurnTasks>(std::move(wake))),
      passive_(start.role == Role::passive),
      calls_{CallMemory(limits.calls)},
      seen_(hash64(start.uid.str() + ' ' + start.generation.str())),
      reminders_(*this, std::move(lose_reminder)) {}

DurableLife::~DurableLife() { resume(); }

void DurableLife::ask(store::Request request, void (DurableLife::*then)(const store::Answer&)) {
  store_->ask(std::move(request), [this, then, tasks = tasks_](store::Answer answer) {
    tasks->post([this, then, answer = std::move(answer)] { (this->*then)(answer); });
  });
}

void DurableLife::claim() {
  if (passive_) return ask(store::Read{claim_.id, 1}, &DurableLife::on_read);
  ask(claim_, &DurableLife::on_claimed);
}

void DurableLife::on_read(const store::Answer& answer) {
  for (const auto& row : answer.rows)
    if (row.uid == claim_.uid && row.record) follow(row.revision, *row.record);
}

void DurableLife::follow(std::uint64_t revision, const Bytes& record) {
  if (revision <= saves_.done) return;
  saves_.revision = saves_.done = revision;
  auto decoded = decode_record(record);
  left_ = {decoded.has_value(), true,
           decoded ? std::make_shared<const Bytes>(std::move(decoded->state)) : nullptr};
}

void DurableLife::on_claimed(const store::Answer& answer) {
  if (answer.outcome != store::Outcome::done) {
    refusal_ = std::make_unique<const store::Answer>(answer);
    return;
  }
  saves_.revision = saves_.done = answer.revision;
  saves_.bookmark = answer.bookmark;
  if (!answer.record || mutated(Mutation::forgets_records)) return;
  auto record = decode_record(*answer.record);
  left_.readable = record.has_value();
  if (!record) return;
  left_.recovered = saves_.stored = true;
  ended_child_ = record->ended;
  calls_.memory.load(*record);
  seen_.load(*record);
  reminders_.book().load(std::move(record->reminders));
  left_.state = std::make_shared<const Bytes>(std::move(record->state));
}

std::shared_ptr<const Bytes> DurableLife::take_state() {
  if (!left_.readable) throw std::runtime_error("its record in the store cannot be read");
  return std::exchange(left_.state, nullptr);
}

// -- what it sends

void DurableLife::hold_action(Out out) {
  if (passive_) return;
  if (starting_) change();
  if ((due() <= saves_.done && outbox_.empty()) || mutated(Mutation::speaks_before_it_is_safe))
    return release(out);
  outbox_.push_back({due(), Action{std::move(out), present_trace()}});
}

void DurableLife::hold_answer(std::shared_ptr<OpenReply> to, Result<Bytes>&& answer) {
  if (starting_) change();
  if ((due() <= saves_.done && outbox_.empty()) || mutated(Mutation::speaks_before_it_is_safe))
    return to->finish(std::move(answer));
  outbox_.push_back({due(), Answer{std::move(to), std::move(answer)}});
}

bool DurableLife::rest() {
  const auto is_answer = [](const Held& held) { return std::holds_alternative<Answer>(held.what); };
  if (!saves_.under_way || saves_.changed || closed_ || report_save_ || full()) return false;
  return std::ranges::all_of(outbox_, is_answer) && tasks_->rest();
}

void DurableLife::run(const std::function<void()>& code, const State& state) {
  if (passive_) return code();
  const auto before = state();
  starting_ = true;
  code();
  starting_ = false;
  if (!saves_.stored || state() != before) change();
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
  return calls_.present
             ? std::to_string(calls_.present->caller) + "-" + std::to_string(calls_.present->number)
             : std::string();
}

// -- saves

std::optional<SteadyTime> DurableLife::next_save() const {
  if (!saves_.changed || saves_.under_way || refusal_) return std::nullopt;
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
    if (present.size() <= max_state_) return present;
    code = ErrorCode::invalid;
    throw std::runtime_error("its state would have " + std::to_string(present.size()) +
                             " bytes, and max_state is " + std::to_string(max_state_));
  } catch (const std::exception& e) {
    note(e.what());
    throw;
  } catch (...) {
    note("its state cannot be written down");
    throw;
  }
}

void DurableLife::end_turn(const State& state, SteadyTime now, Time hub_time) {
  if (!saves_.changed || saves_.under_way || refusal_ || (now < saves_.rests_until && !closed_)) return;
  PH_CHECK(!passive_);
  calls_.memory.expire(hub_time);
  auto bytes =
      std::make_shared<const Bytes>(encode_record(to_save(state), calls_.memory, reminders_.book().all(),
                                                  seen_.lives(), seen_.publishers(), ended_child_));
  saves_.changed = false;
  saves_.under_way = saves_.stored = true;
  ++saves_.revision;
  if (bytes->size() > kSmall)
    saves_.rests_until = now + std::chrono::duration_cast<SteadyTime::duration>(kRestOfAByte * bytes->size());
  saves_.last = report_save_ ? bytes : nullptr;
  reminders_.on_save();
  store_->ask(store::Save{claim_.uid, claim_.generation, saves_.revision, std::move(bytes), saves_.bookmark},
              [this, tasks = tasks_](store::Answer answer) {
                if (answer.outcome == store::Outcome::done) return tasks->run_or_post([this] { on_saved(); });
                tasks->post([this, answer = std::move(answer)] { on_refused(answer); });
              });
}

void DurableLife::on_refused(const store::Answer& answer) {
  if (mutated(Mutation::ignores_the_referee)) return on_saved();
  // A server that lagged may lack the row. A claim makes it again, unless it finds the mark of an erasure.
  if (answer.outcome == store::Outcome::erased) return ask(claim_, &DurableLife::on_claimed_again);
  saves_.under_way = false;
  refusal_ = std::make_unique<const store::Answer>(answer);
}

void DurableLife::on_claimed_again(const store::Answer& answer) {
  saves_.under_way = false;
  saves_.bookmark = answer.bookmark;
  write_crash();
  if (answer.outcome == store::Outcome::done) return change();
  refusal_ = std::make_unique<const store::Answer>(answer);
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
    release(held);
  }
  outbox_.erase(outbox_.begin(), outbox_.begin() + safe);
  write_crash();
}

void DurableLife::end_child() {
  ended_child_ = true;
  change();
}

bool DurableLife::is_last(protocol::WorkerExit exit, StopReason reason) const {
  if (refusal_) return refusal_->outcome == store::Outcome::erased;
  if (exit == protocol::WorkerExit::stopped) return reason == StopReason::user;
  return exit == protocol::WorkerExit::stop_self || (exit == protocol::WorkerExit::finished && ended_child_);
}

}  // namespace processhub::runtime
