// The library's own messages to a workflow, and what tools read of one.
#pragma once

#include <string_view>

namespace processhub {

/// The names of CancelWorkflow and RetryWorkflow.
inline constexpr std::string_view kCancelWorkflow = "cancel_workflow";
inline constexpr std::string_view kRetryWorkflow = "retry_workflow";
/// The right `operate` allows these messages too.
inline bool controls_workflow(std::string_view message) {
  return message == kCancelWorkflow || message == kRetryWorkflow;
}
/// The workflow goes on if it can. It may be repeated. As a sent message, its body is the time of the send.
inline constexpr std::string_view kWakeWorkflow = "ph.wake";
/// A call that lists the steps, without their values. It needs the right `operate`.
inline constexpr std::string_view kListSteps = "ph.steps";

}  // namespace processhub
