#include "core/protocol/registry/sync/registry_sync.hpp"

#include <algorithm>

#include "core/base/mutation.hpp"
#include "core/protocol/membership/membership.hpp"
#include "core/protocol/registry/shared_pools.hpp"

namespace processhub::protocol {

RegistrySync::RegistrySync(Context& context, Registry& registry, Links& links, Publications& publications,
                           Membership& membership, RegistrySyncEvents& events)
    : ctx_(context),
      registry_(registry),
      pubs_(publications),
      membership_(membership),
      events_(events),
      own_(context, registry, publications, events),
      pulls_(context, registry, links, events, restoration_),
      acks_(links, publications, pulls_, events),
      tables_(registry, membership, pulls_),
      comparison_(context, registry, publications, membership, events, {pulls_, acks_, tables_}),
      snapshots_(context, registry, links, publications, membership, own_, events) {}

void RegistrySync::restore(const RegistryUpdate& file, std::function<void()> on_restored) {
  on_restored_ = std::move(on_restored);
  take_specs(file.changes.added, true);
  take_values(file.changes.values);
  if (!file.seen.empty() && !mutated(Mutation::registry_file_ends_children)) restoration_.begin();
  if (mutated(Mutation::registry_file_removes_all)) registry_.merge_seen(file.seen);
  if (!mutated(Mutation::registry_file_forgets_stops)) registry_.merge_restored_seen(file.seen);
}

void RegistrySync::continue_restoring(NodeId complete) {
  if (complete) restoration_.on_complete(complete);
  if (!restoration_.may_end(pulls_.any())) return;
  for (const auto& uid : restoration_.outdated_children()) {
    ctx_.note(LogPart::children, LogLevel::info, "not restored from registry_file, because its id is in use",
              registry_.find(uid)->spec->spec.id);
    own_.remove_spec(uid, Removal::outdated_in_file);
  }
  const auto held = restoration_.end();
  on_restored_();
  for (const auto& [peer, pull] : held) on(peer, pull);
}

bool RegistrySync::was_removed_before_restart(const SpecRecord& spec) const {
  return registry_.restored_seen().contains(spec.uid) && is_ordinary(spec) &&
         !registry_.seen().contains(spec.uid);
}

void RegistrySync::take_specs(const std::vector<SpecPtr>& specs, bool pulled) {
  const auto& pools = ctx_.identity.pools;
  for (const auto& spec : specs) {
    if (was_removed_before_restart(*spec)) own_.remove_spec(spec->uid, Removal::outdated_in_file);
    if (!spec->uid || !registry_.add_spec(pools ? pools->specs.share(spec) : spec)) continue;
    auto* child = registry_.find(spec->uid);
    if (child == nullptr) continue;
    child->heard_late = pulled;
    if (child->has_rival() && !child->is_entity()) pull_from_origins(spec->spec.id);
    events_.on_spec_added(*child);
  }
}

/// One of two children with this id may have been stopped before the other was started, in a publication that
/// has not arrived. The origin of the later child knows of that stop, and no loser is removed during a pull.
void RegistrySync::pull_from_origins(std::string_view id) {
  if (mutated(Mutation::keeps_stopped_rival)) return;
  for (const auto slot : registry_.all_of(id))
    if (const auto origin = registry_.at(slot)->uid.origin;
        origin != ctx_.self() && membership_.is_up(origin))
      pull(origin, false);
}

std::uint64_t RegistrySync::acknowledged_by(std::size_t peers) const {
  std::vector<std::uint64_t> latest;
  for (const auto peer : membership_.up_peers()) latest.push_back(acknowledged(peer));
  const auto needed = std::min(latest.size(), peers);
  if (needed == 0) return ~std::uint64_t{0};
  std::sort(latest.rbegin(), latest.rend());
  return latest[needed - 1];
}

void RegistrySync::take_values(const std::vector<UidValue>& values) {
  for (const auto& v : values) registry_.merge_value(v.uid, v.value);
}

void RegistrySync::on(NodeId from, const SpecDelta& delta) {
  // Before its snapshot is complete a publication may be from long ago, too.
  take_specs(delta.added, !complete(from));
  for (const auto& uid : delta.removed) registry_.remove_spec(uid);
  take_values(delta.values);
  for (const auto& s : delta.statics) events_.on_static(s);
}

void RegistrySync::on(NodeId from, const TableDelta& delta) {
  if (delta.node != from) return;
  if (ctx_.gossips()) comparison_.doubt(from);
  auto& table = registry_.table(from);
  if (delta.from > table.version) {  // the publication before it was lost
    tables_.on_gap(from, delta.to);
    return pull(from, false);
  }
  if (delta.to <= table.version) return;
  // A copy that was pulled may be between the two: rows are told as they are, not how they changed.
  registry_.put_rows(from, delta.rows, delta.to);
  table.version = delta.to;
}

void RegistrySync::on_publication(NodeId from, bool wants_ack, bool has_heartbeat) {
  // In gossip mode what a node holds is compared first: after a cut every node misses something of all
  // others.
  const bool compares = ctx_.gossips() && (has_heartbeat || comparison_.awaits(from));
  if (pubs_.has_gap(from) && !compares) pulls_.ask_for_gap(from);
  if (wants_ack) acks_.want(from);
}

void RegistrySync::on_session_up(NodeId peer) {
  pulls_.on_session_up(peer);
  acks_.on_session_up(peer);
  if (!ctx_.gossips()) return pull(peer, true);
  comparison_.await(peer);
}

void RegistrySync::on_session_end(NodeId peer) {
  pulls_.on_session_end(peer);
  comparison_.on_session_end(peer);
  acks_.on_session_end(peer);
  tables_.question(peer);
  snapshots_.on_session_end(peer);
  restoration_.on_session_end(peer);
}

void RegistrySync::on_member_gone(NodeId peer) {
  on_session_end(peer);
  acks_.on_member_gone(peer);
}

void RegistrySync::forget(NodeId peer) {
  pulls_.forget(peer);
  acks_.forget(peer);
  tables_.forget(peer);
  comparison_.forget(peer);
}

void RegistrySync::refresh(NodeId peer) {
  tables_.question(peer);
  pulls_.refresh(peer);
}

void RegistrySync::take_table(NodeId from, const TablePart& part) {
  if (part.node == ctx_.self() || !part.node) return;
  bool own = part.node == from;
  // A living node speaks for itself; of a dead one the highest version spreads. In gossip mode of all.
  if (!own && !ctx_.gossips() && membership_.is_up(part.node)) return;
  auto& table = registry_.table(part.node);
  if (!part.full && part.version <= table.version) return;
  if (part.full) {
    if (part.version < table.version && !own) return;
    copies_.erase(part.node);
    registry_.begin_copy(part.node, part.version);
    pulls_.begin_copy(from, part.node);
    tables_.question(part.node);
  }
  if (!own && part.last) comparison_.doubt(part.node);  // parts of two copies may have mixed
  registry_.put_rows(part.node, part.rows, part.version);
  if (!part.last) return;
  if (pulls_.end_copy(from, part.node)) {
    copies_[part.node] = part.version;
    return end_copy(part.node, kSlice);
  }
  table.version = std::max(table.version, part.version);
}

void RegistrySync::end_copy(NodeId node, std::size_t budget) {
  const auto version = std::max(copies_.at(node), registry_.table(node).version);
  if (!registry_.end_copy(node, version, budget)) return;
  registry_.table(node).version = version;
  copies_.erase(node);
}

void RegistrySync::on(NodeId from, const PullChunk& chunk) {
  if (pulls_.nonce(from) != chunk.nonce) return;  // of an older pull
  pulls_.on_progress(from);
  take_specs(chunk.specs, true);
  take_values(chunk.values);
  for (const auto& s : chunk.statics) events_.on_static(s);
  for (const auto& t : chunk.tables) take_table(from, t);
  if (!chunk.last) return;
  PullEnd end{from, chunk.nonce, chunk.as_of, Removals(registry_, chunk)};
  if (!end_pull(end, kSlice)) ends_.push_back(std::move(end));
}

/// False: more is to do. What was removed stays so, also if the session has ended meanwhile.
bool RegistrySync::end_pull(PullEnd& end, std::size_t budget) {
  if (!end.removals.work(budget) || !copies_.empty()) return false;
  if (pulls_.nonce(end.from) != end.nonce) return true;
  pulls_.on_answered(end.from);
  comparison_.make_complete(end.from, end.as_of);
  pulls_.again(end.from, pubs_.has_gap(end.from));
  comparison_.compare_awaited();
  return true;
}

bool RegistrySync::work(std::size_t budget) {
  continue_restoring();
  for (const auto& end : ends_)
    if (pulls_.nonce(end.from) == end.nonce) pulls_.on_progress(end.from);
  if (!copies_.empty()) end_copy(copies_.begin()->first, budget);
  if (!ends_.empty() && end_pull(ends_.front(), budget)) ends_.pop_front();
  return snapshots_.work(budget) || !ends_.empty() || !copies_.empty();
}

void RegistrySync::tick() {
  pulls_.tick();
  comparison_.tick();
}

Time RegistrySync::next_deadline() const {
  if (!ends_.empty() || !copies_.empty()) return Time::zero();
  return std::min({snapshots_.next_deadline(), comparison_.next_deadline(), saver_.next_deadline()});
}

}  // namespace processhub::protocol
