// Requests to a hub, as values. Programs, workers and clients all create these; the core receives them as
// events. A request lists its fields once, in fields(), from which its encoding and its admin message are
// derived. docs/internals/contributing.md has the steps for a new one.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/one_of.hpp"
#include "processhub/child.hpp"
#include "processhub/status.hpp"

namespace processhub::request {

/// How a request passes the hub's lockable queue.
enum class Queueing : std::uint8_t {
  bypasses,
  waits,
  needs_quorum,  ///< waits while the queue is locked, but fails at once without a quorum
};

struct Traits {
  std::string_view verb{};
  Queueing queueing = Queueing::bypasses;
  bool plain_admin_verb = false;  ///< clients send its fields under this verb, and get nil or an error
};

/// How a field appears in an admin message.
enum class Field : std::uint8_t {
  plain,     ///< always written; keeps its default if it is absent
  required,  ///< must be present and not empty
  sparse,    ///< written only if it is set, so that older nodes accept the message
  local,     ///< never part of an admin message
};

/// The Answer of a request that is not answered.
struct NoAnswer {};

struct Start {
  using Answer = StartResult;
  static constexpr Traits kTraits{"start", Queueing::needs_quorum};
  std::vector<ChildSpec> specs{};
  StartOptions options{};
  static void fields(auto& r, auto&& f) {
    f("specs", r.specs, Field::required);
    f("timeout_ms", r.options.timeout);
    f("check_existing", r.options.check_existing);
    f("ensure", r.options.ensure, Field::sparse);
    f("rollback", r.options.on_failure);
    f("metadata", r.options.metadata, Field::local);
    f("tag", r.options.tag, Field::local);
    f("quiet", r.options.quiet, Field::local);
  }
};

struct Stop {
  using Answer = StopResult;
  static constexpr Traits kTraits{"stop", Queueing::waits};
  StopBy select = StopBy::ids;
  std::vector<std::string> values{};  ///< the ids, or one prefix, tag or parent
  StopOptions options{};
  bool erases = false;  ///< the verb `erase`; otherwise whatever is durable is refused
  static void fields(auto& r, auto&& f) {
    f("select", r.select, Field::local);
    f("values", r.values, Field::local);
    f("timeout_ms", r.options.timeout);
    f("erase", r.erases, Field::local);
  }
};

struct UpdateMetadata {
  using Answer = void;
  static constexpr Traits kTraits{"metadata", Queueing::needs_quorum};
  std::string id{};
  Metadata metadata{};
  static void fields(auto& r, auto&& f) {
    f("id", r.id, Field::required);
    f("set", r.metadata);
  }
};

struct Restart {
  using Answer = void;
  static constexpr Traits kTraits{"restart", Queueing::needs_quorum};
  std::string id{};
  static void fields(auto& r, auto&& f) { f("id", r.id, Field::required); }
};

/// Moves the child to the node of this name.
struct Migrate {
  using Answer = void;
  static constexpr Traits kTraits{"migrate", Queueing::waits, true};
  std::string id{};
  std::string node{};
  std::chrono::milliseconds timeout{10'000};
  bool by_itself = false;  ///< answered at once, because the move waits for the worker's open requests
  static void fields(auto& r, auto&& f) {
    f("id", r.id, Field::required);
    f("node", r.node, Field::required);
    f("timeout_ms", r.timeout);
  }
};

/// Merges this node's cluster with the cluster behind the address.
struct Join {
  using Answer = void;
  static constexpr Traits kTraits{"join", Queueing::bypasses, true};
  std::string endpoint{};
  std::chrono::milliseconds timeout{10'000};
  static void fields(auto& r, auto&& f) {
    f("endpoint", r.endpoint, Field::required);
    f("timeout_ms", r.timeout);
  }
};

/// From now on the quorum is counted among the nodes that are up.
struct ResetClusterSize {
  using Answer = void;
  static constexpr Traits kTraits{"reset-cluster-size", Queueing::bypasses, true};
  static void fields(auto&, auto&&) {}
};

/// Declares that a node which is down will not return.
struct Forget {
  using Answer = void;
  static constexpr Traits kTraits{"forget", Queueing::bypasses, true};
  std::string node{};
  static void fields(auto& r, auto&& f) { f("node", r.node, Field::required); }
};

/// What operators ask of a node (freeze: of all).
enum class OperatorAction : std::uint8_t {
  freeze,  ///< no child moves or is taken over, anywhere; explicit migrations, drains and leaves go on
  unfreeze,
  drain,  ///< this node gives its children away, takes none, and stays a member
  undrain,
  apply_files,  ///< static children run as the files say
};

struct Operate {
  using Answer = void;
  static constexpr Traits kTraits{"operate"};
  OperatorAction what = OperatorAction::freeze;
  static void fields(auto& r, auto&& f) { f("what", r.what, Field::local); }
};

/// Locks the queue. The answer is the token that unlocks it.
struct Lock {
  using Answer = std::uint64_t;
  static constexpr Traits kTraits{"lock"};
  std::string reason{};
  int level = 10;
  bool discard = false;  ///< requests below the level are refused instead of kept waiting
  static void fields(auto& r, auto&& f) {
    f("reason", r.reason);
    f("level", r.level);
    f("discard", r.discard, Field::local);
  }
};

struct Unlock {
  using Answer = void;
  static constexpr Traits kTraits{"unlock", Queueing::bypasses, true};
  std::uint64_t lock = 0;
  static void fields(auto& r, auto&& f) { f("token", r.lock, Field::required); }
};

/// A user's event for the handlers of this node, or of all nodes.
struct Dispatch {
  using Answer = NoAnswer;
  static constexpr Traits kTraits{"dispatch", Queueing::waits};
  std::string name{};
  Bytes body{};
  Scope scope = Scope::local;
  int priority = 0;
  static void fields(auto& r, auto&& f) {
    f("name", r.name);
    f("body", r.body);
    f("scope", r.scope);
    f("priority", r.priority);
  }
};

/// Hands this node's children over and leaves the cluster.
struct Leave {
  using Answer = void;
  static constexpr Traits kTraits{"leave"};
  static void fields(auto&, auto&&) {}
};

/// Ends what `on_native_crash = isolate` has done: children of this type start on threads again.
struct Unisolate {
  using Answer = void;
  static constexpr Traits kTraits{"unisolate", Queueing::bypasses, true};
  std::string type{};
  static void fields(auto& r, auto&& f) { f("type", r.type, Field::required); }
};

/// Every request. The position in this list is part of its encoding: add new ones at the end.
template <template <class...> class List>
using All = List<Start, Stop, UpdateMetadata, Restart, Migrate, Join, ResetClusterSize, Forget, Operate, Lock,
                 Unlock, Dispatch, Leave, Unisolate>;

using Any = All<OneOf>;

template <class R>
concept IsRequest = requires {
  R::kTraits;
};

/// The time within which the request must be carried out; null if it has no limit of its own.
template <IsRequest R>
std::chrono::milliseconds* timeout_of(R& request) {
  if constexpr (requires { request.options.timeout; }) return &request.options.timeout;
  if constexpr (requires { request.timeout; }) return &request.timeout;
  return nullptr;
}

/// Refuses what is wrong whatever the state of the cluster. It also brings the timeout into range, and
/// applies the options of a start to its specs.
Result<void> validate(Any& request, std::uint64_t max_message_size);
/// Each spec is valid, and no id occurs twice.
Result<void> check_specs(const std::vector<ChildSpec>& specs);

}  // namespace processhub::request
