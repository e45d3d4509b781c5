// Hub::start: the one place that puts core, the built-in strategies and ZeroMQ together.
#include <utility>

#include "core/api/entity_declarations.hpp"
#include "core/api/subscriptions.hpp"
#include "core/runtime/hub_parts.hpp"
#include "core/runtime/operate/logging.hpp"
#include "core/runtime/operate/signals.hpp"
#include "processhub/client.hpp"
#include "processhub/hub.hpp"
#include "processhub/strategy_catalog.hpp"
#include "strategies/builtin.hpp"
#include "transport/assembly/hub_check.hpp"
#include "transport/assembly/open_registry_file.hpp"
#include "transport/assembly/open_store.hpp"
#include "transport/gateway/gateway.hpp"
#include "transport/otlp/exporter.hpp"
#include "transport/zmq/security/curve_settings.hpp"
#include "transport/zmq/zmq_transport.hpp"

namespace processhub {

namespace {

/// What it has to say comes between the log lines of the hub.
Result<std::shared_ptr<store::Store>> open_store(const HubConfig& config,
                                                 runtime::HubParts::ReportStore report) {
  return store::open_store(config.store, config.hub_id, std::move(report));
}

Result<std::vector<NodeInfo>> nodes_behind(const HubConfig& config, const std::string& endpoint,
                                           std::chrono::milliseconds timeout) {
  ClientConfig as_client{.nodes = {endpoint}, .security = config.security, .connect_timeout = timeout};
  as_client.one_node = true;
  auto client = Client::connect(std::move(as_client));
  if (!client) return client.error();
  return client->nodes(false, timeout).get();
}

}  // namespace

Result<Hub> Hub::start(HubConfig config, WorkerTypes types) {
  return start(std::move(config), std::move(types), StrategyCatalog());
}

Result<Hub> Hub::start(HubConfig config, WorkerTypes types, StrategyCatalog strategies, HookFunctions hooks) {
  auto catalog = builtin_strategies();
  catalog.add(strategies);
  runtime::HubParts parts;
  parts.types = std::move(types);
  parts.hook_functions = std::move(hooks);
  parts.make_strategies = [catalog = std::move(catalog)](const HubConfig& c) { return catalog.build(c); };
  parts.make_transport = make_zmq_transport;
  parts.open_store = open_store;
  parts.open_crash_file = [](const HubConfig& c, runtime::HubParts::ReportStore report) {
    return store::open_crash_file(c.crash_file, c.hub_id, std::move(report));
  };
  parts.open_registry_file = runtime::open_registry_file;
  parts.nodes_behind = nodes_behind;
  parts.make_gateway = gateway::make_gateway;
  parts.make_span_sink = otlp::make_exporter;
  for (const auto& warning : otlp::apply_environment(config)) {
    const runtime::SignalsBlocked for_the_log_thread;
    runtime::Logger(config.hub_id, config.name, config.log_level).warn(LogPart::hub, warning);
  }
  return runtime::start_hub(std::move(config), std::move(parts));
}

Result<void> check_hub(const HubConfig& config, const WorkerTypes& types, const StrategyCatalog& strategies,
                       const HookFunctions& hooks) {
  if (auto valid = config.validate(); !valid) return valid;
  if (!types.error().empty()) return {ErrorCode::invalid, types.error()};
  if (auto good = check_subscription_receivers(types, config); !good) return good;
  if (auto made = hooks.make(config); !made) return made.error();
  auto catalog = builtin_strategies();
  if (auto built = catalog.add(strategies).build(config); !built) return built.error();
  if (auto keys = zmq_detail::load_curve_settings(config.security); !keys) return keys.error();
  if (auto usable = config.otlp_endpoint.empty() ? Result<void>() : otlp::check_exporter(); !usable)
    return usable;
  return config.gateway.empty() ? Result<void>() : gateway::check_gateway(config);
}

}  // namespace processhub
