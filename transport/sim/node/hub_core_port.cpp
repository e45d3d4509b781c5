#include <algorithm>
#include <stdexcept>

#include "core/protocol/hub/parts.hpp"
#include "strategies/builtin.hpp"
#include "transport/sim/node/core_port.hpp"

namespace processhub::sim {
namespace {

class HubCorePort : public CorePort {
 public:
  HubCorePort(const protocol::Identity& identity, const HubConfig& config, StrategySet strategies)
      : core_(identity, config, std::move(strategies)) {}

  protocol::Core& core() override { return core_; }
  CoreView view() const override {
    const auto& membership = core_.parts().membership;
    CoreView view{membership.up_peers(), membership.agreed(), core_.parts().quorum.counted(),
                  core_.parts().placement.moves(), core_.parts().durables.erasures().any()};
    view.members.insert(std::lower_bound(view.members.begin(), view.members.end(), core_.self()),
                        core_.self());
    return view;
  }

 private:
  protocol::HubCore core_;
};

}  // namespace

CoreFactory hub_core_factory(const StrategyCatalog& strategies, protocol::OfferedTypes types) {
  auto catalog = builtin_strategies();
  catalog.add(strategies);
  return [catalog = std::move(catalog), types = std::move(types)](
             protocol::Identity identity, const HubConfig& config) -> std::unique_ptr<CorePort> {
    auto built = catalog.build(config);
    if (!built) throw std::invalid_argument(built.error().message);
    if (types) identity.types = types;
    identity.make_strategies = [catalog](const HubConfig& other) { return catalog.build(other); };
    return std::make_unique<HubCorePort>(identity, config, std::move(*built));
  };
}

}  // namespace processhub::sim
