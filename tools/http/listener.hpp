// Listener: a TCP port, and the thread that accepts its connections.
#pragma once

#include <sys/socket.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <thread>

#include "processhub/result.hpp"

namespace processhub::http {

class Listener {
 public:
  /// Owns the socket from then on.
  using Take = std::function<void(int socket, const sockaddr* peer, socklen_t size)>;

  /// `host`: an address or a name, without brackets. The port 0 takes a free one. Errors: system.
  static Result<std::unique_ptr<Listener>> start(const std::string& host, std::uint16_t port, Take take);
  Listener(int socket, Take take);
  ~Listener();
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;

  std::uint16_t port() const;

 private:
  void accept_all(const std::stop_token& stop, const Take& take) const;

  const int socket_;
  std::jthread thread_;
};

}  // namespace processhub::http
