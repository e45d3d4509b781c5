#include "transport/sim/workers/hosted_hub.hpp"

#include <algorithm>
#include <utility>

#include "core/runtime/views/snapshot.hpp"
#include "transport/sim/workers/hosted_workers.hpp"

namespace processhub::sim {

namespace event = protocol::event;
namespace effect = protocol::effect;

template <class Complete, class T, class Event>
void HostedHub::ask(Event event, Then<T> then) {
  event.token = host_.request(serial_, [then = std::move(then)](protocol::Effect& answer) {
    then(std::move(get<Complete>(answer).result));
  });
  if (event.token != 0) host_.tell(std::move(event));
}

void HostedHub::start_children(std::vector<ChildSpec> specs, StartOptions options, Then<StartResult> then) {
  ask<effect::CompleteStart, StartResult>(
      event::submitted(0, request::Start{std::move(specs), std::move(options)}), std::move(then));
}
void HostedHub::stop_children(StopBy by, std::vector<std::string> values, StopOptions options,
                              Then<StopResult> then) {
  ask<effect::CompleteStop, StopResult>(event::submitted(0, request::Stop{by, std::move(values), options}),
                                        std::move(then));
}
void HostedHub::migrate(std::string id, std::string node, ms timeout, Then<void> then) {
  ask<effect::CompleteVoid, void>(
      event::submitted(0, request::Migrate{std::move(id), std::move(node), timeout}), std::move(then));
}
void HostedHub::update_metadata(std::string id, Metadata metadata, Then<void> then) {
  ask<effect::CompleteVoid, void>(
      event::submitted(0, request::UpdateMetadata{std::move(id), std::move(metadata)}), std::move(then));
}
void HostedHub::restart_child(std::string id, Then<void> then) {
  ask<effect::CompleteVoid, void>(event::submitted(0, request::Restart{std::move(id)}), std::move(then));
}
void HostedHub::join(std::string endpoint, ms timeout, Then<void> then) {
  ask<effect::CompleteVoid, void>(event::submitted(0, request::Join{std::move(endpoint), timeout}),
                                  std::move(then));
}
void HostedHub::forget(std::string node, Then<void> then) {
  ask<effect::CompleteVoid, void>(event::submitted(0, request::Forget{std::move(node)}), std::move(then));
}
void HostedHub::reset_cluster_size(Then<void> then) {
  ask<effect::CompleteVoid, void>(event::submitted(0, request::ResetClusterSize{}), std::move(then));
}
void HostedHub::lock(std::string reason, int level, WhileLocked below, Then<std::uint64_t> then) {
  ask<effect::CompleteLock, std::uint64_t>(
      event::submitted(0, request::Lock{std::move(reason), level, below == WhileLocked::discard}),
      std::move(then));
}
void HostedHub::unlock(std::uint64_t token, Then<void> then) {
  ask<effect::CompleteVoid, void>(event::submitted(0, request::Unlock{token}), std::move(then));
}
void HostedHub::dispatch(std::string name, Bytes body, Scope scope, int priority) {
  host_.tell(event::submitted(0, request::Dispatch{std::move(name), std::move(body), scope, priority}));
}
void HostedHub::cast_to(std::string_view id, std::string_view message, Bytes body, To to) {
  host_.tell(
      event::CastChild{std::string(id), std::string(message), std::move(body), {}, protocol::target_of(to)});
}
void HostedHub::broadcast_all(std::string_view tag, std::string_view message, Bytes body) {
  host_.tell(event::Broadcast{std::string(tag), std::string(message), std::move(body), true});
}

std::optional<ChildInfo> HostedHub::lookup(std::string_view id) const {
  return host_.reader().lookup(std::string(id));
}
std::vector<ChildInfo> HostedHub::list(Scope scope) const {
  const auto self = host_.self();
  return host_.reader().list([&](const protocol::ChildRecord& record) {
    return scope == Scope::global || std::any_of(record.instances.begin(), record.instances.end(),
                                                 [&](const Instance& i) { return i.ref.node == self; });
  });
}
std::vector<ChildInfo> HostedHub::by_tag(std::string_view tag) const {
  return host_.reader().list([&](const protocol::ChildRecord& r) { return r.spec->spec.kind->tag == tag; });
}
std::vector<ChildInfo> HostedHub::children_of(std::string_view parent) const {
  return host_.reader().children_of(parent);
}
std::vector<NodeInfo> HostedHub::nodes(bool include_local, bool include_down) const {
  return runtime::nodes_in(host_.reader().cluster(), host_.self(), include_local, include_down);
}
HubStatus HostedHub::status() const {
  return runtime::status_in(host_.reader().cluster(), host_.self(), host_.hub_id());
}

}  // namespace processhub::sim
