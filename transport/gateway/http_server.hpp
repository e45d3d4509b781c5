// HttpServer: libmicrohttpd on one event loop thread, with keep-alive, TLS and a limit on connections.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "core/runtime/operate/gateway.hpp"
#include "transport/gateway/exchange.hpp"
#include "transport/http/listener.hpp"

namespace processhub::gateway {

/// Called on the server's thread, and must not block.
class RequestHandler {
 public:
  virtual ~RequestHandler() = default;
  /// With the head alone. A refusal also closes the connection.
  virtual std::optional<Response> refusal(Exchange& exchange) = 0;
  /// With the body. It must see to a response.
  virtual void handle(const ExchangePtr& exchange) = 0;
};

class HttpServer {
 public:
  struct Options {
    std::size_t most_connections = 0;
    std::size_t largest_body = 0;
    std::string certificate{};  ///< PEM; empty: no TLS
    std::string key{};
  };

  HttpServer(Options options, UniqueFd socket, RequestHandler& handler);
  ~HttpServer() { close({}); }
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  /// False: there is no thread, or the certificate and key are not usable.
  bool is_usable() const { return daemon_ != nullptr; }
  void open();
  /// New requests are refused from now on.
  void stop_accepting();
  /// Waits for the requests in progress. One thread at a time.
  void close(std::chrono::milliseconds patience);
  runtime::GatewayLoad load() const;

 private:
  friend struct Callbacks;
  bool find_room();
  void take(int socket, const zmq_detail::SocketAddress& peer);
  std::optional<Response> refusal(Exchange& exchange, const char* version);
  bool queue(MHD_Connection* connection, const ExchangePtr& exchange, Response response);
  void wait_for_requests(std::chrono::milliseconds patience);

  const Options options_;
  RequestHandler& handler_;
  const std::shared_ptr<Suspended> suspended_ = std::make_shared<Suspended>();
  /// The connections that have not had a request accepted yet. They make room for new ones.
  http::WaitingRoom strangers_;
  std::atomic<std::size_t> arriving_{0};       ///< accepted connections that are not yet among the strangers
  std::atomic<std::size_t> evictions_due_{0};  ///< of strangers, as soon as those connections have arrived
  std::atomic<std::size_t> connections_{0};
  std::atomic<bool> is_closing_{false};
  mutable Mutex mutex_{};
  std::condition_variable idle_{};
  std::size_t requests_ PH_GUARDED_BY(mutex_) = 0;
  runtime::GatewayLoad load_ PH_GUARDED_BY(mutex_){};
  UniqueFd socket_;
  MHD_Daemon* daemon_ = nullptr;
  std::unique_ptr<http::Listener> listener_{};
};

}  // namespace processhub::gateway
