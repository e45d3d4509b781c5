// The admin messages that both nodes and clients handle, each defined once by the list of its fields.
// admin.hpp says which verb carries which. Any thread.
#pragma once

#include <array>
#include <string>
#include <type_traits>

#include "core/api/executor_choice.hpp"
#include "core/runtime/admin/admin_fields.hpp"

namespace processhub::runtime {

template <>
inline constexpr std::array kValuesOf<Restart>{Restart::permanent, Restart::transient, Restart::temporary};
template <>
inline constexpr std::array kValuesOf<Executor>{kExecutors};
template <>
inline constexpr std::array kValuesOf<Role>{Role::none, Role::active, Role::passive};
template <>
inline constexpr std::array kValuesOf<CallStatus>{CallStatus::ok, CallStatus::partial, CallStatus::failed};
template <>
inline constexpr std::array kValuesOf<InstanceState>{
    InstanceState::starting,   InstanceState::running, InstanceState::moving,  InstanceState::stopping,
    InstanceState::restarting, InstanceState::failed,  InstanceState::released};
template <>
inline constexpr std::array kValuesOf<NodeState>{NodeState::joining,  NodeState::up,      NodeState::suspect,
                                                 NodeState::indirect, NodeState::leaving, NodeState::down,
                                                 NodeState::left};

/// True in a list of fields that is being read.
template <class M>
inline constexpr bool kIsRead = !std::is_const_v<std::remove_reference_t<M>>;

/// `ref`: "name/incarnation/serial". `generation`: "epoch.restarts@name".
void parse_instance(Instance& instance, std::string_view ref, std::string_view generation);

template <>
struct Message<ChildSpec> {
  static void fields(auto& m, auto&& f) {
    f("id", m.id, Field::required);
    f("type", m.type, Field::required);
    f("args", m.args, Field::sparse);
    f("tag", m.tag);
    f("restart", m.restart);
    auto executor = executor_choice(m.executor, m.hosted);
    f("executor", executor);
    if constexpr (kIsRead<decltype(m)>) set_executor(m, executor);
    f("metadata", m.metadata, Field::sparse);
    f("max_restarts", m.max_restarts);
    f("max_seconds", m.max_seconds);
    f("shutdown_timeout", m.shutdown_timeout);
    f("passivate_after", m.passivate_after);
    f("requires_role", m.requires_role, Field::sparse);
    f("nodes", m.nodes, Field::sparse);
    f("parent", m.parent, Field::sparse);
    f("crashes_with_parent", m.crashes_with_parent, Field::sparse);
    f("durable", m.durable, Field::sparse);
    f("quiet", m.quiet, Field::sparse);
  }
};

template <>
struct Message<Instance> {
  static void fields(auto& m, auto&& f) {
    auto generation = kIsRead<decltype(m)> ? std::string() : m.generation.str();
    auto node = kIsRead<decltype(m)> ? std::string() : std::string(m.ref.node.name());
    auto ref = kIsRead<decltype(m)> ? std::string() : m.ref.str();
    f("generation", generation, Field::required);
    f("node", node);
    f("ref", ref, Field::required);
    f("role", m.role);
    f("state", m.state);
    if constexpr (kIsRead<decltype(m)>) parse_instance(m, ref, generation);
  }
};

template <>
struct Message<ChildInfo> {
  static void fields(auto& m, auto&& f) {
    f("durable", m.spec.durable, Field::sparse);
    f("entity", m.spec.entity, Field::sparse);
    f("failure", m.failure, Field::sparse);
    f("id", m.spec.id, Field::required);
    f("instances", m.instances);
    f("parent", m.spec.parent, Field::sparse);
    f("tag", m.spec.tag);
    f("type", m.spec.type);
  }
};

template <>
struct Message<NodeInfo> {
  static void fields(auto& m, auto&& f) {
    std::uint64_t incarnation = m.id.incarnation();
    std::string name(m.id.name());
    f("endpoint", m.endpoint);
    f("incarnation", incarnation, Field::required);
    f("name", name, Field::required);
    f("state", m.state);
    if constexpr (kIsRead<decltype(m)>) m.id = NodeId::of(name, incarnation);
  }
};

template <>
struct Message<ChildStarted> {
  static void fields(auto& m, auto&& f) {
    f(m.error);
    f("id", m.id);
    f("instances", m.instances);
  }
};

template <>
struct Message<ChildStopped> {
  static void fields(auto& m, auto&& f) {
    f(m.error);
    f("id", m.id);
    f("nodes", m.nodes);
  }
};

/// A start or stop that failed in part repeats the first cause at its top.
template <class Outcome>
std::optional<Error> cause_of(const Outcome& outcome) {
  if (outcome) return std::nullopt;
  return outcome.errors().empty() ? Error{ErrorCode::unknown, "failed"} : outcome.error();
}

template <>
struct Message<StartResult> {
  static void fields(auto& m, auto&& f) {
    f("children", m.children, Field::required);
    if constexpr (!kIsRead<decltype(m)>) f(cause_of(m));
    f("rolled_back", m.rolled_back);
    f("status", m.status);
  }
};

/// The answer to a stop that is carried out in parts.
struct StopPart {
  StopResult result{};
  std::string after{};  ///< where the next part begins; empty: there is none
};

template <>
struct Message<StopPart> {
  static void fields(auto& m, auto&& f) {
    f("after", m.after, Field::sparse);
    f("children", m.result.children, Field::required);
    if constexpr (!kIsRead<decltype(m)>) f(cause_of(m.result));
    f("status", m.result.status);
  }
};

/// Without args, which may be no msgpack, and metadata, which may have changed since the start.
Json spec_json(ChildSpec spec);
/// The answer to `lookup`: the child with its "spec" and "metadata".
Json to_json_with_spec(const ChildInfo& child);
ChildInfo child_with_spec(Json json);

}  // namespace processhub::runtime
