// Durable workers of a simulated node: the steps between their turns and the store.
#include <utility>

#include "transport/sim/workers/hosted_workers.hpp"

namespace processhub::sim {

using protocol::WorkerExit;

void HostedWorkers::claim(HostedWorker& worker, const protocol::effect::StartWorker& start) {
  const auto most = site_.faults.store.call_memory;
  worker.make_durable(
      site_.store, start,
      [this, port = port_, serial = start.serial] {
        if (port->open) wake_up(serial);
      },
      {site_.config.max_state,
       most == 0 ? runtime::CallMemory::Limits() : runtime::CallMemory::Limits{most, 2 * most, 2 * most}});
  worker.durable()->claim();
}

/// The copy is routed again much later, as if it had waited in a paused node. Nobody waits for its answer.
void HostedWorkers::copy_for_later(const protocol::effect::Post& post) {
  const auto& number = post.message.number;
  const auto chance = site_.faults.store.late_copy;
  if (chance == 0 || !number || number->of_a_life || !post.message.reply || !site_.rng.chance(chance)) return;
  protocol::event::Undelivered copy{0, post.child, post.message};
  copy.message.reply.token = protocol::Token{1} << 50U;
  tasks_.after(site_.rng.between(Duration(0), std::chrono::seconds(10)),
               [this, copy] { site_.deliver(copy); });
}

/// The store has answered, or somebody outside of its turns.
void HostedWorkers::wake_up(std::uint64_t serial) {
  const auto found = workers_.find(serial);
  if (found == workers_.end()) return;
  auto& worker = *found->second;
  if (!std::exchange(worker.claimed, true)) {
    later(serial, site_.rng.between(Duration(0), site_.faults.worker.start_max),
          [this](HostedWorker& w) { come_up(w); });
  } else if (worker.state == HostedWorker::State::stopping && worker.durable()->closed()) {
    later(serial, Duration(1), [this](HostedWorker& w) { close(w, *w.ending); });
  } else {
    next_turn(worker);
  }
}

bool HostedWorkers::has_tasks(const HostedWorker& worker) {
  return worker.durable() != nullptr && worker.durable()->has_tasks();
}

/// The beginning of a turn. True: the store, or its record, lets it not go on, and it has ended.
bool HostedWorkers::is_refused(HostedWorker& worker) {
  auto* durable = worker.durable();
  if (durable == nullptr) return false;
  durable->begin_turn();
  const bool was_ended = durable->has_ended_child() && !log_of(worker).up;
  if (durable->refusal() == nullptr && !was_ended) return false;
  end(worker, durable->refusal() != nullptr ? WorkerExit::displaced : WorkerExit::stop_self, {}, false);
  return true;
}

/// False: it crashed by that.
bool HostedWorkers::save(HostedWorker& worker) {
  if (worker.object() == nullptr) return true;
  const auto threw = guarded([&] { worker.save_record(); });
  if (threw) end(worker, WorkerExit::crashed, *threw, false);
  return !threw;
}

void HostedWorkers::end_turn(HostedWorker& worker) {
  if (worker.ending) return close(worker, *worker.ending);
  if (worker.durable() != nullptr && !save(worker)) return;
  if (classes_->rebuild) rebuild(worker);
  next_turn(worker);
  if (worker.durable() != nullptr && worker.mailbox.empty() && !classes_->rebuild) worker.durable()->rest();
}

/// Its object goes, as in a crash; the next message finds one that was made from its record.
void HostedWorkers::rebuild(HostedWorker& worker) {
  const auto* durable = worker.durable();
  if (durable == nullptr || !durable->safe() || worker.object() == nullptr || !worker.free_to_freeze())
    return;
  Bytes state;
  if (guarded([&] { state = worker.record(); })) return;
  worker.put_away(std::move(state));
  worker.asleep = true;
}

/// It ends by itself, or is told to: a durable one when the store has what it is then.
void HostedWorkers::close(HostedWorker& worker, WorkerExit exit) {
  auto* durable = worker.durable();
  if (durable == nullptr || !log_of(worker).up) return end(worker, exit, {}, true);
  const runtime::DurableLife::Turn life(durable);
  if (is_refused(worker)) return;
  if (worker.why_it_ends || worker.object() == nullptr)
    return end(worker, exit, worker.why_it_ends.value_or(""), false);
  if (durable->close()) {
    worker.state = HostedWorker::State::stopping;
    worker.ending = exit;
    give_up_later(worker);
    const auto reason = gates_open_ ? std::optional(worker.stop_reason) : std::nullopt;
    if (const auto threw = guarded([&] { worker.run_last(exit, reason); }))
      return end(worker, WorkerExit::crashed, *threw, false);
  }
  if (save(worker) && durable->safe()) end(worker, exit, {}, false);
}

/// The answer of the store calls close().
void HostedWorkers::end_after_save(HostedWorker& worker, WorkerExit exit, std::string why) {
  const bool stops =
      std::exchange(worker.state, HostedWorker::State::stopping) == HostedWorker::State::stopping;
  worker.ending = exit;
  worker.why_it_ends = std::move(why);
  if (worker.durable()->close() && stops) give_up_later(worker);
}

void HostedWorkers::give_up_later(HostedWorker& worker) {
  later(worker.serial(), worker.shutdown_timeout, [this](HostedWorker& w) {
    w.durable()->give_up();
    end(w, *w.ending, w.why_it_ends.value_or("the store did not answer in time"), false);
  });
}

bool HostedWorkers::run_reminders(HostedWorker& worker, std::string& why) {
  return worker.run_reminders(
      [&](protocol::PostedMessage& reminder) { return handle(worker, reminder, why); });
}

}  // namespace processhub::sim
