// The rules of docs/concepts/handlers.md: what stays of a handler's work, and what runs beside it.
#include "tools/hub-sim/programs/audit/evidence.hpp"

namespace processhub::programs {

namespace {

/// Guarantees: a durable worker continues from its stored state. Entities: a table is a part of that state,
/// and so is a view.
void state_is_kept(const Evidence& e) {
  const auto is_left = [&](const Segment& segment) {
    return std::ranges::count(e.remainders[segment.run->object->worker].segments, segment.number) == 1;
  };
  for (const auto& segment : e.history.segments)
    require(e.saved(segment) != Saved::yes || is_left(segment) ||
                e.may_lose_state(segment.run->object->worker, segment.at),
            "state_is_kept", *segment.run, " was saved, and is lost");
  for (const auto* put : e.actions("put"))
    require(e.remainders[put->worker].table.contains(put->number) == is_left(*put->origin),
            "table_follows_state", *put, " and its state differ");
  for (int worker = 0; worker < std::ssize(e.remainders); ++worker)
    if (const auto& left = e.remainders[worker]; e.worker(worker).has("view"))
      require(left.view.value_or(0) == (left.is_durable ? left.segments.size() : 0), "view_follows_state",
              "the view of worker ", std::to_string(worker), " is wrong");
}

/// "A node without a store passes the messages of a durable entity to a member that has one."
void no_shadow(const Evidence& e, const Object& object) {
  require(object.child != 0 || object.is_durable || !e.worker(object.worker).has("durable"), "no_shadow",
          object, " hides the stored entity");
}

/// The table. Guarantees, Exception: the unsaved changes are undone.
void all_or_nothing(const Evidence& e, const Run& run) {
  std::set<Saved> parts;
  for (const auto number : run.segments) parts.insert(e.saved(e.history.segment(number)));
  if (Evidence::is_transaction(run) && parts.contains(Saved::yes))
    require(!parts.contains(Saved::no) && !Evidence::has_failed(run), "all_or_nothing", run,
            " is a transaction, and a part of it stays");
  if (run.ending == Ending::threw && !run.segments.empty() && run.ended < run.object->stopped)
    require(e.saved(e.history.segment(run.segments.back())) != Saved::yes, "exception_undoes", run,
            " has thrown, and its change stays");
}

/// Failure cases, Exception: a save that is too large, or that the database rejects, has no effect.
void rejection_undoes(const Evidence& e, const Action& spoil) {
  require(e.saved(*spoil.origin) != Saved::yes, "rejection_undoes", spoil,
          " has made a save fail, and stays");
}

bool is_open(const Run& run, Moment at) { return run.began < at && at < run.ended; }

/// A posted function "always runs, and is undone with an open transaction". So are its callbacks.
bool is_posted(const Evidence& e, const Run& run) {
  return run.script->is("post") || (e.owner_of(run) != nullptr && is_posted(e, *e.owner_of(run)));
}

/// When output is sent.
void output_follows_save(const Evidence& e, const Action& action) {
  const auto& run = *action.origin->run;
  const bool in_transaction = std::ranges::any_of(e.history.runs, [&](const Run& other) {
    return other.object == run.object && Evidence::is_transaction(other) && other.began < action.issued &&
           (action.issued < other.ended || e.belongs_to(run, other));
  });
  if (action.step->is("saved") && action.is_done() && run.is_handler)
    require(action.error.has_value() == Evidence::is_transaction(run), "saved_waits", action,
            " must throw in a transaction, and only there");
  // "A passive instance of a durable child only reads", so it has no save to wait for.
  if (action.origin->role == Role::passive && action.step->is("saved blocking")) return;
  // A transaction's calls, starts, stops and blocking work begin "at once, and again in each attempt".
  if (in_transaction && !action.step->is("cast send ask publish broadcast remind")) return;
  const auto is_released = [&](const Action& same) {
    return same.message == action.message && e.released(same) != Saved::no;
  };
  if (action.step->has("key") && action.step->is("call")) return;  // any of its attempts may have sent it
  // A reminder is a part of the state. After a passivation, "The serialized state stays in the node's
  // memory."
  if (action.has_succeeded() || !e.runs_of(action).empty())
    require(e.any(action.step->verb, is_released) ||
                (action.step->is("remind") && std::ranges::none_of(e.runs_of(action),
                                                                   [&](const Run* one) {
                                                                     return one->object->generation !=
                                                                            run.object->generation;
                                                                   })),
            "output_follows_save", action, " has an effect, but its state was not saved");
}

/// What runs while a handler awaits. Code that a gate resumes runs inside the code that opens the gate.
void runs_alone(const Evidence& e, const Run& run) {
  const auto& worker = e.worker(run.object->worker);
  const auto mark = mark_of(*run.script);
  const bool by_default = worker.has("entity") && !worker.has("reentrant") && mark != "reentrant";
  if (!Evidence::is_transaction(run) && mark != "exclusive" && !by_default) return;
  for (const auto& segment : e.history.segments) {
    const auto& other = *segment.run;
    if (other.object != run.object || !is_open(run, segment.at) || e.belongs_to(other, run)) continue;
    require(!other.is_handler || other.began < run.began, "runs_alone", other, " begins during ", run);
    const auto at_gate = [&](const Action& gate) { return e.belongs_to(other, *gate.origin->run); };
    if (other.cause == 0 || segment.at > run.object->stopped || is_posted(e, other) || e.any("gate", at_gate))
      continue;
    // During a sent message, other suspended handlers "wait for up to 5 s", and timers "run, and are undone
    // with it".
    const bool must_wait = Evidence::is_marked(run) || (Evidence::is_transaction(run) && other.is_handler &&
                                                        segment.at < run.began + std::chrono::seconds(4));
    require(!must_wait, "runs_alone", other, " continues during ", run);
  }
}

/// Context, caller and call_id: a handler has its own until it has answered. Other code has those of the
/// handler that has started it, or none.
void own_identity(const Evidence& e, const Segment& segment) {
  const auto* handler = segment.run;
  while (e.owner_of(*handler) != nullptr) handler = e.owner_of(*handler);
  if (handler->script->is("answer")) return;
  const bool is_empty = segment.user.empty() && segment.call_id.empty();
  if (!handler->is_handler)
    return require(is_empty || segment.role == Role::passive, "own_identity", *segment.run,
                   " has an identity outside a handler");
  const auto& action = e.history.action(handler->cause);
  const auto user = action.origin == nullptr && action.node != "client" ? action.step->text("user") : "";
  const auto& call_id = e.history.segment(handler->segments.front()).call_id;
  const auto fits = [&](const std::string& seen, const std::string& own) {
    return seen == own || (handler != segment.run && seen.empty());
  };
  require(fits(segment.user, user) && fits(segment.call_id, call_id), "own_identity", *segment.run,
          " continues as '", segment.user, "' with the call id '", segment.call_id, "'");
  const bool has_id = handler->object->is_durable && action.step->is("call call_all send ask remind");
  if (segment.role == Role::passive || action.step->has("any") || action.step->is("call_all")) return;
  require(call_id.empty() != has_id, "same_call_id", *handler, " has the call id '", call_id, "'");
  const auto& first = *e.runs_of(action).front();
  // For a const handler "The key is ignored".
  if (has_id && first.object->is_durable && (segment.writes || !action.step->has("key")) &&
      e.most_effects(action) == 1)
    require(call_id == e.history.segment(first.segments.front()).call_id, "same_call_id", *handler,
            " has another call id than ", first);
}

/// Context, Timers; How a transaction is undone.
void callback_is_due(const Evidence& e, const Run& run) {
  const auto& action = e.history.action(run.cause);
  const auto& owner = *action.origin->run;
  require(run.began < action.ended, "callback_is_due", run, " runs after it was cancelled");
  require(!Evidence::is_marked(owner) || !Evidence::has_failed(owner) || run.began < owner.ended,
          "callback_is_due", run, " runs after its transaction was undone");
}

/// A returned error destroys no suspended handler, but "The worker is recreated at once, as after an
/// exception, if restoring the state is not enough".
void error_spares_others(const Evidence& e, const Action& call) {
  if (!call.error || call.error->code != ErrorCode::worker_crashed) return;
  const auto is_cause = [&](const Action& one) {
    return one.worker == call.worker && one.issued < call.ended &&
           one.origin->run->object->ended > call.issued;
  };
  const auto needs_recreation = [&](const Action& error) {
    const auto& run = *error.origin->run;
    const auto runs_beside = [&](const Segment& other) {
      return other.run != &run && other.run->object == run.object && is_open(run, other.at);
    };
    const auto opens_gate = [&](const Action& open) {
      return open.worker == call.worker && is_open(run, open.issued);
    };
    const auto unlocks_in_timer = [&](const Action& lock) { return lock.origin->run->object == run.object; };
    return is_cause(error) &&
           (e.any("lock", unlocks_in_timer) || e.worker(call.worker).text("state") == "omitted" ||
            std::ranges::any_of(e.history.segments, runs_beside) || e.any("open gate", opens_gate));
  };
  const auto ends_worker = [&](const Action& request) {
    return request.issued < call.ended && request.ended > call.issued && request.worker <= call.worker;
  };
  // The raw handler returns an error for a body that does not fit.
  const auto is_refused = [&](const Action& send) {
    return send.worker == call.worker && send.step->has("misfit") &&
           e.worker(call.worker).text("state") == "omitted";
  };
  require(e.any("throw finish stop_self spoil", is_cause) || e.any("send", is_refused) ||
              e.any("stop restart", ends_worker) || e.any("error drop", needs_recreation),
          "error_spares_others", call, " ends with ", call.error->message);
}

}  // namespace

void audit_handlers(const Evidence& e) {
  for (const auto& object : e.history.objects) no_shadow(e, object);
  state_is_kept(e);
  for (const auto& run : e.history.runs) {
    if (run.object->is_durable) all_or_nothing(e, run);
    if (run.is_handler) runs_alone(e, run);
    if (run.script->is("after every monitor post")) callback_is_due(e, run);
  }
  for (const auto* spoil : e.actions("spoil")) rejection_undoes(e, *spoil);
  for (const auto& segment : e.history.segments) own_identity(e, segment);
  for (const auto* action :
       e.actions("call cast send ask publish broadcast remind start stop saved blocking"))
    if (action->origin != nullptr && action->origin->run->object->is_durable) output_follows_save(e, *action);
  if (e.is_calm)
    for (const auto* call : e.actions("call")) error_spares_others(e, *call);
}

}  // namespace processhub::programs
