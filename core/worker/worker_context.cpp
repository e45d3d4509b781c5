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
  if (result) out = std::move(*result);
  if (!result) out.failure = result.error();
  if (result && out.children.empty()) out.failure = Error{ErrorCode::invalid, what};
  if (out.failure) out.status = CallStatus::failed;
  return out;
}

template <class T, class Ask>
Asked<T> ask(WorkerContext& context, Ask ask) {
  const auto state = std::make_shared<detail::AskedState<T>>(context);
  ask(context.hub(), [state](Result<T> result) { state->finish(std::move(result)); });
  return Asked<T>(state);
}

}  // namespace

void detail::report_unheard(WorkerContext& context, const Error& error) { context.unheard(error); }

Asked<StartResult> WorkerContext::start_all(std::vector<ChildSpec> specs, StartOptions options) {
  const auto state = std::make_shared<detail::AskedState<StartResult>>(*this);
  hub().start_children(std::move(specs), std::move(options), [state](Result<StartResult> result) {
    state->finish(outcome_of(std::move(result), "a start that names no children"));
  });
  return Asked<StartResult>(state);
}

Asked<StopResult> WorkerContext::stop_by(StopBy by, std::vector<std::string> values) {
  const auto state = std::make_shared<detail::AskedState<StopResult>>(*this);
  const bool may_be_none = by != StopBy::ids;
  hub().stop_children(by, std::move(values), {}, [state, may_be_none](Result<StopResult> result) {
    if (result && result->children.empty() && may_be_none) return state->finish(std::move(*result));
    state->finish(outcome_of(std::move(result), "a stop that names no children"));
  });
  return Asked<StopResult>(state);
}

Asked<void> WorkerContext::migrate(std::string_view id, std::string_view node,
                                   std::chrono::milliseconds timeout) {
  return ask<void>(*this, [&](HubAccess& hub, auto then) {
    hub.migrate(std::string(id), std::string(node), timeout, std::move(then));
  });
}

Asked<void> WorkerContext::update_all_metadata(std::string_view id, Metadata metadata) {
  return ask<void>(*this, [&](HubAccess& hub, auto then) {
    hub.update_metadata(std::string(id), std::move(metadata), std::move(then));
  });
}

Asked<void> WorkerContext::restart_child(std::string_view id) {
  return ask<void>(*this,
                   [&](HubAccess& hub, auto then) { hub.restart_child(std::string(id), std::move(then)); });
}

Asked<void> WorkerContext::join(std::string_view endpoint, std::chrono::milliseconds timeout) {
  return ask<void>(
      *this, [&](HubAccess& hub, auto then) { hub.join(std::string(endpoint), timeout, std::move(then)); });
}

Asked<void> WorkerContext::forget(std::string_view node) {
  return ask<void>(*this, [&](HubAccess& hub, auto then) { hub.forget(std::string(node), std::move(then)); });
}

Asked<void> WorkerContext::reset_cluster_size() {
  return ask<void>(*this, [](HubAccess& hub, auto then) { hub.reset_cluster_size(std::move(then)); });
}

Asked<std::uint64_t> WorkerContext::lock(std::string_view reason, int level, WhileLocked below) {
  return ask<std::uint64_t>(*this, [&](HubAccess& hub, auto then) {
    hub.lock(std::string(reason), level, below, std::move(then));
  });
}

Asked<void> WorkerContext::unlock(std::uint64_t token) {
  return ask<void>(*this, [&](HubAccess& hub, auto then) { hub.unlock(token, std::move(then)); });
}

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
