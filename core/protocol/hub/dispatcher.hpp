// Dispatcher: hands each event of the driver and each message of a peer to the part that handles it. A type
// without an overload does not compile. It has no state. Loop thread.
#pragma once

#include <string_view>
#include <utility>

#include "core/base/hash.hpp"
#include "core/protocol/hub/child_wiring.hpp"

namespace processhub::protocol {

class Dispatcher {
 public:
  Dispatcher(Parts& hub, ChildWiring& children) : hub_(hub), children_(children) {}

  /// A request that is subject to the queue's lock waits in the queue; anything else is handled now.
  void handle(Event&& event);
  /// Bypasses the queue.
  void handle_now(Event& event);
  void handle(NodeId from, Message& message);
  /// Handles the steps of moves that no longer wait for earlier messages.
  void release_senders();

 private:
  /// `by`: the node whose session brought a copy; no node: it arrived through the subscription.
  void take_publication(std::string_view frame, NodeId by);
  void end_worker(event::WorkerDown& down);

  // -- events
  void on(event::LinkFrame& e) { hub_.links.on(e); }
  void on(event::RouteFrame& e) { hub_.links.on(e); }
  void on(event::RouteClosed& e) { hub_.links.clients().on_route_closed(e.route); }
  void on(event::Publication& e) { take_publication(*e.frame, {}); }
  void on(event::LinkUp& e) { hub_.links.on(e); }
  void on(event::LinkDown& e) { hub_.links.on(e); }
  void on(event::SendRefused& e) { hub_.links.on(e); }
  void on(event::TimerDue&) {}
  void on(event::StartChildren& e) { hub_.requests.on(std::move(e)); }
  void on(event::StopChildren& e) { hub_.requests.on(std::move(e)); }
  void on(event::UpdateMetadata& e) { hub_.requests.on(std::move(e)); }
  void on(event::RestartChild& e) { hub_.requests.on(std::move(e)); }
  void on(event::MigrateChild& e) { hub_.requests.on(std::move(e)); }
  void on(event::JoinCluster& e) { hub_.membership.join(e); }
  void on(event::ResetClusterSize& e) {
    hub_.ctx.emit(effect::CompleteVoid{e.token, hub_.quorum.reset_size()});
  }
  void on(event::ForgetNode& e) {
    hub_.ctx.emit(effect::CompleteVoid{e.token, hub_.membership.forget(e.node)});
  }
  void on(event::Unisolate& e) {
    hub_.ctx.emit(effect::CompleteVoid{e.token, hub_.quarantine.unisolate(e.type)});
  }
  void on(event::Operate& e) { hub_.own.maintenance.on(e); }
  void on(event::SendMessage& e) { hub_.calls.on(std::move(e)); }
  void on(event::SendMessages& e) { hub_.data_path.on(e); }
  void on(event::SendAnswers& e) { hub_.data_path.on(e); }
  void on(event::Broadcast& e) { hub_.calls.broadcasts().on(std::move(e)); }
  void on(event::PublishTopic& e) {
    if (e.worker != 0) hub_.own.moving_senders.on_published(e.worker);
    hub_.topics.on(std::move(e));
  }
  void on(event::SubscribeTopic& e) { hub_.topics.on(e); }
  void on(event::UnsubscribeTopic& e) { hub_.topics.on(e); }
  void on(event::PublicationsDropped& e) { hub_.topics.on(e); }
  void on(event::AskTopicPosition& e) { hub_.topics.on(e); }
  void on(event::LockQueue& e) { hub_.own.commands.on(e); }
  void on(event::UnlockQueue& e) { hub_.own.commands.on(e); }
  void on(event::DispatchEvent& e);
  void on(event::LeaveCluster& e) { hub_.own.departure.on(e); }
  void on(event::WorkerUp& e) {
    hub_.supervisor.on(e);
    hub_.topics.workers().on_worker_up(e.serial);
  }
  void on(event::WorkerUsed& e) { hub_.supervisor.on(e); }
  void on(event::RoleTaken& e) { hub_.supervisor.on(e); }
  void on(event::WorkerFrozen& e);
  void on(event::MoveConsent& e) { hub_.placement.on(e); }
  void on(event::EntityResized& e) { hub_.activations.limits().on(e); }
  void on(event::HostReadiness& e) { hub_.membership.set_host_ready(hash64(e.type), e.is_ready); }
  void on(event::WorkerPrepared& e) { hub_.supervisor.on(e); }
  void on(event::WorkerDown& e);
  void on(event::Undelivered& e);
  void on(event::WorkerAnswer& e) { hub_.calls.on(std::move(e)); }
  void on(event::CrashReported& e);
  void on(event::LoadMeasured& e);
  void on(event::StoreAnswered& e);
  void on(event::Saved& e);
  void on(event::AdminAnswered& e);
  void on(event::ClientChange& e) {
    for (const auto& id : e.ids) hub_.ctx.note(LogPart::clients, LogLevel::info, e.what, id);
    if (auto line = hub_.ctx.tally.take_early(hub_.ctx.now, e.what)) hub_.ctx.emit(std::move(*line));
  }

  // -- messages
  void on(NodeId from, Heartbeat& m) {
    hub_.membership.on(from, m);
    hub_.own.settlement.uncheck();
  }
  void on(NodeId from, SpecDelta& m);
  void on(NodeId from, TableDelta& m) { hub_.registry_sync.on(from, m); }
  void on(NodeId from, MemberNews& m) { hub_.own.last_words.on(from, m); }
  void on(NodeId from, UserNews& m) {
    auto dispatch = event::submitted(0, request::Dispatch{std::move(m.event), std::move(m.body), Scope::local,
                                                          static_cast<int>(m.priority)});
    dispatch.from = from;
    handle(std::move(dispatch));
  }
  void on(NodeId from, Members& m) { hub_.membership.on(from, m); }
  void on(NodeId from, Leaving& m) { hub_.own.last_words.on(from, m); }
  void on(NodeId from, Farewell& m) { hub_.own.departure.on(from, m); }
  void on(NodeId from, Probe& m) { hub_.membership.on(from, m); }
  void on(NodeId from, ProbeReply& m) { hub_.membership.on(from, m); }
  void on(NodeId from, PubAck& m) { hub_.registry_sync.on(from, m); }
  void on(NodeId from, Pull& m) { hub_.registry_sync.on(from, m); }
  void on(NodeId from, PullChunk& m) { hub_.registry_sync.on(from, m); }
  void on(NodeId from, Reserve& m) { hub_.placement.on(from, m); }
  void on(NodeId from, ReserveReply& m) { hub_.placement.on(from, m); }
  void on(NodeId from, MoveRequest& m) { hub_.placement.on(from, m); }
  void on(NodeId from, CopyClaims& m) { hub_.placement.on(from, m); }
  void on(NodeId from, CopyVerdicts& m) { hub_.placement.on(from, m); }
  void on(NodeId, StartFailed& m);
  void on(NodeId from, CallRequest& m) { hub_.calls.on(from, std::move(m)); }
  void on(NodeId from, CallReply& m) { hub_.calls.on(from, std::move(m)); }
  void on(NodeId, AdminRequest&) {}
  void on(NodeId, AdminReply&) {}
  void on(NodeId from, Relay& m) { hub_.links.on(from, m); }
  void on(NodeId from, Digests& m) {
    if (hub_.gossiping.on(from, m, hub_.own.announcer.heartbeat())) hub_.own.announcer.want_heartbeat();
  }
  void on(NodeId from, Heard& m) { hub_.gossiping.on(from, m, hub_.own.announcer.heartbeat()); }
  void on(NodeId, Rumours& m) {
    hub_.gossiping.on(m);
    hub_.own.settlement.uncheck();
  }
  void on(NodeId from, QuorumProbe& m) { hub_.quorum.on(from, m); }
  void on(NodeId from, QuorumReply& m) { hub_.quorum.on(from, m); }
  void on(NodeId from, SeatList& m) { hub_.quorum.on(from, m); }
  void on(NodeId from, RollNews& m) { hub_.quorum.on(from, m); }
  void on(NodeId from, SeatPrepare& m) { hub_.quorum.vote().on(from, m); }
  void on(NodeId from, SeatPromise& m) { hub_.quorum.vote().on(from, m); }
  void on(NodeId from, SeatAccept& m) { hub_.quorum.vote().on(from, m); }
  void on(NodeId from, SeatAccepted& m) { hub_.quorum.vote().on(from, m); }

  void on(NodeId from, OptionNews& m) { hub_.option_change.on(from, m); }
  void on(NodeId from, HandoverState& m) { hub_.handover.on(from, m); }
  void on(NodeId from, HandoverReady& m) {
    if (!hub_.own.moving_senders.keeps(from, m)) hub_.handover.on(from, m);
  }
  void on(NodeId from, HandoverCommit& m) { hub_.handover.on(from, m); }
  void on(NodeId from, HandoverAbort& m) { hub_.handover.on(from, m); }

  void on(NodeId, RecordSaved& m) { hub_.followers.on(m); }
  void on(NodeId, RecordsMissed& m) { hub_.followers.on(m); }

  void on(NodeId from, LoadReport& m) { hub_.balancer.on(from, m); }
  void on(NodeId from, LoadBoard& m) {
    hub_.balancer.on(from, m);
    hub_.requests.on_load_reported(static_cast<std::uint32_t>(m.ask));
  }
  void on(NodeId from, LoadAsk& m) { hub_.balancer.on(from, m); }

  void on(NodeId from, Deaf& m) { hub_.publications.on(from, m); }
  void on(NodeId from, PublicationCopy& m) { take_publication(m.frame, from); }
  void on(NodeId from, Declares& m) {
    hub_.membership.on(from, m);
    if (!m.more) hub_.statics.look_again();
  }

  void on(NodeId from, TopicNews& m) { hub_.topics.on(from, std::move(m)); }
  void on(NodeId from, TopicMark& m) { hub_.topics.on(from, m); }
  void on(NodeId from, TopicHold& m) { hub_.topics.sender().on(from, m); }
  void on(NodeId from, TopicAsk& m) { hub_.topics.sender().on(from, m); }
  void on(NodeId from, TopicReplay& m) { hub_.topics.on(from, std::move(m)); }
  void on(NodeId from, TopicPlace& m) {
    const auto uid = m.uid ? m.uid : m.owner;
    hub_.topics.workers().on(from, std::move(m));
    if (const auto* child = hub_.registry.find(uid)) children_.pass_on_cursor(*child);
  }

  Parts& hub_;
  ChildWiring& children_;
};

}  // namespace processhub::protocol
