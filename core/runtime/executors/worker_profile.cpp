#include "core/runtime/executors/worker_profile.hpp"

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
  const auto host = setup.hosted && setup.has_thread ? HostSeat::of(cell).host().pid() : 0;
  clockid_t clock{};
  return host != 0 && ::clock_getcpuclockid(host, &clock) == 0 ? clock : thread;
}

}  // namespace

WorkerProfile::Usage& WorkerProfile::OpenWindow::usage_of(const WorkerCell& cell) {
  const auto [at, is_new] = usage.try_emplace(cell.serial());
  if (is_new) at->second = {cell.id(), cell.spec_record().spec.kind->type};
  return at->second;
}

void WorkerProfile::count(std::uint64_t serial, OpenTurn& turn) {
  const auto now = cpu_time(turn.clock);
  if (now <= turn.counted) return;
  const auto used = now - std::exchange(turn.counted, now);
  for (auto& [watcher, window] : windows_)
    if (const auto usage = window.usage.find(serial); usage != window.usage.end()) usage->second.cpu += used;
}

void WorkerProfile::count_open_turns() {
  for (auto& [key, turn] : open_) count(key.first, turn);
}

void WorkerProfile::begin_turn(const WorkerCell& cell, clockid_t thread) {
  const auto clock = clock_of_turn(cell, thread);
  const auto now = cpu_time(clock);
  const LockGuard lock(mutex_);
  if (windows_.empty()) return;
  for (auto& [watcher, window] : windows_) window.usage_of(cell);
  open_.try_emplace({cell.serial(), thread}, OpenTurn{clock, now});
}

void WorkerProfile::end_turn(const WorkerCell& cell, clockid_t thread, std::uint32_t messages) {
  const LockGuard lock(mutex_);
  auto turn = open_.extract({cell.serial(), thread});
  if (!turn) return;
  for (auto& [watcher, window] : windows_) window.usage_of(cell).messages += messages;
  count(cell.serial(), turn.mapped());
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

void WorkerProfile::add_mailboxes(WorkerEngine& engine, OpenWindow& window) {
  for (std::size_t number = 0; number < WorkerTable::kShards; ++number) {
    const auto shard = engine.table().lock(number);
    shard->for_each_with_mail(
        [&](const WorkerCell& cell, std::uint64_t waiting) { window.usage_of(cell).waiting = waiting; });
  }
}

void WorkerProfile::measure_states(WorkerEngine& engine, std::uint64_t watcher) {
  constexpr std::size_t kMostMeasured = 100'000;
  const auto measure = [this, watcher](WorkerCell* cell) {
    const auto state = cell != nullptr ? cell->state_to_show() : Error();
    const LockGuard lock(mutex_);
    if (const auto window = windows_.find(watcher); state && window != windows_.end())
      window->second.usage_of(*cell).state_bytes = state->size();
  };
  std::size_t measured = 0;
  for (const auto& cell : engine.table().all())
    if (cell->worker_class() != nullptr && cell->worker_class()->save && measured++ < kMostMeasured)
      add_inspector(cell, measure);
}

bool WorkerProfile::open_window(WorkerEngine& engine, std::uint64_t watcher, bool measures_states) {
  constexpr std::size_t kMostWindows = 16;
  UniqueLock lock(mutex_);
  if (windows_.size() >= kMostWindows) return false;
  count_open_turns();
  windows_[watcher] = {engine.executor().now()};
  engine.observation().is_profiled = true;
  lock.unlock();
  find_open_turns(engine);
  if (measures_states) measure_states(engine, watcher);
  return true;
}

WorkerProfile::Window WorkerProfile::close_window(WorkerEngine& engine, std::uint64_t watcher) {
  UniqueLock lock(mutex_);
  count_open_turns();
  auto closed = windows_.extract(watcher);
  stop_if_unwatched(engine);
  lock.unlock();
  if (!closed) return {};
  Window window{engine.executor().now() - closed.mapped().began};
  add_mailboxes(engine, closed.mapped());
  for (auto& [serial, usage] : closed.mapped().usage) window.workers.push_back(std::move(usage));
  return window;
}

void WorkerProfile::expire(WorkerEngine& engine) {
  constexpr std::chrono::seconds kLongestWindow{30};
  const auto oldest = engine.executor().now() - kLongestWindow;
  const LockGuard lock(mutex_);
  if (std::erase_if(windows_, [&](const auto& one) { return one.second.began < oldest; }) != 0)
    stop_if_unwatched(engine);
}

void WorkerProfile::stop_if_unwatched(WorkerEngine& engine) {
  if (!windows_.empty()) return;
  engine.observation().is_profiled = false;
  open_.clear();
}

}  // namespace processhub::runtime
