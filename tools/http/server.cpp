#include "tools/http/server.hpp"

#include <sys/resource.h>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <exception>
#include <mutex>
#include <utility>

#include "core/base/text/strings.hpp"
#include "transport/http/daemon.hpp"
#include "transport/http/listener.hpp"
#include "transport/http/microhttpd.hpp"

namespace processhub::http {

namespace {

constexpr std::chrono::seconds kToTake{1};  // the library does not tell of one that it has no memory for

/// Most descriptors are for the work of the process.
std::size_t places_to_wait() {
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  return std::clamp<std::size_t>(files.rlim_cur / 4, 1, kMostWaiting);
}

Request request_of(const Incoming& incoming) {
  const auto connection = incoming.connection;
  Request request{std::string(incoming.method), std::string(incoming.target.path()), connection.peer()};
  for (const auto& [name, value] : connection.headers())
    request.headers.emplace(lower(name), value.value_or(""));
  for (const auto& [name, value] : connection.parameters())
    request.parameters.emplace(name, value.value_or(""));
  if (!incoming.body.empty()) request.parameters.merge(connection.parse_form(incoming.body));
  return request;
}

std::optional<Response> refusal_of(const Incoming& incoming) {
  // The library passes the names in a form without their lengths.
  if (incoming.has_zero_byte || incoming.body.find("%00") != std::string::npos ||
      incoming.body.find('\0') != std::string::npos)
    return plain(kBadRequest, kZeroByteRefusal);
  if (incoming.is_too_large)
    return plain(kTooLarge, "the body is larger than " + std::to_string(kLargestBody) + " bytes");
  return std::nullopt;
}

/// The pieces of a stream, cut to the room that the library has.
struct Pieces {
  Response::Stream next{};
  std::string piece{};
  std::size_t sent = 0;

  std::optional<std::size_t> operator()(char* into, std::size_t room) {
    while (sent == piece.size()) {
      auto more = next();
      if (!more) return std::nullopt;
      piece = std::move(*more);
      sent = 0;
    }
    const auto size = piece.copy(into, room, sent);
    sent += size;
    return size;
  }
};

bool respond(Connection connection, Response response) {
  auto out = response.stream ? Outgoing(Pieces{std::move(response.stream)}) : Outgoing(response.body);
  out.use_http_1_0();  // the connection must not live on as that of a client without a token
  out.add_header("Cache-Control", "no-store");
  if (!response.type.empty()) out.add_header("Content-Type", response.type.c_str());
  for (const auto& [name, value] : response.headers) out.add_header(name.c_str(), value.c_str());
  return out.send(connection, response.status);
}

}  // namespace

class Server::Impl final : private Service {
 public:
  explicit Impl(Handler handler) : handler_(std::move(handler)) {}

  Result<void> start(const std::string& host, std::uint16_t port) {
    if (!daemon_.is_running())
      return {ErrorCode::system, "the HTTP server is out of threads or file descriptors"};
    auto port_socket = listen_at(host, port);
    if (!port_socket) return port_socket.error();
    listener_ = std::make_unique<Listener>(std::move(*port_socket),
                                           [this](int socket, const auto& peer) { hand_over(socket, peer); });
    return {};
  }
  std::uint16_t port() const { return listener_->port(); }

 private:
  /// One at a time: what waits for the library has a descriptor, and no place in the waiting room yet.
  void hand_over(int socket, const zmq_detail::SocketAddress& peer) {
    std::unique_lock lock(mutex_);
    handed_over_ = daemon_.add(socket, peer);
    taken_.wait_for(lock, kToTake, [this] { return !handed_over_; });
  }

  void on_open(Connection connection) override {
    waiting_.enter(connection.socket());
    const std::lock_guard lock(mutex_);
    handed_over_ = false;
    taken_.notify_one();
  }

  void on_close(int socket) override { waiting_.leave(socket); }

  bool admit(const IncomingPtr& request) override {
    const auto refused = refusal_of(*request);
    if (refused) respond(request->connection, *refused);
    return !refused;
  }

  bool serve(const IncomingPtr& request) override try {
    const auto connection = request->connection;
    if (const auto refused = refusal_of(*request)) return respond(connection, *refused);
    waiting_.leave(connection.socket());
    auto response = handler_(request_of(*request));
    if (!response.stream) waiting_.enter(connection.socket());
    return respond(connection, std::move(response));
  } catch (const std::exception& failure) {
    return respond(request->connection, plain(kFailed, failure.what()));
  }

  const Handler handler_;
  WaitingRoom waiting_{places_to_wait()};
  std::mutex mutex_{};
  std::condition_variable taken_{};
  bool handed_over_ = false;  ///< and not taken
  Daemon daemon_{*this, Daemon::Threads::per_connection, kLargestBody, {}};
  std::unique_ptr<Listener> listener_{};  // ends first
};

Result<Server> Server::start(const std::string& host, std::uint16_t port, Handler handler) {
  if (const auto usable = mhd().check(); !usable) return usable.error();
  auto impl = std::make_unique<Impl>(std::move(handler));
  if (auto started = impl->start(host, port); !started) return started.error();
  return Server(std::move(impl));
}

Server::Server(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Server::Server(Server&&) noexcept = default;
Server& Server::operator=(Server&&) noexcept = default;
Server::~Server() = default;

std::uint16_t Server::port() const { return impl_->port(); }

}  // namespace processhub::http
