// Parts: the state machines that make up the core of a hub. Each receives references to the parts below it,
// and reports upwards through ClusterEvents or ChildEvents. Loop thread.
#pragma once

#include "core/protocol/children/quarantine.hpp"
#include "core/protocol/children/supervisor.hpp"
#include "core/protocol/context.hpp"
#include "core/protocol/durable/durables.hpp"
#include "core/protocol/durable/followers.hpp"
#include "core/protocol/entities/activations.hpp"
#include "core/protocol/handover/handover.hpp"
#include "core/protocol/hub/announcer.hpp"
#include "core/protocol/hub/census.hpp"
#include "core/protocol/hub/commands.hpp"
#include "core/protocol/hub/departed_nodes.hpp"
#include "core/protocol/hub/departure.hpp"
#include "core/protocol/hub/maintenance.hpp"
#include "core/protocol/hub/moving_senders.hpp"
#include "core/protocol/hub/settlement.hpp"
#include "core/protocol/hub/stall_guard.hpp"
#include "core/protocol/links/links.hpp"
#include "core/protocol/links/publications.hpp"
#include "core/protocol/membership/hearing.hpp"
#include "core/protocol/membership/membership.hpp"
#include "core/protocol/membership/option_change.hpp"
#include "core/protocol/messaging/call_router.hpp"
#include "core/protocol/messaging/data_path.hpp"
#include "core/protocol/messaging/store_poll.hpp"
#include "core/protocol/placement/owners/balancer.hpp"
#include "core/protocol/placement/placement.hpp"
#include "core/protocol/quorum/quorum.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/registry/sync/gossip.hpp"
#include "core/protocol/registry/sync/registry_sync.hpp"
#include "core/protocol/requests/declarations.hpp"
#include "core/protocol/requests/families.hpp"
#include "core/protocol/requests/requests.hpp"
#include "core/protocol/requests/restarts.hpp"
#include "core/protocol/requests/static_children.hpp"
#include "core/protocol/topics/topics.hpp"

namespace processhub::protocol {

/// What the parts report about nodes.
class ClusterEvents : public LinkEvents,
                      public MembershipEvents,
                      public QuorumEvents,
                      public OptionChangeEvents,
                      public MaintenanceEvents {};

/// What the parts report about children.
class ChildEvents : public Registry::Listener,
                    public RegistrySyncEvents,
                    public SupervisorEvents,
                    public QuarantineEvents,
                    public HandoverEvents,
                    public PlacementEvents,
                    public DurableEvents,
                    public ActivationEvents {};

struct Parts {
  Parts(Identity identity, HubConfig config, StrategySet set, ClusterEvents& cluster, ChildEvents& children);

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
  Activations activations;
  // What users and workers ask for.
  Requests requests;
  CallRouter calls;
  DataPath data_path;
  StorePoll store_poll;
  Topics topics;
  StaticChildren statics;
  Declarations declarations;
  Families families;
  Restarts restarts;
  // The node itself.
  struct Own {
    Own(Parts& hub, MaintenanceEvents& events);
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
    MovingSenders moving_senders;
  };
  Own own;
};

}  // namespace processhub::protocol
