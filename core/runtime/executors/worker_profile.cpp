#include "core/runtime/executors/worker_profile.hpp"

#include <pthread.h>

#include <limits>

#include "core/runtime/hosts/host_pool.hpp"
#include "core/worker/transitions.hpp"

namespace processhub::runtime {

namespace {

/// Zero if its thread or process has ended.
std::chrono::nanoseconds cpu_time(clockid_t clock) {
  timespec time{};
  ::clock_gettime(clock, &time);
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

clockid_t clock_of_turn(const WorkerCell& cell, clockid_t thread) {
  const auto& setup = cell.setup();
  const auto host = setup.hosted && setup.has_thread ? HostSeat::host_of(cell).pid() : 0;
  clockid_t clock{};
  return host != 0 && ::clock_getcpuclockid(host, &clock) == 0 ? clock : thread;
}

}  // namespace

clockid_t own_cpu_clock() {
  clockid_t clock = CLOCK_THREAD_CPUTIME_ID;
  ::pthread_getcpuclockid(::pthread_self(), &clock);
  return clock;
}

WorkerProfile::Usage& WorkerProfile::usage_of(const WorkerCell& cell) {
  const auto [at, is_new] = usage_.try_emplace(cell.serial());
  if (is_new) at->second = {cell.id(), cell.spec_record().spec.kind->type};
  return at->second;
}

void WorkerProfile::count(std::uint64_t serial, OpenTurn& turn) {
  const auto now = cpu_time(turn.clock);
  if (now > turn.counted) usage_.at(serial).cpu += now - std::exchange(turn.counted, now);
}

void WorkerProfile::begin_turn(const WorkerCell& cell, clockid_t thread) {
  const auto clock = clock_of_turn(cell, thread);
  const auto now = cpu_time(clock);
  const LockGuard lock(mutex_);
  if (began_ == Time()) return;
  usage_of(cell);
  open_.try_emplace({cell.serial(), thread}, OpenTurn{clock, now});
}

void WorkerProfile::end_turn(const WorkerCell& cell, clockid_t thread, std::uint32_t messages) {
  const LockGuard lock(mutex_);
  auto turn = open_.extract({cell.serial(), thread});
  if (!turn) return;
  count(cell.serial(), turn.mapped());
  usage_of(cell).messages += messages;
}

/// A handler that loops has begun its turn long before. The shard's lock keeps that turn from ending first.
void WorkerProfile::find_open_turns(WorkerEngine& engine) {
  for (std::size_t number = 0; number < WorkerTable::kShards; ++number) {
    const auto shard = engine.table().lock(number);
    for (const auto& [serial, cell] : shard->cells)
      if (cell->state == CellState::running && cell->activity()->runner != nullptr)
        begin_turn(*cell, cell->activity()->runner->cpu_clock);
  }
}

void WorkerProfile::add_mailboxes(WorkerEngine& engine) {
  for (std::size_t number = 0; number < WorkerTable::kShards; ++number) {
    const auto shard = engine.table().lock(number);
    shard->for_each_with_mail([this](const WorkerCell& cell, std::uint64_t waiting) {
      const LockGuard lock(mutex_);
      usage_of(cell).waiting = waiting;
    });
  }
}

/// A window begins with the previous reading.
WorkerProfile::Window WorkerProfile::read(WorkerEngine& engine) {
  add_mailboxes(engine);
  const auto now = engine.executor().now();
  UniqueLock lock(mutex_);
  last_read_ = now;
  if (began_ == Time()) {
    began_ = now;
    usage_.clear();
    engine.observation().is_profiled = true;
    lock.unlock();
    find_open_turns(engine);
    return {};
  }
  for (auto& [key, turn] : open_) count(key.first, turn);
  Window window{now - std::exchange(began_, now)};
  for (auto at = usage_.begin(); at != usage_.end();) {
    auto& usage = at->second;
    window.workers.push_back(usage);
    usage.cpu = {};
    usage.messages = usage.waiting = 0;
    const auto turn = open_.lower_bound({at->first, std::numeric_limits<clockid_t>::min()});
    const bool has_turn = turn != open_.end() && turn->first.first == at->first;
    at = has_turn || usage.state_bytes ? std::next(at) : usage_.erase(at);
  }
  return window;
}

void WorkerProfile::measure_states(WorkerEngine& engine) {
  constexpr std::size_t kMostMeasured = 100'000;
  const auto measure = [this](WorkerCell* cell) {
    const auto state = cell != nullptr ? cell->state_to_show() : Error();
    const LockGuard lock(mutex_);
    if (state && began_ != Time()) usage_of(*cell).state_bytes = state->size();
  };
  std::size_t measured = 0;
  for (const auto& cell : engine.table().all())
    if (cell->worker_class() != nullptr && cell->worker_class()->save && measured++ < kMostMeasured)
      add_inspector(cell, measure);
}

void WorkerProfile::expire(WorkerEngine& engine) {
  constexpr std::chrono::seconds kUnread{3};
  const LockGuard lock(mutex_);
  if (began_ == Time() || engine.executor().now() - last_read_ < kUnread) return;
  engine.observation().is_profiled = false;
  began_ = {};
  usage_.clear();
  open_.clear();
}

}  // namespace processhub::runtime
