#include "transport/gateway/gateway.hpp"

#include <condition_variable>
#include <fstream>
#include <sstream>
#include <thread>

#include "core/config/forms/values.hpp"
#include "transport/gateway/access.hpp"
#include "transport/gateway/http_server.hpp"
#include "transport/gateway/message_route.hpp"
#include "transport/gateway/openapi.hpp"
#include "transport/gateway/problems.hpp"
#include "transport/gateway/topic_feeds.hpp"
#include "transport/gateway/view_route.hpp"
#include "transport/http/guard.hpp"
#include "transport/http/microhttpd.hpp"

namespace processhub::gateway {

namespace {

struct Files {
  std::vector<Token> tokens{};
  std::string certificate{};
  std::string key{};
};

Error of_option(const char* option, const std::string& text) {
  return {ErrorCode::invalid, option + (": " + text)};
}

Result<std::string> read_pem(const char* option, const std::string& path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  if (text.view().find("-----BEGIN") == std::string_view::npos)
    return of_option(option, path + " is no readable PEM file");
  return text.str();
}

Result<Files> read_files(const HubConfig& config) {
  Files files;
  if (!config.gateway_tokens.empty()) {
    auto tokens = read_tokens(config.gateway_tokens);
    if (!tokens) return of_option("gateway_tokens", tokens.error().message);
    files.tokens = std::move(*tokens);
  }
  if (config.gateway_certificate.empty()) return files;
  if (const auto safe = check_secret_file(config.gateway_key); !safe)
    return of_option("gateway_key", safe.error().message);
  const auto certificate = read_pem("gateway_certificate", config.gateway_certificate);
  const auto key = read_pem("gateway_key", config.gateway_key);
  if (!certificate || !key) return certificate ? key.error() : certificate.error();
  return Files{std::move(files.tokens), *certificate, *key};
}

Response wrong_method(const char* allowed) {
  auto response = problem(405, {ErrorCode::invalid, std::string("this route takes ") + allowed});
  response.headers.emplace_back("Allow", allowed);
  return response;
}

Response preflight() {
  return {.status = 204,
          .headers = {{"Access-Control-Allow-Methods", "GET, POST"},
                      {"Access-Control-Allow-Headers",
                       "Authorization, Content-Type, Idempotency-Key, traceparent, tracestate"},
                      {"Access-Control-Max-Age", "600"}}};
}

class HttpGateway final : public runtime::Gateway, private RequestHandler {
 public:
  HttpGateway(Hub::Impl& hub, const HubConfig& config, Files files, UniqueFd socket)
      : hub_(hub),
        url_((files.certificate.empty() ? "http://" : "https://") +
             config.gateway.substr(0, config.gateway.rfind(':') + 1) + std::to_string(http::port_of(socket))),
        openapi_(openapi_document(*hub.worker_types(), config)),
        access_(config, std::move(files.tokens), hub.log()),
        concerns_(hub.log()),
        feeds_(hub),
        server_({config.gateway_connections, config.gateway_max_body, std::move(files.certificate),
                 std::move(files.key)},
                std::move(socket), *this) {}

  bool is_usable() const { return server_.is_usable(); }

  void open() override {
    server_.open();
    ticker_ = std::jthread([this](const std::stop_token& stop) { tick(stop); });
    hub_.log().info(LogPart::hub, "gateway: " + url_);
  }
  void close(std::chrono::milliseconds patience) override {
    const LockGuard lock(closing_);
    ticker_ = {};
    server_.stop_accepting();
    feeds_.end_all();
    server_.close(patience);
    access_.flush();
  }
  std::string url() const override { return url_; }
  runtime::GatewayLoad load() const override {
    auto load = server_.load();
    load.streams = feeds_.streams();
    return load;
  }
  std::vector<protocol::Concern> concerns() const override { return concerns_.list(boot_now()); }

 private:
  std::optional<Response> refusal(Exchange& exchange) override { return access_.admit(exchange); }

  void handle(const ExchangePtr& exchange) override {
    if (auto response = route(exchange)) exchange->respond(std::move(*response));
  }

  /// None: the response comes later.
  std::optional<Response> route(const ExchangePtr& exchange) {
    constexpr std::string_view kTopics = "/v1/topics/";
    const auto path = exchange->path;
    if (exchange->method == "OPTIONS") return preflight();
    if (path == "/v1/openapi.json")
      return exchange->method == "GET" ? Response{200, kJsonType, openapi_} : wrong_method("GET");
    if (path.starts_with(kTopics)) {
      if (exchange->method != "GET") return wrong_method("GET");
      if (auto refused = access_.authorize(*exchange, Right::call, "subscribe", {})) return refused;
      feeds_.add(std::string(path.substr(kTopics.size())), exchange);
      if (access_.tokens_changed_since(*exchange)) exchange->end_stream();  // tick() may have missed it
      return std::nullopt;
    }
    if (path.starts_with(kViewsPath)) {
      if (exchange->method != "GET") return wrong_method("GET");
      if (auto refused = access_.authorize(*exchange, Right::query, "query", {})) return refused;
      find_views(hub_, exchange);
      return std::nullopt;
    }
    const auto message = MessageRoute::parse(exchange->target);
    if (!message) return problem(message.error());
    if (exchange->method != "POST") return wrong_method("POST");
    if (auto refused = access_.authorize(*exchange, Right::call, message->verb, message->id)) return refused;
    deliver(hub_, concerns_, *message, exchange);
    return std::nullopt;
  }

  /// A stream's token may have been revoked, so all streams end when the tokens change. Browsers reconnect.
  void tick(const std::stop_token& stop) {
    constexpr unsigned kTicksOfHeartbeat = 5;
    std::mutex mutex;
    std::unique_lock lock(mutex);
    std::condition_variable_any never;
    for (unsigned ticks = 1;
         !never.wait_for(lock, stop, std::chrono::seconds(1), [&] { return stop.stop_requested(); });
         ++ticks) {
      if (access_.tick()) feeds_.end_all();
      if (ticks % kTicksOfHeartbeat == 0) feeds_.send_heartbeats();
    }
  }

  Hub::Impl& hub_;
  const std::string url_;
  const std::string openapi_;
  Access access_;
  Concerns concerns_;
  TopicFeeds feeds_;
  HttpServer server_;
  Mutex closing_{};
  std::jthread ticker_{};
};

}  // namespace

Result<void> check_gateway(const HubConfig& config) {
  if (auto usable = mhd().check("gateway: "); !usable) return usable;
  const auto files = read_files(config);
  return files ? Result<void>() : files.error();
}

Result<std::unique_ptr<runtime::Gateway>> make_gateway(Hub::Impl& hub, const HubConfig& config) {
  if (const auto usable = mhd().check("gateway: "); !usable) return usable.error();
  auto files = read_files(config);
  if (!files) return files.error();
  const auto endpoint = config::parse_endpoint("tcp://" + config.gateway).value();
  const auto host = endpoint.host == "*"    ? "0.0.0.0"
                    : endpoint.host == "lo" ? "127.0.0.1"
                                            : http::host_of(endpoint.host);
  auto socket = http::listen_at(host, endpoint.port);
  if (!socket) return {socket.error().code, "gateway: " + socket.error().message};
  for (const auto& token : files->tokens)
    if (token.rights.listed.empty() && !config.store.empty())
      hub.log().warn(LogPart::hub, "gateway: the token '" + token.name +
                                       "' lists no rights, so it can also list all entities and read their "
                                       "views; `rights = call` prevents that");
  const bool has_tls = !files->certificate.empty();
  auto made = std::make_unique<HttpGateway>(hub, config, std::move(*files), std::move(*socket));
  if (!made->is_usable())
    return has_tls
               ? of_option("gateway_key", "it does not fit gateway_certificate, or one of them is damaged")
               : Error{ErrorCode::system, "gateway: there is no thread or no open file left"};
  if (!has_tls && !endpoint.is_loopback())
    hub.log().warn(
        LogPart::hub,
        "gateway: tokens cross the network in clear text; set gateway_certificate, or use a proxy with TLS");
  return std::unique_ptr<runtime::Gateway>(std::move(made));
}

}  // namespace processhub::gateway
