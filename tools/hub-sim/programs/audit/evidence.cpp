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
  // A passivated child has its state from memory.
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
  return may_be_removed(object.worker, segment.at, true) ? Saved::unknown : Saved::no;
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

bool Evidence::selects(const Action& stop, int number) const {
  const auto by = stop.origin != nullptr ? stop.step->text("by") : "";
  if (by == "parent") return recorder.parent_of(number) == stop.worker;
  if (recorder.is_entity(number) && (by == "tag" || by == "prefix")) return false;
  return by == "tag" ? worker(number).has("tagged") : stop.worker == number;
}

/// Guarantees, Starts and stops: "the id is free a moment later". Faults can delay anything.
bool Evidence::acts_after(const Action& action, Moment after) const {
  if (!is_calm) return true;
  if (action.step->is("throw finish stop_self"))
    return action.origin->run->object->ended + with_slack(std::chrono::seconds(2)) > after;
  return action.ended + (action.error ? with_slack(std::chrono::seconds(2)) : Moment()) > after;
}

bool Evidence::may_have_crashed(int number, Moment after, bool or_lost_node) const {
  const auto& faults = recorder.program.root.part("faults");
  const auto is_fault = [&](const Action& one) { return !one.step->is("faults") || !faults.options.empty(); };
  return any(or_lost_node ? "crash vanish pause isolate faults" : "faults", is_fault) ||
         any("throw", [&](const Action& thrown) {
           return thrown.worker == number && acts_after(thrown, after) &&
                  (thrown.origin->role != Role::passive || thrown.origin->run->script->is("on_role") ||
                   worker(number).text("restart") == "temporary");
         });
}

bool Evidence::has_node_fault() const {
  return any("crash vanish pause isolate full_stop", [](const Action&) { return true; });
}

/// Life cycle, Supervision; Guarantees, Starts and stops.
bool Evidence::may_be_removed(int number, Moment after, bool is_durable, bool is_ancestor) const {
  const auto policy = recorder.is_entity(number) ? "" : worker(number).text("restart");
  // Starts and stops: a stop waits for all members for two heartbeats.
  const auto is_known_to_all = [&](const Action& stop) {
    return stop.has_succeeded() && stop.ended <= after &&
           stop.ended < stop.issued + std::chrono::milliseconds(400) && !has_node_fault();
  };
  const auto removes = [&](const Action& action) {
    const auto& step = *action.step;
    if (step.is("stop"))
      return selects(action, number) && acts_after(action, after) && (is_durable || !is_known_to_all(action));
    if (action.worker != number || !acts_after(action, after)) return false;
    if (step.is("finish stop_self")) return step.is("stop_self") || !policy.empty();
    return !recorder.is_entity(number) && (step.has("rollback") || (!is_durable && !action.has_succeeded()));
  };
  if (any("stop stop_self finish start ensure", removes)) return true;
  const bool or_lost_node = !is_durable || !is_ancestor;
  if (!is_durable && any("full_stop", [](const Action&) { return true; })) return true;
  if (policy == "temporary" && may_have_crashed(number, after, or_lost_node)) return true;
  const int parent = recorder.parent_of(number);
  if (parent < 0) return false;
  return may_be_removed(parent, after, is_durable, true) ||
         (worker(number).has("crashes_with_parent") && may_have_crashed(parent, after, or_lost_node));
}

/// Entities, How entities differ: a failed start, or no progress.
bool Evidence::may_be_failed(int number) const {
  int crashes = 0;
  for (const auto* one : actions("throw finish stop_self")) {
    if (one->worker != number) continue;
    if (!one->origin->run->is_handler && recorder.is_entity(number)) return true;
    if (one->origin->run->script->is("on_start")) return true;
    ++crashes;
  }
  return crashes > (recorder.is_entity(number) ? 4 : worker(number).number("max_restarts", 5));
}

bool Evidence::is_steady(int number, Moment from) const {
  if (may_be_failed(number)) return false;
  if (recorder.is_entity(number)) return !may_be_removed(number, from, true);
  // Guarantees, Network partition: of two starts at the same moment, one loses.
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
  return {};
} catch (const Finding& finding) {
  return finding;
}

namespace {
bool is_kept_by_file(const Recorder& recorder, const std::vector<Remainder>& all, int number) {
  const auto& worker = *recorder.workers[number];
  const int parent = recorder.parent_of(number);
  if (all[number].is_durable) return true;
  return worker.text("restart") != "temporary" &&
         (parent < 0 || (!worker.has("crashes_with_parent") && is_kept_by_file(recorder, all, parent)));
}
}  // namespace

/// Guarantees, Node death: when all nodes die, durable children continue, and ordinary ones are gone, unless
/// a registry_file keeps them.
std::optional<Finding> audit_full_stop(const Recorder& recorder, const History& history,
                                       const std::vector<Remainder>& before,
                                       const std::vector<Remainder>& after) {
  for (std::size_t worker = 0; worker < before.size(); ++worker) {
    const auto& was = before[worker];
    auto is = after[worker];
    // Hub, update_metadata: a change that was not confirmed may have reached only the store, or only the
    // nodes.
    for (const auto& action : history.actions)
      if (action.step->is("metadata") && action.worker == static_cast<int>(worker) && !action.has_succeeded())
        is.metadata = was.metadata;
    // Store outage: if all nodes die before an unconfirmed stop has reached the store, the child runs again.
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
