// Hooks: what a program can be told of. Handlers run in order on the hub's hook thread, never on the loop;
// the alter hooks child_data and child_starting run before a start, on threads of their own and with a
// deadline. A handler that throws or is slow is reported by its id.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "processhub/child.hpp"
#include "processhub/config.hpp"
#include "processhub/detail/task_callbacks.hpp"
#include "processhub/export.hpp"
#include "processhub/ids.hpp"
#include "processhub/result.hpp"

namespace processhub {

namespace hook {
struct PreClusterJoin {
  static constexpr std::string_view name = "pre_cluster_join";
  NodeId node{};
};
struct PostClusterJoin {
  static constexpr std::string_view name = "post_cluster_join";
  NodeId node{};
};
struct PreClusterLeave {
  static constexpr std::string_view name = "pre_cluster_leave";
  NodeId node{};
  bool graceful = false;
};
struct PostClusterLeave {
  static constexpr std::string_view name = "post_cluster_leave";
  NodeId node{};
  bool graceful = false;
};
struct RegistryInserted {
  static constexpr std::string_view name = "registry_inserted";
  std::vector<std::string> ids{};
};
struct RegistryRemoved {
  static constexpr std::string_view name = "registry_removed";
  std::vector<std::string> ids{};
};
/// On the node that is about to let children go to another one, and on one that is about to take over those
/// of a node that is gone: `from` or `to` is this node.
struct PreChildrenRedistribution {
  static constexpr std::string_view name = "pre_children_redistribution";
  NodeId from{};  ///< none: nobody knows who ran them
  NodeId to{};
  std::vector<std::string> ids{};
};
/// On the node that gave them away: they have ended here.
struct ChildrenMigrated {
  static constexpr std::string_view name = "children_migrated";
  NodeId to{};
  std::vector<std::string> ids{};
};
/// Children came to this node when they already belonged elsewhere: it passes them on.
struct ForwardedMigration {
  static constexpr std::string_view name = "forwarded_migration";
  NodeId to{};
  std::vector<std::string> ids{};
};
struct PriorityChanged {
  static constexpr std::string_view name = "priority_changed";
  int from = 0;
  int to = 0;
};
struct PreRedistribution {
  static constexpr std::string_view name = "pre_redistribution";
  NodeId cause{};
  bool joined = false;
};
struct PostRedistribution {
  static constexpr std::string_view name = "post_redistribution";
  NodeId cause{};
  bool joined = false;
};
/// On the node that was asked to start children: before anything of it starts. Big requests tell in parts.
struct PreChildrenStart {
  static constexpr std::string_view name = "pre_children_start";
  std::vector<std::string> ids{};
};
/// They run, and enough nodes know it.
struct ChildrenStarted {
  static constexpr std::string_view name = "children_started";
  std::vector<std::string> ids{};
};
/// What pre_children_start announced has come to its end.
struct PostChildrenStart {
  static constexpr std::string_view name = "post_children_start";
  std::vector<std::string> ids{};
  std::vector<std::string> failed{};  ///< those of `ids` that did not start
};
struct ChildRestarted {
  static constexpr std::string_view name = "child_restarted";
  std::string id{};
  WorkerRef ref{};
  std::string why{};
};
struct ChildFailed {
  static constexpr std::string_view name = "child_failed";
  std::string id{};
  std::string why{};
};
/// An id was started twice. Of a durable child, where both are the same: another node has claimed it, and
/// goes on with it.
struct ChildConflict {
  static constexpr std::string_view name = "child_conflict";
  std::string id{};
  Uid winner{};
  Uid loser{};
};
/// This node had a quorum and has none now: its children stop. (Not when it boots without one.)
struct QuorumLost {
  static constexpr std::string_view name = "quorum_lost";
  std::vector<NodeId> members{};  ///< whom it still believes up, itself included
};
struct QuorumRegained {
  static constexpr std::string_view name = "quorum_regained";
  std::vector<NodeId> members{};
};
struct NodeSuspected {
  static constexpr std::string_view name = "node_suspected";
  NodeId node{};
};
/// A message that no worker will get and nobody waits for an answer to. More than 100 a second are told as
/// one.
struct DeadLetter {
  static constexpr std::string_view name = "dead_letter";
  std::string id{};
  std::string message{};
  std::string why{};
  std::uint64_t count = 1;  ///< how many this one stands for, itself included
};
/// On the node that leaves, before it hands its children over. Hub::stop() waits for its handlers, within
/// drain_timeout.
struct HubShutdown {
  static constexpr std::string_view name = "hub_shutdown";
};

// These are told to functions made with on(); HookEvent keeps the alternatives that it was released with.

/// On every node, whenever the active instance of a child is another one than before. Of many steps the last.
struct ChildRunning {
  static constexpr std::string_view name = "child_running";
  std::string id{};
  NodeId node{};  ///< where it runs
  Generation generation{};
  RunReason reason = RunReason::start;
};
/// On the node where children come to life that ran on another one before: moved, or taken over.
struct ChildrenArrived {
  static constexpr std::string_view name = "children_arrived";
  NodeId from{};  ///< who ran them last; none: nobody knows
  std::vector<std::string> ids{};
};
}  // namespace hook

using HookEvent =
    std::variant<hook::PreClusterJoin, hook::PostClusterJoin, hook::PreClusterLeave, hook::PostClusterLeave,
                 hook::RegistryInserted, hook::RegistryRemoved, hook::PreChildrenRedistribution,
                 hook::ChildrenMigrated, hook::ForwardedMigration, hook::PriorityChanged,
                 hook::PreRedistribution, hook::PostRedistribution, hook::PreChildrenStart,
                 hook::ChildrenStarted, hook::PostChildrenStart, hook::ChildRestarted, hook::ChildFailed,
                 hook::ChildConflict, hook::QuorumLost, hook::QuorumRegained, hook::NodeSuspected,
                 hook::DeadLetter, hook::HubShutdown>;

PROCESSHUB_API std::string_view hook_name(const HookEvent& event);
/// One line: the name and what it is about, at most five ids of many.
PROCESSHUB_API std::string to_string(const HookEvent& event);
/// Every name of a HookEvent, in declaration order.
PROCESSHUB_API std::vector<std::string> hook_names();
/// The names of the events that only on() takes.
PROCESSHUB_API std::vector<std::string> typed_hook_names();

/// A handler to register. Lower priority numbers run first; equal ones in order of registration.
struct Hook {
  std::string id{};     ///< chosen by the user; a repeated id replaces the earlier handler
  std::string event{};  ///< a hook name, or one of the alter hooks "child_data" and "child_starting"
  int priority = 100;
  std::function<void(const HookEvent&)> handler{};
  /// For child_data: may change everything of a spec before it is checked, on the node that was asked to
  /// start it. One that throws changes nothing. If those of one start need longer than `hook_timeout`, the
  /// start is refused with `timeout`.
  /// For child_starting: may change args and metadata for the life that begins, on the node where it begins,
  /// before each. One that throws, or needs longer than `hook_timeout`, refuses, as if the worker's
  /// constructor had thrown.
  std::function<void(ChildSpec&)> alter{};
  std::function<void(const void*)> typed{};  ///< set by on(), for events that are no HookEvent
};

namespace detail {
/// The event that a function is told: that of its one argument.
template <class F>
struct HookArgument : HookArgument<decltype(&F::operator())> {};
template <class R, class E, bool kNoexcept>
struct HookArgument<R (*)(E) noexcept(kNoexcept)> {
  using Type = std::remove_cvref_t<E>;
  static_assert(std::is_void_v<R>, "a hook returns nothing, and is no coroutine");
};
template <class R, class C, class E, bool kNoexcept>
struct HookArgument<R (C::*)(E) noexcept(kNoexcept)> : HookArgument<R (*)(E)> {};
template <class R, class C, class E, bool kNoexcept>
struct HookArgument<R (C::*)(E) const noexcept(kNoexcept)> : HookArgument<R (*)(E)> {};

template <class E, class Events>
inline constexpr bool kIsOneOf = false;
template <class E, class... Events>
inline constexpr bool kIsOneOf<E, std::variant<Events...>> = (std::is_same_v<E, Events> || ...);
}  // namespace detail

/// A hook that takes its event from the function's argument: `on("routes", [](const hook::ChildRunning& c) {
/// … })`. Works for every event.
template <class F>
[[nodiscard]] Hook on(std::string id, F function, int priority = 100) {
  using Event = typename detail::HookArgument<F>::Type;
  Hook hook;
  hook.id = std::move(id);
  hook.event = Event::name;
  hook.priority = priority;
  if constexpr (detail::kIsOneOf<Event, HookEvent>) {
    hook.handler = [function = std::move(function)](const HookEvent& e) mutable {
      function(std::get<Event>(e));
    };
  } else {
    hook.typed = [function = std::move(function)](const void* e) mutable {
      function(*static_cast<const Event*>(e));
    };
  }
  return hook;
}

struct HookInfo {
  std::string id{};
  std::string event{};
  int priority = 100;
};

/// Which registration a function was called for.
struct HookSource {
  std::string hub_id{};
  std::string hook_id{};
};

/// Functions that configuration files name as hooks ([hook.ID] function = NAME); plugins add theirs. One
/// function may serve several hubs, each from its own thread.
class PROCESSHUB_API HookFunctions {
 public:
  using Handler = std::function<void(const HookSource&, const HookEvent&)>;
  using Alter = std::function<void(const HookSource&, ChildSpec&)>;

  // A repeated name replaces the earlier function.
  HookFunctions& add(std::string name, Handler handler) PROCESSHUB_LIFETIMEBOUND;
  template <detail::RejectedTask<const HookSource&, const HookEvent&> F>
  void add(std::string_view, F) {
    detail::reject_task<F, const HookSource&, const HookEvent&>();
  }
  /// For child_data and child_starting.
  HookFunctions& add_alter(std::string name, Alter alter) PROCESSHUB_LIFETIMEBOUND;
  /// For one event, that of the function's argument, as with processhub::on().
  template <class F>
  HookFunctions& on(const std::string& name, F function) PROCESSHUB_LIFETIMEBOUND {
    return add_typed(name, processhub::on({}, std::move(function)));
  }

  /// The hooks that `config.hooks` asks for. The error names the hook, and the functions there are.
  Result<std::vector<Hook>> make(const HubConfig& config) const;

 private:
  HookFunctions& add_typed(std::string name, Hook hook);

  std::map<std::string, Handler> handlers_{};
  std::map<std::string, Alter> alters_{};
  std::map<std::string, Hook> typed_{};
};

}  // namespace processhub
