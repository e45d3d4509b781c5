#include "core/protocol/hub/hub_core.hpp"

#include "core/protocol/hub/parts.hpp"

namespace processhub::protocol {

HubCore::HubCore(Identity identity, HubConfig config, StrategySet strategies)
    : parts_(std::make_unique<Parts>(std::move(identity), std::move(config), std::move(strategies))) {}

HubCore::~HubCore() = default;

void HubCore::start(Time now, Effects& fx) {
  parts_->begin(now, fx);
  parts_->start();
}

void HubCore::step(Time now, Event&& event, Effects& fx) {
  parts_->begin(now, fx);
  parts_->handle(std::move(event));
}

bool HubCore::run(Time now, Effects& fx, std::size_t slice) {
  parts_->begin(now, fx);
  return parts_->run(slice);
}

void HubCore::flush(Time now, Effects& fx) {
  parts_->begin(now, fx);
  parts_->flush();
}

Time HubCore::next_deadline() const { return parts_->next_deadline(); }

std::vector<RegistryChange> HubCore::take_registry_changes() {
  auto& p = *parts_;
  return p.registry.take_changes([&](NodeId node) { return p.membership.is_up(node); });
}

std::optional<ClusterSnapshot> HubCore::take_cluster_change() {
  if (!parts_->own.settlement.take_cluster_change(parts_->spec_digest())) return std::nullopt;
  return parts_->snapshot();
}

HubStats HubCore::stats() const { return parts_->ctx.stats; }

const Meters& HubCore::meters() {
  parts_->measure();
  return parts_->ctx.meters;
}

Time HubCore::turns_until() const { return parts_->quorum.turns_until(); }

NodeId HubCore::self() const { return parts_->ctx.self(); }

void HubCore::set_tap(TapSink* tap) { parts_->ctx.tap = tap; }

}  // namespace processhub::protocol
