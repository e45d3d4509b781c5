// Servers of systems that have one: Redis, NATS.
#include <fcntl.h>
#include <netinet/in.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <stdexcept>
#include <vector>

#include "tools/hub-bench/measure/own_process.hpp"
#include "tools/peers/peer.hpp"

namespace processhub::peers {
namespace {

constexpr std::chrono::seconds kPatience{10};

pid_t g_server = 0;

sockaddr_in at_port(int port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<std::uint16_t>(port));
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return address;
}

bool listens(int port) {
  const int probe = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const auto address = at_port(port);
  const bool reached = ::connect(probe, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
  ::close(probe);
  return reached;
}

}  // namespace

double cpu_seconds() {
  return hub_bench::cpu_seconds_of(::getpid()) + (g_server != 0 ? hub_bench::cpu_seconds_of(g_server) : 0);
}

int free_port() {
  const int probe = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  auto address = at_port(0);
  socklen_t size = sizeof address;
  const bool known = ::bind(probe, reinterpret_cast<const sockaddr*>(&address), size) == 0 &&
                     ::getsockname(probe, reinterpret_cast<sockaddr*>(&address), &size) == 0;
  ::close(probe);
  if (!known) throw std::runtime_error("no free port");
  return ntohs(address.sin_port);
}

void run_server(const std::string& program, std::vector<std::string> arguments, int port) {
  const auto words = hub_bench::exec_arguments(arguments);
  const pid_t pid = ::fork();
  if (pid < 0) throw std::runtime_error("fork");
  if (pid == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    const int nowhere = ::open("/dev/null", O_RDWR);
    for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) ::dup2(nowhere, stream);
    ::execv(program.c_str(), words.data());
    ::_exit(127);
  }
  g_server = pid;
  wait_for([port] { return listens(port); }, kPatience);
}

}  // namespace processhub::peers
