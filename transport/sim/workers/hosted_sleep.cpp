// Passivation on a simulated node: a worker that idles loses its object, and gets it back with the next
// message.
#include <utility>

#include "transport/sim/workers/hosted_workers.hpp"

namespace processhub::sim {

void HostedWorkers::awake(HostedWorker& worker) {
  worker.last_used = now();
  if (const auto after = worker.passivate_after())
    later(worker.serial(), *after, [this](HostedWorker& w) { look_whether_idle(w); });
}

/// Looks again in any case while it is awake: it may have a reason to stay so.
void HostedWorkers::look_whether_idle(HostedWorker& worker) {
  if (worker.asleep) return;
  const Duration after = *worker.passivate_after();
  const auto due = worker.last_used + after;
  const bool idles = due <= now() && worker.state == HostedWorker::State::up && worker.mailbox.empty() &&
                     !worker.freeze && gates_open_ && site_.may_run() && worker.free_to_sleep();
  if (idles && put_away(worker)) return;
  later(worker.serial(), due > now() ? due - now() : after,
        [this](HostedWorker& w) { look_whether_idle(w); });
}

/// False: save_state threw, and it stays awake.
bool HostedWorkers::put_away(HostedWorker& worker) {
  Bytes state;
  const auto rest = [&] { worker.object()->on_stop(StopReason::passivation); };
  const bool durable = worker.durable() != nullptr;
  if (durable && guarded([&] { worker.run(rest), worker.durable()->hurry(), worker.save_record(); }))
    return false;
  if (guarded([&] { state = worker.worker_class()->save(*worker.object()); })) return false;
  if (!durable) guarded(rest);
  worker.put_away(std::move(state));
  worker.asleep = true;
  if (worker.ending) close(worker, *worker.ending);
  return true;
}

bool HostedWorkers::wake(HostedWorker& worker, std::string& why) {
  const auto threw = guarded([&] {
    worker.construct();
    worker.start(StartReason::activation);
  });
  if (threw) why = *threw;
  worker.asleep = false;
  awake(worker);
  return !threw;
}

}  // namespace processhub::sim
