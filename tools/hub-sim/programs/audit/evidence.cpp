#include "tools/hub-sim/programs/audit/evidence.hpp"

#include "tools/hub-sim/programs/audit/auditor.hpp"

namespace processhub::programs {

Evidence::Evidence(const Recorder& played, const History& recorded, const std::vector<Remainder>& left)
    : recorder(played),
      history(recorded),
      remainders(left),
      is_calm(played.program.is_calm()),
      is_replicated(!played.program.config("redundancy").empty()),
      is_hot(!played.program.config("migration").empty()) {
  for (const auto& one : remainders)
    if (one.is_durable) seen_.insert(one.segments.begin(), one.segments.end());
  // "The serialized state stays in the node's memory", so a passivated child shows nothing of the store.
  for (const auto& one : history.objects)
    if (one.is_durable &&
        (one.child == 0 || one.reason != StartReason::activation || one.role == Role::passive))
      seen_.insert(one.loaded.begin(), one.loaded.end());
}

std::vector<const Action*> Evidence::actions(std::string_view verbs) const {
  std::vector<const Action*> found;
  for (const auto& action : history.actions)
    if (action.step->is(verbs)) found.push_back(&action);
  return found;
}

std::vector<const Run*> Evidence::runs_of(const Action& action, int of_worker) const {
  std::vector<const Run*> found;
  for (const auto& run : history.runs)
    if (run.cause == action.message && run.script == action.step &&
        (of_worker < 0 || run.object->worker == of_worker) && !(run.is_handler && run.segments.empty()))
      found.push_back(&run);
  return found;
}

const Run* Evidence::owner_of(const Run& run) const {
  return run.is_handler || run.cause == 0 || run.script->is("answer") ? nullptr
                                                                      : history.action(run.cause).origin->run;
}

bool Evidence::belongs_to(const Run& run, const Run& handler) const {
  return &run == &handler || (owner_of(run) != nullptr && belongs_to(*owner_of(run), handler));
}

/// The table of handlers.md.
bool Evidence::has_failed(const Run& run) {
  if (run.ending == Ending::error) return is_marked(run) || run.script->is("send");
  if (run.ending == Ending::dropped) return is_marked(run) && run.script->is("call");
  return run.ending != Ending::returned;
}

Saved Evidence::saved(const Segment& segment) const {
  const auto& object = *segment.run->object;
  if (object.is_durable && segment.role == Role::passive) return Saved::no;
  if (!object.is_durable || !segment.writes) return Saved::unknown;
  if (seen_.contains(segment.number)) return Saved::yes;
  return may_lose_state(object.worker, segment.at) ? Saved::unknown : Saved::no;
}

Saved Evidence::applied(const Run& run) const {
  return has_failed(run) || run.segments.empty() ? Saved::no : saved(history.segment(run.segments.back()));
}

Saved Evidence::released(const Action& action) const {
  if (action.origin == nullptr) {
    if (action.has_succeeded()) return Saved::yes;
    return action.error && delivered(*action.error) == Delivered::no ? Saved::no : Saved::unknown;
  }
  const auto& run = *action.origin->run;
  if (!run.object->is_durable) return is_calm && !meets_leave(action) ? Saved::yes : Saved::unknown;
  return is_transaction(run) && has_failed(run) ? Saved::no : saved(*action.origin);
}

/// "A node without a store applies only its own sections." It refuses publish_confirmed, but "A node that
/// knows no member with the section cannot refuse".
bool Evidence::may_miss_subscription(const Action& send) const {
  if (!recorder.is_routed(send) || !recorder.has_unsubscribed_node() || is_calm) return false;
  if (send.node != "client" && !recorder.lacks_subscriptions(send.node)) return false;
  const auto misses_a_member = [&](const Action& join) {
    const auto is_before = [&](const Action& leave) {
      return leave.issued < join.issued + with_slack(std::chrono::seconds(1));
    };
    return join.issued < send.ended && (send.node == "client" || send.node == join.node) &&
           any("leave", is_before);
  };
  return send.origin != nullptr || has_node_fault() || any("join", misses_a_member);
}

bool Evidence::selects(const Action& stop, int number) const {
  const auto by = stop.origin != nullptr ? stop.step->text("by") : "";
  if (by == "parent") return recorder.parent_of(number) == stop.worker;
  if (recorder.is_entity(number) && (by == "tag" || by == "prefix")) return false;
  return by == "tag" ? worker(number).has("tagged") : stop.worker == number;
}

/// After `finish` or `stop_self`, "The id is free a moment later". Under faults, a stop that has no definite
/// answer "may still take effect" at any time.
bool Evidence::acts_after(const Action& action, Moment after) const {
  const auto moment = with_slack(std::chrono::seconds(2));
  if (action.step->is("throw spoil finish stop_self"))
    return !is_calm || action.origin->run->object->ended + moment > after;
  const bool is_definite =
      action.has_succeeded() || (action.error && delivered(*action.error) == Delivered::no);
  if (!is_calm && (!action.step->is("stop") || !is_definite)) return true;
  // Through a node without a store, "the answer does not wait for the write", which a fault can hold up.
  if (recorder.lacks_store(action.node) && action.has_succeeded() && has_node_fault()) return true;
  return action.ended + (action.error ? moment : Moment()) > after;
}

/// "The time counts from the last save." "An entity stays while it is active".
bool Evidence::may_expire(int number, Moment after) const {
  const auto age = recorder.expiry_of(number);
  const auto can_happen_before = [&](Moment until) {
    auto from = after + *age;
    for (const auto& one : history.segments)
      if (one.run->object->worker == number && one.at < until && seen_.contains(one.number))
        from = std::max(from, one.at + *age);
    for (const auto& one : history.objects)
      if (is_calm && one.worker == number && one.began < until)
        from = std::max(from, std::min(one.stopped, one.ended) - with_slack(std::chrono::milliseconds(100)));
    return from < until && !awaits_message(number, from, until);
  };
  const auto is_later_start = [&](const Object& one) {
    return one.worker == number && one.loaded.empty() && can_happen_before(one.began);
  };
  return age && (can_happen_before(kNotYet / 2) || std::ranges::any_of(history.objects, is_later_start));
}

/// The store has had a reminder or a sent message for it all that time.
bool Evidence::awaits_message(int number, Moment from, Moment until) const {
  const auto is_stored = [&](const Action& message) {
    if (message.origin == nullptr) return message.has_succeeded() && message.ended < from;
    const auto is_answer = [&](const Action& call) {
      return call.has_succeeded() && call.answered_by == message.origin->run->number;
    };
    return message.step->is("remind") && message.issued < from && message.origin->writes &&
           (seen_.contains(message.origin->number) || any("call", is_answer));
  };
  return any("send remind", [&](const Action& message) {
    const auto runs = runs_of(message);
    const auto& step = *message.step;
    return message.worker == number && !step.has("shared") && !step.has("misfit") && !step.has("key") &&
           (runs.empty() ? !may_miss_subscription(message) : runs.front()->began > until) &&
           is_stored(message) && !may_be_removed(number, message.issued, true);
  });
}

/// "A key is kept for at least `key_retention`".
std::ptrdiff_t Evidence::most_effects(const Action& message) const {
  const auto is_repeat = [&](const Action& one) {
    return one.message == message.message && one.step == message.step;
  };
  const auto free_from =
      history.action(message.message).issued +
      std::chrono::milliseconds(recorder.program.root.part("config").number("key_retention", 86'400'000));
  const bool can_be_late = any("call send", [&](const Action& one) {
    const bool is_answered = one.has_succeeded() || (one.error && one.error->answered);
    return is_repeat(one) && !recorder.program.config("key_retention").empty() &&
           (!is_answered || one.ended + recorder.slack > free_from);
  });
  return can_be_late ? std::ranges::count_if(history.actions, is_repeat) : 1;
}

bool Evidence::spoils(const Run& run) const {
  return any("spoil", [&](const Action& one) { return belongs_to(*one.origin->run, run); });
}

/// "A failed save can count as an exception for `crashes_with_parent` and for a `temporary` child."
bool Evidence::may_have_crashed(int number, Moment after) const {
  const auto& faults = recorder.program.root.part("faults");
  const auto is_fault = [&](const Action& one) { return !one.step->is("faults") || !faults.options.empty(); };
  return any("crash vanish pause isolate faults", is_fault) || any("throw spoil", [&](const Action& thrown) {
           return thrown.worker == number && acts_after(thrown, after) &&
                  (thrown.origin->role != Role::passive || thrown.origin->run->script->is("on_role") ||
                   worker(number).text("restart") == "temporary");
         });
}

bool Evidence::has_node_fault() const {
  return any("crash vanish pause isolate full_stop", [](const Action&) { return true; });
}

/// "Only these causes erase durable data": the table of Guarantees, and for other children that of
/// Supervision.
bool Evidence::may_be_removed(int number, Moment after, bool is_durable, bool is_ancestor) const {
  const auto policy = recorder.is_entity(number) ? "" : worker(number).text("restart");
  // "The answer waits for all members, but for at most two `heartbeat_interval`".
  const auto is_known_to_all = [&](const Action& stop) {
    return stop.has_succeeded() && stop.ended <= after &&
           stop.ended < stop.issued + std::chrono::milliseconds(400) && !has_node_fault();
  };
  // "A stop of anything durable is refused". The caller may not know whether an entity is durable.
  const bool needs_erase = is_durable && (is_ancestor || worker(number).has("durable"));
  const auto removes = [&](const Action& action) {
    const auto& step = *action.step;
    if (needs_erase && !step.has("erase") && (is_ancestor || !step.has("rollback"))) return false;
    if (step.is("stop") && !step.has("by") && action.error && action.error->code == ErrorCode::refused)
      return false;
    if (step.is("stop"))
      return selects(action, number) && acts_after(action, after) && (is_durable || !is_known_to_all(action));
    if (action.worker != number || !acts_after(action, after)) return false;
    if (step.is("finish stop_self")) return step.is("stop_self") || !policy.empty();
    return !recorder.is_entity(number) && (step.has("rollback") || (!is_durable && !action.has_succeeded()));
  };
  if (any("stop stop_self finish start ensure", removes)) return true;
  const int parent = recorder.parent_of(number);
  if (parent >= 0 && may_be_removed(parent, after, is_durable, true)) return true;
  if (needs_erase) return false;
  if (!is_durable && any("full_stop", [](const Action&) { return true; })) return true;
  if (policy == "temporary" && may_have_crashed(number, after)) return true;
  return parent >= 0 && worker(number).has("crashes_with_parent") && may_have_crashed(parent, after);
}

/// Its durable children "live on".
bool Evidence::may_end_without_erase(int number) const {
  const auto ends = [&](const Action& one) {
    return !one.step->has("erase") && (one.step->is("stop") ? selects(one, number) : one.worker == number);
  };
  const int parent = recorder.parent_of(number);
  return any("stop stop_self finish", ends) ||
         (worker(number).text("restart") == "temporary" && may_have_crashed(number, {})) ||
         (parent >= 0 && (may_end_without_erase(parent) ||
                          (worker(number).has("crashes_with_parent") && may_have_crashed(parent, {}))));
}

/// "After more than five crashes within `max_seconds`, the child is failed". An entity "refuses
/// calls with `start_failed`" after a failed start, and "if it keeps ending before it handles a message".
bool Evidence::may_be_failed(int number) const {
  int crashes = 0;
  for (const auto* one : actions("throw spoil finish stop_self")) {
    if (one->worker != number) continue;
    if (!one->origin->run->is_handler && recorder.is_entity(number)) return true;
    if (one->origin->run->script->is("on_start")) return true;
    // "A durable child that ends in any other way keeps its state, and is `failed`".
    const bool ends =
        one->step->is("stop_self") || (one->step->is("finish") && worker(number).has("restart"));
    if (ends && !one->step->has("erase") && one->origin->run->object->is_durable) return true;
    ++crashes;
  }
  return crashes > (recorder.is_entity(number) ? 4 : worker(number).number("max_restarts", 5));
}

bool Evidence::is_steady(int number, Moment from) const {
  if (may_be_failed(number)) return false;
  if (recorder.is_entity(number)) return !may_be_removed(number, from, true);
  // If "two nodes at the same moment, start the same id, both succeed", and one of the children stays.
  const auto is_rival = [&](const Object& one) {
    return one.worker == number && one.child != remainders[number].child && one.ended > from;
  };
  return std::ranges::none_of(history.objects, is_rival) && any("start ensure", [&](const Action& start) {
           return start.worker == number && start.has_succeeded() && start.ended < from &&
                  !may_be_removed(number, start.issued, false);
         });
}

bool Evidence::meets_leave(const Action& action) const {
  return any("leave", [&](const Action& leave) {
    return leave.node == action.node && leave.issued < action.ended && action.issued < leave.ended;
  });
}

std::optional<Finding> audit(const Recorder& recorder, const History& history,
                             const std::vector<Remainder>& remainders) try {
  if (!history.findings.empty()) return history.findings.front();
  const Evidence evidence(recorder, history, remainders);
  audit_children(evidence);
  audit_erasures(evidence);
  audit_handlers(evidence);
  audit_messages(evidence);
  audit_topics(evidence);
  audit_subscriptions(evidence);
  return {};
} catch (const Finding& finding) {
  return finding;
}

namespace {
/// "ordinary children restart from their args, except `temporary` ones and those with `crashes_with_parent`".
bool is_kept_by_file(const Recorder& recorder, const std::vector<Remainder>& all, int number) {
  const auto& worker = *recorder.workers[number];
  const int parent = recorder.parent_of(number);
  if (all[number].is_durable) return true;
  return worker.text("restart") != "temporary" &&
         (parent < 0 || (!worker.has("crashes_with_parent") && is_kept_by_file(recorder, all, parent)));
}
}  // namespace

/// Guarantees, Node death: durable children continue. "Ordinary children are gone, unless a config file
/// declares them or the nodes have a `registry_file`".
std::optional<Finding> audit_full_stop(const Recorder& recorder, const History& history,
                                       const std::vector<Remainder>& before,
                                       const std::vector<Remainder>& after) {
  const Evidence evidence(recorder, history, before);
  for (std::size_t worker = 0; worker < before.size(); ++worker) {
    const auto& was = before[worker];
    auto is = after[worker];
    if (is.segments.empty() && evidence.may_expire(static_cast<int>(worker), {})) continue;
    // A change of metadata "Completes when `spec_copies` other nodes have the change, and for a durable child
    // also the store". Until then, only one of the two may have it.
    for (const auto& action : history.actions)
      if (action.step->is("metadata") && action.worker == static_cast<int>(worker) && !action.has_succeeded())
        is.metadata = was.metadata;
    // A stop without an answer: "If all nodes die first, the child runs again."
    const auto is_unconfirmed_stop = [&](const Action& stop) {
      return stop.step->is("stop") && stop.worker == static_cast<int>(worker) && stop.error &&
             stop.error->code == ErrorCode::node_down;
    };
    if (!was.exists && std::ranges::any_of(history.actions, is_unconfirmed_stop)) continue;
    const auto stored = [](const Remainder& left) {
      return std::tie(left.child, left.segments, left.table, left.view, left.metadata);
    };
    const bool has_files = !recorder.program.config("registry_file").empty();
    const auto kept = has_files ? was.child : 0;
    const bool may_be_gone = !has_files || !is_kept_by_file(recorder, before, static_cast<int>(worker));
    if (was.is_durable ? stored(was) != stored(is) : is.child != kept && !(may_be_gone && is.child == 0))
      return Finding{"full_stop",
                     "worker " + std::to_string(worker) + (is.exists ? " is not as before" : " is lost")};
  }
  return {};
}

}  // namespace processhub::programs
