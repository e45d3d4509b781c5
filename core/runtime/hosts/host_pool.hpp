// HostPool: the hosts of one node. It decides which host a worker belongs to, and reports to the core which
// types have no working host. Any thread, unless marked.
#pragma once

#include <array>
#include <atomic>
#include <condition_variable>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "core/api/host_counts.hpp"
#include "core/base/mutex.hpp"
#include "core/base/recent_map.hpp"
#include "core/runtime/hosts/host_room.hpp"
#include "core/runtime/hosts/host_seat.hpp"

namespace processhub::runtime {

class HostPool final : private HostOwner {
 public:
  /// `pool_threads`: of the node; an isolated type gets as many hosts.
  HostPool(HubConfig config, std::uint32_t pool_threads, std::unique_ptr<HostSystem> system);

  /// Starts the hosts that run also without workers: those of host_command, and of the types that
  /// hosts_per_type names. `first`: null, or a process of host_command that has sent its hello.
  void keep_hosts(WorkerEngine& engine, std::span<const WorkerClass* const> types,
                  std::unique_ptr<HostConnection> first);
  /// Blocks until each of them is ready, or has failed to start. False: `patience` has passed.
  bool await_kept_hosts(std::chrono::milliseconds patience);

  /// The class that stands in for `real` in this node. Loop thread.
  const WorkerClass* proxy_of(const WorkerClass& real);
  /// Queues the turn of a hosted worker at its host, which the first call chooses. False: the worker stops
  /// before it has a host, and the caller runs that turn.
  bool schedule(const CellPtr& cell, const Runner& runner);
  void close();

  std::vector<HostInfo> list() const;
  std::uint64_t deaths() const { return deaths_; }

 private:
  using HostPtr = std::shared_ptr<Host>;
  using Key =
      std::tuple<std::string, std::string, std::uint32_t>;  ///< as in Host::Setup: type, child, number
  using FileVersions = std::map<std::string, std::set<std::string>>;

  // -- HostOwner
  void on_state_changed(const Host& host) override;
  void on_unused(const Host& host) override;
  void on_death() override { ++deaths_; }
  std::string find_replaced(const Host& host, const std::vector<host::CodeFile>& files) override;
  bool move_to_ready_host(const Host& from, const CellPtr& cell) override;
  bool isolate(const Host& from, const std::string& child) override;
  std::uint32_t count_death_of(const std::string& child) override;

  Result<std::unique_ptr<HostSeat>> seat(const WorkerCell& cell);
  Result<HostPtr> choose_shared(const WorkerCell& cell, std::uint32_t most) PH_REQUIRES(mutex_);
  std::vector<HostPtr> shared_hosts(const std::string& type) const PH_REQUIRES(mutex_);
  bool is_kept(const std::string& type, bool is_foreign, std::uint32_t number) const;
  Result<HostPtr> add(const Key& key, HostPurpose purpose, WorkerEngine& engine, bool is_foreign,
                      std::unique_ptr<HostConnection> started = nullptr) PH_REQUIRES(mutex_);
  bool make_room(HostPurpose purpose) PH_REQUIRES(mutex_);
  HostCensus census() const PH_REQUIRES(mutex_);
  const FileVersions& remember_versions(bool is_foreign, const std::vector<host::CodeFile>& files)
      PH_REQUIRES(mutex_);
  void report_readiness(const Host::Setup& changed) PH_REQUIRES(mutex_);

  const HubConfig config_;
  const HostCounts counts_;
  const std::uint32_t pool_threads_;
  const std::unique_ptr<HostSystem> system_;
  std::map<std::string, WorkerClass> proxies_{};  ///< by type; loop thread
  std::atomic<std::uint64_t> deaths_{0};
  mutable Mutex mutex_{};
  std::condition_variable state_changed_{};
  std::map<Key, HostPtr> hosts_ PH_GUARDED_BY(mutex_){};
  std::set<std::string> unready_ PH_GUARDED_BY(mutex_){};  ///< the types that the core was notified of
  /// What the node has started with: its own files, and those of the first host of host_command.
  std::array<std::optional<FileVersions>, 2> first_versions_ PH_GUARDED_BY(mutex_){};
  RecentMap<std::string, std::uint32_t> deaths_of_child_ PH_GUARDED_BY(mutex_){std::chrono::minutes(10)};
  bool is_closed_ PH_GUARDED_BY(mutex_) = false;
};

}  // namespace processhub::runtime
