#include "core/protocol/hub/hub_core.hpp"

#include <algorithm>
#include <utility>

#include "core/protocol/hub/cluster_wiring.hpp"
#include "core/protocol/hub/reports.hpp"

namespace processhub::protocol {

namespace {

void tick(Parts& hub) {
  hub.own.commands.tick();
  for (auto& line : hub.ctx.tally.take_due(hub.ctx.now)) hub.ctx.emit(std::move(line));
  hub.links.tick();
  hub.membership.tick();
  hub.hearing.tick();
  hub.option_change.tick();
  hub.quorum.tick();
  hub.registry_sync.tick();
  hub.durables.tick();
  while (const auto id = hub.activations.next_doorbell()) hub.calls.ring(*id);
  hub.activations.tick();
  hub.store_poll.delayed().tick();
  hub.supervisor.tick();
  hub.requests.tick();
  hub.restarts.expire(hub.durables.feed().silence());
  hub.calls.tick();
  hub.topics.tick();
  hub.handover.tick();
  hub.placement.tick();
  hub.balancer.tick();
  hub.families.tick(hub.placement.settled());
  hub.own.last_words.tick();
  hub.own.purge.tick();
}

/// Of the parts that the data path does not change.
Time control_deadline(const Parts& hub) {
  return std::min({hub.membership.next_deadline(),
                   hub.hearing.next_deadline(),
                   hub.quorum.next_deadline(),
                   hub.registry_sync.next_deadline(),
                   hub.supervisor.next_deadline(),
                   hub.requests.next_deadline(),
                   hub.calls.next_deadline(),
                   hub.topics.next_deadline(),
                   hub.handover.next_deadline(),
                   hub.placement.next_deadline(),
                   hub.balancer.next_deadline(),
                   hub.families.next_deadline(),
                   hub.durables.next_deadline(),
                   hub.own.last_words.next_deadline(),
                   hub.own.announcer.next_deadline(),
                   hub.own.purge.next_deadline(),
                   hub.own.departure.next_deadline(),
                   hub.ctx.tally.next_deadline(),
                   hub.own.commands.next_deadline(),
                   hub.restarts.next_deadline(),
                   hub.activations.next_deadline(),
                   hub.store_poll.next_deadline(),
                   hub.own.moving_senders.next_deadline()});
}

void restore_registry(Parts& hub) {
  if (const auto& file = hub.ctx.identity.registry) {
    const auto content = std::exchange(*file, {});
    hub.registry_sync.restore(content, [&hub] { hub.statics.on_restored(); });
    hub.statics.restore(content);
    if (!content.changes.added.empty()) hub.membership.await_former_members();
    if (content.lacks_store && !hub.durables.feed().has_store()) hub.families.await_missing_parents();
    hub.ctx.log(LogPart::children, LogLevel::info,
                "restored " + children_text(content.changes.added.size()) + " from registry_file " +
                    hub.ctx.config.registry_file);
  }
  hub.registry_sync.saver().start(hub.statics.former_names());
}

/// True: there are static children left to check.
bool check_settled(Parts& hub, std::size_t slice) {
  if (!hub.own.settlement.is_certain()) hub.quorum.look_again();
  if (hub.membership.joined() && !has_cut_join_short(hub.membership) && hub.quorum.decided())
    hub.own.commands.end_joining();
  if (hub.own.settlement.check()) hub.statics.look_again();
  const bool may_start = hub.own.settlement.settled() && !hub.own.departure.leaving() &&
                         !hub.own.stall_guard.stalled() && !hub.quorum.lost();
  return may_start && hub.statics.work(slice);
}

}  // namespace

/// The wiring only keeps its reference to the parts, which are constructed last.
struct HubCore::Wired {
  Wired(Identity identity, HubConfig config, StrategySet strategies)
      : parts(std::move(identity), std::move(config), std::move(strategies), cluster, children) {}

  ChildWiring children{parts};
  Dispatcher dispatcher{parts, children};
  ClusterWiring cluster{parts, dispatcher};
  Parts parts;
};

HubCore::HubCore(Identity identity, HubConfig config, StrategySet strategies)
    : wired_(std::make_unique<Wired>(std::move(identity), std::move(config), std::move(strategies))),
      hub_(wired_->parts) {}

HubCore::~HubCore() = default;

inline void HubCore::begin(Time now, Effects& fx) {
  hub_.ctx.fx = &fx;
  hub_.ctx.now = now;
  hub_.own.stall_guard.on_time();
}

void HubCore::step(Time now, Event&& event, Effects& fx) {
  begin(now, fx);
  const auto before = hub_.data_path.handled();
  wired_->dispatcher.handle(std::move(event));
  hub_.data_path.handled() != before ? hub_.ctx.housekeeping.defer() : hub_.ctx.housekeeping.request();
}

void HubCore::start(Time now, Effects& fx) {
  begin(now, fx);
  hub_.ctx.began = hub_.ctx.now;
  direct_calls().start(now - hub_.ctx.identity.started_at);
  hub_.own.commands.start();
  hub_.own.purge.start();
  hub_.quarantine.start();
  restore_registry(hub_);
  hub_.quorum.start();
  hub_.membership.start();
  check_settled(hub_, kSlice);
}

bool HubCore::run(Time now, Effects& fx, std::size_t slice) {
  begin(now, fx);
  if (!hub_.ctx.housekeeping.begin_turn(now, [this] { return next_deadline(); })) return false;
  const bool more = keep_house(slice);
  if (more) hub_.ctx.housekeeping.request();
  return more;
}

bool HubCore::keep_house(std::size_t slice) {
  hub_.quarantine.apply();
  if (hub_.ctx.now >= next_deadline()) tick(hub_);
  wired_->dispatcher.release_senders();
  hub_.placement.look();
  hub_.own.commands.begin_slice(slice);
  while (auto next = hub_.own.commands.next()) wired_->dispatcher.handle_now(*next);
  bool more = hub_.registry.retell();
  more = hub_.requests.work(slice) || more;
  more = hub_.statics.go_on_applying(slice) || more;
  more = hub_.declarations.work() || more;
  hub_.quarantine.apply();
  more = hub_.placement.work(slice) || more;
  more = hub_.registry_sync.work(slice) || more;
  more = hub_.calls.work() || more;
  more = hub_.topics.work() || more;
  if (auto ids = hub_.registry.take_inserted(); !ids.empty()) {
    hub_.families.on_inserted(ids);
    hub_.statics.look_again(ids);
    hub_.ctx.hook(hook::RegistryInserted{std::move(ids)});
  }
  if (auto ids = hub_.registry.take_removed(); !ids.empty()) {
    hub_.families.on_removed(ids);
    hub_.statics.look_again(ids);
    hub_.ctx.hook(hook::RegistryRemoved{std::move(ids)});
  }
  hub_.own.stall_guard.check();
  more = check_settled(hub_, slice) || more;
  more = take_census(hub_) || more;
  hub_.own.departure.check();
  more = hub_.registry_sync.saver().work(slice) || more;
  return more || hub_.own.commands.has_ready();
}

Time HubCore::next_deadline() const {
  if (kept_house() || !control_deadline_) control_deadline_ = control_deadline(hub_);
  return std::min({*control_deadline_, hub_.links.next_deadline(), hub_.calls.open_calls().next_deadline(),
                   hub_.ctx.housekeeping.next_deadline()});
}

bool HubCore::kept_house() const { return hub_.ctx.housekeeping.is_active(); }
bool HubCore::takes_commands() const { return !hub_.calls.broadcasts().holds_commands(); }

void HubCore::flush(Time now, Effects& fx) {
  begin(now, fx);
  hub_.topics.flush();
  hub_.ctx.shares.renew();
  if (!kept_house()) return hub_.links.flush();
  control_deadline_.reset();
  hub_.placement.flush();
  hub_.handover.flush();
  hub_.followers.flush();
  hub_.registry_sync.flush_specs();
  hub_.own.announcer.flush();
  hub_.publications.flush();
  hub_.registry_sync.flush_acks();
  hub_.links.flush();
}

std::vector<RegistryChange> HubCore::take_registry_changes() {
  return hub_.registry.take_changes([&](NodeId node) { return hub_.membership.is_up(node); });
}

std::optional<ClusterSnapshot> HubCore::take_cluster_change() {
  if (!hub_.own.settlement.take_cluster_change(hub_.own.announcer.spec_digest())) return std::nullopt;
  return make_snapshot(hub_);
}

std::optional<RegistryUpdate> HubCore::take_registry_update(bool is_last) {
  return is_last ? hub_.registry_sync.saver().take_last_update() : hub_.registry_sync.saver().take_update();
}

DirectCalls& HubCore::direct_calls() { return hub_.calls.open_calls().direct(); }
EventBudget* HubCore::event_budget() { return &hub_.own.commands.event_budget(); }
const PublishGate* HubCore::publish_gate() { return &hub_.topics.sender().gate(); }
Time HubCore::direct_deadline() const { return hub_.calls.open_calls().direct_deadline(); }
std::vector<CallAnswer> HubCore::abandon_calls() { return hub_.calls.open_calls().abandon_all(); }

Time HubCore::expire_calls(Time now, Effects& fx) {
  hub_.ctx.fx = &fx;
  hub_.ctx.now = now;
  hub_.calls.open_calls().expire({});
  return hub_.calls.open_calls().next_timeout();
}

void HubCore::end_adopted_call(ReplyRef call, Result<Bytes>&& result, Effects& fx) {
  hub_.ctx.fx = &fx;
  if (const CallToken token(call.token); call.origin == self() && token.is_direct())
    hub_.calls.open_calls().complete(token, std::move(result));
}

void HubCore::step_at_end(Event&& event, Effects& fx) {
  hub_.ctx.fx = &fx;
  hub_.topics.stop_pacing();
  wired_->dispatcher.handle(std::move(event));
}

void HubCore::end_events(Effects& fx) {
  hub_.ctx.fx = &fx;
  hub_.topics.stop_pacing();
  hub_.own.commands.end_events(!hub_.membership.up_peers().empty());
}

HubStats HubCore::stats() const { return hub_.ctx.stats; }

const Meters& HubCore::meters() {
  measure(hub_);
  return hub_.ctx.meters;
}

Time HubCore::turns_until() const { return hub_.quorum.turns_until(); }
NodeId HubCore::self() const { return hub_.ctx.self(); }
void HubCore::set_tap(TapSink* tap) { hub_.ctx.tap = tap; }

}  // namespace processhub::protocol
