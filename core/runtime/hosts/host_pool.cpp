#include "core/runtime/hosts/host_pool.hpp"

#include <algorithm>
#include <system_error>

#include "core/base/check.hpp"
#include "core/runtime/hosts/hosted_types.hpp"
#include "core/worker/worker_turn.hpp"

namespace processhub::runtime {

const WorkerClass* HostPool::proxy_of(const WorkerClass& real) {
  if (real.needs_host) return &real;
  const auto [at, is_new] = proxies_.try_emplace(real.type);
  if (is_new) at->second = proxy_class(real);
  return &at->second;
}

bool HostPool::schedule(const CellPtr& cell, const Runner& runner) {
  auto& engine = cell->engine();
  auto& setup = cell->setup();
  if (!setup.has_thread.load(std::memory_order_acquire)) {
    auto place = seat(*cell);
    auto shard = engine.table().lock(cell->serial());
    if (engine.closing() || cell->gone()) return true;
    if (!setup.executor_data && cell->stopping) return false;
    if (!setup.executor_data && !place) {
      shard.unlock();
      return WorkerTurn(engine, cell, &runner).fail_start(place.error().message), true;
    }
    if (!setup.executor_data) setup.executor_data = std::move(*place);
    setup.has_thread.store(true, std::memory_order_release);
  }
  setup.executor_data->schedule(cell);
  return true;
}

Result<std::unique_ptr<HostSeat>> HostPool::seat(const WorkerCell& cell) {
  const auto& type = *cell.worker_class();
  const LockGuard lock(mutex_);
  for (const auto& key : {Key{type.type, cell.id()}, Key{type.type, {}}})
    if (const auto found = hosts_.find(key); found != hosts_.end())
      return std::make_unique<HostSeat>(found->second);
  const auto command = system_->command(config_, type.needs_host);
  if (!command) return command.error();
  auto host = add({type.type, {}}, cell.engine(), *command);
  if (!host) return host.error();
  return std::make_unique<HostSeat>(std::move(*host));
}

bool HostPool::isolate(const Key& key, WorkerEngine& engine, const HostCommand& command) {
  const LockGuard lock(mutex_);
  return hosts_.contains(key) || add(key, engine, command).ok();
}

/// The hosts of single children take at most half of the places, so that a bug which many children share
/// leaves room for the types.
bool HostPool::make_room(bool for_child) {
  const auto is_of_child = [](const auto& host) { return !host.first.second.empty(); };
  const auto of_children = static_cast<std::uint32_t>(std::ranges::count_if(hosts_, is_of_child));
  const bool lacks_child_place = for_child && of_children >= config_.max_hosts / 2;
  if (hosts_.size() < config_.max_hosts && !lacks_child_place) return true;
  const auto unused = std::ranges::find_if(hosts_, [&](const auto& host) {
    return host.second->seats == 0 && (!lacks_child_place || is_of_child(host));
  });
  if (unused == hosts_.end()) return false;
  unused->second->close();
  hosts_.erase(unused);
  return true;
}

Result<std::shared_ptr<Host>> HostPool::add(const Key& key, WorkerEngine& engine,
                                            const HostCommand& command) try {
  if (is_closed_) return {ErrorCode::stopped, "the hub stopped"};
  if (!make_room(!key.second.empty()))
    return {ErrorCode::overloaded,
            "this node has " + std::to_string(config_.max_hosts) + " hosts in use (max_hosts)"};
  PH_CHECK(hosts_.size() < config_.max_hosts);
  PH_CHECK_COSTLY(!hosts_.contains(key));
  auto isolate_child = [this, &engine, command, type = key.first](const std::string& id) {
    return isolate({type, id}, engine, command);
  };
  auto host =
      std::make_shared<Host>(Host::Setup{*system_, engine, config_, command, key.first, key.second,
                                         std::move(isolate_child), [this, key] { retire(key); }, deaths_});
  // The engine owns this pool.
  system_->start_thread([host, owner = engine.shared_from_this()] { host->run(); });
  return hosts_[key] = host;
} catch (const std::system_error& e) {
  return {ErrorCode::system, std::string("no thread for a host: ") + e.what()};
}

void HostPool::retire(const Key& key) {
  const LockGuard lock(mutex_);
  const auto found = hosts_.find(key);
  if (found == hosts_.end() || found->second->seats != 0) return;
  found->second->close();
  hosts_.erase(found);
}

void HostPool::close() {
  const LockGuard lock(mutex_);
  is_closed_ = true;
  for (const auto& [key, host] : std::exchange(hosts_, {})) host->close();
}

std::vector<HostInfo> HostPool::list() const {
  UniqueLock lock(mutex_);
  const auto hosts = hosts_;
  lock.unlock();
  std::vector<HostInfo> all;
  all.reserve(hosts.size());
  for (const auto& [key, host] : hosts)
    if (auto info = host->info(); info.pid != 0 || info.workers != 0 || info.restarts != 0)
      all.push_back(std::move(info));
  return all;
}

}  // namespace processhub::runtime
