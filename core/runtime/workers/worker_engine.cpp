#include "core/runtime/workers/worker_engine.hpp"

#include <algorithm>
#include <system_error>

#include "core/api/make_worker.hpp"
#include "core/base/spin.hpp"
#include "core/protocol/messaging/call_numbers.hpp"
#include "core/runtime/operate/tap.hpp"
#include "core/runtime/workers/mailbox_full.hpp"
#include "core/runtime/workers/worker_turn.hpp"

namespace processhub::runtime {
namespace {

constexpr std::uint32_t kHeldUp =
    64;  // items at a worker that waits for this very thread: another one should take it
constexpr int kMaxInlineDepth = 4;  // inline handlers that deliver to inline handlers; deeper ones queue

std::uint32_t pool_size(const HubConfig& config) {
  return config.pool_threads > 0 ? config.pool_threads : std::max(2U, std::thread::hardware_concurrency());
}

constexpr int kFarBeyond = 100;  // times the limit: no scheduler's doing

constexpr std::size_t kSmallBody = 64 * 1024;

}  // namespace

WorkerEngine::Limits::Limits(const HubConfig& config)
    : max_state(config.max_state),
      mailbox_limit(std::max(1U, config.mailbox_limit)),
      mailbox_bytes(config.mailbox_bytes),
      policy(config.mailbox_policy == "block"         ? MailboxPolicy::block
             : config.mailbox_policy == "drop_oldest" ? MailboxPolicy::drop_oldest
                                                      : MailboxPolicy::reject),
      full(mailbox_full(config)),
      turn_batch(std::max(1U, config.turn_batch)),
      inline_limit(config.inline_limit),
      shutdown_timeout(config.shutdown_timeout) {}

WorkerEngine::WorkerEngine(const HubConfig& config, NodeId self, std::shared_ptr<const WorkerTypes> types,
                           WorkerEvents& events, Tap* tap, std::shared_ptr<store::Store> store,
                           std::shared_ptr<const CrashSite> crash_site)
    : self_(self),
      hub_id_(config.hub_id),
      types_(std::move(types)),
      store_(std::move(store)),
      crash_site_(std::move(crash_site)),
      limits_(config),
      port_(events),
      pool_(pool_size(config)),
      watch_{std::vector<LaneWatch>(pool_.threads()), StuckWatch(this)},
      tap_(tap) {}

// -- WorkerHost

void WorkerEngine::start(const protocol::effect::StartWorker& start) {
  loop_thread_.store(std::this_thread::get_id(), std::memory_order_relaxed);
  bool altered = false;  // by hooks that see it first
  port_.call([&](WorkerEvents& events) { altered = events.alters_starts(); });
  const CellPtr cell(new WorkerCell(setup_for(start, altered), start));
  if (start.spec->spec.kind->durable && store_)
    cell->make_durable(store_, start,
                       [engine = weak_from_this(), serial = start.serial] {
                         if (const auto alive = engine.lock()) alive->wake(serial);
                       },
                       {limits_.max_state});
  auto& shard = table_.shard(start.serial);
  {
    Lock lock(shard.mutex);
    if (closing()) return;
    if (start.state) cell->activity_from(shard.activities).first_state = start.state;
    shard.cells.emplace_hint(shard.cells.end(), start.serial, cell);
  }
  if (!altered) return first_turn(cell);
  port_.call([&](WorkerEvents& events) {
    events.on_starting(start.spec->spec,
                       [cell](Result<ChildSpec> spec) { cell->engine().begin(cell, std::move(spec)); });
  });
}

SetupPtr WorkerEngine::setup_for(const protocol::effect::StartWorker& start, bool altered) {
  const auto& kind = *start.spec->spec.kind;
  const auto* worker_class = (start.keep_state ? state_keeper() : types_->find(kind.type)).get();
  const auto make = [&] { return SetupPtr(new CellSetup(shared_from_this(), worker_class, kind)); };
  if (altered || kind.passivate_after || kind.executor == Executor::dedicated) return make();
  auto& shared = setups_[worker_class];
  if (!shared) shared = make();
  return shared;
}

/// A durable one begins when the store has given it its state.
void WorkerEngine::first_turn(const CellPtr& cell) {
  if (auto* durable = cell->durable()) return durable->claim();
  schedule(cell);
}

void WorkerEngine::wake(std::uint64_t serial) {
  auto& shard = table_.shard(serial);
  CellPtr cell;
  {
    std::lock_guard lock(shard.mutex);
    const auto known = shard.cells.find(serial);
    if (known == shard.cells.end()) return;
    cell = known->second;
    const bool unclaimed = cell->state == CellState::queued && !cell->claimed;
    if (unclaimed) cell->claimed = true;
    if (closing() || (cell->state != CellState::idle && !unclaimed))
      return;  // it looks at the end of its turn
    cell->state = CellState::queued;
  }
  schedule(std::move(cell));
}

/// Unless it was told to stop meanwhile.
void WorkerEngine::begin(const CellPtr& cell, Result<ChildSpec> altered) {
  {
    std::lock_guard lock(table_.shard(cell->serial()).mutex);
    if (cell->state != CellState::queued || cell->stopping || closing()) return;
    cell->begin_with(std::move(altered));
  }
  first_turn(cell);
}

void WorkerEngine::stop(std::uint64_t serial, StopReason reason, protocol::effect::Teardown teardown) {
  auto& shard = table_.shard(serial);
  Lock lock(shard.mutex);
  auto it = shard.cells.find(serial);
  if (it == shard.cells.end() || it->second->stopping) return;
  if (teardown != protocol::effect::Teardown::full)
    it->second->activity_from(shard.activities).teardown = teardown;
  it->second->stop_for(reason);
  shard.tell_waiting_senders();
  CellPtr cell = it->second;
  if (cell->state == CellState::running) {
    lock.unlock();
    return arm_stop_deadline(*cell);
  }
  cell->state = CellState::queued;  // if it was parked at the gate, a second entry in the queue does no harm
  lock.unlock();
  schedule(std::move(cell));
}

void WorkerEngine::set_role(const protocol::effect::SetRole& change) {
  if (const auto cell = find(change.serial))
    enqueue(cell, RoleChange{change.generation.epoch, change.role, change.tell});
}

void WorkerEngine::close_gates() {
  reschedule(gate_.close());
  release_waiting_senders();
}

void WorkerEngine::set_alive_until(Time deadline) {
  loop_thread_.store(std::this_thread::get_id(), std::memory_order_relaxed);
  reschedule(gate_.set_alive_until(deadline));
}

void WorkerEngine::note_handled(const WorkerCell& cell, const protocol::PostedMessage& message) {
  if (tap_ != nullptr && tap_->open() && !closing()) {
    const auto kind = message.topic ? "topic" : wants_answer(message) ? "call" : "cast";
    const std::string_view topic =
        message.topic ? std::string_view(message.topic->topic) : std::string_view();
    tap_->note({protocol::Hop::handled, kind, message.reply.origin, cell.id(), message.message, topic,
                message.reply.token, message.body, message.trace.get()});
  }
  if (message.trace)
    report(protocol::LogLevel::debug,
           cell.describe() + " handles " + message.message + ", trace " + message.trace->str());
}

// -- admission

bool WorkerEngine::deliver(std::uint64_t serial, protocol::PostedMessage& message, Path path,
                           EffectsLeft& left) {
  auto& shard = table_.shard(serial);
  Lock lock(shard.mutex);
  for (;;) {
    auto it = shard.cells.find(serial);
    if (it == shard.cells.end() || !admits(*it->second, path)) return false;
    if (!full(*it->second, message)) {
      admit(lock, shard, it->second, message, left);
      return true;
    }
    if (limits_.policy == MailboxPolicy::block && may_wait(*it->second, path)) {
      ++shard.waiting_for_room;
      shard.room.wait(lock);
      --shard.waiting_for_room;
      continue;
    }
    const CellPtr cell = it->second;
    if (limits_.policy == MailboxPolicy::drop_oldest) {
      MailQueue dropped;
      while (full(*cell, message)) {
        auto oldest = drop_oldest(*cell);
        if (!oldest) break;  // the running turn has it
        dropped.push_back(std::move(oldest));
      }
      admit(lock, shard, cell, message, left);
      while (auto item = dropped.pop_front())
        discard(*cell, std::get<protocol::PostedMessage>(item->work), limits_.full);
    } else {
      lock.unlock();
      discard(*cell, message, limits_.full);
    }
    return true;
  }
}

bool WorkerEngine::admits(const WorkerCell& cell, Path path) const {
  if (closing()) return false;
  if (cell.state == CellState::frozen) return false;
  return path == Path::loop || (cell.direct && !gate_.closed());
}

/// The last one may exceed the bytes; small ones have some room behind large ones.
bool WorkerEngine::full(const WorkerCell& cell, const protocol::PostedMessage& message) const {
  const auto* activity = cell.activity();
  // Without a look at what the turn writes.
  if (activity == nullptr || (!activity->large_batch && !half_full(activity->inbox))) return false;
  if (cell.messages() >= limits_.mailbox_limit) return true;
  const auto waiting = (std::uint64_t{activity->inbox.weight()} + cell.batch_weight()) * 64;
  return waiting >=
         limits_.mailbox_bytes + (message.body.size() <= kSmallBody ? limits_.mailbox_bytes / 8 : 0);
}

bool WorkerEngine::half_full(const MailQueue& queue) const {
  return queue.messages() >= limits_.mailbox_limit / 2 ||
         std::uint64_t{queue.weight()} * 64 >= limits_.mailbox_bytes / 2;
}

/// A durable worker may take nothing for as long as its store is away.
bool WorkerEngine::may_wait(const WorkerCell& cell, Path path) const {
  return path == Path::direct && cell.durable() == nullptr && turn_depth() == 0 &&
         loop_thread_.load(std::memory_order_relaxed) != std::this_thread::get_id();
}

std::unique_ptr<MailItem> WorkerEngine::drop_oldest(WorkerCell& cell) {
  if (auto item = cell.drop_oldest_of_batch()) return item;
  return cell.activity()->inbox.drop_oldest_message();
}

/// Ends with the lock released.
void WorkerEngine::admit(Lock& lock, Shard& shard, const CellPtr& cell, protocol::PostedMessage& message,
                         EffectsLeft& left) {
  auto& inbox = cell->activity_from(shard.activities).inbox;
  if (const auto* handler = inline_handler(*cell, message)) {
    if (const auto now = boot_now(); gate_.may_run(now)) {
      cell->state = CellState::running;
      WorkerTurn turn(*this, cell, nullptr);
      lock.unlock();
      if (!turn.run_inline(message, *handler, now, left)) throw LoopTenure::Revoked();
      return;
    }
  }
  inbox.push_back(shard.stock.take(message));
  for (auto taken = 1U; taken < turn_batch() && !left.empty(); ++taken, left.take()) {
    auto* next = left.next_to(cell->serial());
    if (next == nullptr || full(*cell, *next)) break;
    inbox.push_back(shard.stock.take(*next));
  }
  shard.note_mail(*cell);
  if (cell->state != CellState::idle) {
    const bool held_up = cell->state == CellState::queued && inbox.size() == kHeldUp;
    lock.unlock();
    if (held_up) pool_.rescue_own();
    return;
  }
  cell->state = CellState::queued;
  CellPtr due = cell;
  lock.unlock();
  schedule(std::move(due));
}

/// The handler to run right here, if the gate allows it.
const HandlerEntry* WorkerEngine::inline_handler(const WorkerCell& cell,
                                                 const protocol::PostedMessage& message) const {
  if (!cell.has_inline_handlers() || cell.state != CellState::idle || cell.durable() != nullptr ||
      !cell.begun.up || cell.asleep())
    return nullptr;
  if (!cell.inlines.allowed()) return nullptr;
  const auto* handler = cell.worker_class()->find(message.message);
  if (!handler || !handler->run_inline || turn_depth() >= kMaxInlineDepth) return nullptr;
  return handler;
}

void WorkerEngine::enqueue(const CellPtr& cell, InnerWork work) {
  auto& shard = table_.shard(cell->serial());
  Lock lock(shard.mutex);
  if (cell->gone() || closing()) return;
  auto item = shard.stock.take();
  std::visit([&](auto& w) { item->work = std::move(w); }, work);
  cell->activity_from(shard.activities).inbox.push_back(std::move(item));
  if (cell->state != CellState::idle) return;
  cell->state = CellState::queued;
  lock.unlock();
  schedule(cell);
}

void WorkerEngine::discard(const WorkerCell& cell, protocol::PostedMessage& message, Error why) {
  if (why.code == ErrorCode::overloaded) counters_.mailbox_full(!wants_answer(message));
  if (wants_answer(message))
    return answer_now(port_, message, protocol::truth_of(message.number, std::move(why)));
  counters_.dead_letter();
  port_.call([&](WorkerEvents& events) { events.on_dead_letter(cell.id(), message.message, why.message); });
}

void WorkerEngine::report(protocol::LogLevel level, std::string text) {
  port_.call([&](WorkerEvents& events) { events.on_report(level, std::move(text)); });
}

// -- schedule

void WorkerEngine::schedule(CellPtr cell) {
  if (cell->has_thread().load(std::memory_order_acquire)) return cell->signal()->raise();
  pool_.push(std::move(cell));
}

void WorkerEngine::reschedule(TurnGate::Cells cells) {
  for (auto& cell : cells) schedule(std::move(cell));
}

bool WorkerEngine::claim(const CellPtr& cell, const Runner& runner) {
  auto& shard = table_.shard(cell->serial());
  Lock lock(shard.mutex);
  if (cell->state != CellState::queued || closing()) return false;
  const bool stopping = cell->stopping;
  if (!gate_.lets_pass(stopping)) {
    lock.unlock();
    if (!gate_.park(cell, stopping)) schedule(cell);
    return false;
  }
  take_over(shard, *cell, runner);
  return true;
}

bool WorkerEngine::claim_for_end(const CellPtr& cell, const Runner& runner) {
  auto& shard = table_.shard(cell->serial());
  const std::lock_guard lock(shard.mutex);
  if (cell->state != CellState::queued) return false;
  take_over(shard, *cell, runner);
  return true;
}

void WorkerEngine::take_over(Shard& shard, WorkerCell& cell, const Runner& runner) const {
  cell.state = CellState::running;
  cell.activity_from(shard.activities).runner = &runner;
  load_batch(cell);
}

void WorkerEngine::load_batch(WorkerCell& cell) const {
  auto& activity = *cell.activity();
  activity.large_batch = half_full(activity.inbox);
  cell.load_batch(std::exchange(activity.inbox, {}));
}

/// A worker that keeps up with its sender would take the mailbox from it for every few messages, and each
/// time its memory goes to the other core and back.
bool WorkerEngine::let_mail_gather(const WorkerCell& cell, const Runner& runner) {
  constexpr std::chrono::microseconds kPause{4};
  constexpr int kPauses = 4;
  constexpr std::uint32_t kEnough = 32;
  std::uint32_t waiting = 0;
  for (int pause = 0; pause < kPauses && waiting < kEnough; ++pause) {
    if (runner.run_queue != nullptr && pool_.has_work_for(*runner.run_queue)) break;
    spin_for(kPause);
    const std::lock_guard lock(table_.shard(cell.serial()).mutex);
    const auto before = std::exchange(waiting, cell.activity()->inbox.size());
    if (waiting == before) return false;
  }
  return true;
}

/// Without the way through the run queue.
bool WorkerEngine::take_more(WorkerCell& cell, MailQueue& used) {
  auto& shard = table_.shard(cell.serial());
  const std::lock_guard lock(shard.mutex);
  if (cell.activity()->inbox.empty() || cell.freeze.hold) return false;
  shard.stock.put(used);
  load_batch(cell);
  shard.tell_waiting_senders();
  return true;
}

void WorkerEngine::release(const CellPtr& cell, MailQueue used) {
  auto* const durable = cell->durable();
  const bool held =
      durable != nullptr && (durable->closed() || durable->full());  // nothing before the store answers
  const bool rests = durable != nullptr && cell->freeze.how == Freeze::no && durable->rest();
  auto& shard = table_.shard(cell->serial());
  Lock lock(shard.mutex);
  auto& activity = *cell->activity();
  auto& inbox = activity.inbox;
  const Runner* runner = std::exchange(activity.runner, nullptr);
  activity.large_batch = false;
  if (runner != nullptr) inbox.prepend(cell->unload_batch());  // an inline turn has none
  shard.stock.put(used);
  shard.tell_waiting_senders();
  const bool freezes =
      cell->freeze.how != Freeze::no && (rests || cell->free_to_freeze());  // asked for since it was looked
  const bool waits = cell->freeze.hold ? cell->takes_while_held(inbox) : !inbox.empty();
  const bool more = durable != nullptr && durable->has_tasks() ? true
                    : held                                     ? false
                           : waits || cell->stopping || cell->ending() || freezes;
  cell->state = more ? CellState::queued : CellState::idle;
  if (auto* passivation = cell->passivation()) passivation->last_used = std::chrono::steady_clock::now();
  if (!more) cell->rest(shard.activities);
  lock.unlock();
  if (!more) return;
  if (runner && runner->run_queue) return pool_.push_last(*runner->run_queue, cell);
  schedule(cell);
}

void WorkerEngine::mark_up(WorkerCell& cell) {
  {
    std::lock_guard lock(table_.shard(cell.serial()).mutex);
    cell.begun.up = true;
    cell.direct = !cell.stopping;
  }
  if (cell.passivation() != nullptr) mark_awake(cell);
}

bool WorkerEngine::judge_inline(WorkerCell& cell, Duration took) {
  if (took <= limits_.inline_limit) {
    cell.inlines.ran_in_time();
    return false;
  }
  counters_.slow_inline();
  return cell.inlines.overran(took > kFarBeyond * limits_.inline_limit);
}

void WorkerEngine::announce_down(WorkerCell& cell, Ending ending,
                                 std::vector<protocol::PostedMessage> again) {
  auto left = remove(cell);
  again.insert(again.end(), std::make_move_iterator(left.begin()), std::make_move_iterator(left.end()));
  protocol::event::WorkerDown down{cell.serial(), ending.exit, std::move(ending.why), std::move(again),
                                   cell.begun.state_refused};
  down.in_retry = cell.durable() != nullptr && cell.durable()->crashed_in_retry();
  if (ending.exit == protocol::WorkerExit::displaced) {
    down.outcome = cell.durable()->refusal()->outcome;
    down.latest = cell.durable()->refusal()->generation;
  }
  port_.call([&](WorkerEvents& events) { events.on_worker_down(std::move(down)); });
}

std::vector<protocol::PostedMessage> WorkerEngine::remove(WorkerCell& cell) {
  auto& shard = table_.shard(cell.serial());
  MailQueue left;
  CellPtr keep;
  {
    std::lock_guard lock(shard.mutex);
    cell.state = CellState::gone;
    if (auto* activity = cell.activity()) {
      activity->runner = nullptr;
      left = cell.unload_batch();
      left.append(std::exchange(activity->inbox, {}));
    }
    if (auto it = shard.cells.find(cell.serial()); it != shard.cells.end()) {
      keep = std::move(it->second);
      shard.cells.erase(it);
      if (cell.asleep()) --shard.asleep;
    }
    shard.tell_waiting_senders();
  }
  return left.take_messages();
}

}  // namespace processhub::runtime
