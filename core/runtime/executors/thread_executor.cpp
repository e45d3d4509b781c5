#include "core/runtime/executors/thread_executor.hpp"

#include <sys/random.h>

#include <algorithm>
#include <condition_variable>
#include <system_error>
#include <thread>
#include <tuple>

#include "core/base/spin.hpp"
#include "core/base/thread_name.hpp"
#include "core/runtime/crash/crash_handler.hpp"
#include "core/runtime/hosts/os/linux_host_system.hpp"
#include "core/worker/transitions.hpp"
#include "core/worker/worker_turn.hpp"

namespace processhub::runtime {

namespace {

using namespace std::chrono_literals;

constexpr auto kTickBusy = 5ms;  // bounds how long a worker sits behind a handler that hogs its run queue
constexpr auto kTickIdle = 100ms;
constexpr auto kHandlersEvery = 50ms;
constexpr auto kCheckAgain = 10ms;
constexpr auto kTurnEnds = 20us;  // of a thread that has left its handler
constexpr auto kMailboxesEvery = 1s;

std::string ms_text(std::chrono::nanoseconds time) {
  return std::to_string(std::chrono::duration_cast<std::chrono::milliseconds>(time).count()) + " ms";
}

/// Wakes the thread of a dedicated worker.
class DedicatedSignal final : public ExecutorData {
 public:
  /// Null: the worker has no thread.
  static DedicatedSignal* of(const WorkerCell& cell) {
    return static_cast<DedicatedSignal*>(cell.setup().executor_data.get());
  }

  void schedule(CellPtr /*cell*/) override { raise(); }
  void raise() {
    const LockGuard lock(mutex_);
    raised_ = true;
    changed_.notify_one();
  }
  void close() override {
    const LockGuard lock(mutex_);
    closed_ = true;
    changed_.notify_one();
  }
  /// False once it is closed.
  bool wait() {
    UniqueLock lock(mutex_);
    while (!raised_ && !closed_) changed_.wait(lock);
    raised_ = false;
    return !closed_;
  }

 private:
  Mutex mutex_{};
  std::condition_variable changed_{};
  bool raised_ PH_GUARDED_BY(mutex_) = false;
  bool closed_ PH_GUARDED_BY(mutex_) = false;
};

}  // namespace

WorkerHost::WorkerHost(const HubConfig& config, WorkerEngine::Options options, WorkerEvents& events)
    : engine_(std::make_shared<WorkerEngine>(config, std::move(options), events,
                                             std::make_unique<ThreadExecutor>(config))) {
  try {
    threads().run(*engine_);
  } catch (...) {  // the system has no thread left: end those that run
    threads().shut_down();
    throw;
  }
}

ThreadExecutor::ThreadExecutor(const HubConfig& config)
    : pool_(config.pool_threads > 0 ? config.pool_threads
                                    : std::max(2U, std::thread::hardware_concurrency())),
      blocking_(config.blocking_threads),
      hosts_(config, pool_.threads(), linux_host_system(roster_)),
      lanes_(pool_.threads()) {}

void ThreadExecutor::run(WorkerEngine& engine) {
  engine_ = &engine;
  read_clocks();
  handlers_.emplace(engine_);
  for (std::uint32_t lane = 0; lane < pool_.threads(); ++lane) spawn_pool_thread(lane);
  timers_.start([this](const WorkerTimer& timer) { engine_->on_timer(timer); },
                [this](SteadyTime now) { return watch(now); });
}

// -- turns

void ThreadExecutor::schedule(CellPtr cell) {
  if (const auto& setup = cell->setup(); setup.has_thread.load(std::memory_order_acquire))
    return setup.executor_data->schedule(cell);
  if (is_busy(*cell)) return pool_.push_busy(std::move(cell));
  pool_.push(std::move(cell));
}

bool ThreadExecutor::is_busy(const WorkerCell& cell) const {
  return cell.busy.is_set() && cell.busy.lasts_at(rough_now());
}

void ThreadExecutor::schedule_all(std::span<CellPtr> cells) {
  std::size_t pooled = 0;
  for (auto& cell : cells) {
    if (cell->setup().has_thread.load(std::memory_order_acquire) || is_busy(*cell))
      schedule(std::move(cell));
    else
      cells[pooled++].swap(cell);
  }
  if (pooled > 0) pool_.push_shared(cells.first(pooled));
}

void ThreadExecutor::schedule_again(CellPtr cell, const Runner& runner) {
  if (runner.lane == Runner::kNoLane) return schedule(std::move(cell));
  pool_.push_last(pool_.run_queue(runner.lane), std::move(cell));
}

std::uint64_t ThreadExecutor::random_bits() {
  std::uint64_t bits = 0;
  const auto count = ::getrandom(&bits, sizeof bits, 0);
  PH_CHECK(count == sizeof bits);
  return bits;
}

/// A worker that keeps up with its sender would take the mailbox from it for every few messages, and each
/// time its memory would go to the other core and back.
bool ThreadExecutor::let_mail_gather(const WorkerCell& cell, const Runner& runner) {
  constexpr std::chrono::microseconds kPause{4};
  constexpr int kPauses = 4;
  constexpr std::uint32_t kEnough = 32;
  std::uint32_t waiting = 0;
  for (int pause = 0; pause < kPauses && waiting < kEnough; ++pause) {
    if (runner.lane != Runner::kNoLane && pool_.has_work_for(pool_.run_queue(runner.lane))) break;
    spin_for(kPause);
    const auto shard = engine_->table().lock(cell.serial());
    const auto before = std::exchange(waiting, cell.activity()->inbox.size());
    if (waiting == before) return false;
  }
  return true;
}

void ThreadExecutor::prepare_thread() { prepare_thread_for_crashes(); }

// -- threads. Each keeps the engine alive, and with it this executor.

void ThreadExecutor::spawn_pool_thread(std::uint32_t lane) {
  const auto owner = WorkerThread::make();
  owner->pooled.set({engine_});
  roster_.spawn([this, engine = engine_->shared_from_this(), lane, owner](ThreadRoster::Id thread) {
    WorkerThread::adopt(owner);
    run_pool_thread(lane, thread);
  });
  lanes_[lane] = {owner};
}

void ThreadExecutor::run_pool_thread(std::uint32_t lane, ThreadRoster::Id thread) {
  name_this_thread("ph-pool");
  auto& run_queue = pool_.run_queue(lane);
  const Runner runner{engine_->limits().turn_batch, &WorkerThread::current().pooled, lane, thread,
                      own_cpu_clock()};
  pool_.adopt(run_queue);
  while (auto cell = pool_.take(run_queue)) {
    if (cell->setup().dedicated && hand_to_own_thread(cell, runner)) continue;
    if (cell->setup().hosted && hosts_.schedule(cell, runner)) continue;
    if (WorkerTurn(*engine_, std::move(cell), &runner).run() == TurnEnd::given_up) return;
  }
}

/// Threads of dedicated workers are created here and not on the loop, which must not wait for the system.
/// False: it needs no thread.
bool ThreadExecutor::hand_to_own_thread(const CellPtr& cell, const Runner& runner) {
  {
    const auto shard = engine_->table().lock(cell->serial());
    if (engine_->closing() || cell->gone()) return true;
    if (auto* signal = DedicatedSignal::of(*cell)) return signal->raise(), true;
    if (cell->stopping) return false;
    cell->setup().executor_data = std::make_unique<DedicatedSignal>();
  }
  try {
    roster_.spawn([this, cell](ThreadRoster::Id thread) { run_dedicated_thread(cell, thread); });
    cell->setup().has_thread.store(true, std::memory_order_release);
    DedicatedSignal::of(*cell)->raise();
  } catch (const std::system_error& e) {
    WorkerTurn(*engine_, cell, &runner)
        .fail_start(std::string("cannot create a thread for a dedicated worker: ") + e.what());
  }
  return true;
}

void ThreadExecutor::run_dedicated_thread(const CellPtr& cell, ThreadRoster::Id thread) {
  name_this_thread("ph-dedicated");
  const Runner runner{engine_->limits().turn_batch, nullptr, Runner::kNoLane, thread, own_cpu_clock()};
  while (DedicatedSignal::of(*cell)->wait())
    if (WorkerTurn(*engine_, cell, &runner).run() != TurnEnd::again) return;
}

/// The timer thread, or shut_down() after that thread has ended.
void ThreadExecutor::abandon(const Runner& runner) {
  if (runner.others_wait != nullptr) return;  // a host's thread returns at handler_deadline
  roster_.abandon(runner.thread);
  if (runner.lane == Runner::kNoLane || engine_->closing()) return;
  const auto& owner = lanes_[runner.lane].owner;
  if (owner && &owner->pooled == runner.slot) replace_pool_thread(runner.lane);
}

/// The old thread finishes its turn, if it ever does, and then ends.
void ThreadExecutor::replace_pool_thread(std::uint32_t lane) {
  std::exchange(lanes_[lane].owner, nullptr)->replaced = true;
  ++replaced_threads_;
  if (!spawn_missing_threads())
    engine_->report(protocol::LogLevel::error, "the system has no thread to replace it");
}

/// False while the system has no thread for us; every tick tries again.
bool ThreadExecutor::spawn_missing_threads() try {
  for (std::uint32_t i = 0; i < pool_.threads(); ++i)
    if (!lanes_[i].owner) spawn_pool_thread(i);
  return true;
} catch (const std::system_error&) {
  return false;
}

/// A pause between the two readings only lowers the difference, which never falls.
void ThreadExecutor::read_clocks() {
  const auto boot = boot_now();
  const auto ahead = boot - std::chrono::ceil<Duration>(steady_now().time_since_epoch());
  engine_->observation().recent_time.store(boot, std::memory_order_relaxed);
  if (ahead > suspended_for_.load()) suspended_for_ = ahead;
}

std::chrono::steady_clock::duration ThreadExecutor::watch(SteadyTime now) {
  roster_.reap();
  spawn_missing_threads();
  if (now >= handlers_due_) {
    handlers_due_ = now + kHandlersEvery;
    read_clocks();
    find_stuck(now);
    engine_->port().call([now](WorkerEvents& events) { events.on_watch(now); });
  }
  bool busy = false;
  for (std::uint32_t i = 0; i < pool_.threads(); ++i) busy = watch_lane(i, now) || busy;
  if (now >= mailboxes_due_) {
    mailboxes_due_ = now + kMailboxesEvery;
    measure_backlogs();
    follow_wall_clock();
    profile_.expire(*engine_);
  }
  return busy ? kTickBusy : kTickIdle;
}

/// A thread cannot be ended safely, so a stuck worker keeps its thread and the run queue gets a new one.
/// True: the owner is in a worker's code.
bool ThreadExecutor::watch_lane(std::uint32_t index, SteadyTime now) {
  auto& lane = lanes_[index];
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
void ThreadExecutor::follow_wall_clock() {
  const auto lead = std::chrono::system_clock::now().time_since_epoch() - Clock::now().time_since_epoch();
  auto& least = least_wall_lead_;
  if (least && lead - *least > 1s) {
    timers_.fire_all(kStoreTimer);
    least = lead;
  }
  least = std::min(least.value_or(lead), lead);
}

void ThreadExecutor::find_stuck(SteadyTime now) {
  const auto found = handlers_->sample(WorkerThread::all(), now);
  const auto name = [this](const StuckWatch::Handler& handler) {
    const auto cell = engine_->find(handler.serial);
    return cell ? cell->describe() : "a worker that is gone";
  };
  std::vector<StuckWorker> stuck;
  for (const auto& one : found.stuck)
    if (const auto cell = engine_->find(one.serial))
      stuck.push_back({cell->id(), std::chrono::duration_cast<Duration>(one.took), one.is_inline});
  {
    const LockGuard lock(found_mutex_);
    stuck_ = std::move(stuck);
    stuck_threads_ = static_cast<std::uint32_t>(found.stuck.size());
  }
  replaced_threads_ = static_cast<std::uint32_t>(found.replaced_threads);
  for (const auto& one : found.returned)
    if (engine_->find(one.serial))
      engine_->report(protocol::LogLevel::info,
                      name(one) + " has returned from its slow handler after " + ms_text(one.took));
  for (const auto& one : found.newly_stuck) {
    engine_->counters().stuck();
    engine_->report(
        protocol::LogLevel::warn,
        name(one) + " has been in one handler for over " + ms_text(StuckWatch::kStuckAfter) +
            (one.is_inline ? " on the thread that delivered the message; inline handlers must not block"
                           : " on a pool thread; use the dedicated executor for blocking work"));
  }
}

std::vector<StuckWorker> ThreadExecutor::stuck() const {
  const LockGuard lock(found_mutex_);
  return stuck_;
}

/// A wide publication needs every shard in turn, so the loop waits while this thread holds any of them.
/// Therefore the samples are only copied under the lock.
void ThreadExecutor::measure_backlogs() {
  const auto time = now();
  std::vector<std::tuple<std::uint64_t, std::uint32_t, std::uint64_t>> samples;
  std::pair<Duration, std::uint64_t> longest;
  for (std::size_t number = 0; number < WorkerTable::kShards; ++number) {
    auto shard = engine_->table().lock(number);
    const auto surplus = shard->stock.take_surplus();
    shard->for_each_with_mail([&](const WorkerCell& cell, std::uint64_t waiting) {
      samples.emplace_back(cell.serial(), cell.handled.load(std::memory_order_relaxed), waiting);
    });
    shard.unlock();
    for (const auto& [serial, handled, waiting] : samples)
      if (const auto wait = backlog_.note(serial, handled, waiting, time); wait > longest.first)
        longest = {wait, serial};
    samples.clear();
  }
  backlog_.forget_before(time);
  std::pair<Duration, std::string> behind;
  if (const auto cell = longest.first > Duration() ? engine_->table().find(longest.second) : nullptr)
    behind = {longest.first, cell->id()};
  const LockGuard lock(found_mutex_);
  behind_ = std::move(behind);
}

WorkerLoad ThreadExecutor::load() const {
  WorkerLoad out;
  for (std::size_t number = 0; number < WorkerTable::kShards; ++number) {
    const auto shard = engine_->table().lock(number);
    out.workers += shard->cells.size();
    out.passivated += shard->passivated;
    shard->for_each_with_mail([&](const WorkerCell& cell, std::uint64_t waiting) {
      out.waiting += waiting;
      if (waiting <= out.largest) return;
      out.largest = waiting;
      out.largest_id = cell.id();
    });
  }
  out.threads = pool_.threads();
  for (const auto& thread : WorkerThread::all()) {
    const auto call = thread->pooled.get();
    if (call.engine == engine_ && call.serial != 0 && !thread->replaced) ++out.busy;
  }
  out.hosts = hosts_.list();
  out.host_deaths = hosts_.deaths();
  out.replaced = replaced_threads_.load();
  const LockGuard lock(found_mutex_);
  out.stuck = stuck_threads_;
  std::tie(out.wait, out.behind_id) = behind_;
  return out;
}

// -- the end

void ThreadExecutor::shut_down() {
  engine_->close();
  pool_.close();
  for (const auto& cell : engine_->table().all()) {
    const auto shard = engine_->table().lock(cell->serial());
    if (const auto& thread = cell->setup().executor_data) thread->close();
  }
  hosts_.close();
  timers_.stop();
  if (!roster_.join_until(Clock::now() + engine_->limits().shutdown_timeout)) leave_stuck_behind();
  while (!engine_->drop_all()) std::this_thread::sleep_for(kTurnEnds);
  blocking_.close(Clock::now() + engine_->limits().shutdown_timeout);
  pool_.clear();
  engine_->port().close();
}

/// A thread that is not in user code is on its way out. Each round leaves behind those that are.
void ThreadExecutor::leave_stuck_behind() {
  do {
    for (const auto& cell : engine_->table().all()) {
      auto shard = engine_->table().lock(cell->serial());
      if (cell->state == CellState::running)
        give_up(shard, *cell, "did not return while its hub was being destroyed");
    }
  } while (!roster_.join_until(Clock::now() + kCheckAgain));
}

}  // namespace processhub::runtime
