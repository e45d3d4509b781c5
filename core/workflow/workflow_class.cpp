// The worker class of a workflow type.
#include "core/api/system_messages.hpp"
#include "core/workflow/workflow_worker.hpp"

namespace processhub {

namespace {

using workflow::WorkflowWorker;

template <void (WorkflowWorker::*kHandler)(Delivery&)>
HandlerEntry workflow_handler(HandlerEntry entry) {
  entry.invoke = [](Worker& worker, Delivery& delivery) {
    (static_cast<WorkflowWorker&>(worker).*kHandler)(delivery);
  };
  entry.reentrant = entry.never_fails = entry.of_workflow = true;
  return entry;
}

/// Rows without the later fields are as good as those with their defaults, so they are not outdated.
struct FirstWorkflowView {
  WorkflowStatus status = WorkflowStatus::pending;
  std::string step{};
  std::uint32_t version = 0;
  std::chrono::sys_time<std::chrono::milliseconds> started{};
  PROCESSHUB_FIELDS(status, step, version, started)
};

template <class M>
HandlerEntry own_workflow_message() {
  return detail::workflow_message<M, void>().handler;
}

}  // namespace

static_assert(message_name<CancelWorkflow>() == kCancelWorkflow &&
              message_name<RetryWorkflow>() == kRetryWorkflow &&
              message_name<SendAnswer>() == kAnswerMessage);

WorkerClass detail::workflow_class(std::string type, WorkflowDefinition definition) {
  const auto shared = std::make_shared<const WorkflowDefinition>(std::move(definition));
  const EntityOptions options{.durable = true, .idle = shared->options.idle, .reentrant = true};
  auto made = *WorkerTypes()
                   .entity<WorkflowWorker>("workflow", options,
                                           [shared] { return std::make_unique<WorkflowWorker>(shared); })
                   .find("workflow");
  made.type = std::move(type);
  made.workflow_version = shared->options.version;
  made.workflow_keep = shared->options.keep;
  made.may_defer_moves = nullptr;
  made.handlers = {
      workflow_handler<&WorkflowWorker::start>(shared->input.handler),
      workflow_handler<&WorkflowWorker::cancel>(own_workflow_message<CancelWorkflow>()),
      workflow_handler<&WorkflowWorker::retry>(own_workflow_message<RetryWorkflow>()),
      workflow_handler<&WorkflowWorker::take_answer>({std::string(kAnswerMessage)}),
      workflow_handler<&WorkflowWorker::wake>({std::string(kWakeWorkflow)}),
      workflow_handler<&WorkflowWorker::list_steps>({.name = std::string(kListSteps), .reads = true})};
  made.handlers.front().answers_later = true;
  for (const auto& signal : shared->signal_types)
    made.handlers.push_back(workflow_handler<&WorkflowWorker::signal>(signal.handler));
  auto result = own_workflow_message<WorkflowResult>();
  result.answer_shape = shared->input.handler.answer_shape;
  result.answers_later = true;
  // A program may have had a message with this name before the library.
  if (std::ranges::count(made.handlers, result.name, &HandlerEntry::name) == 0)
    made.handlers.push_back(workflow_handler<&WorkflowWorker::result>(std::move(result)));
  made.view.stored_shape = &shape_of<FirstWorkflowView>;
  return made;
}

}  // namespace processhub
