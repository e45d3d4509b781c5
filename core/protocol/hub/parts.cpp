#include "core/protocol/hub/parts.hpp"

#include "core/api/system_messages.hpp"
#include "core/base/sorted.hpp"
#include "core/protocol/cluster_options.hpp"
#include "core/protocol/registry/shared_pools.hpp"

namespace processhub::protocol {

namespace {

std::shared_ptr<StandingPool> shared_standings(const std::shared_ptr<SharedPools>& pools) {
  return pools ? std::shared_ptr<StandingPool>(pools, &pools->standings) : nullptr;
}

/// A workflow that is blocked also tries again.
void restart_entity(Parts& hub, const std::string& id, Token token) {
  constexpr Duration kPatience = std::chrono::seconds(5);
  auto restarted = hub.activations.restart(id);
  if (!restarted || !hub.placement.facts().partitions().types().is_workflow(id))
    return hub.ctx.emit(effect::CompleteVoid{token, std::move(restarted)});
  hub.calls.call_entity(kRetryWorkflow, id, hub.ctx.now + kPatience,
                        [&hub, token](const Result<Bytes>& answer) {
                          hub.ctx.emit(effect::CompleteVoid{token, answer ? Result<void>() : answer.error()});
                        });
}

bool restart_here(Parts& hub, const std::string& id, Token token) {
  if (hub.requests.is_entity(id)) return restart_entity(hub, id, token), true;
  const auto* child = hub.registry.winner(id);
  if (child == nullptr || child->value->failed || !hub.supervisor.restart(child->uid)) return false;
  hub.restarts.add(child->uid, token, child->durable());
  return true;
}

/// Adds the offers that depend on more than the node's types.
Identity with_offers(Identity identity, const StrategySet& strategies) {
  auto& types = identity.types;
  if (types && strategies.migration->plan().hand_over_state) insert_sorted(*types, hash64(kHandoverOffer));
  if (types && identity.subscription_note) insert_sorted(*types, hash64(kSubscriptionNoteOffer));
  return identity;
}

}  // namespace

Parts::Parts(Identity identity, HubConfig config, StrategySet set, ClusterEvents& cluster,
             ChildEvents& children)
    : ctx(with_offers(std::move(identity), set), std::move(config)),
      strategies(std::move(set)),
      registry(children, ctx.self(), shared_standings(ctx.identity.pools)),
      links(ctx, cluster, cluster_wide_options(ctx.config)),
      publications(ctx, links),
      membership(ctx, links, cluster),
      hearing(ctx, links, membership),
      option_change(ctx, links, membership, cluster),
      registry_sync(ctx, registry, links, publications, membership, children),
      gossiping(ctx, membership, links, registry_sync),
      supervisor(ctx, registry, registry_sync, children),
      quarantine(ctx, registry, registry_sync, links, membership, supervisor, children),
      quorum(ctx, links, membership, *strategies.partition_tolerance, cluster),
      handover(ctx, registry, links, membership, supervisor, strategies.migration->plan(), children),
      balancer(ctx, links, strategies.distribution->load_rules()),
      owners(ctx, membership, balancer, strategies),
      placement(ctx, registry, links, membership, registry_sync, supervisor, quorum, handover, balancer,
                owners, strategies, children),
      durables(ctx, registry, registry_sync, membership, supervisor, children),
      followers(ctx, registry, links, supervisor),
      activations(ctx, registry, registry_sync, membership, supervisor, quarantine, quorum, placement,
                  durables.feed(), children),
      requests(ctx, registry, membership, registry_sync, owners, placement, durables, quarantine,
               std::bind_front(&CallRouter::call_entity, &calls, kStopEntity),
               std::bind_front(restart_here, std::ref(*this))),
      calls(ctx, registry, links, membership, supervisor, placement, durables.feed(), activations),
      data_path(ctx, links, calls),
      store_poll(ctx, registry, membership, placement, durables.feed(), activations, calls),
      topics(ctx, links, membership, supervisor, calls),
      statics(ctx, registry, membership, registry_sync, requests, durables),
      declarations(links, statics.declared()),
      families(ctx, registry, requests, durables.feed()),
      restarts(ctx),
      own(*this, cluster) {
  ctx.sync = strategies.synchronization->plan();
  registry.tell_places(balancer.on());
  membership.declare(declarations.for_hello());
  calls.set_replay([this](const CallRequest& call) { return topics.history().replay(call, membership); });
  calls.set_confirm(std::bind_front(&CopySender::confirm, &topics.copies()));
  calls.prefer_local(!strategies.redundancy->one_active());
}

Parts::Own::Own(Parts& hub, MaintenanceEvents& events)
    : settlement(hub.placement, hub.calls),
      commands(hub.ctx, hub.quorum, settlement),
      redistribution(hub.ctx, commands),
      departure(hub.ctx, hub.links, hub.membership, hub.registry_sync, hub.supervisor, hub.quorum,
                hub.placement, hub.requests, hub.calls, hub.topics, commands),
      last_words(hub.ctx, hub.registry, hub.registry_sync, hub.membership),
      stall_guard(hub.ctx, hub.registry, hub.membership, hub.hearing, hub.registry_sync, hub.supervisor,
                  hub.quorum, hub.placement, departure),
      maintenance(hub.ctx, hub.membership, hub.supervisor, hub.placement, hub.statics, settlement, departure,
                  events),
      announcer(hub.ctx, hub.registry, hub.links, hub.publications, hub.membership, hub.registry_sync,
                hub.statics, maintenance),
      purge(hub.ctx, hub.registry, hub.publications, hub.membership, hub.registry_sync, hub.topics),
      census(hub.registry, hub.ctx.identity, hub.ctx.config.roles,
             [&hub](NodeId node) { return node == hub.ctx.self() || hub.membership.is_up(node); }),
      moving_senders({hub.ctx, hub.registry, hub.links, hub.membership, hub.supervisor, hub.handover,
                      hub.calls, hub.topics}) {}

}  // namespace processhub::protocol
