// Daemon: runs libmicrohttpd for the gateway, the metrics port and the web page. It receives the requests of
// the connections that it is given, and passes them to a Service.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "transport/http/connection.hpp"
#include "transport/http/request_target.hpp"
#include "transport/zmq/addresses/tcp_address.hpp"

struct MHD_Daemon;

namespace processhub::http {

class EpollLoop;

/// A request. Its connection and `method` are valid until Service::on_complete().
struct Incoming {
  Incoming(Connection from, std::string_view raw_target) : connection(from), target(raw_target) {}

  const Connection connection;
  const RequestTarget target;
  std::string_view method{};
  std::string body{};
  bool has_zero_byte = false;  ///< in its target
  bool is_too_large = false;   ///< its body, as announced or as received
};
using IncomingPtr = std::shared_ptr<Incoming>;

/// Called on the daemon's threads. An exception during a request closes its connection.
class Service {
 public:
  virtual ~Service() = default;
  /// Before the TLS handshake.
  virtual void on_open(Connection connection) = 0;
  /// Before the socket is closed.
  virtual void on_close(int socket) = 0;

  virtual IncomingPtr create(Connection connection, std::string_view raw_target) {
    return std::make_shared<Incoming>(connection, raw_target);
  }
  /// With the head alone. False: it has sent a refusal.
  virtual bool admit(const IncomingPtr& request) = 0;
  /// Once, with the body. It responds, or suspends the connection. False closes the connection.
  virtual bool serve(const IncomingPtr& request) = 0;
  /// Like serve(), after the connection has been resumed.
  virtual bool on_resume(const IncomingPtr& /*request*/) { return false; }
  /// For each request that admit() has seen.
  virtual void on_complete(const IncomingPtr& /*request*/) {}
};

class Daemon {
 public:
  enum class Threads : std::uint8_t { event_loop, per_connection };
  struct Tls {
    std::string certificate{};  ///< PEM; empty: no TLS
    std::string key{};
    std::string priorities{};  ///< in the syntax of GnuTLS
  };

  /// `mhd().check()` must have succeeded.
  Daemon(Service& service, Threads threads, std::size_t largest_body, Tls tls);
  ~Daemon();
  Daemon(const Daemon&) = delete;
  Daemon& operator=(const Daemon&) = delete;

  /// False from the start if the process has no thread or descriptor left.
  bool is_running() const { return handle_ != nullptr; }
  /// Owns the socket, also if it fails. Any thread. A Listener accepts the connections, because the library
  /// spins when the process has no descriptors left.
  bool add(int socket, const zmq_detail::SocketAddress& peer);
  /// Closes all connections. None may be suspended, and every resume() must have returned.
  void stop();

 private:
  struct Callbacks;

  /// Null: it has failed.
  MHD_Daemon* start_library(Threads threads);

  Service& service_;
  const std::size_t largest_body_;
  Tls tls_;
  MHD_Daemon* handle_ = nullptr;
  std::unique_ptr<EpollLoop> loop_;  ///< null: the library has threads of its own
};

}  // namespace processhub::http
