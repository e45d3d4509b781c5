#include "core/runtime/workers/worker_cell.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include "core/runtime/admin/admin.hpp"
#include "core/runtime/workers/worker_engine.hpp"
#include "core/runtime/workers/worker_hub.hpp"

namespace processhub::runtime {

void DedicatedSignal::raise() {
  std::lock_guard lock(mutex_);
  raised_ = true;
  changed_.notify_one();
}

void DedicatedSignal::close() {
  std::lock_guard lock(mutex_);
  closed_ = true;
  changed_.notify_one();
}

bool DedicatedSignal::wait() {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this] { return raised_ || closed_; });
  raised_ = false;
  return !closed_;
}

namespace {
std::unique_ptr<Passivation> passivation_of(const ChildSpec& spec) {
  if (!spec.passivate_after) return nullptr;
  auto out = std::make_unique<Passivation>();
  out->after = *spec.passivate_after;
  return out;
}
}  // namespace

WorkerCell::WorkerCell(std::shared_ptr<WorkerEngine> engine, const protocol::effect::StartWorker& start,
                       const WorkerClass* worker_class)
    : WorkerObject(start, worker_class),
      engine_(std::move(engine)),
      life_{start.role, start.reason, start.generation.restarts, start.generation.epoch,
            start.shutdown_timeout},
      passivation(passivation_of(*start.spec->kind)),
      has_inline_handlers(worker_class &&
                          std::any_of(worker_class->handlers.begin(), worker_class->handlers.end(),
                                      [](const HandlerEntry& h) { return h.run_inline; })) {
  begun.only_prepared = start.prepare;
}

WorkerCell::~WorkerCell() = default;

NodeId WorkerCell::node() const { return engine_->self(); }
const std::string& WorkerCell::hub_id() const { return engine_->hub_id(); }

// -- what WorkerObject needs of its surroundings

void WorkerCell::arm(TimerId timer, SteadyTime due) { engine_->timers().arm({due, serial(), timer}); }
void WorkerCell::disarm(TimerId timer, SteadyTime due) { engine_->timers().disarm({due, serial(), timer}); }
void WorkerCell::watch(MonitorId monitor, std::string_view id) {
  engine_->port().call([&](WorkerEvents& events) { events.monitor_from_worker(serial(), monitor, id); });
}
void WorkerCell::watch_family(MonitorId monitor) {
  engine_->port().call(
      [&](WorkerEvents& events) { events.monitor_family_from_worker(serial(), monitor, id()); });
}
void WorkerCell::unwatch(MonitorId monitor) {
  engine_->port().call([&](WorkerEvents& events) { events.unmonitor_from_worker(serial(), monitor); });
}
void WorkerCell::tell_core(protocol::Event event) {
  engine_->port().call([&](WorkerEvents& events) { events.event_from_worker(std::move(event)); });
}
std::unique_ptr<HubAccess> WorkerCell::make_hub() { return std::make_unique<WorkerHub>(*this); }

// -- what the user's code asks for

void WorkerCell::end_with(protocol::WorkerExit exit, std::string why) {
  ending_ = std::make_unique<Ending>(Ending{exit, std::move(why)});
}

void WorkerCell::finish() {
  if (!ending_ && may_end()) end_with(protocol::WorkerExit::finished, {});
}

void WorkerCell::stop_self() {
  if (may_end()) end_with(protocol::WorkerExit::stop_self, {});
}

void WorkerCell::send_cast(std::string_view to, std::string_view message, Bytes body) {
  if (given_up()) return;
  engine_->port().call(
      [&](WorkerEvents& events) { events.cast_from_worker(to, message, std::move(body), {}); });
}

void WorkerCell::send_broadcast(std::string_view tag, std::string_view message, Bytes body) {
  if (given_up()) return;
  engine_->port().call(
      [&](WorkerEvents& events) { events.broadcast_from_worker(tag, message, std::move(body), false); });
}

std::function<void()> WorkerCell::expect(std::function<void()> then) {
  auto cell = given_up() ? nullptr : engine_->find(serial());
  if (!cell) return nullptr;
  const auto call = expect_answer([then = std::move(then)](const Result<Bytes>&) { then(); });
  return [cell = std::move(cell), call] { cell->engine_->enqueue(cell, CallAnswered{call, Bytes{}}); };
}

void WorkerCell::tell(const std::function<void(WorkerEvents&)>& what) {
  if (!given_up()) engine_->port().call(what);
}

void WorkerCell::unheard(const Error& error) {
  engine_->report(protocol::LogLevel::warn,
                  describe() + ": nobody looked at a request that failed: " + error.message);
}

void WorkerCell::begin_with(Result<ChildSpec> altered) {
  altered_ = std::make_unique<const Result<ChildSpec>>(std::move(altered));
}

void WorkerCell::send_call(std::uint64_t call, std::string_view to, std::string_view message, Bytes body,
                           const CallOptions& options) {
  auto cell = given_up() ? nullptr : engine_->find(serial());
  if (!cell) return;
  // The continuation stays here: it must run, or be destroyed, on this worker's turns only.
  auto done = [cell = std::move(cell), call](Result<Bytes> answer) {
    cell->engine_->enqueue(cell, CallAnswered{call, std::move(answer)});
  };
  engine_->port().call([&](WorkerEvents& events) {
    events.call_from_worker(to, message, std::move(body), options, std::move(done));
  });
}

// -- the user's code

void WorkerCell::construct() {
  if (altered_ && !*altered_) throw std::runtime_error(altered_->error().message);
  WorkerObject::construct(begun.state_refused);
}

bool WorkerCell::free_to_freeze() {
  if (expects_answers() || merges_waiting.load() > 0) return false;
  std::lock_guard lock(user_.lock);
  if (!callers_) return true;
  std::erase_if(callers_->open, [](const auto& answer) { return answer->done(); });
  return callers_->open.empty();
}

bool WorkerCell::free_to_sleep() {
  return free_to_freeze() && !has_timers_or_monitors() && (durable() == nullptr || durable()->safe());
}

void WorkerCell::take_role(const RoleChange& change) {
  life_.epoch = change.epoch;
  life_.role = change.role;
  if (change.tell) worker().on_role(change.role);
}

// -- the turn lock

void WorkerCell::show_batch() {
  batch_.messages.store(batch_.items.messages(), std::memory_order_relaxed);
  batch_.weight.store(batch_.items.weight(), std::memory_order_relaxed);
}

void WorkerCell::enter_user() {
  std::lock_guard lock(user_.lock);
  user_.inside = true;
}

bool WorkerCell::leave_user() {
  std::lock_guard lock(user_.lock);
  user_.inside = false;
  return !given_up();
}

std::unique_ptr<MailItem> WorkerCell::next_item(bool& given_up_now) {
  std::lock_guard lock(user_.lock);
  given_up_now = given_up();
  user_.inside = false;
  if (given_up_now) return nullptr;
  auto item =
      freeze.hold.load(std::memory_order_relaxed) ? batch_.items.pop_inner() : batch_.items.pop_front();
  show_batch();
  user_.inside = item != nullptr;
  return item;
}

bool WorkerCell::answering(const std::shared_ptr<CallerReply>& answer) {
  std::lock_guard lock(user_.lock);
  if (given_up()) return false;
  if (!callers_) callers_ = std::make_unique<Callers>();
  callers_->current = answer;
  return true;
}

void WorkerCell::answered() {
  std::lock_guard lock(user_.lock);
  if (!callers_) return;  // given up: they have their answers
  auto answer = std::exchange(callers_->current, nullptr);
  if (!answer || answer->done()) return;
  auto& open = callers_->open;
  if (open.size() == open.capacity()) std::erase_if(open, [](const auto& a) { return a->done(); });
  open.push_back(std::move(answer));
}

std::vector<std::shared_ptr<CallerReply>> WorkerCell::take_open_answers() {
  std::lock_guard lock(user_.lock);
  const auto callers = std::exchange(callers_, nullptr);
  if (!callers) return {};
  auto open = std::move(callers->open);
  if (callers->current) open.push_back(std::move(callers->current));
  return open;
}

void WorkerCell::load_batch(MailQueue&& batch) {
  std::lock_guard lock(user_.lock);
  batch_.items = std::move(batch);
  show_batch();
}

bool WorkerCell::has_items() {
  std::lock_guard lock(user_.lock);
  return !batch_.items.empty();
}

MailQueue WorkerCell::unload_batch() {
  std::lock_guard lock(user_.lock);
  auto batch = std::exchange(batch_.items, {});
  show_batch();
  return batch;
}

std::unique_ptr<MailItem> WorkerCell::drop_oldest_of_batch() {
  std::lock_guard lock(user_.lock);
  auto item = batch_.items.drop_oldest_message();
  show_batch();
  return item;
}

bool WorkerCell::give_up() {
  std::lock_guard lock(user_.lock);
  if (!user_.inside) return false;
  user_.given_up.store(true, std::memory_order_relaxed);
  return true;
}

}  // namespace processhub::runtime
