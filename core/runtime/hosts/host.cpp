#include "core/runtime/hosts/host.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include "core/base/check.hpp"
#include "core/base/cpu_clock.hpp"
#include "core/base/text/shown_text.hpp"
#include "core/runtime/hosts/hosted_worker.hpp"
#include "core/worker/worker_turn.hpp"

namespace processhub::runtime {

namespace {
constexpr std::chrono::milliseconds kUnusedFor{30'000};
}  // namespace

Host::Host(Setup setup)
    : setup_(std::move(setup)), poller_(setup_.system.make_poller()), info_{setup_.type, setup_.child} {}

std::string Host::name() const {
  return setup_.child.empty() ? "the host of type '" + setup_.type + "'"
                              : "the host of child '" + setup_.child + "'";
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
  if (info.pid != 0) info.memory = setup_.system.resident_memory(info.pid);
  return info;
}

void Host::run() {
  constexpr std::uint32_t kLongerTurns = 4;  // each costs a round trip to the process
  Runner runner{std::min(setup_.engine.limits().turn_batch, UINT32_MAX / kLongerTurns) * kLongerTurns};
  runner.others_wait = &others_wait_;
  runner.cpu_clock = own_cpu_clock();
  while (auto cell = next_cell()) {
    PH_CHECK(cell->setup().hosted && seats > 0);
    WorkerTurn(setup_.engine, std::move(cell), &runner).run();
    if (session_ && !session_->death()) session_->serve_unasked(false, false);
    check_session();
  }
  if (session_) std::exchange(session_, nullptr)->close();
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
  const bool is_unused = !session_ || session_->objects() == 0;
  const auto events = poller_->wait(session_ ? &session_->connection().process() : nullptr,
                                    is_unused ? std::optional(kUnusedFor) : std::nullopt);
  if (events.timed_out) {
    if (session_) std::exchange(session_, nullptr)->close();
    setup_.retire();
    const LockGuard lock(mutex_);
    info_.pid = 0;
    return;
  }
  if (!events.is_readable && !events.has_exited) return;
  session_->serve_unasked(events.is_readable, events.has_exited);
  check_session();
}

/// Deaths that count for no child would otherwise repeat without a pause.
void Host::check_session() {
  if (!session_ || !session_->death()) return;
  const auto death = *std::exchange(session_, nullptr)->death();
  const auto& config = setup_.config;
  const auto now = setup_.system.now();
  if (now - started_at_ > config.max_seconds) unexplained_deaths_ = 0;
  if (constexpr std::uint32_t kMostDoublings = 20; death.suspect == 0 && !death.from_outside) {
    const auto pause = config.restart_backoff * ((1 << std::min(unexplained_deaths_++, kMostDoublings)) - 1);
    next_start_ = now + std::min(pause, config.restart_backoff_max);
  }
}

void Host::count_death(const std::string& cause) {
  ++setup_.deaths;
  const LockGuard lock(mutex_);
  info_.pid = 0;
  ++info_.restarts;
  info_.last_death = cause;
  info_.died_at = setup_.system.now();
}

std::shared_ptr<HostSession> Host::session() {
  check_session();
  if (session_) return session_;
  if (start_error_.empty() || setup_.system.now() >= next_start_) start_session();
  if (!session_) throw std::runtime_error(start_error_);
  return session_;
}

void Host::start_session() {
  PH_CHECK(!session_);
  while (setup_.system.now() < next_start_) {
    check_step();
    setup_.system.sleep_until(std::min(next_start_, setup_.system.now() + HostProcess::kPollInterval));
  }
  started_at_ = setup_.system.now();
  auto connection =
      HostConnection::open(setup_.system, setup_.command, setup_.config, [this] { check_step(); });
  start_error_ = connection ? "" : connection.error().message;
  if (!connection) {  // the other children of the type need not each wait for the same failure
    const auto now = setup_.system.now();
    next_start_ = now + std::max<SteadyTime::duration>(now - started_at_, HostProcess::kPollInterval);
    return;
  }
  const auto pid = (*connection)->process().pid();
  session_ = std::make_shared<HostSession>(
      HostSession::Owner{setup_.engine, name(), setup_.child.empty(), setup_.isolate,
                         &HostedWorker::on_notice, [this](const std::string& cause) { count_death(cause); }},
      std::move(*connection));
  setup_.engine.report(protocol::LogLevel::debug, name() + " is process " + std::to_string(pid));
  const LockGuard lock(mutex_);
  info_.pid = pid;
}

void Host::check_step() const {
  const LockGuard lock(mutex_);
  if (setup_.system.now() - setup_.config.shutdown_timeout / 2 > closed_at_)
    throw HostStalled("did not return while its hub was being destroyed");
}

}  // namespace processhub::runtime
