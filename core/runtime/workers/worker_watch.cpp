// The threads of a WorkerEngine: running them, watching them, giving up on those that do not return, and the
// end of it all.
#include <algorithm>
#include <string>
#include <system_error>
#include <tuple>

#include "core/base/clock.hpp"
#include "core/runtime/workers/replaced_threads.hpp"
#include "core/runtime/workers/worker_engine.hpp"
#include "core/runtime/workers/worker_turn.hpp"

namespace processhub::runtime {
namespace {

using namespace std::chrono_literals;
using Clock = WorkerTimers::Clock;

constexpr auto kTickBusy = 5ms;  // bounds how long a worker sits behind a handler that hogs its run queue
constexpr auto kTickIdle = 100ms;
constexpr auto kHandlersEvery = 50ms;
constexpr auto kCheckAgain = 10ms;
constexpr auto kTurnEnds = 20us;  // of a thread that has left its handler
constexpr auto kMailboxesEvery = 1s;

std::string ms_text(std::chrono::nanoseconds time) {
  return std::to_string(std::chrono::duration_cast<std::chrono::milliseconds>(time).count()) + " ms";
}

std::chrono::microseconds stop_time(const WorkerCell& cell, std::chrono::microseconds otherwise) {
  return cell.shutdown_timeout().count() > 0 ? cell.shutdown_timeout() : otherwise;
}

}  // namespace

void WorkerEngine::run() {
  for (std::uint32_t run_queue = 0; run_queue < pool_.threads(); ++run_queue) spawn_pool_thread(run_queue);
  timers_.start([this](const WorkerTimers::Entry& entry) { on_due(entry); },
                [this](Clock::time_point now) { return watch(now); });
}

void WorkerEngine::spawn_pool_thread(std::uint32_t run_queue) {
  const auto owner = WorkerThread::make();
  owner->pooled.set({this});
  roster_.spawn([self = shared_from_this(), run_queue, owner](ThreadRoster::Id thread) {
    WorkerThread::adopt(owner);
    self->run_pool_thread(run_queue, thread);
  });
  watch_.lanes[run_queue] = {owner};
}

void WorkerEngine::run_pool_thread(std::uint32_t index, ThreadRoster::Id thread) {
  auto& run_queue = pool_.run_queue(index);
  const Runner runner{&run_queue, thread, &WorkerThread::current().pooled};
  pool_.adopt(run_queue);
  while (auto cell = pool_.take(run_queue)) {
    if (cell->dedicated() && hand_to_own_thread(cell, runner)) continue;
    if (WorkerTurn(*this, std::move(cell), &runner).run() == TurnEnd::given_up) return;
  }
}

/// Threads of dedicated workers are made here and not on the loop, which must not wait for the system. False:
/// no thread needed.
bool WorkerEngine::hand_to_own_thread(const CellPtr& cell, const Runner& runner) {
  {
    std::lock_guard lock(table_.shard(cell->serial()).mutex);
    if (closing() || cell->gone()) return true;
    if (cell->signal() == nullptr) {
      if (cell->stopping) return false;
      cell->make_signal();
    } else {
      cell->signal()->raise();
      return true;
    }
  }
  try {
    roster_.spawn([self = shared_from_this(), cell](ThreadRoster::Id thread) {
      self->run_dedicated_thread(cell, thread);
    });
    cell->has_thread().store(true, std::memory_order_release);
    cell->signal()->raise();
  } catch (const std::system_error& e) {
    WorkerTurn(*this, cell, &runner).fail_start(std::string("no thread for a dedicated worker: ") + e.what());
  }
  return true;
}

void WorkerEngine::run_dedicated_thread(const CellPtr& cell, ThreadRoster::Id thread) {
  const Runner runner{nullptr, thread};
  while (cell->signal()->wait()) {
    if (WorkerTurn(*this, cell, &runner).run() != TurnEnd::again) return;
  }
}

// -- the timer thread

void WorkerEngine::on_due(const WorkerTimers::Entry& entry) {
  if (entry.id == kStopCheck) return check_stop(entry.serial);
  if (entry.id == kIdleCheck) return check_idle(entry);
  if (auto cell = table_.find(entry.serial)) enqueue(cell, TimerFired{entry.id});
}

void WorkerEngine::arm_stop_deadline(WorkerCell& cell) {
  const auto deadline = Clock::now() + stop_time(cell, limits_.shutdown_timeout);
  {
    auto& shard = table_.shard(cell.serial());
    const std::lock_guard lock(shard.mutex);
    if (cell.gone()) return;
    cell.activity_from(shard.activities).stop_deadline = deadline;
  }
  timers_.arm({deadline, cell.serial(), kStopCheck});
}

void WorkerEngine::check_stop(std::uint64_t serial) {
  auto& shard = table_.shard(serial);
  Lock lock(shard.mutex);
  auto it = shard.cells.find(serial);
  if (it == shard.cells.end()) return;
  const CellPtr cell = it->second;
  // on_stop may have begun since, with a deadline of its own.
  if (Clock::now() < cell->activity()->stop_deadline) return;
  const bool idle = cell->state == CellState::idle;
  if (cell->durable() != nullptr &&
      (idle || (cell->state == CellState::queued && cell->durable()->closed()))) {
    // It waits for the store.
    if (!cell->stopping && cell->ending() != nullptr &&
        cell->ending()->exit == protocol::WorkerExit::crashed) {
      lock.unlock();
      return arm_stop_deadline(*cell);  // and so would its next life
    }
    cell->durable()->give_up();
    if (!idle) return;
    cell->state = CellState::queued;
    lock.unlock();
    return schedule(cell);
  }
  if (cell->state != CellState::running) return;
  const auto why = "did not stop within " + ms_text(stop_time(*cell, limits_.shutdown_timeout));
  if (give_up(lock, cell, why)) return;
  lock.unlock();
  // It is just between two pieces of user code.
  timers_.arm({Clock::now() + kCheckAgain, serial, kStopCheck});
}

/// Ends the life of a worker whose thread does not return from the user's code; false if it is not there.
/// Releases the lock if so.
bool WorkerEngine::give_up(Lock& lock, const CellPtr& cell, const std::string& why) {
  const bool guest = cell->activity()->runner == nullptr;
  // Copied: once given up, the thread may come back and end.
  const Runner runner = guest ? Runner{} : *cell->activity()->runner;
  if (!cell->give_up()) return false;
  lock.unlock();
  if (!guest) roster_.abandon(runner.thread);
  announce_given_up(*cell, why, guest);
  if (!runner.run_queue || closing()) return true;
  for (std::uint32_t i = 0; i < pool_.threads(); ++i) {
    const auto& owner = watch_.lanes[i].owner;
    if (owner && &owner->pooled == runner.slot) replace_pool_thread(i);
  }
  return true;
}

/// The old thread finishes its turn, if it ever does, and then ends.
void WorkerEngine::replace_pool_thread(std::uint32_t run_queue) {
  std::exchange(watch_.lanes[run_queue].owner, nullptr)->replaced = true;
  ++replaced_threads_;
  if (!spawn_missing_threads()) report(protocol::LogLevel::error, "the system has no thread to replace it");
}

/// False while the system has no thread for us; every tick tries again.
bool WorkerEngine::spawn_missing_threads() try {
  for (std::uint32_t i = 0; i < pool_.threads(); ++i)
    if (!watch_.lanes[i].owner) spawn_pool_thread(i);
  return true;
} catch (const std::system_error&) {
  return false;
}

void WorkerEngine::announce_given_up(WorkerCell& cell, const std::string& why, bool guest) {
  counters_.stuck();
  protocol::event::WorkerDown down{cell.serial(), protocol::WorkerExit::stopped, why, remove(cell)};
  for (const auto& answer : cell.take_open_answers())
    answer->finish({ErrorCode::unknown, cell.describe() + " " + why});
  report(protocol::LogLevel::error,
         cell.describe() + " " + why + (guest ? "" : "; its thread is left behind"));
  port_.call([&](WorkerEvents& events) { events.on_worker_down(std::move(down)); });
}

Clock::duration WorkerEngine::watch(Clock::time_point now) {
  roster_.reap();
  spawn_missing_threads();
  if (now >= watch_.handlers_due) {
    watch_.handlers_due = now + kHandlersEvery;
    find_stuck(now);
    port().call([now](WorkerEvents& events) { events.on_watch(now); });
  }
  bool busy = false;
  for (std::uint32_t i = 0; i < pool_.threads(); ++i) busy = watch_lane(i, now) || busy;
  if (now >= watch_.mailboxes_due) {
    watch_.mailboxes_due = now + kMailboxesEvery;
    look_at_mailboxes();
    follow_wall_clock();
  }
  return busy ? kTickBusy : kTickIdle;
}

void WorkerEngine::look_at_mailboxes() {
  const auto now = boot_now();
  std::pair<Duration, std::string> behind;
  for (auto& shard : table_.shards()) {
    MailQueue surplus;
    std::lock_guard lock(shard.mutex);
    surplus = shard.stock.take_surplus();
    shard.for_each_with_mail([&](const WorkerCell& cell, std::uint64_t waiting) {
      const auto wait =
          watch_.backlog.note(cell.serial(), cell.handled.load(std::memory_order_relaxed), waiting, now);
      if (wait > behind.first) behind = {wait, cell.id()};
    });
  }
  watch_.backlog.forget_before(now);
  std::lock_guard lock(found_mutex_);
  behind_ = std::move(behind);
}

/// A thread cannot be ended safely, so a stuck worker keeps its thread and the run queue gets a new one.
/// True: the owner is in a worker's code.
bool WorkerEngine::watch_lane(std::uint32_t index, Clock::time_point now) {
  auto& lane = watch_.lanes[index];
  const auto call = lane.owner ? lane.owner->pooled.get() : WorkerThread::Call();
  if (std::exchange(lane.call, call) != call) lane.since = now;
  if (lane.owner && (call.serial == 0 || lane.since == now)) return call.serial != 0;
  pool_.rescue(pool_.run_queue(index));
  if (lane.owner && now - lane.since >= StuckWatch::kStuckAfter && replaced_threads_ < kMostReplacedThreads)
    replace_pool_thread(index);
  return true;
}

/// Reminders are due by the wall clock, and their timers run on the steady one. A timer that fires too early
/// is armed again.
void WorkerEngine::follow_wall_clock() {
  const auto lead = std::chrono::system_clock::now().time_since_epoch() - Clock::now().time_since_epoch();
  auto& least = watch_.least_wall_lead;
  if (least && lead - *least > 1s) {
    timers_.fire_all(kStoreTimer);
    least = lead;
  }
  least = std::min(least.value_or(lead), lead);
}

void WorkerEngine::find_stuck(Clock::time_point now) {
  const auto found = watch_.handlers.sample(WorkerThread::all(), now);
  const auto name = [this](const StuckWatch::Handler& handler) {
    const auto cell = table_.find(handler.serial);
    return cell ? cell->describe() : "a worker that is gone";
  };
  std::vector<WorkerHost::Stuck> stuck;
  for (const auto& one : found.stuck)
    if (const auto cell = table_.find(one.serial))
      stuck.push_back({cell->id(), std::chrono::duration_cast<Duration>(one.took), one.is_inline});
  {
    const std::lock_guard lock(found_mutex_);
    stuck_ = std::move(stuck);
    stuck_threads_ = static_cast<std::uint32_t>(found.stuck.size());
  }
  replaced_threads_ = static_cast<std::uint32_t>(found.replaced_threads);
  for (const auto& one : found.returned)
    if (table_.find(one.serial))
      report(protocol::LogLevel::info, name(one) + " is out of that handler after " + ms_text(one.took));
  for (const auto& one : found.newly_stuck) {
    counters_.stuck();
    report(protocol::LogLevel::warn,
           name(one) + " has been in one handler for over " + ms_text(StuckWatch::kStuckAfter) +
               (one.is_inline ? " on the thread that delivered the message; inline handlers must not block"
                              : " on a pool thread; use the dedicated executor for blocking work"));
  }
}

std::vector<WorkerHost::Stuck> WorkerEngine::stuck() const {
  const std::lock_guard lock(found_mutex_);
  return stuck_;
}

WorkerHost::Load WorkerEngine::load() {
  WorkerHost::Load out;
  for (auto& shard : table_.shards()) {
    std::lock_guard lock(shard.mutex);
    out.workers += shard.cells.size();
    out.passivated += shard.asleep;
    shard.for_each_with_mail([&](const WorkerCell& cell, std::uint64_t waiting) {
      out.waiting += waiting;
      if (waiting <= out.largest) return;
      out.largest = waiting;
      out.largest_id = cell.id();
    });
  }
  out.threads = pool_.threads();
  for (const auto& thread : WorkerThread::all()) {
    const auto call = thread->pooled.get();
    if (call.engine == this && call.serial != 0 && !thread->replaced) ++out.busy;
  }
  out.replaced = replaced_threads_.load();
  std::lock_guard lock(found_mutex_);
  out.stuck = stuck_threads_;
  std::tie(out.wait, out.behind_id) = behind_;
  return out;
}

// -- the end

void WorkerEngine::release_waiting_senders() {
  for (auto& shard : table_.shards()) {
    std::lock_guard lock(shard.mutex);
    shard.tell_waiting_senders();
  }
}

void WorkerEngine::shut_down() {
  closing_.store(true);
  pool_.close();
  for (const auto& cell : table_.all()) {
    std::lock_guard lock(table_.shard(cell->serial()).mutex);
    if (auto* signal = cell->signal()) signal->close();
  }
  release_waiting_senders();
  timers_.stop();
  if (!roster_.join_until(Clock::now() + limits_.shutdown_timeout)) leave_stuck_behind();
  drop_everything();
  port_.close();
}

/// A thread that is not in the user's code is on its way out; each round leaves behind those that are.
void WorkerEngine::leave_stuck_behind() {
  do {
    for (const auto& cell : table_.all()) {
      Lock lock(table_.shard(cell->serial()).mutex);
      if (cell->state == CellState::running)
        give_up(lock, cell, "did not return while its hub was being destroyed");
    }
  } while (!roster_.join_until(Clock::now() + kCheckAgain));
}

/// No thread of ours runs any more, except those left behind; they may still deliver to inline handlers.
void WorkerEngine::drop_everything() {
  for (const auto& cell : table_.all()) drop(cell);
  pool_.clear();
  gate_.clear();
  setups_.clear();  // they own this engine
}

void WorkerEngine::drop(const CellPtr& cell) {
  for (;;) {
    Lock lock(table_.shard(cell->serial()).mutex);
    if (cell->gone() ||
        (cell->state == CellState::running && give_up(lock, cell, "was still running an inline handler")))
      return;
    if (cell->state != CellState::running) break;
    lock.unlock();
    std::this_thread::sleep_for(kTurnEnds);
  }
  const Error stopped{ErrorCode::stopped, "the hub stopped"};
  for (auto& message : remove(*cell)) discard(*cell, message, stopped);
  for (const auto& answer : cell->take_open_answers())
    answer->finish({ErrorCode::unknown, "the hub stopped before the handler had answered"});
  cell->destroy();
}

}  // namespace processhub::runtime
