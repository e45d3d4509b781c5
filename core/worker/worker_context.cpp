// The members of WorkerContext that ask the hub: each is a request whose answer comes as a turn of the
// worker.
#include "processhub/worker_context.hpp"

#include <stdexcept>
#include <utility>

namespace processhub {

namespace {

/// A request that failed as a whole is reported to a worker like one that failed in part.
template <class Outcome>
Outcome outcome_of(Result<Outcome> result, const char* what) {
  Outcome out;
  if (result.has_report()) out = std::move(*result);
  if (!result.has_report()) out.failure = result.error();
  if (result.has_report() && out.children.empty()) out.failure = Error{ErrorCode::invalid, what};
  if (out.failure) out.status = CallStatus::failed;
  return out;
}

template <class T, class Verb, class... Args>
Asked<T> ask(WorkerContext& context, Verb verb, Args... args) {
  const auto state = std::make_shared<detail::AskedState<T>>(context);
  (context.hub().*verb)(std::move(args)..., [state](Result<T> result) { state->finish(std::move(result)); });
  return Asked<T>(state);
}

Asked<StopResult> ask_to_end(WorkerContext& context, decltype(&HubAccess::stop_children) verb, StopBy by,
                             std::vector<std::string> values) {
  const auto state = std::make_shared<detail::AskedState<StopResult>>(context);
  (context.hub().*verb)(by, std::move(values), {}, [state, by](Result<StopResult> result) {
    if (result && result->children.empty() && by != StopBy::ids) return state->finish(std::move(*result));
    state->finish(outcome_of(std::move(result), "a stop that names no children"));
  });
  return Asked<StopResult>(state);
}

}  // namespace

void detail::report_unheard(WorkerContext& context, const Error& error) { context.unheard(error); }

Asked<StartResult> WorkerContext::start_children(std::vector<ChildSpec> specs, StartOptions options) {
  const auto state = std::make_shared<detail::AskedState<StartResult>>(*this);
  hub().start_children(std::move(specs), std::move(options), [state](Result<StartResult> result) {
    state->finish(outcome_of(std::move(result), "a start that names no children"));
  });
  return Asked<StartResult>(state);
}

Asked<StopResult> WorkerContext::stop_by(StopBy by, std::vector<std::string> values) {
  return ask_to_end(*this, &HubAccess::stop_children, by, std::move(values));
}

Asked<StopResult> WorkerContext::erase_by(StopBy by, std::vector<std::string> values) {
  return ask_to_end(*this, &HubAccess::erase_children, by, std::move(values));
}

Asked<void> WorkerContext::migrate(std::string_view id, std::string_view node,
                                   std::chrono::milliseconds timeout) {
  return ask<void>(*this, &HubAccess::migrate, std::string(id), std::string(node), timeout);
}

Asked<void> WorkerContext::update_metadata(std::string_view id, Metadata metadata) {
  return ask<void>(*this, &HubAccess::update_metadata, std::string(id), std::move(metadata));
}

Asked<void> WorkerContext::restart_child(std::string_view id) {
  return ask<void>(*this, &HubAccess::restart_child, std::string(id));
}

Asked<void> WorkerContext::join(std::string_view endpoint, std::chrono::milliseconds timeout) {
  return ask<void>(*this, &HubAccess::join, std::string(endpoint), timeout);
}

Asked<void> WorkerContext::forget(std::string_view node) {
  return ask<void>(*this, &HubAccess::forget, std::string(node));
}

Asked<void> WorkerContext::reset_cluster_size() { return ask<void>(*this, &HubAccess::reset_cluster_size); }

Asked<std::uint64_t> WorkerContext::lock(std::string_view reason, int level, WhileLocked below) {
  return ask<std::uint64_t>(*this, &HubAccess::lock, std::string(reason), level, below);
}

Asked<void> WorkerContext::unlock(std::uint64_t token) { return ask<void>(*this, &HubAccess::unlock, token); }

// NOLINTNEXTLINE(performance-unnecessary-value-param): who monitors keeps it
MonitorId WorkerContext::monitor_children(std::function<void(const ChildNews&)>) {
  throw std::logic_error("processhub: this context has no children to monitor");
}

const Metadata& WorkerContext::metadata() const {
  static const Metadata kNone{};
  return kNone;
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): an override keeps it
void WorkerContext::send_for_answer_raw(std::string_view, std::string_view, Bytes, std::string_view) {
  throw std::logic_error(
      "processhub: send_for_answer needs a durable worker with a handler for ph::SendAnswer");
}

void WorkerContext::publish_typed(std::string_view topic, std::string_view message, Bytes body,
                                  PublishOptions options, detail::LabelledBody /*labelled*/) {
  publish_raw(topic, message, std::move(body), options);
}

void WorkerContext::send_raw(std::string_view, std::string_view, Bytes, SendOptions) {
  throw std::logic_error("processhub: this context has no store to send to");
}

void WorkerContext::remind_raw(std::string_view, std::chrono::system_clock::time_point, std::string_view,
                               Bytes) {  // NOLINT(performance-unnecessary-value-param): others keep it
  throw std::logic_error(
      "processhub: reminders are kept with the state of durable children, and this one is not");
}

void WorkerContext::forget_reminder(std::string_view) {}

std::shared_ptr<detail::WorkerLink> WorkerContext::link() {
  throw std::logic_error("processhub: this context has no other threads");
}

HubAccess& WorkerContext::hub() { throw std::logic_error("processhub: this context has no hub"); }

}  // namespace processhub
