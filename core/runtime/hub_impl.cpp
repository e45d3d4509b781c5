#include "core/runtime/hub_impl.hpp"

#include <unistd.h>

#include <utility>

#include "core/api/longest_leave.hpp"
#include "core/api/node_name.hpp"
#include "core/api/requests.hpp"
#include "core/api/subscriptions.hpp"
#include "core/base/clock.hpp"
#include "core/base/host_name.hpp"
#include "core/runtime/admin/admin_verbs.hpp"
#include "core/runtime/hosts/os/host_command.hpp"
#include "core/runtime/identity.hpp"
#include "core/runtime/operate/hub_metrics.hpp"
#include "core/runtime/views/snapshot.hpp"

namespace processhub {

namespace {

using runtime::HubNode;
using runtime::RequestDeadline;
using runtime::StopWorkers;
namespace event = protocol::event;

constexpr std::size_t kCallbackThreads = 2;  // one slow callback does not hold up the others

/// Without a fixed address the name is new at each start. Containers may share a host name, and each counts
/// its processes from 1.
std::string default_name(const HubConfig& config) {
  if (auto stable = config::name_of_address(config); !stable.empty()) return stable;
  return host_name().value_or("node") + "-" + std::to_string(::getpid()) + "-" +
         std::to_string(runtime::random_number() % 1'000'000);
}

/// Returns the first host of host_command, if there is one.
Result<std::unique_ptr<runtime::HostConnection>> prepare_hosts(WorkerTypes& types, const HubConfig& config) {
  if (config.on_native_crash == "isolate" && !runtime::own_program_as_host())
    return {ErrorCode::invalid, std::string("on_native_crash is isolate, but ") + runtime::kNeedsRunIfHost};
  auto first = runtime::start_first_host(types, config);
  if (!first) return first;
  if (auto known = runtime::check_host_counts(types, config); !known) return known.error();
  return first;
}

}  // namespace

Result<void> Hub::Impl::check_may_wait(std::string_view what) const {
  if (home_.left()) return runtime::HomeProcess::error();
  if (!detail::inside_worker() && !runtime::CallbackPool::on_pool_thread() &&
      !runtime::HookRunner::on_hook_thread())
    return {};
  return {ErrorCode::would_block,
          std::string(what) + " must not be called from a worker, a callback or a hook"};
}

Hub::Impl::Impl(const HubConfig& config, runtime::HubParts parts)
    : hub_id_(config.hub_id),
      masked_(config.masked),
      parts_(std::move(parts)),
      types_(std::make_shared<const WorkerTypes>(parts_.types)),
      log_(config.hub_id, config.name, config.log_level),
      subscriptions_(std::make_shared<CurrentSubscriptions>(config.subscriptions)),
      callbacks_(kCallbackThreads, [this](const std::string& text) { log_.error(LogPart::workers, text); }),
      hooks_([this](const std::string& text) { log_.warn(LogPart::hooks, text); }, config.hook_timeout) {}

Result<std::unique_ptr<Hub::Impl>> Hub::Impl::make(HubConfig config, runtime::HubParts parts) {
  if (auto valid = config.validate(); !valid) return valid.error();
  const bool has_default_name = config.name.empty();
  if (has_default_name) config.name = default_name(config);
  if (!parts.types.error().empty()) return {ErrorCode::invalid, parts.types.error()};
  auto first_host = prepare_hosts(parts.types, config);
  if (!first_host) return first_host.error();
  if (auto good = check_subscription_receivers(parts.types, config); !good) return good.error();
  const runtime::SignalsBlocked for_our_threads;
  auto hooks = parts.hook_functions.make(config);
  if (!hooks) return hooks.error();
  auto impl = std::make_unique<Impl>(config, std::move(parts));
  for (const auto& doubt : impl->types_->doubts()) impl->log_.warn(LogPart::workers, doubt);
  for (const auto& doubt : doubts_about_entities(*impl->types_, config))
    impl->log_.warn(LogPart::workers, doubt);
  if (auto added = impl->hooks_.add(std::move(*hooks)); !added) return added.error();
  if (auto altered = impl->alter_static_children(config); !altered) return altered.error();
  if (auto made = impl->make_http_parts(config); !made) return made.error();
  auto node = impl->make_node(std::move(config), has_default_name, nullptr);
  if (!node) return node.error();
  if (auto hosts = (*node)->start_hosts(std::move(*first_host)); !hosts) return hosts.error();
  impl->use(std::move(*node));
  if (impl->gateway_) impl->gateway_->open();
  impl->leaves_at_end_ = true;
  return impl;
}

Result<void> Hub::Impl::make_http_parts(const HubConfig& config) {
  if (!config.otlp_endpoint.empty() && parts_.make_span_sink) {
    auto spans = parts_.make_span_sink(config);
    if (!spans) return spans.error();
    spans_ = std::move(*spans);
  }
  if (config.gateway.empty() || !parts_.make_gateway) return {};
  auto gateway = parts_.make_gateway(*this, config);
  if (!gateway) return gateway.error();
  gateway_ = std::move(*gateway);
  return {};
}

Hub::Impl::~Impl() {
  if (leaves_at_end_ && termination_reason().empty())
    if (const auto left = at_hub_priority([this] { return leave_and_stop(); }); !left)
      log_.warn(LogPart::hub, "stop: " + left.error().message);
  if (gateway_) gateway_->close({}), gateway_->end_streams({});
  for (auto& node : nodes_) node->stop(StopWorkers::at_once);
  nodes_.empty() ? hooks_.stop() : hooks_.stop(node().config().shutdown_timeout);
  callbacks_.stop();
  nodes_.clear();
}

Result<std::unique_ptr<HubNode>> Hub::Impl::make_node(HubConfig config, bool has_default_name,
                                                      const HubNode* before) {
  return HubNode::make(
      std::move(config),
      {types_, parts_, callbacks_, hooks_, log_,
       [this](HubNode& node, const protocol::effect::AdminQuery& query) {
         log_.debug(LogPart::clients, "client request: " + query.verb);
         runtime::handle_admin(
             *this, query,
             [&node, client = query.client, request = query.request,
              too_long = runtime::too_long_answer(query.verb)](runtime::AdminResult reply) {
               // Refused only when the node has ended, and its clients with it.
               [[maybe_unused]] const auto told = node.ingress().tell(event::AdminAnswered{
                   client, request, reply.code, std::move(reply.body), too_long.body, too_long.code});
             });
       },
       [this] { stopped_.ring(); }, *this, spans_, subscriptions_, has_default_name},
      before);
}

/// A flood of changes is told together, as all that happens to children.
void Hub::Impl::note_change(runtime::Change change) {
  if (change.ids.empty()) return log_.info(LogPart::clients, change.text);
  [[maybe_unused]] const auto told =
      node().ingress().tell(event::ClientChange{std::move(change.text), std::move(change.ids)});
}

void Hub::Impl::note_refused(const Principal& who, const Error& why) {
  log_.warn(LogPart::clients, "refused a request of " + who.str() + ": " + why.message);
}

/// The subscriptions go first, or a publication on another thread could pass them.
void Hub::Impl::use(std::unique_ptr<HubNode> node) {
  for (auto& [id, pattern] : hooks_.subscriptions())
    node->ingress().report(event::SubscribeTopic{protocol::SubscriberKind::program, id, std::move(pattern)});
  current_.store(node.get());
  if (nodes_.empty()) listener_.store(node.get());
  nodes_.push_back(std::move(node));
  nodes_.back()->start();
}

Result<Hub::Impl::Subscription> Hub::Impl::begin_subscribe(runtime::TopicSubscriber subscriber) {
  if (auto good = check_topic_pattern(subscriber.pattern); !good) return good.error();
  if (!subscriber.on_publication) return {ErrorCode::invalid, "subscribe: a handler is needed"};
  if (home_.left()) return runtime::HomeProcess::error();
  auto pattern = subscriber.pattern;
  const auto id = at_hub_priority([&] { return hooks_.subscribe(std::move(subscriber)); });
  const auto told =
      node().ingress().tell(event::SubscribeTopic{protocol::SubscriberKind::program, id, std::move(pattern)});
  if (!told) {
    at_hub_priority([&] { hooks_.unsubscribe(id); });
    return told.error();
  }
  // The loop reads the network before its commands, so a publication that follows this call could overtake
  // the subscription. Commands keep their order: the answer to one that changes nothing shows that it is in
  // place.
  constexpr std::uint64_t kNoLock = 0;
  return Subscription{id, ask(request::Unlock{kNoLock})};
}

Result<SubscriptionId> Hub::Impl::subscribe(runtime::TopicSubscriber subscriber) {
  const auto begun = begin_subscribe(std::move(subscriber));
  if (!begun) return begun.error();
  if (check_may_wait("subscribe()")) begun->in_place.wait_for(std::chrono::seconds(5));
  return begun->id;
}

/// If the node is not told, what it delivers finds no handler.
void Hub::Impl::unsubscribe(SubscriptionId id) {
  if (home_.left()) return;
  at_hub_priority([&] { hooks_.unsubscribe(id); });
  [[maybe_unused]] const auto told =
      node().ingress().tell(event::UnsubscribeTopic{protocol::SubscriberKind::program, id, {}});
}

/// Those of the file go through the child_data hooks of the file, before the node knows them.
Result<void> Hub::Impl::alter_static_children(HubConfig& config) {
  if (!hooks_.alters() || config.static_children.empty()) return {};
  Promise<std::vector<ChildSpec>> altered;
  hooks_.alter(config.static_children, [altered](auto specs) { altered.complete(std::move(specs)); });
  const auto answer = altered.future();
  auto specs = answer.wait_for(config.hook_timeout);
  while (!specs) {  // no loop runs yet that would look at the clock
    hooks_.report_slow(boot_now());
    specs = answer.wait_for(std::chrono::milliseconds(1));
  }
  if (!*specs) return specs->error();
  config.static_children = **specs;
  return config.validate();
}

Result<void> Hub::Impl::submit(request::Any request, runtime::Answer answer) {
  if (auto* event = get_if<request::Dispatch>(&request)) {  // of a worker, which gets no result
    const auto name = event->name;
    auto sent = dispatch(std::move(*event));
    node().ingress().check_sent({}, name, sent);
    return sent;
  }
  auto* start = get_if<request::Start>(&request);
  if (start == nullptr || !hooks_.alters() || home_.left())
    return submit_unaltered(std::move(request), std::move(answer));
  at_hub_priority([&, deadline = RequestDeadline::current()] {
    const RequestDeadline of_client(deadline);
    alter_and_submit(std::move(*start), std::move(answer));
  });
  return {};
}

/// The child_data hooks see the specs first, on a thread of their own.
void Hub::Impl::alter_and_submit(request::Start start, runtime::Answer answer) {
  for (auto& spec : start.specs) apply(start.options, spec);
  hooks_.alter(std::move(start.specs),
               [this, options = std::move(start.options), answer = std::move(answer),
                deadline = RequestDeadline::current()](Result<std::vector<ChildSpec>> altered) {
                 if (!altered) return runtime::OpenAnswers::end(callbacks_, answer, altered.error());
                 const RequestDeadline of_client(deadline);
                 [[maybe_unused]] const auto accepted =
                     submit_unaltered(request::Start{std::move(*altered), options}, answer);
               });
}

Result<void> Hub::Impl::submit_unaltered(request::Any request, runtime::Answer answer) {
  if (auto valid = request::validate(request, node().config().max_message_size); !valid) {
    runtime::OpenAnswers::end(callbacks_, std::move(answer), valid.error());
    return valid;
  }
  auto* join = get_if<request::Join>(&request);
  if (join == nullptr || home_.left()) return pass_to_core(std::move(request), std::move(answer));
  at_hub_priority([&] { check_and_join(std::move(*join), std::move(answer)); });
  return {};
}

/// The check asks the other cluster, so it runs on the callback pool.
void Hub::Impl::check_and_join(request::Join join, runtime::Answer answer) {
  callbacks_.post([this, join = std::move(join), answer = std::move(answer)]() mutable {
    const auto begin = boot_now();
    if (auto may = may_join(join.endpoint, join.timeout); !may)
      return runtime::OpenAnswers::end(callbacks_, answer, may.error());
    join.timeout -= std::chrono::ceil<std::chrono::milliseconds>(boot_now() - begin);
    [[maybe_unused]] const auto accepted = pass_to_core(std::move(join), answer);
  });
}

Result<void> Hub::Impl::pass_to_core(request::Any request, runtime::Answer answer) {
  auto& to = node();
  if (std::holds_alternative<std::monostate>(answer))
    return to.ingress().tell(protocol::event_of(0, std::move(request)));
  const auto token = to.new_token();
  auto event = protocol::event_of(token, std::move(request), RequestDeadline::current());
  if (auto* start = get_if<event::StartChildren>(&event)) {
    start->valid = true;
    // From the heap of this thread. When the caller frees a million pieces of the loop's heap, glibc merges
    // them all in the loop's next allocation.
    start->answers.resize(start->specs.size());
    for (auto& child : start->answers) child.instances.reserve(1);
  }
  to.ingress().ask(token, std::move(event), std::move(answer));
  return {};
}

Future<Bytes> Hub::Impl::call_raw(std::string_view id, std::string_view message, Bytes body,
                                  std::chrono::milliseconds timeout, bool named, CallerPtr caller) {
  const auto answered = std::make_shared<runtime::RawCall>();
  listener().call({id, message, std::move(body), timeout, named, false, {}, std::move(caller)}, answered);
  return Future<Bytes>(answered);
}

Result<void> Hub::Impl::cast_raw(std::string_view id, std::string_view message, Bytes body,
                                 CallerPtr caller) {
  return listener().cast(
      {.id = id, .message = message, .body = std::move(body), .caller = std::move(caller)});
}

/// A node whose name the other cluster has, too, would have to end: that is found out first.
Result<void> Hub::Impl::may_join(const std::string& endpoint, std::chrono::milliseconds timeout) const {
  if (!parts_.nodes_behind || node().config().listen.empty()) return {};
  const auto theirs = parts_.nodes_behind(node().config(), endpoint, timeout);
  if (!theirs) return theirs.error();
  for (const auto& ours : nodes(true, false)) {
    for (const auto& other : *theirs) {
      if (other.id.name() != ours.id.name() || other.id == ours.id) continue;
      return {ErrorCode::refused, "join: both clusters have a node '" + std::string(ours.id.name()) +
                                      "', at " + ours.endpoint + " and at " + other.endpoint};
    }
  }
  return {};
}

std::vector<ChildInfo> Hub::Impl::list_some(runtime::ListFilter filter, Scope scope) const {
  if (scope == Scope::local) filter.only_on = node().id();
  return node().list(std::move(filter));
}

std::vector<NodeInfo> Hub::Impl::nodes(bool include_local, bool include_down) const {
  const auto cluster = at_hub_priority([this] { return node().cluster().get(); });
  return runtime::nodes_in(*cluster, node().id(), include_local, include_down);
}

HubStatus Hub::Impl::status() const {
  return at_hub_priority([this] {
    const auto& of = node();
    auto status = runtime::status_in(*of.cluster().get(), of.id(), hub_id_);
    status.stats = of.stats();
    return status;
  });
}

Metrics Hub::Impl::metrics() const {
  const auto& of = node();
  Metrics metrics;
  if (!home_.left()) {
    const auto cluster = of.cluster().get();
    metrics = runtime::make_metrics(
        {*cluster, of.stats(), of.meters(), of.worker_counters(), of.load(), of.commands_waiting(),
         of.config(), of.store() != nullptr ? std::optional(of.store()->load()) : std::nullopt,
         of.workers()->figures().read(), gateway_ ? gateway_->load() : runtime::GatewayLoad(),
         spans_ ? spans_->counts() : SpanCounts(), thread_times_.read(), of.workers()->figures().read_types(),
         hooks_.topic_load(), runtime::read_process_use(of.config().store)});
    history_.note(metrics, boot_now());
  }
  metrics.node = of.id();
  metrics.hub_id = hub_id_;
  return metrics;
}

std::vector<runtime::RecentFailures> Hub::Impl::recent_failures() const {
  const auto& workers = node().workers();
  auto all = workers->figures().recent_failures(workers->executor().rough_now());
  if (gateway_) std::ranges::move(gateway_->recent_failures(), std::back_inserter(all));
  return all;
}

std::vector<protocol::Concern> Hub::Impl::concerns() const {
  auto all = gateway_ ? gateway_->concerns() : std::vector<protocol::Concern>();
  if (auto failure = spans_ ? spans_->failure() : std::string(); !failure.empty())
    all.push_back({"otlp_collector", false, std::move(failure),
                   "check the collector's log, otlp_endpoint and OTEL_EXPORTER_OTLP_HEADERS"});
  const auto& workers = node().workers();
  if (auto waits = workers->blocking_jobs().concern(workers->executor().now()))
    all.push_back(std::move(*waits));
  const auto* writer = node().registry_writer();
  if (const auto trouble = writer != nullptr ? writer->trouble() : std::string(); !trouble.empty())
    all.push_back({"registry_file", true,
                   "registry_file cannot be written: " + node().config().registry_file + ": " + trouble,
                   "check its disk; until then, a restart of all nodes can lose recent starts and stops"});
  return all;
}

std::string Hub::Impl::termination_reason() const {
  return at_hub_priority([&] { return node().cluster().why_ended(); });
}

/// Says LEAVE and waits until the children are elsewhere, or the core has given up.
Result<void> Hub::Impl::leave(HubNode& node) {
  const auto left = ask(request::Leave{});
  const auto margin = std::chrono::milliseconds(2'500);  // the last children end, and links come to rest
  const auto answer = left.wait_for(longest_leave(node.config()) + margin);
  if (!answer) return {ErrorCode::timeout, "the cluster did not take over everything within drain_timeout"};
  return *answer;
}

Result<void> Hub::Impl::stop() {
  if (auto may = check_may_wait("stop()"); !may) return may;
  return at_hub_priority([this] { return leave_and_stop(); });
}

Result<void> Hub::Impl::leave_and_stop() {
  const LockGuard lock(life_);
  auto& last = node();
  if (std::exchange(stop_done_, true)) return {};
  constexpr std::chrono::milliseconds kRequestsEnd{5'000};  // the default timeout of a call
  if (gateway_) gateway_->close(std::min(kRequestsEnd, last.config().drain_timeout));
  if (const auto why = termination_reason(); !why.empty()) {
    if (gateway_) gateway_->end_streams({});
    last.stop(StopWorkers::at_once);  // its workers were stopped when it ended; this joins the loop
    return {ErrorCode::stopped, "the hub had ended: " + why};
  }
  const auto until = boot_now() + Duration(last.config().drain_timeout);
  auto left = leave(last);
  hooks_.drain(until);
  constexpr Duration kForLastIds = std::chrono::milliseconds(500);
  const auto patience =
      std::chrono::ceil<std::chrono::milliseconds>(std::max(until - boot_now(), kForLastIds));
  if (gateway_ && !gateway_->end_streams(patience) && left)
    left = Error{ErrorCode::timeout, "the event streams could not be sent within drain_timeout"};
  last.stop(StopWorkers::gracefully);
  stopped_.ring();
  return left;
}

void Hub::Impl::wait_for_signal() {
  if (home_.left()) return;
  runtime::wait_for_termination_signal(stopped_);
  if (auto done = stop(); !done && termination_reason().empty())
    log_.warn(LogPart::hub, "stop: " + done.error().message);
}

}  // namespace processhub
