// Core's form of Hub::start: it takes its parts, so that core knows neither the strategies nor ZeroMQ. They
// are factories, because promote() makes a second node of the same hub.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/api/span.hpp"
#include "core/runtime/operate/gateway.hpp"
#include "core/runtime/registry_file/registry_writer.hpp"
#include "core/store/store.hpp"
#include "processhub/config.hpp"
#include "processhub/hub.hpp"
#include "processhub/strategy_catalog.hpp"
#include "processhub/transport.hpp"
#include "processhub/worker.hpp"

namespace processhub::runtime {

struct HubParts {
  WorkerTypes types{};
  HookFunctions hook_functions{};
  std::function<Result<StrategySet>(const HubConfig&)> make_strategies{};
  /// Called only if `listen` is set. The transport is neither bound nor shared.
  std::function<Result<std::unique_ptr<Transport>>(const HubConfig&)> make_transport{};
  /// Told why the store does not answer, and nothing when it does again; on a thread of the store.
  using ReportStore = std::function<void(const std::string& trouble)>;
  /// Called only if `store` is set.
  std::function<Result<std::shared_ptr<store::Store>>(const HubConfig&, ReportStore)> open_store{};
  /// Called only if `crash_file` is set.
  std::function<Result<std::shared_ptr<store::Store>>(const HubConfig&, ReportStore)> open_crash_file{};
  /// Called only if `registry_file` is set.
  std::function<Result<RegistryFile>(const HubConfig&, RegistryWriter::Report)> open_registry_file{};
  /// The members of the cluster behind an address, asked as a client that has this hub's keys. Waits for the
  /// answer.
  std::function<Result<std::vector<NodeInfo>>(const HubConfig&, const std::string& endpoint,
                                              std::chrono::milliseconds timeout)>
      nodes_behind{};
  /// Called only if `gateway` is set. The hub has no node yet, and outlives the gateway.
  std::function<Result<std::unique_ptr<Gateway>>(Hub::Impl&, const HubConfig&)> make_gateway{};
  /// Called only if `otlp_endpoint` is set.
  std::function<Result<std::shared_ptr<SpanSink>>(const HubConfig&)> make_span_sink{};
};

/// Checks the config and the types, binds, and starts the threads. The hub joins its cluster in the
/// background.
PROCESSHUB_API Result<Hub> start_hub(HubConfig config, HubParts parts);

}  // namespace processhub::runtime
