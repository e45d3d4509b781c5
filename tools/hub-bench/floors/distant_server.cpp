#include "tools/hub-bench/floors/distant_server.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>

#include <algorithm>
#include <deque>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

namespace processhub::hub_bench {

namespace {

/// Until either end closes.
void forward_bytes(int from, int to, std::chrono::nanoseconds delay) {
  using std::chrono::steady_clock;
  const int on = 1;
  setsockopt(to, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  std::deque<std::pair<steady_clock::time_point, std::string>> chunks;
  std::string buffer(1U << 16, '\0');
  for (bool is_open = true; is_open;) {
    const timespec wait{
        0, chunks.empty() ? 0 : std::max((chunks.front().first - steady_clock::now()).count(), 0L)};
    if (pollfd ready{from, POLLIN, 0}; ppoll(&ready, 1, chunks.empty() ? nullptr : &wait, nullptr) > 0) {
      const auto size = recv(from, buffer.data(), buffer.size(), 0);
      if (size <= 0) break;
      chunks.emplace_back(steady_clock::now() + delay, buffer.substr(0, static_cast<std::size_t>(size)));
    }
    for (; is_open && !chunks.empty() && chunks.front().first <= steady_clock::now(); chunks.pop_front()) {
      const auto& bytes = chunks.front().second;
      is_open = send(to, bytes.data(), bytes.size(), MSG_NOSIGNAL) == std::ssize(bytes);
    }
  }
  shutdown(to, SHUT_RDWR);
}

}  // namespace

DistantServer::DistantServer(int connected, std::chrono::microseconds round_trip)
    : round_trip_(round_trip), listener_(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
  sockaddr_in own{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
  socklen_t size = sizeof own;
  auto* const address = reinterpret_cast<sockaddr*>(&own);
  if (getpeername(connected, reinterpret_cast<sockaddr*>(&server_), &server_size_) != 0 ||
      bind(listener_.get(), address, size) != 0 || listen(listener_.get(), SOMAXCONN) != 0 ||
      getsockname(listener_.get(), address, &size) != 0)
    throw std::system_error(errno, std::generic_category(), "a port for the distant server");
  port_ = ntohs(own.sin_port);
  thread_ = std::thread([this] {
    std::vector<std::jthread> connections;
    for (int client = 0; (client = accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC)) >= 0;)
      connections.emplace_back([this, client] { serve(UniqueFd(client)); });
  });
}

DistantServer::~DistantServer() {
  shutdown(listener_.get(), SHUT_RDWR);
  thread_.join();
}

void DistantServer::serve(UniqueFd client) const {
  const UniqueFd server(socket(server_.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (connect(server.get(), reinterpret_cast<const sockaddr*>(&server_), server_size_) != 0) return;
  const std::jthread requests([&] { forward_bytes(client.get(), server.get(), {}); });
  forward_bytes(server.get(), client.get(), round_trip_);
}

}  // namespace processhub::hub_bench
