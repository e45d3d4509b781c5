// Listener: a TCP port, and the thread that accepts its connections.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <thread>

#include "processhub/result.hpp"
#include "transport/zmq/addresses/tcp_address.hpp"
#include "transport/zmq/sockets/unique_fd.hpp"

namespace processhub::http {

class Listener {
 public:
  /// Owns the socket from then on.
  using Take = std::function<void(int socket, const zmq_detail::SocketAddress& peer)>;

  /// `host`: an address or a name, without brackets. The port 0 takes a free one. Errors: system.
  static Result<std::unique_ptr<Listener>> start(const std::string& host, std::uint16_t port, Take take);
  Listener(zmq_detail::UniqueFd socket, Take take);
  ~Listener();
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;

  std::uint16_t port() const;

 private:
  void accept_all(const std::stop_token& stop, const Take& take) const;

  const zmq_detail::UniqueFd socket_;
  std::jthread thread_;  // ends first
};

}  // namespace processhub::http
