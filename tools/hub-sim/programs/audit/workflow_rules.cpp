// The rules of docs/guide/workflows.md.
#include "tools/hub-sim/programs/audit/auditor.hpp"
#include "tools/hub-sim/programs/audit/evidence.hpp"

namespace processhub::programs {

namespace {

struct FlowEvidence {
  const Recorder& recorder;
  const History& history;
  int workflow;
  const Outcome& outcome;
  bool is_calm = recorder.program.is_calm();

  std::vector<const Action*> actions(std::string_view verb) const {
    std::vector<const Action*> found;
    for (const auto& action : history.actions)
      if (action.step->is(verb) && action.worker == workflow) found.push_back(&action);
    return found;
  }
  std::string name() const { return "workflow " + std::to_string(workflow); }
};

/// What the function has seen before a run is saved. Without a fault, all that it has seen is.
void same_path(const FlowEvidence& e) {
  const auto& path = e.outcome.path;
  const auto check = [&](const auto& seen, auto text_of) {
    require(seen.size() <= path.size() &&
                std::ranges::equal(seen, std::span(path).first(seen.size()), {}, text_of),
            "same_path", e.name(), " has taken another path in a replay");
  };
  for (const auto& work : e.history.works)
    if (work.workflow == e.workflow) check(work.path, std::identity());
  for (const auto& replay : e.history.replays)
    if (replay.workflow == e.workflow && e.is_calm) check(replay.path, &Sight::text);
}

/// Steps: without a fault a run happens once, and a call or send always.
void step_happens_once(const FlowEvidence& e) {
  std::set<std::string> returned;
  for (const auto& work : e.history.works) {
    if (work.workflow != e.workflow || !e.is_calm) continue;
    require(!returned.contains(work.key), "step_happens_once", "the run ", work.key, " is repeated");
    if (work.has_returned) returned.insert(work.key);
  }
  for (const auto& key : returned)
    require(std::ranges::any_of(e.outcome.path,
                                [&](const auto& one) { return one.find(key + ' ') != std::string::npos; }),
            "step_happens_once", "the result of the run ", key, " is lost");
  const std::multiset<std::string> posted(e.outcome.posted.begin(), e.outcome.posted.end());
  for (const auto& label : posted)
    require(posted.count(label) == 1, "step_happens_once", "the step in line ", label, " is repeated");
  for (const auto& seen : e.outcome.path)
    require(!seen.ends_with(" send ok") || posted.contains(seen.substr(0, seen.find(' '))),
            "step_happens_once", "the step in line ", seen, " is lost");
}

/// Each confirmed signal is taken once, or is a dead letter.
void signal_is_taken(const FlowEvidence& e) {
  std::size_t confirmed = 0;
  std::size_t untaken = 0;
  for (const auto* signal : e.actions("signal")) {
    const auto is_taken = [&](const auto& one) {
      return one.ends_with(" signal " + std::to_string(signal->number));
    };
    const auto taken = std::ranges::count_if(e.outcome.path, is_taken);
    require(taken <= 1, "signal_is_taken", *signal, " is taken twice");
    untaken += taken == 0 ? 1 : 0;
    confirmed += taken == 0 && signal->has_succeeded() ? 1 : 0;
  }
  require(confirmed <= e.outcome.dead_signals && e.outcome.dead_signals <= untaken, "signal_is_taken",
          e.name(), " has ", std::to_string(e.outcome.dead_signals), " dead letters for ",
          std::to_string(confirmed), " confirmed signals that it has not taken");
}

const Step* step_in_line(const Step& script, int line) {
  for (const auto& step : script.body)
    if (step.line == line) return &step;
  return nullptr;
}

/// A cancel that was confirmed before the end of a sleep ends it, unless another step has used it up.
void cancel_counts(const FlowEvidence& e, const Action& cancel) {
  std::vector<Sight> first;
  for (const auto& replay : e.history.replays)
    for (auto at = first.size(); replay.workflow == e.workflow && at < replay.path.size(); ++at)
      first.push_back(replay.path[at]);
  for (const auto& sight : first) {
    if (sight.text.ends_with(" cancelled") && sight.seen > cancel.issued) return;
    const auto* step = step_in_line(*e.recorder.workflows[e.workflow], std::stoi(sight.text));
    if (step == nullptr || !sight.text.ends_with(" sleep ok") || !step->body.empty()) continue;
    require(
        e.history.first_reached.at(step->line) + step->delay() < cancel.ended + std::chrono::milliseconds(1),
        "cancel_counts", cancel, " has not ended the step in line ", sight.text);
  }
}

}  // namespace

std::optional<Finding> audit_workflow(const Recorder& recorder, const History& history, int workflow,
                                      const Outcome& outcome) try {
  const FlowEvidence evidence{recorder, history, workflow, outcome};
  same_path(evidence);
  step_happens_once(evidence);
  signal_is_taken(evidence);
  for (const auto* cancel : evidence.actions("cancel_workflow"))
    if (evidence.is_calm && cancel->has_succeeded()) cancel_counts(evidence, *cancel);
  // Sending: the death of the receiver's node is a failed attempt, so a sent input can become a dead letter.
  if (!evidence.is_calm && outcome.has_dead_input) return {};
  for (const auto* result : evidence.actions("result"))
    for (const auto* begin : evidence.actions("begin"))
      require(!result->error || result->error->code != ErrorCode::no_such_child || !begin->has_succeeded() ||
                  begin->ended + std::chrono::milliseconds(1) > result->issued,
              "result_is_found", *result, " misses ", *begin);
  return {};
} catch (const Finding& finding) {
  return finding;
}

}  // namespace processhub::programs
