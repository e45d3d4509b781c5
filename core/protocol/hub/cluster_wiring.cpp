#include "core/protocol/hub/cluster_wiring.hpp"

#include <algorithm>

#include "core/api/stray_values.hpp"
#include "core/protocol/cluster_options.hpp"
#include "core/protocol/hub/reports.hpp"

namespace processhub::protocol {

void ClusterWiring::on_session_up(NodeId peer) {
  hub_.quarantine.on_session_up(peer);
  hub_.declarations.on_session_up(peer);
  hub_.membership.on_session_up(peer);
  hub_.option_change.on_session_up(peer);
  hub_.registry_sync.on_session_up(peer);
  hub_.topics.sender().on_session_up(peer);
  hub_.followers.on_session_up(peer);
  hub_.calls.on_session_up(peer);
  hub_.ctx.housekeeping.request();  // any frame can complete a handshake
}

void ClusterWiring::on_session_end(NodeId peer) {
  hub_.membership.on_session_end(peer);
  hub_.declarations.on_session_end(peer);
  hub_.hearing.on_session_end(peer);
  hub_.publications.on_session_end(peer);
  hub_.registry_sync.on_session_end(peer);
  hub_.handover.on_session_end(peer);
  hub_.placement.on_session_end(peer);
  hub_.calls.on_session_end(peer);
}

void ClusterWiring::on_member_up(NodeId node) {
  const auto& record = hub_.membership.members().at(node).record;
  hub_.ctx.emit(effect::Subscribe{record.pub});
  hub_.registry_sync.on_member_up(node);
  hub_.quorum.on_member_up(node);
  hub_.topics.subscriptions().on_member_up(node);
  hub_.activations.leases().on_member_up(node);
  if (hub_.durables.feed().has_store()) hub_.ctx.emit(effect::MemberOffers{node, record.types});
  hub_.own.settlement.note_change();
  hub_.statics.look_again();
  hub_.own.redistribution.note_cause(node, true);
  hub_.registry.touch_rows(node);
}

void ClusterWiring::on_member_gone(NodeId node, bool left) {
  const auto& record = hub_.membership.members().at(node).record;
  if (left && !hub_.membership.publishes(record.pub)) hub_.ctx.emit(effect::Unsubscribe{record.pub});
  hub_.own.settlement.note_change();
  hub_.statics.look_again();
  hub_.own.redistribution.note_cause(node, false);
  if (hub_.durables.feed().has_store()) hub_.ctx.emit(effect::MemberOffers{node});
  hub_.own.last_words.on_member_gone(node);
  hub_.registry_sync.on_member_gone(node);
  hub_.handover.on_member_gone(node);
  hub_.quorum.on_member_gone(node, left);
  hub_.activations.leases().on_member_gone();
  hub_.placement.on_session_end(node);
  hub_.calls.on_session_end(node);
  if (left) hub_.topics.on_left(node);
  if (left) hub_.followers.on_left(node);
  hub_.own.stall_guard.on_member_gone();
  hub_.registry.touch_rows(node);
}

void ClusterWiring::on_given_up(NodeId node) {
  hub_.ctx.housekeeping.request();
  hub_.own.settlement.note_change();
  hub_.statics.look_again();
  hub_.topics.sender().purge();
  hub_.topics.subscriptions().look_again();
  hub_.followers.on_left(node);
  hub_.placement.recheck();
  hub_.quorum.check();
}

void ClusterWiring::on_view_changed() {
  hub_.own.settlement.note_change();
  hub_.statics.look_again();
  hub_.own.announcer.want_view();
  hub_.placement.on_view_changed();
  hub_.requests.on_view_changed();
  hub_.quorum.check();
}

void ClusterWiring::on_quorum(bool has) {
  auto members = hub_.membership.up_peers();
  members.insert(std::upper_bound(members.begin(), members.end(), hub_.ctx.self()), hub_.ctx.self());
  hub_.own.settlement.note_change();
  const auto before = hub_.own.commands.level();
  const bool had = hub_.quorum.had();  // a node that boots without one has lost nothing
  if (has) {
    hub_.ctx.log(LogPart::quorum, LogLevel::info,
                 had ? "quorum regained: children run here again" : "there is a quorum: children run");
    hub_.own.commands.unlock(Commands::Holder::quorum);
    if (had) hub_.ctx.hook(hook::QuorumRegained{std::move(members)});
    hub_.placement.reconsider_all();
  } else {
    if (had)
      hub_.ctx.log(LogPart::quorum, LogLevel::error, "quorum lost: all children on this node stop");
    else
      hub_.ctx.log(
          LogPart::quorum, LogLevel::warn,
          "no quorum yet: this node runs no workers until it has a quorum" + hub_.quorum.absent_text());
    hub_.own.commands.lock(Commands::Holder::quorum, "no quorum");
    if (had) hub_.ctx.hook(hook::QuorumLost{std::move(members)});
    hub_.own.commands.refuse_without_quorum();
    hub_.supervisor.stop_all(StopReason::no_quorum);
  }
  hub_.own.commands.note_level(before);
  hub_.placement.set_active(has && !hub_.own.stall_guard.stalled());
}

void ClusterWiring::on_peer_message(NodeId peer, Message message) { dispatcher_.handle(peer, message); }

/// Not left to the callback pool like other requests: users' callbacks may block that, and the report must
/// arrive before the takeover.
Result<void> ClusterWiring::take_crash_report(const Principal& who, std::string_view report) {
  auto mark = decode_body<CrashMark>(report);
  if (!mark || mark->released) return {ErrorCode::invalid, "crashed: the argument is not a crash mark"};
  if (auto refused = node_refusal(who, mark->node.name())) return std::move(*refused);
  if (!hub_.membership.members().contains(mark->node))
    return {ErrorCode::invalid, "crashed: " + mark->node.str() + " is not a member of this cluster"};
  dispatcher_.handle(event::CrashReported{std::move(*mark)});
  return {};
}

void ClusterWiring::on_client_request(std::uint64_t client, const PrincipalPtr& who, AdminRequest request) {
  if (const auto fits = check_request_arguments(*who, request.verb, request.args); !fits) {
    hub_.links.clients().send(client, reply_to(request, fits));
    return;
  }
  if (request.verb == kCrashedVerb) {
    hub_.links.clients().send(client, reply_to(request, take_crash_report(*who, request.args)));
    return;
  }
  if (hub_.topics.on_client(client, request) || hub_.calls.broadcasts().on_client(client, request)) return;
  effect::AdminQuery query{client, request.request, std::move(request.verb), std::move(request.args), {}};
  query.who = who;
  query.entity_types = hub_.placement.facts().partitions().types();
  if (request.deadline != Time{}) query.deadline = request.deadline;
  if (query.verb == "inspect") return hub_.own.census.ask(std::move(query));
  // "explain/ID": the core does not look into arguments.
  constexpr std::string_view kExplain = "explain/";
  const bool explains = query.verb.starts_with(kExplain);
  if (explains || query.verb == "moves" || query.verb == "apply-files" || query.verb == "store-upgrade")
    query.report = make_report(hub_, explains ? query.verb.substr(kExplain.size()) : std::string());
  if (query.verb == "topics" || query.verb == "inspect-child") query.report = make_topic_report(hub_, query);
  hub_.ctx.emit(std::move(query));
}

/// A side of a partition that lacks a quorum decides nothing, and nobody does who may still be counted
/// elsewhere.
bool ClusterWiring::may_change_options() const {
  return hub_.quorum.decided() && !hub_.quorum.lost() && !hub_.quorum.must_wait();
}

Result<void> ClusterWiring::use_options(const std::string& options) {
  HubConfig config;  // nothing else of it counts for strategies
  set_cluster_options(config, options);
  if (!hub_.ctx.identity.make_strategies || cluster_wide_options(config) != options)
    return {ErrorCode::invalid, "this node does not support all of these options"};
  auto made = hub_.ctx.identity.make_strategies(config);
  if (!made) return made.error();
  auto& other = *made;
  // What stays as it is keeps what it has learned.
  const bool same_owners = config.distribution == hub_.ctx.config.distribution;
  if (same_owners) std::swap(other.distribution, hub_.strategies.distribution);
  const bool same_quorum = config.partition_tolerance == hub_.ctx.config.partition_tolerance;
  if (same_quorum) std::swap(other.partition_tolerance, hub_.strategies.partition_tolerance);
  std::swap(hub_.strategies, other);  // the earlier ones live until nobody uses them
  set_cluster_options(hub_.ctx.config, options);

  hub_.ctx.sync = hub_.strategies.synchronization->plan();
  hub_.handover.use(hub_.strategies.migration->plan());
  hub_.calls.prefer_local(!hub_.strategies.redundancy->one_active());
  hub_.placement.on_strategies_changed();
  if (!same_owners) {
    hub_.balancer.use(hub_.strategies.distribution->load_rules());
    hub_.registry.tell_places(hub_.balancer.on());
    hub_.placement.on_new_distribution();
  }
  if (!same_quorum) hub_.quorum.use(*hub_.strategies.partition_tolerance);
  return {};
}

}  // namespace processhub::protocol
