#include "core/node/node_loop.hpp"

#include <algorithm>
#include <utility>

#include "core/base/mutation.hpp"

namespace processhub::runtime {

namespace {

// The most that one turn spends on each.
constexpr Duration kArrivalTime = std::chrono::microseconds(1000);
constexpr Duration kCommandTime = std::chrono::microseconds(1500);

}  // namespace

NodeLoop::NodeLoop(NodeContext& node, LoopOutput& output)
    : node_(node),
      output_(output),
      answers_(node.callbacks),
      performer_(node, output, answers_),
      arrivals_(lag_, node.process),
      taken_(node.commands) {}

void NodeLoop::start() {
  node_.inline_answers.begin();
  read_clock();
  node_.core.start(now_, effects_);
  finish_turn();
}

void NodeLoop::take_over(LoopTenure& interrupted) {
  node_.inline_answers.begin();
  read_clock();
  interrupted.effects_in_use = std::exchange(effects_, performer_.take_unperformed());
  finish_turn();
}

/// The wait ends in time to renew the workers' lease. The deadline of a new direct call is either seen here,
/// or its caller sees `sleeps_until`.
Duration NodeLoop::prepare_to_sleep() {
  const bool is_idle = shutdown_ || (!has_work_ && taken_.done() && !has_results());
  const auto sleep = is_idle ? node_.commands.prepare_to_sleep(now_ < performer_.gathers_until()) : Sleep::no;
  if (sleep == Sleep::no) return {};
  read_clock();
  const auto due = shutdown_ ? shutdown_->deadline() : node_.core.next_deadline();
  auto until = std::min(due, now_ + Duration(node_.config.stall_limit) / 4);
  if (sleep == Sleep::while_gathering) until = std::min(until, performer_.gathers_until());
  node_.sleeps_until.store(until);
  until = std::min(until, node_.core.direct_deadline());
  return std::max(until - now_, Duration(0));
}

void NodeLoop::turn(Duration timeout) {
  poll(timeout);
  if (shutdown_) return continue_shutdown();
  slice_.begin_turn(now_);
  node_.core.set_tap(node_.tap != nullptr && node_.tap->open() ? node_.tap : nullptr);
  take_arrivals();
  // Only once for each poll. In every turn, it would multiply the time until the next poll.
  const bool does_own_work = arrivals_.empty();
  if (does_own_work) {
    take_commands();
    has_work_ = node_.core.run(now_, effects_, slice_.size()) || has_work_;
  }
  node_.core.flush(now_, effects_);
  finish_turn();
  const auto ended = node_.process.now();
  lag_.end_turn(ended);
  if (does_own_work && node_.core.kept_house()) slice_.end_turn(ended);
}

void NodeLoop::count(protocol::event::PublicationsDropped dropped) {
  step(std::move(dropped));
  has_work_ = true;
}

void NodeLoop::poll(Duration timeout) {
  has_work_ = !arrivals_.empty();
  if (!has_work_) {
    lag_.wait();
    has_work_ = node_.transport.poll(timeout, arrivals_, shutdown_ ? FrameBudget::kMost : frames_.size());
  }
  node_.sleeps_until.store({});
  read_clock();
  lag_.wake_up(now_);  // unless an arrival has done so
}

bool NodeLoop::has_time_until(Time limit) {
  read_clock();
  return now_ < limit && (node_.probe == nullptr || !node_.probe->is_out_of_time());
}

/// A frame may carry hundreds of specs. Those that do not fit into this turn wait, and so does the next poll.
void NodeLoop::take_arrivals() {
  const auto limit = now_ + kArrivalTime;
  int handled = 0;
  bool has_time = true;
  for (; has_time && !arrivals_.empty(); has_time = has_time_until(limit), ++handled) {
    step(std::move(arrivals_.front()));
    arrivals_.pop_front();
  }
  frames_.note(handled, has_time);
  has_work_ = has_work_ || !arrivals_.empty();
}

void NodeLoop::take_commands() {
  if (taken_.refill()) lag_.note_queue_wait(now_ - node_.commands.waiting_since());
  if (node_.commands.take_burst())
    node_.callbacks.post([&queue = node_.commands] { queue.free_unused_memory(); });
  const auto limit = now_ + kCommandTime;
  for (bool has_time = true; has_time && !taken_.done() && node_.core.takes_commands();
       has_time = has_time_until(limit)) {
    auto& batch = taken_.first();
    execute(std::move(batch.items[batch.next++]));
  }
}

void NodeLoop::execute(Command&& command) {
  if (!std::holds_alternative<std::monostate>(command.answer))
    answers_.open(command.token, std::move(command.answer));
  taken_buckets_.insert(taken_buckets_.end(), command.buckets.begin(), command.buckets.end());
  if (command.place == Place::fence) node_.commands.passed_fence();
  if (const auto* down = get_if<protocol::event::WorkerDown>(&command.event))
    performer_.worker_is_down(down->serial);
  step(std::move(command.event));
}

void NodeLoop::step(protocol::Event&& event) {
  if (node_.probe != nullptr) node_.probe->before_event(event);
  node_.core.step(now_, std::move(event), effects_);
}

/// Effects first, then the views that other threads read, then the answers and hooks that make them read.
void NodeLoop::finish_turn() {
  if (mutated(Mutation::leaves_bucket_early)) leave_buckets();
  end_phase();
  performer_.perform(effects_);
  take_results_of_effects();
  leave_buckets();
  end_phase();
  if (node_.core.kept_house()) {
    output_.publish_views(node_.core);
    save_registry(false);
  }
  end_phase();
  performer_.settle();
  renew_worker_lease();
}

/// Only one round, so that the turn ends. The next turn takes the results of these effects.
void NodeLoop::take_results_of_effects() {
  if (!has_results()) return;
  node_.inline_answers.pass_to([this](protocol::Event&& answer) { step(std::move(answer)); });
  for (auto& result : performer_.take_results()) step(std::move(result));
  node_.core.flush(now_, effects_);
  performer_.perform(effects_);
}

void NodeLoop::save_registry(bool is_last) {
  if (!node_.save_registry) return;
  if (auto update = node_.core.take_registry_update(is_last)) node_.save_registry(std::move(*update));
}

/// This opens the direct path, so the messages of this turn must be in their mailboxes.
void NodeLoop::leave_buckets() {
  if (taken_buckets_.empty() || !node_.core.takes_commands()) return;
  for (const auto bucket : taken_buckets_) node_.traffic.leave(bucket);
  taken_buckets_.clear();
}

/// From the time that the core has seen, not the present: after a pause, the core must close the gates first.
void NodeLoop::renew_worker_lease() {
  node_.workers->set_alive_until(
      std::min(now_ + Duration(node_.config.stall_limit), node_.core.turns_until()));
}

void NodeLoop::shut_down(StopWorkers how, const std::vector<ChildInfo>& children) {
  PH_CHECK(!shutdown_);
  save_registry(true);
  shutdown_.emplace(NodeShutdown::Parts{node_, taken_, answers_, performer_, output_}, how, children);
  read_clock();
  if (!has_ended()) continue_shutdown();
}

void NodeLoop::continue_shutdown() {
  while (!arrivals_.empty()) arrivals_.pop_front();
  renew_worker_lease();
  shutdown_->advance(now_);
}

HubStats NodeLoop::stats() const {
  auto stats = node_.core.stats();
  lag_.add_to(stats);
  stats.send_refusals += performer_.send_refusals();
  return stats;
}

}  // namespace processhub::runtime
