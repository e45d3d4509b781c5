// SimHostProcess: the process of a host in the simulator. It runs the library's host loop on a SimThread,
// behind two SimPipes, and injects the faults of HostFaults. To the node it is a HostProcess, and to the host
// loop a HostPlatform.
//
// A thread cannot be killed. So a death closes the pipes and freezes the recorded progress, and the host loop
// then unwinds without any effect outside the process.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>

#include "core/runtime/host_side/host_loop.hpp"
#include "core/runtime/hosts/host_system.hpp"
#include "core/worker/cell_context.hpp"
#include "transport/sim/hosts/sim_pipe.hpp"
#include "transport/sim/machine/sim_faults.hpp"

namespace processhub::sim {

/// Receives what really happens in one process, so that checkers can judge what the node concludes.
class HostObserver {
 public:
  virtual ~HostObserver() = default;
  /// The node sends a frame in a turn of `worker`, possibly to a process that has died.
  virtual void on_frame(const runtime::CellContext& worker, runtime::host::Frame frame) = 0;
  virtual void on_step_begun(std::uint64_t step) = 0;
  /// `culprit`: the object whose code has caused the death; 0: none.
  virtual void on_death(std::uint64_t culprit) = 0;
};

/// What the hosts of one node share.
struct HostMachine {
  const Scheduler& scheduler;
  ProcessTasks& tasks;  ///< the node's, so its hosts are paused with it
  Rng& rng;
  const WorkerFaults& faults;
  std::function<std::unique_ptr<HostObserver>()> make_observer{};
  std::string node{};  ///< its name
  WorkerTypes types{};
  int last_pid = 0;
  std::uint64_t frames = 0;  ///< sent so far, in both directions
};

class SimHostProcess final : public runtime::HostProcess, private runtime::HostPlatform {
 public:
  /// On the SimThread of a Host.
  explicit SimHostProcess(HostMachine& machine);
  ~SimHostProcess() override { end({}); }

  /// The process whose main thread is calling; null on any other thread.
  static const SimHostProcess* current();
  /// The serial of the worker whose step the process runs.
  std::uint64_t serial() const { return serial_; }
  bool is_readable() const { return to_node_.is_readable(); }

  int pid() const override { return pid_; }
  runtime::host::ByteStream& socket() override { return node_end_; }
  void close_socket() override { to_host_.close(); }
  bool has_ended() const override { return to_node_.is_closed(); }
  bool has_crashed() const override { return remains_.progress.blamed != 0; }
  void abort() override;
  Remains end(std::chrono::milliseconds patience) override;

 private:
  class SocketEnd final : public runtime::host::ByteStream {
   public:
    SocketEnd(SimHostProcess& process, bool is_of_node) : process_(process), is_of_node_(is_of_node) {}
    std::optional<std::size_t> receive(std::span<char> into) override;
    bool send(std::string_view& bytes) override;

   private:
    SimHostProcess& process_;
    const bool is_of_node_;
  };

  // -- HostPlatform
  SteadyTime steady_now() const override { return SteadyTime(machine_.scheduler.now()); }
  std::chrono::system_clock::time_point wall_now() const override {
    return std::chrono::system_clock::time_point(machine_.scheduler.now());
  }
  void begin_step(std::uint64_t step) override;
  std::uint64_t exchange_blamed(std::uint64_t object) override;
  void open_blocking_pool(std::uint32_t /*threads*/) override {}
  bool run_blocking(std::function<void()> work) override;

  void run_main();
  void after(Duration delay, std::function<void()> task);
  void send_to_host(std::string_view frame);
  void transmit(SimPipe& pipe, std::string_view frame);
  void disturb_step();
  void crash(const std::string& signal, std::uint64_t culprit);
  void kill();
  void die(std::string cause, std::uint64_t culprit);

  HostMachine& machine_;
  const int pid_ = ++machine_.last_pid;
  const std::shared_ptr<HostObserver> observer_ = machine_.make_observer();
  SimThread main_;
  SimPipe to_host_{main_, machine_.rng};
  SimPipe to_node_{SimThread::current(), machine_.rng};
  SocketEnd node_end_{*this, true};
  SocketEnd host_end_{*this, false};
  runtime::NodeConnection connection_{host_end_};
  Remains remains_{};
  std::uint64_t serial_ = 0;
  std::uint64_t main_object_ = 0;                              ///< whose code the main thread runs; 0: none
  std::uint64_t culprit_ = 0;                                  ///< has sent garbage, or hangs; 0: none
  std::map<std::uint64_t, std::function<void()>> blocking_{};  ///< work that has not run, by number
  std::uint64_t last_blocking_ = 0;
};

}  // namespace processhub::sim
