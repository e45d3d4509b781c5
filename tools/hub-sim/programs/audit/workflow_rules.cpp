// The rules of docs/guide/workflows.md and docs/reference/workflows.md.
#include "tools/hub-sim/programs/audit/auditor.hpp"
#include "tools/hub-sim/programs/audit/evidence.hpp"

namespace processhub::programs {

namespace {

using namespace std::chrono_literals;

/// A node acts on a time only after some requests to the store.
constexpr Moment kStoreRequests = 100ms;

struct FlowEvidence {
  const Recorder& recorder;
  const History& history;
  int workflow;
  const Outcome& outcome;
  bool is_calm = recorder.program.is_calm();
  Moment keep = std::chrono::milliseconds(recorder.workflows[workflow]->number("keep", 600'000'000));

  std::vector<const Action*> actions(std::string_view verb, int of_workflow) const {
    std::vector<const Action*> found;
    for (const auto& action : history.actions)
      if (action.step->is(verb) && action.worker == of_workflow) found.push_back(&action);
    return found;
  }
  std::vector<const Action*> actions(std::string_view verb) const { return actions(verb, workflow); }
  std::string name() const { return "workflow " + std::to_string(workflow); }

  /// Each incarnation with the first of all that its replays have seen, in the order of their starts.
  std::vector<Replay> first_replays() const {
    std::vector<Replay> all;
    for (const auto& replay : history.replays) {
      if (replay.workflow != workflow || !outcome.incarnations.contains(replay.incarnation)) continue;
      const auto known = std::ranges::find(all, replay.incarnation, &Replay::incarnation);
      auto& first = known != all.end() ? *known : all.emplace_back(replay);
      for (auto at = first.path.size(); at < replay.path.size(); ++at) first.path.push_back(replay.path[at]);
      first.ended = std::min(first.ended, replay.ended);
    }
    return all;
  }
  /// After a fault, only the last end of its function has been saved.
  Moment last_end(const Replay& first) const {
    Moment last = first.ended;
    for (const auto& replay : history.replays)
      if (replay.workflow == workflow && replay.incarnation == first.incarnation && replay.ended != kNotYet)
        last = std::max(last, replay.ended);
    return last;
  }
};

Moment delay_of(const Action& input) { return input.step->has("sent") ? input.step->delay() : 0ms; }

/// What the function has seen before a run is saved. Without a fault, all that it has seen is.
void same_path(const FlowEvidence& e) {
  const auto check = [&](const auto& part, auto text_of) {
    const auto found = e.outcome.incarnations.find(part.incarnation);
    require(
        found != e.outcome.incarnations.end() && part.path.size() <= found->second.path.size() &&
            std::ranges::equal(part.path, std::span(found->second.path).first(part.path.size()), {}, text_of),
        "same_path", e.name(), " has taken another path in a replay");
  };
  for (const auto& work : e.history.works)
    if (work.workflow == e.workflow) check(work, std::identity());
  for (const auto& replay : e.history.replays)
    if (replay.workflow == e.workflow && e.is_calm) check(replay, &Sight::text);
}

/// A call or send happens once. So does a run, but "The work runs again after a node's death".
void step_happens_once(const FlowEvidence& e, const std::string& name, const Incarnation& incarnation) {
  std::set<std::string> returned;
  for (const auto& work : e.history.works) {
    if (work.workflow != e.workflow || !e.is_calm) continue;
    require(!returned.contains(work.key), "step_happens_once", "the run ", work.key, " is repeated");
    if (work.has_returned && work.incarnation == name) returned.insert(work.key);
  }
  for (const auto& key : returned)
    require(std::ranges::any_of(incarnation.path,
                                [&](const auto& one) { return one.find(key + ' ') != std::string::npos; }),
            "step_happens_once", "the result of the run ", key, " is lost");
  const std::multiset<std::string> posted(incarnation.posted.begin(), incarnation.posted.end());
  for (const auto& label : posted)
    require(posted.count(label) == 1, "step_happens_once", "the step in line ", label, " is repeated");
  for (const auto& seen : incarnation.path)
    require(!seen.ends_with(" send ok") || posted.contains(seen.substr(0, seen.find(' '))),
            "step_happens_once", "the step in line ", seen, " is lost");
}

std::size_t count_sights(const FlowEvidence& e, const std::string& ending) {
  std::size_t count = 0;
  for (const auto& [name, one] : e.outcome.incarnations)
    count += std::ranges::count_if(one.path, [&](const auto& text) { return text.ends_with(ending); });
  return count;
}

/// Each confirmed signal is taken once, or is a dead letter.
void signal_is_taken(const FlowEvidence& e) {
  std::size_t confirmed = 0;
  std::size_t untaken = 0;
  for (const auto* signal : e.actions("signal")) {
    const auto taken = count_sights(e, " signal " + std::to_string(signal->number));
    require(taken <= 1, "signal_is_taken", *signal, " is taken twice");
    untaken += taken == 0 ? 1 : 0;
    confirmed += taken == 0 && signal->has_succeeded() ? 1 : 0;
  }
  // "After `first_of`, the winner's signal is used up", also if nobody reads it.
  const auto unread = count_sights(e, " receive wins");
  require(confirmed <= e.outcome.dead_signals + unread && e.outcome.dead_signals <= untaken,
          "signal_is_taken", e.name(), " has ", std::to_string(e.outcome.dead_signals), " dead letters for ",
          std::to_string(confirmed), " confirmed signals that it has not taken");
}

/// A cancel ends a wait that is not over yet, or a call that is cancellable.
bool may_have_won_by_cancel(const FlowEvidence& e, const Sight& sight) {
  if (!sight.text.ends_with(" wins")) return false;
  if (sight.step->is("call")) return sight.step->has("cancellable");
  return std::ranges::any_of(e.history.actions, [&](const Action& cancel) {
    return cancel.step->is("cancel_workflow") && cancel.worker <= e.workflow &&
           cancel.issued < sight.due + kStoreRequests + e.recorder.slack;
  });
}

/// A cancel that was confirmed before the end of a sleep ends it.
void cancel_counts(const FlowEvidence& e, const Replay& first, const Action& cancel) {
  for (const auto& sight : first.path) {
    // "Several cancels count as one until the function has seen that error, or the index of a `first_of` that
    // the cancel has decided."
    if (sight.seen > cancel.issued &&
        (sight.text.ends_with(" cancelled") || may_have_won_by_cancel(e, sight)))
      return;
    if (sight.text.ends_with(" sleep ok") && !sight.is_in_race && sight.step->body.empty())
      require(sight.due < cancel.ended + 1ms, "cancel_counts", cancel, " has not ended the step in line ",
              sight.text);
  }
}

/// A cancel ends no step that was created after the function had seen it.
void cancel_counts_once(const FlowEvidence& e, const Replay& first) {
  // A cancellable call "passes a cancel on to the workflow that it has called".
  if (e.workflow > 0 && !e.actions("cancel_workflow", 0).empty()) return;
  std::ptrdiff_t used = 0;
  std::size_t seen_at = 0;
  for (std::size_t at = 0; at < first.path.size(); ++at) {
    const auto& sight = first.path[at];
    const bool is_early =
        sight.text.ends_with(" sleep wins") && sight.seen + 1ms + e.recorder.slack < sight.due;
    if ((!is_early && !sight.text.ends_with(" cancelled")) || (used > 0 && sight.opened <= seen_at)) continue;
    seen_at = at;
    const auto is_earlier = [&](const Action* cancel) { return cancel->issued < sight.seen; };
    require(++used <= std::ranges::count_if(e.actions("cancel_workflow"), is_earlier), "cancel_counts_once",
            e.name(), " had no cancel left for the step in line ", sight.text);
  }
}

/// "A delayed input joins the inbox when it is due, or later while the store or the workflow's node is
/// unavailable, or just after a node has left".
bool may_hold_up_delayed_input(const FlowEvidence& e, Moment until) {
  const auto& root = e.recorder.program.root;
  const auto is_of_store = [](const auto& fault) { return fault.first.starts_with("store_"); };
  return std::ranges::any_of(root.part("faults").options, is_of_store) ||
         std::ranges::any_of(e.history.actions, [&](const Action& one) {
           return one.step->is("crash vanish pause isolate cut_store full_stop leave") && one.issued < until;
         });
}

/// Each incarnation has an input of its own, which was due when the id was free.
void starts_once(const FlowEvidence& e, const std::vector<Replay>& incarnations) {
  if (e.workflow > 0 && !e.recorder.workflows[e.workflow]->has("keep")) return;  // a step may have called it
  auto inputs = e.actions("begin");
  // An input that may come later is used only if no other one fits, because a later incarnation may need it.
  std::ranges::stable_sort(inputs, {}, [&](const Action* begin) {
    const bool is_unbounded =
        !begin->has_succeeded() || (delay_of(*begin) > 0ms && may_hold_up_delayed_input(e, kNotYet));
    return is_unbounded ? kNotYet : begin->ended + delay_of(*begin);
  });
  Moment free_from{};
  for (const auto& one : incarnations) {
    const auto input = std::ranges::find_if(inputs, [&](const Action* begin) {
      const auto delay = delay_of(*begin);
      const bool may_be_late =
          !begin->has_succeeded() || (delay > 0ms && may_hold_up_delayed_input(e, free_from));
      const auto latest = begin->ended + delay + (delay > 0ms ? kStoreRequests : 1ms) + e.recorder.slack;
      return begin->issued + delay < one.began + 1ms && (may_be_late || latest > free_from);
    });
    require(input != inputs.end(), "starts_once", e.name(), " has started without a new input");
    inputs.erase(input);
    free_from = one.ended + e.keep;
  }
}

/// After `keep`, "its id is free again". So each confirmed input has met an incarnation that was still kept
/// when the input was due, or has started one.
void input_starts(const FlowEvidence& e) {
  require(!e.outcome.has_dead_input, "input_starts", "an input of ", e.name(), " is a dead letter");
  const auto inputs = e.actions("begin");
  // The player calls only when all sent inputs that are due have been handled.
  const auto* final_call = *std::ranges::find_if(inputs, [](auto* one) { return one->step->has("final"); });
  for (const auto* input : inputs) {
    const bool is_still_delayed =
        delay_of(*input) > 0ms && (input->ended + delay_of(*input) + kStoreRequests > final_call->issued ||
                                   may_hold_up_delayed_input(e, final_call->issued));
    const auto handled = !input->step->has("sent") ? input->ended
                         : is_still_delayed        ? kNotYet
                                                   : final_call->issued;
    const auto is_met = [&](const Replay& first) {
      return first.began < handled &&
             input->issued + delay_of(*input) < e.last_end(first) + e.keep + 1ms + e.recorder.slack;
    };
    require(!input->has_succeeded() || std::ranges::any_of(e.first_replays(), is_met), "input_starts", *input,
            " has started no workflow, although the id was free");
  }
}

/// It ends with no_such_child only "before the start, or after the erasure".
void result_is_found(const FlowEvidence& e, const Action& result, Moment first_end) {
  if (!result.error || result.error->code != ErrorCode::no_such_child ||
      result.ended + 1ms + e.recorder.slack > first_end + e.keep)
    return;
  // If the receiver's node dies, "That is a failed attempt for the first message of the inbox". So each input
  // that the player has retried later may have been a dead letter then.
  auto dead = std::ranges::count_if(e.actions("begin"), [&](const Action* one) {
    return one->step->has("retried") && one->issued > result.issued;
  });
  for (const auto* begin : e.actions("begin")) {
    if (!begin->has_succeeded() || begin->step->has("ms") || begin->ended + 1ms > result.issued) continue;
    require(begin->step->has("sent") && dead-- > 0, "result_is_found", result, " misses ", *begin);
  }
}

}  // namespace

std::optional<Finding> audit_workflow(const Recorder& recorder, const History& history, int workflow,
                                      const Outcome& outcome) try {
  const FlowEvidence e{recorder, history, workflow, outcome};
  same_path(e);
  for (const auto& [name, incarnation] : outcome.incarnations) step_happens_once(e, name, incarnation);
  signal_is_taken(e);
  const auto incarnations = e.first_replays();
  for (const auto& first : incarnations) {
    if (!e.is_calm) break;  // a replay may have seen what was not saved
    cancel_counts_once(e, first);
    for (const auto* cancel : e.actions("cancel_workflow"))
      if (cancel->has_succeeded() && (&first == &incarnations.front() || cancel->issued > first.began))
        cancel_counts(e, first, *cancel);
  }
  starts_once(e, incarnations);
  input_starts(e);
  for (const auto* result : e.actions("result")) result_is_found(e, *result, incarnations.at(0).ended);
  return {};
} catch (const Finding& finding) {
  return finding;
}

}  // namespace processhub::programs
