#include "core/protocol/hub/announcer.hpp"

namespace processhub::protocol {

Announcer::Announcer(Context& context, const Registry& registry, Links& links, Publications& publications,
                     Membership& membership, RegistrySync& registry_sync, const StaticChildren& statics,
                     const Maintenance& maintenance)
    : ctx_(context),
      registry_(registry),
      links_(links),
      publications_(publications),
      membership_(membership),
      registry_sync_(registry_sync),
      statics_(statics),
      maintenance_(maintenance) {}

Heartbeat Announcer::heartbeat() {
  Heartbeat h;
  h.view_digest = membership_.view_digest();
  h.table_version = registry_sync_.own_version();
  h.table_digest = registry_sync_.own_digest();
  h.spec_digest = spec_digest();
  auto self = membership_.self_record();
  h.status = self.status;
  h.status_version = self.status_version;
  h.joined = self.joined;
  h.store = self.store;
  h.unready = self.unready;
  h.refutation = self.refutation;
  h.published = publications_.flushed_seq();
  h.freeze = maintenance_.freeze();
  const bool news = h.view_digest != last_.view_digest || h.table_version != last_.table_version ||
                    h.status_version != last_.status_version || h.refutation != last_.refutation ||
                    h.freeze != last_.freeze;
  // In gossip mode a number stands for what was said with it, and all must hear of it.
  heartbeat_wanted_ = heartbeat_wanted_ || (news && ctx_.gossips());
  h.number = last_.number + (news || !ctx_.gossips() ? 1 : 0);
  last_ = h;
  return h;
}

void Announcer::flush() {
  if (has_news() && ctx_.now >= due_) announce();
}

/// In gossip mode a burst of changes is announced at its begin and then as a whole: when a large cluster
/// boots or heals, every node's view and table change with every member that it meets.
void Announcer::announce() {
  // With the rows goes what they amount to: who missed something before finds out at once whether it matters.
  heartbeat_wanted_ = heartbeat_wanted_ || (ctx_.gossips() && registry_sync_.has_rows());
  registry_sync_.flush_rows();  // before the view: others rely on that order
  if (!view_announced_) announce_view();
  if (heartbeat_wanted_) publications_.publish(heartbeat());
  heartbeat_wanted_ = false;
  if (ctx_.gossips() && ctx_.sync.publications > 0)
    due_ = ctx_.now + Duration(std::chrono::seconds(1)) * membership_.up_count() / ctx_.sync.publications;
}

/// Rare and worth waiting for: over the sessions too, because a fresh subscription may not be there yet.
void Announcer::announce_view() {
  view_announced_ = true;
  for (auto peer : ctx_.gossips() ? membership_.fresh_peers() : membership_.up_peers())
    links_.send(peer, Lane::control, heartbeat());
  heartbeat_wanted_ = true;
}

}  // namespace processhub::protocol
