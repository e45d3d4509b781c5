// Everything a hub can ask of its driver, as values, in the order they must be carried out.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/one_of.hpp"
#include "core/base/text/log_levels.hpp"
#include "core/protocol/event.hpp"
#include "core/protocol/posts.hpp"
#include "core/protocol/wire/spec_record.hpp"
#include "core/protocol/wire/type_offers.hpp"
#include "processhub/hooks.hpp"

namespace processhub::protocol {

using processhub::LogLevel;
using processhub::LogPart;

struct Report;

namespace effect {

// -- network
struct Connect {
  LinkId link = 0;
  std::string endpoint{};
};
struct Disconnect {
  LinkId link = 0;
};
struct Subscribe {
  std::string endpoint{};
};
struct Unsubscribe {
  std::string endpoint{};
};
struct SendLink {
  LinkId link = 0;
  Bytes frame{};
};
struct SendRoute {
  RouteId route = 0;
  Bytes frame{};
};
struct Publish {
  Bytes frame{};
};

// -- workers. `serial` is fresh for every start on this node and never used again.
struct StartWorker {
  std::uint64_t serial = 0;
  Uid uid{};
  SpecPtr spec{};
  Generation generation{};
  Role role = Role::active;
  StartReason reason = StartReason::first;
  Duration shutdown_timeout{};
  bool prepare = false;                  ///< build it and load its state; the rest waits for ResumeWorker
  std::shared_ptr<const Bytes> state{};  ///< null: none
  bool keep_state = false;  ///< which its class cannot read here: it waits with it, and does nothing
  std::shared_ptr<const Bytes> stored_spec{};  ///< of a durable one: to be claimed with
  bool tells_saves = false;   ///< of a durable one, by event::Saved: it may have passive instances
  bool reentrant = true;      ///< false: all its handlers are exclusive
  std::uint64_t lease = 0;    ///< of a durable entity
  bool hosted = false;        ///< its spec says so, or its type is isolated
  bool reports_size = false;  ///< by event::EntityResized
  /// The message that activates a durable entity.
  struct Cause {
    std::string message{};
    CallNumberPtr call{};
    CallKey key{};
    Duration patience = store::kEndlessPatience;
  };
  std::shared_ptr<const Cause> cause{};
};
/// What of a worker's own code runs when it stops. Code that has crashed another node must not.
enum class Teardown : std::uint8_t {
  full,             ///< on_stop, the last save of a durable child, the destructor
  with_state,       ///< the same, and WorkerDown has the state of a child that is not durable
  destructor_only,  ///< as after an exception
  none,             ///< the object is leaked
};
struct StopWorker {
  std::uint64_t serial = 0;
  StopReason reason = StopReason::user;
  Teardown teardown = Teardown::full;
};
/// A worker that runs gets another role. Answered by event::RoleTaken when it has it, after the messages that
/// were posted before.
struct SetRole {
  std::uint64_t serial = 0;
  Generation generation{};
  Role role = Role::active;
  bool tell = true;  ///< call on_role
};
/// As soon as nothing of its own is open the worker saves its state, and takes nothing more.
struct FreezeWorker {
  std::uint64_t serial = 0;
  bool save = true;
  bool hold = false;       ///< meanwhile it takes answers to calls of its own, but no messages
  bool may_defer = false;  ///< it is frozen only if its may_move() is true
  bool is_forced = false;  ///< it does not wait for what is open
};
/// Of these entities, the `count` that have been idle longest become dormant now.
struct EvictIdle {
  std::vector<std::uint64_t> serials{};
  std::size_t count = 0;
};
/// Answered by event::MoveConsent at the end of a turn. A freeze replaces the question.
struct AskToMove {
  std::uint64_t serial = 0;
};
/// The worker gets the state of another instance, as a turn of its own: of one that has lost against it; or,
/// the passive instance of a durable child, a record of the active one.
struct MergeState {
  std::uint64_t serial = 0;
  Generation loser{};
  std::shared_ptr<const Bytes> state{};
  std::uint64_t revision = 0;  ///< of a record
};
/// A worker that is not frozen yet goes on, and says so.
struct CancelFreeze {
  std::uint64_t serial = 0;
};
/// A prepared worker starts, a frozen one goes on.
struct ResumeWorker {
  std::uint64_t serial = 0;
  Generation generation{};
};
/// While it is closed, threads of this process do not hand messages for this child to its worker here:
/// earlier ones are still under way. They come as events.
struct DirectWay {
  std::string id{};
  bool open = true;
};
/// No worker turn starts between CloseGates and OpenGates: this node was away and does not know what it may
/// still run.
struct CloseGates {};
struct OpenGates {};
/// Which messages another member can handle.
struct MemberOffers {
  NodeId node{};
  OfferedTypes offers{};  ///< none: it has left or is down
};

/// How busy is this machine? Answered by event::LoadMeasured.
struct MeasureLoad {};
/// What a large request asked for. It takes long to free: not on the loop.
struct Discard {
  std::vector<ChildSpec> specs{};
  std::vector<std::string> ids{};
  std::vector<ChildStopped> stopped{};  ///< of a stop that nobody waits for
};

/// Answered by event::StoreAnswered when the store has answered, which may be never. Requests about notes go
/// to wherever this node keeps them.
struct AskStore {
  store::Request request{};
};

// -- answers to requests
struct CompleteStart {
  Token token = 0;
  Result<StartResult> result{StartResult{}};
};
struct CompleteStop {
  Token token = 0;
  Result<StopResult> result{StopResult{}};
};
struct CompleteCall {
  CallAnswer answer{};
  Result<Bytes> result{Bytes{}};
};
/// The same for short answers that are no errors.
class CompleteCalls {
 public:
  void add(CallAnswer&& answer, std::string_view body) {
    bodies_.add(body);
    calls_.push_back({std::move(answer), body.size()});
  }
  std::size_t size() const { return calls_.size(); }
  /// Calls complete(answer, Result<Bytes>&) for each. It may move from the result.
  template <class Complete>
  void each(Complete complete) {
    Result<Bytes> result{Bytes{}};
    const char* body = bodies_.view().data();
    for (auto& call : calls_) {
      if (result->size() != call.size) result->resize(call.size);
      std::copy_n(std::exchange(body, body + call.size), call.size, result->data());
      complete(call.answer, result);
      call.answer = nullptr;  // while its count is in this core's cache
    }
  }

 private:
  struct Call {
    CallAnswer answer{};
    std::size_t size = 0;
  };
  PartBuffer bodies_{};
  SmallVector<Call, 1> calls_{};
};
struct CompleteVoid {
  Token token = 0;
  Result<void> result{};
};
struct CompleteLock {
  Token token = 0;
  Result<std::uint64_t> result{std::uint64_t{0}};
};

/// The effect that answers a request whose Answer is T.
template <class T>
using Complete =
    std::conditional_t<std::is_same_v<T, StartResult>, CompleteStart,
                       std::conditional_t<std::is_same_v<T, StopResult>, CompleteStop,
                                          std::conditional_t<std::is_void_v<T>, CompleteVoid, CompleteLock>>>;

// -- the program around
struct RunHook {
  HookEvent event{};
};
/// For hook::ChildrenArrived.
struct ChildrenArrived {
  hook::ChildrenArrived event{};
};
struct UserEvent {
  std::string name{};
  NodeId from{};
  Bytes body{};
};
/// For a handler of the program around.
struct TopicDelivery {
  std::uint64_t subscription = 0;
  std::shared_ptr<const TopicMessage> message{};
};
/// The same for a loss, in its place among the publications.
struct TopicLoss {
  std::uint64_t subscription = 0;
  Missed missed{};
};
struct Log {
  LogPart part = LogPart::hub;
  LogLevel level = LogLevel::info;
  std::string text{};
  std::vector<std::string> ids{};       ///< of children that the text tells of; some, if there are many
  std::vector<std::uint64_t> others{};  ///< hashes of the ids of all the others
  Duration ago{};                       ///< since it happened first
};
/// A client (hubctl) asks; the driver answers with event::AdminAnswered. args is a msgpack map.
struct AdminQuery {
  std::uint64_t client = 0;
  std::uint64_t request = 0;
  std::string verb{};
  Bytes args{};
  std::shared_ptr<const Report> report{};  ///< if the verb asks for it
  /// With the report of "inspect"; filled in by the driver, who has the transport.
  std::vector<ConnectionInfo> connections{};
  PrincipalPtr who{};
  Time deadline = kNever;  ///< its client waits no longer
  EntityTypes entity_types{};
};
/// This node must not live on (a newer life of its name exists, or the cluster refused it). Stop everything,
/// report `why`.
struct Terminate {
  std::string why{};
};

}  // namespace effect

using Effect =
    OneOf<effect::Connect, effect::Disconnect, effect::Subscribe, effect::Unsubscribe, effect::SendLink,
          effect::SendRoute, effect::Publish, effect::StartWorker, effect::StopWorker, effect::SetRole,
          effect::FreezeWorker, effect::CancelFreeze, effect::MergeState, effect::ResumeWorker, effect::Post,
          effect::DirectWay, effect::CloseGates, effect::OpenGates, effect::MeasureLoad, effect::AskStore,
          effect::CompleteStart, effect::CompleteStop, effect::CompleteCall, effect::CompleteVoid,
          effect::CompleteLock, effect::RunHook, effect::ChildrenArrived, effect::UserEvent,
          effect::TopicDelivery, effect::Log, effect::AdminQuery, effect::Terminate, effect::Discard,
          effect::AskToMove, effect::PostMessages, effect::CompleteCalls, effect::MemberOffers,
          effect::EvictIdle, effect::TopicLoss>;

/// Reused between steps; the driver performs and clears it.
using Effects = std::vector<Effect>;

}  // namespace processhub::protocol
