// The metrics of a hub, made from what its loop, its core and its workers count. To add one: a line in
// hub_metrics.cpp.
#pragma once

#include <cstddef>
#include <optional>

#include "core/api/span.hpp"
#include "core/runtime/hooks/hook_queue.hpp"
#include "core/runtime/operate/gateway.hpp"
#include "core/runtime/operate/process_use.hpp"
#include "core/runtime/operate/thread_times.hpp"
#include "core/runtime/views/cluster_view.hpp"
#include "core/store/store.hpp"
#include "core/worker/figures/message_figures.hpp"
#include "core/worker/worker_counters.hpp"
#include "processhub/config.hpp"
#include "processhub/metrics.hpp"

namespace processhub::runtime {

struct MetricSources {
  const protocol::ClusterSnapshot& cluster;
  HubStats stats{};
  LoopMeters meters{};
  WorkerCounts workers{};
  WorkerLoad load{};
  std::size_t commands_waiting = 0;
  const HubConfig& config;
  std::optional<store::StoreLoad> store{};  ///< nothing: there is none
  std::vector<MessageTotals> messages{};
  GatewayLoad gateway{};
  SpanCounts spans{};
  ThreadUses threads{};
  std::vector<TypeTotals> types{};
  HookQueue::TopicLoad program_topics{};
  ProcessUse process{};
};

/// Without node and hub.
Metrics make_metrics(const MetricSources& from);

}  // namespace processhub::runtime
