// The rules of docs/concepts/guarantees.md and life-cycle.md for starts, stops, families and moves.
#include "tools/hub-sim/programs/audit/evidence.hpp"

namespace processhub::programs {

namespace {

using namespace std::chrono_literals;

/// "Until a member learns of a start, a call there ends with `no_such_child`." In a healthy cluster, that
/// takes a moment.
bool was_known(const Evidence& e, Number child, Moment at) {
  return child != 0 && e.history.action(child).has_succeeded() &&
         e.history.action(child).ended + e.with_slack(50ms) < at;
}

bool is_left(const Evidence& e, const Object& object) {
  return e.remainders[object.worker].child == object.child;
}

/// Through a node without a store, "the answer does not wait for the write. If all nodes die before it, the
/// change is lost."
bool may_miss_store(const Evidence& e, const Action& change) {
  return e.recorder.lacks_store(change.node) &&
         e.any("crash vanish full_stop", [&](const Action& death) { return death.issued > change.issued; });
}

/// Starts and stops: a child exists from its start until something removes it, also if frames are lost. I3
/// judges ordinary children under faults of nodes.
void start_holds(const Evidence& e, const Action& start) {
  if (!start.has_succeeded()) return;
  const auto is_ordinary = [&](const Action& other) {
    return other.worker == start.worker && !e.recorder.starts_durable(other);
  };
  const bool is_durable = !e.any("start ensure", is_ordinary);
  // "Until it learns of a stop, it lists the child, and an `ensure` there succeeds without starting one."
  const bool may_find_stopped = !e.is_calm && start.step->is("ensure") &&
                                std::ranges::count(e.history.objects, start.number, &Object::child) == 0;
  if ((is_durable || !e.has_node_fault()) &&
      !e.may_be_removed(start.worker, may_find_stopped ? Moment() : start.issued, is_durable))
    require(e.remainders[start.worker].exists, "start_holds", start, " has succeeded, and its child is gone");
}

/// Starts and stops: a start that times out, fails or is rolled back removes its child again, but "A durable
/// child keeps starting".
void failed_start_is_undone(const Evidence& e, const Action& start) {
  if (start.error && !e.meets_leave(start) &&
      (!e.recorder.starts_durable(start) || start.step->has("rollback")))
    require(e.remainders[start.worker].child != start.number, "failed_start_is_undone", start,
            " has failed, and its child is there");
}

/// Hub, stop_child: it completes when no node runs the child. Store outage: `no_such_child` means that it is
/// gone.
void stop_holds(const Evidence& e, const Action& stop) {
  const bool is_gone = stop.error && stop.error->code == ErrorCode::no_such_child && !stop.step->has("by");
  if ((!stop.has_succeeded() && (!is_gone || e.recorder.lacks_store(stop.node))) || may_miss_store(e, stop))
    return;
  for (const auto& object : e.history.objects) {
    if (!e.selects(stop, object.worker)) continue;
    // "If both sides, or two nodes at the same moment, start the same id, both succeed", and a stop ends one.
    // A node without a store "answers `no_such_child` for a child that only the store knows".
    const auto is_rival = [&](const Action& other) {
      const bool hides_it = e.recorder.lacks_store(stop.node) && other.number > object.child &&
                            other.issued < stop.ended && (other.error || other.ended > stop.issued);
      return other.worker == object.worker && !is_gone && !e.is_calm &&
             (hides_it || !e.recorder.starts_durable(other));
    };
    if (was_known(e, object.child, stop.issued) && !e.any("start ensure", is_rival) &&
        (e.is_calm || (object.is_durable && !stop.step->has("by"))))
      require(!is_left(e, object), "stop_holds", stop, " is confirmed, and the child of ", object,
              " is there");
    const auto may_be_meant = [&](const Action& other) {
      return other.worker == object.worker && other.number != object.child && other.issued < stop.ended &&
             (other.number > object.child || !was_known(e, object.child, stop.issued));
    };
    if (e.is_calm && !is_gone && !stop.step->has("by") && object.child != 0 && object.child < stop.number &&
        object.stop_reason && !e.any("start ensure", may_be_meant))
      require(object.stopped < stop.ended, "stop_is_complete", stop, " is answered before the on_stop of ",
              object);
  }
  // An erase deletes an entity's state.
  for (const auto* call : e.actions("call"))
    if (e.recorder.is_entity(call->worker) && e.selects(stop, call->worker) &&
        e.remainders[call->worker].is_durable && call->has_succeeded() && call->ended < stop.issued &&
        !is_gone)
      require(std::ranges::count(e.remainders[call->worker].segments,
                                 e.history.run(call->answered_by).segments.back()) == 0,
              "stop_holds", stop, " has not erased ", *call);
}

/// Starts and stops: messages that the on_stop of a stopped durable child sends are dropped. After `finish`
/// or `stop_self`, "Messages from `on_stop` are sent."
void stopped_child_is_silent(const Evidence& e, const Action& message) {
  if (message.origin == nullptr || !message.origin->run->script->is("on_stop") || message.step->has("key"))
    return;
  const auto& object = *message.origin->run->object;
  const auto ends_itself = [&](const Action& one) { return one.worker == object.worker; };
  if (object.is_durable && object.child != 0 && object.stop_reason == StopReason::user &&
      !e.any("finish stop_self", ends_itself))
    require(e.runs_of(message).empty(), "stopped_child_is_silent", message, " of an erased child arrives");
}

/// The table of Supervision. Starts and stops: once the call is answered, no crash brings a durable child
/// back.
void policy_holds(const Evidence& e, const Action& end) {
  const auto& run = *end.origin->run;
  const auto policy = e.worker(end.worker).text("restart");
  if (run.object->child == 0 || end.issued > run.object->stopped || end.origin->role == Role::passive) return;
  if (run.object->is_durable && !end.step->has("erase")) return;  // erased_for_a_cause has those
  const bool removes =
      end.step->is("stop_self") || (end.step->is("finish") ? !policy.empty() : policy == "temporary");
  const auto throws = [&](const Action& other) {
    return &other != &end && other.origin->run->object == run.object;
  };
  const bool counts = run.object->is_durable
                          ? e.any("call", [&](const Action& call) { return call.answered_by == run.number; })
                          : e.is_calm && !e.any("throw", throws);
  require(!removes || !counts || !is_left(e, *run.object), "policy_holds", end, " has not removed its child");
}

/// Starts and stops: a parent throws or loses its node. Node death: a temporary child is removed.
void death_ends_dependents(const Evidence& e, const Object& dead, Moment at, bool of_node) {
  if (of_node && e.worker(dead.worker).text("restart") == "temporary")
    require(!is_left(e, dead), "policy_holds", dead, " is temporary, and stays after its node's death");
  for (int worker = 0; worker < std::ssize(e.remainders); ++worker)
    if (e.recorder.parent_of(worker) == dead.worker && e.worker(worker).has("crashes_with_parent") &&
        !e.remainders[worker].is_durable)
      require(!was_known(e, e.remainders[worker].child, at), "crashes_with_parent", "worker ",
              std::to_string(worker), " survives the crash of ", dead);
}

void deaths_end_dependents(const Evidence& e) {
  for (const auto* thrown : e.actions("throw")) {
    const auto& run = *thrown->origin->run;
    const auto is_undone = [&](const Run& other) {
      return other.object == run.object && Evidence::is_transaction(other) &&
             (Evidence::has_failed(other) || e.belongs_to(run, other));
    };
    if (e.is_calm && run.cause != 0 && thrown->origin->role == Role::active && is_left(e, *run.object) &&
        !run.script->is("spawn") && std::ranges::none_of(e.history.runs, is_undone))
      death_ends_dependents(e, *run.object, thrown->issued, false);
  }
  // Only for a single death in a cluster that is otherwise at rest.
  const auto changes = e.actions("crash vanish pause isolate cut_store join leave drain migrate");
  if (changes.size() != 1 || !changes.front()->step->is("crash vanish") || e.is_replicated) return;
  const auto& death = *changes.front();
  if (!e.recorder.program.config("partition_tolerance").empty() ||
      !e.recorder.program.root.part("faults").options.empty())
    return;
  for (const auto& object : e.history.objects)
    if (object.node == death.node && was_known(e, object.child, death.issued) && is_left(e, object) &&
        object.began + 50ms < death.issued && object.ended > death.issued && !object.stop_reason)
      death_ends_dependents(e, object, death.issued, true);
}

/// Starts and stops: no child outlives its parent, also if its start races with the stop. But if "A parent
/// disappears without an erase", "Its durable children live on".
void no_orphans(const Evidence& e, int worker) {
  const int parent = e.recorder.parent_of(worker);
  const auto& left = e.remainders[worker];
  if (parent < 0 || !left.exists) return;
  const auto is_undone = [&](const Action& start) {
    return start.worker < worker && !start.has_succeeded() &&
           !(start.error && start.error->code == ErrorCode::already_started);
  };
  const bool may_disappear =
      !e.is_calm || (left.is_durable && e.may_end_without_erase(parent)) || e.any("start ensure", is_undone);
  if (left.is_durable && may_disappear) return;
  require(e.remainders[parent].exists, "no_orphans", "worker ", std::to_string(worker), " has no parent");
  const auto& first = *std::ranges::find(e.history.objects, left.child, &Object::child);
  require(may_disappear || e.history.action(e.remainders[parent].child).issued < first.began, "no_orphans",
          first, " is adopted by the next parent");
}

/// Starts and stops: its children are stopped first. But `finish` and `stop_self` "take effect after the
/// current turn".
void children_stop_first(const Evidence& e, const Object& parent) {
  const auto ends_itself = [&](const Action& one) { return one.worker == parent.worker; };
  const auto is_undone = [&](const Action& start) {
    return start.worker <= parent.worker && !start.has_succeeded();
  };
  if (parent.stop_reason != StopReason::user || e.any("finish stop_self", ends_itself) ||
      e.any("start ensure", is_undone))
    return;
  const auto is_rival = [&](const Object& other) {
    return other.worker == parent.worker && other.child != parent.child &&
           other.began < parent.ended + e.with_slack(100ms);
  };
  if (std::ranges::any_of(e.history.objects, is_rival)) return;
  for (const auto& child : e.history.objects)
    if (e.recorder.parent_of(child.worker) == parent.worker &&
        was_known(e, child.child, parent.stopped - e.with_slack(200ms)) &&
        child.stop_reason == StopReason::user &&
        !(child.is_durable && e.may_end_without_erase(parent.worker)))
      require(child.stopped < parent.stopped, "children_stop_first", parent, " stops before ", child);
}

bool has_failed_to_start(const Evidence& e, const Object& object) {
  return std::ranges::any_of(e.history.runs, [&](const Run& run) {
    return run.object == &object && run.script->is("on_start") && run.ending == Ending::threw;
  });
}

/// cold_swap: "A node that leaves waits until the last second of its `drain_timeout`", and "The state is kept
/// until an `on_start` has returned with it".
void state_is_handed_over(const Evidence& e, const Object& before, const Object& object) {
  const auto is_too_long = [&](const Action& leave) {
    return leave.node == before.node && before.stopped - leave.issued > 9s;
  };
  const bool has_moved =
      (before.stop_reason == StopReason::move || before.stop_reason == StopReason::shutdown) &&
      !e.any("leave", is_too_long);
  const bool is_unused = before.reason == StartReason::move && has_failed_to_start(e, before);
  if (!has_moved && !is_unused && object.reason != StartReason::activation) return;
  auto state = before.loaded;
  for (const auto& segment : e.history.segments)
    if (!is_unused && segment.run->object == &before && segment.writes && segment.at < before.stopped)
      state.push_back(segment.number);
  const auto is_restart = [&](const Action& one) {
    return one.worker == object.worker && one.issued < object.began && !one.step->has("moved");
  };
  require(
      object.loaded == state || (object.loaded.empty() && !is_unused && e.any("restart throw", is_restart)),
      "state_is_handed_over", object, " lacks the state of ", before);
  // "A handler that blocks, or is `exclusive`, is never interrupted".
  for (const auto& run : e.history.runs)
    if (run.object == &before && run.is_handler && mark_of(*run.script) == "exclusive" && has_moved &&
        !object.loaded.empty())
      require(run.ending != Ending::none, "state_is_handed_over", object, " has a state from the middle of ",
              run);
}

/// The table of start reasons; Generations; Passivation; Planned move: a child keeps its state.
void follows_predecessor(const Evidence& e, const Object& object) {
  require(object.reason != StartReason::takeover, "start_reason", object, " is taken over without a fault");
  const Object* before = nullptr;
  for (const auto& other : e.history.objects)
    if (other.child == object.child && other.number < object.number) before = &other;
  if (before == nullptr || e.is_replicated) return;
  const auto is_restart = [&](const Action& one) {
    return one.worker == object.worker && one.issued < object.began;
  };
  const auto is_refused = [&](const Action& send) { return is_restart(send) && send.step->has("misfit"); };
  require(object.reason != StartReason::first &&
              (object.reason != StartReason::restart || e.any("send", is_refused) ||
               e.any("throw error drop spoil finish stop_self restart", is_restart)),
          "start_reason", object, " starts with the reason ", to_string(object.reason));
  const bool is_activation = object.reason == StartReason::activation;
  require(is_activation || before->generation < object.generation, "generation_rises", object,
          " has no higher generation than ", *before);
  if (!object.is_durable) state_is_handed_over(e, *before, object);
}

/// Hub, migrate: the child moves, also if nobody waits for the answer.
void move_happens(const Evidence& e, const Action& move) {
  const auto is_there = [&](const Object& one) {
    return one.worker == move.worker && one.node == move.detail;
  };
  // "A worker that moves itself gets its answer before the move", so other events can prevent it.
  const auto is_other = [&](const Action& one) { return &one != &move; };
  if (move.origin != nullptr && move.origin->run->object->worker == move.worker &&
      (!e.is_calm || !e.is_steady(move.worker, move.issued) || e.any("migrate leave drain", is_other)))
    return;
  if (move.has_succeeded())
    require(std::ranges::any_of(e.history.objects, is_there), "move_happens", move, " has moved nothing");
}

/// Context, monitor: the last state is never skipped. "A subscription or monitor does not wake a dormant
/// one."
void monitor_is_current(const Evidence& e, const Action& monitor) {
  const auto& object = *monitor.origin->run->object;
  if (monitor.step->has("children") || monitor.is_done() || object.ended != kNotYet ||
      e.recorder.is_entity(monitor.worker))
    return;
  if (object.is_durable && e.released(monitor) != Saved::yes) return;
  require(monitor.detail == (e.remainders[monitor.worker].exists ? "running" : "gone"), "monitor_is_current",
          monitor, " has last reported '", monitor.detail, "'");
}

/// Hub, update_metadata.
void metadata_holds(const Evidence& e, const Action& update) {
  const auto& left = e.remainders[update.worker];
  // "Of two changes that do not see each other, as across a network partition, all nodes keep the same one".
  const auto is_unsure = [&](const Action& other) {
    const auto is_hidden = [&](const Action& fault) { return fault.issued < other.ended; };
    return !e.is_calm && (e.any("crash vanish pause faults", is_hidden) ||
                          (other.node != update.node && e.any("isolate", is_hidden)));
  };
  const auto competes = [&](const Action& other) {
    return &other != &update && other.worker == update.worker &&
           (is_unsure(other) || other.ended + e.with_slack(50ms) > update.issued);
  };
  const auto is_rival = [&](const Object& one) {
    return one.worker == update.worker && one.child != left.child && one.ended > update.issued;
  };
  const auto is_pending_rival = [&](const Action& start) {
    return !e.is_calm && start.worker == update.worker && start.number > left.child &&
           start.issued < update.ended && (start.error || start.ended > update.issued);
  };
  if (std::ranges::any_of(e.history.objects, is_rival) || e.any("start ensure", is_pending_rival) ||
      may_miss_store(e, update))
    return;
  if (update.has_succeeded() && was_known(e, left.child, update.issued) && (e.is_calm || left.is_durable) &&
      !e.any("metadata", competes))
    require(left.metadata == std::to_string(update.number), "metadata_holds", update, " is lost");
}

}  // namespace

void audit_children(const Evidence& e) {
  for (const auto* start : e.actions("start ensure")) start_holds(e, *start);
  for (const auto* stop : e.actions("stop")) stop_holds(e, *stop);
  for (const auto* end : e.actions("throw finish stop_self")) policy_holds(e, *end);
  for (const auto* move : e.actions("migrate")) move_happens(e, *move);
  for (const auto* monitor : e.actions("monitor")) monitor_is_current(e, *monitor);
  for (const auto* update : e.actions("metadata")) metadata_holds(e, *update);
  deaths_end_dependents(e);
  for (int worker = 0; worker < std::ssize(e.remainders); ++worker) no_orphans(e, worker);
  if (!e.is_calm) return;
  for (const auto* message : e.actions("call cast send ask publish broadcast"))
    stopped_child_is_silent(e, *message);
  for (const auto* start : e.actions("start ensure")) failed_start_is_undone(e, *start);
  for (const auto& object : e.history.objects) {
    if (object.child == 0) continue;
    children_stop_first(e, object);
    follows_predecessor(e, object);
  }
}

}  // namespace processhub::programs
