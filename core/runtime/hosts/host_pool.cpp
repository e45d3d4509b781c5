#include "core/runtime/hosts/host_pool.hpp"

#include <algorithm>
#include <system_error>

#include "core/base/check.hpp"
#include "core/runtime/hosts/hosted_types.hpp"
#include "core/worker/worker_turn.hpp"

namespace processhub::runtime {

namespace {

/// Null if there is none. A host that one handler holds up comes last.
template <class Wanted>
std::shared_ptr<Host> least_used(const std::vector<std::shared_ptr<Host>>& hosts, Wanted wanted) {
  std::shared_ptr<Host> best;
  std::pair<bool, std::uint32_t> least;
  for (const auto& host : hosts)
    if (const std::pair use(host->is_held(), host->seats.load());
        wanted(host->state()) && (!best || use < least))
      best = host, least = use;
  return best;
}

bool is_timely(Host::State state) { return state < Host::State::slow; }
bool may_start(Host::State state) { return state != Host::State::failing; }

}  // namespace

HostPool::HostPool(HubConfig config, std::uint32_t pool_threads, std::unique_ptr<HostSystem> system)
    : config_(std::move(config)),
      counts_(HostCounts::parse(config_.hosts_per_type, config_.max_hosts).value()),
      pool_threads_(pool_threads),
      system_(std::move(system)) {}

bool HostPool::is_kept(const std::string& type, bool is_foreign, std::uint32_t number) const {
  return (is_foreign || counts_.by_type.contains(type)) && number < counts_.of(type);
}

/// Each type gets one host before any type gets another. Those that find no room start on demand.
void HostPool::keep_hosts(WorkerEngine& engine, std::span<const WorkerClass* const> types,
                          std::unique_ptr<HostConnection> first) {
  const LockGuard lock(mutex_);
  if (first) remember_versions(true, first->code_files());
  for (std::uint32_t number = 0; number < config_.max_hosts; ++number) {
    for (const auto* type : types) {
      const Key key{type->type, {}, number};
      if (!is_kept(type->type, type->needs_host, number) || hosts_.contains(key)) continue;
      const auto added = hosts_.size() < config_.max_hosts
                             ? add(key, HostPurpose::needed, engine, type->needs_host,
                                   type->needs_host ? std::exchange(first, nullptr) : nullptr)
                             : Error{ErrorCode::overloaded, "max_hosts is reached"};
      if (!added)
        engine.report(protocol::LogLevel::warn, "host " + std::to_string(number + 1) + " of type '" +
                                                    type->type +
                                                    "' is not started: " + added.error().message);
    }
  }
}

bool HostPool::await_kept_hosts(std::chrono::milliseconds patience) {
  const auto is_awaited = [](const auto& one) {
    return one.second->setup().is_kept && one.second->state() == Host::State::unstarted;
  };
  UniqueLock lock(mutex_);
  return state_changed_.wait_for(
      lock, patience, [&]() PH_REQUIRES(mutex_) { return std::ranges::none_of(hosts_, is_awaited); });
}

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

/// A worker of an isolated type keeps the concurrency that it had on threads, as far as there is room. The
/// successor of a worker that was given up does not wait behind it.
Result<std::unique_ptr<HostSeat>> HostPool::seat(const WorkerCell& cell) {
  const auto& type = *cell.worker_class();
  const auto& kind = *cell.spec_record().spec.kind;
  const bool is_isolated = !kind.hosted && !type.needs_host;
  const Key own{type.type, cell.id(), 0};
  const LockGuard lock(mutex_);
  const auto found = hosts_.find(own);
  if (found != hosts_.end() && may_start(found->second->state()) && !found->second->is_held_by(cell.id()))
    return std::make_unique<HostSeat>(found->second);
  const auto is_held = [&](const HostPtr& host) { return host->is_held_by(cell.id()); };
  const bool wants_own = (is_isolated && kind.executor == Executor::dedicated) ||
                         std::ranges::any_of(shared_hosts(type.type), is_held);
  if (found == hosts_.end() && wants_own)
    if (const auto host = add(own, HostPurpose::one_child, cell.engine(), type.needs_host))
      return std::make_unique<HostSeat>(*host);
  const auto host = choose_shared(cell, std::max(counts_.of(type.type), is_isolated ? pool_threads_ : 1));
  if (!host) return host.error();
  return std::make_unique<HostSeat>(*host);
}

Result<HostPool::HostPtr> HostPool::choose_shared(const WorkerCell& cell, std::uint32_t most) {
  const auto& type = *cell.worker_class();
  const auto hosts = shared_hosts(type.type);
  auto best = least_used(hosts, is_timely);
  if (!best) best = least_used(hosts, [](Host::State) { return true; });
  if (best && ((best->seats == 0 && !best->is_held()) || hosts.size() >= most)) return best;
  std::uint32_t number = 0;
  while (hosts_.contains({type.type, {}, number})) ++number;
  auto added = add({type.type, {}, number}, best ? HostPurpose::further : HostPurpose::needed, cell.engine(),
                   type.needs_host);
  if (!added && best) return best;
  return added;
}

std::vector<HostPool::HostPtr> HostPool::shared_hosts(const std::string& type) const {
  std::vector<HostPtr> found;
  for (const auto& [key, host] : hosts_)
    if (host->setup().type == type && host->setup().child.empty()) found.push_back(host);
  return found;
}

bool HostPool::move_to_ready_host(const Host& from, const CellPtr& cell) {
  const LockGuard lock(mutex_);
  const auto other = least_used(shared_hosts(from.setup().type),
                                [](Host::State state) { return state == Host::State::ready; });
  if (other) HostSeat::of(*cell).move_to(other);
  return other != nullptr;
}

bool HostPool::isolate(const Host& from, const std::string& child) {
  const auto& setup = from.setup();
  const Key key{setup.type, child, 0};
  const LockGuard lock(mutex_);
  if (const auto found = hosts_.find(key); found != hosts_.end()) return may_start(found->second->state());
  return add(key, HostPurpose::one_child, setup.engine, setup.is_foreign).ok();
}

std::uint32_t HostPool::count_death_of(const std::string& child) {
  const auto now = std::chrono::duration_cast<Time>(system_->now().time_since_epoch());
  const LockGuard lock(mutex_);
  while (now >= deaths_of_child_.next_deadline()) deaths_of_child_.expire(deaths_of_child_.next_deadline());
  return ++deaths_of_child_.use(child, now);
}

// -- adding and removing hosts

HostCensus HostPool::census() const {
  const auto is_of_child = [](const auto& one) { return !one.second->setup().child.empty(); };
  return {static_cast<std::uint32_t>(hosts_.size()),
          static_cast<std::uint32_t>(std::ranges::count_if(hosts_, is_of_child))};
}

/// Closes unused hosts. A kept one gives way only to a type that has no host, or to a child's own host.
bool HostPool::make_room(HostPurpose purpose) {
  while (!has_room(purpose, census(), config_.max_hosts)) {
    const bool needs_child_place = !has_room(purpose, {0, census().of_children}, config_.max_hosts);
    const auto find_unused = [&](bool may_be_kept) PH_REQUIRES(mutex_) {
      return std::ranges::find_if(hosts_, [&](const auto& one) {
        const auto& setup = one.second->setup();
        return one.second->seats == 0 && (may_be_kept || !setup.is_kept) &&
               (!needs_child_place || !setup.child.empty());
      });
    };
    auto unused = find_unused(false);
    if (unused == hosts_.end() && purpose != HostPurpose::further) unused = find_unused(true);
    if (unused == hosts_.end()) return false;
    const auto closed = std::move(hosts_.extract(unused).mapped());
    closed->close();
    report_readiness(closed->setup());
  }
  return true;
}

Result<HostPool::HostPtr> HostPool::add(const Key& key, HostPurpose purpose, WorkerEngine& engine,
                                        bool is_foreign, std::unique_ptr<HostConnection> started) try {
  if (is_closed_) return {ErrorCode::stopped, "the hub stopped"};
  auto command = system_->command(config_, is_foreign);
  if (!command) return command.error();
  if (!make_room(purpose))
    return {ErrorCode::overloaded,
            "this node has " + std::to_string(config_.max_hosts) + " hosts in use (max_hosts)"};
  PH_CHECK(hosts_.size() < config_.max_hosts);
  PH_CHECK_COSTLY(!hosts_.contains(key));
  const auto& [type, child, number] = key;
  const auto host = std::make_shared<Host>(
      Host::Setup{*system_, engine, config_, *this, std::move(*command), is_foreign, type, child, number,
                  child.empty() && is_kept(type, is_foreign, number)},
      std::move(started));
  // The engine owns this pool.
  system_->start_thread([host, owner = engine.shared_from_this()] { host->run(); });
  return hosts_[key] = host;
} catch (const std::system_error& e) {
  return {ErrorCode::system, std::string("cannot create a thread for a host: ") + e.what()};
}

void HostPool::on_unused(const Host& host) {
  const LockGuard lock(mutex_);
  const auto found = hosts_.find({host.setup().type, host.setup().child, host.setup().number});
  if (found == hosts_.end() || found->second.get() != &host || host.seats != 0) return;
  found->second->close();
  hosts_.erase(found);
}

// -- what the hosts report

void HostPool::on_state_changed(const Host& host) {
  const LockGuard lock(mutex_);
  state_changed_.notify_all();
  report_readiness(host.setup());
}

/// Only kept hosts count: a type whose hosts start on demand may also have children on threads. A slow
/// restart does not count: the child that has caused it would move too, and crash the hosts of the other
/// nodes. The lock keeps the reports in order.
void HostPool::report_readiness(const Host::Setup& changed) {
  if (is_closed_ || !is_kept(changed.type, changed.is_foreign, 0)) return;
  const auto hosts = shared_hosts(changed.type);
  const bool is_ready = hosts.empty() || least_used(hosts, may_start) != nullptr;
  if (is_ready ? unready_.erase(changed.type) != 0 : unready_.insert(changed.type).second)
    changed.engine.notify(protocol::event::HostReadiness{changed.type, is_ready});
}

/// Two files of one name, such as a library in two folders, are both remembered.
const HostPool::FileVersions& HostPool::remember_versions(bool is_foreign,
                                                          const std::vector<host::CodeFile>& files) {
  auto& first = first_versions_.at(is_foreign ? 1 : 0);
  if (first) return *first;
  first.emplace();
  for (const auto& file : is_foreign ? files : system_->code_files())
    (*first)[file.name].insert(file.version);
  return *first;
}

std::string HostPool::find_replaced(const Host& host, const std::vector<host::CodeFile>& files) {
  const LockGuard lock(mutex_);
  const auto& first = remember_versions(host.setup().is_foreign, files);
  for (const auto& file : files)
    if (const auto known = first.find(file.name);
        known != first.end() && !known->second.contains(file.version))
      return file.name;
  return {};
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
    if (auto info = host->info(); info.pid != 0 || info.workers != 0 || info.restarts != 0 || info.is_late)
      all.push_back(std::move(info));
  return all;
}

}  // namespace processhub::runtime
