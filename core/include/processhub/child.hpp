// What a user says about a child, and what the registry answers about it. Plain values; any thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "processhub/detail/lifetime_bound.hpp"
#include "processhub/ids.hpp"
#include "processhub/payload.hpp"
#include "processhub/result.hpp"

namespace processhub {

enum class Restart : std::uint8_t {
  permanent,  ///< always runs again
  transient,  ///< runs again after a crash or the loss of its node; a normal end removes it
  temporary,  ///< never runs again
};

enum class Executor : std::uint8_t {
  pooled,                    ///< shares the pool; handlers must not block
  dedicated,                 ///< a thread of its own; handlers may block
  process [[maybe_unused]],  ///< the same as `hosted = true`, which is how a hub reports it
};

/// What an instance does in its redundancy group. A singleton is always active.
enum class Role : std::uint8_t { none, active, passive };

enum class InstanceState : std::uint8_t { starting, running, moving, stopping, restarting, failed, released };

enum class StartReason : std::uint8_t {
  first,       ///< the child was started by a user
  restart,     ///< it ran here last: it crashed, or was restarted by hand
  takeover,    ///< its node is gone; this node owns it now
  move,        ///< moved here from a living node
  activation,  ///< a message came for it while it was passivated; its state is loaded
};

/// Why a child runs where it runs now. Later ones may follow at the end.
enum class RunReason : std::uint8_t {
  start,      ///< it was started by a user
  restart,    ///< it crashed, or was restarted by hand, and runs again
  takeover,   ///< its node is gone
  move,       ///< it came from a living node
  promotion,  ///< it was a passive instance, and is the active one now
};

enum class StopReason : std::uint8_t {
  user,         ///< it is stopped or erased, by a request or by itself
  move,         ///< it runs on another node from now on
  conflict,     ///< another instance won
  shutdown,     ///< the hub stops
  crash,        ///< another failure of the same worker
  no_quorum,    ///< this side of the cluster may not run it
  restart,      ///< by hand: it starts again at once, in place and without its state
  passivation,  ///< nothing came for passivate_after; its state is saved, and it starts again with the next
                ///< message
};

PROCESSHUB_API std::string_view to_string(Restart);
PROCESSHUB_API std::string_view to_string(Executor);
PROCESSHUB_API std::string_view to_string(Role);
PROCESSHUB_API std::string_view to_string(InstanceState);
PROCESSHUB_API std::string_view to_string(StartReason);
PROCESSHUB_API std::string_view to_string(StopReason);
PROCESSHUB_API std::string_view to_string(RunReason);

using Metadata = std::map<std::string, std::string>;

namespace detail {
inline bool includes(const Metadata& metadata, const Metadata& wanted) {
  for (const auto& [key, value] : wanted)
    if (const auto found = metadata.find(key); found == metadata.end() || found->second != value)
      return false;
  return true;
}
}  // namespace detail

/// A worker under a hub's care. Only id and type are needed.
struct ChildSpec {
  std::string id{};    ///< unique in the hub; 1..255 bytes, printable, no spaces
  std::string type{};  ///< a name registered in WorkerTypes on every node that may own it
  Payload args{};      ///< given to the constructor, at every start
  Restart restart = Restart::permanent;
  Executor executor = Executor::pooled;
  Metadata metadata{};  ///< travels with the child, readable on every node, changed by update_metadata
  std::string tag{};    ///< a group for by_tag, stop_children and broadcast
  std::optional<std::uint32_t> max_restarts{};  ///< crashes allowed within max_seconds; default: the hub's
  std::optional<std::chrono::milliseconds> max_seconds{};  ///< window of max_restarts; default: the hub's
  std::optional<std::chrono::milliseconds> shutdown_timeout{};  ///< time for on_stop; default: the hub's
  std::string requires_role{};       ///< runs only on nodes with this role; empty: on any
  std::vector<std::string> nodes{};  ///< names of its nodes, for distributions that are told them (guided)
  /// Passivated when nothing came for so long: its state stays with its node, its object goes, and comes
  /// again with the next message. Not while it has a timer, a monitor, a coroutine, a call or a Reply of its
  /// own open. Its class must have a state. Default: never.
  std::optional<std::chrono::milliseconds> passivate_after{};
  /// Id of the child that this one belongs to, which must exist. It may run anywhere, survives the move and
  /// the crash of its parent, and ends before that one does.
  std::string parent{};
  bool crashes_with_parent = false;  ///< stopped when its parent crashes or loses its node; not if durable
  bool quiet = false;  ///< its start is not logged, nor why it failed: whoever asked for it is told
  /// Its state outlives all nodes: an answer leaves when the store has what is behind it, and each call is
  /// handled once. Needs HubConfig::store, and a class with a state.
  bool durable = false;
  bool entity = false;  ///< set by the hub: it is the activation of an entity
  /// Its object lives in a host process, so a native crash does not end the node; `executor = process` in
  /// files. The program must call run_if_host().
  bool hosted = false;
};

struct Instance {
  WorkerRef ref{};
  Role role = Role::none;
  InstanceState state = InstanceState::starting;
  Generation generation{};
};

/// One child as the registry knows it.
struct ChildInfo {
  ChildSpec spec{};
  Uid uid{};
  std::vector<Instance> instances{};  ///< orphans are not instances
  std::string failure{};              ///< why it is failed; empty: it is not

  const Instance* active() const& PROCESSHUB_LIFETIMEBOUND {
    for (const auto& i : instances)
      if (i.role == Role::active && i.state == InstanceState::running) return &i;
    return nullptr;
  }
  void active() const&& = delete;  // the pointer would dangle: give the ChildInfo a name
};

/// How a child is, as far as a node knows.
enum class ChildState : std::uint8_t {
  running,  ///< its active instance runs
  absent,   ///< it lives and none runs just now: it moves, restarts, or waits for a node
  failed,   ///< it crashed too often, or could not start; a permanent child may be tried again
  gone,     ///< there is no such child (any more)
};
PROCESSHUB_API std::string_view to_string(ChildState);

/// What WorkerContext::monitor tells of a child.
struct ChildNews {
  std::string id{};
  ChildState state = ChildState::gone;
  NodeId node{};            ///< where it runs
  Generation generation{};  ///< of the instance that runs: another one after each restart, move or takeover
  std::string why{};        ///< of a failure
  friend bool operator==(const ChildNews&, const ChildNews&) = default;
};
/// The news of a child that the registry knows so, or not at all.
PROCESSHUB_API ChildNews news_of(const std::string& id, const std::optional<ChildInfo>& child);

enum class Scope : std::uint8_t { global, local };

enum class OnFailure : std::uint8_t {
  cont,      ///< keep the children that started
  rollback,  ///< remove every child of this call when one fails
};

struct StartOptions {
  std::chrono::milliseconds timeout{10'000};
  bool check_existing =
      true;  ///< an id that lives is reported already_started; false: a second start of it is a conflict
  OnFailure on_failure = OnFailure::cont;
  Metadata metadata{};  ///< added to each child's own
  std::string tag{};    ///< for children without one
  bool quiet = false;   ///< sets ChildSpec::quiet
  /// A child that lives is no error: it is done when it runs, and one that had failed is tried again. That is
  /// what ensure_children asks for.
  bool ensure = false;
};

/// What the options say of a child that its spec leaves open.
PROCESSHUB_API void apply(const StartOptions& options, ChildSpec& spec);

struct StopOptions {
  std::chrono::milliseconds timeout{10'000};
};

struct ChildStarted {
  std::string id{};
  std::vector<Instance> instances{};
  std::optional<Error> error{};  ///< none: it runs on its owners and enough nodes know it
};

enum class CallStatus : std::uint8_t { ok, partial, failed };

/// What became of one start_children call.
struct StartResult {
  CallStatus status = CallStatus::ok;
  bool rolled_back = false;
  std::vector<ChildStarted> children{};  ///< in the order of the call
  std::optional<Error> failure{};        ///< of the call as a whole; told in a worker's ctx() only

  explicit operator bool() const { return status == CallStatus::ok; }
  const ChildStarted* first() const& PROCESSHUB_LIFETIMEBOUND {
    return children.empty() ? nullptr : &children.front();
  }
  void first() const&& = delete;                        // the pointer would dangle: give the result a name
  PROCESSHUB_API std::vector<std::string> ids() const;  ///< those that run
  PROCESSHUB_API std::vector<std::string> nodes()
      const;                                         ///< names of the nodes that run them, sorted, once each
  PROCESSHUB_API std::vector<Error> errors() const;  ///< each names its child
  /// The first of them that is a cause: "child 'c1': told to fail". Throws std::logic_error if all is well.
  PROCESSHUB_API Error error() const;
};

/// For ensure_children: an error unless every child runs.
PROCESSHUB_API Result<StartResult> all_or_error(Result<StartResult> result);

struct ChildStopped {
  std::string id{};
  std::vector<std::string> nodes{};  ///< where it ran
  std::optional<Error> error{};
};

struct StopResult {
  CallStatus status = CallStatus::ok;
  std::vector<ChildStopped> children{};  ///< those that were asked for, and what belonged to them
  std::optional<Error> failure{};        ///< as in StartResult

  explicit operator bool() const { return status == CallStatus::ok; }
  const ChildStopped* first() const& PROCESSHUB_LIFETIMEBOUND {
    return children.empty() ? nullptr : &children.front();
  }
  void first() const&& = delete;  // the pointer would dangle: give the result a name
  PROCESSHUB_API std::vector<std::string> ids() const;
  PROCESSHUB_API std::vector<std::string> nodes() const;  ///< where they ran, sorted, once each
  PROCESSHUB_API std::vector<Error> errors() const;
  PROCESSHUB_API Error error() const;  ///< as in StartResult
};

/// Which children a stop is about.
enum class StopBy : std::uint8_t {
  ids,
  prefix,  ///< of their ids
  tag,
  parent,  ///< all that belong to it; it stays
};

/// Checks id, type and limits; the error names the field.
PROCESSHUB_API Result<void> validate(const ChildSpec& spec);

}  // namespace processhub
