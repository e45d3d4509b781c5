#include "core/protocol/hub/reports.hpp"

#include <algorithm>

#include "core/base/hash.hpp"
#include "processhub/message.hpp"

namespace processhub::protocol {

namespace {

struct InspectArgs {
  std::string id{};
  PROCESSHUB_FIELDS(id)
};

std::vector<std::string> names_of(const auto& nodes) {
  std::vector<std::string> out;
  for (const NodeId node : nodes) out.emplace_back(node.name());
  return out;
}

ChildReport report_child(Parts& hub, const std::string& id) {
  ChildReport out;
  const auto* child = hub.registry.winner(id);
  if (child == nullptr || !child->spec) return out;
  out.known = true;
  out.uid = child->uid.str();
  out.origin = std::string(child->uid.origin.name());
  out.first = names_of(child->spec->first);
  if (!child->is_entity()) {
    out.owners = names_of(child->owners());
    hub.owners.explain(*child, out);
  } else if (const auto owner = hub.placement.facts().partitions().owner_of(id)) {
    out.owners = {std::string(owner.name())};  // of its partition, which no strategy places
  }
  if (child->value->placement) out.wish = std::string(child->value->placement.name());
  out.epoch = child->highest_epoch();
  if (child->value->failed) out.failure = child->value->why;
  out.waits = hub.placement.facts().why_waiting(*child);
  return out;
}

std::vector<PeerInfo> report_peers(Parts& hub) {
  std::vector<PeerInfo> out;
  const auto states = hub.membership.infos();
  for (const auto& info : states) {
    if (info.id == hub.ctx.self()) continue;
    PeerInfo peer;
    peer.id = info.id;
    peer.state = std::string(to_string(info.state));
    const auto& member = hub.membership.members().at(info.id);
    peer.agrees = member.announced && member.last.view_digest == hub.membership.view_digest();
    peer.silent = hub.ctx.now - member.last_heard;
    peer.current = hub.registry_sync.table_current(info.id);
    peer.table_digest = member.last.table_digest;
    peer.spec_digest = member.last.spec_digest;
    peer.publisher = member.record.pub;
    out.push_back(std::move(peer));
  }
  return out;
}

EntityReport report_entities(Parts& hub) {
  EntityReport out{
      hub.activations.count(), hub.durables.feed().format(), hub.store_poll.totals(), {hub.ctx.self()}};
  for (const auto peer : hub.membership.up_peers()) {
    const auto& types = hub.membership.members().at(peer).record.types;
    if (offers_store(types))
      (offers(types, hash64(kFormat3Offer)) ? out.know_latest_format : out.lack_latest_format)
          .push_back(peer);
  }
  return out;
}

}  // namespace

ClusterSnapshot make_snapshot(Parts& hub) {
  ClusterSnapshot s;
  s.nodes = hub.membership.infos();
  s.locked = hub.own.commands.level() >= kLockedLevel;
  s.partitioned = hub.quorum.lost();
  s.joined = hub.membership.joined();
  s.children_local = hub.registry.table(hub.ctx.self()).listed;
  s.children_total = hub.registry.live_count();
  s.digest = hub.own.announcer.spec_digest();
  for (const auto& [node, table] : hub.registry.tables())
    if (hub.membership.is_up(node)) s.digest += table.digest;
  return s;
}

void measure(Parts& hub) {
  hub.own.commands.measure();
  auto& m = hub.ctx.meters.now;
  m.calls_open = hub.calls.open_calls().size();
  m.messages_held = hub.calls.held();
  m.moves_in = std::max(hub.placement.moves(), hub.handover.incoming());
  m.moves_out = hub.handover.outgoing();
  m.children_waiting = hub.placement.waiting();
  m.settled = hub.own.settlement.settled();
  m.alone = hub.membership.is_lost();
  m.unheard = hub.hearing.unheard();
  m.quarantined = hub.quarantine.quarantined_count();
  m.entities_active = hub.activations.count();
  m.types_without_store = hub.activations.types_without_store();
  m.stored = hub.store_poll.totals();
  m.workflows_blocked = hub.store_poll.blocked_workflows().count();
  m.views_outdated = hub.store_poll.views().count();
  m.statics_differ = hub.statics.changes().count();
  m.topic_bytes_for_peers = hub.topics.sender().waiting_bytes();
  m.topic_bytes_for_clients = hub.topics.clients().waiting_bytes();
  hub.ctx.meters.publications_refused = hub.topics.sender().gate().refused();
}

std::shared_ptr<const Report> make_topic_report(Parts& hub, const effect::AdminQuery& query) {
  auto out = std::make_shared<Report>();
  if (query.verb == "topics") {
    out->topics = hub.topics.listeners().of_node(query.args);
  } else if (const auto args = decode<InspectArgs>(query.args)) {
    if (const auto* child = hub.registry.winner(args->id))
      out->topics = hub.topics.listeners().of_child(child->uid, args->id);
  }
  return out;
}

bool take_census(Parts& hub) {
  if (!hub.own.census.has_work()) return false;
  if (auto count = hub.own.census.work(!hub.placement.replicated())) {
    const auto report = make_report(hub, {}, std::move(count->troubled));
    for (auto& query : count->queries) {
      query.report = report;
      hub.ctx.emit(std::move(query));
    }
  }
  return hub.own.census.has_work();
}

std::shared_ptr<const Report> make_report(Parts& hub, const std::string& child, TroubledChildren troubled) {
  auto out = std::make_shared<Report>();
  out->troubled = std::move(troubled);
  hub.handover.list(out->moves);
  hub.placement.list_moves(out->moves);
  out->move_totals = hub.placement.move_totals();
  hub.own.commands.list(*out);
  out->peers = report_peers(hub);
  hub.links.list(out->links);
  out->view_digest = hub.membership.view_digest();
  out->spec_digest = hub.own.announcer.spec_digest();
  out->table_digest = hub.registry_sync.own_digest();
  out->agreed = hub.membership.agreed();
  out->settled = hub.own.settlement.settled();
  out->loading = !hub.statics.is_through() || !hub.durables.feed().knows_all();
  out->counted = hub.quorum.counted();
  out->votes = hub.quorum.votes();
  hub.own.maintenance.list(*out);
  out->options = hub.links.options();
  out->store = hub.ctx.identity.store;
  out->file_changes = hub.statics.changes();
  hub.membership.list(out->concerns);
  hub.hearing.list(out->concerns);
  hub.option_change.list(out->concerns);
  hub.quorum.list(out->concerns);
  out->crashes = hub.quarantine.active();
  hub.durables.feed().list(out->concerns);
  hub.activations.list(out->concerns);
  hub.store_poll.list(out->concerns);
  hub.topics.subscriptions().list(out->concerns);
  out->entities = report_entities(hub);
  hub.statics.list(out->concerns);
  hub.families.list(out->concerns);
  hub.handover.list(out->concerns);
  if (!child.empty()) out->child = report_child(hub, child);
  return out;
}

}  // namespace processhub::protocol
