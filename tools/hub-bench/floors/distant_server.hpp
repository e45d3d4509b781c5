// DistantServer: a port on loopback that leads to a server, and delays all that the server sends. Its clients
// must have ended before it does.
#pragma once

#include <sys/socket.h>

#include <chrono>
#include <cstdint>
#include <thread>

#include "core/base/unique_fd.hpp"

namespace processhub::hub_bench {

class DistantServer {
 public:
  /// `connected`: a socket whose peer is the server.
  DistantServer(int connected, std::chrono::microseconds round_trip);
  DistantServer(const DistantServer&) = delete;
  DistantServer& operator=(const DistantServer&) = delete;
  ~DistantServer();

  std::uint16_t port() const { return port_; }

 private:
  void serve(UniqueFd client) const;

  const std::chrono::microseconds round_trip_;
  sockaddr_storage server_{};
  socklen_t server_size_ = sizeof server_;
  UniqueFd listener_;
  std::uint16_t port_ = 0;
  std::thread thread_{};
};

}  // namespace processhub::hub_bench
