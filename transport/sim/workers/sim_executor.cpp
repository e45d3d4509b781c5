#include "transport/sim/workers/sim_executor.hpp"

#include <algorithm>
#include <utility>

#include "core/worker/cell_link.hpp"
#include "core/worker/transitions.hpp"
#include "transport/sim/hosts/sim_hosts.hpp"
#include "transport/sim/workers/host_log.hpp"

namespace processhub::sim {

namespace {

using runtime::CellState;
using runtime::WorkerCell;

/// Drops the object as a crash would, so that the next turn shows whether its record has all of its state.
void rebuild(WorkerCell& cell) {
  auto* const durable = cell.durable();
  const bool has_mail = cell.activity() != nullptr && !cell.activity()->inbox.empty();
  if (durable == nullptr || !has_mail || !cell.begun.up || !cell.constructed() || cell.stopping) return;
  const runtime::DurableLife::Turn turn(durable);
  if (!durable->safe() || cell.ending() != nullptr || !cell.free_to_freeze()) return;
  if (cell.worker_class()->has_table || !durable->is_inbox_idle()) return;
  // A handle or an operation refers to the object.
  if (auto* link = cell.existing_link(); link != nullptr && link->weak_from_this().use_count() > 1) return;
  try {
    cell.passivate(cell.record());
  } catch (...) {  // the next save crashes the worker, and reports why
    return;
  }
  mark_passivated(cell);
}

}  // namespace

SimExecutor::SimExecutor(Options options) : options_(std::move(options)) {}
SimExecutor::~SimExecutor() = default;

bool SimExecutor::is(const WorkerCell& cell, std::string_view type) const {
  return options_.has_test_types && cell.spec_record().spec.kind->type == type;
}

void SimExecutor::schedule(runtime::CellPtr cell) {
  const auto& faults = options_.faults;
  const auto longest = cell->stopping ? faults.stop_max : cell->begun.up ? faults.turn_max : faults.start_max;
  tasks_.after(options_.rng.between(Duration(0), longest),
               [this, serial = cell->serial()] { take_turn(serial); });
}

void SimExecutor::arm(const runtime::WorkerTimer& timer) {
  if (!timers_.insert(timer).second) return;
  const auto delay = std::chrono::ceil<Duration>(timer.due - steady_now());
  tasks_.after(std::max(delay, Duration(0)), [this, timer] {
    if (timers_.erase(timer) != 0) engine_->on_timer(timer);
  });
}

/// The work runs at the end of the time that it seems to take.
bool SimExecutor::run_blocking(std::function<void()> work) {
  if (engine_->closing()) return false;
  blocking_.emplace(++last_blocking_, std::move(work));
  const auto& faults = options_.faults;
  tasks_.after(options_.rng.between(faults.blocking_min, std::max(faults.blocking_min, faults.blocking_max)),
               [this, number = last_blocking_] {
                 if (const auto due = blocking_.extract(number)) due.mapped()();
               });
  return true;
}

const WorkerClass* SimExecutor::hosted_class(const WorkerClass& real) {
  if (!options_.faults.host.enabled) return nullptr;
  if (!hosts_) {
    const auto make_log = [this] { return std::make_unique<HostLog>(*options_.log, options_.scheduler); };
    hosts_ = std::make_unique<SimHosts>(
        *options_.config, HostMachine{options_.scheduler, tasks_, options_.rng, options_.faults, make_log,
                                      options_.config->name});
  }
  return hosts_->proxy_of(real, *engine_);
}

void SimExecutor::take_turn(std::uint64_t serial) {
  const auto cell = engine_->find(serial);
  if (!cell || cell->state != CellState::queued) return;
  if (cell->setup().hosted && hosts_->pool().schedule(cell, runner_)) return;
  // Mostly one item, so that messages take time and other events fall between them.
  constexpr std::uint32_t kLongBatch = 4;
  const bool takes_several = !options_.rebuilds_durable && options_.rng.chance(0.1);
  runner_.batch = takes_several ? std::min(kLongBatch, engine_->limits().turn_batch) : 1;
  runtime::WorkerTurn turn(*engine_, cell, &runner_);
  if (const auto* why = draw_start_failure(*cell)) return static_cast<void>(turn.fail_start(why));
  if (options_.rebuilds_durable) rebuild(*cell);
  if (!turn.claim()) return;
  const auto stall = draw_stall(*cell);
  if (stall == Duration(0)) return static_cast<void>(turn.run_claimed());
  turn.suspend();
  suspended_.emplace(serial, std::move(turn));
  if (stall != kNever) resume_after(stall, serial);
}

/// Null: it starts, or has started.
const char* SimExecutor::draw_start_failure(const WorkerCell& cell) {
  if (cell.begun.up || cell.stopping) return nullptr;
  if (is(cell, "broken")) return "this type never starts";
  if (is(cell, "picky") && cell.begun.only_prepared) return "load_state threw";
  return options_.rng.chance(options_.faults.start_failure) ? "fault worker_start_failure" : nullptr;
}

/// How long the claimed turn spends in user code; kNever: it does not return by itself.
Duration SimExecutor::draw_stall(WorkerCell& cell) {
  constexpr Duration kSlow{400'000};
  if (cell.stopping && (is(cell, "slow") || is(cell, "stuck"))) {
    arm_stop_deadline(cell);
    return is(cell, "slow") ? kSlow : kNever;
  }
  if (cell.stopping) return {};
  if (!cell.begun.up) return is(cell, "slow") ? kSlow : Duration(0);
  if (cell.freeze.how != runtime::Freeze::no) {
    if (!is(cell, "endless")) return {};
    begin_saving(cell);
    return kNever;
  }
  const bool hangs = cell.turn().messages() > 0 && options_.rng.chance(options_.faults.hang);
  return hangs ? options_.rng.between(Duration(0), options_.faults.hang_max) : Duration(0);
}

void SimExecutor::resume_after(Duration delay, std::uint64_t serial) {
  tasks_.after(delay, [this, serial] {
    runner_.batch = 1;
    if (auto turn = suspended_.extract(serial)) turn.mapped().resume();
  });
}

void SimExecutor::end_saving(std::uint64_t serial) {
  const auto cell = engine_->find(serial);
  if (!cell || cell->state != CellState::running || !cell->activity()->saving) return;
  answer_freeze(*cell, {});  // cancelled or stopped by now, so it only clears the mark
  resume_after(Duration(1), serial);
}

void SimExecutor::kill() {
  engine_->port().close();
  engine_->close();
  // Objects are destroyed only because a test must not leak. Suspended turns are given up, and end here.
  const bool all_dropped = engine_->drop_all();
  PH_CHECK(all_dropped);
  for (auto& [serial, turn] : std::exchange(suspended_, {})) turn.resume();
  if (hosts_) hosts_->kill();
  std::exchange(blocking_, {}).clear();
  tasks_.clear();
  timers_.clear();
}

}  // namespace processhub::sim
