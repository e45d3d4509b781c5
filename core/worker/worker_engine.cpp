#include "core/worker/worker_engine.hpp"

#include <functional>
#include <variant>

#include "core/worker/transitions.hpp"
#include "core/worker/worker_object.hpp"

namespace processhub::runtime {

WorkerEngine::WorkerEngine(const HubConfig& config, Options options, WorkerEvents& events,
                           std::unique_ptr<WorkerExecutor> executor)
    : WorkerServices(config, std::move(options), events, std::move(executor)), admission_(*this, config) {}

// -- start

void WorkerEngine::start(const protocol::effect::StartWorker& start) {
  loop_thread_.store(std::this_thread::get_id(), std::memory_order_relaxed);
  bool altered = false;
  port_.call([&](WorkerEvents& node) { altered = node.alters_starts(); });
  const CellPtr cell(new WorkerCell(setup_for(start, altered), start));
  if (start.spec->spec.kind->durable && options_.store) {
    auto wake = [engine = weak_from_this(), serial = start.serial] {
      if (const auto alive = engine.lock()) alive->on_store_answered(serial);
    };
    cell->make_durable(start, std::move(wake));
  }
  {
    const auto shard = table_.lock(start.serial);
    if (closing()) return;
    PH_CHECK_COSTLY(shard->find(start.serial) == nullptr);
    if (start.state) cell->activity_from(shard->activities).first_state = start.state;
    shard->cells.emplace_hint(shard->cells.end(), start.serial, cell);
  }
  if (!altered) return first_turn(cell);
  port_.call([&](WorkerEvents& node) {
    node.on_starting(start.spec->spec,
                     [cell](Result<ChildSpec> spec) { cell->engine().begin_altered(cell, std::move(spec)); });
  });
}

SetupPtr WorkerEngine::setup_for(const protocol::effect::StartWorker& start, bool altered) {
  const auto& kind = *start.spec->spec.kind;
  const auto* worker_class = start.keep_state ? state_keeper().get() : options_.find_class(kind.type);
  const bool wants_host = worker_class != nullptr && !start.keep_state &&
                          (start.hosted || worker_class->needs_host) && worker_class->workflow_version == 0;
  const auto* proxy = wants_host ? executor_->hosted_class(*worker_class) : nullptr;
  const auto make = [&] {
    SetupPtr setup(new CellSetup(shared_from_this(), *this, proxy != nullptr ? proxy : worker_class, kind,
                                 proxy != nullptr));
    if (worker_class != nullptr) setup->figures = &figures_.of(*worker_class);
    if (worker_class != nullptr && worker_class->view.encode != nullptr)
      setup->view = &views_.try_emplace(worker_class, worker_class->view).first->second;
    return setup;
  };
  if (altered || proxy != nullptr || kind.passivate_after || kind.executor == Executor::dedicated) {
    auto own = make();
    own->all_exclusive = !start.reentrant;
    return own;
  }
  auto& shared = setups_[worker_class];
  if (!shared) shared = make();
  return shared;
}

/// Unless it was stopped meanwhile.
void WorkerEngine::begin_altered(const CellPtr& cell, Result<ChildSpec> altered) {
  {
    const auto shard = table_.lock(cell->serial());
    if (cell->state != CellState::queued || cell->stopping || closing()) return;
    cell->setup().altered = std::make_unique<const Result<ChildSpec>>(std::move(altered));
  }
  first_turn(cell);
}

/// A durable worker begins when the store has returned its state.
void WorkerEngine::first_turn(const CellPtr& cell) {
  if (auto* durable = cell->durable()) return durable->start();
  executor_->schedule(cell);
}

void WorkerEngine::on_store_answered(std::uint64_t serial) {
  auto shard = table_.lock(serial);
  const auto* found = shard->find(serial);
  if (found == nullptr) return;
  auto& cell = **found;
  const bool unclaimed = cell.state == CellState::queued && !cell.claimed;
  if (unclaimed) cell.claimed = true;
  // In any other state it finds the answer at the end of its turn.
  if (!closing() && (cell.state == CellState::idle || unclaimed)) queue(shard, *found);
}

// -- orders

void WorkerEngine::stop(std::uint64_t serial, StopReason reason, protocol::effect::Teardown teardown) {
  auto shard = table_.lock(serial);
  const auto* found = shard->find(serial);
  if (found == nullptr) return;
  CellPtr cell = *found;
  if (cell->stopping) {
    cell->activity_from(shard->activities).is_stopped_twice = true;
    return;
  }
  if (teardown != protocol::effect::Teardown::full)
    cell->activity_from(shard->activities).teardown = teardown;
  cell->stop_for(reason);
  shard->wake_waiting_senders();
  // Also if it is queued: it may be parked at a closed gate, which a stopping worker passes.
  if (cell->state != CellState::running) return queue(shard, std::move(cell));
  shard.unlock();
  arm_stop_deadline(*cell);
}

void WorkerEngine::set_role(const protocol::effect::SetRole& change) {
  const auto cell = find(change.serial);
  if (!cell) return;
  ++cell->changes_waiting;
  enqueue(cell, RoleChange{change.generation.epoch, change.role, change.tell});
}

void WorkerEngine::merge(const protocol::effect::MergeState& merge) {
  const auto cell = find(merge.serial);
  if (!cell) return;
  ++cell->changes_waiting;
  enqueue(cell, StateToMerge{merge.state, merge.revision});
}

void WorkerEngine::freeze(const protocol::effect::FreezeWorker& order) {
  auto shard = table_.lock(order.serial);
  const auto* found = shard->find(order.serial);
  if (found == nullptr || (*found)->stopping || (*found)->state == CellState::frozen) return;
  auto& cell = **found;
  cell.freeze.how = order.save ? Freeze::with_state : Freeze::without_state;
  cell.freeze.hold = order.hold;
  cell.freeze.is_forced = order.is_forced;
  cell.freeze.question = order.may_defer ? MoveQuestion::before_the_freeze : MoveQuestion::none;
  if (cell.state == CellState::idle) queue(shard, *found);
}

void WorkerEngine::ask_to_move(std::uint64_t serial) {
  auto shard = table_.lock(serial);
  const auto* found = shard->find(serial);
  if (found == nullptr || (*found)->freeze.how != Freeze::no) return;
  (*found)->freeze.question = MoveQuestion::now;
  if ((*found)->state == CellState::idle) queue(shard, *found);
}

void WorkerEngine::cancel_freeze(std::uint64_t serial) {
  auto shard = table_.lock(serial);
  const auto* found = shard->find(serial);
  if (found == nullptr || (*found)->freeze.how == Freeze::no) return;
  CellPtr cell = *found;
  cell->freeze.how = Freeze::no;
  cell->freeze.was_cancelled = true;
  const auto* activity = cell->activity();
  const bool has_mail = activity != nullptr && !activity->inbox.empty();
  const bool is_due = cell->freeze.hold.exchange(false) && cell->state == CellState::idle && has_mail;
  if (is_due) cell->state = CellState::queued;
  protocol::event::WorkerFrozen goes_on{.serial = serial, .busy = activity == nullptr || !activity->saving};
  goes_on.why =
      goes_on.busy ? "it is waiting for answers to its own requests" : "save_state did not return in time";
  shard.unlock();
  notify(std::move(goes_on));
  if (is_due) executor_->schedule(cell);
  if (auto* durable = cell->durable()) durable->post([] {});  // its stored work has waited
}

void WorkerEngine::resume(const protocol::effect::ResumeWorker& resume) {
  auto shard = table_.lock(resume.serial);
  const auto* found = shard->find(resume.serial);
  if (found == nullptr || (*found)->state != CellState::frozen) return;
  (*found)->set_generation(resume.generation);
  (*found)->begun.only_prepared = false;
  // Another instance may be the active one by now, so timers that fell due meanwhile wait for the new role.
  if (auto* activity = (*found)->activity(); activity != nullptr && (*found)->changes_waiting != 0)
    activity->inbox.append(activity->inbox.take_overtaking());
  queue(shard, *found);
}

void WorkerEngine::close_gates() {
  reschedule(gate_.close());
  wake_waiting_senders();
}

/// A report is no dead letter, because the subscription posts it again.
void WorkerEngine::drop_message(const WorkerCell& cell, protocol::PostedMessage& message, const Error& why) {
  if (!message.is_for_subscriber()) return discard(cell.id(), message, why);
  if (message.topic() != nullptr) discard(cell.id(), message, why);
  notify(protocol::event::Undelivered{cell.serial(), cell.spec_record().uid, std::move(message), true});
}

// -- what is no message

bool WorkerEngine::enqueue(const CellPtr& cell, InnerWork&& work) {
  auto shard = table_.lock(cell->serial());
  if (cell->gone() || closing()) return false;
  enqueue(shard, cell, std::move(work));
  return true;
}

void WorkerEngine::enqueue(WorkerTable::Locked& shard, const CellPtr& cell, InnerWork&& work) {
  auto item = shard->stock.take();
  std::visit([&](auto& one) { item->work = std::move(one); }, work);
  auto& activity = cell->activity_from(shard->activities);
  (activity.is_exclusive() && item->overtakes() ? activity.overtaking : activity.inbox)
      .push_back(std::move(item));
  if (cell->state == CellState::idle) queue(shard, cell);
}

void WorkerEngine::child_news(std::uint64_t serial, MonitorId monitor, ChildNews news) {
  if (const auto cell = find(serial))
    enqueue(cell, MonitorNews{monitor, std::make_shared<const ChildNews>(std::move(news))});
}

void WorkerEngine::on_timer(const WorkerTimer& timer) {
  const auto cell = find(timer.serial);
  if (!cell) return;
  if (timer.id == kStopCheck) return check_stop_deadline(cell);
  if (timer.id == kIdleCheck) return check_idle(cell, timer.due);
  if (timer.id == kStopWaits) return check_waiting_stop(cell);
  // Not through the mailbox, whose first message may be waiting for the save that is due.
  if (timer.id == kStoreTimer) return cell->durable()->post([own = cell.get()] { own->on_store_timer(); });
  enqueue(cell, TimerFired{timer.id});
}

std::function<void(Result<Bytes>)> WorkerEngine::answer_to(std::uint64_t serial, std::uint64_t continuation) {
  auto cell = find(serial);
  if (!cell) return nullptr;
  return [cell = std::move(cell), continuation](Result<Bytes> answer) {
    cell->engine().enqueue(cell, CallAnswered{continuation, std::move(answer)});
  };
}

// -- the end

void WorkerEngine::wake_waiting_senders() {
  for (std::size_t number = 0; number < WorkerTable::kShards; ++number)
    table_.lock(number)->wake_waiting_senders();
}

void WorkerEngine::close() {
  closing_.store(true);
  wake_waiting_senders();
}

bool WorkerEngine::drop_all() {
  PH_CHECK(closing());
  blocking_jobs_.steps.close();
  bool all = true;
  for (const auto& cell : table_.all()) all = drop(cell) && all;
  gate_.clear();
  setups_.clear();  // they own this engine
  return all;
}

/// Threads that were left behind may still be in an inline handler.
bool WorkerEngine::drop(const CellPtr& cell) {
  auto shard = table_.lock(cell->serial());
  if (cell->gone()) return true;
  if (cell->state == CellState::running) return give_up(shard, *cell, "was still running an inline handler");
  shard.unlock();
  const Error stopped{ErrorCode::stopped, "the hub stopped"};
  for (auto& message : remove_cell(*cell)) discard(cell->id(), message, stopped);
  cell->fail_open_calls({ErrorCode::unknown, "the hub stopped before the handler had answered"});
  cell->destroy();
  return true;
}

}  // namespace processhub::runtime
