#include "tools/http/server.hpp"

#include <sys/resource.h>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstdlib>
#include <exception>
#include <mutex>
#include <utility>

#include "tools/http/connection.hpp"
#include "transport/http/listener.hpp"
#include "transport/http/request_target.hpp"

namespace processhub::http {

namespace {

constexpr unsigned kSilence_s = 30;
constexpr std::chrono::seconds kToTake{1};    // the library does not tell of one that it has no memory for
constexpr unsigned kMostConnections = 4'096;  // with those that are being answered, or cut off

/// Most descriptors are for the work of the process.
std::size_t places_to_wait() {
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  return std::clamp<std::size_t>(files.rlim_cur / 4, 1, kMostWaiting);
}

bool announces_too_much(MHD_Connection* connection) {
  const std::string length(request_value(connection, MHD_HEADER_KIND, "Content-Length"));
  return std::strtoull(length.c_str(), nullptr, 10) > kLargestBody;
}

/// A request that is being received.
struct Incoming {
  RequestTarget target;
  std::string body{};
  bool has_head = false;
  /// It has passed the checks of its head, and has no response yet. A stopping libmicrohttpd discards a
  /// queued response, and continues with the request.
  bool is_admitted = false;
};

}  // namespace

class Server::Impl {
 public:
  explicit Impl(Handler handler) : handler_(std::move(handler)) {}

  /// The library's own way to accept takes a core when the process has no descriptors left.
  Result<void> start(const std::string& host, std::uint16_t port) {
    constexpr unsigned kFlags =
        MHD_USE_THREAD_PER_CONNECTION | MHD_USE_POLL_INTERNAL_THREAD | MHD_USE_ITC | MHD_USE_NO_LISTEN_SOCKET;
    daemon_.reset(mhd().MHD_start_daemon(kFlags, 0, nullptr, nullptr, on_input, this,        //
                                         MHD_OPTION_NOTIFY_CONNECTION, on_connection, this,  //
                                         MHD_OPTION_URI_LOG_CALLBACK, on_target, this,       //
                                         MHD_OPTION_NOTIFY_COMPLETED, on_completed, this,    //
                                         MHD_OPTION_CONNECTION_TIMEOUT, kSilence_s,          //
                                         MHD_OPTION_CONNECTION_LIMIT, kMostConnections, MHD_OPTION_END));
    if (!daemon_) return {ErrorCode::system, "there is no thread or no open file left for HTTP"};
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
    handed_over_ = mhd().MHD_add_connection(daemon_.get(), socket, peer.data(), peer.size) == MHD_YES;
    taken_.wait_for(lock, kToTake, [this] { return !handed_over_; });
  }

  static void on_connection(void* impl, MHD_Connection* connection, void**,
                            MHD_ConnectionNotificationCode what) {
    auto& self = *static_cast<Impl*>(impl);
    if (what != MHD_CONNECTION_NOTIFY_STARTED) return self.waiting_.leave(socket_of(connection));
    self.waiting_.enter(socket_of(connection));
    const std::lock_guard lock(self.mutex_);
    self.handed_over_ = false;
    self.taken_.notify_one();
  }

  /// Returns the context of the request.
  static void* on_target(void*, const char* target, MHD_Connection*) try {
    return new Incoming{RequestTarget(target != nullptr ? target : "")};
  } catch (const std::exception&) {
    return nullptr;
  }

  /// Called with the head, with each part of the body, and at the end.
  static MHD_Result on_input(void* self, MHD_Connection* connection, const char*, const char* method,
                             const char* version, const char* part, std::size_t* size, void** kept) try {
    if (*kept == nullptr) return MHD_NO;
    auto& incoming = *static_cast<Incoming*>(*kept);
    if (!std::exchange(incoming.has_head, true)) {
      if (incoming.target.has_zero_byte(version))
        return respond(connection, plain(kBadRequest, kZeroByteRefusal));
      if (announces_too_much(connection))
        return respond(connection,
                       plain(kTooLarge, "a body has " + std::to_string(kLargestBody) + " bytes at most"));
      incoming.is_admitted = true;
      return MHD_YES;
    }
    if (!std::exchange(incoming.is_admitted, false)) return MHD_NO;
    // The library passes the names in a form without their lengths.
    if (*size == 0 &&
        (incoming.body.find("%00") != std::string::npos || incoming.body.find('\0') != std::string::npos))
      return respond(connection, plain(kBadRequest, kZeroByteRefusal));
    if (*size == 0)
      return static_cast<Impl*>(self)->answer(
          connection, request_of(connection, method, incoming.target.path(), incoming.body));
    incoming.body.append(part, std::exchange(*size, 0));
    incoming.is_admitted = incoming.body.size() <= kLargestBody;
    return incoming.is_admitted ? MHD_YES : MHD_NO;
  } catch (const std::exception& failure) {  // it must not pass through C
    return respond(connection, plain(kFailed, failure.what()));
  }

  static void on_completed(void*, MHD_Connection*, void** kept, MHD_RequestTerminationCode) {
    delete static_cast<Incoming*>(std::exchange(*kept, nullptr));
  }

  MHD_Result answer(MHD_Connection* connection, const Request& request) {
    waiting_.leave(socket_of(connection));
    auto response = handler_(request);
    if (!response.stream) waiting_.enter(socket_of(connection));
    return respond(connection, std::move(response));
  }

  const Handler handler_;
  WaitingRoom waiting_{places_to_wait()};
  std::mutex mutex_{};
  std::condition_variable taken_{};
  bool handed_over_ = false;  ///< and not taken
  std::unique_ptr<MHD_Daemon, void (*)(MHD_Daemon*)> daemon_{nullptr, mhd().MHD_stop_daemon};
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
