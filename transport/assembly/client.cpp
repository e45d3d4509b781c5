// Client's members: each makes a request of its arguments and gives it to the engine.
#include <algorithm>
#include <utility>

#include "core/api/outcomes.hpp"
#include "core/api/sending.hpp"
#include "core/base/clock.hpp"
#include "core/node/open_answers.hpp"
#include "core/protocol/wire/topic_messages.hpp"
#include "core/runtime/calls/let_go.hpp"
#include "core/runtime/calls/moved_from.hpp"
#include "core/runtime/operate/signals.hpp"
#include "processhub/client.hpp"
#include "processhub/message.hpp"
#include "transport/assembly/client_engine.hpp"
#include "transport/assembly/client_json.hpp"
#include "transport/assembly/long_calls.hpp"
#include "transport/zmq/addresses/tcp_address.hpp"

namespace processhub {

using assembly::AdminCall;
using assembly::ClientEngine;
using protocol::ClientRequest;

namespace {

// The node gives up a start or stop at its timeout and says so; its answer needs a moment to get here.
constexpr std::chrono::milliseconds kAnswerOnItsWay{500};
constexpr std::chrono::milliseconds kLongestWait = std::chrono::hours(24);

/// Nodes refuse a timeout beyond 32 bits.
std::chrono::milliseconds bounded(std::chrono::milliseconds time) {
  return std::clamp(time, std::chrono::milliseconds(0), kLongestWait);
}

Time deadline_in(std::chrono::milliseconds time) { return boot_now() + bounded(time); }

ClientRequest admin_request(std::string_view verb, Bytes args, Time deadline, CallAnswer answer) {
  return {ClientRequest::Kind::admin, {}, {std::string(verb), std::move(args)}, deadline, std::move(answer)};
}

}  // namespace

class Client::Impl {
 public:
  static std::unique_ptr<Impl> make(const ClientConfig& config, std::unique_ptr<ClientPoller> poller);
  Impl(const ClientConfig& config, std::unique_ptr<ClientPoller> poller)  ///< use make()
      : engine_(config, std::move(poller)) {}

  ClientEngine& engine() { return engine_; }
  const runtime::HomeProcess& home() const { return engine_.home(); }
  bool on_own_thread() const { return engine_.on_own_thread(); }

  void request(std::string_view verb, Bytes arguments, Time deadline,
               std::shared_ptr<detail::CallSink> answered) {
    engine_.ask(admin_request(verb, std::move(arguments), deadline, std::move(answered)));
  }

  /// Nobody waits for the answer.
  Result<void> tell(std::string_view verb, Bytes arguments) {
    return engine_.tell(admin_request(verb, std::move(arguments), deadline_in(kPatience), nullptr));
  }

  template <class T>
  Future<T> ask(std::string_view verb, Bytes arguments, std::chrono::milliseconds timeout,
                Result<T> (*read)(std::string_view)) {
    const auto answered = std::make_shared<AdminCall<T>>(read);
    request(verb, std::move(arguments), deadline_in(timeout), answered);
    return Future<T>(answered);
  }
  template <class T>
  Future<T> ask(std::string_view verb, const Json& arguments, std::chrono::milliseconds timeout,
                Result<T> (*read)(std::string_view)) {
    return ask(verb, bytes_of(arguments), timeout, read);
  }
  /// A request that is answered with nil. Its own timeout, if it has one, applies at the node.
  template <request::IsRequest R>
  Future<void> ask(R asked, std::chrono::milliseconds patience = {}) {
    if (auto* timeout = request::timeout_of(asked))
      patience = (*timeout = bounded(*timeout)) + kAnswerOnItsWay;
    return ask(R::kTraits.verb, runtime::packed(asked), patience, assembly::read_nothing);
  }

  /// `grace`: how much longer than the node it waits.
  assembly::AskPart parts_of(const char* verb, std::chrono::milliseconds grace) {
    return [this, verb, grace](Bytes arguments, std::chrono::milliseconds timeout,
                               std::shared_ptr<detail::CallSink> answered) {
      request(verb, std::move(arguments), deadline_in(timeout) + grace, std::move(answered));
    };
  }
  Future<std::vector<ChildInfo>> list(const char* verb, Json what, std::chrono::milliseconds timeout) {
    return assembly::list_in_pages(parts_of(verb, {}), std::move(what), timeout);
  }
  Future<void> subscribe(std::chrono::milliseconds timeout) {
    const auto answered = std::make_shared<AdminCall<void>>(assembly::read_nothing);
    engine_.ask({ClientRequest::Kind::subscribe, {}, {}, deadline_in(timeout), answered});
    return Future<void>(answered);
  }
  Future<StartResult> start(std::vector<ChildSpec> specs, StartOptions options, bool needs_all) {
    for (auto& spec : specs) apply(options, spec);
    options.timeout = bounded(options.timeout);
    auto arguments = json_of(runtime::packed(request::Start{{}, std::move(options)}));
    arguments.erase("specs");  // each part has its own
    return assembly::start_in_parts(parts_of("start", kAnswerOnItsWay), std::move(arguments),
                                    std::move(specs), needs_all);
  }
  Future<StopResult> stop(const char* verb, const char* what, Json value, const StopOptions& options) {
    return assembly::stop_in_parts(
        parts_of(verb, kAnswerOnItsWay), parts_of("stop", kAnswerOnItsWay),
        Json{{what, std::move(value)}, {"timeout_ms", bounded(options.timeout).count()}});
  }

 private:
  ClientEngine engine_;
};

Client::Client(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Client::Client(Client&&) noexcept = default;
Client& Client::operator=(Client&& other) noexcept {
  auto next = std::move(other.impl_);
  runtime::let_go(std::exchange(impl_, std::move(next)));
  return *this;
}
Client::~Client() { runtime::let_go(std::move(impl_)); }

/// Its threads take no signals.
std::unique_ptr<Client::Impl> Client::Impl::make(const ClientConfig& config,
                                                 std::unique_ptr<ClientPoller> poller) {
  const runtime::SignalsBlocked for_our_threads;
  return std::make_unique<Impl>(config, std::move(poller));
}

Result<Client> Client::connect(ClientConfig config) {
  if (config.nodes.empty()) return {ErrorCode::invalid, "nodes: name at least one address"};
  for (const auto& endpoint : config.nodes) {
    if (auto address = zmq_detail::parse_peer_address(endpoint); !address)
      return {ErrorCode::invalid, "nodes: " + address.error().message};
  }
  auto options = client_options(config.security);
  if (!options) return options.error();
  options->max_frame_size = 1ULL << 30;  // an answer about all children of a large cluster
  auto poller = ClientPoller::make(*options);
  if (!poller) return poller.error();
  const auto timeout = config.connect_timeout;
  try {
    Client client(Impl::make(config, std::move(*poller)));
    if (auto connected = client.impl_->engine().wait_connected(timeout); !connected) return connected.error();
    return client;
  } catch (const std::exception& e) {  // no thread left
    return {ErrorCode::system, std::string("the client cannot start: ") + e.what()};
  }
}

void Client::call_then(std::string_view id, std::string_view message, Bytes body, const CallOptions& options,
                       bool named, std::shared_ptr<detail::CallSink> answered) {
  if (!impl_) return runtime::MovedFrom::finish(*answered);
  const TraceScope scope(options.trace ? options.trace : present_trace());
  auto call = runtime::outgoing_call(id, message, std::move(body), options, named);
  call.timeout = bounded(options.timeout);
  impl_->engine().call(std::move(call), std::move(answered));
}

Future<Bytes> Client::call_raw(std::string_view id, std::string_view message, Bytes body, ms timeout,
                               bool named) {
  return call_raw(id, message, std::move(body), CallOptions{timeout}, named);
}

Future<Bytes> Client::call_raw(std::string_view id, std::string_view message, Bytes body,
                               const CallOptions& options, bool named) {
  const auto answered = std::make_shared<runtime::RawCall>();
  call_then(id, message, std::move(body), options, named, answered);
  return Future<Bytes>(answered);
}

Future<void> Client::send_raw(std::string_view id, std::string_view message, Bytes body,
                              SendOptions options) {
  const auto envelope = envelope_of(message, std::move(body), options);
  if (const auto good = check_send(id, envelope); !good) return Future<void>(good.error());
  const auto stored = std::make_shared<detail::TypedCall<void>>();
  call_then(id, kSendMessage, encode(envelope), call_options_of(options), false, stored);
  return Future<void>(stored);
}

Result<void> Client::cast_raw(std::string_view id, std::string_view message, Bytes body) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->engine().cast({id, message, std::move(body)});
}

Result<void> Client::cast_to(std::string_view id, std::string_view message, Bytes body, To to) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->engine().cast(
      {.id = id, .message = message, .body = std::move(body), .to = protocol::target_of(to)});
}

Result<void> Client::broadcast_to(std::string_view tag, std::string_view message, Bytes body, To to) {
  if (!impl_) return runtime::MovedFrom();
  const protocol::BroadcastArgs args{std::string(tag), std::string(message), std::move(body)};
  return impl_->tell(to.which() == To::Which::all ? "broadcast-all" : "broadcast", encode(args));
}

Result<void> Client::broadcast_raw(std::string_view tag, std::string_view message, Bytes body) {
  return broadcast_to(tag, message, std::move(body), {});
}

Result<void> Client::publish_raw(std::string_view topic, std::string_view message, Bytes body,
                                 PublishOptions options) {
  return publish_typed(topic, message, std::move(body), options, {});
}

Result<void> Client::publish_typed(std::string_view topic, std::string_view message, Bytes body,
                                   PublishOptions options, detail::LabelledBody labelled) {
  if (!impl_) return runtime::MovedFrom();
  if (impl_->home().left()) return runtime::HomeProcess::error();
  auto request = publish_request(topic, message, std::move(body), options.reliable,
                                 impl_->engine().has_subscriptions() ? labelled : detail::LabelledBody());
  return request ? impl_->tell("publish", std::move(*request)) : request.error();
}

Future<void> Client::confirm_typed(std::string_view topic, std::string_view message, Bytes body,
                                   const ConfirmOptions& options, detail::LabelledBody labelled) {
  auto request = publish_request(topic, message, std::move(body), options.reliable, labelled);
  if (!request) return Future<void>(request.error());
  const auto stored = std::make_shared<detail::TypedCall<void>>();
  call_then(kPublishId, kPublishMessage, std::move(*request), call_options_of(options), false, stored);
  return Future<void>(stored);
}

Result<SubscriptionId> Client::subscribe(std::string_view pattern, TopicHandler handler, ms timeout) {
  return subscribe(pattern, std::move(handler), MissedHandler(), timeout);
}

Result<SubscriptionId> Client::subscribe(std::string_view pattern, TopicHandler handler,
                                         MissedHandler on_missed, ms timeout) {
  if (!impl_) return runtime::MovedFrom();
  if (auto good = check_topic_pattern(pattern); !good) return good.error();
  if (!handler) return {ErrorCode::invalid, "subscribe: a handler is needed"};
  const auto id =
      impl_->engine().topics().add(std::string(pattern), std::move(handler), std::move(on_missed));
  const auto confirmed = impl_->subscribe(timeout).get();
  if (confirmed) return id;
  unsubscribe(id);
  return confirmed.error();
}

void Client::unsubscribe(SubscriptionId subscription) {
  if (!impl_) return;
  impl_->engine().topics().remove(subscription);
  [[maybe_unused]] const auto asked = impl_->subscribe(kPatience);  // else its news come for nothing
}

Future<StartResult> Client::start_children(std::vector<ChildSpec> specs, StartOptions options) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->start(std::move(specs), std::move(options), false);
}
Future<StartResult> Client::start_child(ChildSpec spec, StartOptions options) {
  std::vector<ChildSpec> specs;
  specs.push_back(std::move(spec));
  return start_children(std::move(specs), std::move(options));
}
Future<StartResult> Client::ensure_children(std::vector<ChildSpec> specs, StartOptions options) {
  if (specs.empty()) return Future<StartResult>(nothing_to_ensure());
  if (!impl_) return runtime::MovedFrom();
  options.ensure = true;
  return impl_->start(std::move(specs), std::move(options), true);
}
Future<StartResult> Client::ensure_child(ChildSpec spec, StartOptions options) {
  std::vector<ChildSpec> specs;
  specs.push_back(std::move(spec));
  return ensure_children(std::move(specs), std::move(options));
}
Future<StopResult> Client::stop_children_of(std::string parent, StopOptions options) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->stop("stop", "parent", std::move(parent), options);
}
Future<StopResult> Client::stop_children(std::vector<std::string> ids, StopOptions options) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->stop("stop", "ids", std::move(ids), options);
}
Future<StopResult> Client::stop_child(std::string id, StopOptions options) {
  return stop_children({std::move(id)}, options);
}
Future<StopResult> Client::stop_by_prefix(std::string prefix, StopOptions options) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->stop("stop", "prefix", std::move(prefix), options);
}
Future<StopResult> Client::stop_by_tag(std::string tag, StopOptions options) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->stop("stop", "tag", std::move(tag), options);
}
// NOLINTNEXTLINE(performance-unnecessary-value-param): the signature is that of Hub::erase_children
Future<StopResult> Client::erase_children(std::vector<std::string> ids, StopOptions options) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->stop("erase", "ids", std::move(ids), options);
}
Future<StopResult> Client::erase_child(std::string id, StopOptions options) {
  return erase_children({std::move(id)}, options);
}
Future<StopResult> Client::erase_children_of(std::string parent, StopOptions options) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->stop("erase", "parent", std::move(parent), options);
}
Future<void> Client::migrate(std::string id, std::string node, ms timeout) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->ask(request::Migrate{std::move(id), std::move(node), timeout});
}
Future<void> Client::join(std::string endpoint, ms timeout) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->ask(request::Join{std::move(endpoint), timeout});
}
Future<void> Client::update_metadata(std::string id, const Metadata& metadata, ms timeout) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->ask(request::UpdateMetadata{std::move(id), metadata}, timeout);
}

Future<ChildInfo> Client::lookup(std::string_view id, ms timeout) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->ask<ChildInfo>("lookup", Json{{"id", std::string(id)}}, timeout, assembly::read_child);
}
Future<std::vector<ChildInfo>> Client::list(ms timeout) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->list("list", Json::object(), timeout);
}
Future<std::vector<ChildInfo>> Client::by_tag(std::string_view tag, ms timeout) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->list("tag", Json{{"tag", std::string(tag)}}, timeout);
}
Future<std::vector<ChildInfo>> Client::by_metadata(const Metadata& wanted, ms timeout) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->list("list", Json{{"metadata", wanted}}, timeout);
}
Future<std::vector<ChildInfo>> Client::children_of(std::string_view parent, ms timeout) {
  if (!impl_) return runtime::MovedFrom();
  if (parent.empty())
    return Future<std::vector<ChildInfo>>(std::vector<ChildInfo>());  // a node would list all
  return impl_->list("list", Json{{"parent", std::string(parent)}}, timeout);
}
Future<std::vector<NodeInfo>> Client::nodes(bool include_down, ms timeout) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->ask<std::vector<NodeInfo>>("nodes", Json{{"all", include_down}}, timeout,
                                           assembly::read_nodes);
}
Future<AdminAnswer> Client::ask(std::string_view verb, Bytes arguments, ms timeout) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->ask<AdminAnswer>(verb, std::move(arguments), timeout, [](std::string_view answer) {
    if (answer.empty())
      return Result<AdminAnswer>(Error{ErrorCode::unknown, "the node sent an empty answer"});
    return Result<AdminAnswer>(AdminAnswer{static_cast<ErrorCode>(answer.front()), Bytes(answer.substr(1))});
  });
}

NodeId Client::node() const { return runtime::checked(impl_).engine().node(); }
void Client::close() {
  if (!impl_) return;
  impl_->engine().close();
}

}  // namespace processhub
