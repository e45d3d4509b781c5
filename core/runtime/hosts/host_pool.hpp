// HostPool: the hosts of one node: one for each type, and one for each child that has crashed its type's
// host. Any thread, unless marked.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/base/mutex.hpp"
#include "core/runtime/hosts/host.hpp"

namespace processhub::runtime {

/// The place of one worker in a host.
class HostSeat final : public ExecutorData {
 public:
  explicit HostSeat(std::shared_ptr<Host> host) : host_(std::move(host)) { ++host_->seats; }
  ~HostSeat() override { --host_->seats; }
  HostSeat(const HostSeat&) = delete;
  HostSeat& operator=(const HostSeat&) = delete;

  /// The cell must have a seat.
  static Host& host_of(const CellContext& cell) {
    return *static_cast<HostSeat&>(*cell.setup().executor_data).host_;
  }
  /// The caller must own the cell too, because the cell owns this object.
  void schedule(CellPtr cell) override { host_->schedule(std::move(cell)); }

 private:
  const std::shared_ptr<Host> host_;
};

class HostPool {
 public:
  HostPool(HubConfig config, std::unique_ptr<HostSystem> system)
      : config_(std::move(config)), system_(std::move(system)) {}

  /// The class that stands in for `real` in this node. Loop thread.
  const WorkerClass* proxy_of(const WorkerClass& real);
  /// Queues the turn of a hosted worker at its host, which the first call chooses. False: the worker stops
  /// before it has a host, and the caller runs that turn.
  bool schedule(const CellPtr& cell, const Runner& runner);
  void close();

  std::vector<HostInfo> list() const;
  std::uint64_t deaths() const { return deaths_; }

 private:
  using Key = std::pair<std::string, std::string>;  ///< a type, and a child or nothing

  Result<std::unique_ptr<HostSeat>> seat(const WorkerCell& cell);
  Result<std::shared_ptr<Host>> add(const Key& key, WorkerEngine& engine, const HostCommand& command)
      PH_REQUIRES(mutex_);
  bool make_room(bool for_child) PH_REQUIRES(mutex_);
  bool isolate(const Key& key, WorkerEngine& engine, const HostCommand& command);
  void retire(const Key& key);

  const HubConfig config_;
  const std::unique_ptr<HostSystem> system_;
  std::map<std::string, WorkerClass> proxies_{};  ///< by type; loop thread
  std::atomic<std::uint64_t> deaths_{0};
  mutable Mutex mutex_{};
  std::map<Key, std::shared_ptr<Host>> hosts_ PH_GUARDED_BY(mutex_){};
  bool is_closed_ PH_GUARDED_BY(mutex_) = false;
};

}  // namespace processhub::runtime
