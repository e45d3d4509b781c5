#include "core/runtime/loop/hub_loop.hpp"

#include <algorithm>
#include <utility>

namespace processhub::runtime {

namespace {

namespace event = protocol::event;

constexpr Duration kArrivalTime =
    std::chrono::microseconds(1000);  // of one turn, spent on what the network brought
constexpr Duration kCommandTime = std::chrono::microseconds(1500);  // of one turn, spent on commands

}  // namespace

HubLoop::HubLoop(World world)
    : world_(std::move(world)),
      answers_(world_.callbacks),
      performer_(*world_.transport, world_.host, world_.traffic, answers_, world_.callbacks, world_.hooks,
                 world_.log, world_.admin, world_.ask_store),
      arrivals_(lag_, world_.log),
      taken_(world_.commands) {}

HubLoop::~HubLoop() {
  stop(StopWorkers::at_once);
  join();
}

void HubLoop::stop(StopWorkers how) {
  if (stop_.give(how)) wake();
}

void HubLoop::watch(LoopThread::Clock::time_point now) {
  if (thread_.replace_if_held(now))
    world_.log.warn(LogPart::workers,
                    "an inline handler has not returned; the loop continues on a new thread");
}

void HubLoop::run(std::shared_ptr<LoopTenure> interrupted) {
  inline_answers_.begin();
  see_time();
  if (interrupted) {
    interrupted->effects_in_use = std::exchange(effects_, performer_.take_unperformed());
    interrupted.reset();
  } else {
    world_.core->start(now_, effects_);
  }
  finish_turn();
  while (!stop_.given() && !performer_.terminated()) turn();
  wind_down();
}

void HubLoop::turn() {
  const bool sleep = !more_ && arrivals_.empty() && taken_.done() && inline_answers_.empty() &&
                     world_.commands.prepare_to_sleep();
  look_at_network(sleep ? idle_time() : Duration(0));
  slice_.begin_turn(now_);
  world_.core->set_tap(world_.tap.open() ? &world_.tap : nullptr);
  take_arrivals();
  // Once for each look: in every turn, it would multiply the time until the next one.
  const bool own_work = arrivals_.empty();
  if (own_work) {
    take_commands();
    more_ = world_.core->run(now_, effects_, slice_.size()) || more_;
  }
  world_.core->flush(now_, effects_);
  finish_turn();
  const auto ended = boot_now();
  lag_.end_turn(ended);
  if (!world_.core->kept_house()) return;
  if (own_work) slice_.end_turn(ended);
  account();
  world_.hooks.report_slow(now_);
  world_.tap.expire(now_);
}

/// Short enough for the core, for open calls, and to prove to the workers that the loop lives. Also while
/// idle a caller's new deadline counts: it is seen either here or by due_at().
Duration HubLoop::idle_time() {
  see_time();
  const Duration pulse = Duration(world_.config.stall_limit) / 4;
  auto until = std::min(world_.core->next_deadline(), now_ + pulse);
  sleeps_until_.store(until.count());
  until = std::min(until, world_.core->direct_deadline());
  return std::max(until - now_, Duration(0));
}

void HubLoop::look_at_network(Duration timeout) {
  more_ = !arrivals_.empty();
  if (!more_) {
    lag_.wait();
    more_ = world_.transport->poll(timeout, arrivals_, frames_.size());
  }
  sleeps_until_.store(0);
  see_time();
  lag_.wake_up(now_);  // with the first thing that arrived, or with nothing
}

/// A frame may carry hundreds of specs: what does not fit into this turn waits, and the network waits behind
/// it.
void HubLoop::take_arrivals() {
  const auto limit = now_ + kArrivalTime;
  int handled = 0;
  for (; !arrivals_.empty() && now_ < limit; ++handled) {
    step_core(std::move(arrivals_.front()));
    arrivals_.pop_front();
    see_time();
  }
  frames_.note(handled, now_ < limit);
  more_ = more_ || !arrivals_.empty();
}

void HubLoop::take_commands() {
  if (taken_.refill()) lag_.note_queue_wait(now_ - world_.commands.waiting_since());
  const auto limit = now_ + kCommandTime;
  while (!taken_.done() && now_ < limit) {
    auto& batch = taken_.first();
    step(std::move(batch.items[batch.next++]));
    see_time();
  }
}

/// Inline handlers answer, and messages turn out to have no worker, while the effects are carried out: the
/// core hears of it afterwards.
void HubLoop::take_what_effects_caused() {
  auto undelivered = performer_.take_undelivered();
  const bool measure = performer_.take_measure();
  if (inline_answers_.empty() && undelivered.empty() && !measure) return;
  inline_answers_.pass_to([this](auto&& answer) { step_core(std::move(answer)); });
  for (auto& message : undelivered) step_core(std::move(message));
  if (measure) step_core(event::LoadMeasured{meter_.measure()});
  if (!arrivals_.closed()) world_.core->flush(now_, effects_);
  performer_.perform(effects_);
}

void HubLoop::step(Command&& command) {
  if (!std::holds_alternative<std::monostate>(command.answer))
    answers_.open(command.token, std::move(command.answer));
  taken_buckets_.insert(taken_buckets_.end(), command.buckets.begin(), command.buckets.end());
  if (command.place == Place::fence) world_.commands.passed_fence();
  if (const auto* down = get_if<event::WorkerDown>(&command.event)) performer_.worker_is_down(down->serial);
  world_.core->step(now_, std::move(command.event), effects_);
}

/// Effects first, then what other threads read, then what tells them to read it.
void HubLoop::finish_turn() {
  performer_.perform(effects_);
  take_what_effects_caused();
  for (const auto bucket : taken_buckets_) world_.traffic.leave(bucket);
  taken_buckets_.clear();
  if (world_.core->kept_house()) publish_views();
  performer_.settle();
  renew_worker_lease();
}

void HubLoop::publish_views() {
  publish_registry();
  if (auto changed = world_.core->take_cluster_change()) {
    if (world_.crash_site != nullptr) world_.crash_site->set_members(changed->nodes);
    world_.cluster.publish(std::move(*changed));
  }
}

void HubLoop::publish_registry() {
  auto changes = world_.core->take_registry_changes();
  std::vector<std::string> ids;
  if (world_.watch.any())
    for (const auto& change : changes) ids.push_back(change.id);
  std::vector<hook::ChildRunning> news;
  if (world_.hooks.wants_running())
    news = running_.take(changes, [&](const std::string& id) { return world_.registry.instances(id); });
  world_.registry.apply(std::move(changes));
  for (const auto& id : ids) world_.watch.changed(id);
  for (auto& one : news) world_.hooks.emit(std::move(one));
}

/// With the time the core has seen, not the present: after a gap the core gets to close the gates first.
void HubLoop::renew_worker_lease() {
  world_.host->set_alive_until(
      std::min(now_ + Duration(world_.config.stall_limit), world_.core->turns_until()));
}

void HubLoop::account() {
  auto stats = world_.core->stats();
  lag_.add_to(stats);
  stats.send_refusals += performer_.send_refusals();
  world_.cluster.publish(stats, lag_.meters(world_.core->meters()));
  refused_links_.look(now_, *world_.transport, world_.log);
}

void HubLoop::wind_down() {
  const auto error = ending();
  if (performer_.terminated())
    world_.log.error(LogPart::hub, "this node ends: " + performer_.why_terminated());
  arrivals_.close();
  const auto how = stop_.how();
  if (how == StopWorkers::with_state) save_workers();
  if (performer_.terminated() || how != StopWorkers::at_once) stop_workers();
  world_.host->close_gates();
  world_.commands.close();
  drop_commands(error);
  const Error in_flight{ErrorCode::unknown, error.message + " with the request in flight"};
  answers_.end_all(in_flight);
  for (const auto& answer : world_.core->abandon_calls())
    OpenAnswers::end_call(world_.callbacks, answer, in_flight);
  world_.transport->close();
  world_.cluster.end(performer_.why_terminated());
  if (performer_.terminated()) world_.on_terminated();
}

Error HubLoop::ending() const {
  if (performer_.terminated()) return {ErrorCode::stopped, "the hub ended: " + performer_.why_terminated()};
  return {ErrorCode::stopped, "the hub stopped"};
}

/// Until `done`, at most the hub's shutdown_timeout and a second.
void HubLoop::wait_for_workers(const std::function<bool()>& done) {
  see_time();
  const auto deadline = now_ + Duration(world_.config.shutdown_timeout) + std::chrono::seconds(1);
  while (!done() && now_ < deadline) {
    renew_worker_lease();
    const bool sleep = world_.commands.prepare_to_sleep();
    world_.transport->poll(sleep ? Duration(std::chrono::milliseconds(50)) : Duration(0), arrivals_,
                           FrameBudget::kMost);
    see_time();
    drop_commands(ending());
  }
}

/// One that waits for others all that time, or hangs, begins anew.
void HubLoop::save_workers() {
  for (const auto& child : world_.registry.list())
    for (const auto& instance : child.instances) legacy_.know(instance.ref.serial, child.spec.id);
  performer_.running().for_each([&](std::uint64_t serial) {
    legacy_.await(serial);
    world_.host->freeze({serial, true, true});
  });
  wait_for_workers([&] { return legacy_.all_saved(); });
  for (const auto& id : legacy_.unsaved())
    world_.log.warn(LogPart::workers, "'" + id + "' did not save its state in time");
}

/// Those that hang are the host's to report.
void HubLoop::stop_workers() {
  const auto reason = performer_.terminated()                  ? StopReason::conflict
                      : stop_.how() == StopWorkers::with_state ? StopReason::move
                                                               : StopReason::shutdown;
  performer_.running().for_each([&](std::uint64_t serial) { world_.host->stop(serial, reason); });
  wait_for_workers([&] { return performer_.running().empty(); });
}

/// Takes what is in the queue; only the ends of workers still count.
void HubLoop::drop_commands(const Error& error) {
  taken_.drop_all([&](Command& command) { drop(command, error); });
}

void HubLoop::drop(Command& command, const Error& error) {
  OpenAnswers::end(world_.callbacks, std::move(command.answer), error);
  for (const auto bucket : command.buckets) world_.traffic.leave(bucket);
  if (command.place == Place::fence) world_.commands.passed_fence();
  if (auto* down = get_if<event::WorkerDown>(&command.event)) {
    performer_.worker_is_down(down->serial);
    end_direct_calls(down->leftovers, error);
    legacy_.take_from(*down);
  } else if (auto* frozen = get_if<event::WorkerFrozen>(&command.event)) {
    end_direct_calls(frozen->leftovers, error);
    legacy_.take_from(*frozen);
  } else {
    drop_message(command.event, error);
  }
}

void HubLoop::drop_message(protocol::Event& event, const Error& error) {
  const auto keep = [this](event::CastChild&& cast) {
    if (stop_.how() == StopWorkers::with_state) legacy_.keep(std::move(cast));
  };
  if (auto* cast = get_if<event::CastChild>(&event)) keep(std::move(*cast));
  if (const auto* call = get_if<event::CallChild>(&event))
    OpenAnswers::end_call(world_.callbacks, call->answer, error);
  if (auto* messages = get_if<event::SendMessages>(&event))
    messages->batch.each([&](const protocol::CallView& message, std::string_view, const CallAnswer& answer) {
      answer ? OpenAnswers::end_call(world_.callbacks, answer, error) : keep(event::cast_of(message));
    });
}

/// Their handlers have not run, so they need not end as `unknown`.
void HubLoop::end_direct_calls(const std::vector<protocol::PostedMessage>& left, const Error& error) {
  for (const auto& message : left)
    if (const auto answer = direct_calls().answered(message.reply, error, boot_now))
      OpenAnswers::end_call(world_.callbacks, answer, error);
}

void HubLoop::step_core(protocol::Event&& event) {
  if (!arrivals_.closed()) world_.core->step(now_, std::move(event), effects_);
}

}  // namespace processhub::runtime
