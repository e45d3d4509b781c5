// Everything that can happen to a hub, as values. The runtime and the simulator make them; HubCore::step
// takes them.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/api/losses.hpp"
#include "core/api/requests.hpp"
#include "core/api/rights.hpp"
#include "core/api/subscriptions.hpp"
#include "core/base/one_of.hpp"
#include "core/protocol/wire/call_batches.hpp"
#include "core/protocol/wire/crash_mark.hpp"
#include "core/store/store.hpp"
#include "processhub/child.hpp"
#include "processhub/ids.hpp"
#include "processhub/payload.hpp"
#include "processhub/result.hpp"
#include "processhub/strategy/load.hpp"
#include "processhub/time.hpp"
#include "processhub/topic.hpp"
#include "processhub/transport.hpp"
#include "processhub/worker.hpp"

namespace processhub::protocol {

/// Names an open request of the driver; the core answers each exactly once with a Complete… effect.
using Token = std::uint64_t;

/// Where the answer to a delivered call goes: the origin node of the call, and its token there. No node: a
/// cast.
struct ReplyRef {
  NodeId origin{};
  Token token = 0;
  explicit operator bool() const { return token != 0; }
};

/// A message at a worker's mailbox.
struct PostedMessage : ChildMessage {
  ReplyRef reply{};
  Time until{};            ///< of a call: its deadline
  CallNumberPtr number{};  ///< of a message to a durable child
  /// Has the body in place of `body`: of a publication or a long broadcast for all its receivers, or of a
  /// report of losses. Only that of a publication has a topic.
  std::shared_ptr<const TopicMessage> shared{};

  std::string_view content() const { return shared ? shared->body : body; }
  /// Null: it is no publication.
  const TopicMessage* topic() const { return shared && !shared->topic.empty() ? shared.get() : nullptr; }
  bool is_loss_report() const { return shared && shared->topic.empty() && kind() == MessageKind::missed; }
  /// It stays with the subscription, and is not routed by id.
  bool is_for_subscriber() const { return topic() != nullptr || is_loss_report(); }
  /// Before it is routed again, as a cast.
  void unshare() {
    if (shared) body = std::exchange(shared, nullptr)->body;
  }
  bool is_suspect() const { return number && number->is_suspect; }
};

enum class SubscriberKind : std::uint8_t {
  program,  ///< a handler of the program around; the key is its number
  worker,   ///< by serial
  client,   ///< by session
};

enum class WorkerExit : std::uint8_t {
  start_failed,  ///< unknown type, constructor or on_start threw
  crashed,       ///< a handler, timer or continuation threw
  finished,      ///< ended by itself, normally
  stop_self,     ///< asked for its own removal
  erase_self,    ///< the same, with the stored state of its family
  stopped,       ///< StopWorker was carried out (also if it did not return in time: `why` says so)
  displaced,     ///< of a durable child: the store lets another one go on, or none
};

constexpr bool is_own_end(WorkerExit exit) {
  return exit == WorkerExit::finished || exit == WorkerExit::stop_self || exit == WorkerExit::erase_self;
}

/// The worker does not want its child to run again.
constexpr bool ends_child(WorkerExit exit, Restart restart) {
  return is_own_end(exit) && (exit != WorkerExit::finished || restart != Restart::permanent);
}

namespace event {

// -- network
struct LinkFrame {
  LinkId link = 0;
  Bytes frame{};
};
struct RouteFrame {
  RouteId route = 0;
  Bytes frame{};
  PrincipalPtr who{};
};
struct RouteClosed {
  RouteId route = 0;
};
struct Publication {
  std::shared_ptr<const Bytes> frame{};  ///< one copy, however many hubs of this process it reaches
};
struct LinkUp {
  LinkId link = 0;
};
struct LinkDown {
  LinkId link = 0;
  bool refused = false;
  bool barred = false;  ///< it was never up: this node's key is not accepted there
};
/// SendLink could not be carried out (queue full, nobody connected): the session sends it again.
struct SendRefused {
  LinkId link = 0;
  SendStatus status = SendStatus::full;
};

// -- time
struct TimerDue {};

// -- the user
/// What a child brings along from another node of this program.
struct Brought {
  std::uint32_t restarts = 0;            ///< of its last generation there
  std::shared_ptr<const Bytes> state{};  ///< null: none
};
using Select = StopBy;
using request::OperatorAction;

/// What the driver or the core adds to a request of this type.
template <class R>
struct Extras {};
template <>
struct Extras<request::Start> {
  /// By id; these begin here, wherever they belong. Null: none.
  std::shared_ptr<std::map<std::string, Brought>> brought{};
  std::vector<ChildStarted> answers{};  ///< empty ones to be filled; none: the core makes them
  bool valid = false;                   ///< it has passed request::validate()
};
template <>
struct Extras<request::Dispatch> {
  NodeId from{};             ///< another node that dispatched it; none: this one
  bool is_reserved = false;  ///< in the node's EventBudget
};

/// A request on its way into the core.
template <class R>
struct Submitted : R, Extras<R> {
  Token token = 0;
  Time not_after = kNever;  ///< of a client's request: it is not begun when the client has stopped waiting
};

template <request::IsRequest R>
Submitted<R> submitted(Token token, R request, Time not_after = kNever) {
  return {std::move(request), {}, token, not_after};
}

using StartChildren = Submitted<request::Start>;
using StopChildren = Submitted<request::Stop>;
using UpdateMetadata = Submitted<request::UpdateMetadata>;
using RestartChild = Submitted<request::Restart>;
using MigrateChild = Submitted<request::Migrate>;
using JoinCluster = Submitted<request::Join>;
using ResetClusterSize = Submitted<request::ResetClusterSize>;
using ForgetNode = Submitted<request::Forget>;
using Unisolate = Submitted<request::Unisolate>;
using Operate = Submitted<request::Operate>;
using LockQueue = Submitted<request::Lock>;
using UnlockQueue = Submitted<request::Unlock>;
using DispatchEvent = Submitted<request::Dispatch>;
using LeaveCluster = Submitted<request::Leave>;

/// Calls and casts on the data path.
struct SendMessages {
  MessageBatch batch{};
};
/// A call or cast that no batch takes: it is long, has a trace, caller or key, may be retried, or is for a
/// certain instance.
struct SendMessage : ChildMessage {
  std::string id{};
  CallAnswer answer{};  ///< null: a cast
  Duration timeout = kCastPatience;
  bool retry = false;  ///< it may be handled more than once
  TargetPtr to{};
};
struct Broadcast {
  std::string tag{};
  std::string message{};
  Bytes body{};
  bool everyone = false;  ///< every instance of each child
  CallerPtr caller{};
};
struct PublishTopic {
  std::string topic{};
  std::string message{};
  Bytes body{};
  bool reliable = false;
  CopiesPtr copies{};        ///< that the node has to store; a durable worker has saved its own
  std::uint64_t worker = 0;  ///< the serial of the worker that publishes it, if one does
};
struct SubscribeTopic {
  SubscriberKind kind = SubscriberKind::program;
  std::uint64_t key = 0;
  std::string pattern{};
  bool wants_reports = false;  ///< of a worker: its class has a handler for Missed
};
struct UnsubscribeTopic {
  SubscriberKind kind = SubscriberKind::program;
  std::uint64_t key = 0;
  std::string pattern{};  ///< empty: all of a program
};
/// A queue outside the event loop has dropped publications. This is only for the operator, except at the
/// place `link`: then it was the command queue, the PublishGate has the counts, and all subscribers get a
/// report.
struct PublicationsDropped {
  LossPlace place = LossPlace::program;
  std::uint64_t count = 0;
  std::string subscriber{};  ///< its pattern
};
/// A subscription of the program gets a message without a topic, behind all publications so far. Its body is
/// their TopicPosition.
struct AskTopicPosition {
  std::uint64_t subscription = 0;
  std::uint64_t number = 0;  ///< of that message
};

// -- workers; `serial` is the one of StartWorker
struct WorkerUp {
  std::uint64_t serial = 0;
  bool may_defer_moves = false;  ///< it is to be asked before a planned move
};
/// The worker of a child that is not durable takes its first message for a handler that is not const.
struct WorkerUsed {
  std::uint64_t serial = 0;
};
/// The answer to SetRole.
struct RoleTaken {
  std::uint64_t serial = 0;
  Role role = Role::active;
};
/// The answer to FreezeWorker, once, unless the worker ends first.
struct WorkerFrozen {
  std::uint64_t serial = 0;
  bool frozen = false;     ///< false: it goes on, `why` says why
  bool busy = false;       ///< not its fault: it waited for answers of its own until CancelFreeze
  bool has_state = false;  ///< its class hands one over
  Bytes state{};
  std::string why{};
  std::vector<PostedMessage> leftovers{};  ///< what it had not begun
  bool deferred = false;                   ///< it goes on because its may_move() is false
  bool has_sent = false;                   ///< a call, cast or broadcast, since its start
};
/// The stored size of a durable entity has changed notably. Only with max_active_bytes.
struct EntityResized {
  std::uint64_t serial = 0;
  std::uint64_t bytes = 0;
};
/// This node has lost its last working host for a worker type, or has one again.
struct HostReadiness {
  std::string type{};
  bool is_ready = false;
};
/// The answer to AskToMove.
struct MoveConsent {
  std::uint64_t serial = 0;
  bool given = false;
};
/// It is built and has its state; it does nothing before ResumeWorker.
struct WorkerPrepared {
  std::uint64_t serial = 0;
};
struct WorkerDown {
  std::uint64_t serial = 0;
  WorkerExit exit = WorkerExit::stopped;
  std::string why{};
  std::vector<PostedMessage> leftovers{};
  bool state_refused = false;  ///< start_failed: its class could not read the state that it was given
  store::Outcome outcome = store::Outcome::done;  ///< displaced: why …
  Generation latest{};                            ///< … and by whom, if it is outdated
  bool in_retry = false;      ///< crashed: in a transaction or a reminder's retry; max_restarts ignores it
  bool undone = false;        ///< crashed or displaced: only to undo a transaction; that is no restart
  bool is_uncounted = false;  ///< crashed: a caller, or another child in its host, may be to blame
  bool is_bystander = false;  ///< the same, and nothing points to this child
  std::shared_ptr<const Bytes> state{};  ///< for Teardown::with_state; null: none
  bool made_no_progress = false;         ///< an entity has ended itself or crashed before it handled anything
  bool has_thrown = false;               ///< crashed: in a handler or callback, not because of its stop
  bool has_erased_state = false;         ///< an entity has ended for good, and the store had a state of it
  bool is_unconfirmed = false;           ///< that erasure is still on its way to the store
  bool was_told_to_stop = false;         ///< that entity, by kStopEntity
  bool is_released = false;              ///< its last save has freed the entity's row
  std::uint64_t revision = 0;  ///< of a durable worker with a state: the last that the store has confirmed
  bool has_sent = false;       ///< a call, cast or broadcast, since its start
};
/// A Post met no worker: it is frozen, or it has ended and its WorkerDown has come or will.
struct Undelivered {
  std::uint64_t serial = 0;
  Uid child{};
  PostedMessage message{};
  bool is_dropped =
      false;  ///< instead: the mailbox was full. Only a message for a subscriber comes back then
};
/// Answers on the data path.
struct SendAnswers {
  AnswerBatch batch{};
};
/// An answer that no batch takes.
struct WorkerAnswer {
  ReplyRef to{};
  Result<Bytes> answer{Bytes{}};
};

/// The reporter of a crashing node has named the child that is to blame.
struct CrashReported {
  CrashMark mark{};
};

/// The answer to MeasureLoad.
struct LoadMeasured {
  LoadSample sample{};
};

/// A worker's save has been stored. It is reported only if the core needs one of the two pointers.
struct Saved {
  Uid uid{};
  std::uint64_t revision = 0;
  std::shared_ptr<const Bytes> record{};                      ///< for passive instances
  std::shared_ptr<const store::Changes> with_short_delays{};  ///< its messages may be due before a poll
};

/// What the store says to AskStore.
struct StoreAnswered {
  store::Request request{};
  store::Answer answer{};
};

// -- the answer to an AdminQuery effect; body is msgpack
struct AdminAnswered {
  std::uint64_t client = 0;
  std::uint64_t request = 0;
  std::uint8_t code = 0;
  Bytes body{};
  Bytes too_long{};  ///< said instead if the session cannot take the body
  std::uint8_t too_long_code = 0;
};
/// A client changes these children; `what` names both.
struct ClientChange {
  std::string what{};
  std::vector<std::string> ids{};
};

/// The same message for the control path.
inline SendMessage message_of(const CallView& view, CallAnswer answer) {
  return {view.owned(), std::string(view.id), std::move(answer), view.timeout};
}

}  // namespace event

template <class... Requests>
using EventWith =
    OneOf<event::LinkFrame, event::RouteFrame, event::Publication, event::LinkUp, event::LinkDown,
          event::SendRefused, event::TimerDue, event::SendMessage, event::SendMessages, event::SendAnswers,
          event::Broadcast, event::PublishTopic, event::SubscribeTopic, event::UnsubscribeTopic,
          event::WorkerUp, event::RoleTaken, event::WorkerFrozen, event::WorkerPrepared, event::WorkerDown,
          event::Undelivered, event::WorkerAnswer, event::LoadMeasured, event::StoreAnswered, event::Saved,
          event::AdminAnswered, event::ClientChange, event::CrashReported, event::MoveConsent,
          event::EntityResized, event::HostReadiness, event::AskTopicPosition, event::PublicationsDropped,
          event::RouteClosed, event::WorkerUsed, event::Submitted<Requests>...>;
using Event = request::All<EventWith>;

inline Event event_of(Token token, request::Any request, Time not_after = kNever) {
  return visit([&](auto& one) -> Event { return event::submitted(token, std::move(one), not_after); },
               request);
}

}  // namespace processhub::protocol
