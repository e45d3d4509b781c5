#include "tools/hub-sim/programs/workflow_player.hpp"

#include "core/api/sending.hpp"
#include "core/api/system_messages.hpp"
#include "processhub/workflow.hpp"
#include "tools/hub-sim/programs/audit/auditor.hpp"
#include "tools/hub-sim/programs/interpreter/workflows.hpp"

namespace processhub::programs {

namespace {

bool is_of_workflow(const testing::StoredMessage& one) {
  return one.receiver.starts_with('f') || one.receiver.starts_with("ledger/");
}

}  // namespace

const Action* WorkflowPlayer::perform(const Step& step, const std::string& node) {
  if (step.is("deploy")) recorder_.is_deployed = true;
  if (step.is("deploy") || recorder_.workflows.empty()) return nullptr;
  auto& action =
      recorder_.begin(step, nullptr, static_cast<int>(step.number("to") % recorder_.workflows.size()), node);
  std::string name(step.is("begin")     ? message_name<BeginFlow>()
                   : step.is("result")  ? message_name<WorkflowResult>()
                   : !step.is("signal") ? message_name<CancelWorkflow>()
                   : step.has("other")  ? message_name<OtherSignal>()
                                        : message_name<Signal>());
  auto body = step.is("signal") ? encode(Signal{action.number}) : encode(BeginFlow());
  if (step.has("sent") && !step.is("result"))
    body = encode(envelope_of(std::exchange(name, kSendMessage), body, {}));
  world_.call(node, workflow_id(action.worker), name, std::move(body),
              [this, &action](const Result<Bytes>& answer) {
                recorder_.end(action, answer ? Result<void>() : answer.error());
              });
  return &action;
}

/// Sending: a message whose attempts end with the receiver's node becomes a dead letter. Workflows: its step
/// then waits for an operator. True: there was one.
bool WorkflowPlayer::retry_lost_steps(const std::string& node) {
  bool has_retried = false;
  for (const auto& dead : world_.stored_messages(node, true)) {
    if (recorder_.program.is_calm() || !is_of_workflow(dead) || !dead.error.ends_with("node was lost"))
      continue;
    if (dead.message == "begin_flow") had_dead_input_.insert(dead.receiver);
    world_.retry(node, dead);
    has_retried = true;
  }
  return has_retried;
}

/// After faults, a step may wait for an operator.
std::vector<std::string> WorkflowPlayer::output_of(int workflow, const std::string& node) {
  for (int round = 0;; ++round) {
    const auto output = world_.ask<std::vector<std::string>>(node, workflow_id(workflow), BeginFlow());
    if (output) return *output;
    if (round == 8) throw Finding{"workflow_ends", workflow_id(workflow) + ": " + output.error().message};
    retry_lost_steps(node);
    for (int other = workflow; other < std::ssize(recorder_.workflows) && !recorder_.program.is_calm();
         ++other)
      (void)world_.ask<void>(node, workflow_id(other), RetryWorkflow());
  }
}

void WorkflowPlayer::finish(const std::string& node) {
  std::vector<Outcome> outcomes;
  outcomes.reserve(recorder_.workflows.size());
  for (int workflow = 0; workflow < std::ssize(recorder_.workflows); ++workflow)
    outcomes.push_back({output_of(workflow, node)});
  const auto is_done = [](const History& history) {
    return std::ranges::all_of(
        history.actions, [](const Action& one) { return !one.step->is(kWorkflowVerbs) || one.is_done(); });
  };
  for (int round = 0;
       !recorder_.read(is_done) || std::ranges::any_of(world_.stored_messages(node, false), is_of_workflow) ||
       retry_lost_steps(node);
       ++round) {
    if (round == 600) throw Finding{"workflow_ends", "a message of a workflow keeps waiting"};
    world_.run_until([] { return false; }, std::chrono::milliseconds(100));
  }
  for (int workflow = 0; workflow < std::ssize(outcomes); ++workflow) {
    auto& outcome = outcomes[workflow];
    const auto posted = world_.ask<std::vector<std::string>>(node, ledger_id(workflow), PostLabel());
    if (!posted) throw Finding{"workflow_ends", ledger_id(workflow) + ": " + posted.error().message};
    outcome.posted = *posted;
    outcome.has_dead_input = had_dead_input_.contains(workflow_id(workflow));
    for (const auto& dead : world_.stored_messages(node, true)) {
      if (dead.receiver != workflow_id(workflow)) continue;
      if (dead.message.ends_with("signal")) ++outcome.dead_signals;
      if (dead.message == "begin_flow") outcome.has_dead_input = true;
    }
    if (auto finding = recorder_.read(
            [&](const History& all) { return audit_workflow(recorder_, all, workflow, outcome); }))
      throw *finding;
  }
}

}  // namespace processhub::programs
