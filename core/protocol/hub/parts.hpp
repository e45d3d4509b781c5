// HubCore::Parts: the parts of a hub, listed at the end, and which of them hears of what. In which order they
// work stands in parts.cpp; what several of them hear of, there and in the files that continue it. It has no
// state of its own.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "core/protocol/children/quarantine.hpp"
#include "core/protocol/children/supervisor.hpp"
#include "core/protocol/context.hpp"
#include "core/protocol/durable/durables.hpp"
#include "core/protocol/durable/followers.hpp"
#include "core/protocol/handover/handover.hpp"
#include "core/protocol/hub/announcer.hpp"
#include "core/protocol/hub/census.hpp"
#include "core/protocol/hub/commands.hpp"
#include "core/protocol/hub/departure.hpp"
#include "core/protocol/hub/hub_core.hpp"
#include "core/protocol/hub/last_words.hpp"
#include "core/protocol/hub/maintenance.hpp"
#include "core/protocol/hub/purge.hpp"
#include "core/protocol/hub/redistribution.hpp"
#include "core/protocol/hub/settlement.hpp"
#include "core/protocol/hub/stall_guard.hpp"
#include "core/protocol/links/links.hpp"
#include "core/protocol/links/publications.hpp"
#include "core/protocol/membership/hearing.hpp"
#include "core/protocol/membership/membership.hpp"
#include "core/protocol/membership/option_change.hpp"
#include "core/protocol/messaging/call_router.hpp"
#include "core/protocol/placement/owners/balancer.hpp"
#include "core/protocol/placement/placement.hpp"
#include "core/protocol/quorum/quorum.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/registry/sync/gossip.hpp"
#include "core/protocol/registry/sync/registry_sync.hpp"
#include "core/protocol/report.hpp"
#include "core/protocol/requests/declarations.hpp"
#include "core/protocol/requests/families.hpp"
#include "core/protocol/requests/requests.hpp"
#include "core/protocol/requests/restarts.hpp"
#include "core/protocol/requests/static_children.hpp"
#include "core/protocol/topics/topics.hpp"

namespace processhub::protocol {

class HubCore::Parts final : public Registry::Listener,
                             public LinkEvents,
                             public MembershipEvents,
                             public RegistrySyncEvents,
                             public SupervisorEvents,
                             public QuarantineEvents,
                             public QuorumEvents,
                             public HandoverEvents,
                             public PlacementEvents,
                             public DurableEvents,
                             public MaintenanceEvents,
                             public OptionChangeEvents {
 public:
  Parts(Identity identity, HubConfig config, StrategySet strategies);

  // -- driven by HubCore
  void begin(Time now, Effects& fx);
  void start();
  void handle(Event&& event);
  bool run(std::size_t slice);
  void flush();
  Time next_deadline() const;
  ClusterSnapshot snapshot();
  void measure();
  /// `child`: an id to tell more of; may be empty.
  std::shared_ptr<const Report> report(const std::string& child, TroubledChildren troubled = {});

  // -- events
  void on(event::LinkFrame& e) { links.on(e); }
  void on(event::RouteFrame& e) { links.on(e); }
  void on(event::Publication& e) { take_publication(*e.frame, {}); }
  void on(event::LinkUp& e) { links.on(e); }
  void on(event::LinkDown& e) { links.on(e); }
  void on(event::SendRefused& e) { links.on(e); }
  void on(event::TimerDue&) {}
  void on(event::StartChildren& e) { requests.on(std::move(e)); }
  void on(event::StopChildren& e) { requests.on(std::move(e)); }
  void on(event::UpdateMetadata& e) { requests.on(std::move(e)); }
  void on(event::RestartChild& e);
  void on(event::MigrateChild& e) { requests.on(std::move(e)); }
  void on(event::JoinCluster& e) { membership.join(e); }
  void on(event::ResetClusterSize& e) { ctx.emit(effect::CompleteVoid{e.token, quorum.reset_size()}); }
  void on(event::ForgetNode& e) { ctx.emit(effect::CompleteVoid{e.token, membership.forget(e.node)}); }
  void on(event::Operate& e) { own.maintenance.on(e); }
  void on(event::CallChild& e) { calls.on(std::move(e)); }
  void on(event::AdoptCall& e) { calls.on(std::move(e)); }
  void on(event::CastChild& e) { calls.on(std::move(e)); }
  void on(event::Broadcast& e) { calls.on(std::move(e)); }
  void on(event::PublishTopic& e) { topics.on(std::move(e)); }
  void on(event::SubscribeTopic& e);
  void on(event::UnsubscribeTopic& e) { topics.on(e); }
  void on(event::LockQueue& e) { own.commands.on(e); }
  void on(event::UnlockQueue& e) { own.commands.on(e); }
  void on(event::DispatchEvent& e);
  void on(event::LeaveCluster& e) { own.departure.on(e); }
  void on(event::WorkerUp& e) {
    supervisor.on(e);
    topics.on_worker_up(e.serial);
  }
  void on(event::RoleTaken& e) { supervisor.on(e); }
  void on(event::WorkerFrozen& e) {
    if (e.frozen) topics.on_worker_frozen(e.serial, e.leftovers);
    supervisor.on(e);
  }
  void on(event::WorkerPrepared& e) { supervisor.on(e); }
  void on(event::WorkerDown& e) {
    topics.on_worker_down(e.serial, e.leftovers);
    supervisor.on(e);
  }
  void on(event::Undelivered& e);
  void on(event::WorkerAnswer& e) { calls.on(std::move(e)); }
  void on(event::CrashReported& e);
  void on(event::LoadMeasured& e);
  void on(event::StoreAnswered& e);
  void on(event::AdminAnswered& e);
  void on(event::ClientChange& e) {
    for (const auto& id : e.ids) ctx.note(LogPart::clients, LogLevel::info, e.what, id);
    if (auto line = ctx.tally.take_early(ctx.now, e.what)) ctx.emit(std::move(*line));
  }

  // -- messages; a type without an overload does not compile
  void on(NodeId from, Heartbeat& m) {
    membership.on(from, m);
    own.settlement.uncheck();
  }
  void on(NodeId from, SpecDelta& m);
  void on(NodeId from, TableDelta& m) { registry_sync.on(from, m); }
  void on(NodeId from, MemberNews& m) { own.last_words.on(from, m); }
  void on(NodeId from, UserNews& m) {
    handle(event::DispatchEvent{std::move(m.event), std::move(m.body), Scope::local,
                                static_cast<int>(m.priority), from});
  }
  void on(NodeId from, Members& m) { membership.on(from, m); }
  void on(NodeId from, Leaving& m) { own.last_words.on(from, m); }
  void on(NodeId from, Farewell& m) { own.departure.on(from, m); }
  void on(NodeId from, Probe& m) { membership.on(from, m); }
  void on(NodeId from, ProbeReply& m) { membership.on(from, m); }
  void on(NodeId from, PubAck& m) { registry_sync.on(from, m); }
  void on(NodeId from, Pull& m) { registry_sync.on(from, m); }
  void on(NodeId from, PullChunk& m) { registry_sync.on(from, m); }
  void on(NodeId from, Reserve& m) { placement.on(from, m); }
  void on(NodeId from, ReserveReply& m) { placement.on(from, m); }
  void on(NodeId from, MoveRequest& m) { placement.on(from, m); }
  void on(NodeId, StartFailed& m);
  void on(NodeId from, CallRequest& m) { calls.on(from, std::move(m)); }
  void on(NodeId from, CallReply& m) { calls.on(from, std::move(m)); }
  void on(NodeId, AdminRequest&) {}
  void on(NodeId, AdminReply&) {}
  void on(NodeId from, Relay& m) { links.on(from, m); }
  void on(NodeId from, Digests& m) {
    if (gossiping.on(from, m, own.announcer.heartbeat())) own.announcer.want_heartbeat();
  }
  void on(NodeId from, Heard& m) { gossiping.on(from, m, own.announcer.heartbeat()); }
  void on(NodeId, Rumours& m) {
    gossiping.on(m);
    own.settlement.uncheck();
  }
  void on(NodeId from, QuorumProbe& m) { quorum.on(from, m); }
  void on(NodeId from, QuorumReply& m) { quorum.on(from, m); }
  void on(NodeId from, SeatList& m) { quorum.on(from, m); }
  void on(NodeId from, RollNews& m) { quorum.on(from, m); }
  void on(NodeId from, SeatPrepare& m) { quorum.vote().on(from, m); }
  void on(NodeId from, SeatPromise& m) { quorum.vote().on(from, m); }
  void on(NodeId from, SeatAccept& m) { quorum.vote().on(from, m); }
  void on(NodeId from, SeatAccepted& m) { quorum.vote().on(from, m); }

  void on(NodeId from, OptionNews& m) { option_change.on(from, m); }
  void on(NodeId from, HandoverState& m) { handover.on(from, m); }
  void on(NodeId from, HandoverReady& m) { handover.on(from, m); }
  void on(NodeId from, HandoverCommit& m) { handover.on(from, m); }
  void on(NodeId from, HandoverAbort& m) { handover.on(from, m); }

  void on(NodeId, RecordSaved& m) { followers.on(m); }
  void on(NodeId, RecordsMissed& m) { followers.on(m); }

  void on(NodeId from, LoadReport& m) { balancer.on(from, m); }
  void on(NodeId from, LoadBoard& m) {
    balancer.on(from, m);
    requests.on_load_told(static_cast<std::uint32_t>(m.ask));
  }
  void on(NodeId from, LoadAsk& m) { balancer.on(from, m); }

  void on(NodeId from, Deaf& m) { publications.on(from, m); }
  void on(NodeId from, PublicationCopy& m) { take_publication(m.frame, from); }
  void on(NodeId from, Declares& m) {
    membership.on(from, m);
    if (!m.more) statics.look_again();
  }

  void on(NodeId from, TopicNews& m) { topics.on(from, std::move(m)); }
  void on(NodeId from, TopicMark& m) { topics.on(from, m); }
  void on(NodeId from, TopicAsk& m) { topics.on(from, m); }
  void on(NodeId from, TopicReplay& m) { topics.on(from, std::move(m)); }
  void on(NodeId, TopicPlace& m) {
    topics.on(m, supervisor.find(m.uid), [this](NodeId node) { return membership.is_up(node); });
    if (const auto* child = registry.find(m.uid)) pass_on_place(*child);
  }

  // -- Registry::Listener
  void on_child_changed(Child& child) override;
  void on_child_going(const Child& child) override {
    placement.on_child_going(child);
    durables.on_going(child);
  }
  // -- LinkEvents
  Admission on_hello(const Hello& hello) override { return membership.on_hello(hello); }
  void on_own_endpoint(const std::string& endpoint) override { membership.on_own_endpoint(endpoint); }
  void on_seed_down(const std::string& seed, bool barred) override { membership.on_seed_down(seed, barred); }
  void on_session_up(NodeId peer) override;
  void on_session_end(NodeId peer) override;
  void on_peer_message(NodeId peer, Message message) override;
  void on_peer_call(NodeId peer, CallRequest&& request) override { calls.on(peer, std::move(request)); }
  void on_peer_reply(NodeId peer, CallReply&& reply) override { calls.on(peer, std::move(reply)); }
  void on_heard(NodeId peer) override { membership.on_heard(peer); }
  void on_heard_through(NodeId peer) override { membership.on_heard_through(peer); }
  void on_link_lost(NodeId peer, bool refused) override { membership.on_link_lost(peer, refused); }
  void on_stranger_gone(NodeId peer) override { membership.on_stranger_gone(peer); }
  void on_refused(const Refusal& refusal, const std::string& seed) override {
    membership.on_refused(refusal, seed);
  }
  void on_seed_answered(const std::string& seed, NodeId node) override {
    membership.on_seed_answered(seed, node);
  }
  void on_client_request(std::uint64_t client, const PrincipalPtr& who, AdminRequest request) override;
  void on_client_call(std::uint64_t client, CallRequest&& request) override {
    calls.on_client(client, std::move(request));
  }
  MemberRecord self_record() override { return membership.self_record(); }
  std::uint64_t options_rank() override { return option_change.rank(); }
  bool on_other_options(NodeId node, const std::string& options, std::uint64_t rank) override {
    return option_change.on_other(node, options, rank);
  }
  // -- MembershipEvents
  void on_member_up(NodeId node) override;
  void on_member_gone(NodeId node, bool left) override;
  void on_suspicion() override {
    own.settlement.note_change();
    quarantine.read_stored();
  }
  void on_status(NodeId node, MemberStatus status) override {
    own.redistribution.note_cause(node, status != MemberStatus::leaving);
  }
  void on_view_changed() override;
  void on_heartbeat(NodeId node, const Heartbeat& h) override {
    registry_sync.on_heartbeat(node, h);
    own.maintenance.note_freeze(h.freeze);
  }
  Heartbeat own_heartbeat() override { return own.announcer.heartbeat(); }
  void publish_heartbeat() override { own.announcer.want_heartbeat(); }
  void gossip() override { gossiping.round(own.announcer.heartbeat()); }
  void publish_news(const MemberNews& news) override { publications.publish(news); }
  bool synced_with(NodeId node) override { return registry_sync.complete(node); }
  void terminate(const std::string& why) override { own.departure.terminate(why); }
  // -- RegistrySyncEvents
  void on_spec_added(Child& child) override {
    quarantine.on_spec_added(child);
    placement.on_spec_added(child);
  }
  void on_removing(const Child& child) override { durables.on_removing(child); }
  void on_acknowledged(NodeId, std::uint64_t) override { requests.on_acknowledged(); }
  void on_static(const StaticValue& value) override { statics.merge(value); }
  std::vector<StaticValue> statics_after(const std::string& id, std::size_t most) override {
    return statics.values_after(id, most);
  }
  std::uint64_t static_digest() override { return statics.digest(); }
  std::uint64_t spec_digest() override { return own.announcer.spec_digest(); }
  void on_peer_complete(NodeId peer) override;
  // -- SupervisorEvents
  void on_running(const LocalChild& child) override;
  void on_stopped(const LocalChild& child, std::vector<PostedMessage> leftovers) override;
  void on_start_failed(const LocalChild& child, const std::string& why) override;
  void on_failed(const LocalChild& child, const std::string& why) override;
  void on_crashed(const LocalChild& child, bool was_up) override {
    families.on_crashed(child.spec->spec.id, was_up);
  }
  void on_finished(const LocalChild& child) override;
  void on_undelivered(std::vector<PostedMessage> messages, const std::string& id) override;
  void on_displaced(const LocalChild& child, const event::WorkerDown& down) override {
    durables.on_displaced(child, down);
  }
  void on_frozen(const LocalChild& child, event::WorkerFrozen& frozen) override {
    handover.on_frozen(child, frozen);
  }
  void on_thawed(const LocalChild& child) override { topics.on_worker_up(child.serial); }
  void on_restless(const LocalChild& child) override;
  void on_freeze_failed(const LocalChild& child, const event::WorkerFrozen& answer) override {
    handover.on_freeze_failed(child, answer);
  }
  void on_prepared(const LocalChild& child) override { handover.on_prepared(child); }
  void on_prepare_failed(const LocalChild& child, const std::string& why, bool state_refused) override {
    handover.on_prepare_failed(child, why, state_refused);
  }
  // -- QuarantineEvents
  void on_quarantined(const Child& child, bool was_up) override;
  // -- QuorumEvents
  void on_quorum(bool has) override;
  void on_held_down(NodeId by) override { own.stall_guard.on_held_down(by); }
  // -- HandoverEvents
  void on_handover_step(Child& child) override { placement.enqueue(child); }
  void forward_held(const LocalChild& child, NodeId to) override {
    topics.hand_over(child, to);
    calls.forward(child.spec->spec.id, to);
  }
  void on_stays(const Uid& uid) override { placement.on_stays(uid); }
  bool may_stay(const Uid& uid) const override { return placement.may_stay(uid); }
  bool may_go_on(const Uid& uid) const override { return placement.may_go_on(uid); }
  bool tables_current() override { return registry_sync.tables_current(); }
  // -- PlacementEvents
  void on_redistribution_begin() override { own.redistribution.begin(); }
  void on_redistribution_end() override { own.redistribution.end(); }
  void remove_child(Child& child) override;
  void on_taken_over(const Child& child) override {
    const bool from_store = child.durable() && child.entries().empty();  // all nodes had ended
    if (!from_store) families.on_crashed(child.spec->spec.id, true);
  }
  void on_durable_rivals(const Child& winner, const Child& loser) override {
    durables.judge_rivals(winner, loser);
  }
  bool runs_out_of_sight(const Child& child) const override { return durables.is_elsewhere(child); }
  void on_failure_unheard(const LocalChild& child) override { on_failed(child, *child.unstarted); }
  // -- DurableEvents
  void on_erased(const Uid& uid) override;
  void on_edit_stored() override { requests.on_acknowledged(); }
  void on_stopped_before(const ChildSpec& spec, NodeId by) override { statics.on_stopped_before(spec, by); }
  void on_store_read() override {
    own.settlement.note_change();
    statics.look_again();
  }
  void on_looked_for(const std::vector<std::string>& ids) override;
  bool runs_children() const override { return !quorum.lost(); }
  void on_store_reach(StoreReach reach) override { membership.set_store_reach(reach); }
  // -- OptionChangeEvents
  Result<void> use_options(const std::string& options) override;
  bool may_change_options() const override;
  // -- MaintenanceEvents
  void on_freeze() override { own.announcer.want_view(); }  // told to all, over their sessions

  // -- The parts. Each is given those that it asks or tells, mostly from above it; the rest goes through the
  // events above.
  Context ctx;
  StrategySet strategies;
  // What is known of the cluster.
  Registry registry;
  Links links;
  Publications publications;
  Membership membership;
  Hearing hearing;
  OptionChange option_change;
  RegistrySync registry_sync;
  Gossip gossiping;
  // What runs where.
  Supervisor supervisor;
  Quarantine quarantine;
  Quorum quorum;
  Handover handover;
  Balancer balancer;
  OwnerSelector owners;
  Placement placement;
  Durables durables;
  Followers followers;
  // What users and workers ask for.
  Requests requests;
  CallRouter calls;
  Topics topics;
  StaticChildren statics;
  Declarations declarations;
  Families families;
  Restarts restarts;
  // The node itself.
  struct Own {
    explicit Own(Parts& hub);
    Settlement settlement;
    Commands commands;
    Redistribution redistribution;
    Departure departure;
    LastWords last_words;
    StallGuard stall_guard;
    Maintenance maintenance;
    Announcer announcer;
    Purge purge;
    Census census;
  };
  Own own{*this};

 private:
  /// `by`: whose session brought a copy; no node: it came by itself.
  void take_publication(std::string_view frame, NodeId by);
  Result<void> take_crash_report(const Principal* who, std::string_view report);
  void mark_failed(const Uid& uid, const std::string& id, const std::string& why, bool in_start = false);
  void pass_on_place(const Child& child);
  NodeId next_place(const Child& child) const;
  ChildReport report_child(const std::string& id);
  std::vector<PeerInfo> report_peers() const;
  bool take_census();
  bool check_settled(std::size_t slice);
  void tick();
};

}  // namespace processhub::protocol
