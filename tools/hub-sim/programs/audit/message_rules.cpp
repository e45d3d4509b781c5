// The rules of docs/concepts/guarantees.md for calls, casts, sent messages, reminders and publications.
#include "core/api/sending.hpp"
#include "tools/hub-sim/programs/audit/evidence.hpp"

namespace processhub::programs {

namespace {

using namespace std::chrono_literals;

bool may_be_applied(const Evidence& e, const std::vector<const Run*>& runs) {
  return std::ranges::any_of(runs, [&](const Run* run) { return e.applied(*run) != Saved::no; });
}

/// Can a call be handled twice?: every request ends, no later than its deadline. But "If the worker ends
/// first, no answer arrives", and a durable worker's requests "wait for the next save, and the timeout of a
/// request begins then".
void ends_in_time(const Evidence& e, const Action& request) {
  if (request.origin != nullptr) {
    const auto& run = *request.origin->run;
    if (request.step->has("dropped") || request.step->is("send") || run.object->ended != kNotYet) return;
    if (run.object->is_durable && e.released(request) != Saved::yes) return;
  }
  require(request.is_done(), "ends_in_time", request, " never ends");
  if (e.is_calm && request.origin == nullptr)
    require(request.ended < request.issued + timeout_of(*request.step) + e.with_slack(1s), "ends_in_time",
            request, " ends after its deadline");
}

/// A client "learns all nodes from the first one that answers".
bool may_lack_seeds(const Evidence& e, const Action& request) {
  const auto is_answered = [&](const Action& one) { return one.node == request.node && one.has_succeeded(); };
  return request.node == "client" && !e.any("call send", is_answered) &&
         std::ssize(e.actions("leave")) >= e.recorder.program.root.part("cluster").number("nodes");
}

/// Limits: "idle durable entities become dormant early. If none does within 500 ms", calls "that would
/// activate an entity end with `overloaded`". None is idle while its save waits, and a slow store takes that
/// long to find the rejected saves of a batch.
bool finds_no_idle_entity(const Evidence& e, const Action& request) {
  const auto holds_up_store = [&](const Action& spoil) {
    return spoil.issued < request.ended && request.issued < spoil.issued + e.with_slack(1s);
  };
  return request.error->message.find("max_active_entities") != std::string::npos &&
         e.recorder.program.root.part("cluster").has("store_delay_max") && e.any("spoil", holds_up_store);
}

/// Planned move: without a fault, messages wait and are delivered. Error codes: each has its cause.
void fails_for_a_cause(const Evidence& e, const Action& request) {
  if (!request.error || request.error->answered || request.step->has("timeout")) return;
  if (e.meets_leave(request)) return;  // "The hub stopped while the request was in flight."
  using enum ErrorCode;
  const auto code = request.error->code;
  // A call with `retry` is repeated "with pauses from 10 ms to 500 ms, until the timeout".
  // Other requests can queue behind that caller.
  const auto is_repeated = [&](const Action& call) {
    return e.may_be_failed(call.worker) && call.step->has("retry");
  };
  const auto waits_for_failed = [&](const Action& call) {
    return call.origin != nullptr && call.ended > call.issued + 3s && is_repeated(call);
  };
  if (e.any("call call_all", waits_for_failed)) return;
  // The timeout can fall into the last attempt.
  if (code == timeout && is_repeated(request)) return;
  if (code == overloaded && finds_no_idle_entity(e, request)) return;
  require(code != timeout && code != overloaded && code != system, "fails_for_a_cause", request,
          " ends with ", request.error->message);
  if (!request.step->is("call") || !e.is_steady(request.worker, request.issued) ||
      request.step->has("misfit"))
    return;
  const auto runs = e.runs_of(request);
  const auto was_interrupted = [&](const Run* run) {
    const auto& object = *run->object;
    const bool moves_cold = !object.is_durable && (!e.is_hot || e.is_replicated || object.child == 0);
    return Evidence::has_failed(*run) && (object.stop_reason != StopReason::move || moves_cold);
  };
  const auto is_crash = [&](const Action& one) {
    return one.worker == request.worker && one.issued < request.ended;
  };
  const bool needs_store = request.step->has("key") || mark_of(*request.step) == "transactional";
  const auto spoils = [&](const Run* run) { return e.spoils(*run); };
  // The causes in the table of Hub::call.
  const bool has_cause =
      code == worker_crashed || (code == invalid && std::ranges::any_of(runs, spoils)) ||
      (code == refused && request.step->has("any") && e.is_replicated) ||
      (code == refused && may_lack_seeds(e, request)) ||
      (code == no_such_child && request.step->has("any") && request.step->has("node")) ||
      (code == refused && needs_store && !e.remainders[request.worker].is_durable) ||
      (code == no_reply && std::ranges::count(runs, Ending::dropped, &Run::ending) > 0) ||
      (code == unknown && (std::ranges::any_of(runs, was_interrupted) ||
                           (!runs.empty() && e.any("throw error drop finish spoil", is_crash))));
  require(has_cause, "fails_for_a_cause", request, " ends with ", to_string(code), ": ",
          request.error->message);
}

bool is_not_handled(const Action& call) { return call.error && delivered(*call.error) == Delivered::no; }

/// Error codes: a call that is reported as not handled has no effect. Only a repeat of its key can have one.
void refusal_is_true(const Evidence& e, const Action& call) {
  const auto may_be_handled = [&](const Action& one) {
    return one.message == call.message && !is_not_handled(one);
  };
  if (e.any("call", may_be_handled)) return;
  // An error "is `unknown` if an earlier attempt may have been handled". The simulator's late copy is such an
  // attempt, but no caller knows of it, and a refusal leaves no record that would refuse it.
  if (e.recorder.program.root.part("faults").has("late_copy")) return;
  for (const auto* run : e.runs_of(call))
    require(run->object->is_durable && e.saved(e.history.segment(run->segments.front())) != Saved::yes,
            "refusal_is_true", call, " was handled, but ends with ", call.error->message);
}

/// An answer is that of its own handler, and true. A durable child never shows a state that is not saved.
void answer_is_true(const Evidence& e, const Action& call) {
  if (call.answered_by == 0) return;
  const auto& run = e.history.run(call.answered_by);
  require(run.cause == call.message, "own_answer", call, " gets the answer of ", run);
  if (!run.object->is_durable) return;
  const auto& last = e.history.segment(run.segments.back());
  const auto shown = last.writes && !Evidence::has_failed(run)
                         ? last.number
                         : e.history.segment(run.segments.front()).follows;
  require(shown == 0 || e.saved(e.history.segment(shown)) != Saved::no, "answer_is_true", call,
          " is answered from a state that was not saved");
  if (!last.writes || e.most_effects(call) > 1) return;
  for (const auto* other : e.runs_of(e.history.action(call.message)))
    require(other == &run || e.applied(*other) != Saved::yes || other->object->child != run.object->child,
            "answer_is_true", call, " is answered by ", run, ", but ", *other, " is applied");
}

/// Can a read be stale? Not in a healthy cluster, except "at a passive replica".
void read_is_fresh(const Evidence& e, const Action& read) {
  if (read.answered_by == 0 || read.step->has("any") || form_of(*read.step) != "read") return;
  const auto& seen = e.history.segment(e.history.run(read.answered_by).segments.front());
  for (const auto* write : e.actions("call")) {
    if (seen.writes || write->worker != read.worker || !write->has_succeeded() || write->ended > read.issued)
      continue;
    const auto& written = e.history.segment(e.history.run(write->answered_by).segments.back());
    if (e.saved(written) == Saved::yes && !e.may_lose_state(read.worker, written.at))
      require(seen.follows >= written.number, "read_is_fresh", read, " misses ", *write);
  }
}

/// Can a call be handled twice? Messages: casts and publications arrive at most once.
void at_most_once(const Evidence& e, const Action& message, int worker) {
  const auto& step = *message.step;
  const bool reaches_several = step.has("all") || step.is("call_all") ||
                               (step.is("publish broadcast") && (e.is_replicated || !e.is_calm));
  std::map<Number, int> effects;  // "A retry goes to whichever durable child has the id by then".
  int ordinary_runs = 0;
  for (const auto* run : e.runs_of(message, worker)) {
    // At a join, "Two nodes can each activate it before they hear of the other", and each one subscribes.
    const bool is_second_subscriber = step.is("publish") && e.recorder.is_entity(worker) &&
                                      run->object->stop_reason == StopReason::conflict;
    if (!run->object->is_durable && !reaches_several && !step.has("retry") && !is_second_subscriber)
      require(++ordinary_runs == 1 || (step.is("publish") && !e.is_steady(worker, message.issued)),
              "at_most_once", message, " is handled again by ", *run);
    // "With `retry`, a handler that was lost half done runs again." "A coroutine that was handling it starts
    // again" holds for a reminder.
    const bool may_begin_again = step.has("retry") || step.is("remind");
    if ((may_begin_again ? e.applied(*run) : e.saved(e.history.segment(run->segments.front()))) ==
            Saved::yes &&
        !reaches_several)
      require(++effects[step.is("send ask") || step.has("key") ? 0 : run->object->child] <=
                  e.most_effects(message),
              "at_most_once", message, " is applied again by ", *run);
  }
}

bool may_be_without_effect(const Evidence& e, const Action& message) {
  const auto& left = e.remainders[message.worker];
  const auto& step = *message.step;
  if (e.may_miss_subscription(message)) return true;
  // "An erase or reset of the receiver discards it", if it has a delay. Reminders are erased with the state.
  if ((step.is("remind") || step.has("ms")) &&
      e.may_be_removed(message.worker, e.history.action(message.message).issued, true))
    return true;
  // "It replaces an earlier reminder with the same name."
  const auto replaces = [&](const Action& other) {
    return &other != &message && other.worker == message.worker &&
           (other.step->has("shared") || other.step->is("forget_reminder"));
  };
  if (step.is("remind") && step.has("shared") && e.any("remind forget_reminder", replaces)) return true;
  // A reminder without a handler "waits likewise, also after a rollback".
  if (step.is("remind") && step.has("misfit") && (step.text("misfit") == "name" || form_of(step) == "raw"))
    return true;
  // "The idempotency key cannot be stored, for example because the receiver is not durable", and "If the
  // store refuses the message of a worker that is not durable, the message is a dead letter" in the log.
  const auto is_ordinary = [&](const Action& start) {
    return start.worker == message.worker && !e.recorder.starts_durable(start);
  };
  if (step.has("key") && message.origin != nullptr && !message.origin->run->object->is_durable &&
      (!e.worker(message.worker).has("durable") || e.any("start ensure", is_ordinary)))
    return true;
  // "A returned error is then an answer, as in a call": see answer_comes_back.
  const auto is_declined = [](const Run* run) { return run->ending == Ending::error; };
  if (step.is("ask") && std::ranges::any_of(e.runs_of(message), is_declined)) return true;
  // "The message waits until a durable child has that id".
  return !left.is_durable && left.waiting_messages > 0;
}

/// Entities and sent messages: it changes its receiver exactly once, or stays in the store. Exception: a
/// reminder is retried, and then stored as a dead letter. Each message needs a dead letter of its own.
void stored_messages_arrive(const Evidence& e, int worker) {
  std::map<Number, const Action*> missing;
  for (const auto* one : e.actions("send ask remind"))
    if (one->worker == worker && e.released(*one) == Saved::yes && !one->step->has("far") &&
        !may_be_applied(e, e.runs_of(*one)) && !may_be_without_effect(e, *one))
      missing.emplace(one->message, one);
  auto unclaimed = e.remainders[worker].dead_letters;
  const auto claim = [&](const Action& message, const std::string& tag) {
    const auto dead = std::ranges::find_if(
        unclaimed, [&](const auto& one) { return tag.empty() || tag_without_trace(one) == tag; });
    require(dead != unclaimed.end(), "stored_message_arrives", message,
            " is neither applied nor a dead letter");
    unclaimed.erase(dead);
    const auto ends_attempts = [&](const Action& one) { return one.worker == worker; };
    require(!e.is_calm || message.step->has("misfit") ||
                e.any("error throw spoil finish stop_self stop", ends_attempts),
            "stored_message_arrives", message, " is a dead letter without a failure");
  };
  // Only a handler sees the tag of a message, so the others get the dead letters that are left.
  for (const auto& [number, message] : missing)
    if (const auto runs = e.runs_of(*message); !runs.empty())
      claim(*message, e.history.segment(runs.front()->segments.front()).call_id);
  for (const auto& [number, message] : missing)
    if (e.runs_of(*message).empty()) claim(*message, "");
}

/// Limits: at max_active_entities, sent messages take turns with calls. So one wakes its entity soon.
void inbox_gets_its_turn(const Evidence& e, const Action& send) {
  const auto& step = *send.step;
  if (send.origin != nullptr || !send.has_succeeded() || send.message != send.number || step.has("far") ||
      e.may_miss_subscription(send) || !e.recorder.is_entity(send.worker) ||
      !e.worker(send.worker).has("durable") || !e.is_steady(send.worker, send.issued))
    return;
  const auto due = send.ended + step.delay();
  const auto is_in_time = [&](const Object& one) {
    return one.worker == send.worker && one.ended > send.issued + step.delay() &&
           one.began < due + e.with_slack(3s);
  };
  require(std::ranges::any_of(e.history.objects, is_in_time), "inbox_gets_its_turn", send,
          " has not woken its entity in time");
}

/// Sending, Get an answer: it comes back exactly once.
void answer_comes_back(const Evidence& e, const Action& ask) {
  std::multiset<Saved> answers;
  for (const auto* answer : e.actions("answer"))
    if (answer->message == ask.number) answers.insert(e.saved(*answer->origin));
  require(answers.count(Saved::yes) <= 1, "answer_comes_back", ask, " is answered twice");
  const auto& sender = e.remainders[ask.origin->run->object->worker];
  const bool is_applied =
      std::ranges::any_of(e.runs_of(ask), [&](const Run* run) { return e.applied(*run) == Saved::yes; });
  const bool is_declined = !e.runs_of(ask).empty() && e.runs_of(ask).back()->ending == Ending::error &&
                           e.is_calm && e.is_steady(ask.worker, ask.issued) &&
                           e.remainders[ask.worker].dead_letters.empty();
  if ((is_applied || is_declined) && sender.is_durable && sender.dead_letters.empty())
    require(answers.size() > answers.count(Saved::no), "answer_comes_back", ask, " is not answered");
}

/// Planned move: casts, broadcasts and reliable publications are delivered. Exception: the mailbox is kept,
/// and the other messages since the last save are handled again.
void nothing_is_lost(const Evidence& e, const Action& message, int worker) {
  const auto& step = *message.step;
  const auto& receiver = e.worker(worker);
  const auto unsubscribes = [&](const Action& one) { return one.worker == worker; };
  const bool is_meant = step.is("cast")          ? worker == message.worker
                        : receiver.has("entity") ? false
                        : step.is("broadcast")   ? receiver.has("tagged")
                                                 : receiver.has("subscribes") && !step.has("lossy") &&
                                                     !e.any("unsubscribe", unsubscribes);
  if (!is_meant || step.has("all") || step.has("misfit") || e.released(message) != Saved::yes ||
      !e.is_steady(worker, message.issued - e.with_slack(50ms)))
    return;
  // It is refused if "the handler is transactional and the child is not durable".
  if (mark_of(step) == "transactional" && !e.remainders[worker].is_durable) return;
  // A node that joins has no peers yet, and its registry is empty.
  const auto joins = [&](const Action& join) {
    return join.node == message.node && join.issued < message.issued &&
           message.issued < join.issued + e.with_slack(1s);
  };
  const auto leaves = [&](const Action& leave) { return leave.node == message.node; };
  if ((step.is("broadcast") || (step.is("cast") && e.any("leave", leaves))) && e.any("join", joins)) return;
  const auto runs = e.runs_of(message, worker);
  const auto has_arrived = [&](const Run* run) {
    // "The message that threw is dropped." "If `on_stop` throws, that counts as an exception of the handler."
    const bool ends_worker =
        e.any("finish stop_self", [&](const Action& end) { return e.belongs_to(*end.origin->run, *run); });
    const auto throws = [&](const Run& other) {
      const bool is_blamed = Evidence::is_marked(*run) || (ends_worker && other.script->is("on_stop"));
      return other.ending == Ending::threw &&
             (e.belongs_to(other, *run) || (is_blamed && other.object == run->object));
    };
    return Evidence::has_failed(*run) || e.spoils(*run) ||
           e.saved(e.history.segment(run->segments.front())) != Saved::no ||
           std::ranges::any_of(e.history.runs, throws);
  };
  require(std::ranges::any_of(runs, has_arrived), "nothing_is_lost", message, " is lost for worker ",
          std::to_string(worker));
}

/// When a message has taken its place in the order of this worker.
std::optional<Moment> place_of(const Evidence& e, const Action& message, int worker) {
  for (const auto* run : e.runs_of(message, worker))
    if (run->object->is_durable ? e.saved(e.history.segment(run->segments.front())) == Saved::yes
                                : !e.is_replicated)
      return run->began;
  return {};
}

/// "For a dormant entity, each join, leave or drain counts as a move."
std::ptrdiff_t moves_between(const Evidence& e, int worker, Moment since, Moment until) {
  const auto margin = e.with_slack(100ms);
  const auto is_active = [&](const Object& one) {
    return one.worker == worker && one.began <= since && one.ended > since;
  };
  const auto departures = std::ranges::count_if(e.history.objects, [&](const Object& one) {
    return one.worker == worker && one.stop_reason == StopReason::move && one.ended + margin > since &&
           one.began < until && one.stopped < until + margin;
  });
  // A worker that has crashed has no on_stop, so its move shows only in the next start.
  const auto arrivals = std::ranges::count_if(e.history.objects, [&](const Object& one) {
    return one.worker == worker && one.reason == StartReason::move && one.role == Role::active &&
           one.began > since && one.began < until;
  });
  const auto moves = std::max(departures, arrivals);
  if (!e.recorder.workers[worker]->has("entity")) return moves;
  const auto active = std::ranges::find_if(e.history.objects, is_active);
  const bool was_active = active != e.history.objects.end();
  const auto is_recent = [&](const Action* one) {
    return (was_active ? one->issued > active->ended : one->issued + margin > since) && one->issued < until;
  };
  const auto changes = std::ranges::count_if(e.actions("join leave drain undrain"), is_recent);
  return std::max(moves, changes + (was_active && active->stop_reason == StopReason::move ? 1 : 0));
}

/// The first of the objects that lead up to this one by planned moves.
Number first_of_moves(const Evidence& e, const Object& object) {
  const Object* before = nullptr;
  for (const auto& one : e.history.objects)
    if (one.worker == object.worker && one.child == object.child && one.number < object.number) before = &one;
  const bool has_moved = before != nullptr && before->stop_reason == StopReason::move && !e.is_replicated;
  return has_moved ? first_of_moves(e, *before) : object.number;
}

/// Messages, Order; Topics; Sending. The sender of a sent message is a durable worker, wherever it runs.
void in_order(const Evidence& e, std::string_view verbs, int worker) {
  std::map<std::string, std::pair<Moment, const Action*>> latest;
  for (const auto* message : e.actions(verbs)) {
    const auto& step = *message->step;
    const auto place = place_of(e, *message, worker);
    // A delayed message "joins the end of the inbox" when it is due, and "a retry can reorder messages".
    const auto has = [&](const char* option) { return step.has(option); };
    if (!place || std::ranges::any_of(std::array{"ms", "key", "lossy", "any", "all", "retry"}, has)) continue;
    const auto* object = message->origin != nullptr ? message->origin->run->object : nullptr;
    const bool is_stored = step.is("send ask");
    if (is_stored ? object == nullptr || !object->is_durable
                  : !e.is_calm || !e.is_steady(worker, message->issued))
      continue;
    // A transaction's calls are sent "at once", and its casts "after its end".
    const bool is_early = object != nullptr && object->is_durable && step.is("call");
    // In a hot move, on_stop "runs while the next worker already does".
    const bool overlaps = object != nullptr && e.is_hot && message->issued >= object->stopped;
    if (overlaps && !is_stored) continue;
    const auto sender = object == nullptr
                            ? message->node
                            : std::to_string(is_stored ? object->worker : first_of_moves(e, *object)) +
                                  (is_early ? '/' + std::to_string(message->origin->run->number) : "");
    const auto [before, earlier] = std::exchange(latest[sender], {*place, message});
    if (*place > before) continue;
    // Order can break if "a child moves twice before it has handled a message".
    require(!is_stored && moves_between(e, worker, earlier->issued, before) >= 2, "in_order", *message,
            " overtakes ", *earlier);
  }
}

/// Timers, reminders and delayed messages come no earlier than their time.
void not_early(const Evidence& e, const Action& action) {
  if (action.message != action.number) return;
  for (const auto* run : e.runs_of(action))
    require(!action.step->has("far") && run->began + 1ms > action.issued + action.step->delay(), "not_early",
            *run, " comes early");
}

}  // namespace

void audit_messages(const Evidence& e) {
  for (const auto* request :
       e.actions("call call_all send start ensure stop restart migrate metadata find operate")) {
    ends_in_time(e, *request);
    if (e.is_calm) fails_for_a_cause(e, *request);
  }
  for (const auto* call : e.actions("call answer")) {
    answer_is_true(e, *call);
    if (call->step->is("call") && is_not_handled(*call)) refusal_is_true(e, *call);
    if (e.is_calm) read_is_fresh(e, *call);
  }
  for (const auto* timed : e.actions("after every remind send")) not_early(e, *timed);
  for (const auto* send : e.actions("send"))
    if (e.is_calm) inbox_gets_its_turn(e, *send);
  for (const auto* ask : e.actions("ask")) answer_comes_back(e, *ask);
  for (int worker = 0; worker < std::ssize(e.remainders); ++worker) {
    stored_messages_arrive(e, worker);
    for (const auto* message : e.actions("call cast send ask remind publish broadcast")) {
      at_most_once(e, *message, worker);
      if (e.is_calm && message->step->is("cast broadcast publish")) nothing_is_lost(e, *message, worker);
    }
    for (const auto* verbs : {"call cast", "publish", "send ask"}) in_order(e, verbs, worker);
  }
}

}  // namespace processhub::programs
