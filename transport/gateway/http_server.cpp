#include "transport/gateway/http_server.hpp"

#include <linux/sockios.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <array>

#include "core/base/clock.hpp"
#include "core/base/thread_name.hpp"
#include "core/protocol/context.hpp"
#include "transport/gateway/problems.hpp"

namespace processhub::gateway {

namespace {

Response too_large(std::size_t limit) {
  return problem(413, {ErrorCode::invalid,
                       "the body is larger than " + std::to_string(limit) + " bytes (gateway_max_body)"});
}

}  // namespace

HttpServer::HttpServer(Options options, UniqueFd socket, RequestHandler& handler, Concerns& concerns)
    : options_(options),
      handler_(handler),
      concerns_(concerns),
      strangers_(options_.most_connections + 1),
      socket_(std::move(socket)),
      daemon_(*this, http::Daemon::Threads::event_loop, options.largest_body,
              options.certificate != nullptr ? options.certificate->settings() : http::Daemon::Tls()) {}

void HttpServer::on_open(http::Connection connection) {
  name_this_thread("ph-gateway");
  if (options_.certificate != nullptr) options_.certificate->apply_to(connection);
  strangers_.enter(connection.socket());
  {
    const LockGuard lock(suspended_->mutex);
    suspended_->without_stream.insert(connection.socket());
  }
  --arriving_;
  if (evictions_due_ == 0) return;
  --evictions_due_;
  strangers_.make_room();
}

void HttpServer::on_close(int socket) {
  if (!admitted_.take_back(socket)) strangers_.leave(socket);
  count_down(connections_);
  const LockGuard lock(suspended_->mutex);
  suspended_->abandoned.erase(socket);
  suspended_->without_stream.erase(socket);
}

http::IncomingPtr HttpServer::create(http::Connection connection, std::string_view raw_target) {
  return std::make_shared<Exchange>(suspended_, connection, raw_target);
}

bool HttpServer::admit(const http::IncomingPtr& request) {
  ++requests_;
  const auto exchange = std::static_pointer_cast<Exchange>(request);
  if (auto refused = refusal(*exchange)) {
    refused->closes = true;
    queue(exchange, *refused);
    return false;
  }
  return true;
}

std::optional<Response> HttpServer::count_connection(const Exchange& exchange) {
  const int socket = exchange.connection.socket();
  const bool is_stranger = !admitted_.contains(socket);
  if (admitted_.give(socket, exchange.holder)) {
    if (is_stranger) strangers_.leave(socket);
    return std::nullopt;
  }
  concerns_.raise({.check = "gateway_share",
                   .text = "the gateway has refused a request of " + exchange.who->str() +
                           ", who has a full share of its connections",
                   .advice = "look for streams that are never closed, or raise gateway_connections"},
                  boot_now());
  return problem(429,
                 {ErrorCode::overloaded, "this caller has too many open connections (gateway_connections)"});
}

bool HttpServer::serve(const http::IncomingPtr& request) {
  const auto exchange = std::static_pointer_cast<Exchange>(request);
  if (request->is_too_large) return queue(exchange, too_large(options_.largest_body));
  handler_.handle(exchange);
  return respond_or_suspend(exchange);
}

bool HttpServer::on_resume(const http::IncomingPtr& request) {
  const auto exchange = std::static_pointer_cast<Exchange>(request);
  return !exchange->is_abandoned() && respond_or_suspend(exchange);
}

bool HttpServer::respond_or_suspend(const ExchangePtr& exchange) {
  static const auto& if_closed =
      *new Response(problem({ErrorCode::unknown, "the node stopped before the answer came"}));
  const auto response = exchange->take_response(if_closed);
  return !response || queue(exchange, *response);
}

void HttpServer::on_complete(const http::IncomingPtr& request) {
  auto& exchange = static_cast<Exchange&>(*request);
  exchange.complete();
  if (exchange.is_stream) {
    const LockGuard lock(suspended_->mutex);
    suspended_->with_stream.erase(exchange.socket());
    suspended_->without_stream.insert(exchange.socket());
    if (suspended_->is_closed) ::shutdown(exchange.socket(), SHUT_WR);  // a next request would get 503
    --streams_;
  }
  count_down(requests_);
}

void HttpServer::open() {
  listener_ = std::make_unique<http::Listener>(std::move(socket_),
                                               [this](int socket, const auto& peer) { take(socket, peer); });
}

/// A burst of silent connections must make room even before libmicrohttpd's thread has seen them.
bool HttpServer::find_room() {
  if (connections_ < options_.most_connections) return true;
  // Not earlier: a client that has only shut down its sending side looks the same, and still reads.
  const auto leaving = suspended_->end_abandoned();
  const bool can_evict_later = arriving_ > evictions_due_;  // read first: they may arrive meanwhile
  if (connections_ < options_.most_connections + leaving || strangers_.make_room()) return true;
  if (can_evict_later) ++evictions_due_;
  return can_evict_later;
}

void HttpServer::take(int socket, const zmq_detail::SocketAddress& peer) {
  if (find_room()) {
    ++connections_;
    ++arriving_;
    if (daemon_.add(socket, peer)) return;
    --arriving_;
    --connections_;
    return;
  }
  const UniqueFd refused(socket);
  const auto response =
      problem({ErrorCode::overloaded, "the gateway has too many connections (gateway_connections)"});
  responses_.note(response);
  ++refused_connections_;
  concerns_.raise({.check = "gateway_full",
                   .text = "the gateway has refused a client, because all of its " +
                           std::to_string(options_.most_connections) + " connections were in use",
                   .advice = "look for slow calls, or raise gateway_connections"},
                  boot_now());
  if (options_.certificate != nullptr) return;
  const auto text =
      "HTTP/1.1 503 Service Unavailable\r\nConnection: close\r\nRetry-After: 1\r\nContent-Type: " +
      std::string(response.type) + "\r\nContent-Length: " + std::to_string(response.body.size()) +
      "\r\n\r\n" + response.body;
  ::send(socket, text.data(), text.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  ::shutdown(socket, SHUT_WR);
  std::array<char, 4'096> request{};  // unread bytes would turn the close into a reset
  ::recv(socket, request.data(), request.size(), MSG_DONTWAIT);
}

std::optional<Response> HttpServer::refusal(Exchange& exchange) {
  if (auto refused = handler_.refusal(exchange)) return refused;
  if (is_refusing_) return problem({ErrorCode::stopped, "this node is stopping"});
  if (exchange.has_zero_byte) return problem({ErrorCode::invalid, http::kZeroByteRefusal});
  if (exchange.is_too_large) return too_large(options_.largest_body);
  return exchange.method == "OPTIONS" ? std::nullopt : count_connection(exchange);
}

bool HttpServer::queue(const ExchangePtr& exchange, const Response& response) {
  responses_.note(response);
  exchange->is_stream = response.is_stream;
  if (response.is_stream) {
    const LockGuard lock(suspended_->mutex);
    suspended_->without_stream.erase(exchange->socket());
    suspended_->with_stream.insert(exchange->socket());
    ++streams_;
  }
  const auto read = [exchange](char* into, std::size_t room) { return exchange->read_stream(into, room); };
  auto out = response.is_stream ? http::Outgoing(read) : http::Outgoing(response.body);
  // libmicrohttpd 0.9.75 would send the last chunk, which the client takes for the next response.
  if (response.is_stream && exchange->method == "HEAD") out.use_http_1_0();
  if (response.closes || is_draining_) out.add_header("Connection", "close");
  if (response.type != nullptr) out.add_header("Content-Type", response.type);
  if (exchange->method != "POST") out.add_header("Cache-Control", "no-store");
  if (!exchange->origin.empty()) {
    out.add_header("Access-Control-Allow-Origin", exchange->origin.c_str());
    out.add_header("Access-Control-Expose-Headers", "Retry-After");
  }
  for (const auto& [name, value] : response.headers) out.add_header(name, value.c_str());
  return out.send(exchange->connection, response.status);
}

void HttpServer::stop_accepting() {
  is_draining_ = true;
  listener_.reset();
  socket_.reset();
}

void HttpServer::count_down(std::atomic<std::size_t>& count) {
  if (--count > streams_ || !is_draining_) return;
  const LockGuard lock(mutex_);
  idle_.notify_all();
}

void HttpServer::wait_for_others(const std::atomic<std::size_t>& count, Deadline until) {
  UniqueLock lock(mutex_);
  while (count > streams_ && idle_.wait_until(lock, until) == std::cv_status::no_timeout) {
  }
}

/// Closing a busy keep-alive connection would fail the request that is on its way. So the client gets time to
/// send that request, and learns from the response that the connection ends.
void HttpServer::close(std::chrono::milliseconds patience) {
  constexpr std::chrono::milliseconds kLastRequests{1'000};
  constexpr std::chrono::milliseconds kLastResponses{100};
  stop_accepting();
  if (!daemon_.is_running()) return;
  const auto begin = std::chrono::steady_clock::now();
  wait_for_others(connections_, begin + std::min(kLastRequests, patience / 2));
  wait_for_others(requests_, begin + patience / 2);
  is_refusing_ = true;  // a new request would have too little time
  wait_for_others(requests_, begin + patience);
  suspended_->close(false);
  wait_for_others(requests_, std::chrono::steady_clock::now() + kLastResponses);
  const LockGuard lock(suspended_->mutex);
  for (const int socket : suspended_->without_stream) ::shutdown(socket, SHUT_RDWR);
}

/// A socket takes more only when much of its buffer is free, so what has left that buffer counts.
bool HttpServer::await_streams(Deadline until) {
  const auto streamed_bytes = [this] {
    const LockGuard lock(suspended_->mutex);
    auto bytes = suspended_->streamed_bytes;
    for (const int socket : suspended_->with_stream)
      if (int buffered = 0; ::ioctl(socket, SIOCOUTQ, &buffered) == 0)
        bytes -= static_cast<unsigned>(buffered);
    return bytes;
  };
  constexpr std::chrono::milliseconds kPoll{100};
  auto progressed = std::chrono::steady_clock::now();
  for (auto seen = streamed_bytes(); streams_ != 0;) {
    const auto now = std::chrono::steady_clock::now();
    if (const auto bytes = streamed_bytes(); std::exchange(seen, bytes) != bytes) progressed = now;
    if (now >= progressed + protocol::kSilentReceiver) break;
    if (now >= until) return false;
    UniqueLock lock(mutex_);
    if (streams_ != 0) idle_.wait_until(lock, std::min(until, now + kPoll));
  }
  return true;
}

void HttpServer::stop() {
  if (!daemon_.is_running()) return;
  suspended_->close(true);
  daemon_.stop();
}

runtime::GatewayLoad HttpServer::load() const {
  return {.connections = connections_,
          .responses = responses_.by_status(),
          .connection_limit = options_.most_connections,
          .refused_connections = refused_connections_};
}

}  // namespace processhub::gateway
