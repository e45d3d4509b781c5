// HubCore::Parts, continued: what tools and programs are told.
#include <algorithm>

#include "core/protocol/cluster_options.hpp"
#include "core/protocol/hub/parts.hpp"

namespace processhub::protocol {

namespace {

std::vector<std::string> names_of(const auto& nodes) {
  std::vector<std::string> out;
  for (const NodeId node : nodes) out.emplace_back(node.name());
  return out;
}

}  // namespace

ClusterSnapshot HubCore::Parts::snapshot() {
  ClusterSnapshot s;
  s.nodes = membership.infos();
  s.locked = own.commands.level() >= kLockedLevel;
  s.partitioned = quorum.lost();
  s.joined = membership.joined();
  s.children_local = registry.table(ctx.self()).listed;
  s.children_total = registry.live_count();
  s.digest = spec_digest();
  for (const auto& [node, table] : registry.tables())
    if (membership.is_up(node)) s.digest += table.digest;
  return s;
}

/// What is measured, not counted. Cheap: it is done in every turn.
void HubCore::Parts::measure() {
  own.commands.measure();
  auto& m = ctx.meters.now;
  m.calls_open = calls.open_calls();
  m.messages_held = calls.held();
  m.moves_in = std::max(placement.moves(), handover.incoming());
  m.moves_out = handover.outgoing();
  m.children_waiting = placement.waiting();
  m.settled = own.settlement.settled();
  m.alone = membership.is_lost();
  m.unheard = hearing.unheard();
  m.quarantined = quarantine.active_count();
  m.statics_differ = statics.changes().count();
}

ChildReport HubCore::Parts::report_child(const std::string& id) {
  ChildReport out;
  const auto* child = registry.winner(id);
  if (child == nullptr || !child->spec) return out;
  out.known = true;
  out.uid = child->uid.str();
  out.origin = std::string(child->uid.origin.name());
  out.first = names_of(child->spec->first);
  out.owners = names_of(child->owners());
  owners.explain(*child, out);
  if (child->value->placement) out.wish = std::string(child->value->placement.name());
  out.epoch = child->highest_epoch();
  if (child->value->failed) out.failure = child->value->why;
  out.waits = placement.why_waiting(*child);
  return out;
}

std::vector<PeerInfo> HubCore::Parts::report_peers() const {
  std::vector<PeerInfo> out;
  const auto states = membership.infos();
  for (const auto& info : states) {
    if (info.id == ctx.self()) continue;
    PeerInfo peer;
    peer.id = info.id;
    peer.state = std::string(to_string(info.state));
    const auto& member = membership.members().at(info.id);
    peer.agrees = member.announced && member.last.view_digest == membership.view_digest();
    peer.silent = ctx.now - member.last_heard;
    peer.current = registry_sync.table_current(info.id);
    peer.table_digest = member.last.table_digest;
    peer.spec_digest = member.last.spec_digest;
    peer.publisher = member.record.pub;
    out.push_back(std::move(peer));
  }
  return out;
}

/// True: there is more to count.
bool HubCore::Parts::take_census() {
  if (!own.census.has_work()) return false;
  if (auto count = own.census.work(!placement.replicated())) {
    const auto told = report({}, std::move(count->troubled));
    for (auto& query : count->queries) {
      query.report = told;
      ctx.emit(std::move(query));
    }
  }
  return own.census.has_work();
}

std::shared_ptr<const Report> HubCore::Parts::report(const std::string& child, TroubledChildren troubled) {
  auto out = std::make_shared<Report>();
  out->troubled = std::move(troubled);
  handover.list(out->moves);
  placement.list_moves(out->moves);
  out->move_totals = placement.move_totals();
  own.commands.list(*out);
  out->peers = report_peers();
  links.list(out->links);
  out->view_digest = membership.view_digest();
  out->spec_digest = spec_digest();
  out->table_digest = registry_sync.own_digest();
  out->agreed = membership.agreed();
  out->settled = own.settlement.settled();
  out->loading = !statics.is_through() || !durables.knows_all();
  out->counted = quorum.counted();
  out->votes = quorum.votes();
  own.maintenance.list(*out);
  out->options = links.options();
  out->store = ctx.identity.store;
  out->file_changes = statics.changes();
  membership.list(out->concerns);
  hearing.list(out->concerns);
  option_change.list(out->concerns);
  quorum.list(out->concerns);
  out->crashes = quarantine.active();
  durables.list(out->concerns);
  StaticChildren::list(out->file_changes, out->concerns);
  if (!child.empty()) out->child = report_child(child);
  return out;
}

}  // namespace processhub::protocol
