#include "core/protocol/hub/parts.hpp"

#include <algorithm>

#include "core/protocol/cluster_options.hpp"
#include "core/protocol/registry/shared_pools.hpp"

namespace processhub::protocol {

namespace {

std::shared_ptr<StandingPool> shared_standings(const std::shared_ptr<SharedPools>& pools) {
  return pools ? std::shared_ptr<StandingPool>(pools, &pools->standings) : nullptr;
}

}  // namespace

HubCore::Parts::Parts(Identity identity, HubConfig config, StrategySet set)
    : ctx(std::move(identity), std::move(config)),
      strategies(std::move(set)),
      registry(*this, ctx.self(), shared_standings(ctx.identity.pools)),
      links(ctx, *this, cluster_wide_options(ctx.config)),
      publications(ctx, links),
      membership(ctx, links, *this),
      hearing(ctx, links, membership),
      option_change(ctx, links, membership, *this),
      registry_sync(ctx, registry, links, publications, membership, *this),
      gossiping(ctx, membership, links, registry_sync),
      supervisor(ctx, registry, registry_sync, *this),
      quarantine(ctx, registry, registry_sync, links, membership, supervisor, *this),
      quorum(ctx, links, membership, *strategies.partition_tolerance, *this),
      handover(ctx, registry, links, membership, supervisor, strategies.migration->plan(), *this),
      balancer(ctx, links, strategies.distribution->load_rules()),
      owners(ctx, membership, balancer, strategies),
      placement(ctx, registry, links, membership, registry_sync, supervisor, quorum, handover, balancer,
                owners, strategies, *this),
      durables(ctx, registry, registry_sync, membership, supervisor, *this),
      followers(ctx, registry, links, supervisor),
      requests(ctx, registry, membership, registry_sync, owners, placement, durables, quarantine),
      calls(ctx, registry, links, membership, supervisor, placement, durables),
      topics(ctx, publications, links),
      statics(ctx, registry, membership, registry_sync, requests, durables),
      declarations(links, statics.declared()),
      families(ctx, registry, registry_sync, durables),
      restarts(ctx) {
  ctx.sync = strategies.synchronization->plan();
  registry.tell_places(balancer.on());
  membership.declare(declarations.for_hello());
  calls.prefer_local(!strategies.redundancy->one_active());
}

HubCore::Parts::Own::Own(Parts& hub)
    : settlement(hub.placement, hub.calls),
      commands(hub.ctx, hub.quorum, settlement),
      redistribution(hub.ctx, commands),
      departure(hub.ctx, hub.links, hub.membership, hub.registry_sync, hub.supervisor, hub.quorum,
                hub.placement, hub.requests, hub.calls, hub.topics, commands),
      last_words(hub.ctx, hub.registry, hub.membership),
      stall_guard(hub.ctx, hub.registry, hub.membership, hub.hearing, hub.registry_sync, hub.supervisor,
                  hub.quorum, hub.placement, departure),
      maintenance(hub.ctx, hub.membership, hub.supervisor, hub.placement, hub.statics, settlement, departure,
                  hub),
      announcer(hub.ctx, hub.registry, hub.links, hub.publications, hub.membership, hub.registry_sync,
                hub.statics, maintenance),
      purge(hub.ctx, hub.registry, hub.publications, hub.membership, hub.registry_sync, hub.topics),
      census(hub.registry, hub.ctx.identity, hub.ctx.config.roles,
             [&hub](NodeId node) { return node == hub.ctx.self() || hub.membership.is_up(node); }) {}

void HubCore::Parts::begin(Time now, Effects& fx) {
  ctx.fx = &fx;
  ctx.now = now;
  own.stall_guard.on_time();
}

void HubCore::Parts::start() {
  ctx.began = ctx.now;
  own.commands.start();
  own.purge.start();
  quarantine.start();
  quorum.start();
  membership.start();
  check_settled(kSlice);
}

void HubCore::Parts::handle(Event&& event) {
  if (!Commands::is_command(event)) return visit([&](auto& e) { on(e); }, event);
  if (own.departure.over()) return own.commands.refuse(event, {ErrorCode::stopped, "the hub has stopped"});
  own.commands.take(std::move(event));
}

bool HubCore::Parts::run(std::size_t slice) {
  quarantine.apply();
  if (ctx.now >= next_deadline()) tick();
  placement.look();
  while (auto next = own.commands.next()) visit([&](auto& e) { on(e); }, *next);
  bool more = registry.retell();
  more = requests.work(slice) || more;
  more = statics.go_on_applying(slice) || more;
  more = declarations.work() || more;
  quarantine.apply();
  more = placement.work(slice) || more;
  more = registry_sync.work(slice) || more;
  more = calls.work() || more;
  if (auto ids = registry.take_inserted(); !ids.empty()) {
    families.on_inserted(ids);
    statics.look_again(ids);
    ctx.hook(hook::RegistryInserted{std::move(ids)});
  }
  if (auto ids = registry.take_removed(); !ids.empty()) {
    families.on_removed(ids);
    statics.look_again(ids);
    ctx.hook(hook::RegistryRemoved{std::move(ids)});
  }
  own.stall_guard.check();
  more = check_settled(slice) || more;
  more = take_census() || more;
  own.departure.check();
  return more || own.commands.has_ready();
}

void HubCore::Parts::tick() {
  own.commands.tick();
  for (auto& line : ctx.tally.take_due(ctx.now)) ctx.emit(std::move(line));
  links.tick();
  membership.tick();
  hearing.tick();
  option_change.tick();
  quorum.tick();
  registry_sync.tick();
  durables.tick();
  supervisor.tick();
  requests.tick();
  restarts.expire(durables.silence());
  calls.tick();
  topics.tick();
  handover.tick();
  placement.tick();
  balancer.tick();
  families.tick(placement.settled());
  own.last_words.tick();
  own.purge.tick();
}

Time HubCore::Parts::next_deadline() const {
  return std::min(
      {links.next_deadline(),         membership.next_deadline(),    hearing.next_deadline(),
       quorum.next_deadline(),        registry_sync.next_deadline(), supervisor.next_deadline(),
       requests.next_deadline(),      calls.next_deadline(),         topics.next_deadline(),
       handover.next_deadline(),      placement.next_deadline(),     balancer.next_deadline(),
       families.next_deadline(),      durables.next_deadline(),      own.last_words.next_deadline(),
       own.announcer.next_deadline(), own.purge.next_deadline(),     own.departure.next_deadline(),
       ctx.tally.next_deadline(),     own.commands.next_deadline(),  restarts.next_deadline()});
}

void HubCore::Parts::flush() {
  placement.flush();
  handover.flush();
  followers.flush();
  registry_sync.flush_specs();
  own.announcer.flush();
  publications.flush();
  registry_sync.flush_acks();
  links.flush();
}

/// True: static children have yet to be looked at.
bool HubCore::Parts::check_settled(std::size_t slice) {
  if (!own.settlement.is_certain()) quorum.look_again();
  if (membership.joined() && quorum.decided()) own.commands.end_joining();
  if (own.settlement.check()) statics.look_again();
  const bool may_start =
      own.settlement.settled() && !own.departure.leaving() && !own.stall_guard.stalled() && !quorum.lost();
  return may_start && statics.work(slice);
}

// -- the view

void HubCore::Parts::on_session_up(NodeId peer) {
  quarantine.on_session_up(peer);
  declarations.on_session_up(peer);
  membership.on_session_up(peer);
  option_change.on_session_up(peer);
  registry_sync.on_session_up(peer);
  topics.on_session_up(peer);
  followers.on_session_up(peer);
}

void HubCore::Parts::on_session_end(NodeId peer) {
  membership.on_session_end(peer);
  declarations.on_session_end(peer);
  hearing.on_session_end(peer);
  publications.on_session_end(peer);
  registry_sync.on_session_end(peer);
  handover.on_session_end(peer);
  placement.on_session_end(peer);
  calls.on_session_end(peer);
}

void HubCore::Parts::on_member_up(NodeId node) {
  const auto& record = membership.members().at(node).record;
  ctx.emit(effect::Subscribe{record.pub});
  registry_sync.on_member_up(node);
  quorum.on_member_up(node);
  own.settlement.note_change();
  statics.look_again();
  own.redistribution.note_cause(node, true);
  registry.touch_rows(node);
}

void HubCore::Parts::on_member_gone(NodeId node, bool left) {
  const auto& record = membership.members().at(node).record;
  if (left && !membership.publishes(record.pub)) ctx.emit(effect::Unsubscribe{record.pub});
  own.settlement.note_change();
  statics.look_again();
  own.redistribution.note_cause(node, false);
  own.last_words.on_member_gone(node);
  registry_sync.on_member_gone(node);
  handover.on_member_gone(node);
  quorum.on_member_gone(node, left);
  placement.on_session_end(node);
  calls.on_session_end(node);
  if (left) topics.on_left(node);
  if (left) followers.on_left(node);
  own.stall_guard.on_member_gone();
  registry.touch_rows(node);
}

void HubCore::Parts::on_view_changed() {
  own.settlement.note_change();
  statics.look_again();
  own.announcer.want_view();
  placement.on_view_changed();
  requests.on_view_changed();
  quorum.check();
}

void HubCore::Parts::on_peer_complete(NodeId) {
  own.settlement.note_change();
  if (ctx.gossips()) gossiping.on_repaired(own.announcer.heartbeat());
  membership.check_joined();
  if (placement.settled()) placement.recheck();
}

void HubCore::Parts::on_quorum(bool has) {
  auto members = membership.up_peers();
  members.insert(std::upper_bound(members.begin(), members.end(), ctx.self()), ctx.self());
  own.settlement.note_change();
  const auto before = own.commands.level();
  const bool had = quorum.had();  // a node that boots without one has lost nothing
  if (has) {
    ctx.log(LogPart::quorum, LogLevel::info,
            had ? "quorum regained: children run here again" : "there is a quorum: children run");
    own.commands.unlock(Commands::Holder::quorum);
    if (had) ctx.hook(hook::QuorumRegained{std::move(members)});
    placement.reconsider_all();
  } else {
    if (had)
      ctx.log(LogPart::quorum, LogLevel::error, "no quorum on this side: all children stop");
    else
      ctx.log(LogPart::quorum, LogLevel::warn, "no quorum yet: nothing runs here before there is one");
    own.commands.lock(Commands::Holder::quorum, "no quorum");
    if (had) ctx.hook(hook::QuorumLost{std::move(members)});
    own.commands.refuse_without_quorum();
    supervisor.stop_all(StopReason::no_quorum);
  }
  own.commands.note_level(before);
  placement.set_active(has && !own.stall_guard.stalled());
}

// -- events of the user

void HubCore::Parts::on(event::DispatchEvent& e) {
  if (e.scope == Scope::global) {
    // Over the sessions: an event is said once, and nobody would notice that it was lost. In the data lane,
    // for it may be long; in one flow, for their order; a flood of casts leaves room for short ones.
    const auto how = Sending::in_flow(0, Sending::kSpare);
    const UserNews news{e.name, e.body, static_cast<std::uint32_t>(e.priority)};
    for (auto peer : membership.up_peers())
      if (!links.send(peer, Lane::data, news, how) && links.has_session(peer))
        ctx.log(LogPart::links, LogLevel::warn,
                "the event '" + e.name + "' does not reach " + peer.str() + ": link_ring_bytes wait for it");
  }
  ctx.emit(effect::UserEvent{std::move(e.name), e.from ? e.from : ctx.self(), std::move(e.body)});
}

void HubCore::Parts::on(event::LoadMeasured& e) {
  balancer.on(e);
  if (balancer.take_round()) placement.rebalance();
}

void HubCore::Parts::on(event::Undelivered& e) {
  if (!e.message.topic) return supervisor.on(e);
  topics.on_undelivered(e);
}

void HubCore::Parts::on(event::SubscribeTopic& e) {
  topics.on(e, e.kind == SubscriberKind::worker ? supervisor.find_serial(e.key) : nullptr);
}

}  // namespace processhub::protocol
