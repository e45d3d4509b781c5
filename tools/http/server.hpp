// Server: HTTP for hubd and zmq-monitor, one request a connection. Each connection has its own thread, so
// nobody waits for a peer that is slow. libmicrohttpd stands behind it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "processhub/result.hpp"
#include "tools/http/exchange.hpp"

namespace processhub::http {

constexpr std::size_t kMostWaiting = 256;  ///< connections that have yet to send a request or read its answer
constexpr std::size_t kLargestBody = 4'096;

class Server {
 public:
  /// For each whole request, on several threads at once.
  using Handler = std::function<Response(const Request&)>;

  /// `host`: an address or a name, without brackets. The port 0 takes a free one. Errors: system; invalid
  /// without libmicrohttpd.
  static Result<Server> start(const std::string& host, std::uint16_t port, Handler handler);
  Server(Server&&) noexcept;
  Server& operator=(Server&&) noexcept;
  ~Server();  ///< waits for handlers and streams

  std::uint16_t port() const;

 private:
  class Impl;
  explicit Server(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace processhub::http
