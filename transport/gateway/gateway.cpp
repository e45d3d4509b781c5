#include "transport/gateway/gateway.hpp"

#include <algorithm>
#include <condition_variable>
#include <iterator>
#include <thread>

#include "core/api/system_messages.hpp"
#include "core/base/thread_name.hpp"
#include "core/config/forms/values.hpp"
#include "transport/gateway/access.hpp"
#include "transport/gateway/concerns.hpp"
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
  std::unique_ptr<Certificate> certificate{};  ///< null: no TLS
};

Result<Files> read_files(const HubConfig& config) {
  Files files;
  if (!config.gateway_tokens.empty()) {
    auto tokens = read_tokens(config.gateway_tokens);
    if (!tokens) return {ErrorCode::invalid, "gateway_tokens: " + tokens.error().message};
    files.tokens = std::move(*tokens);
  }
  if (config.gateway_certificate.empty()) return files;
  files.certificate = std::make_unique<Certificate>(config);
  if (const auto read = files.certificate->load(); !read.ok()) return read.error();
  return files;
}

Response wrong_method(const std::string& allowed) {
  auto response = problem(405, {ErrorCode::invalid, "this route takes " + allowed});
  response.headers.emplace_back("Allow", allowed == "GET" ? "GET, HEAD" : allowed);
  return response;
}

Response preflight() {
  return {
      .status = 204,
      .headers = {
          {"Access-Control-Allow-Methods", "GET, POST"},
          {"Access-Control-Allow-Headers",
           "Authorization, Content-Type, Idempotency-Key, Last-Event-ID, traceparent, tracestate, baggage"},
          {"Access-Control-Max-Age", "600"}}};
}

class HttpGateway final : public runtime::Gateway, private RequestHandler {
 public:
  HttpGateway(Hub::Impl& hub, const HubConfig& config, Files files, UniqueFd socket)
      : hub_(hub),
        url_((files.certificate ? "https://" : "http://") +
             config.gateway.substr(0, config.gateway.rfind(':') + 1) + std::to_string(http::port_of(socket))),
        stream_age_(config.gateway_stream_age),
        json_(*hub.worker_types(), config),
        openapi_(openapi_document(*hub.worker_types(), config, json_.lossless_types())),
        access_(config, hub.durable_subscriptions(), std::move(files.tokens), hub.log()),
        concerns_(hub.log()),
        redactor_(hub.log()),
        certificate_(std::move(files.certificate)),
        feeds_(hub, json_),
        server_({config.gateway_connections, config.gateway_max_body, certificate_.get()}, std::move(socket),
                *this, concerns_) {}

  bool is_usable() const { return server_.is_usable(); }

  void open() override {
    server_.open();
    ticker_ = std::jthread([this](const std::stop_token& stop) { tick(stop); });
    hub_.log().info(LogPart::hub, "gateway: " + url_);
  }
  void close(std::chrono::milliseconds patience) override {
    const LockGuard lock(closing_);
    server_.close(patience);
    access_.flush();
  }
  bool end_streams(std::chrono::milliseconds patience) override {
    const LockGuard lock(closing_);
    const auto until = std::chrono::steady_clock::now() + patience;
    ticker_ = {};
    const auto ended = feeds_.end_all(std::min(patience, std::chrono::milliseconds(500)));
    const bool had_time = server_.await_streams(until);
    std::size_t unsent = 0;
    for (const auto& stream : ended) unsent += stream->count_unread();
    server_.stop();
    if (unsent != 0)
      hub_.log().warn(LogPart::hub, "this node has left without sending at least " + std::to_string(unsent) +
                                        " publications to event streams, whose readers were too slow");
    return had_time || unsent == 0;
  }
  std::string url() const override { return url_; }
  runtime::GatewayLoad load() const override {
    auto load = server_.load();
    load.streams = feeds_.streams();
    load.token_file_broken = access_.concern().has_value();
    if (certificate_) load.certificate_expires = certificate_->expires();
    return load;
  }
  std::vector<protocol::Concern> concerns() const override {
    auto all = concerns_.list(boot_now());
    if (const auto of_tokens = access_.concern()) all.push_back(*of_tokens);
    if (certificate_) std::ranges::copy(certificate_->concerns(), std::back_inserter(all));
    return all;
  }
  std::vector<runtime::RecentFailures> recent_failures() const override {
    return server_.responses().recent_failures();
  }

 private:
  std::optional<Response> refusal(Exchange& exchange) override { return access_.admit(exchange); }

  void handle(const ExchangePtr& exchange) override {
    if (auto response = route(exchange)) exchange->respond(std::move(*response));
  }

  /// None: the response comes later.
  std::optional<Response> route(const ExchangePtr& exchange) {
    constexpr std::string_view kTopics = "/v1/topics/";
    const auto path = exchange->path;
    const bool reads = exchange->method == "GET" || exchange->method == "HEAD";
    if (exchange->method == "OPTIONS") return preflight();
    if (path == "/v1/openapi.json") return reads ? Response{200, kJsonType, openapi_} : wrong_method("GET");
    if (path.starts_with(kTopics)) {
      if (!reads) return wrong_method("GET");
      const auto pattern = path.substr(kTopics.size());
      if (auto refused = access_.authorize_subscription(*exchange, pattern)) return refused;
      feeds_.add(std::string(pattern), exchange);
      // tick() or end_streams() may have missed it. A browser reconnects after an empty stream, but not after
      // a 503.
      if (access_.has_stale_token(*exchange) || server_.is_draining()) exchange->end_stream();
      return std::nullopt;
    }
    if (path.starts_with(kViewsPath)) {
      if (!reads) return wrong_method("GET");
      // The query applies the token's ids itself.
      const auto check = [](const Principal& who, const Token& /*token*/) {
        return authorize(who, MessageVerb::call, {}, kFindMessage);
      };
      if (auto refused = access_.authorize(*exchange, "query", check)) return refused;
      find_views(hub_, json_, redactor_, exchange);
      return std::nullopt;
    }
    const auto message = MessageRoute::parse(exchange->target);
    if (!message) return problem(message.error());
    if (exchange->method != "POST") return wrong_method("POST");
    if (message->verb == "publish") {
      if (auto refused = access_.authorize_publication(*exchange, message->id, message->message))
        return refused;
      publish(hub_, json_, redactor_, *hub_.durable_subscriptions(), *message, exchange);
      return std::nullopt;
    }
    const auto check = [&](const Principal& who, const Token& /*token*/) {
      using enum MessageVerb;
      const auto verb = message->verb == "call" ? call : message->verb == "cast" ? cast : send;
      return authorize(who, verb, message->id, message->message);
    };
    if (auto refused = access_.authorize(*exchange, message->verb, check)) return refused;
    deliver(hub_, json_, redactor_, *message, exchange);
    return std::nullopt;
  }

  void tick(const std::stop_token& stop) {
    name_this_thread("ph-streams");
    constexpr unsigned kTicksOfHeartbeat = 5;
    std::mutex mutex;
    std::unique_lock lock(mutex);
    std::condition_variable_any never;
    for (unsigned ticks = 1;
         !never.wait_for(lock, stop, std::chrono::seconds(1), [&] { return stop.stop_requested(); });
         ++ticks) {
      if (access_.tick())
        feeds_.end_if(
            [this](const EventStream& stream) { return access_.has_stale_token(stream.exchange()); });
      if (stream_age_.count() != 0)
        feeds_.end_if([this](const EventStream& stream) { return stream.age() >= stream_age_; });
      if (certificate_) certificate_->reload(hub_.log());
      feeds_.tick(ticks % kTicksOfHeartbeat == 0);
    }
  }

  Hub::Impl& hub_;
  const std::string url_;
  const std::chrono::milliseconds stream_age_;
  JsonMapping json_;
  const std::string openapi_;
  Access access_;
  Concerns concerns_;
  Redactor redactor_;
  const std::unique_ptr<Certificate> certificate_;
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
  const bool has_tls = files->certificate != nullptr;
  auto made = std::make_unique<HttpGateway>(hub, config, std::move(*files), std::move(*socket));
  if (!made->is_usable()) return {ErrorCode::system, "gateway: out of threads or file descriptors"};
  if (!has_tls && !endpoint.is_loopback())
    hub.log().warn(
        LogPart::hub,
        "gateway: tokens cross the network in clear text; set gateway_certificate, or use a proxy with TLS");
  return std::unique_ptr<runtime::Gateway>(std::move(made));
}

}  // namespace processhub::gateway
