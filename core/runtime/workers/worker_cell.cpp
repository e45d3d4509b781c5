#include "core/runtime/workers/worker_cell.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include "core/base/clock.hpp"
#include "core/runtime/admin/admin.hpp"
#include "core/runtime/workers/worker_engine.hpp"
#include "core/runtime/workers/worker_hub.hpp"

namespace processhub::runtime {

void intrusive_ptr_add_ref(const WorkerCell* cell) { cell->owners_.fetch_add(1, std::memory_order_relaxed); }

void intrusive_ptr_release(const WorkerCell* cell) {
  if (cell->owners_.fetch_sub(1, std::memory_order_acq_rel) == 1) delete cell;
}

WorkerCell::WorkerCell(SetupPtr setup, const protocol::effect::StartWorker& start)
    : WorkerObject(start),
      setup_(std::move(setup)),
      epoch_(start.generation.epoch),
      restarts_(start.generation.restarts),
      role_(start.role),
      start_reason_(start.reason) {
  begun.only_prepared = start.prepare;
}

WorkerCell::~WorkerCell() = default;

void WorkerCell::rest(ActivityStock& stock) {
  auto& owed = activity_->turn.owed;
  while (!owed.empty() && owed.back()->done()) owed.pop_back();  // only the last: there may be thousands
  if (activity_->is_over()) stock.put(std::move(activity_));
}

NodeId WorkerCell::node() const { return engine().self(); }
const std::string& WorkerCell::hub_id() const { return engine().hub_id(); }

// -- what WorkerObject needs of its surroundings

Time WorkerCell::hub_time() const { return boot_now(); }
void WorkerCell::dead_letter(std::string_view message, const std::string& why) {
  engine().report(protocol::LogLevel::error, describe() + ": " + why);
  protocol::PostedMessage lost{std::string(message)};
  engine().discard(*this, lost, {ErrorCode::worker_crashed, why});
}
void WorkerCell::arm(TimerId timer, SteadyTime due) { engine().timers().arm({due, serial(), timer}); }
void WorkerCell::disarm(TimerId timer, SteadyTime due) { engine().timers().disarm({due, serial(), timer}); }
void WorkerCell::watch(MonitorId monitor, std::string_view id) {
  engine().port().call([&](WorkerEvents& events) { events.monitor_from_worker(serial(), monitor, id); });
}
void WorkerCell::watch_family(MonitorId monitor) {
  engine().port().call(
      [&](WorkerEvents& events) { events.monitor_family_from_worker(serial(), monitor, id()); });
}
void WorkerCell::unwatch(MonitorId monitor) {
  engine().port().call([&](WorkerEvents& events) { events.unmonitor_from_worker(serial(), monitor); });
}
void WorkerCell::tell_core(protocol::Event event) {
  engine().port().call([&](WorkerEvents& events) { events.event_from_worker(std::move(event)); });
}
std::unique_ptr<HubAccess> WorkerCell::make_hub() { return std::make_unique<WorkerHub>(*this); }

// -- what the user's code asks for

void WorkerCell::end_with(protocol::WorkerExit exit, std::string why) {
  if (!activity_) return;  // asked by its destructor, as the hub ends
  activity_->turn.ending = std::make_unique<Ending>(Ending{exit, std::move(why)});
}

void WorkerCell::finish() {
  if (ending() == nullptr && may_end()) end_with(protocol::WorkerExit::finished, {});
}

void WorkerCell::stop_self() {
  if (may_end()) end_with(protocol::WorkerExit::stop_self, {});
}

void WorkerCell::send_cast(std::string_view to, std::string_view message, Bytes&& body) {
  if (given_up()) return;
  engine().port().call(
      [&](WorkerEvents& events) { events.cast_from_worker(to, message, std::move(body), {}); });
}

void WorkerCell::send_broadcast(std::string_view tag, std::string_view message, Bytes body) {
  if (given_up()) return;
  engine().port().call(
      [&](WorkerEvents& events) { events.broadcast_from_worker(tag, message, std::move(body), false); });
}

std::function<void()> WorkerCell::expect(std::function<void()> then) {
  auto cell = given_up() ? nullptr : engine().find(serial());
  if (!cell) return nullptr;
  const auto call = expect_answer([then = std::move(then)](const Result<Bytes>&) { then(); });
  return [cell = std::move(cell), call] { cell->engine().enqueue(cell, CallAnswered{call, Bytes{}}); };
}

void WorkerCell::tell(const std::function<void(WorkerEvents&)>& what) {
  if (!given_up()) engine().port().call(what);
}

void WorkerCell::unheard(const Error& error) {
  engine().report(protocol::LogLevel::warn,
                  describe() + ": nobody looked at a request that failed: " + error.message);
}

void WorkerCell::begin_with(Result<ChildSpec> altered) {
  setup_->altered = std::make_unique<const Result<ChildSpec>>(std::move(altered));
}

void WorkerCell::send_call(std::uint64_t call, std::string_view to, std::string_view message, Bytes body,
                           const CallOptions& options) {
  auto cell = given_up() ? nullptr : engine().find(serial());
  if (!cell) return;
  // The continuation stays here: it must run, or be destroyed, on this worker's turns only.
  auto done = [cell = std::move(cell), call](Result<Bytes> answer) {
    cell->engine().enqueue(cell, CallAnswered{call, std::move(answer)});
  };
  engine().port().call([&](WorkerEvents& events) {
    events.call_from_worker(to, message, std::move(body), options, std::move(done));
  });
}

// -- the user's code

void WorkerCell::construct() {
  if (altered() != nullptr && !*altered()) throw std::runtime_error(altered()->error().message);
  auto& kept = asleep() ? passivation()->state : activity_->first_state;
  WorkerObject::construct(std::move(kept), begun.state_refused);
}

void WorkerCell::put_away(Bytes kept) {
  WorkerObject::put_away();
  passivation()->state = std::make_shared<const Bytes>(std::move(kept));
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

bool WorkerCell::free_to_freeze() {
  if (freeze.was_cancelled.exchange(false)) stop_awaiting_spawned();
  if (expects_answers() || merges_waiting.load() > 0) return false;
  // The stop that follows waits for the store.
  if (durable() != nullptr && freeze.how == Freeze::without_state) return !durable()->has_unanswered_calls();
  auto& turn = activity_->turn;
  const std::lock_guard lock(turn.lock);
  std::erase_if(turn.owed, [](const auto& answer) { return answer->done(); });
  return turn.owed.empty();
}

bool WorkerCell::free_to_sleep() {
  return free_to_freeze() && !has_timers_or_monitors() && (durable() == nullptr || durable()->safe());
}

void WorkerCell::take_role(const RoleChange& change) {
  epoch_ = change.epoch;
  role_ = change.role;
  if (change.tell) worker().on_role(change.role);
}

// -- the turn lock

void WorkerCell::show_batch() {
  auto& turn = activity_->turn;
  turn.messages.store(turn.batch.messages(), std::memory_order_relaxed);
  turn.weight.store(turn.batch.weight(), std::memory_order_relaxed);
}

void WorkerCell::enter_user() {
  auto& turn = activity_->turn;
  const std::lock_guard lock(turn.lock);
  turn.in_user_code = true;
}

bool WorkerCell::leave_user() {
  auto& turn = activity_->turn;
  const std::lock_guard lock(turn.lock);
  turn.in_user_code = false;
  return !given_up();
}

std::unique_ptr<MailItem> WorkerCell::next_item(bool& given_up_now) {
  auto& turn = activity_->turn;
  const std::lock_guard lock(turn.lock);
  given_up_now = given_up();
  turn.in_user_code = false;
  if (given_up_now) return nullptr;
  const bool held = freeze.hold.load(std::memory_order_relaxed);
  auto item = held ? turn.batch.pop_inner() : turn.batch.pop_front();
  if (held && !item && has_open_calls())
    item = turn.batch.pop_message_if([this](const auto& message) { return is_caused_by_own_call(message); });
  show_batch();
  turn.in_user_code = item != nullptr;
  return item;
}

bool WorkerCell::answering(const std::shared_ptr<CallerReply>& answer) {
  auto& turn = activity_->turn;
  const std::lock_guard lock(turn.lock);
  if (given_up()) return false;
  turn.answering = answer;
  return true;
}

void WorkerCell::answered() {
  auto& turn = activity_->turn;
  const std::lock_guard lock(turn.lock);
  auto answer = std::exchange(turn.answering, nullptr);
  if (!answer || answer->done()) return;
  auto& open = turn.owed;
  if (open.size() == open.capacity()) std::erase_if(open, [](const auto& a) { return a->done(); });
  open.push_back(std::move(answer));
}

std::vector<std::shared_ptr<CallerReply>> WorkerCell::take_open_answers() {
  if (!activity_) return {};
  auto& turn = activity_->turn;
  const std::lock_guard lock(turn.lock);
  auto open = std::exchange(turn.owed, {});
  if (turn.answering) open.push_back(std::exchange(turn.answering, nullptr));
  return open;
}

void WorkerCell::load_batch(MailQueue&& batch) {
  auto& turn = activity_->turn;
  const std::lock_guard lock(turn.lock);
  turn.batch = std::move(batch);
  show_batch();
}

bool WorkerCell::takes_while_held(const MailQueue& queue) const {
  return queue.has_inner() || (has_open_calls() && queue.has_message([this](const auto& message) {
           return is_caused_by_own_call(message);
         }));
}

bool WorkerCell::has_items() {
  auto& turn = activity_->turn;
  const std::lock_guard lock(turn.lock);
  return !turn.batch.empty();
}

MailQueue WorkerCell::unload_batch() {
  auto& turn = activity_->turn;
  const std::lock_guard lock(turn.lock);
  auto batch = std::exchange(turn.batch, {});
  show_batch();
  return batch;
}

std::unique_ptr<MailItem> WorkerCell::drop_oldest_of_batch() {
  auto& turn = activity_->turn;
  const std::lock_guard lock(turn.lock);
  auto item = turn.batch.drop_oldest_message();
  show_batch();
  return item;
}

bool WorkerCell::give_up() {
  auto& turn = activity_->turn;
  const std::lock_guard lock(turn.lock);
  if (!turn.in_user_code) return false;
  given_up_.store(true, std::memory_order_relaxed);
  return true;
}

}  // namespace processhub::runtime
