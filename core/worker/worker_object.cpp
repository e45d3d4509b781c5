#include "core/worker/worker_object.hpp"

#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

#include "core/api/error_text.hpp"
#include "core/api/sending.hpp"
#include "core/api/state/field_review.hpp"
#include "core/base/mutation.hpp"
#include "core/worker/cell_link.hpp"
#include "processhub/message.hpp"

namespace processhub {
namespace {

class StateKeeper final : public Worker {
 public:
  static void refuse(Worker&, Delivery& delivery) {
    detail::refuse(delivery, {ErrorCode::no_such_message,
                              "the child waits: its state cannot be read on this node, and is kept for a "
                              "node that can (zmq-monitor explain)"});
  }
  Bytes state{};
};

}  // namespace

std::shared_ptr<const WorkerClass> state_keeper() {
  static const auto keeper = [] {
    WorkerClass c;
    c.raw = &StateKeeper::refuse;
    c.make = [](const Bytes&) { return std::make_unique<StateKeeper>(); };
    c.save = [](Worker& w) { return static_cast<StateKeeper&>(w).state; };
    c.load = [](Worker& w, std::string_view s) { static_cast<StateKeeper&>(w).state = s; };
    return std::make_shared<const WorkerClass>(std::move(c));
  }();
  return keeper;
}

std::unique_ptr<Worker> make_worker(const ChildSpec& spec, const WorkerClass* worker_class, NodeId node) {
  if (worker_class == nullptr) {
    throw std::runtime_error("worker type '" + spec.type + "' is not registered on node " +
                             std::string(node.name()));
  }
  if (((spec.passivate_after && !spec.entity) || spec.durable) && !worker_class->save) {
    const std::string what = spec.passivate_after ? "passivate_after" : "a durable child";
    throw std::runtime_error(what + " needs a state, and worker type '" + spec.type +
                             "' has neither state() nor save_state() and load_state()");
  }
  auto worker = worker_class->make(spec.args.bytes());
  if (!worker) throw std::runtime_error("the factory of worker type '" + spec.type + "' returned null");
  return worker;
}

}  // namespace processhub

namespace processhub::runtime {

void WorkerObject::construct(std::shared_ptr<const Bytes> state, bool& state_refused) {
  PH_CHECK(!worker_);
  const InPlace constructing("the constructor");
  {
    // Stored args may have fields that the class has dropped since.
    using processhub::detail::UnknownName;
    const processhub::detail::ReadsState args(recovered() ? UnknownName::is_skipped
                                                          : UnknownName::is_refused);
    worker_ = make_worker(spec(), worker_class(), node());
  }
  attach(*worker_, this);
  state_refused = durable_ != nullptr;
  const bool is_stored = !state && durable_;
  if (is_stored) state = durable_->take_state();
  state_refused = false;
  // A passive instance has no entries. With a table it exists only for a moment, before it takes over.
  if (!state || !worker_class()->load || (follows() && worker_class()->has_table)) return;
  state_refused = true;
  const InPlace loading("load_state");
  {
    const processhub::detail::UsesTableStorage tables(stored_tables());
    worker_class()->load(*worker_, *state);
  }
  if (const auto shape = worker_class()->state_shape;
      is_stored && shape != nullptr && durable_->has_unread_tables())
    for (const auto table : state::dropped_tables(*state, shape)) durable_->drop_table(table);
  if (stored_tables() != nullptr) durable_->on_tables_loaded();
  state_refused = false;
  // Saved at once, while the class still has the fields that the arrays in the record stand for.
  if (!durable_ || !worker_class()->check_state) return;
  if (processhub::detail::StateAccess::gains_names(*state, record())) durable_->note_change();
}

void WorkerObject::start(StartReason reason) {
  run([&] { worker_->on_start(reason); });
  stop_awaiting_spawned();
  // No audit finds the outdated row of a child.
  if (setup().view == nullptr || !durable_ || setup().entity || follows() || !recovered()) return;
  if (!durable_->has_outdated_view()) return;
  if (const auto rebuilt = rebuild_view(); !rebuilt) services().warn(rebuilt.error().message);
}

Result<void> WorkerObject::rebuild_view() try {
  durable_->rebuild_view();
  return {};
} catch (const std::exception& e) {
  if (setup().host_loss) throw;
  return {ErrorCode::invalid, "the view of '" + id() + "' cannot be rebuilt: " + e.what()};
}

void WorkerObject::stop_awaiting_spawned() {
  if (auto* all = tasks()) all->move_spawned_to_background();
  if (auto* hosted = hosted_object()) hosted->stop_awaiting_spawned();
}

void WorkerObject::merge(const Bytes& state, std::uint64_t revision) {
  if (follows()) return durable_->follow(revision, state);
  if (worker_class()->merge) worker_class()->merge(*worker_, state);
}

void WorkerObject::make_durable(const protocol::effect::StartWorker& start, std::function<void()> wake) {
  DurableTurn::Ports ports{std::move(wake)};
  ports.report = [this](protocol::event::Saved saved) {
    with_node([&](WorkerEvents& node) { node.on_event(std::move(saved)); });
  };
  ports.ring = [this](const std::string& receiver) { cast_at_once(*this, receiver, kDoorbell, {}); };
  const auto encode_view = [this] {
    const InPlace viewing("view()");
    return worker_class()->view.encode(*worker_);
  };
  if (setup().view != nullptr) ports.view = {worker_class()->type, setup().view, encode_view};
  durable_ = std::make_unique<DurableTurn>(start, services().options().store, std::move(ports),
                                           services().durable_limits());
}

bool WorkerObject::when_saved(const std::function<void()>& then) {
  if (!durable_) return false;
  if (durable_->in_waiting_transaction())
    throw std::logic_error(
        "processhub: saved() cannot be awaited in a transactional handler, or that of a sent message, "
        "because nothing is saved until it ends. For several steps, write a workflow");
  // A host cannot encode its state in the middle of a step.
  if (!durable_->has_unsaved_changes(setup().hosted ? DurableLife::State() : [this] { return record(); }))
    return false;
  durable_->hold([this, number = expect_answer([then](const Result<Bytes>&) { then(); })] {
    if (const auto done = answer_to(number)) done(Bytes());
  });
  return true;
}

void WorkerObject::remind_raw(std::string_view name, std::chrono::system_clock::time_point when,
                              std::string_view message, Bytes body) {
  if (!durable_) return WorkerContext::remind_raw(name, when, message, std::move(body));
  if (ReminderBook::is_reserved(name))
    throw std::invalid_argument("processhub: the name of a reminder cannot begin with 'ph.running/'");
  const auto due =
      std::chrono::duration_cast<std::chrono::microseconds>(in_range(when).time_since_epoch()).count();
  durable_->remind(
      {std::string(name), static_cast<std::uint64_t>(due), std::string(message), std::move(body)});
}

void WorkerObject::forget_reminder(std::string_view name) {
  if (durable_) durable_->forget_reminder(std::string(name));
}

void WorkerObject::restore(const Bytes& state) {
  const auto& type = *worker_class();
  if (type.restore == nullptr) {
    if (type.has_table || record() != state) throw std::runtime_error("its class cannot restore a state");
    return;
  }
  const processhub::detail::UsesTableStorage storage(stored_tables());
  type.restore(*worker_, state);
  if (stored_tables() != nullptr) durable_->on_tables_loaded();
}

/// As after a passivation: a class need not load a state twice, and on_start may derive something from it.
void WorkerObject::catch_up() {
  worker_->on_stop(StopReason::passivation);
  destroy();
  bool state_refused = false;
  construct(nullptr, state_refused);
  worker_->on_start(StartReason::activation);
}

/// Null: tables are encoded with the rest of the state.
processhub::detail::TableStorage* WorkerObject::stored_tables() const {
  return durable_ && worker_class()->has_table && !follows() ? &durable_->table_storage() : nullptr;
}

void WorkerObject::send_raw(std::string_view to, std::string_view message, Bytes body, SendOptions options) {
  auto envelope = envelope_of(message, std::move(body), options);
  if (const auto good = check_send(to, envelope); !good) throw std::invalid_argument(good.error().message);
  const auto& store = services().options().store;
  if (!store) throw std::runtime_error(kSendNeedsStore);
  if (store->format() < 2) throw std::runtime_error(std::string("send: ") + store::kNeedsFormat2);
  const auto key = options.idempotency_key;
  if (!key.empty()) {
    if (store->format() < 3) throw std::runtime_error(key_unsupported(store::kNeedsFormat3).message);
    if (const auto good = check_idempotency_key(key); !good)
      throw std::invalid_argument(good.error().message);
  }
  note_flow(*this, FlowSampler::Way::to_child, to);
  if (durable_) {
    if (!durable_->admit_effect()) return;
    tap_queued(*this, {.child = to, .message = message, .body = envelope.body, .is_sent = true});
    store::Message sent{std::string(to),  0, {}, std::move(envelope.message), std::move(envelope.body),
                        envelope.after_us};
    if (!key.empty()) sent.set_key({}, key, durable_->key_retention());
    return durable_->send_with_save(std::move(sent));
  }
  const auto on_answer = [weak = std::weak_ptr(std::shared_ptr<WorkerServices>(setup().engine, &services())),
                          to = std::string(to), name = envelope.message](const Result<Bytes>& stored) {
    if (const auto alive = stored ? nullptr : weak.lock())
      alive->dead_letter(to, name, stored.error().message);
  };
  with_node([&](WorkerEvents& node) {
    node.call_from_worker(to, kSendMessage, encode(envelope),
                          {.timeout = std::chrono::hours(1), .idempotency_key = key}, on_answer);
  });
}

void WorkerObject::send_for_answer_raw(std::string_view to, std::string_view message, Bytes body,
                                       std::string_view label) {
  if (!durable_ || (worker_class()->find(kAnswerMessage) == nullptr && worker_class()->raw == nullptr))
    return WorkerContext::send_for_answer_raw(to, message, std::move(body), label);
  auto envelope = envelope_of(message, std::move(body), {});
  for (const auto& good : {check_send(to, envelope), check_stored_name("send_for_answer: the label", label),
                           check_stored_name("send_for_answer: the sender's id", id())})
    if (!good) throw std::invalid_argument(good.error().message);
  if (durable_->store_format() < 3)
    throw std::runtime_error(std::string("send_for_answer: ") + store::kNeedsFormat3);
  if (!durable_->admit_effect()) return;
  note_flow(*this, FlowSampler::Way::to_child, to);
  tap_queued(*this, {.child = to, .message = message, .body = envelope.body, .is_sent = true});
  durable_->send_with_save({std::string(to), 0, {}, std::move(envelope.message), std::move(envelope.body)},
                           ReplyAddress{id(), std::string(label)});
}

Bytes WorkerObject::record() {
  const InPlace saving("state()");
  std::optional<processhub::detail::UsesTableStorage> tables;
  if (auto* stored = stored_tables()) tables.emplace(stored);
  return worker_class()->record ? worker_class()->record(*worker_) : worker_class()->save(*worker_);
}

Result<Bytes> WorkerObject::state_to_show() try {
  const auto& type = *worker_class();
  if (!type.save) return {ErrorCode::invalid, "its class has no state"};
  if (worker_) return type.record ? type.record(*worker_) : type.save(*worker_);
  if (const auto& kept = setup().passivation.state; kept && !durable_) return *kept;
  return {ErrorCode::stopped, "the child has no worker object at the moment"};
} catch (const std::exception& e) {
  return {ErrorCode::worker_crashed, exception_text("state()", e.what())};
} catch (...) {
  return {ErrorCode::worker_crashed, "state() has thrown"};
}

void WorkerObject::run(const std::function<void()>& code) {
  if (!durable_) return code();
  durable_->run(code, [this] { return record(); });
}

/// What throws is undone by a crash. An end for good is not: the handler that asked for it would run again.
void WorkerObject::run_last(protocol::WorkerExit exit, std::optional<StopReason> reason) {
  const bool for_good = exit == protocol::WorkerExit::erase_self;
  if (for_good) durable_->end_child();
  if (!reason) return;
  try {
    const InPlace stopping("on_stop");
    run([&] { worker_->on_stop(*reason); });
  } catch (...) {
    if (!for_good) throw;
  }
}

void WorkerObject::save_record() {
  durable_->end_turn([this] { return record(); }, services().executor().steady_now(),
                     services().executor().now());
  if (const auto save = durable_->next_save()) wake_by(*save);
  if (const auto wait = durable_->plan_stored_work()) wake_by(services().executor().steady_now() + *wait);
}

/// The timer is never postponed, although each call may postpone a reminder. A timer that fires too early
/// finds nothing due, and is armed again.
void WorkerObject::wake_by(SteadyTime due) {
  constexpr std::chrono::milliseconds kAsGood{1};  // two clocks are not read at once
  if (due + kAsGood >= durable_->timer) return;
  disarm_store_timer();
  durable_->timer = due;
  arm(kStoreTimer, due);
}

void WorkerObject::disarm_store_timer() {
  if (durable_ && durable_->timer != SteadyTime::max())
    disarm(kStoreTimer, std::exchange(durable_->timer, SteadyTime::max()));
}

void WorkerObject::on_store_timer() {
  disarm_store_timer();
  durable_->on_timer();
}

void WorkerObject::destroy() {
  if (durable_) durable_->discard_output();
  disarm_store_timer();
  drop_object();
}

void WorkerObject::take_role(const RoleChange& change) {
  epoch_ = change.epoch;
  role_ = change.role;
  if (change.tell) worker_->on_role(change.role);
}

void WorkerObject::passivate(Bytes state) {
  drop_object();
  if (durable_) durable_->on_passivated();
  if (mutated(Mutation::passivates_without_state) && !durable_) state.clear();
  setup().passivation.state = std::make_shared<const Bytes>(std::move(state));
}

void WorkerObject::drop_object() {
  const InPlace destroying({protocol::kInDestructor, nullptr});
  if (auto* link = existing_link(); link != nullptr && link->end()) {
    services().report(protocol::LogLevel::info,
                      describe() +
                          " has ended; its object is destroyed when its blocking functions and the "
                          "awaitables of other libraries have returned");
    const auto kept = link->shared<CellLink>();
    drop_callbacks();
    return kept->keep(std::move(worker_));
  }
  if (worker_) end_tasks(*worker_);
  worker_.reset();
  drop_callbacks();
}

}  // namespace processhub::runtime
