// SimHosts: the hosts of one simulated node. It runs the library's HostPool on a HostSystem of SimThreads and
// SimHostProcesses. The node's SimExecutor uses it.
#pragma once

#include <list>

#include "core/runtime/hosts/host_pool.hpp"
#include "transport/sim/hosts/sim_host_process.hpp"

namespace processhub::sim {

class SimHosts {
 public:
  SimHosts(const HubConfig& config, HostMachine machine);

  /// Registers `real` in the hosts, starts those that are kept for it, and returns the class of its proxies.
  const WorkerClass* proxy_of(const WorkerClass& real, runtime::WorkerEngine& engine);
  runtime::HostPool& pool() { return pool_; }
  /// Ends all threads and processes without passing virtual time. The engine must be closed.
  void kill();

 private:
  HostMachine machine_;
  std::list<SimThread> threads_{};
  runtime::HostPool pool_;
};

}  // namespace processhub::sim
