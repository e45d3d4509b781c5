#include "core/worker/transitions.hpp"

#include <iterator>
#include <utility>

#include "processhub/message.hpp"

namespace processhub::runtime {

namespace {

/// Whether a stop with so much time left interrupts a handler of this age. A thread that does not return
/// takes another shutdown_timeout to be given up.
bool interrupts(Duration age, Duration time_left, Duration shutdown_timeout, bool holds_thread) {
  using namespace std::chrono_literals;
  return age >= shutdown_timeout || (age >= 2s && time_left <= 3s + (holds_thread ? shutdown_timeout : 0s));
}

WorkerTable::Locked lock_shard_of(const WorkerCell& cell) {
  return cell.engine().table().lock(cell.serial());
}

void load_batch(WorkerCell& cell) {
  auto& activity = *cell.activity();
  activity.large_batch = cell.engine().admission().half_full(activity.inbox);
  activity.turn.load_batch(std::exchange(activity.due(), {}));
}

void begin_running(const WorkerTable::Locked& shard, WorkerCell& cell, const Runner& runner) {
  cell.state = CellState::running;
  cell.activity_from(shard->activities).runner = &runner;
  load_batch(cell);
}

/// The batch and the mailbox behind it. The worker has no runner afterwards.
MailQueue take_all_mail(Activity& activity) {
  auto mail = activity.turn.unload_batch();
  mail.append(std::exchange(activity.overtaking, {}));
  mail.append(std::exchange(activity.inbox, {}));
  activity.runner = nullptr;
  return mail;
}

/// Shard lock. Only the newest idle timer counts.
void check_idle_at(WorkerCell& cell, SteadyTime when) {
  cell.passivation()->check_at = when;
  cell.engine().executor().arm({when, cell.serial(), kIdleCheck});
}

Duration shutdown_timeout_of(const WorkerCell& cell) {
  const auto own = cell.spec_record().spec.kind->shutdown_timeout.value_or(std::chrono::milliseconds(0));
  return own.count() > 0 ? Duration(own) : cell.engine().limits().shutdown_timeout;
}

}  // namespace

// -- a turn

bool claim_turn(const CellPtr& cell, const Runner& runner, Time& now) {
  auto& engine = cell->engine();
  auto shard = lock_shard_of(*cell);
  if (cell->state != CellState::queued || engine.closing()) return false;
  // The sender has written both on another core. They arrive while the gate reads the clock.
  prefetch(cell->activity());
  if (cell->activity() != nullptr && !cell->activity()->inbox.empty())
    prefetch(&cell->activity()->inbox.front());
  const bool stopping = cell->stopping;
  now = engine.executor().now();
  if (!engine.gate().lets_pass(stopping, now)) {
    shard.unlock();
    if (!engine.gate().park(cell, stopping)) engine.executor().schedule(cell);
    return false;
  }
  begin_running(shard, *cell, runner);
  return true;
}

bool claim_turn_to_end(WorkerCell& cell, const Runner& runner) {
  const auto shard = lock_shard_of(cell);
  if (cell.state != CellState::queued) return false;
  begin_running(shard, cell, runner);
  return true;
}

bool take_more_mail(WorkerCell& cell, MailQueue& used) {
  const auto shard = lock_shard_of(cell);
  // A cancelled freeze ends the hold, and the batch may still have the messages that were held back.
  if (cell.activity()->due().empty() || cell.freeze.hold || cell.turn().messages() > 0) return false;
  shard->stock.put(used);
  load_batch(cell);
  shard->wake_waiting_senders();
  return true;
}

void release_turn(const CellPtr& cell, MailQueue used) {
  auto& executor = cell->engine().executor();
  auto* const durable = cell->durable();
  const bool awaits_store = durable != nullptr && (durable->closed() || durable->full());
  const bool rests = durable != nullptr && cell->freeze.how == Freeze::no && durable->rest();
  auto shard = lock_shard_of(*cell);
  PH_CHECK(cell->state == CellState::running);
  auto& activity = *cell->activity();
  auto& mail = activity.due();
  const Runner* runner = std::exchange(activity.runner, nullptr);
  activity.large_batch = false;
  if (runner != nullptr) mail.prepend(activity.turn.unload_batch());  // an inline turn has none
  shard->stock.put(used);
  shard->wake_waiting_senders();
  // The order or the question may have come since the turn checked.
  const bool freezes = cell->freeze.how != Freeze::no && (rests || cell->free_to_freeze());
  const bool is_asked = cell->freeze.question.load(std::memory_order_relaxed) == MoveQuestion::now;
  const bool has_mail = cell->freeze.hold ? cell->takes_while_held() : !mail.empty();
  const bool is_due =
      (durable != nullptr && durable->has_tasks()) || !activity.inspectors.empty() ||
      (!awaits_store && (has_mail || cell->stopping || cell->ending() != nullptr || freezes || is_asked));
  cell->state = is_due ? CellState::queued : CellState::idle;
  if (auto* passivation = cell->passivation()) passivation->last_used = executor.steady_now();
  if (!is_due) return cell->rest(shard->activities);
  shard.unlock();
  if (runner != nullptr) return executor.schedule_again(cell, *runner);
  executor.schedule(cell);
}

bool awaits_host(const CellPtr& cell) {
  if (!cell->setup().hosted || cell->constructed() || cell->setup().executor_data->admits_object(cell))
    return false;
  auto shard = lock_shard_of(*cell);
  PH_CHECK(cell->state == CellState::running);
  auto& activity = *cell->activity();
  activity.runner = nullptr;
  activity.large_batch = false;
  activity.due().prepend(activity.turn.unload_batch());
  cell->state = CellState::queued;
  if (cell->stopping) cell->engine().queue(shard, cell);
  return true;
}

// -- exclusive handlers

void begin_exclusive(WorkerCell& cell) {
  const auto now = cell.setup().entity ? cell.engine().executor().now() : Time();
  const auto shard = lock_shard_of(cell);
  if (cell.gone()) return;  // its thread was given up
  auto& activity = *cell.activity();
  PH_CHECK(cell.state == CellState::running && !activity.is_exclusive());
  activity.inbox.prepend(activity.turn.unload_batch());
  activity.overtaking = activity.inbox.take_overtaking();
  activity.exclusive = true;
  activity.exclusive_since = now;
}

void end_exclusive(const CellPtr& cell) {
  auto shard = lock_shard_of(*cell);
  if (cell->gone() || cell->engine().closing()) return;
  auto& activity = *cell->activity();
  activity.exclusive = false;
  activity.inbox.prepend(std::exchange(activity.overtaking, {}));
  if (cell->state == CellState::idle) cell->engine().queue(shard, cell);
}

std::unique_ptr<MailItem> take_held_call(WorkerCell& cell, const std::function<bool(const Trace&)>& wanted) {
  const auto shard = lock_shard_of(cell);
  auto call = cell.activity()->inbox.pop_message_if([&](const protocol::PostedMessage& message) {
    return message.trace && wants_answer(message) && wanted(*message.trace);
  });
  shard->wake_waiting_senders();
  return call;
}

// -- start and move

void mark_up(WorkerCell& cell) {
  {
    const auto shard = lock_shard_of(cell);
    PH_CHECK(!cell.begun.up && !cell.begun.only_prepared);
    cell.begun.up = true;
    cell.direct = !cell.stopping;
  }
  if (cell.passivation() != nullptr) mark_activated(cell);
  const auto may_defer = cell.worker_class()->may_defer_moves;
  cell.engine().notify(protocol::event::WorkerUp{
      cell.serial(), may_defer != nullptr && cell.constructed() && may_defer(cell.worker())});
}

bool park_prepared(WorkerCell& cell) {
  {
    const auto shard = lock_shard_of(cell);
    if (cell.stopping) return false;
    cell.state = CellState::frozen;
    cell.activity()->inbox = take_all_mail(*cell.activity());
  }
  cell.engine().notify(protocol::event::WorkerPrepared{cell.serial()});
  return true;
}

bool begin_saving(WorkerCell& cell) {
  const auto shard = lock_shard_of(cell);
  cell.activity()->saving = true;
  return cell.freeze.how == Freeze::with_state;
}

/// Items that are no messages stay: they count again if the worker is resumed.
bool answer_freeze(WorkerCell& cell, protocol::event::WorkerFrozen frozen) {
  const bool is_frozen = frozen.frozen;
  frozen.has_sent = cell.has_sent();
  {
    const auto shard = lock_shard_of(cell);
    PH_CHECK(cell.state == CellState::running);
    auto& activity = *cell.activity();
    activity.saving = false;
    cell.freeze.hold = false;
    if (cell.freeze.how.exchange(Freeze::no) == Freeze::no || cell.stopping) return false;  // cancelled
    if (is_frozen) {
      auto waiting = take_all_mail(activity);
      PH_CHECK_COSTLY(waiting.counts_are_right());
      while (auto item = waiting.pop_front()) {
        if (auto* message = std::get_if<protocol::PostedMessage>(&item->work))
          frozen.leftovers.push_back(std::move(*message));
        else
          activity.inbox.push_back(std::move(item));
      }
      cell.state = CellState::frozen;
      shard->wake_waiting_senders();
    }
  }
  cell.engine().notify(std::move(frozen));
  return is_frozen;
}

// -- inspection

bool add_inspector(const CellPtr& cell, Inspector inspector) {
  constexpr std::size_t kMostInspectors = 16;  // they pile up at a handler that does not return
  auto shard = lock_shard_of(*cell);
  if (!cell->begun.up || cell->stopping || cell->gone() || cell->state == CellState::frozen ||
      cell->engine().closing())
    return false;
  auto& activity = cell->activity_from(shard->activities);
  if (activity.inspectors.size() >= kMostInspectors) return false;
  activity.inspectors.push_back(std::move(inspector));
  activity.turn.is_inspected = true;
  if (cell->state == CellState::idle) cell->engine().queue(shard, cell);
  return true;
}

std::vector<Inspector> take_inspectors(WorkerCell& cell) {
  const auto shard = lock_shard_of(cell);
  cell.turn().is_inspected = false;
  return std::exchange(cell.activity()->inspectors, {});
}

// -- passivation

void check_idle(const CellPtr& cell, SteadyTime due) {
  auto shard = lock_shard_of(*cell);
  auto& passivation = *cell->passivation();
  if (cell->gone() || passivation.passivated || passivation.check_at != due) return;
  const auto now = cell->engine().executor().steady_now();
  const auto idle_enough = passivation.last_used + passivation.after;
  // In any case: it may have a reason to stay active.
  check_idle_at(*cell, idle_enough <= now ? now + passivation.after : idle_enough);
  if (idle_enough > now || cell->state != CellState::idle) return;
  passivation.due = true;
  cell->engine().queue(shard, cell);
}

/// An entity that has only just started may not have got its first message yet.
void evict_idle(WorkerEngine& engine, const protocol::effect::EvictIdle& order) {
  const auto started_by = engine.executor().steady_now() - std::chrono::milliseconds(100);
  std::vector<std::pair<SteadyTime, std::uint64_t>> idle;
  for (const auto serial : order.serials) {
    const auto shard = engine.table().lock(serial);
    const auto* found = shard->find(serial);
    if (found == nullptr || (*found)->state != CellState::idle || (*found)->passivation() == nullptr)
      continue;
    const auto used = (*found)->passivation()->last_used;
    if ((*found)->handled != 0 || used <= started_by) idle.emplace_back(used, serial);
  }
  std::ranges::sort(idle);
  idle.resize(std::min(idle.size(), order.count));
  for (const auto& [used, serial] : idle) {
    auto shard = engine.table().lock(serial);
    const auto* found = shard->find(serial);
    if (found == nullptr || (*found)->state != CellState::idle) continue;
    (*found)->passivation()->due = true;
    engine.queue(shard, *found);
  }
}

bool take_passivation_order(WorkerCell& cell) {
  if (cell.passivation() == nullptr) return false;
  const auto shard = lock_shard_of(cell);
  return std::exchange(cell.passivation()->due, false) && cell.activity()->inbox.empty();
}

void mark_passivated(WorkerCell& cell) {
  const auto shard = lock_shard_of(cell);
  PH_CHECK(!cell.constructed());
  if (!std::exchange(cell.passivation()->passivated, true) && !cell.gone()) ++shard->passivated;
}

void mark_activated(WorkerCell& cell) {
  const auto now = cell.engine().executor().steady_now();
  const auto shard = lock_shard_of(cell);
  if (std::exchange(cell.passivation()->passivated, false) && !cell.gone()) --shard->passivated;
  cell.passivation()->last_used = now;
  check_idle_at(cell, now + cell.passivation()->after);
}

// -- the end

void arm_stop_deadline(WorkerCell& cell) {
  auto& executor = cell.engine().executor();
  const auto deadline = executor.steady_now() + shutdown_timeout_of(cell);
  {
    const auto shard = lock_shard_of(cell);
    if (cell.gone()) return;
    cell.activity_from(shard->activities).stop_deadline = deadline;
  }
  executor.arm({deadline, cell.serial(), kStopCheck});
}

namespace {

/// Its next activation would have to wait for the store, too, and would not send what this one owes. Shard
/// lock.
bool outwaits_store(WorkerCell& cell) {
  if (cell.stopping)
    return cell.stop_reason == StopReason::restart && !cell.activity()->is_stopped_twice &&
           cell.durable()->owes_output();
  const bool has_crashed = cell.ending() != nullptr && cell.ending()->exit == protocol::WorkerExit::crashed;
  return has_crashed || cell.durable()->owes_output();
}

}  // namespace

void check_stop_deadline(const CellPtr& cell) {
  constexpr std::chrono::milliseconds kCheckAgain{10};
  auto& engine = cell->engine();
  const auto now = engine.executor().steady_now();
  auto shard = lock_shard_of(*cell);
  // on_stop may have begun since, with a deadline of its own.
  if (cell->gone() || now < cell->activity()->stop_deadline) return;
  auto* const durable = cell->durable();
  const bool idle = cell->state == CellState::idle;
  if (durable != nullptr && (idle || (cell->state == CellState::queued && durable->closed()))) {
    if (outwaits_store(*cell)) {
      shard.unlock();
      return arm_stop_deadline(*cell);
    }
    durable->give_up();
    if (idle) engine.queue(shard, cell);
    return;
  }
  if (cell->state != CellState::running) return;
  const auto limit = std::chrono::duration_cast<std::chrono::milliseconds>(shutdown_timeout_of(*cell));
  // Messages that were sent ahead could not go to the next activation, so the stop waits for the handler.
  const bool may_give_up = !cell->setup().has_sent_ahead || cell->stop_reason == StopReason::user;
  if (may_give_up && give_up(shard, *cell, "did not stop within " + std::to_string(limit.count()) + " ms"))
    return;
  shard.unlock();
  engine.executor().arm(
      {now + kCheckAgain, cell->serial(), kStopCheck});  // it is between two pieces of user code
}

void watch_stop(const WorkerCell& cell) {
  auto& executor = cell.engine().executor();
  executor.arm({executor.steady_now() + std::chrono::milliseconds(500), cell.serial(), kStopWaits});
}

/// The activation ends, and the next one gets the stop first. The messages before it must not begin a new
/// entity.
void check_waiting_stop(const CellPtr& cell) {
  auto& engine = cell->engine();
  const auto now = engine.executor().now();
  Time deadline{};
  const auto is_awaited = [&](const protocol::PostedMessage& one) {
    return is_stop(one) && (deadline = one.until) > now;
  };
  auto shard = lock_shard_of(*cell);
  auto* const activity = cell->activity();
  if (cell->gone() || cell->stopping || activity == nullptr || activity->is_interrupted ||
      !activity->inbox.has_message(is_awaited))
    return;
  const auto running = activity->turn.running();
  const bool holds_thread = running.place.name != nullptr;
  const auto since = activity->is_exclusive() ? activity->exclusive_since
                     : holds_thread           ? running.since
                                              : now;
  if (!interrupts(now - since, deadline - now, shutdown_timeout_of(*cell), holds_thread))
    return watch_stop(*cell);
  MailQueue earlier;
  while (auto item = activity->turn.drop_oldest_message()) earlier.push_back(std::move(item));
  auto& stop = activity->urgent_stop;
  while (!is_awaited(std::get<protocol::PostedMessage>((stop = activity->inbox.drop_oldest_message())->work)))
    earlier.push_back(std::move(stop));
  if (auto* durable = cell->durable())
    std::get<protocol::PostedMessage>(stop->work).body = encode(durable->open_message());
  activity->is_interrupted = true;
  shard.unlock();
  for (auto& message : earlier.take_messages())
    engine.discard(cell->id(), message,
                   {ErrorCode::stopped, "the entity '" + cell->id() + "' was stopped", true});
  engine.report(protocol::LogLevel::warn,
                cell->describe() + ": a stop interrupts a handler that has not ended");
  engine.stop(cell->serial(), StopReason::restart);
}

bool give_up(WorkerTable::Locked& shard, WorkerCell& cell, const std::string& why) {
  PH_CHECK(cell.state == CellState::running);
  auto& engine = cell.engine();
  // Copied: once it is given up, the thread may come back and end. Only that thread may touch `spare_reply`.
  std::optional<Runner> runner;
  if (const auto* own = cell.activity()->runner)
    runner = {.slot = own->slot, .lane = own->lane, .thread = own->thread, .others_wait = own->others_wait};
  if (!cell.give_up()) return false;
  shard.unlock();
  if (runner) engine.executor().abandon(*runner);
  engine.counters().stuck();
  protocol::event::WorkerDown down{cell.serial(), cell.activity()->exit_if_given_up, why, remove_cell(cell)};
  cell.fail_open_calls({ErrorCode::unknown, cell.describe() + " " + why, cell.activity()->is_interrupted});
  const auto* rest = cell.setup().hosted
                         ? "; its host stays busy until it returns, at most for handler_deadline"
                     : runner ? "; its thread is left behind"
                              : "";
  engine.report(protocol::LogLevel::error, cell.describe() + " " + why + rest);
  engine.notify(std::move(down));
  return true;
}

std::vector<protocol::PostedMessage> remove_cell(WorkerCell& cell) {
  std::vector<protocol::PostedMessage> undone;
  MailQueue left;
  CellPtr last_owner;  // released outside the lock
  std::vector<Inspector> inspectors;
  {
    const auto shard = lock_shard_of(cell);
    cell.state = CellState::gone;
    if (auto* activity = cell.activity()) {
      undone.swap(activity->undone);
      if (activity->urgent_stop) left.push_back(std::move(activity->urgent_stop));
      left.append(take_all_mail(*activity));
      inspectors.swap(activity->inspectors);
    }
    if (const auto found = shard->cells.find(cell.serial()); found != shard->cells.end()) {
      last_owner = std::move(found->second);
      shard->cells.erase(found);
      if (cell.passivated()) --shard->passivated;
      PH_CHECK(shard->passivated <= shard->cells.size());
    }
    shard->wake_waiting_senders();
  }
  cell.engine().concerns().clear(cell.serial());
  for (const auto& inspector : inspectors) inspector(nullptr);
  auto messages = left.take_messages();
  messages.insert(messages.begin(), std::make_move_iterator(undone.begin()),
                  std::make_move_iterator(undone.end()));
  return messages;
}

void announce_down(WorkerCell& cell, Ending ending) {
  PH_CHECK(!cell.constructed());
  protocol::event::WorkerDown down{cell.serial(), ending.exit, std::move(ending.why), remove_cell(cell),
                                   cell.begun.state_refused};
  down.state = std::move(ending.state);
  down.has_thrown = ending.has_thrown;
  down.has_sent = cell.has_sent();
  if (const auto& loss = cell.setup().host_loss) {
    down.is_uncounted = !loss->counts;
    down.is_bystander = !loss->is_suspect;
    // A durable child keeps its record anyway, and must not be given up because its host died while it
    // loaded.
    down.state_refused = down.state_refused && loss->is_suspect && cell.durable() == nullptr;
  }
  const auto* durable = cell.durable();
  if (durable != nullptr) durable->describe_end(down);
  down.undone = down.undone || ending.is_routine;
  down.made_no_progress = cell.setup().entity && cell.begun.up && !cell.stopping && !ending.is_routine &&
                          !down.is_bystander && ending.exit != protocol::WorkerExit::displaced &&
                          (durable != nullptr ? !durable->has_made_progress() : cell.handled == 0);
  cell.engine().notify(std::move(down));
}

}  // namespace processhub::runtime
