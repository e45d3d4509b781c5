#include "core/runtime/hosts/host.hpp"

#include <algorithm>
#include <utility>

#include "core/base/check.hpp"
#include "core/base/cpu_clock.hpp"
#include "core/base/text/shown_text.hpp"
#include "core/base/text/strings.hpp"
#include "core/runtime/hosts/host_seat.hpp"
#include "core/runtime/hosts/hosted_worker.hpp"
#include "core/worker/worker_turn.hpp"

namespace processhub::runtime {

namespace {
constexpr std::chrono::milliseconds kUnusedFor{30'000};
constexpr std::chrono::milliseconds kSlowRestart{
    2'000};  // leaves a waiting call time to be answered elsewhere
}  // namespace

Host::Host(Setup setup, std::unique_ptr<HostConnection> started)
    : setup_(std::move(setup)),
      poller_(setup_.system.make_poller()),
      info_{setup_.type, setup_.child},
      launcher_(setup_.system, setup_.command, setup_.config),
      started_(std::move(started)) {}

std::string Host::name() const {
  return is_shared() ? "the host of type '" + setup_.type + "'" : "the host of child '" + setup_.child + "'";
}

void Host::schedule(CellPtr cell) {
  UniqueLock lock(mutex_);
  if (closed_at_ != SteadyTime::max()) return;
  queue_.push_back(std::move(cell));
  others_wait_.store(true, std::memory_order_relaxed);
  if (!std::exchange(is_asleep_, false)) return;
  lock.unlock();
  poller_->wake();
}

void Host::close() {
  std::deque<CellPtr> waiting;  // released outside the lock; they own this object
  const LockGuard lock(mutex_);
  closed_at_ = std::min(closed_at_, setup_.system.now());
  waiting.swap(queue_);
  poller_->wake();
}

HostInfo Host::info() const {
  UniqueLock lock(mutex_);
  auto info = info_;
  lock.unlock();
  info.workers = seats;
  info.memory_limit = setup_.config.host_memory;
  info.is_late = is_late();
  if (info.pid != 0) info.memory = setup_.system.resident_memory(info.pid);
  return info;
}

void Host::set_state(State state) {
  if (state_.exchange(state) != state) setup_.owner.on_state_changed(*this);
}

// -- turns

void Host::run() {
  constexpr std::uint32_t kLongerTurns = 4;  // each costs a round trip to the process
  Runner runner{std::min(setup_.engine.limits().turn_batch, UINT32_MAX / kLongerTurns) * kLongerTurns};
  runner.others_wait = &others_wait_;
  runner.cpu_clock = own_cpu_clock();
  if (started_) begin_session(std::move(started_));
  while (auto cell = next_cell()) run_turn(std::move(cell), runner);
  held_.clear();  // they own this object
  launcher_.cancel();
  if (session_) std::exchange(session_, nullptr)->close();
}

void Host::run_turn(CellPtr cell, const Runner& runner) {
  if (auto& seat = HostSeat::of(*cell); &seat.host() != this) return seat.schedule(cell);
  PH_CHECK(cell->setup().hosted && seats > 0);
  if (!held_.empty()) held_.erase(cell->serial());
  running_ = cell.get();
  WorkerTurn(setup_.engine, std::move(cell), &runner).run();
  running_ = nullptr;
  if (std::exchange(is_step_shown_, false)) {
    const LockGuard lock(mutex_);
    info_.running.clear();
  }
  if (session_ && !session_->death()) session_->serve_unasked(false, false);
  check_session();
}

/// Null once it is closed.
CellPtr Host::next_cell() {
  for (;; wait()) {
    const LockGuard lock(mutex_);
    if (closed_at_ != SteadyTime::max()) return nullptr;
    is_asleep_ = queue_.empty();
    if (is_asleep_) continue;
    auto cell = std::move(queue_.front());
    queue_.pop_front();
    others_wait_.store(!queue_.empty(), std::memory_order_relaxed);
    return cell;
  }
}

void Host::wait() {
  if (!session_ && (setup_.is_kept || !held_.empty() || launcher_.process() != nullptr))
    return wait_for_start();
  const bool is_unused = !setup_.is_kept && (!session_ || session_->objects() == 0);
  const auto events = poller_->wait(session_ ? &session_->connection().process() : nullptr,
                                    is_unused ? std::optional(kUnusedFor) : std::nullopt);
  if (events.timed_out) {
    if (session_) std::exchange(session_, nullptr)->close();
    set_state(State::unstarted);
    setup_.owner.on_unused(*this);
    const LockGuard lock(mutex_);
    info_.forget_process();
    info_.start_error.clear();
    return;
  }
  if (!events.is_readable && !events.has_exited) return;
  session_->serve_unasked(events.is_readable, events.has_exited);
  check_session();
}

void Host::check_step(SteadyTime::duration time) {
  const LockGuard lock(mutex_);
  if (setup_.system.now() - setup_.config.shutdown_timeout / 2 > closed_at_)
    throw HostStalled("did not return while its hub was being destroyed");
  if (running_ == nullptr) return;
  if (!std::exchange(is_step_shown_, true)) info_.running = running_->id();
  info_.running_for = std::chrono::duration_cast<Duration>(time);
}

// -- the process

void Host::wait_for_start() {
  if (launcher_.process() == nullptr) advance_start(false);
  if (session_) return;
  const auto events = poller_->wait(launcher_.process(), HostProcess::kPollInterval);
  if (launcher_.process() != nullptr) advance_start(events.is_readable || events.has_exited);
  if (session_) return;
  if (state() == State::restarting && setup_.is_kept && setup_.system.now() - lost_at_ >= kSlowRestart)
    set_state(State::slow);
  check_held();
}

void Host::advance_start(bool is_readable) {
  auto started = launcher_.advance(is_readable);
  if (started && *started) begin_session(std::move(*started));
  if (started) return;
  const auto& why = started.error().message;
  UniqueLock lock(mutex_);
  const bool is_new = std::exchange(info_.start_error, why) != why;
  lock.unlock();
  if (is_new)
    setup_.engine.report(protocol::LogLevel::error, name() + " does not start, and is tried again: " + why);
  set_state(State::failing);
}

void Host::begin_session(std::unique_ptr<HostConnection> connection) {
  PH_CHECK(!session_);
  const auto pid = connection->process().pid();
  const auto replaced = shown_text(shortened(setup_.owner.find_replaced(*this, connection->code_files())));
  connection->set_watch([this](SteadyTime::duration time) { check_step(time); });
  session_ = std::make_shared<HostSession>(static_cast<HostSession::Owner&>(*this), setup_.engine,
                                           &HostedWorker::on_notice, std::move(connection));
  setup_.engine.report(is_late() ? protocol::LogLevel::info : protocol::LogLevel::debug,
                       name() + " is ready, as process " + std::to_string(pid));
  if (!replaced.empty())
    setup_.engine.report(
        protocol::LogLevel::warn,
        name() + " has loaded another version of '" + replaced +
            "' than this node has started with; restart the node, so that it runs one version");
  {
    const LockGuard lock(mutex_);
    info_.pid = pid;
    info_.start_error.clear();
    info_.replaced_file = replaced;
  }
  set_state(State::ready);
  for (auto& [serial, cell] : std::exchange(held_, {})) schedule(std::move(cell));
}

/// A passivated worker can be frozen for a move without an object.
void Host::check_held() {
  if (setup_.system.now() < check_held_at_) return;
  check_held_at_ = setup_.system.now() + HostProcess::kPollInterval;
  bool may_move = is_late();
  std::erase_if(held_, [&](const auto& held) {
    const auto& cell = held.second;
    may_move = may_move && setup_.owner.move_to_ready_host(*this, cell);
    if (!may_move && cell->freeze.how == Freeze::no) return false;
    HostSeat::of(*cell).schedule(cell);
    return true;
  });
}

void Host::check_session() {
  if (!session_ || !session_->death()) return;
  const auto death = *std::exchange(session_, nullptr)->death();
  launcher_.note_death(death.suspect == 0 && !death.from_outside);
  lost_at_ = setup_.system.now();
  set_state(State::restarting);
}

void Host::on_blocked(std::string_view child, std::uint32_t threads) {
  const LockGuard lock(mutex_);
  info_.blocked = {shown_text(shortened(child)), threads, setup_.system.now()};
}

void Host::on_death(const std::string& cause) {
  setup_.owner.on_death();
  const LockGuard lock(mutex_);
  info_.forget_process();
  ++info_.restarts;
  info_.last_death = cause;
  info_.died_at = setup_.system.now();
}

}  // namespace processhub::runtime
