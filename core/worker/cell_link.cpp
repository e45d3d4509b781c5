#include "core/worker/cell_link.hpp"

#include <stdexcept>
#include <string>
#include <utility>

#include "core/base/dying.hpp"
#include "core/base/mutation.hpp"
#include "core/worker/worker_engine.hpp"

namespace processhub {

detail::WorkerLink* detail::current_worker_link() {
  if (runtime::hosted_turn != nullptr) return &runtime::hosted_turn->worker_link();
  return runtime::running_code.turn != nullptr ? runtime::running_code.turn->link().get() : nullptr;
}

namespace {

Worker& worker_in_turn() {
  if (runtime::hosted_turn != nullptr) return runtime::hosted_turn->worker();
  if (auto* turn = runtime::running_code.turn) return static_cast<runtime::WorkerObject*>(turn)->worker();
  throw std::logic_error("processhub: a callback can return a Task only inside a worker");
}

}  // namespace

void detail::spawn_in_turn(Task<> task) { TaskAccess::spawn(worker_in_turn(), std::move(task)); }

void detail::report_in_turn(const Error& error) {
  report_unheard(TaskAccess::context_of(worker_in_turn()), error);
}

std::uint64_t detail::current_handler() noexcept { return runtime::running_code.handler; }

bool detail::was_undone(std::uint64_t handler) {
  if (runtime::hosted_turn != nullptr) return runtime::hosted_turn->was_undone(runtime::run_of(handler));
  const auto* durable =
      runtime::running_code.turn != nullptr ? runtime::running_code.turn->durable() : nullptr;
  return durable != nullptr && durable->was_undone(runtime::run_of(handler));
}

void detail::continue_handler(std::uint64_t handler) {
  auto& code = runtime::running_code;
  if (code.handler != 0 && mutated(Mutation::keeps_identity_at_gates)) return;
  if (std::exchange(code.handler, handler) == handler) return;
  if (runtime::hosted_turn != nullptr) return runtime::hosted_turn->announce_handler();
  if (code.turn != nullptr && code.turn->durable() != nullptr)
    code.handler = code.turn->durable()->resume(runtime::run_of(handler)) != 0 ? handler : 0;
}

namespace runtime {

namespace {

/// A worker's code outside of its turns, for crash reports.
class OutsideOfTurns {
 public:
  OutsideOfTurns(const WorkerCell& cell, CodePlace place)
      : outer_(std::exchange(
            running_code, {cell.engine().options().crash_site.get(), &cell.spec_record(), nullptr, place})) {
    halt_if_dying();
    if (running_code.site != nullptr && !thread_is_prepared_for_crashes)
      cell.engine().executor().prepare_thread();
  }
  OutsideOfTurns(const OutsideOfTurns&) = delete;
  OutsideOfTurns& operator=(const OutsideOfTurns&) = delete;
  ~OutsideOfTurns() { running_code = outer_; }

 private:
  const RunningCode outer_;
};

/// An object that is no longer pinned. Its destructor may use ctx(), so the cell lives as long.
struct Remains {
  Remains(CellPtr of, std::unique_ptr<Worker> kept) : cell(std::move(of)), object(std::move(kept)) {}
  Remains(const Remains&) = delete;
  Remains& operator=(const Remains&) = delete;
  ~Remains() {
    const OutsideOfTurns destroying(*cell, {protocol::kInDestructor});
    cell->destroy_late(std::move(object));
  }
  const CellPtr cell;
  std::unique_ptr<Worker> object;
};

/// Not on the calling thread while the hub runs: it may belong to a library that the destructor shuts down.
void destroy_elsewhere(const CellPtr& cell, std::unique_ptr<Worker> object) {
  InnerWork work = Posted{nullptr, [remains = std::make_shared<Remains>(cell, std::move(object))] {}};
  auto& engine = cell->engine();
  // NOLINTNEXTLINE(bugprone-use-after-move): enqueue() takes it only if it succeeds
  if (!engine.enqueue(cell, std::move(work)))
    engine.executor().run_blocking(std::move(std::get<Posted>(work).action));
}

}  // namespace

/// Counts against the pool's limit, and pins the object, until its function has been destroyed.
class CellLink::BlockingJob {
 public:
  BlockingJob(CellLink& link, std::atomic<std::uint64_t>* count, std::function<void()> work)
      : count_(count),
        link_(link.shared<CellLink>()),
        cell_(link.owner_),
        wait_(link.begin_blocking()),
        work_(std::move(work)) {}
  BlockingJob(const BlockingJob&) = delete;
  BlockingJob& operator=(const BlockingJob&) = delete;
  ~BlockingJob() {
    work_ = nullptr;
    if (count_ != nullptr) --*count_;
    ran_ ? wait_->finish() : wait_->abandon();
  }

  WaitPtr wait() const { return wait_; }
  /// False: there is no thread for it.
  static bool start(const std::shared_ptr<BlockingJob>& job) {
    auto& engine = job->cell_->engine();
    if (auto& in_pool = engine.blocking_jobs().in_pool; job->count_ != &in_pool) {
      ++in_pool;
      --*std::exchange(job->count_, &in_pool);
    }
    return engine.executor().run_blocking([job] { job->run(); });
  }
  void run() {
    auto& engine = cell_->engine();
    if (link_->ended() || engine.closing()) return;  // nobody waits for it any more
    const BlockingJobs::Running listed(engine.blocking_jobs(), cell_->id(), engine.executor().now());
    const OutsideOfTurns blocking(*cell_, {"a blocking function", message_});
    const TraceScope scope(trace_);
    work_();
    ran_ = true;
  }

 private:
  std::atomic<std::uint64_t>* count_;  ///< null: StepQueue counts it
  const std::shared_ptr<CellLink> link_;
  const CellPtr cell_;
  const WaitPtr wait_;
  const Trace trace_ = present_trace();
  const std::string* const message_ = running_code.place.message;
  std::function<void()> work_;
  bool ran_ = false;
};

CellLink::CellLink(WorkerCell& cell)
    : PinningLink(cell, cell.engine().limits().mailbox_limit, !cell.engine().find(cell.serial()),
                  cell.engine().options().proxy),
      owner_(&cell),
      cell_(ended() ? nullptr : &cell) {}

CellPtr CellLink::live_cell() const {
  const LockGuard lock(mutex_);
  return ended() ? nullptr : cell_;
}

// -- posted functions

bool CellLink::post(std::function<void()> action) {
  InnerWork work = Posted{shared<CellLink>(), std::move(action), true, owner_of_post()};
  return at_hub_priority(proxy_.get(), [&] { return try_post(work); });
}

/// It counts first and checks then, and a freeze closes first and checks then, so one of them sees the other.
bool CellLink::try_post(InnerWork& work) {
  const auto cell = live_cell();
  if (!cell) return false;
  auto& engine = cell->engine();
  auto shard = engine.table().lock(cell->serial());
  if (cell->gone() || cell->stopping || engine.closing()) return false;
  const bool freezing = cell->freeze.how != Freeze::no || cell->state == CellState::frozen;
  if (!freezing) closed_for_freeze_ = false;
  if (++posts_ > engine.limits().mailbox_limit || closed_for_freeze_ || cell->state == CellState::frozen) {
    --posts_;
    return false;
  }
  engine.enqueue(shard, cell, std::move(work));
  return true;
}

void CellLink::uncount(const Posted& posted) {
  if (posted.by_handle) --posted.link->posts_;
}

void CellLink::run(Posted& posted) {
  uncount(posted);
  if (!posted.link || !posted.link->ended()) posted.action();
}

// -- operations

bool CellLink::in_turn() const { return running_code.turn == owner_ && !ended(); }

void CellLink::post_resumption(std::function<void()> resume, std::uint64_t handler) {
  if (const auto cell = live_cell())
    cell->engine().enqueue(cell, Posted{shared<CellLink>(), std::move(resume), false, handler});
}

Result<CellLink::WaitPtr> CellLink::run_blocking(std::function<void()> work) {
  auto& engine = owner_->engine();
  const auto& limits = engine.limits();
  auto* durable = mutated(Mutation::effects_before_saves) ? nullptr : owner_->durable();
  if (durable != nullptr && durable->starts_blocking_at_once()) durable = nullptr;
  // Held jobs are counted apart, so that a store outage does not fill the pool for ordinary workers.
  auto& jobs = engine.blocking_jobs();
  auto& count = durable != nullptr ? jobs.held : jobs.in_pool;
  if (++count + (durable != nullptr ? jobs.in_pool.load() : 0) >
      std::uint64_t{limits.blocking_threads} + limits.blocking_queue) {
    --count;
    return blocking_pool_is_full(limits.blocking_threads, limits.blocking_queue);
  }
  const auto job = std::make_shared<BlockingJob>(*this, &count, std::move(work));
  if (durable != nullptr)
    durable->hold([job] {
      if (!BlockingJob::start(job)) job->run();  // it is too late to refuse it
    });
  else if (!BlockingJob::start(job))
    return {ErrorCode::system, "there is no thread for blocking work"};
  return job->wait();
}

std::pair<CellLink::WaitPtr, std::function<void()>> CellLink::prepare_step(std::function<void()> work) {
  const auto job = std::make_shared<BlockingJob>(*this, nullptr, std::move(work));
  return {job->wait(), [job] { job->run(); }};
}

// -- the end of the object

std::stop_token CellLink::end_token() {
  if (!end_source_) end_source_ = std::make_unique<std::stop_source>();
  return end_source_->get_token();
}

bool CellLink::end() {
  if (end_source_) end_source_->request_stop();
  const LockGuard lock(mutex_);
  if (ended()) return false;
  if (end_link()) return true;
  cell_ = nullptr;  // not the last owner: the caller has one
  return false;
}

void CellLink::keep(std::unique_ptr<Worker> object) {
  {
    const LockGuard lock(mutex_);
    kept_ = std::move(object);
  }
  hand_over();
}

void CellLink::release_object() {
  UniqueLock lock(mutex_);
  if (!kept_) return;
  auto object = std::move(kept_);
  const auto cell = std::exchange(cell_, nullptr);
  lock.unlock();
  destroy_elsewhere(cell, std::move(object));
}

}  // namespace runtime
}  // namespace processhub
