#include "tools/http/listener.hpp"

#include <netdb.h>
#include <netinet/in.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <system_error>
#include <utility>

namespace processhub::http {

namespace {

/// Nobody tells when a descriptor is free again, and the port is readable all the while.
constexpr std::chrono::milliseconds kWithoutDescriptors{50};

Result<int> listen_at(const addrinfo& address) {
  const int socket = ::socket(address.ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const int yes = 1;
  if (socket >= 0 && ::setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) == 0 &&
      ::bind(socket, address.ai_addr, address.ai_addrlen) == 0 && ::listen(socket, SOMAXCONN) == 0)
    return socket;
  Error error{ErrorCode::system, std::generic_category().message(errno)};
  if (socket >= 0) ::close(socket);
  return error;
}

/// Of a name with both kinds of addresses, that of IPv4.
Result<int> listen_at(const std::string& host, std::uint16_t port) {
  int failure = 0;
  for (const int family : {AF_INET, AF_INET6}) {
    addrinfo wanted{};
    wanted.ai_flags = AI_PASSIVE;
    wanted.ai_family = family;
    wanted.ai_socktype = SOCK_STREAM;
    addrinfo* found = nullptr;
    failure = ::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &wanted, &found);
    if (failure != 0) continue;
    auto socket = listen_at(*found);
    ::freeaddrinfo(found);
    return socket;
  }
  return {ErrorCode::system, ::gai_strerror(failure)};
}

}  // namespace

Result<std::unique_ptr<Listener>> Listener::start(const std::string& host, std::uint16_t port, Take take) {
  const auto socket = listen_at(host, port);
  if (socket) return std::make_unique<Listener>(*socket, std::move(take));
  const auto shown = host.find(':') == std::string::npos ? host : "[" + host + "]";
  return {ErrorCode::system,
          "cannot listen on " + shown + ":" + std::to_string(port) + ": " + socket.error().message};
}

Listener::Listener(int socket, Take take)
    : socket_(socket),
      thread_([this, take = std::move(take)](const std::stop_token& stop) { accept_all(stop, take); }) {}

Listener::~Listener() {
  thread_.request_stop();
  ::shutdown(socket_, SHUT_RDWR);  // ends accept
  thread_.join();
  ::close(socket_);
}

std::uint16_t Listener::port() const {
  sockaddr_in6 address{};  // the port of IPv4 lies at the same place
  socklen_t size = sizeof address;
  ::getsockname(socket_, reinterpret_cast<sockaddr*>(&address), &size);
  return ntohs(address.sin6_port);
}

void Listener::accept_all(const std::stop_token& stop, const Take& take) const {
  while (!stop.stop_requested()) {
    sockaddr_storage storage{};
    auto* peer = reinterpret_cast<sockaddr*>(&storage);
    socklen_t size = sizeof storage;
    const int socket = ::accept4(socket_, peer, &size, SOCK_CLOEXEC);
    if (socket >= 0)
      take(socket, peer, size);
    else if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM)
      std::this_thread::sleep_for(kWithoutDescriptors);
  }
}

}  // namespace processhub::http
