#include "tools/hubd/preparation.hpp"

#include <algorithm>
#include <filesystem>

#include "core/base/text/strings.hpp"
#include "core/config/plugin_options.hpp"
#include "core/runtime/hosts/os/host_command.hpp"
#include "core/runtime/operate/plugin_loader.hpp"
#include "processhub/plugin.hpp"
#include "tools/hubd/host_mode.hpp"

namespace processhub::hubd {

Result<Loaded> load_plugins(const NodeConfig& config) {
  Loaded loaded;
  for (const auto& path : config.plugins) {
    PluginRegistry registry{loaded.types, loaded.strategies, loaded.hooks,
                            config::options_of_plugin(config, path)};
    auto ok = runtime::load_plugin(path, registry);
    if (ok) continue;
    std::error_code error;
    if (path.starts_with('/') || std::filesystem::exists(path, error)) return ok.error();
    return {ok.error().code, ok.error().message + " (a relative path starts at the working directory, " +
                                 std::filesystem::current_path(error).string() + ")"};
  }
  return loaded;
}

namespace {

/// What only the whole program can check, before anything starts.
Result<void> check(const HubConfig& hub, WorkerTypes types) {
  if (hub.listen.empty()) {
    return {
        ErrorCode::invalid,
        "listen is not set: no node or client could reach this hub (tcp://127.0.0.1:0 picks a free port)"};
  }
  const auto is_unknown = [&](const ChildSpec& child) { return !types.find(child.type); };
  if (std::ranges::any_of(hub.static_children, is_unknown))
    if (auto added = runtime::add_types_of_host_command(types, hub); !added) return added;
  for (const auto& child : hub.static_children) {
    if (types.find(child.type)) continue;
    return {ErrorCode::invalid,
            "child '" + child.id + "': there is no worker type '" + child.type + "'; there are: " +
                listed(
                    types.names(), [](const auto& name) { return name; }, "none (no plugin is loaded)")};
  }
  return {};
}

}  // namespace

Error of_hub(const HubConfig& hub, const config::Places& places, const Error& error) {
  const auto place = places.of(hub.hub_id, error.message);
  return {error.code, (place.empty() ? "hub '" + hub.hub_id + "': " : place) + error.message};
}

Error of_node(const config::Places& places, const Error& error) {
  return {error.code, places.of_node(error.message) + error.message};
}

Result<Loaded> prepare(const NodeConfig& config, const config::Places& places) {
  auto loaded = load_plugins(config);
  if (!loaded) return of_node(places, loaded.error());
  allow_hosts_with_plugins_of(config);
  for (const auto& hub : config.hubs) {
    if (auto ok = check(hub, loaded->types); !ok) return of_hub(hub, places, ok.error());
  }
  return loaded;
}

}  // namespace processhub::hubd
