// Hub::promote: a hub without a network becomes a node of a cluster, and its workers go on with their state.
#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/base/mutex.hpp"
#include "core/runtime/hub_impl.hpp"

namespace processhub {

namespace event = protocol::event;

namespace {

/// Parents stand before those that belong to them.
void put_parents_first(std::vector<ChildSpec>& specs) {
  std::map<std::string_view, const ChildSpec*> by_id;
  for (const auto& spec : specs) by_id[spec.id] = &spec;
  std::map<std::string, std::size_t> depth;
  for (const auto& spec : specs) {
    auto& deep = depth[spec.id];
    for (auto up = by_id.find(spec.parent); up != by_id.end(); up = by_id.find(up->second->parent)) ++deep;
  }
  std::stable_sort(specs.begin(), specs.end(),
                   [&](const ChildSpec& a, const ChildSpec& b) { return depth[a.id] < depth[b.id]; });
}

/// By itself, when the node before did not listen any more.
bool has_ended(const ChildInfo& child, const runtime::Legacy& legacy) {
  return std::ranges::any_of(child.instances, [&](const Instance& instance) {
    const auto exit = legacy.exits.find(instance.ref.serial);
    return exit != legacy.exits.end() && protocol::ends_child(exit->second, child.spec.restart);
  });
}

event::StartChildren brought_by(const runtime::HubNode& before, const runtime::Legacy& legacy) {
  event::StartChildren start;
  start.options.ensure = true;  // durable ones come back from the store by themselves
  start.brought = std::make_shared<std::map<std::string, event::Brought>>();
  for (auto& child : before.registry().list()) {
    if (child.spec.entity || has_ended(child, legacy)) continue;
    auto& brought = (*start.brought)[child.spec.id];
    for (const auto& instance : child.instances) {
      brought.restarts = instance.generation.restarts;
      const auto state = legacy.states.find(instance.ref.serial);
      if (state != legacy.states.end()) brought.state = state->second;
    }
    start.specs.push_back(std::move(child.spec));
  }
  put_parents_first(start.specs);
  return start;
}

}  // namespace

Result<void> Hub::Impl::promote(std::string name, std::string endpoint) {
  if (auto may = check_may_wait("promote()"); !may) return may;
  if (name.empty()) return {ErrorCode::invalid, "promote: the name is empty"};
  return at_hub_priority([&] { return replace_node(std::move(name), std::move(endpoint)); });
}

Result<void> Hub::Impl::replace_node(std::string name, std::string endpoint) {
  const LockGuard lock(life_);
  auto& before = node();
  if (!before.config().listen.empty()) return {ErrorCode::invalid, "promote: this hub has a network already"};
  if (stop_done_ || before.cluster().ended()) return {ErrorCode::stopped, "the hub stopped"};
  auto config = before.config();
  config.name = std::move(name);
  config.listen = std::move(endpoint);
  if (auto valid = config.validate(); !valid) return valid;
  config.static_children.clear();  // those that live come along, and the others were stopped
  const runtime::SignalsBlocked for_our_threads;
  auto next = make_node(std::move(config), false, &before);
  if (!next) return next.error();
  if (auto hosts = (*next)->start_hosts(nullptr); !hosts) return hosts;

  before.stop(runtime::StopWorkers::with_state);
  auto legacy = before.take_legacy();
  auto start = brought_by(before, legacy);
  use(std::move(*next));
  Result<StartResult> started = StartResult{};
  if (!start.specs.empty()) {
    const Promise<StartResult> promise;
    const auto token = start.token = node().new_token();
    node().ingress().ask(token, std::move(start), promise);
    started = promise.future().get();
  }
  for (auto& cast : legacy.casts) [[maybe_unused]] const auto told = node().ingress().tell(std::move(cast));
  listener_.store(&node());
  return started ? Result<void>() : started.error();
}

}  // namespace processhub
