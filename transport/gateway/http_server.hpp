// HttpServer: the gateway's connections, on one event loop thread: their limit, and their drain at a stop.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <memory>
#include <optional>
#include <string>

#include "core/runtime/operate/gateway.hpp"
#include "transport/gateway/certificate.hpp"
#include "transport/gateway/concerns.hpp"
#include "transport/gateway/exchange.hpp"
#include "transport/gateway/response_counts.hpp"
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

class HttpServer final : private http::Service {
 public:
  using Deadline = std::chrono::steady_clock::time_point;
  struct Options {
    std::size_t most_connections = 0;
    std::size_t largest_body = 0;
    const Certificate* certificate = nullptr;  ///< null: no TLS
  };

  HttpServer(Options options, UniqueFd socket, RequestHandler& handler, Concerns& concerns);
  ~HttpServer() override { close({}), stop(); }
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  /// False: there is no thread or descriptor left.
  bool is_usable() const { return daemon_.is_running(); }
  void open();
  /// Closes the port. From now on, each response closes its connection.
  void stop_accepting();
  bool is_draining() const { return is_draining_; }
  // The steps of its end. One thread at a time.
  /// Waits for a last request on each open connection, and for the responses. Then only streams are left.
  void close(std::chrono::milliseconds patience);
  /// Waits until the streams, which have been ended, are written, or none has made progress for some seconds.
  /// False: the deadline has come first.
  bool await_streams(Deadline until);
  void stop();
  runtime::GatewayLoad load() const;
  const ResponseCounts& responses() const { return responses_; }

 private:
  void on_open(http::Connection connection) override;
  void on_close(int socket) override;
  http::IncomingPtr create(http::Connection connection, std::string_view raw_target) override;
  bool admit(const http::IncomingPtr& request) override;
  bool serve(const http::IncomingPtr& request) override;
  bool on_resume(const http::IncomingPtr& request) override;
  void on_complete(const http::IncomingPtr& request) override;

  bool find_room();
  void take(int socket, const zmq_detail::SocketAddress& peer);
  std::optional<Response> refusal(Exchange& exchange);
  std::optional<Response> count_connection(const Exchange& exchange);
  bool respond_or_suspend(const ExchangePtr& exchange);
  bool queue(const ExchangePtr& exchange, const Response& response);
  /// Until only those of streams are left.
  void wait_for_others(const std::atomic<std::size_t>& count, Deadline until);
  void count_down(std::atomic<std::size_t>& count);

  const Options options_;
  RequestHandler& handler_;
  Concerns& concerns_;
  const std::shared_ptr<Suspended> suspended_ = std::make_shared<Suspended>();
  /// The connections that have not had a request accepted yet. They make room for new ones.
  http::WaitingRoom strangers_;
  ConnectionShares admitted_{options_.most_connections};  ///< all other connections
  std::atomic<std::size_t> arriving_{0};       ///< accepted connections that are not yet among the strangers
  std::atomic<std::size_t> evictions_due_{0};  ///< of strangers, as soon as those connections have arrived
  std::atomic<std::size_t> connections_{0};
  std::atomic<std::size_t> requests_{0};
  std::atomic<std::size_t> streams_{0};  ///< among the requests
  std::atomic<bool> is_draining_{false};
  std::atomic<bool> is_refusing_{false};
  mutable Mutex mutex_{};
  std::condition_variable idle_{};
  ResponseCounts responses_{};
  std::atomic<std::uint64_t> refused_connections_{0};
  UniqueFd socket_;
  http::Daemon daemon_;
  std::unique_ptr<http::Listener> listener_{};
};

}  // namespace processhub::gateway
