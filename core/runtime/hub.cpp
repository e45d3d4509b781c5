// Hub's members: each hands over to Hub::Impl or to the current node.
#include <utility>

#include "core/api/outcomes.hpp"
#include "core/api/publishing.hpp"
#include "core/api/sending.hpp"
#include "core/runtime/calls/let_go.hpp"
#include "core/runtime/calls/moved_from.hpp"
#include "core/runtime/hub_impl.hpp"
#include "core/runtime/hub_parts.hpp"
#include "processhub/hub.hpp"
#include "processhub/message.hpp"

namespace processhub {

const char the_library_is_not_built::PROCESSHUB_DETAIL_CONTAINERS = 0;
const char the_library_is_not_built::PROCESSHUB_DETAIL_STRINGS = 0;

namespace event = protocol::event;

Result<Hub> runtime::start_hub(HubConfig config, HubParts parts) {
  try {
    auto impl = Hub::Impl::make(std::move(config), std::move(parts));
    if (!impl) return impl.error();
    return Hub(std::move(*impl));
  } catch (const std::exception& e) {  // no thread or no file descriptor left
    return {ErrorCode::system, std::string("the hub cannot start: ") + e.what()};
  }
}

Hub::Hub(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Hub::Hub(Hub&&) noexcept = default;
Hub& Hub::operator=(Hub&& other) noexcept {
  auto next = std::move(other.impl_);
  runtime::let_go(std::exchange(impl_, std::move(next)));
  return *this;
}
Hub::~Hub() { runtime::let_go(std::move(impl_)); }

NodeId Hub::node() const { return runtime::checked(impl_).node().id(); }
const std::string& Hub::hub_id() const { return runtime::checked(impl_).hub_id(); }
std::string Hub::endpoint() const { return runtime::checked(impl_).node().endpoint(); }
std::string Hub::gateway_url() const {
  return runtime::checked(impl_).gateway() != nullptr ? impl_->gateway()->url() : std::string();
}
bool Hub::wait_joined(std::chrono::milliseconds timeout) const {
  return runtime::checked(impl_).at_hub_priority(
      [&] { return impl_->node().cluster().wait_joined(timeout); });
}

Future<StartResult> Hub::start_children(std::vector<ChildSpec> specs, StartOptions options) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->ask(request::Start{std::move(specs), std::move(options)});
}
Future<StartResult> Hub::start_child(ChildSpec spec, StartOptions options) {
  std::vector<ChildSpec> specs;
  specs.push_back(std::move(spec));
  return start_children(std::move(specs), std::move(options));
}
Future<StopResult> Hub::stop_children(std::vector<std::string> ids, StopOptions options) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->ask(request::Stop{StopBy::ids, std::move(ids), options});
}
Future<StopResult> Hub::stop_child(std::string id, StopOptions options) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->ask(request::Stop{StopBy::ids, {std::move(id)}, options});
}
Future<StopResult> Hub::stop_by_prefix(std::string prefix, StopOptions options) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->ask(request::Stop{StopBy::prefix, {std::move(prefix)}, options});
}
Future<StopResult> Hub::stop_by_tag(std::string tag, StopOptions options) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->ask(request::Stop{StopBy::tag, {std::move(tag)}, options});
}
Future<StopResult> Hub::stop_children_of(std::string parent, StopOptions options) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->ask(request::Stop{StopBy::parent, {std::move(parent)}, options});
}
Future<StopResult> Hub::erase_children(std::vector<std::string> ids, StopOptions options) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->ask(request::Stop{StopBy::ids, std::move(ids), options, true});
}
Future<StopResult> Hub::erase_child(std::string id, StopOptions options) {
  return erase_children({std::move(id)}, options);
}
Future<StopResult> Hub::erase_children_of(std::string parent, StopOptions options) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->ask(request::Stop{StopBy::parent, {std::move(parent)}, options, true});
}
Future<StartResult> Hub::ensure_children(std::vector<ChildSpec> specs, StartOptions options) {
  return ensure_all(std::move(specs), std::move(options),
                    [this](auto all, auto how) { return start_children(std::move(all), std::move(how)); });
}
Future<StartResult> Hub::ensure_child(ChildSpec spec, StartOptions options) {
  std::vector<ChildSpec> specs;
  specs.push_back(std::move(spec));
  return ensure_children(std::move(specs), std::move(options));
}
Future<void> Hub::join(std::string endpoint, std::chrono::milliseconds timeout) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->ask(request::Join{std::move(endpoint), timeout});
}
Future<void> Hub::migrate(std::string id, std::string node, std::chrono::milliseconds timeout) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->ask(request::Migrate{std::move(id), std::move(node), timeout});
}
Future<void> Hub::update_metadata(std::string id, Metadata metadata) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->ask(request::UpdateMetadata{std::move(id), std::move(metadata)});
}
Future<void> Hub::reset_cluster_size() {
  if (!impl_) return runtime::MovedFrom();
  return impl_->ask(request::ResetClusterSize{});
}
Future<void> Hub::forget(std::string node) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->ask(request::Forget{std::move(node)});
}
Future<void> Hub::restart_child(std::string id) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->ask(request::Restart{std::move(id)});
}

std::optional<ChildInfo> Hub::find_child(std::string_view id) const {
  return runtime::checked(impl_).node().registry().lookup(id);
}
std::optional<WorkerRef> Hub::active_of(std::string_view id) const {
  return runtime::checked(impl_).node().registry().active_of(id);
}
std::vector<Instance> Hub::instances(std::string_view id) const {
  return runtime::checked(impl_).node().registry().instances(id);
}
std::vector<ChildInfo> Hub::list(Scope scope) const { return runtime::checked(impl_).list(scope); }
std::vector<ChildInfo> Hub::by_tag(std::string_view tag) const { return runtime::checked(impl_).by_tag(tag); }
std::vector<ChildInfo> Hub::by_metadata(const Metadata& wanted) const {
  return runtime::checked(impl_).by_metadata(wanted);
}
std::vector<ChildInfo> Hub::children_of(std::string_view parent) const {
  return runtime::checked(impl_).children_of(parent);
}
std::string Hub::dump() const { return runtime::checked(impl_).dump(); }
HubStatus Hub::status() const { return runtime::checked(impl_).status(); }
Metrics Hub::metrics() const {
  return runtime::checked(impl_).at_hub_priority([&] { return impl_->metrics(); });
}
bool Hub::is_locked() const { return runtime::checked(impl_).node().cluster().is_locked(); }
bool Hub::is_partitioned() const { return runtime::checked(impl_).node().cluster().is_partitioned(); }
std::vector<NodeInfo> Hub::nodes(bool include_local, bool include_down) const {
  return runtime::checked(impl_).nodes(include_local, include_down);
}

Future<Bytes> Hub::call_raw(std::string_view id, std::string_view message, Bytes body,
                            std::chrono::milliseconds timeout, bool named) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->call_raw(id, message, std::move(body), in_range(timeout), named, nullptr);
}
Future<Bytes> Hub::call_raw(std::string_view id, std::string_view message, Bytes body,
                            const CallOptions& options) {
  const auto answered = std::make_shared<runtime::RawCall>();
  call_then(id, message, std::move(body), options, answered);
  return Future<Bytes>(answered);
}
void Hub::call_then(std::string_view id, std::string_view message, Bytes body, const CallOptions& options,
                    std::shared_ptr<detail::CallSink> answered) {
  if (!impl_) return runtime::MovedFrom::finish(*answered);
  std::optional<TraceScope> scope;
  if (options.trace) scope.emplace(options.trace);
  impl_->listener().call(runtime::outgoing_call(id, message, std::move(body), options, false),
                         std::move(answered));
}
Future<void> Hub::send_raw(std::string_view id, std::string_view message, Bytes body, SendOptions options) {
  const auto envelope = envelope_of(message, std::move(body), options);
  if (const auto good = check_send(id, envelope); !good) return Future<void>(good.error());
  const auto stored = std::make_shared<detail::TypedCall<void>>();
  call_then(id, kSendMessage, encode(envelope), call_options_of(options), stored);
  return Future<void>(stored);
}
Result<void> Hub::cast_raw(std::string_view id, std::string_view message, Bytes body) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->listener().cast({id, message, std::move(body)});
}
Result<void> Hub::broadcast_raw(std::string_view tag, std::string_view message, Bytes body) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->listener().broadcast(tag, message, std::move(body));
}

Result<void> Hub::cast_to(std::string_view id, std::string_view message, Bytes body, To to) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->listener().cast(
      {.id = id, .message = message, .body = std::move(body), .to = protocol::target_of(to)});
}
Result<void> Hub::broadcast_to(std::string_view tag, std::string_view message, Bytes body, To to) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->listener().broadcast(tag, message, std::move(body), to.which() == To::Which::all);
}

Result<void> Hub::publish_raw(std::string_view topic, std::string_view message, Bytes body,
                              PublishOptions options) {
  return publish_typed(topic, message, std::move(body), options, {});
}
Result<void> Hub::publish_typed(std::string_view topic, std::string_view message, Bytes body,
                                PublishOptions options, detail::LabelledBody labelled) {
  if (!impl_) return runtime::MovedFrom();
  if (auto good = check_publication(topic, message, body); !good) return good;
  return impl_->node().ingress().publish(
      {std::string(topic), std::string(message), std::move(body), options.reliable}, labelled);
}
Future<void> Hub::confirm_typed(std::string_view topic, std::string_view message, Bytes body,
                                const ConfirmOptions& options, detail::LabelledBody labelled) {
  auto request = publish_request(topic, message, std::move(body), options.reliable, labelled);
  if (!request) return Future<void>(request.error());
  const auto stored = std::make_shared<detail::TypedCall<void>>();
  call_then(kPublishId, kPublishMessage, std::move(*request), call_options_of(options), stored);
  return Future<void>(stored);
}
Result<SubscriptionId> Hub::subscribe(std::string_view pattern, TopicHandler handler) {
  return subscribe(pattern, std::move(handler), MissedHandler());
}
Result<SubscriptionId> Hub::subscribe(std::string_view pattern, TopicHandler handler,
                                      MissedHandler on_missed) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->subscribe({std::string(pattern), std::move(handler), std::move(on_missed)});
}
void Hub::unsubscribe(SubscriptionId subscription) {
  if (!impl_) return;
  impl_->unsubscribe(subscription);
}

Result<void> Hub::register_hooks(std::vector<Hook> hooks) {
  if (!impl_) return runtime::MovedFrom();
  if (impl_->home().left()) return runtime::HomeProcess::error();
  return impl_->at_hub_priority([&] { return impl_->hooks().add(std::move(hooks)); });
}
std::size_t Hub::cancel_hooks(const std::vector<std::string>& ids) {
  return runtime::checked(impl_).home().left()
             ? 0
             : impl_->at_hub_priority([&] { return impl_->hooks().cancel(ids); });
}
std::vector<HookInfo> Hub::hooks() const {
  return runtime::checked(impl_).home().left()
             ? std::vector<HookInfo>{}
             : impl_->at_hub_priority([&] { return impl_->hooks().list(); });
}
void Hub::on_event(std::string name, EventHandler handler) {
  if (!runtime::checked(impl_).home().left())
    impl_->at_hub_priority([&] { impl_->hooks().on_event(std::move(name), std::move(handler)); });
}
Result<void> Hub::dispatch(std::string name, Bytes body, Scope scope, int priority) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->dispatch({std::move(name), std::move(body), scope, priority});
}

Future<std::uint64_t> Hub::lock(std::string reason, int level, WhileLocked below) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->ask(request::Lock{std::move(reason), level, below == WhileLocked::discard});
}
Future<void> Hub::unlock(std::uint64_t token) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->ask(request::Unlock{token});
}

Result<void> Hub::promote(std::string name, std::string endpoint) {
  if (!impl_) return runtime::MovedFrom();
  return impl_->promote(std::move(name), std::move(endpoint));
}
Result<void> Hub::stop() {
  if (!impl_) return runtime::MovedFrom();
  return impl_->stop();
}
void Hub::abandon() {
  if (impl_) impl_->skip_leave();
  runtime::let_go(std::move(impl_));
}
void Hub::wait_for_signal() { runtime::checked(impl_).wait_for_signal(); }
std::string Hub::termination_reason() const { return runtime::checked(impl_).termination_reason(); }

}  // namespace processhub
