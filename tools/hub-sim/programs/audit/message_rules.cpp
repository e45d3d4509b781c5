// The rules of docs/concepts/guarantees.md for calls, casts, sent messages, reminders and publications.
#include "tools/hub-sim/programs/audit/evidence.hpp"

namespace processhub::programs {

namespace {

using namespace std::chrono_literals;

bool may_be_applied(const Evidence& e, const std::vector<const Run*>& runs) {
  return std::ranges::any_of(runs, [&](const Run* run) { return e.applied(*run) != Saved::no; });
}

/// Can a call be handled twice?: every request ends, no later than its deadline. Context: not if its worker
/// ends first, and a durable worker's timeout begins after its save.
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

/// Client: until a node has answered, it knows only its seeds.
bool may_lack_seeds(const Evidence& e, const Action& request) {
  const auto is_answered = [&](const Action& one) { return one.node == request.node && one.has_succeeded(); };
  return request.node == "client" && !e.any("call send", is_answered) &&
         std::ssize(e.actions("leave")) >= e.recorder.program.root.part("cluster").number("nodes");
}

/// Planned move: without a fault, messages wait and are delivered. Error codes: each has its cause.
void fails_for_a_cause(const Evidence& e, const Action& request) {
  if (!request.error || request.error->answered || request.step->has("timeout") || e.meets_leave(request))
    return;
  using enum ErrorCode;
  const auto code = request.error->code;
  // Hub, call: a call to a failed child waits until its deadline, and so do those that queue behind its
  // caller.
  const auto waits_for_failed = [&](const Action& call) {
    return call.origin != nullptr && call.ended > call.issued + 3s && e.may_be_failed(call.worker);
  };
  if (e.any("call call_all", waits_for_failed)) return;
  if (code == timeout && request.step->has("retry") && e.may_be_failed(request.worker)) return;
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
  const bool has_cause = code == worker_crashed ||
                         (code == refused && request.step->has("any") && e.is_replicated) ||
                         (code == refused && may_lack_seeds(e, request)) ||
                         (code == no_such_child && request.step->has("any") && request.step->has("node")) ||
                         (code == refused && needs_store && !e.remainders[request.worker].is_durable) ||
                         (code == no_reply && std::ranges::count(runs, Ending::dropped, &Run::ending) > 0) ||
                         (code == unknown && (std::ranges::any_of(runs, was_interrupted) ||
                                              (!runs.empty() && e.any("throw error drop finish", is_crash))));
  require(has_cause, "fails_for_a_cause", request, " ends with ", to_string(code), ": ",
          request.error->message);
}

/// An answer is that of its own handler, and true. A durable child never shows a state that is not saved.
void answer_is_true(const Evidence& e, const Action& call) {
  if (call.answered_by == 0) {
    if (!call.error || delivered(*call.error) != Delivered::no || call.step->has("key") ||
        call.step->is("answer"))
      return;
    // A late copy is an attempt of which the caller does not know, so its error cannot cover that.
    const bool has_copies = e.recorder.program.root.part("faults").has("late_copy");
    for (const auto* run : e.runs_of(call))
      require(
          (has_copies && run->began > call.ended) ||
              (run->object->is_durable && e.saved(e.history.segment(run->segments.front())) != Saved::yes),
          "answer_is_true", call, " was handled, but ends with ", call.error->message);
    return;
  }
  const auto& run = e.history.run(call.answered_by);
  require(run.cause == call.message, "own_answer", call, " gets the answer of ", run);
  if (!run.object->is_durable) return;
  const auto& last = e.history.segment(run.segments.back());
  const auto shown = last.writes && !Evidence::has_failed(run)
                         ? last.number
                         : e.history.segment(run.segments.front()).follows;
  require(shown == 0 || e.saved(e.history.segment(shown)) != Saved::no, "answer_is_true", call,
          " is answered from a state that was not saved");
  if (!last.writes) return;
  for (const auto* other : e.runs_of(e.history.action(call.message)))
    require(other == &run || e.applied(*other) != Saved::yes || other->object->child != run.object->child,
            "answer_is_true", call, " is answered by ", run, ", but ", *other, " is applied");
}

/// Can a read be stale? Not in a healthy cluster.
void read_is_fresh(const Evidence& e, const Action& read) {
  if (read.answered_by == 0 || read.step->has("any") || form_of(*read.step) != "read") return;
  const auto& seen = e.history.segment(e.history.run(read.answered_by).segments.front());
  for (const auto* write : e.actions("call")) {
    if (seen.writes || write->worker != read.worker || !write->has_succeeded() || write->ended > read.issued)
      continue;
    const auto& written = e.history.segment(e.history.run(write->answered_by).segments.back());
    if (e.saved(written) == Saved::yes && !e.may_be_removed(read.worker, written.at, true))
      require(seen.follows >= written.number, "read_is_fresh", read, " misses ", *write);
  }
}

/// Can a call be handled twice? Messages: casts and publications arrive at most once.
void at_most_once(const Evidence& e, const Action& message, int worker) {
  const auto& step = *message.step;
  const bool reaches_several = step.has("all") || step.is("call_all") ||
                               (step.is("publish broadcast") && (e.is_replicated || !e.is_calm));
  std::map<Number, int> effects;  // by child, because a retry goes to whichever child has the id
  int ordinary_runs = 0;
  for (const auto* run : e.runs_of(message, worker)) {
    // Failures, Entities: an entity can be activated twice at a join, and each activation subscribes.
    const bool is_second_subscriber = step.is("publish") && e.recorder.is_entity(worker) &&
                                      run->object->stop_reason == StopReason::conflict;
    if (!run->object->is_durable && !reaches_several && !step.has("retry") && !is_second_subscriber)
      require(++ordinary_runs == 1 || (step.is("publish") && !e.is_steady(worker, message.issued)),
              "at_most_once", message, " is handled again by ", *run);
    const bool may_begin_again = step.has("retry") || step.is("remind");
    if ((may_begin_again ? e.applied(*run) : e.saved(e.history.segment(run->segments.front()))) ==
            Saved::yes &&
        !reaches_several)
      require(++effects[step.is("send ask") || step.has("key") ? 0 : run->object->child] == 1, "at_most_once",
              message, " is applied again by ", *run);
  }
}

/// Entities and sent messages: it changes its receiver exactly once, or stays in the store. Exception: a
/// reminder is retried, and then stored as a dead letter.
void stored_message_arrives(const Evidence& e, const Action& message) {
  const auto& left = e.remainders[message.worker];
  const auto& step = *message.step;
  const auto runs = e.runs_of(message);
  if (e.released(message) != Saved::yes || step.has("far") || may_be_applied(e, runs)) return;
  if ((step.is("remind") || step.has("ms")) &&
      e.may_be_removed(message.worker, e.history.action(message.message).issued, true))
    return;
  // Durable children: a reminder replaces one with the same name, and a retry does not schedule it twice.
  const auto replaces = [&](const Action& other) {
    return &other != &message && other.worker == message.worker &&
           (other.step->has("shared") || other.step->is("forget_reminder"));
  };
  if (step.is("remind") &&
      (step.has("misfit") || (step.has("shared") && e.any("remind forget_reminder", replaces))))
    return;
  const auto is_declined = [](const Run* run) { return run->ending == Ending::error; };
  if (step.is("ask") && std::ranges::any_of(runs, is_declined)) return;  // see answer_comes_back
  // Idempotency keys: a receiver that is not durable refuses the key.
  if (step.has("key") && message.origin != nullptr && !message.origin->run->object->is_durable) return;
  if (!left.is_durable && left.waiting_messages > 0) return;
  const auto tag = runs.empty() ? "" : e.history.segment(runs.front()->segments.front()).call_id;
  require(std::ranges::any_of(left.dead_letters, [&](const auto& dead) { return dead.starts_with(tag); }),
          "stored_message_arrives", message, " is neither applied nor a dead letter");
  const auto ends_attempts = [&](const Action& one) { return one.worker == message.worker; };
  require(!e.is_calm || step.has("misfit") || e.any("error throw finish stop_self stop", ends_attempts),
          "stored_message_arrives", message, " is a dead letter without a failure");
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
  if (mark_of(step) == "transactional" && !e.remainders[worker].is_durable) return;
  // Topics: a node that joins has no peers yet. Its registry is empty, too.
  const auto joins = [&](const Action& join) {
    return join.node == message.node && join.issued < message.issued &&
           message.issued < join.issued + e.with_slack(1s);
  };
  const auto leaves = [&](const Action& leave) { return leave.node == message.node; };
  if ((!step.is("cast") || e.any("leave", leaves)) && e.any("join", joins)) return;
  const auto runs = e.runs_of(message, worker);
  const auto has_arrived = [&](const Run* run) {
    // Exception: a handler that ends its worker also fails if on_stop throws.
    const bool ends_worker =
        e.any("finish stop_self", [&](const Action& end) { return e.belongs_to(*end.origin->run, *run); });
    const auto throws = [&](const Run& other) {
      const bool is_blamed = Evidence::is_marked(*run) || (ends_worker && other.script->is("on_stop"));
      return other.ending == Ending::threw &&
             (e.belongs_to(other, *run) || (is_blamed && other.object == run->object));
    };
    return Evidence::has_failed(*run) || e.saved(e.history.segment(run->segments.front())) != Saved::no ||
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

/// Planned move: each change of the members can move a dormant entity.
std::ptrdiff_t moves_between(const Evidence& e, int worker, Moment since, Moment until) {
  const auto margin = e.with_slack(100ms);
  const auto is_active = [&](const Object& one) {
    return one.worker == worker && one.began <= since && one.ended > since;
  };
  const auto moves = std::ranges::count_if(e.history.objects, [&](const Object& one) {
    return one.worker == worker && one.stop_reason == StopReason::move && one.ended + margin > since &&
           one.began < until && one.stopped < until + margin;
  });
  if (!e.recorder.workers[worker]->has("entity") || std::ranges::any_of(e.history.objects, is_active))
    return moves;
  const auto is_recent = [&](const Action* one) {
    return one->issued + margin > since && one->issued < until;
  };
  return std::max(moves, std::ranges::count_if(e.actions("join leave drain undrain"), is_recent));
}

/// Messages, Order; Topics; Sending. The sender of a sent message is a durable worker, wherever it runs.
void in_order(const Evidence& e, std::string_view verbs, int worker) {
  std::map<std::string, std::pair<Moment, const Action*>> latest;
  for (const auto* message : e.actions(verbs)) {
    const auto& step = *message->step;
    const auto place = place_of(e, *message, worker);
    const auto has = [&](const char* option) { return step.has(option); };
    if (!place || std::ranges::any_of(std::array{"ms", "key", "lossy", "any", "all", "retry"}, has)) continue;
    const auto* object = message->origin != nullptr ? message->origin->run->object : nullptr;
    const bool is_stored = step.is("send ask");
    if (is_stored ? object == nullptr || !object->is_durable
                  : !e.is_calm || !e.is_steady(worker, message->issued))
      continue;
    // When output is sent: the calls of a transaction overtake its casts.
    const bool is_early = object != nullptr && object->is_durable && step.is("call");
    const auto sender = object == nullptr
                            ? message->node
                            : std::to_string(is_stored ? object->worker : object->number) +
                                  (is_early ? '/' + std::to_string(message->origin->run->number) : "");
    const auto [before, earlier] = std::exchange(latest[sender], {*place, message});
    if (*place > before) continue;
    // Planned move: order can break if the child moves twice before it has handled a message.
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
    if (e.is_calm) read_is_fresh(e, *call);
  }
  for (const auto* timed : e.actions("after every remind send")) not_early(e, *timed);
  for (const auto* message : e.actions("send ask remind")) stored_message_arrives(e, *message);
  for (const auto* ask : e.actions("ask")) answer_comes_back(e, *ask);
  for (int worker = 0; worker < std::ssize(e.remainders); ++worker) {
    for (const auto* message : e.actions("call cast send ask remind publish broadcast")) {
      at_most_once(e, *message, worker);
      if (e.is_calm && message->step->is("cast broadcast publish")) nothing_is_lost(e, *message, worker);
    }
    for (const auto* verbs : {"call cast", "publish", "send ask"}) in_order(e, verbs, worker);
  }
}

}  // namespace processhub::programs
