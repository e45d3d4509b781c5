#include "tools/hub-bench/nodes/process.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <stdexcept>
#include <system_error>
#include <utility>

#include "tools/hub-bench/measure/own_process.hpp"

namespace processhub::hub_bench {
namespace {

constexpr int kExitPatienceMs = 60'000;

struct Pipe {
  int read = -1;
  int write = -1;
};

Pipe make_pipe() {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) throw std::system_error(errno, std::generic_category(), "pipe2");
  return {ends[0], ends[1]};
}

/// In the new process: stdin and stdout become the pipes. Ends with the parent, whatever becomes of it.
[[noreturn]] void become(pid_t parent, const Pipe& in, const Pipe& out, char* const* words) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent) ::_exit(1);
  ::dup2(in.read, STDIN_FILENO);
  ::dup2(out.write, STDOUT_FILENO);
  ::execv(words[0], words);
  ::_exit(127);
}

}  // namespace

Process::Process(std::string name, std::vector<std::string> command) : name_(std::move(name)) {
  const auto words = exec_arguments(command);
  const auto in = make_pipe();
  const auto out = make_pipe();
  const pid_t parent = ::getpid();
  pid_ = ::fork();
  if (pid_ < 0) throw std::system_error(errno, std::generic_category(), "fork");
  if (pid_ == 0) become(parent, in, out, words.data());
  ::close(in.read);
  ::close(out.write);
  to_ = in.write;
  from_ = out.read;
}

Process::Process(Process&& other) noexcept
    : name_(std::move(other.name_)),
      pid_(std::exchange(other.pid_, -1)),
      to_(std::exchange(other.to_, -1)),
      from_(std::exchange(other.from_, -1)),
      pending_(std::move(other.pending_)) {}

Process::~Process() {
  if (to_ >= 0) ::close(to_);
  // Counts for a profile are written when a process exits, which it does at the end of its input.
  if (pid_ >= 0 && std::getenv("PH_NODES_EXIT") != nullptr) {
    pollfd end{from_, 0, 0};
    ::poll(&end, 1, kExitPatienceMs);
  }
  kill();
  if (from_ >= 0) ::close(from_);
}

void Process::kill() {
  if (pid_ < 0) return;
  ::kill(pid_, SIGKILL);
  while (::waitpid(pid_, nullptr, 0) < 0 && errno == EINTR) {
  }
  pid_ = -1;
}

void Process::send(const Json& command) {
  const auto line = command.dump() + "\n";
  for (std::size_t sent = 0; sent < line.size();) {
    const auto n = ::write(to_, line.data() + sent, line.size() - sent);
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) throw std::runtime_error(name_ + " is gone");
    sent += static_cast<std::size_t>(n);
  }
}

Json Process::receive(std::chrono::seconds limit) {
  const auto deadline = std::chrono::steady_clock::now() + limit;
  std::size_t end = 0;
  while ((end = pending_.find('\n')) == std::string::npos) {
    const auto left =
        std::chrono::duration_cast<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    pollfd wanted{from_, POLLIN, 0};
    const int ready = left.count() > 0 ? ::poll(&wanted, 1, static_cast<int>(left.count())) : 0;
    if (ready < 0 && errno == EINTR) continue;
    if (ready == 0) throw std::runtime_error(name_ + " does not answer");
    std::array<char, 4096> chunk{};
    const auto n = ::read(from_, chunk.data(), chunk.size());
    if (n <= 0) throw std::runtime_error(name_ + " ended");
    pending_.append(chunk.data(), static_cast<std::size_t>(n));
  }
  auto answer = Json::parse(pending_.substr(0, end));
  pending_.erase(0, end + 1);
  if (answer.contains("error")) {
    throw std::runtime_error(name_ + ": " + answer["error"].get<std::string>());
  }
  return answer;
}

NodeProcess::NodeProcess(std::uint32_t slot, int board_descriptor)
    : Process("node process " + std::to_string(slot),
              {(own_folder() / "hub-bench").string(), kNodeVerb, std::to_string(slot),
               std::to_string(board_descriptor)}),
      slot_(slot) {}

}  // namespace processhub::hub_bench
