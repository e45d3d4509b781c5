#include "transport/gateway/http_server.hpp"

#include <array>
#include <cstdlib>

#include "transport/gateway/problems.hpp"
#include "transport/http/microhttpd.hpp"

namespace processhub::gateway {

namespace {

constexpr unsigned kSilenceSeconds = 30;
constexpr std::size_t kStreamBuffer = 16U << 10;

int socket_of(MHD_Connection* connection) {
  return mhd().MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
}

Response too_large(std::size_t limit) {
  return problem(413, {ErrorCode::invalid,
                       "the body is larger than " + std::to_string(limit) + " bytes (gateway_max_body)"});
}

MHD_Response* content_of(const ExchangePtr& exchange, Response& response) {
  if (!response.is_stream)
    return mhd().MHD_create_response_from_buffer(response.body.size(), response.body.data(),
                                                 MHD_RESPMEM_MUST_COPY);
  const auto read = [](void* of, std::uint64_t, char* into, std::size_t room) -> ssize_t {
    const auto size = (*static_cast<ExchangePtr*>(of))->read_stream(into, room);
    return size ? static_cast<ssize_t>(*size) : MHD_CONTENT_READER_END_OF_STREAM;
  };
  const auto release = [](void* of) { delete static_cast<ExchangePtr*>(of); };
  auto* owner = new ExchangePtr(exchange);
  auto* made = mhd().MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, kStreamBuffer, read, owner, release);
  if (made == nullptr) release(owner);
  return made;
}

}  // namespace

/// What libmicrohttpd calls, on its thread.
struct Callbacks {
  /// The context of a connection is a flag: it is still a stranger.
  static void on_connection(void* server, MHD_Connection* connection, void** context,
                            MHD_ConnectionNotificationCode what) {
    auto& self = *static_cast<HttpServer*>(server);
    if (what == MHD_CONNECTION_NOTIFY_STARTED) {
      *context = new bool(true);
      self.strangers_.enter(socket_of(connection));
      --self.arriving_;
      if (self.evictions_due_ == 0) return;
      --self.evictions_due_;
      self.strangers_.make_room();
      return;
    }
    const std::unique_ptr<bool> is_stranger(static_cast<bool*>(std::exchange(*context, nullptr)));
    if (*is_stranger) self.strangers_.leave(socket_of(connection));
    --self.connections_;
  }

  /// Returns the context of the request.
  static void* on_target(void* server, const char* target, MHD_Connection* connection) try {
    return new ExchangePtr(std::make_shared<Exchange>(static_cast<HttpServer*>(server)->suspended_,
                                                      connection, target != nullptr ? target : ""));
  } catch (const std::exception&) {
    return nullptr;
  }

  static bool on_head(HttpServer& self, MHD_Connection* connection, const ExchangePtr& exchange,
                      const char* method, const char* version) {
    exchange->stage = Exchange::Stage::not_admitted;
    exchange->method = method;
    {
      const LockGuard lock(self.mutex_);
      ++self.requests_;
    }
    if (auto refused = self.refusal(*exchange, version)) {
      refused->headers.emplace_back("Connection", "close");
      return self.queue(connection, exchange, std::move(*refused));
    }
    exchange->stage = Exchange::Stage::admitted;
    auto* is_stranger = static_cast<bool*>(
        mhd().MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context);
    if (exchange->method != "OPTIONS" && std::exchange(*is_stranger, false))
      self.strangers_.leave(socket_of(connection));
    return true;
  }

  /// A chunked body has no announced length, and no response can be sent before its end.
  static bool on_body(const HttpServer& self, Exchange& exchange, std::string_view part) {
    exchange.body_size += part.size();
    if (exchange.body_size <= self.options_.largest_body) exchange.body += part;
    return exchange.body_size / 4 <= self.options_.largest_body;
  }

  /// Also after the connection has been resumed.
  static bool on_end(HttpServer& self, MHD_Connection* connection, const ExchangePtr& exchange) {
    static const auto& if_closed =
        *new Response(problem({ErrorCode::unknown, "the node stopped before the answer came"}));
    if (exchange->body_size > self.options_.largest_body)
      return self.queue(connection, exchange, too_large(self.options_.largest_body));
    if (std::exchange(exchange->stage, Exchange::Stage::dispatched) == Exchange::Stage::admitted)
      self.handler_.handle(exchange);
    auto response = exchange->take_response(if_closed);
    return !response || self.queue(connection, exchange, std::move(*response));
  }

  static MHD_Result on_input(void* server, MHD_Connection* connection, const char* /*path*/,
                             const char* method, const char* version, const char* part, std::size_t* size,
                             void** kept) try {
    auto& self = *static_cast<HttpServer*>(server);
    if (*kept == nullptr) return MHD_NO;
    const auto& exchange = *static_cast<ExchangePtr*>(*kept);
    const bool is_head = exchange->stage == Exchange::Stage::awaiting_head;
    // A stopping libmicrohttpd discards a queued refusal, reports success, and continues with the request.
    if (exchange->stage == Exchange::Stage::not_admitted) return MHD_NO;
    const bool goes_on = is_head      ? on_head(self, connection, exchange, method, version)
                         : *size != 0 ? on_body(self, *exchange, {part, std::exchange(*size, 0)})
                                      : on_end(self, connection, exchange);
    return goes_on ? MHD_YES : MHD_NO;
  } catch (const std::exception&) {  // it must not pass through C
    return MHD_NO;
  }

  static void on_completed(void* server, MHD_Connection* /*connection*/, void** kept,
                           MHD_RequestTerminationCode /*why*/) {
    const std::unique_ptr<ExchangePtr> exchange(static_cast<ExchangePtr*>(std::exchange(*kept, nullptr)));
    if (!exchange || (*exchange)->stage == Exchange::Stage::awaiting_head) return;
    (*exchange)->complete();
    auto& self = *static_cast<HttpServer*>(server);
    const LockGuard lock(self.mutex_);
    if (--self.requests_ == 0 && self.is_closing_) self.idle_.notify_all();
  }
};

/// The library's own way to accept takes a core when the process has no descriptors left.
HttpServer::HttpServer(Options options, UniqueFd socket, RequestHandler& handler)
    : options_(std::move(options)),
      handler_(handler),
      strangers_(options_.most_connections + 1),
      socket_(std::move(socket)) {
  unsigned flags = MHD_USE_EPOLL_INTERNAL_THREAD | MHD_ALLOW_SUSPEND_RESUME | MHD_USE_NO_LISTEN_SOCKET;
  std::array<MHD_OptionItem, 3> tls{};
  if (!options_.certificate.empty()) {
    flags |= MHD_USE_TLS;
    tls[0] = {MHD_OPTION_HTTPS_MEM_CERT, 0, const_cast<char*>(options_.certificate.c_str())};
    tls[1] = {MHD_OPTION_HTTPS_MEM_KEY, 0, const_cast<char*>(options_.key.c_str())};
  }
  daemon_ = mhd().MHD_start_daemon(flags, 0, nullptr, nullptr, Callbacks::on_input, this,         //
                                   MHD_OPTION_NOTIFY_CONNECTION, Callbacks::on_connection, this,  //
                                   MHD_OPTION_URI_LOG_CALLBACK, Callbacks::on_target, this,       //
                                   MHD_OPTION_NOTIFY_COMPLETED, Callbacks::on_completed, this,    //
                                   MHD_OPTION_CONNECTION_TIMEOUT, kSilenceSeconds,                //
                                   MHD_OPTION_CONNECTION_LIMIT, ~0U,  // take() counts
                                   MHD_OPTION_ARRAY, tls.data(), MHD_OPTION_END);
}

void HttpServer::open() {
  listener_ = std::make_unique<http::Listener>(std::move(socket_),
                                               [this](int socket, const auto& peer) { take(socket, peer); });
}

/// A burst of silent connections must make room even before libmicrohttpd's thread has seen them.
bool HttpServer::find_room() {
  const bool can_evict_later = arriving_ > evictions_due_;  // read first: they may arrive meanwhile
  if (connections_ < options_.most_connections || strangers_.make_room()) return true;
  if (can_evict_later) ++evictions_due_;
  return can_evict_later;
}

void HttpServer::take(int socket, const zmq_detail::SocketAddress& peer) {
  if (find_room()) {
    ++connections_;
    ++arriving_;
    if (mhd().MHD_add_connection(daemon_, socket, peer.data(), peer.size) == MHD_YES) return;
    --arriving_;
    --connections_;
    return;
  }
  const UniqueFd refused(socket);
  const auto response =
      problem({ErrorCode::overloaded, "the gateway has too many connections (gateway_connections)"});
  {
    const LockGuard lock(mutex_);
    ++load_.responses[response.status];
  }
  if (!options_.certificate.empty()) return;
  const auto text =
      "HTTP/1.1 503 Service Unavailable\r\nConnection: close\r\nRetry-After: 1\r\nContent-Type: " +
      std::string(response.type) + "\r\nContent-Length: " + std::to_string(response.body.size()) +
      "\r\n\r\n" + response.body;
  ::send(socket, text.data(), text.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  ::shutdown(socket, SHUT_WR);
  std::array<char, 4'096> request{};  // unread bytes would turn the close into a reset
  ::recv(socket, request.data(), request.size(), MSG_DONTWAIT);
}

std::optional<Response> HttpServer::refusal(Exchange& exchange, const char* version) {
  if (auto refused = handler_.refusal(exchange)) return refused;
  if (is_closing_) return problem({ErrorCode::stopped, "this node is stopping"});
  if (exchange.target.has_zero_byte(version)) return problem({ErrorCode::invalid, http::kZeroByteRefusal});
  const auto length = exchange.header("Content-Length");
  if (std::strtoull(std::string(length).c_str(), nullptr, 10) > options_.largest_body)
    return too_large(options_.largest_body);
  return std::nullopt;
}

bool HttpServer::queue(MHD_Connection* connection, const ExchangePtr& exchange, Response response) {
  {
    const LockGuard lock(mutex_);
    ++load_.responses[response.status];
  }
  const std::unique_ptr<MHD_Response, void (*)(MHD_Response*)> made(content_of(exchange, response),
                                                                    mhd().MHD_destroy_response);
  if (!made) return false;
  const auto add = [&](const char* name, const char* value) {
    mhd().MHD_add_response_header(made.get(), name, value);
  };
  if (response.type != nullptr) add("Content-Type", response.type);
  if (exchange->method != "POST") add("Cache-Control", "no-store");
  if (!exchange->origin.empty()) {
    add("Access-Control-Allow-Origin", exchange->origin.c_str());
    add("Access-Control-Expose-Headers", "Idempotency-Key-Ignored, Retry-After");
  }
  for (const auto& [name, value] : response.headers) add(name, value.c_str());
  return mhd().MHD_queue_response(connection, response.status, made.get()) == MHD_YES;
}

void HttpServer::stop_accepting() {
  is_closing_ = true;
  listener_.reset();
  socket_.reset();
}

void HttpServer::wait_for_requests(std::chrono::milliseconds patience) {
  const auto until = std::chrono::steady_clock::now() + patience;
  UniqueLock lock(mutex_);
  while (requests_ != 0 && idle_.wait_until(lock, until) == std::cv_status::no_timeout) {
  }
}

void HttpServer::close(std::chrono::milliseconds patience) {
  constexpr std::chrono::milliseconds kLastResponses{100};
  stop_accepting();
  if (daemon_ == nullptr) return;
  wait_for_requests(patience);
  suspended_->close();
  wait_for_requests(kLastResponses);
  mhd().MHD_stop_daemon(std::exchange(daemon_, nullptr));
}

runtime::GatewayLoad HttpServer::load() const {
  const LockGuard lock(mutex_);
  auto load = load_;
  load.connections = connections_;
  return load;
}

}  // namespace processhub::gateway
