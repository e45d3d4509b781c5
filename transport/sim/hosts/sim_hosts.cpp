#include "transport/sim/hosts/sim_hosts.hpp"

#include <array>
#include <utility>

namespace processhub::sim {

namespace {

constexpr std::uint32_t kPoolThreads = 2;

class SimHostPoller final : public runtime::HostPoller {
 public:
  explicit SimHostPoller(Rng& rng) : rng_(rng) {}

  void wake() override {
    is_woken_ = true;
    if (waiter_ != nullptr) waiter_->notify(rng_.between(Duration(0), Duration(50)));
  }
  Events wait(runtime::HostProcess* process, std::optional<std::chrono::milliseconds> timeout) override {
    const auto* host = static_cast<SimHostProcess*>(process);
    const auto is_readable = [host] { return host != nullptr && host->is_readable(); };
    waiter_ = &SimThread::current();
    const bool is_ready =
        waiter_->wait(timeout ? Duration(*timeout) : kNever, [&] { return is_woken_ || is_readable(); });
    waiter_ = nullptr;
    is_woken_ = false;
    return {!is_ready, is_readable(), host != nullptr && host->has_ended()};
  }

 private:
  Rng& rng_;
  SimThread* waiter_ = nullptr;
  bool is_woken_ = false;
};

class SimHostSystem final : public runtime::HostSystem {
 public:
  SimHostSystem(HostMachine& machine, std::list<SimThread>& threads) : machine_(machine), threads_(threads) {}

  SteadyTime now() const override { return SteadyTime(machine_.scheduler.now()); }
  Result<runtime::HostCommand> command(const HubConfig& /*config*/, bool /*is_foreign*/) const override {
    return runtime::HostCommand{};
  }
  std::uint64_t resident_memory(int /*pid*/) const override { return 0; }
  std::unique_ptr<runtime::HostProcess> start_process(const runtime::HostCommand& /*command*/,
                                                      std::uint64_t /*memory*/) override {
    return std::make_unique<SimHostProcess>(machine_);
  }
  void start_thread(std::function<void()> body) override {
    threads_.remove_if([](const SimThread& thread) { return thread.has_returned(); });
    threads_.emplace_back(machine_.tasks, Duration(0), std::move(body));
  }
  std::unique_ptr<runtime::HostPoller> make_poller() override {
    return std::make_unique<SimHostPoller>(machine_.rng);
  }

 private:
  HostMachine& machine_;
  std::list<SimThread>& threads_;
};

}  // namespace

SimHosts::SimHosts(const HubConfig& config, HostMachine machine)
    : machine_(std::move(machine)),
      pool_(config, kPoolThreads, std::make_unique<SimHostSystem>(machine_, threads_)) {}

const WorkerClass* SimHosts::proxy_of(const WorkerClass& real, runtime::WorkerEngine& engine) {
  if (!machine_.types.find(real.type)) {
    machine_.types.add(real);
    pool_.keep_hosts(engine, std::array{&real}, nullptr);
  }
  return pool_.proxy_of(real);
}

void SimHosts::kill() {
  pool_.close();
  for (auto& thread : threads_) thread.finish();
}

}  // namespace processhub::sim
