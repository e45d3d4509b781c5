// The verbs behind `hubctl inspect` and `hubctl topics`. What a worker is doing is read from outside its
// turns, so that it works while a handler hangs. Its state needs a turn, or comes from the store.
#include <algorithm>

#include "core/api/schemas.hpp"
#include "core/api/sending.hpp"
#include "core/base/hex.hpp"
#include "core/runtime/admin/admin_verbs.hpp"
#include "core/runtime/executors/thread_executor.hpp"
#include "core/worker/transitions.hpp"

namespace processhub::runtime::insight {

namespace {

constexpr std::size_t kLargestShownState = 1U << 20;
constexpr std::size_t kMostListed = 100;  // timers, reminders, subscriptions, and waiting handlers

/// Takes the id, and writes the request to the audit log.
std::string audited_id(AdminAsked& r, std::string_view verb) {
  auto id = r.args.text("id");
  r.args.done();
  r.hub.note_change(change_of(r.who, {verb, Deed::look_inside, {}, Json{{"id", id}}}));
  return id;
}

/// Null: it has answered with an error.
CellPtr local_worker(const AdminAsked& r, const std::string& id) {
  const auto child = r.hub.lookup(id);
  if (!child || r.hub.workers() == nullptr) return r.fail(no_such_child(id)), nullptr;
  auto& engine = r.hub.workers()->engine();
  for (const auto& instance : child->instances)
    if (auto cell = instance.ref.node == engine.self() ? engine.find(instance.ref.serial) : nullptr)
      return cell;
  return r.fail({ErrorCode::moved, "the child '" + id + "' has no worker on this node"}), nullptr;
}

const char* activity_of(const WorkerCell& cell, bool has_waiting_handler) {
  if (cell.stopping) return "stopping";
  if (!cell.begun.up) return "starting";
  if (cell.state == CellState::frozen) return "moving";
  if (cell.state == CellState::running) return "running";
  if (cell.activity() != nullptr && cell.activity()->is_exclusive()) return "waiting in an exclusive handler";
  if (cell.passivated()) return "passivated";
  if (cell.state == CellState::queued) return "waiting for a thread";
  return has_waiting_handler ? "waiting in a handler" : "idle";
}

Json state_json(const Result<Bytes>& state, const WorkerClass* type, const Masks& masks) {
  if (!state) return {{"state_error", state.error().message}};
  Json out{{"state_bytes", state->size()}};
  if (type != nullptr && type->workflow_version != 0) out["is_workflow"] = true;
  if (state->size() > kLargestShownState) {
    out["state_error"] = "it is larger than 1 MiB";
  } else if (auto value = json_to_show(*state)) {
    mask_state(*value, masks, type);
    if (type != nullptr && type->state_shape != nullptr) add_names(*value, type->state_shape);
    out["state"] = std::move(*value);
  } else if (!masks.empty()) {
    out["state"] = kMasked;
  } else {
    std::string hex;
    append_hex(hex, *state);
    out["state_hex"] = std::move(hex);
  }
  mask(out, masks);
  return out;
}

Json reminders_json(const std::vector<Reminder>& reminders) {
  auto out = Json::array();
  for (const Reminder& one : reminders)
    if (out.size() < kMostListed)
      out.push_back({{"name", one.name}, {"message", one.message}, {"due_us", one.due}});
  return out;
}

Json live_state(WorkerCell& cell, const Masks& masks) {
  auto out = state_json(cell.state_to_show(), cell.worker_class(), masks);
  out["state_from"] = "worker";
  std::vector<Reminder> reminders;
  if (auto* durable = cell.durable())
    for (const auto& [name, one] : durable->all_reminders())
      if (reminders.size() < kMostListed) reminders.push_back({one.name, one.due, one.message});
  out["reminders"] = reminders_json(reminders);
  return out;
}

void answer_from_store(const AdminAsked& r, const std::string& id) {
  const auto* type = r.hub.worker_class_of(id);
  read_row(r, id, [id, type, masks = r.hub.masked(), answer = r.answer](const store::Row* row) {
    const auto record = row != nullptr && row->record ? decode_record(*row->record) : std::nullopt;
    if (!record || record->ended)
      return answer(error_reply({ErrorCode::no_such_child, "the store has no state of '" + id + "'"}));
    auto out = state_json(record->state, type, masks);
    out["state_from"] = "store";
    out["reminders"] = reminders_json(record->reminders);
    answer({0, bytes_of(out)});
  });
}

Json durable_subscriptions_json(const protocol::TopicReport& topics) {
  auto out = Json::array();
  for (const auto& [name, topic, message, to] : topics.durable)
    out.push_back({{"name", name}, {"topic", topic}, {"message", message}, {"to", to}});
  return out;
}

/// A mailbox counts as a whole, with its other messages.
std::uint64_t waiting_bytes_of(const protocol::PatternReport& pattern, const AdminHub& hub) {
  auto bytes = pattern.waiting_bytes;
  for (const auto id : pattern.programs) bytes += hub.waiting_bytes(id);
  if (hub.workers() == nullptr) return bytes;
  for (const auto serial : pattern.serials) {
    const auto shard = hub.workers()->engine().table().lock(serial);
    if (const auto* cell = shard->find(serial)) bytes += (*cell)->mailbox_bytes();
  }
  return bytes;
}

}  // namespace

void inspect_child(AdminAsked& r) {
  const auto id = audited_id(r, "inspect");
  const auto cell = local_worker(r, id);
  if (!cell) return;
  auto shard = cell->engine().table().lock(cell->serial());
  const auto waiting =
      cell->activity() != nullptr ? cell->turn().waiting.list() : std::vector<WaitingHandler>();
  const auto* activity = activity_of(*cell, !waiting.empty());
  const auto mailbox = cell->messages();
  const auto running = cell->activity() != nullptr ? cell->turn().running() : TurnState::Running();
  shard.unlock();
  using std::chrono::milliseconds;
  Json out{{"id", id},
           {"type", cell->spec_record().spec.kind->type},
           {"node", cell->node().name()},
           {"activity", activity},
           {"mailbox", mailbox},
           {"timers", Json::array()},
           {"subscriptions", Json::array()},
           {"durable_subscriptions", durable_subscriptions_json(r.report.topics)}};
  for (const auto& one : r.report.topics.patterns)
    if (out["subscriptions"].size() < kMostListed) out["subscriptions"].push_back(storable_text(one.pattern));
  if (running.place.name != nullptr) {
    out["running"] = {{"place", running.place.name}, {"ms", (boot_now() - running.since) / milliseconds(1)}};
    if (running.place.message != nullptr) out["running"]["message"] = *running.place.message;
  }
  if (!waiting.empty()) out["waiting_handlers"] = waiting.size();
  for (const auto& one : std::span(waiting).first(std::min(waiting.size(), kMostListed)))
    out["waiting"].push_back({{"message", *one.message}, {"ms", (boot_now() - one.since) / milliseconds(1)}});
  const auto now = std::chrono::steady_clock::now();
  for (const auto& timer : r.hub.workers()->threads().timers_of(cell->serial()))
    if (timer.id < kStopCheck && out["timers"].size() < kMostListed)
      out["timers"].push_back({{"timer", timer.id}, {"due_in_ms", (timer.due - now) / milliseconds(1)}});
  r.ok(out);
}

void topics(AdminAsked& r) {
  const auto filter = r.args.text_or("pattern", ">");
  static_cast<void>(r.args.count("most"));  // the core has applied both
  r.args.done();
  if (const auto good = check_topic_pattern(filter); !good) return r.fail(good.error());
  const auto& report = r.report.topics;
  Json out{{"patterns", Json::array()},
           {"more", report.has_more},
           {"durable_subscriptions", durable_subscriptions_json(report)}};
  for (const auto& one : report.patterns)
    out["patterns"].push_back({{"pattern", storable_text(one.pattern)},
                               {"workers", one.workers},
                               {"programs", one.programs.size()},
                               {"clients", one.clients},
                               {"delivered", one.delivered},
                               {"missed", one.missed},
                               {"waiting_bytes", waiting_bytes_of(one, r.hub)}});
  r.ok(out);
}

void inspect_state(AdminAsked& r) {
  const bool from_store = r.args.flag_or("stored", false);
  const auto id = audited_id(r, "inspect state");
  if (from_store) return answer_from_store(r, id);
  const auto cell = local_worker(r, id);
  if (!cell) return;
  const Error no_turn{ErrorCode::stopped, "the worker is not responding"};
  const auto inspector = [no_turn, &engine = cell->engine(), masks = r.hub.masked(),
                          answer = r.answer](WorkerCell* worker) {
    const auto result =
        worker != nullptr ? AdminResult{0, bytes_of(live_state(*worker, masks))} : error_reply(no_turn);
    const DurableLife::Turn not_held(nullptr);
    engine.port().call([&](WorkerEvents&) { answer(result); });  // state() may return after the hub is gone
  };
  if (!add_inspector(cell, inspector)) r.fail(no_turn);
}

}  // namespace processhub::runtime::insight
