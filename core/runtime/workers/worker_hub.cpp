#include "core/runtime/workers/worker_hub.hpp"

#include <memory>
#include <optional>
#include <stdexcept>
#include <utility>

#include "core/runtime/admin/admin.hpp"
#include "core/runtime/workers/worker_cell.hpp"

namespace processhub::runtime {

/// `ask(hub)` gives the future of the answer.
template <class T, class Ask>
void WorkerHub::ask(Then<T> then, Ask ask) {
  const auto answer = std::make_shared<std::optional<Result<T>>>();
  const auto answered = cell_.expect([answer, then = std::move(then)] { then(std::move(**answer)); });
  if (!answered) return;
  cell_.tell([&](WorkerEvents& events) {
    ask(events.hub()).then([answer, answered](const Result<T>& result) {
      answer->emplace(result);
      answered();
    });
  });
}

template <class Look>
auto WorkerHub::look(Look look) const {
  decltype(look(std::declval<AdminHub&>())) out{};
  cell_.tell([&](WorkerEvents& events) { out = look(events.hub()); });
  return out;
}

void WorkerHub::start_children(std::vector<ChildSpec> specs, StartOptions options, Then<StartResult> then) {
  options.timeout = in_range(options.timeout);
  ask<StartResult>(std::move(then), [&](AdminHub& hub) {
    return hub.ask(request::Start{std::move(specs), std::move(options)});
  });
}
void WorkerHub::stop_children(StopBy by, std::vector<std::string> values, StopOptions options,
                              Then<StopResult> then) {
  ask<StopResult>(std::move(then), [&](AdminHub& hub) {
    return hub.ask(request::Stop{by, std::move(values), options});
  });
}
void WorkerHub::migrate(std::string id, std::string node, ms timeout, Then<void> then) {
  ask<void>(std::move(then), [&](AdminHub& hub) {
    return hub.ask(request::Migrate{std::move(id), std::move(node), in_range(timeout)});
  });
}
void WorkerHub::update_metadata(std::string id, Metadata metadata, Then<void> then) {
  ask<void>(std::move(then), [&](AdminHub& hub) {
    return hub.ask(request::UpdateMetadata{std::move(id), std::move(metadata)});
  });
}
void WorkerHub::restart_child(std::string id, Then<void> then) {
  ask<void>(std::move(then), [&](AdminHub& hub) { return hub.ask(request::Restart{std::move(id)}); });
}
void WorkerHub::join(std::string endpoint, ms timeout, Then<void> then) {
  ask<void>(std::move(then), [&](AdminHub& hub) {
    return hub.ask(request::Join{std::move(endpoint), in_range(timeout)});
  });
}
void WorkerHub::forget(std::string node, Then<void> then) {
  ask<void>(std::move(then), [&](AdminHub& hub) { return hub.ask(request::Forget{std::move(node)}); });
}
void WorkerHub::reset_cluster_size(Then<void> then) {
  ask<void>(std::move(then), [](AdminHub& hub) { return hub.ask(request::ResetClusterSize{}); });
}
void WorkerHub::lock(std::string reason, int level, WhileLocked below, Then<std::uint64_t> then) {
  ask<std::uint64_t>(std::move(then), [&](AdminHub& hub) {
    return hub.ask(request::Lock{std::move(reason), level, below == WhileLocked::discard});
  });
}
void WorkerHub::unlock(std::uint64_t token, Then<void> then) {
  ask<void>(std::move(then), [&](AdminHub& hub) { return hub.ask(request::Unlock{token}); });
}
void WorkerHub::dispatch(std::string name, Bytes body, Scope scope, int priority) {
  const auto done = look([&](AdminHub& hub) -> Result<void> {
    return hub.submit(request::Dispatch{std::move(name), std::move(body), scope, priority}, {});
  });
  if (!done && done.error().code == ErrorCode::invalid) throw std::invalid_argument(done.error().message);
}

/// As for any message of a worker: what finds nobody is a dead letter.
void WorkerHub::cast_to(std::string_view id, std::string_view message, Bytes body, To to) {
  cell_.tell([&](WorkerEvents& events) { events.cast_from_worker(id, message, std::move(body), to); });
}
void WorkerHub::broadcast_all(std::string_view tag, std::string_view message, Bytes body) {
  cell_.tell(
      [&](WorkerEvents& events) { events.broadcast_from_worker(tag, message, std::move(body), true); });
}

std::optional<ChildInfo> WorkerHub::lookup(std::string_view id) const {
  return look([&](AdminHub& hub) { return hub.lookup(id); });
}
std::vector<ChildInfo> WorkerHub::list(Scope scope) const {
  return look([&](AdminHub& hub) { return hub.list(scope); });
}
std::vector<ChildInfo> WorkerHub::by_tag(std::string_view tag) const {
  return look([&](AdminHub& hub) { return hub.by_tag(tag); });
}
std::vector<ChildInfo> WorkerHub::children_of(std::string_view parent) const {
  return look([&](AdminHub& hub) { return hub.children_of(parent); });
}
std::vector<NodeInfo> WorkerHub::nodes(bool include_local, bool include_down) const {
  return look([&](AdminHub& hub) { return hub.nodes(include_local, include_down); });
}
HubStatus WorkerHub::status() const {
  return look([](AdminHub& hub) { return hub.status(); });
}

}  // namespace processhub::runtime
