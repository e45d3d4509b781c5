#include "tools/hub-bench/nodes/tool.hpp"

#include <fcntl.h>
#include <netinet/in.h>
#include <pty.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <fstream>
#include <sstream>
#include <stdexcept>

#include "tools/hub-bench/measure/board.hpp"

namespace processhub::hub_bench {
namespace {

constexpr std::chrono::milliseconds kAttached{1'500};
constexpr std::int64_t kPatience = 60'000'000'000;  // ns

/// The two ends of what a monitor writes to: ours, and its own.
std::array<int, 2> open_output(bool terminal) {
  std::array<int, 2> out{};
  const winsize size{24, 80, 0, 0};
  if (!terminal && ::pipe2(out.data(), O_CLOEXEC) != 0) throw std::runtime_error("pipe2");
  if (terminal && ::openpty(&out[0], &out[1], nullptr, nullptr, &size) != 0)
    throw std::runtime_error("openpty");
  for (const int end : out) ::fcntl(end, F_SETFD, FD_CLOEXEC);
  return out;
}

/// The tool stands beside this program. `output` becomes its stdout, and its stdin if that is a terminal.
pid_t start_tool(const std::string& name, const std::vector<std::string>& arguments, int output,
                 bool terminal) {
  const auto program = own_folder() / name;
  std::vector<std::string> words = {program.string()};
  words.insert(words.end(), arguments.begin(), arguments.end());
  const auto argv = exec_arguments(words);
  const pid_t pid = ::fork();
  if (pid < 0) throw std::runtime_error("fork");
  if (pid != 0) return pid;
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  ::dup2(output, STDOUT_FILENO);
  if (terminal) {
    ::dup2(output, STDIN_FILENO);
    ::setenv("TERM", "xterm", 1);
  }
  ::dup2(::open("/dev/null", O_WRONLY), STDERR_FILENO);
  ::execv(argv[0], argv.data());
  ::_exit(127);
}

int open_stream(const std::string& port) {
  const int stream = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<std::uint16_t>(std::stoul(port)));
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  const std::string request = "GET /events HTTP/1.1\r\nHost: localhost\r\n\r\n";
  if (::connect(stream, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      ::send(stream, request.data(), request.size(), MSG_NOSIGNAL) < 0)
    std::fprintf(stderr, "hub-bench: the page does not answer\n");
  return stream;
}

}  // namespace

double cpu_of(pid_t pid) {
  std::ifstream file("/proc/" + std::to_string(pid) + "/stat");
  std::string text;
  std::getline(file, text);
  std::istringstream fields(text.substr(text.rfind(')') + 1));
  std::string skipped;
  for (int i = 0; i < 11; ++i) fields >> skipped;
  double user = 0;
  double system = 0;
  fields >> user >> system;
  return (user + system) / static_cast<double>(::sysconf(_SC_CLK_TCK));
}

double run_tool(const std::string& name, const std::vector<std::string>& arguments) {
  const int nowhere = ::open("/dev/null", O_WRONLY | O_CLOEXEC);
  const auto since = now_ns();
  const pid_t pid = start_tool(name, arguments, nowhere, false);
  int status = 0;
  ::waitpid(pid, &status, 0);
  const auto took = static_cast<double>(now_ns() - since) / 1e6;
  ::close(nowhere);
  if (!WIFEXITED(status) || WEXITSTATUS(status) != 0)
    throw std::runtime_error(name + " " + arguments.back() + " failed: " + std::to_string(status));
  return took;
}

Monitor::Monitor(const std::string& endpoint, const std::vector<std::string>& arguments) {
  const bool terminal = arguments.front() == "top";
  const auto out = open_output(terminal);
  std::vector<std::string> words = {endpoint};
  words.insert(words.end(), arguments.begin(), arguments.end());
  pid_ = start_tool("zmq-monitor", words, out[1], terminal);
  ::close(out[1]);
  out_ = out[0];
  reader_ = std::thread([this] { read(); });
}

Monitor::~Monitor() {
  ::kill(pid_, SIGKILL);
  ::waitpid(pid_, nullptr, 0);
  reader_.join();
  ::close(out_);
}

void Monitor::attach() const {
  std::this_thread::sleep_for(kAttached);
  if (::waitpid(pid_, nullptr, WNOHANG) != 0) throw std::runtime_error("zmq-monitor ended");
}

double Monitor::first_picture() const {
  const auto deadline = now_ns() + kPatience;
  while (first_picture_ == 0) {
    if (now_ns() > deadline) throw std::runtime_error("the web page shows nothing within a minute");
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  return static_cast<double>(first_picture_) / 1e6;
}

/// Reads what it prints; a page's address is a stream to be read instead.
void Monitor::read() {
  std::string first;
  std::array<char, 65'536> part{};
  for (ssize_t n = 0; (n = ::read(out_, part.data(), part.size())) > 0;) {
    bytes_ += static_cast<std::uint64_t>(n);
    if (first.size() > 200) continue;
    first.append(part.data(), static_cast<std::size_t>(n));
    const auto at = first.find("http://127.0.0.1:");
    if (at != std::string::npos) return read_page(first.substr(at + 17));
  }
}

void Monitor::read_page(const std::string& port) {
  const auto since = now_ns();
  const int stream = open_stream(port);
  std::string first;
  std::array<char, 65'536> part{};
  for (ssize_t n = 0; (n = ::read(stream, part.data(), part.size())) > 0;) {
    bytes_ += static_cast<std::uint64_t>(n);
    if (first_picture_ != 0) continue;
    first.append(part.data(), static_cast<std::size_t>(n));
    const auto data = first.find("\ndata:");
    if (data != std::string::npos && first.find("\n\n", data) != std::string::npos)
      first_picture_ = now_ns() - since;
  }
  ::close(stream);
}

}  // namespace processhub::hub_bench
