#include "transport/http/listener.hpp"

#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>

#include <cerrno>
#include <chrono>
#include <system_error>
#include <utility>

#include "core/base/thread_name.hpp"

namespace processhub::http {

namespace {

/// Nobody tells when a descriptor is free again, and the port is readable all the while.
constexpr std::chrono::milliseconds kWithoutDescriptors{50};

Result<UniqueFd> listen_at_address(const addrinfo& address) {
  UniqueFd socket(::socket(address.ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const int yes = 1;
  if (socket && ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) == 0 &&
      ::bind(socket.get(), address.ai_addr, address.ai_addrlen) == 0 &&
      ::listen(socket.get(), SOMAXCONN) == 0)
    return socket;
  return {ErrorCode::system, std::generic_category().message(errno)};
}

/// Of a name with both kinds of addresses, that of IPv4.
Result<UniqueFd> listen_at_host(const std::string& host, std::uint16_t port) {
  int failure = 0;
  for (const int family : {AF_INET, AF_INET6}) {
    addrinfo wanted{};
    wanted.ai_flags = AI_PASSIVE;
    wanted.ai_family = family;
    wanted.ai_socktype = SOCK_STREAM;
    addrinfo* found = nullptr;
    failure = ::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &wanted, &found);
    if (failure != 0) continue;
    auto socket = listen_at_address(*found);
    ::freeaddrinfo(found);
    return socket;
  }
  return {ErrorCode::system, ::gai_strerror(failure)};
}

}  // namespace

Result<UniqueFd> listen_at(const std::string& host, std::uint16_t port) {
  auto socket = listen_at_host(host, port);
  if (socket) return socket;
  const auto shown = host.find(':') == std::string::npos ? host : "[" + host + "]";
  return {ErrorCode::system,
          "cannot listen on " + shown + ":" + std::to_string(port) + ": " + socket.error().message};
}

Listener::Listener(UniqueFd socket, Take take)
    : socket_(std::move(socket)),
      thread_([this, take = std::move(take)](const std::stop_token& stop) { accept_all(stop, take); }) {}

Listener::~Listener() {
  // The kernel resets the connections that have not been accepted yet, though their requests may be sent.
  pollfd backlog{socket_.get(), POLLIN, 0};
  for (int tries = 0; tries < 100 && ::poll(&backlog, 1, 0) > 0; ++tries)
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  thread_.request_stop();
  ::shutdown(socket_.get(), SHUT_RDWR);  // ends accept
}

std::uint16_t port_of(const UniqueFd& socket) {
  sockaddr_in6 address{};  // the port of IPv4 lies at the same place
  socklen_t size = sizeof address;
  ::getsockname(socket.get(), reinterpret_cast<sockaddr*>(&address), &size);
  return ntohs(address.sin6_port);
}

void Listener::accept_all(const std::stop_token& stop, const Take& take) const {
  name_this_thread("ph-accept");
  while (!stop.stop_requested()) {
    zmq_detail::SocketAddress peer;
    const int socket = ::accept4(socket_.get(), peer.data(), &peer.size, SOCK_CLOEXEC);
    if (socket >= 0)
      take(socket, peer);
    else if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM)
      std::this_thread::sleep_for(kWithoutDescriptors);
  }
}

}  // namespace processhub::http
