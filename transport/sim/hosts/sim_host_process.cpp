#include "transport/sim/hosts/sim_host_process.hpp"

#include <algorithm>
#include <utility>

#include "core/worker/running_code.hpp"

namespace processhub::sim {

namespace {

constinit thread_local const SimHostProcess* current_host_process = nullptr;

void send_garbage(runtime::NodeConnection& node, Rng& rng) {
  switch (rng.below(4)) {
    case 0:
      return node.write("nonsense");
    case 1:
      return node.write("wake", 0U);
    case 2:
      return node.write("reply", std::string_view("no number"));
    default:
      return node.write("table_write");
  }
}

}  // namespace

SimHostProcess::SimHostProcess(HostMachine& machine)
    : machine_(machine),
      main_(machine.tasks, machine.rng.between(Duration(500), Duration(5'000)), [this] { run_main(); }) {}

const SimHostProcess* SimHostProcess::current() { return current_host_process; }

void SimHostProcess::run_main() {
  current_host_process = this;
  constexpr Duration kSlowStart{4'000'000};
  const auto& faults = machine_.faults.host;
  if (machine_.rng.chance(faults.slow_start))
    main_.wait(machine_.rng.between(Duration(0), kSlowStart), [this] { return has_ended(); });
  if (faults.failing_node == machine_.node || machine_.rng.chance(faults.start_failure))
    return die("exited with status 1", 0);
  runtime::run_host(machine_.types, connection_, *this, [this] {
    die("exited with status 0", 0);
    while (!blocking_.empty()) std::exchange(blocking_, {}).clear();  // a destructor may add work
  });
}

/// The task is dropped if the process has ended by then.
void SimHostProcess::after(Duration delay, std::function<void()> task) {
  machine_.tasks.after(delay, [this, exists = std::weak_ptr(observer_), task = std::move(task)] {
    if (!exists.expired() && !has_ended()) task();
  });
}

// -- the socket

std::optional<std::size_t> SimHostProcess::SocketEnd::receive(std::span<char> into) {
  return is_of_node_ ? process_.to_node_.read(into, kPollInterval) : process_.to_host_.read(into, kNever);
}

/// Both sides write whole frames.
bool SimHostProcess::SocketEnd::send(std::string_view& bytes) {
  while (!bytes.empty()) {
    const auto frame =
        bytes.substr(0, runtime::host::kLengthSize + protocol::load_le<std::uint32_t>(bytes.data()));
    bytes.remove_prefix(frame.size());
    is_of_node_ ? process_.send_to_host(frame) : process_.transmit(process_.to_node_, frame);
  }
  return !process_.has_ended();
}

void SimHostProcess::send_to_host(std::string_view frame) {
  const auto& worker = *runtime::running_code.turn;
  serial_ = worker.serial();
  observer_->on_frame(worker, runtime::host::Frame(frame.substr(runtime::host::kLengthSize)));
  transmit(to_host_, frame);
}

/// No random number depends on the size of a frame: its object numbers differ between two runs of a seed.
void SimHostProcess::transmit(SimPipe& pipe, std::string_view frame) {
  if (has_ended()) return;
  auto& rng = machine_.rng;
  const auto& faults = machine_.faults.host;
  const bool breaks = ++machine_.frames == faults.break_at || rng.chance(faults.pipe_break);
  if (breaks && rng.chance(0.5)) return kill();
  pipe.write(frame.substr(0, frame.size() / 2));
  if (breaks) return kill();
  pipe.write(frame.substr(frame.size() / 2));
  if (!rng.chance(faults.pipe_break)) return;
  after(rng.between(Duration(0), Duration(rng.chance(0.5) ? 300 : 300'000)), [this] { kill(); });
}

// -- user code

void SimHostProcess::begin_step(std::uint64_t step) {
  if (has_ended()) return;
  remains_.progress.step = step;
  observer_->on_step_begun(step);
}

/// The host calls this around each step and each blocking function, so their faults are injected here.
std::uint64_t SimHostProcess::exchange_blamed(std::uint64_t object) {
  if (current() == this) main_object_ = object;
  if (object == 0 || has_ended()) return 0;
  if (current() == this) disturb_step();
  if (machine_.rng.chance(machine_.faults.host.crash)) crash("SIGSEGV", object);
  return 0;
}

void SimHostProcess::disturb_step() {
  constexpr Duration kSlowStep{2'000};  // long enough for the host to skip the rest of a batch
  auto& rng = machine_.rng;
  const auto& faults = machine_.faults.host;
  const auto time = rng.chance(faults.hang) ? kNever
                    : rng.chance(0.1)       ? rng.between(Duration(0), kSlowStep)
                                            : Duration(0);
  main_.wait(time, [this] { return has_ended(); });
  if (!rng.chance(faults.garbage)) return;
  culprit_ = main_object_;
  send_garbage(connection_, rng);
}

/// The work runs on the scheduler's thread, at the end of the time that it seems to take.
bool SimHostProcess::run_blocking(std::function<void()> work) {
  const auto& faults = machine_.faults;
  blocking_.emplace(++last_blocking_, std::move(work));
  after(machine_.rng.between(faults.blocking_min, std::max(faults.blocking_min, faults.blocking_max)),
        [this, number = last_blocking_] { blocking_.extract(number).mapped()(); });
  return true;
}

// -- the end

/// Leaves what the signal handler of a real host leaves.
void SimHostProcess::crash(const std::string& signal, std::uint64_t culprit) {
  if (culprit == main_object_) connection_.flush_finished();
  if (has_ended()) return;
  remains_.progress.blamed = culprit != 0 ? culprit : runtime::host::Progress::kNobody;
  remains_.stack = signal + "\n#0 a simulated fault\n";
  die("died of " + signal, culprit);
}

/// The node knows which step hangs, even if the host is killed during its last frames.
void SimHostProcess::abort() {
  if (main_object_ != 0) culprit_ = main_object_;
  crash("SIGABRT", main_object_);
}

void SimHostProcess::kill() {
  remains_.from_outside = true;
  die("died of SIGKILL", culprit_);
}

void SimHostProcess::die(std::string cause, std::uint64_t culprit) {
  if (has_ended()) return;
  remains_.cause = std::move(cause);
  to_node_.close();
  to_host_.close();
  observer_->on_death(culprit);
}

SimHostProcess::Remains SimHostProcess::end(std::chrono::milliseconds patience) {
  if (patience.count() > 0) SimThread::current().wait(patience, [this] { return has_ended(); });
  die("was killed", culprit_);
  main_.finish();
  return remains_;
}

}  // namespace processhub::sim
