// ClusterWiring: passes what one part reports about nodes, sessions and the quorum to the parts that must
// react. It has no state. Loop thread.
#pragma once

#include <string>
#include <utility>

#include "core/protocol/hub/dispatcher.hpp"

namespace processhub::protocol {

class ClusterWiring final : public ClusterEvents {
 public:
  ClusterWiring(Parts& hub, Dispatcher& dispatcher) : hub_(hub), dispatcher_(dispatcher) {}

  // -- LinkEvents
  Admission on_hello(const Hello& hello) override { return hub_.membership.on_hello(hello); }
  void on_own_endpoint(const std::string& endpoint) override { hub_.membership.on_own_endpoint(endpoint); }
  void on_seed_down(const std::string& seed, bool barred) override {
    hub_.membership.on_seed_down(seed, barred);
  }
  void on_session_up(NodeId peer) override;
  void on_session_end(NodeId peer) override;
  void on_peer_message(NodeId peer, Message message) override;
  std::string_view on_peer_parts(NodeId peer, std::string_view parts) override {
    return hub_.data_path.on_peer_parts(peer, parts);
  }
  std::string_view on_client_parts(std::uint64_t client, const Principal& who,
                                   std::string_view parts) override {
    return hub_.data_path.on_client_parts(client, who, parts);
  }
  void on_heard(NodeId peer) override { hub_.membership.on_heard(peer); }
  void on_heard_through(NodeId peer) override { hub_.membership.on_heard_through(peer); }
  void on_link_lost(NodeId peer, bool refused) override { hub_.membership.on_link_lost(peer, refused); }
  void on_stranger_gone(NodeId peer) override { hub_.membership.on_stranger_gone(peer); }
  void on_refused(const Refusal& refusal, const std::string& seed) override {
    hub_.membership.on_refused(refusal, seed);
  }
  void on_seed_answered(const std::string& seed, NodeId node) override {
    hub_.membership.on_seed_answered(seed, node);
  }
  void on_client_request(std::uint64_t client, const PrincipalPtr& who, AdminRequest request) override;
  void on_client_call(std::uint64_t client, CallRequest&& request) override {
    hub_.calls.on_client(client, std::move(request));
  }
  void on_client_gone(std::uint64_t client) override { hub_.topics.clients().on_gone(client); }
  MemberRecord self_record() override { return hub_.membership.self_record(); }
  std::uint64_t options_rank() override { return hub_.option_change.rank(); }
  bool on_other_options(NodeId node, const std::string& options, std::uint64_t rank) override {
    return hub_.option_change.on_other(node, options, rank);
  }
  // -- MembershipEvents
  void on_member_up(NodeId node) override;
  void on_member_gone(NodeId node, bool left) override;
  void on_given_up(NodeId node) override;
  void on_suspicion() override {
    hub_.ctx.housekeeping.request();  // any frame can end a suspicion
    hub_.own.settlement.note_change();
    hub_.quarantine.read_stored();
  }
  void on_status(NodeId node, MemberStatus status) override {
    if (node == hub_.ctx.self()) hub_.requests.stopping().on_joined();
    hub_.topics.subscriptions().look_again();
    hub_.registry_sync.continue_restoring();
    hub_.own.redistribution.note_cause(node, status != MemberStatus::leaving);
  }
  void on_view_changed() override;
  void on_heartbeat(NodeId node, const Heartbeat& h) override {
    hub_.registry_sync.on_heartbeat(node, h);
    hub_.own.maintenance.note_freeze(h.freeze);
  }
  Heartbeat own_heartbeat() override { return hub_.own.announcer.heartbeat(); }
  void publish_heartbeat() override { hub_.own.announcer.want_heartbeat(); }
  void gossip() override { hub_.gossiping.round(hub_.own.announcer.heartbeat()); }
  void publish_news(const MemberNews& news) override { hub_.publications.publish(news); }
  bool synced_with(NodeId node) override { return hub_.registry_sync.complete(node); }
  void terminate(const std::string& why) override { hub_.own.departure.terminate(why); }
  // -- QuorumEvents
  void on_quorum(bool has) override;
  void on_held_down(NodeId by) override { hub_.own.stall_guard.on_held_down(by); }
  // -- OptionChangeEvents
  Result<void> use_options(const std::string& options) override;
  bool may_change_options() const override;
  // -- MaintenanceEvents
  void on_freeze() override { hub_.own.announcer.want_view(); }  // sent to all, over their sessions

 private:
  Result<void> take_crash_report(const Principal& who, std::string_view report);

  Parts& hub_;
  Dispatcher& dispatcher_;
};

}  // namespace processhub::protocol
