#include "transport/http/daemon.hpp"

#include <cstdlib>
#include <cstring>
#include <exception>
#include <system_error>
#include <utility>
#include <vector>

#include "transport/http/epoll_loop.hpp"
#include "transport/http/microhttpd.hpp"

namespace processhub::http {

namespace {

constexpr unsigned kSilenceSeconds = 30;
constexpr unsigned kMostThreads = 4'096;

struct Progress {
  enum class Stage : std::uint8_t { awaiting_head, not_admitted, admitted, served };

  IncomingPtr request{};
  Stage stage = Stage::awaiting_head;
  std::size_t body_size = 0;  ///< with what was too much to keep
};

/// With epoll, libmicrohttpd 0.9.75 spins for as long as a TLS handshake waits for its client.
bool uses_epoll(Daemon::Threads threads, bool has_tls) {
  return threads == Daemon::Threads::event_loop && !has_tls;
}

unsigned flags_for(Daemon::Threads threads, bool has_tls) {
  const bool is_loop = threads == Daemon::Threads::event_loop;
  unsigned flags = MHD_USE_NO_LISTEN_SOCKET | MHD_USE_ITC;
  flags |= is_loop ? MHD_ALLOW_SUSPEND_RESUME : MHD_USE_THREAD_PER_CONNECTION;
  flags |= uses_epoll(threads, has_tls) ? MHD_USE_EPOLL : MHD_USE_POLL_INTERNAL_THREAD;
  if (has_tls) flags |= MHD_USE_TLS;
  return flags;
}

}  // namespace

/// What libmicrohttpd calls.
struct Daemon::Callbacks {
  using Stage = Progress::Stage;

  static void on_connection(void* daemon, MHD_Connection* handle, void** /*context*/,
                            MHD_ConnectionNotificationCode what) {
    auto& self = *static_cast<Daemon*>(daemon);
    const Connection connection(handle, nullptr);  // it is not resumed from here
    if (what == MHD_CONNECTION_NOTIFY_STARTED) return self.service_.on_open(connection);
    self.service_.on_close(connection.socket());
  }

  /// Returns the context of the request.
  static void* on_target(void* daemon, const char* target, MHD_Connection* handle) try {
    auto& self = *static_cast<Daemon*>(daemon);
    const Connection connection(handle, self.loop_ ? self.loop_->running() : nullptr);
    return new Progress{self.service_.create(connection, target != nullptr ? target : "")};
  } catch (const std::exception&) {
    return nullptr;
  }

  static void on_head(Daemon& self, Progress& progress, const char* method, const char* version) {
    auto& request = *progress.request;
    const std::string length(request.connection.header("Content-Length"));
    request.method = method;
    request.has_zero_byte = request.target.has_zero_byte(version);
    request.is_too_large = std::strtoull(length.c_str(), nullptr, 10) > self.largest_body_;
    progress.stage = Stage::not_admitted;
    if (self.service_.admit(progress.request)) progress.stage = Stage::admitted;
  }

  /// A chunked body has no announced length, and no response can be sent before its end.
  static bool on_body(const Daemon& self, Progress& progress, std::string_view part) {
    progress.body_size += part.size();
    progress.request->is_too_large = progress.body_size > self.largest_body_;
    if (!progress.request->is_too_large) progress.request->body += part;
    return progress.body_size / 4 <= self.largest_body_;
  }

  static bool on_end(Daemon& self, Progress& progress) {
    const bool is_new = std::exchange(progress.stage, Stage::served) == Stage::admitted;
    return is_new ? self.service_.serve(progress.request) : self.service_.on_resume(progress.request);
  }

  /// Called with the head, with each part of the body, at the end, and after each resume.
  static MHD_Result on_input(void* daemon, MHD_Connection* /*handle*/, const char* /*path*/,
                             const char* method, const char* version, const char* part, std::size_t* size,
                             void** context) try {
    auto& self = *static_cast<Daemon*>(daemon);
    auto* progress = static_cast<Progress*>(*context);
    // A stopping libmicrohttpd discards a queued refusal, reports success, and continues with the request.
    if (progress == nullptr || progress->stage == Stage::not_admitted) return MHD_NO;
    if (progress->stage == Stage::awaiting_head) {
      on_head(self, *progress, method, version);
      return MHD_YES;
    }
    const bool goes_on =
        *size != 0 ? on_body(self, *progress, {part, std::exchange(*size, 0)}) : on_end(self, *progress);
    return goes_on ? MHD_YES : MHD_NO;
  } catch (const std::exception&) {  // it must not pass through C
    return MHD_NO;
  }

  static void on_completed(void* daemon, MHD_Connection* /*handle*/, void** context,
                           MHD_RequestTerminationCode /*why*/) {
    const std::unique_ptr<Progress> progress(static_cast<Progress*>(std::exchange(*context, nullptr)));
    if (progress && progress->stage != Stage::awaiting_head)
      static_cast<Daemon*>(daemon)->service_.on_complete(progress->request);
  }
};

Daemon::Daemon(Service& service, Threads threads, std::size_t largest_body, Tls tls)
    : service_(service), largest_body_(largest_body), tls_(std::move(tls)), handle_(start_library(threads)) {
  try {
    if (is_running() && uses_epoll(threads, !tls_.certificate.empty()))
      loop_ = std::make_unique<EpollLoop>(handle_, [this, threads] { return start_library(threads); });
  } catch (const std::system_error&) {
    stop();
  }
}

MHD_Daemon* Daemon::start_library(Threads threads) {
  const bool has_tls = !tls_.certificate.empty();
  std::vector<MHD_OptionItem> options;
  if (has_tls) {
    options.push_back({MHD_OPTION_HTTPS_MEM_CERT, 0, tls_.certificate.data()});
    options.push_back({MHD_OPTION_HTTPS_MEM_KEY, 0, tls_.key.data()});
    options.push_back({MHD_OPTION_HTTPS_PRIORITIES, 0, tls_.priorities.data()});
  }
#if MHD_VERSION >= 0x01000201
  // The service refuses a %00 with an explanation. The library would close the connection without one.
  if (::strverscmp(mhd().MHD_get_version(), "1.0.2") > 0)
    options.push_back({MHD_OPTION_ALLOW_BIN_ZERO_IN_URI_PATH, 1, nullptr});
#endif
  options.push_back({MHD_OPTION_END, 0, nullptr});
  const unsigned limit = threads == Threads::per_connection ? kMostThreads : ~0U;
  return mhd().MHD_start_daemon(flags_for(threads, has_tls), 0, nullptr, nullptr, Callbacks::on_input, this,
                                MHD_OPTION_NOTIFY_CONNECTION, Callbacks::on_connection, this,  //
                                MHD_OPTION_URI_LOG_CALLBACK, Callbacks::on_target, this,       //
                                MHD_OPTION_NOTIFY_COMPLETED, Callbacks::on_completed, this,    //
                                MHD_OPTION_CONNECTION_TIMEOUT, kSilenceSeconds,                //
                                MHD_OPTION_CONNECTION_LIMIT, limit,                            //
                                MHD_OPTION_ARRAY, options.data(), MHD_OPTION_END);
}

Daemon::~Daemon() { stop(); }

bool Daemon::add(int socket, const zmq_detail::SocketAddress& peer) {
  if (!loop_) return mhd().MHD_add_connection(handle_, socket, peer.data(), peer.size) == MHD_YES;
  loop_->add(socket, peer);
  return true;
}

void Daemon::stop() {
  if (loop_) loop_->stop();
  if (is_running()) mhd().MHD_stop_daemon(std::exchange(handle_, nullptr));
}

}  // namespace processhub::http
