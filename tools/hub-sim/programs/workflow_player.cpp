#include "tools/hub-sim/programs/workflow_player.hpp"

#include "core/api/sending.hpp"
#include "core/api/system_messages.hpp"
#include "processhub/workflow.hpp"
#include "tools/hub-sim/programs/audit/auditor.hpp"
#include "tools/hub-sim/programs/interpreter/workflows.hpp"

namespace processhub::programs {

namespace {

bool is_input(const testing::StoredMessage& one) { return one.message == message_name<BeginFlow>(); }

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
    body = encode(envelope_of(std::exchange(name, kSendMessage), body, {.after = step.delay()}));
  world_.call(node, workflow_id(action.worker), name, std::move(body),
              [this, &action](const Result<Bytes>& answer) {
                recorder_.end(action, answer ? Result<void>() : answer.error());
              });
  return &action;
}

/// For the auditor it is one more input, whose time of arrival is unknown.
void WorkflowPlayer::note_retried_input(const std::string& id, const std::string& node) {
  static const Step kRetried{"begin", {{"retried", ""}}};
  for (int workflow = 0; workflow < std::ssize(recorder_.workflows); ++workflow)
    if (workflow_id(workflow) == id)
      recorder_.end(recorder_.begin(kRetried, nullptr, workflow, node),
                    Result<void>(ErrorCode::unknown, "a dead letter is retried"));
}

/// Sending: a message whose attempts end with the receiver's node becomes a dead letter. Workflows: its step
/// then waits for an operator. True: there was one.
bool WorkflowPlayer::retry_lost_steps(const std::string& node) {
  bool has_retried = false;
  for (const auto& dead : world_.stored_messages(node, true)) {
    if (recorder_.program.is_calm() || !is_of_workflow(dead) || !dead.error.ends_with("node was lost"))
      continue;
    if (is_input(dead)) note_retried_input(dead.receiver, node);
    world_.retry(node, dead);
    has_retried = true;
  }
  return has_retried;
}

/// After faults, a step may wait for an operator.
std::vector<std::string> WorkflowPlayer::output_of(int workflow, const std::string& node) {
  static const Step kBegin{"begin", {{"final", ""}}};
  for (int round = 0;; ++round) {
    auto& input = recorder_.begin(kBegin, nullptr, workflow, node);
    const auto output = world_.ask<std::vector<std::string>>(node, workflow_id(workflow), BeginFlow());
    recorder_.end(input, output ? Result<void>() : output.error());
    if (output) return *output;
    if (round == 8) throw Finding{"workflow_ends", workflow_id(workflow) + ": " + output.error().message};
    if (output.error().code == ErrorCode::overloaded)  // a crowd has used up this second's activations
      world_.run_until([] { return false; }, std::chrono::seconds(1));
    retry_lost_steps(node);
    for (int other = workflow; other < std::ssize(recorder_.workflows) && !recorder_.program.is_calm();
         ++other)
      (void)world_.ask<void>(node, workflow_id(other), RetryWorkflow());
  }
}

/// Otherwise the start by a final input could hide that an earlier input was swallowed.
void WorkflowPlayer::await_inputs(const std::string& node) {
  const auto is_stored = [](const History& history) {
    return std::ranges::all_of(history.actions, [](const Action& one) {
      return !one.step->is("begin") || !one.step->has("sent") || one.is_done();
    });
  };
  await("an input", [&] {
    return recorder_.read(is_stored) && std::ranges::none_of(world_.stored_messages(node, false), is_input) &&
           !retry_lost_steps(node);
  });
}

void WorkflowPlayer::await_messages(const std::string& node) {
  const auto is_done = [](const History& history) {
    return std::ranges::all_of(
        history.actions, [](const Action& one) { return !one.step->is(kWorkflowVerbs) || one.is_done(); });
  };
  await("a message", [&] {
    return recorder_.read(is_done) &&
           std::ranges::none_of(world_.stored_messages(node, false), is_of_workflow) &&
           !retry_lost_steps(node);
  });
}

void WorkflowPlayer::await(const std::string& what, const std::function<bool()>& is_done) {
  for (int round = 0; !is_done(); ++round) {
    if (round == 600) throw Finding{"workflow_ends", what + " of a workflow keeps waiting"};
    world_.run_until([] { return false; }, std::chrono::milliseconds(100));
  }
}

/// The second round is for an id that was erased meanwhile, and has since got an input or signals.
void WorkflowPlayer::finish(const std::string& node) {
  std::vector<std::vector<std::string>> outputs(recorder_.workflows.size());
  if (!outputs.empty()) await_inputs(node);
  for (int round = 0; round < 2; ++round) {
    for (int workflow = 0; workflow < std::ssize(outputs); ++workflow)
      outputs[workflow] = output_of(workflow, node);
    await_messages(node);
  }
  for (int workflow = 0; workflow < std::ssize(outputs); ++workflow) {
    if (recorder_.program.root.part("faults").has("activation_rate"))  // for the ledger's activation
      world_.run_until([] { return false; }, std::chrono::seconds(1));
    const auto ledger = world_.ask<Incarnations>(node, ledger_id(workflow), ReadLedger());
    if (!ledger) throw Finding{"workflow_ends", ledger_id(workflow) + ": " + ledger.error().message};
    Outcome outcome{*ledger};
    if (!recorder_.workflows[workflow]->has("keep")) outcome.incarnations[""].path = outputs[workflow];
    for (const auto& dead : world_.stored_messages(node, true)) {
      if (dead.receiver != workflow_id(workflow)) continue;
      if (dead.message.ends_with("signal")) ++outcome.dead_signals;
      if (is_input(dead)) outcome.has_dead_input = true;
    }
    if (auto finding = recorder_.read(
            [&](const History& all) { return audit_workflow(recorder_, all, workflow, outcome); }))
      throw *finding;
  }
}

}  // namespace processhub::programs
