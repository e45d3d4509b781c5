// What hubs need before they start, from the plugins that the configuration names.
#pragma once

#include "core/config/draft.hpp"
#include "processhub/config.hpp"
#include "processhub/hooks.hpp"
#include "processhub/result.hpp"
#include "processhub/strategy_catalog.hpp"
#include "processhub/worker.hpp"

namespace processhub::hubd {

struct Loaded {
  WorkerTypes types{};
  StrategyCatalog strategies{};
  HookFunctions hooks{};
};

Result<Loaded> load_plugins(const NodeConfig& config);
/// Loads the plugins, and checks what only the whole program can.
Result<Loaded> prepare(const NodeConfig& config, const config::Places& places);

/// Begins with the line that is wrong; where there is none, with the hub.
Error of_hub(const HubConfig& hub, const config::Places& places, const Error& error);
Error of_node(const config::Places& places, const Error& error);

}  // namespace processhub::hubd
