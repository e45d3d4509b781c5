// The protocol of sd_notify(3): lines in a datagram to the socket that $NOTIFY_SOCKET names. libsystemd would
// do the same, and load its libraries for journals, ciphers and compression into every node.
#include "tools/hubd/service_manager.hpp"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>

#include "core/base/text/shown_text.hpp"

namespace processhub::hubd {
namespace {

using std::chrono::duration_cast;
using std::chrono::microseconds;

/// And it is gone for whoever inherits the environment.
std::string take_variable(const char* name) {
  const char* value = std::getenv(name);
  std::string text = value == nullptr ? "" : value;
  ::unsetenv(name);
  return text;
}

std::string in_us(std::chrono::nanoseconds time) {
  return std::to_string(duration_cast<microseconds>(time).count());
}

/// systemd puts it into no variable. Where there is no bus it is not to be had.
std::optional<microseconds> ask_for_stop_timeout(bool of_a_user) {
  const auto command = std::string("busctl --timeout=1 ") + (of_a_user ? "--user" : "--system") +
                       " get-property org.freedesktop.systemd1 /org/freedesktop/systemd1/unit/self"
                       " org.freedesktop.systemd1.Service TimeoutStopUSec 2>/dev/null";
  std::FILE* answer = ::popen(command.c_str(), "re");
  if (answer == nullptr) return std::nullopt;
  std::array<char, 64> text{};  // "t 90000000"
  const auto size = std::fread(text.data(), 1, text.size(), answer);
  ::pclose(answer);
  microseconds::rep time = 0;  // "infinity" is too large for it
  if (size < 2 || std::from_chars(&text[2], text.data() + size, time).ec != std::errc()) return std::nullopt;
  return microseconds(time);
}

}  // namespace

ServiceManager::ServiceManager() : address_(take_variable("NOTIFY_SOCKET")) {
  const auto interval = take_variable("WATCHDOG_USEC");
  const auto process = take_variable("WATCHDOG_PID");
  if (address_.empty()) return;
  socket_ = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  stop_timeout_ = ask_for_stop_timeout(address_.starts_with("/run/user/"));
  const bool for_us = process.empty() || process == std::to_string(::getpid());
  const auto wanted = microseconds(std::strtoll(interval.c_str(), nullptr, 10));
  if (for_us && wanted.count() > 0) watchdog_ = wanted / 2;
}

ServiceManager::~ServiceManager() {
  if (socket_ >= 0) ::close(socket_);
}

void ServiceManager::tell(const std::string& lines) const {
  sockaddr_un to{};
  if (socket_ < 0 || address_.size() >= sizeof to.sun_path) return;
  to.sun_family = AF_UNIX;
  std::copy(address_.begin(), address_.end(), &to.sun_path[0]);
  if (to.sun_path[0] == '@') to.sun_path[0] = '\0';  // a name without a file
  const auto length = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + address_.size());
  ::sendto(socket_, lines.data(), lines.size(), MSG_NOSIGNAL, reinterpret_cast<const sockaddr*>(&to), length);
}

/// A node whose seeds lead to nobody is ready, too: it runs what it has to, and the others may come up later.
void ServiceManager::look(std::vector<Hub>& hubs) {
  if (socket_ < 0) return;
  auto status = "STATUS=" + shown_text(summary(hubs));
  if (status != status_) tell(status_ = std::move(status));
  if (ending_) return;
  if (!ready_ && have_joined(hubs)) {
    ready_ = true;
    tell("READY=1");
  }
  prove_life(hubs);
}

/// Said when the loops have answered, not because this thread is well.
void ServiceManager::prove_life(std::vector<Hub>& hubs) {
  if (!watchdog_) return;
  const auto now = Clock::now();
  if (!asked_ && now >= proof_due_) asked_.emplace(hubs);
  if (!asked_ || !asked_->answered(std::chrono::milliseconds(0))) return;
  asked_.reset();
  proof_due_ = now + *watchdog_;
  tell("WATCHDOG=1");
}

void ServiceManager::reload_begins() {
  if (ready_) tell("RELOADING=1\nMONOTONIC_USEC=" + in_us(Clock::now().time_since_epoch()));
}

void ServiceManager::reload_ends() {
  if (ready_) tell("READY=1");
}

void ServiceManager::end_begins(std::chrono::milliseconds at_most) {
  ending_ = true;
  tell("STOPPING=1\nEXTEND_TIMEOUT_USEC=" + in_us(at_most));
}

}  // namespace processhub::hubd
