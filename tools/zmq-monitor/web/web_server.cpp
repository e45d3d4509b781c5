#include "tools/zmq-monitor/web/web_server.hpp"

#include <atomic>
#include <iostream>
#include <mutex>
#include <random>
#include <utility>

#include "tools/http/server.hpp"
#include "tools/hubctl/forms/json_input.hpp"

namespace processhub::monitor {

namespace {

using http::first_of;
using http::plain;
using http::Request;
using http::Response;

constexpr std::size_t kQuestions = 3;  // under way at once: each asks all nodes
constexpr std::chrono::milliseconds kHeartbeat{5'000};
constexpr std::string_view kBearer = "Bearer ";
constexpr std::string_view kApi = "/api/";

std::string random_hex() {
  static constexpr std::string_view kDigits = "0123456789abcdef";
  std::random_device device;
  std::uniform_int_distribution<std::size_t> digit(0, kDigits.size() - 1);
  std::string out(32, '0');
  for (auto& c : out) c = kDigits[digit(device)];
  return out;
}

std::string with_nonce(std::string_view page, const std::string& nonce) {
  static constexpr std::string_view kMark = "{{nonce}}";
  std::string out;
  for (auto at = page.find(kMark); at != std::string_view::npos; at = page.find(kMark)) {
    out.append(page.substr(0, at)).append(nonce);
    page.remove_prefix(at + kMark.size());
  }
  return out.append(page);
}

constexpr std::string_view kLogin = R"(<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<title>zmq-monitor</title><style nonce="{{nonce}}">:root{color-scheme:light dark}
body{font:16px system-ui,sans-serif;display:grid;place-content:center;min-height:90vh;gap:1rem}
form{display:flex;gap:.5rem}input,button{font:inherit;padding:.5rem .75rem;border-radius:.5rem;border:1px solid}
</style><form method="post" action="/session"><input type="password" name="token" placeholder="Token"
autocomplete="current-password" autofocus aria-label="Token"><button>Open</button></form></html>
)";

Response show(http::Status status, std::string_view page) {
  const auto nonce = random_hex();
  return Response{status, "text/html; charset=utf-8", with_nonce(page, nonce)}.with(
      "Content-Security-Policy",
      "default-src 'none'; connect-src 'self'; form-action 'self'; base-uri 'none'; "
      "frame-ancestors 'none'; img-src data:; style-src 'nonce-" +
          nonce + "'; script-src 'nonce-" + nonce + "'");
}

bool logs_in(const Request& request) { return request.method == "POST" && request.path == "/session"; }

}  // namespace

class WebServer::Impl {
 public:
  Impl(WebOptions options, WebFeed& feed, Answer answer)
      : options_(std::move(options)), feed_(feed), answer_(std::move(answer)) {}
  ~Impl() { feed_.close(); }
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;

  Result<void> start() {
    auto server =
        http::Server::start(options_.listen.host, options_.listen.port, [this](const auto& request) {
          return route(request)
              .with("X-Content-Type-Options", "nosniff")
              .with("X-Frame-Options", "DENY")
              .with("Cross-Origin-Resource-Policy", "same-origin")
              .with("Referrer-Policy", "no-referrer");
        });
    if (!server) return {server.error().code, "web: " + server.error().message};
    port_ = server->port();
    server_ = std::move(*server);
    return {};
  }
  std::uint16_t port() const { return port_; }

 private:
  Response route(const Request& request) {
    if (auto refused = refusal(request)) return std::move(*refused);
    if (logs_in(request)) return log_in(request);
    if (request.path == "/") return show(http::kOk, web_page());
    if (request.path == "/events") return stream();
    if (request.path.starts_with(kApi)) return ask(request);
    return plain(http::kNotFound, "not found");
  }

  std::optional<Response> refusal(const Request& request) {
    const auto& headers = request.headers;
    if (!request.only_reads() && !logs_in(request))
      return plain(http::kNotAllowed, "this page is read-only").with("Allow", "GET, HEAD");
    if (headers.count("host") != 1 || !host_allowed(first_of(headers, "host"), options_.names))
      return plain(http::kMisdirected, "this host name is not allowed: see --name");
    if (first_of(headers, "sec-fetch-site") == "cross-site" && request.path != "/")
      return plain(http::kForbidden, "cross-site requests are not allowed");
    if (options_.token.empty() || same_secret(cookie(first_of(headers, "cookie"), cookie_name()), session_))
      return std::nullopt;
    const auto header = first_of(headers, "authorization");
    const bool shows_token = header.starts_with(kBearer);
    if (auto wait = logs_in(request) || shows_token ? has_to_wait(request) : std::nullopt) return wait;
    if (logs_in(request) || (shows_token && is_token(request, header.substr(kBearer.size()))))
      return std::nullopt;
    return (request.path == "/" ? show(http::kUnauthorized, kLogin)
                                : plain(http::kUnauthorized, "a token is needed"))
        .with("WWW-Authenticate", "Bearer");
  }

  /// While somebody there guesses, nothing is compared.
  std::optional<Response> has_to_wait(const Request& request) {
    const std::lock_guard lock(wrong_mutex_);
    const auto wait = wrong_.wait(request.peer, std::chrono::steady_clock::now());
    if (wait.count() == 0) return std::nullopt;
    const auto seconds = std::to_string(wait.count());
    return plain(http::kTooMany, "too many wrong tokens; try again in " + seconds + " s")
        .with("Retry-After", seconds);
  }

  bool is_token(const Request& request, const std::string& given) {
    if (options_.token.empty() || same_secret(given, options_.token)) return !options_.token.empty();
    const std::lock_guard lock(wrong_mutex_);
    const auto mistakes = wrong_.note(request.peer, std::chrono::steady_clock::now());
    std::cerr << "zmq-monitor: a wrong token from " + request.peer + ", " + std::to_string(mistakes) +
                     " so far\n";
    return false;
  }

  /// A cookie goes to all ports of its host: each port has its own.
  std::string cookie_name() const { return "zmq_monitor_" + std::to_string(port_); }

  Response log_in(const Request& request) {
    if (!is_token(request, first_of(request.parameters, "token"))) return show(http::kUnauthorized, kLogin);
    // Not the token itself: what a browser keeps is worth nothing once this program ends.
    return Response{http::kSeeOther}
        .with("Set-Cookie", cookie_name() + "=" + session_ + "; HttpOnly; SameSite=Strict; Path=/")
        .with("Location", "/");
  }

  Response stream() {
    if (!feed_.join())
      return plain(http::kUnavailable, "no more than " + std::to_string(kWebStreams) + " pages may be open");
    const std::shared_ptr<WebFeed> joined(&feed_, [](WebFeed* feed) { feed->leave(); });
    return {.type = "text/event-stream", .stream = [joined, cursor = WebFeed::Cursor{}]() mutable {
              return joined->next(cursor, kHeartbeat);
            }};
  }

  Response ask(const Request& request) {
    struct Turn {
      explicit Turn(std::atomic<std::size_t>& open) : open(open), first(open.fetch_add(1) < kQuestions) {}
      Turn(const Turn&) = delete;
      Turn& operator=(const Turn&) = delete;
      ~Turn() { --open; }
      std::atomic<std::size_t>& open;
      const bool first;
    };
    const Turn turn(questions_);
    if (!turn.first) return plain(http::kUnavailable, "too many requests at once");
    const auto answer =
        answer_(request.path.substr(kApi.size()), {request.parameters.begin(), request.parameters.end()});
    if (!answer) return plain(http::kNotFound, answer.error().message);
    return {http::kOk, "application/json", hubctl::to_line(*answer)};
  }

  const WebOptions options_;
  WebFeed& feed_;
  const Answer answer_;
  const std::string session_ = random_hex();
  std::atomic<std::size_t> questions_{0};
  std::mutex wrong_mutex_{};
  WrongTokens wrong_{};
  std::atomic<std::uint16_t> port_{0};
  std::optional<http::Server> server_{};  // ends before what it asks
};

Result<std::unique_ptr<WebServer>> WebServer::start(const WebOptions& options, WebFeed& feed, Answer answer) {
  if (options.token.empty() && !is_loopback(options.listen.host))
    return {ErrorCode::invalid,
            "web: " + options.listen.host + " can be reached from other machines: set --token-file"};
  if (!options.token.empty() && options.token.size() < kSmallestWebToken)
    return {ErrorCode::invalid,
            "web: the token is shorter than 16 characters; `openssl rand -hex 16` makes one"};
  auto impl = std::make_unique<Impl>(options, feed, std::move(answer));
  if (auto started = impl->start(); !started) return started.error();
  return std::unique_ptr<WebServer>(new WebServer(std::move(impl)));
}

WebServer::WebServer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
WebServer::~WebServer() = default;
std::uint16_t WebServer::port() const { return impl_->port(); }

}  // namespace processhub::monitor
