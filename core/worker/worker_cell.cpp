#include "core/worker/worker_cell.hpp"

#include <stdexcept>
#include <utility>

#include "core/base/mutation.hpp"
#include "core/worker/cell_link.hpp"

namespace processhub::runtime {

void intrusive_ptr_add_ref(const WorkerCell* cell) { cell->owners_.fetch_add(1, std::memory_order_relaxed); }

void intrusive_ptr_release(const WorkerCell* cell) {
  if (cell->owners_.fetch_sub(1, std::memory_order_acq_rel) == 1) delete cell;
}

WorkerCell::WorkerCell(SetupPtr setup, const protocol::effect::StartWorker& start)
    : WorkerObject(std::move(setup), start), start_reason_(start.reason) {
  begun.only_prepared = start.prepare;
}

void WorkerCell::end_with(protocol::WorkerExit exit, std::string why) {
  if (!activity_) return;  // asked by its destructor, as the hub ends
  activity_->turn.ending = std::make_unique<Ending>(Ending{exit, std::move(why)});
}

void WorkerCell::end_routinely(protocol::WorkerExit exit) {
  activity_->turn.ending = std::make_unique<Ending>(Ending{.exit = exit, .is_routine = true});
}

void WorkerCell::finish() {
  if (ending() == nullptr && may_end()) end_with(protocol::WorkerExit::finished, {});
}

/// An entity has no state `failed` that could show the mistake, so its turn fails as by an exception.
void WorkerCell::stop_self() {
  const bool is_erased = ending() != nullptr && ending()->exit == protocol::WorkerExit::erase_self;
  if (is_erased || !may_end() || (durable_ && !durable_->admit_stop())) return;
  if (durable_ && setup().entity)
    return end_with(
        protocol::WorkerExit::crashed,
        "stop_self() does not erase a durable entity: call erase_self(), or finish() to make it dormant");
  end_with(protocol::WorkerExit::stop_self, {});
}

void WorkerCell::erase_self() {
  if (!may_end() || (durable_ && !durable_->admit_erasure())) return;
  end_with(protocol::WorkerExit::erase_self, {});
}

CallerInfo WorkerCell::caller() const {
  const auto run = running_code.handler;
  if (run == 0 || running_code.turn != this || given_up()) return {};
  const auto found = run == turn().called.run ? turn().called.caller : turn().waiting.caller_of(run);
  return found ? CallerInfo(*found) : CallerInfo();
}

void WorkerCell::leak_object() {
  struct Leaked {
    std::unique_ptr<Worker> object;
    CellPtr context;
    Leaked* next;
  };
  static std::atomic<Leaked*> all{nullptr};  // reachable, so that leak checkers do not report them
  auto* leaked = new Leaked{release_object(), CellPtr(this), nullptr};
  leaked->next = all.exchange(leaked);
}

bool WorkerCell::takes_while_held() const {
  const auto& queue = activity_->due();
  if (activity_->is_exclusive()) return !queue.empty();
  return queue.has_inner() || (has_open_call() && queue.has_message([this](const auto& message) {
           return is_caused_by_own_call(message);
         }));
}

void WorkerCell::construct() {
  if (const auto& altered = setup().altered; altered && !*altered)
    throw std::runtime_error(altered->error().message);
  auto& kept = passivated() ? setup().passivation.state : activity_->first_state;
  WorkerObject::construct(std::move(kept), begun.state_refused);
}

bool WorkerCell::free_to_freeze() {
  // A workflow spawns only its runs, which a move waits for.
  if (!is_workflow() && freeze.was_cancelled.exchange(false)) stop_awaiting_spawned();
  // The stop that follows a freeze without state waits for the store.
  const auto owes_answers = [this] {
    if (is_workflow() && is_asked_to_freeze()) return false;  // its callers follow it
    if (handler_awaits_timer()) return true;
    return durable_ && (is_workflow() || freeze.how == Freeze::without_state) ? durable_->has_waiting_caller()
                                                                              : turn().owes_answers();
  };
  // Nobody may see the state in the middle of an exclusive handler, and that includes the next worker.
  const bool is_forced = is_asked_to_freeze() && freeze.is_forced &&
                         (!activity_->is_exclusive() || mutated(Mutation::moves_amid_exclusive));
  // A passive replica's requests are dropped, so no answer comes.
  const bool free = is_forced || ((follows() || !expects_answers()) && changes_waiting.load() == 0 &&
                                  !activity_->is_exclusive() && !owes_answers());
  auto* link = existing_link();
  if (link == nullptr) return free;
  link->set_closed_for_freeze(free && is_asked_to_freeze());
  return free && (is_forced || !link->has_posts());
}

bool WorkerCell::free_to_passivate() {
  // A child would keep its tables in memory all the same, and write them all again.
  if (durable_ && durable_->uses_transactions() &&
      (!durable_->is_inbox_idle() || (worker_class()->has_table && !setup().entity)))
    return false;
  return free_to_freeze() && !has_background_work() &&
         (!durable_ || (durable_->safe() && !durable_->has_timer_fired()));
}

bool WorkerCell::takes_stored_work() {
  if (!begun.up || stopping || ending() != nullptr || activity_->is_exclusive()) return false;
  if (!durable_->takes_stored_work()) return false;
  return !is_asked_to_freeze() || !(freeze.hold || free_to_freeze());
}

bool WorkerCell::has_stored_work() {
  return (durable_->has_sent_message() || durable_->has_timer_fired()) && takes_stored_work();
}

std::unique_ptr<MailItem> WorkerCell::next_item() {
  return turn().next_item(given_up_, [this](MailQueue& batch) {
    if (!freeze.hold.load(std::memory_order_relaxed) || activity_->is_exclusive()) return batch.pop_front();
    if (batch.has_inner() || !has_open_call()) return batch.pop_inner();
    return batch.pop_message_if([this](const auto& message) { return is_caused_by_own_call(message); });
  });
}

void WorkerCell::fail_open_calls(const Error& error) {
  if (!activity_) return;
  for (const auto& reply : turn().take_open_replies()) reply->finish(error);
}

}  // namespace processhub::runtime
